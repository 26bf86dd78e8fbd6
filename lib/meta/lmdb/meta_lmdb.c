/*
 * meta_lmdb.c - the embedded (LMDB) backend of the metadata store.
 *
 * Calls wait in one queue until the end of the loop iteration. Consecutive
 * reads share one read transaction. Consecutive writes share one commit, which
 * runs on the loop's thread or on a worker thread. Each group of reads or
 * writes starts only when the previous group has finished, so callbacks run in
 * the order of the calls. A watch on a node always fires before any read
 * returns the changed node.
 */
#include "meta/lmdb/meta_lmdb.h"

#include "base/log/log.h"
#include "meta/lmdb/lmdb_moved.h"
#include "meta/store/meta_stores.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* When the event loop's thread needs the writer lock, it blocks for at most
 * WRITER_SPIN. If the lock is still busy, the thread handles other events and
 * tries again after WRITER_RETRY. */
#define WRITER_RETRY BK_MS
#define WRITER_SPIN BK_MS
/* SESSION_RETRY is the interval between attempts to start a session.
 * END_LOCK_TIMEOUT limits the wait for the writer lock when ending a session.
 * That wait can be short: if it times out, another process removes the session
 * later. */
#define SESSION_RETRY BK_SECOND
#define END_LOCK_TIMEOUT (BK_SECOND / 2)

static void process_queue(void *arg);
static void start_batch(struct meta_lmdb *m);

static struct meta_lmdb *
to_lmdb(struct bk_meta *m)
{
	return ((struct meta_lmdb *)m);
}

static void
report_connected(struct meta_lmdb *m, enum bk_meta_state state)
{
	m->reported_connected = true;
	bk_meta_report_state(&m->q, state, BK_OK, "");
}

/* Arrange for the queued calls to be processed at the end of this event loop
 * iteration. */
void
bk_lmdb_schedule(struct meta_lmdb *m)
{
	if (m->q.closed || m->scheduled)
		return;
	m->scheduled = bk_loop_later(m->q.loop, process_queue, m) == 0;
	if (!m->scheduled)
		bk_timer_set(m->retry, 0);
}

void
bk_lmdb_deliver_events(struct meta_lmdb *m)
{
	while (!m->q.closed && bk_watches_deliver(&m->watches))
		continue;
}

static void
dequeue_writes(struct meta_lmdb *m)
{
	struct bk_meta_call *call;
	size_t n = 0, size = 0;

	while ((call = STAILQ_FIRST(&m->q.calls)) != NULL &&
	    !bk_meta_call_reads(call) && n++ < BK_LMDB_BATCH_CALLS &&
	    (size += call->size) < BK_LMDB_BATCH_BYTES) {
		STAILQ_REMOVE_HEAD(&m->q.calls, next);
		STAILQ_INSERT_TAIL(&m->batch.calls, call, next);
	}
}

static void
fail(struct meta_lmdb *m, enum bk_status status, const char *reason)
{
	m->failed = status;
	bk_meta_report_state(&m->q, BK_META_FAILED, status, reason);
}

void
bk_lmdb_fail_if_moved(struct meta_lmdb *m)
{
	const char *why;

	if (m->failed != BK_OK ||
	    bk_lmdb_check_moved(m->store->dir, &why) == BK_OK)
		return;
	fail(m, BK_EMOVED, why);
	if (!m->q.closed)
		bk_watches_fire_all(&m->watches, BK_WATCH_SESSION);
	bk_lmdb_deliver_events(m);
}

static const char *
batch_reason(struct meta_lmdb *m)
{
	static thread_local char reason[600];
	const char *what = bk_status_brief(m->batch.status);

	if (m->batch.status == BK_EHELD)
		(void)snprintf(reason, sizeof(reason),
		    "%s: timed out waiting for the metadata store's "
		    "write lock, held by %s",
		    m->store->dir, bk_lmdb_lock_owner(m->store));
	else if (m->batch.status == BK_ECONFIG)
		(void)snprintf(reason, sizeof(reason), "%s: %s", m->store->dir,
		    BK_LMDB_OTHER_NAMESPACE);
	else
		(void)snprintf(reason, sizeof(reason), "%s: %s", m->store->dir,
		    what);
	return (reason);
}

