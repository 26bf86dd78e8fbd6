/*
 * repair_worker.h - repairs the ledgers that are marked as under-replicated.
 *
 * A worker repairs several ledgers at a time while repair is switched on. Any
 * number of workers, including Apache's, may run at once; per-ledger locks
 * prevent two workers from repairing the same ledger. A failed repair is
 * retried after 10 seconds, and the delay doubles each time up to 5 minutes.
 * A registered bookie that does not respond is replaced only after it has made
 * the repairs of a ledger fail, or has been silent, for the lost-delay.
 *
 * Work that has to wait for a slow or silent bookie is postponed until jobs are idle. Such
 * jobs do not count towards the limit when other repairs arrive.
 */
#ifndef LEDGER_REPAIR_WORKER_H
#define LEDGER_REPAIR_WORKER_H

#include "bk-ledger/repair/copy/ledger_repair.h"

struct repair_worker_options {
	/* Options for each repair. The worker sets replicate.check.avoid,
	 * replicate.keep_unresponsive, replicate.lock_wait and replicate.postpones
	 * itself. */
	struct ledger_repair_options replicate;
	int jobs;         /* Concurrent repairs, 1 to REPAIR_WORKER_JOBS_MAX. */
	int64_t interval; /* Nanoseconds between polls for ledgers to repair. */
	int64_t (*wall)(void); /* Returns milliseconds since the epoch. */
};
#define REPAIR_WORKER_JOBS_MAX 64

struct repair_worker_events {
	/* Called when the repair of a ledger has succeeded or failed. */
	void (*done)(void *arg, int64_t ledger_id, enum bk_status status,
	    const struct ledger_repair_result *result);
	void (*fragment_repaired)(void *arg, int64_t ledger_id, int64_t first,
	    int64_t last, const char *from, const char *to);
	/* Called when automatic repair is switched off or on for the
	 * cluster. */
	void (*switched)(void *arg, bool off);
	/* Called if listing the under-replicated ledgers fails. The worker
	 * tries again later. */
	void (*failed)(void *arg, enum bk_status status);
};

struct repair_worker;
/* Start a worker that runs until it is freed. `events` must outlive the worker. Return NULL
 * if its fiber cannot be started. */
struct repair_worker *repair_worker_new(struct bk_client *c,
    const struct repair_worker_options *options,
    const struct repair_worker_events *events, void *arg);
/* Look for under-replicated ledgers now, and retry failed repairs at once. Call
 * this when the registered bookies change or an audit has marked ledgers. */
void repair_worker_retry(struct repair_worker *w);
/* Abort all repairs, release their locks and free w, which may be NULL. */
void repair_worker_free(struct repair_worker *w);

#endif
