/*
 * audit.h - one pass over the cluster that finds ledgers on lost bookies.
 *
 * A bookie is lost if it is being retired, or if it is not registered in the
 * metadata store as either writable or read-only. The audit reads the
 * registrations afresh, then reads the metadata of every ledger. A ledger that
 * uses lost bookies is marked as under-replicated, and the mark lists those
 * bookies. The audit does not contact any bookie.
 *
 * A fragment without entries is ignored, unless a writer may still add to it.
 */
#ifndef LEDGER_AUDIT_H
#define LEDGER_AUDIT_H

#include "client/core/client.h"

struct audit_options {
	/* If not NULL, only this bookie counts as lost, even if it is
	 * running. */
	const char *only;
	/* The wall-clock time to record when marking a ledger as
	 * under-replicated. */
	int64_t now_ms;
	/* Called for each ledger whose metadata cannot be decoded. May be
	 * NULL. */
	void (*unreadable)(void *arg, int64_t ledger_id);
};

struct audit_result {
	size_t ledgers; /* Ledgers scanned. */
	size_t marked;  /* Ledgers marked as under-replicated. */
};

/* Called when the audit ends. BK_OK means that every ledger was scanned. After
 * an error, ledgers that were already marked as under-replicated stay
 * marked. */
typedef void audit_cb(void *arg, enum bk_status status,
    const struct audit_result *result);

/* Start an audit. The under-replication tree must already exist;
 * bk_underrep_open() creates it. Return a handle that is valid until the
 * callback is called, or NULL if out of memory. */
struct audit;
struct audit *audit_start(struct bk_client *c,
    const struct audit_options *options, audit_cb *cb, void *arg);
/* Cancel the audit without calling its callback. a may be NULL. */
void audit_abort(struct audit *a);

#endif