/* Report a failure to start a session. If the disk is full at startup, report
 * the store as connected anyway, because reads need no session. */
static void
on_session_failed(struct meta_lmdb *m)
{
	enum bk_status status = m->batch.status;

	m->session_due = bk_clock_now() + SESSION_RETRY;
	if (m->reported_connected)
		bk_meta_report_state(&m->q, BK_META_CONNECTING, status,
		    batch_reason(m));
	else if (status == BK_ENOSPACE)
		report_connected(m, BK_META_CONNECTED);
	else if (status == BK_ECONFIG || !m->retry_forever)
		fail(m, status, batch_reason(m));
	else
		bk_meta_report_state(&m->q, BK_META_CONNECTING, status,
		    batch_reason(m));
}

/* Notify the state callback that a metadata session has started. It is either
 * the first session or the replacement for a lost session. */
static void
on_session_started(struct meta_lmdb *m)
{
	report_connected(m,
	    m->had_session ? BK_META_NEW_SESSION : BK_META_CONNECTED);
	m->had_session = true;
}

static void
report_batch_state(struct meta_lmdb *m)
{
	enum bk_status status = m->batch.status;

	if (m->failed == BK_EMOVED)
		return;
	if (status == BK_EMOVED)
		bk_lmdb_fail_if_moved(m);
	else if (m->store->panic)
		fail(m, BK_EIO, batch_reason(m));
	else if (m->batch.open_session && status == BK_OK)
		on_session_started(m);
	else if (m->batch.open_session)
		on_session_failed(m);
	else if (status == BK_EHELD) {
		m->reported_connected = false;
		bk_meta_report_state(&m->q, BK_META_CONNECTING, status,
		    batch_reason(m));
	} else if (!m->reported_connected)
		report_connected(m, BK_META_CONNECTED);
}

/* Handle the loss of our session, which another process has ended. Discard the
 * session, so that a new one is started. Fire all watches with
 * BK_WATCH_SESSION, which tells their users to set them again. */
static void
session_lost(struct meta_lmdb *m)
{
	bk_lmdb_session_drop(m->store, &m->session);
	bk_watches_fire_all(&m->watches, BK_WATCH_SESSION);
	bk_lmdb_deliver_events(m);
}

static void
batch_done(struct meta_lmdb *m)
{
	m->working = m->on_worker = false;
	/* A failed start of a session closes a file, which makes every process look for dead
	 * sessions. Without this pause, the attempts on a full disk would trigger each other. */
	if (m->batch.reap && m->batch.status != BK_OK) {
		m->reap = false;
		m->reap_due = bk_clock_now() + SESSION_RETRY;
	}
	bk_meta_enter(&m->q);
	report_batch_state(m);
	if (!m->q.closed)
		bk_lmdb_check_watches(m);
	if (!m->q.closed && m->batch.status == BK_ESESSION)
		session_lost(m);
	bk_meta_calls_finish(&m->batch.calls);
	if (!m->q.closed)
		bk_lmdb_schedule(m);
	bk_meta_leave(&m->q);
}

static void
fail_batch(struct bk_lmdb_batch *batch, enum bk_status status)
{
	struct bk_meta_call *call;

	batch->status = status;
	STAILQ_FOREACH(call, &batch->calls, next)
		call->status = status;
}

/* Run the batch and release the writer lock. "bk-ledger cluster moved" holds that
 * lock while it marks the store, so no commit can follow the mark. */
static void
run_and_unlock(struct bk_lmdb_batch *batch)
{
	const char *why;

	if (bk_lmdb_check_moved(batch->store->dir, &why) == BK_OK)
		bk_lmdb_batch_run(batch);
	else
		fail_batch(batch, BK_EMOVED);
	bk_lmdb_unlock(batch->store);
}

static struct meta_lmdb *
client_of_job(struct bk_thread_job *job)
{
	return ((void *)((char *)job - offsetof(struct meta_lmdb, job)));
}

/* Run the batch on the worker thread, which may block on the writer lock. */
static void
run_job(struct bk_thread_job *job)
{
	struct bk_lmdb_batch *batch = &client_of_job(job)->batch;

	if (bk_lmdb_wait_lock(batch->store, BK_LMDB_LOCK_TIMEOUT))
		run_and_unlock(batch);
	else
		fail_batch(batch, BK_EHELD);
}

