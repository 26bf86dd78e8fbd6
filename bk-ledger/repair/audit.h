/*
 * audit.h - which ledgers have lost bookies? One look at the whole cluster
 * (metadata.md 7.3): who is registered, read afresh; then every ledger's
 * record; each that names a bookie which is neither writable nor read-only, or
 * is to be retired, is marked for repair with the bookies it has lost.
 *
 * A stretch without entries needs nobody, unless a writer may be at it.
 */
#ifndef BK_AUDIT_H
#define BK_AUDIT_H

#include "client/core/client.h"

struct bk_audit_options {
	const char *only; /* mark for this bookie alone, lost or not; or NULL */
	int64_t now_ms;   /* wall clock, for people */
	/* A record that cannot be read; the audit goes on. May be NULL. */
	void (*unreadable)(void *arg, int64_t ledger_id);
};

struct bk_audit_result {
	size_t ledgers; /* looked at */
	size_t marked;  /* that need repair */
};

/* BK_OK: all of them were looked at. Else what kept it from that; marks made
 * before stay. */
typedef void bk_audit_cb(void *arg, enum bk_status status,
    const struct bk_audit_result *result);

/* Returns a handle, gone when the callback is called, to abort with; NULL when
 * out of memory. The under-replication tree must have been opened. */
struct bk_audit;
struct bk_audit *bk_audit(struct bk_client *c,
    const struct bk_audit_options *options, bk_audit_cb *cb, void *arg);
/* No callback after. NULL is fine. */
void bk_audit_abort(struct bk_audit *a);

#endif
