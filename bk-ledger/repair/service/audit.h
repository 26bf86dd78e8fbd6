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

#include "bk-ledger/repair/check/delays.h"
#include "bk-ledger/repair/copy/outages.h"

struct audit_options {
	/* If not NULL, only this bookie counts as lost, even if it is
	 * running. */
	const char *only;
	/* If not NULL, bookies that may still return do not count as lost. */
	const struct outages *outages;
	struct delays *delays; /* For a full check; may be NULL. */
	/* The wall-clock time to record when marking a ledger as
	 * under-replicated. */
	int64_t now_ms;
	/* Called for each ledger whose metadata cannot be decoded. May be
	 * NULL. */
	void (*unreadable)(void *arg, int64_t ledger_id);
	void *arg;
};

struct audit_result {
	size_t ledgers; /* Ledgers scanned. */
	size_t marked;  /* Ledgers marked as under-replicated. */
	/* Unmarked ledgers of which a full check could not see every copy. */
	size_t unseen;
};

/* Run an audit, blocking. The under-replication tree must already exist;
 * bk_underrep_open() creates it. BK_OK means that every ledger was scanned. After
 * an error, ledgers that were already marked as under-replicated stay marked. */
enum bk_status audit_run(struct bk_client *c,
    const struct audit_options *options, struct audit_result *result);

#endif