/* Handle the end of a batch of writes that was submitted to the worker thread.
 * If the worker stopped before running the batch, commit it here. If the store
 * is being closed, do not report the results, because lmdb_close() completes
 * the batch's calls with BK_ECANCELED. */
static void
on_job_done(struct bk_thread_job *job)
{
	struct meta_lmdb *m = client_of_job(job);

	if (!job->was_run)
		run_job(job);
	if (!m->q.closed)
		batch_done(m);
}

/* Run the batch on the loop's thread. If the writer lock is busy, try again
 * from a timer, so that the loop is not blocked. */
static void
try_batch(struct meta_lmdb *m)
{
	if (bk_lmdb_wait_lock(m->store, WRITER_SPIN)) {
		run_and_unlock(&m->batch);
		batch_done(m);
	} else if (bk_clock_now() >= m->lock_deadline) {
		fail_batch(&m->batch, BK_EHELD);
		batch_done(m);
	} else {
		bk_timer_set(m->retry, WRITER_RETRY);
	}
}

static void
reject_writes(struct meta_lmdb *m)
{
	dequeue_writes(m);
	bk_meta_calls_fail(&m->batch.calls, BK_EINVAL);
}

static void
start_batch(struct meta_lmdb *m)
{
	m->batch.open_session = !m->read_only && m->session.id == 0;
	m->batch.reap = m->reap;
	m->reap = false;
	m->working = true;
	if (!m->read_only)
		dequeue_writes(m);
	m->lock_deadline = bk_clock_now() + BK_LMDB_LOCK_TIMEOUT;
	/* Without a running worker thread, run the batch on the loop's
	 * thread. */
	m->on_worker = m->worker != NULL &&
	    bk_worker_thread_submit(m->worker, &m->job, false) == 0;
	if (!m->on_worker)
		try_batch(m);
}

/* The callback of the retry timer, which has two uses. If a batch on the loop's
 * thread is waiting for the writer lock, try the lock again. Otherwise
 * bk_lmdb_schedule() ran out of memory and used this timer as a fallback, so
 * process the queued calls. */
static void
retry(void *arg)
{
	struct meta_lmdb *m = arg;

	if (m->working && !m->on_worker)
		try_batch(m);
	else
		process_queue(m);
}

static void
process_queue(void *arg)
{
	struct meta_lmdb *m = arg;
	struct bk_meta_call *first = STAILQ_FIRST(&m->q.calls);

	m->scheduled = false;
	if (m->working)
		return;
	bk_meta_enter(&m->q);
	if (m->read_only && !m->reported_connected)
		report_connected(m, BK_META_CONNECTED);
	if (m->failed != BK_OK)
		bk_meta_calls_fail(&m->q.calls, m->failed);
	else if (bk_lmdb_wants_session(m) || m->reap)
		start_batch(m);
	else if (first != NULL && !bk_meta_call_reads(first) && m->read_only)
		reject_writes(m);
	else if (first != NULL && !bk_meta_call_reads(first))
		start_batch(m);
	else if (first != NULL)
		bk_lmdb_run_reads(m);
	if (!m->q.closed && !m->working && !STAILQ_EMPTY(&m->q.calls))
		bk_lmdb_schedule(m);
	bk_meta_leave(&m->q);
}

static void
lmdb_unwatch(struct bk_meta *m, bk_watch_cb *fn, void *arg)
{
	struct bk_meta_call *call;

	bk_watches_drop(&to_lmdb(m)->watches, fn, arg);
	STAILQ_FOREACH(call, &to_lmdb(m)->q.calls, next) {
		if (call->watch.fn == fn && call->watch.arg == arg)
			call->watch.fn = NULL;
	}
}

static uint64_t
lmdb_session(struct bk_meta *m)
{
	return (to_lmdb(m)->working && to_lmdb(m)->batch.open_session ?
		0 :
		to_lmdb(m)->session.id);
}

