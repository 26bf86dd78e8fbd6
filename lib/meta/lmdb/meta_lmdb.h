/*
 * meta_lmdb.h - the state of one client of the embedded metadata store.
 *
 * meta_lmdb.c schedules the queued calls, lmdb_read.c runs reads, lmdb_batch.c
 * runs writes, and lmdb_watch.c detects changes and exits of other processes.
 * All of this runs on the loop's thread, except that a daemon's batches run on
 * a worker thread. No other call starts while a batch is in progress.
 */
#ifndef BK_META_LMDB_H
#define BK_META_LMDB_H

#include "loop/core/worker.h"
#include "meta/lmdb/lmdb_batch.h"
#include "meta/lmdb/lmdb_notify.h"
#include "meta/store/meta_queue.h"

struct meta_lmdb {
	struct bk_meta_queue q;
	struct bk_lmdb *store;
	bool read_only;
	/* If true, keep trying to start the first session after a failure. */
	bool retry_forever;
	/* The error that made the store fail permanently, or BK_OK. */
	enum bk_status failed;
	/* True if the state last passed to the state callback was
	 * "connected". */
	bool reported_connected;

	/* The batch of reads in progress. A read stays here until its callback
	 * runs. */
	struct bk_meta_calls reading;
	struct bk_lmdb_batch batch;
	struct bk_thread_job job; /* runs the batch on the worker thread */
	/* The thread that commits batches, or NULL if the loop's thread commits
	 * them. */
	struct bk_worker_thread *worker;
	bool working; /* True while a batch of writes is in progress. */
	/* True if the worker thread is running the current batch. */
	bool on_worker;
	bool scheduled;
	/* When to give up waiting for the writer lock. */
	int64_t lock_deadline;
	struct bk_timer *retry;

	struct bk_lmdb_session session;
	bool had_session;
	int64_t session_due; /* earliest time to retry starting a session */
	bool reap;
	int64_t reap_due; /* earliest time to retry ending dead sessions */

	struct bk_watches watches;
	/* The sequence number of the last change to the store that this client
	 * has checked against its watches. */
	uint64_t seen;
	struct bk_lmdb_notify *notify;
	bool no_inotify; /* True if inotify is unavailable. */
	struct bk_timer *tick;
	struct bk_timer *probe;
	int64_t probe_delay;
	/* The id of LMDB's latest transaction at the last poll. A different id
	 * at the next poll means that the store has changed. */
	size_t last_txn;
	/* How many consecutive polls found that the last commit was on disk but
	 * not yet visible to LMDB's readers. */
	unsigned hidden_ticks;
	int64_t sweep_due;
	int64_t check_due;
	int64_t moved_due;
	char *data_path; /* absolute path of data.mdb; NULL if unknown */
};

/* Functions in meta_lmdb.c. */
void bk_lmdb_schedule(struct meta_lmdb *m);
void bk_lmdb_deliver_events(struct meta_lmdb *m);
/* If the store is marked as moved, fail permanently with BK_EMOVED. All watches
 * then fire, so that their users read again and get that error. */
void bk_lmdb_fail_if_moved(struct meta_lmdb *m);

/* Run the reads at the head of the call queue in one transaction, and then run
 * their callbacks. */
void bk_lmdb_run_reads(struct meta_lmdb *m);

/* The remaining functions are in lmdb_watch.c. */

/* Start checking periodically for changes and for sessions whose process has
 * exited. Return BK_ECONFIG if the store is in use from another pid
 * namespace. */
enum bk_status bk_lmdb_watch_start(struct meta_lmdb *m, const char **why);
/* Start detecting other processes' changes quickly, through inotify and
 * frequent polling. Call this before setting a watch. */
void bk_lmdb_watch_begin(struct meta_lmdb *m);
void bk_lmdb_watch_end(struct meta_lmdb *m);
/* Return whether this client needs a session, has none, and has waited long
 * enough since its last failed attempt to start one. */
bool bk_lmdb_wants_session(const struct meta_lmdb *m);
/* Queue the callbacks of the watches whose nodes have changed since the last
 * check, reading the changes through `tx`. */
void bk_lmdb_queue_events(struct meta_lmdb *m, struct bk_lmdb_txn *tx);
/* Check for new changes in a fresh transaction, and run the callbacks of the
 * matching watches. */
void bk_lmdb_check_watches(struct meta_lmdb *m);
/* If a writer dies at the very end of a commit, the commit is on disk but
 * readers cannot see it. Make such a commit visible. */
void bk_lmdb_reveal_commit(struct meta_lmdb *m);

#endif