static void
end_session(struct meta_lmdb *m)
{
	struct bk_meta_calls calls = STAILQ_HEAD_INITIALIZER(calls);

	if (m->session.id != 0 &&
	    bk_lmdb_wait_lock(m->store, END_LOCK_TIMEOUT)) {
		STAILQ_SWAP(&calls, &m->batch.calls, bk_meta_call);
		m->batch.open_session = m->batch.reap = false;
		m->batch.end_session = true;
		bk_lmdb_batch_run(&m->batch);
		bk_lmdb_unlock(m->store);
		STAILQ_SWAP(&calls, &m->batch.calls, bk_meta_call);
	}
	bk_lmdb_session_drop(m->store, &m->session);
}

static void
lmdb_close(struct bk_meta *base)
{
	struct meta_lmdb *m = to_lmdb(base);

	bk_meta_enter(&m->q);
	m->q.closed = true;
	bk_loop_later_cancel(m->q.loop, process_queue, m);
	bk_worker_thread_free(m->worker);
	bk_timer_free(m->retry);
	bk_lmdb_watch_end(m);
	bk_watches_fini(&m->watches);
	end_session(m);
	bk_pauses_cancel(&m->q.pauses);
	bk_meta_calls_fail(&m->reading, BK_ECANCELED);
	bk_meta_calls_fail(&m->batch.calls, BK_ECANCELED);
	bk_meta_calls_fail(&m->q.calls, BK_ECANCELED);
	bk_lmdb_close(m->store);
	bk_meta_leave(&m->q);
}

static void
destroy(struct bk_meta_queue *q)
{
	free(q);
}

static void
on_enqueued(struct bk_meta_queue *q, struct bk_meta_call *call)
{
	(void)call;
	bk_lmdb_schedule((struct meta_lmdb *)q);
}

static const struct bk_meta_ops ops = {
    .close = lmdb_close,
    .create = bk_meta_queue_create,
    .get = bk_meta_queue_get,
    .exists = bk_meta_queue_exists,
    .set = bk_meta_queue_set,
    .remove = bk_meta_queue_remove,
    .children = bk_meta_queue_children,
    .multi = bk_meta_queue_multi,
    .sync = bk_meta_queue_sync,
    .unwatch = lmdb_unwatch,
    .session = lmdb_session,
    .pause = bk_meta_queue_pause,
    .now = bk_meta_queue_now,
    .verify = bk_meta_queue_verify,
};

static enum bk_status
start(struct meta_lmdb *m, const struct bk_meta_config *config,
    const char **why)
{
	*why = "out of memory";
	m->retry = bk_timer_new(m->q.loop, retry, m);
	if (m->retry == NULL)
		return (BK_ENOMEM);
	if (config->own_thread && !config->read_only) {
		m->job =
		    (struct bk_thread_job){.run = run_job, .done = on_job_done};
		m->worker = bk_worker_thread_new(m->q.loop);
		if (m->worker == NULL) {
			*why = "cannot set up the writer thread of the "
			       "metadata store";
			return (BK_ESYS);
		}
	}
	return (bk_lmdb_watch_start(m, why));
}

struct bk_meta *
bk_meta_lmdb_open(struct bk_loop *loop, const struct bk_cluster_uri *uri,
    const struct bk_meta_config *config, enum bk_status *status,
    const char **why)
{
	struct meta_lmdb *m;

	*why = "out of memory";
	*status = BK_ENOMEM;
	m = calloc(1, sizeof(*m));
	if (m == NULL)
		return (NULL);
	bk_meta_queue_init(&m->q, loop);
	m->q.base.ops = &ops;
	m->q.base.kind = "embedded";
	m->q.on_enqueued = on_enqueued;
	m->q.destroy = destroy;
	m->read_only = config->read_only;
	m->retry_forever = config->connect_timeout == BK_FOREVER;
	STAILQ_INIT(&m->reading);
	STAILQ_INIT(&m->batch.calls);
	bk_watches_init(&m->watches);
	bk_lmdb_session_init(&m->session, config->label);
	m->batch.session = &m->session;
	*status = bk_lmdb_open(uri->dir, config->create, &m->store, why);
	if (*status != BK_OK) {
		free(m);
		return (NULL);
	}
	m->batch.store = m->store;
	m->q.base.dir = m->store->dir;
	*status = start(m, config, why);
	if (*status != BK_OK) {
		lmdb_close(&m->q.base);
		return (NULL);
	}
	bk_lmdb_schedule(m);
	return (&m->q.base);
}
