/*
 * lmdb_watch.c - detect changes by other processes to the embedded metadata
 * store, and sessions whose process has exited.
 *
 * inotify, if available, reports both immediately. A timer also polls LMDB's
 * last transaction id, ten times a second while any watch is set.
 */
#include "meta/lmdb/meta_lmdb.h"

#include "base/file/own_file.h"
#include "base/log/log.h"
#include "meta/lmdb/lmdb_moved.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#define TICK_WATCHING (100 * BK_MS)
#define TICK_IDLE (5 * BK_SECOND)
#define TICK_SESSION BK_SECOND
#define SWEEP_INTERVAL (5 * BK_SECOND)
#define CHECK_INTERVAL (60 * BK_SECOND)
/* When a process exits, inotify reports that its session file was closed, but
 * the file may still be locked for a moment. The lock is therefore tested
 * repeatedly, at intervals that double from PROBE_FIRST to PROBE_LAST. */
#define PROBE_FIRST BK_MS
#define PROBE_LAST BK_SECOND
/* A process that dies at the very end of a commit leaves the commit on disk but
 * invisible to LMDB's readers. If a commit stays invisible for more than this
 * many polls, assume that its writer has died. */
#define HIDDEN_TICKS 2

bool
bk_lmdb_wants_session(const struct meta_lmdb *m)
{
	return (!m->read_only && m->session.id == 0 &&
	    (m->session_due == 0 || bk_clock_now() >= m->session_due));
}

void
bk_lmdb_queue_events(struct meta_lmdb *m, struct bk_lmdb_txn *tx)
{
	if (m->watches.n > 0 && tx->state.zxid > m->seen)
		(void)bk_lmdb_fire(tx, m->seen, &m->watches);
	if (tx->state.zxid > m->seen)
		m->seen = tx->state.zxid;
}

void
bk_lmdb_check_watches(struct meta_lmdb *m)
{
	struct bk_lmdb_txn tx;

	if (m->watches.n == 0)
		return;
	if (bk_lmdb_begin(&tx, m->store, false) == BK_OK) {
		bk_lmdb_queue_events(m, &tx);
		bk_lmdb_abort(&tx);
	}
	bk_meta_enter(&m->q);
	bk_lmdb_deliver_events(m);
	bk_meta_leave(&m->q);
}

/* Return the id of the last durable transaction. Readers may not see that
 * transaction yet: if its writer was killed at the very end of the commit, it
 * stays invisible until another write transaction begins. */

static size_t
last_txn(struct meta_lmdb *m)
{
	MDB_envinfo info;

	return (
	    mdb_env_info(m->store->env, &info) == 0 ? info.me_last_txnid : 0);
}

static size_t
visible_txn(struct meta_lmdb *m)
{
	MDB_txn *txn;
	size_t id;

	if (mdb_txn_begin(m->store->env, NULL, MDB_RDONLY, &txn) != 0)
		return (SIZE_MAX);
	id = mdb_txn_id(txn);
	mdb_txn_abort(txn);
	return (id);
}

void
bk_lmdb_reveal_commit(struct meta_lmdb *m)
{
	MDB_txn *txn;

	/* Do nothing if readers can already see the last commit. Also do
	 * nothing if the writer lock is held, because its owner is alive and
	 * will finish the commit. */
	if (last_txn(m) <= visible_txn(m) || !bk_lmdb_try_lock(m->store))
		return;
	if (mdb_txn_begin(m->store->env, NULL, 0, &txn) == 0)
		mdb_txn_abort(txn);
	bk_lmdb_unlock(m->store);
}

static void
poll_changes(struct meta_lmdb *m)
{
	size_t last = last_txn(m);

	if (last == m->last_txn && m->hidden_ticks == 0)
		return;
	if (last <= visible_txn(m)) {
		m->hidden_ticks = 0;
		m->last_txn = last;
	} else if (++m->hidden_ticks > HIDDEN_TICKS) {
		bk_lmdb_reveal_commit(m);
	}
	bk_lmdb_check_watches(m);
}

static void
check_dead_sessions(struct meta_lmdb *m)
{
	struct bk_lmdb_txn tx;

	if (bk_clock_now() < m->reap_due ||
	    bk_lmdb_begin(&tx, m->store, false) != BK_OK)
		return;
	if (bk_lmdb_any_dead(&tx))
		m->reap = true;
	bk_lmdb_abort(&tx);
	if (m->reap)
		bk_lmdb_schedule(m);
}

static void
probe(void *arg)
{
	struct meta_lmdb *m = arg;

	check_dead_sessions(m);
	if (m->reap || m->probe_delay > PROBE_LAST)
		return;
	bk_timer_set(m->probe, m->probe_delay);
	m->probe_delay *= 2;
}

static void
on_session_file_closed(void *arg)
{
	struct meta_lmdb *m = arg;

	m->probe_delay = PROBE_FIRST;
	probe(m);
}

static void
on_store_changed(void *arg)
{
	bk_lmdb_check_watches(arg);
}

/* Put the store into the failed state if its data file was moved or replaced,
 * for example by a restore from a backup. A process that kept using the old
 * file would form a second cluster, with the same bookies and ledger ids as the
 * restored one. */
static void
check_replaced(struct meta_lmdb *m)
{
	const char *reason = "the metadata store was moved or replaced while "
			     "in use; start this program again";
	int fd;

	if (m->failed != BK_OK || m->data_path == NULL ||
	    mdb_env_get_fd(m->store->env, &fd) != 0 ||
	    bk_own_file_at(fd, AT_FDCWD, m->data_path) != 0)
		return;
	m->failed = BK_ESTORE;
	bk_meta_report_state(&m->q, BK_META_FAILED, m->failed, reason);
}

static void
set_tick(struct meta_lmdb *m)
{
	int64_t delay = TICK_IDLE;

	if (m->watches.n > 0)
		delay = TICK_WATCHING;
	else if (!m->read_only && m->session.id == 0)
		delay = TICK_SESSION;
	bk_timer_set(m->tick, delay);
}

static void
tick(void *arg)
{
	struct meta_lmdb *m = arg;
	int64_t now = bk_clock_now();
	int dead;

	bk_meta_enter(&m->q);
	if (now >= m->sweep_due) {
		m->sweep_due = now + SWEEP_INTERVAL;
		check_dead_sessions(m);
	}
	if (now >= m->check_due) {
		m->check_due = now + CHECK_INTERVAL;
		(void)mdb_reader_check(m->store->env, &dead);
		bk_lmdb_sweep_files(m->store);
	}
	if (bk_lmdb_wants_session(m) && m->failed == BK_OK)
		bk_lmdb_schedule(m);
	if (m->watches.n > 0)
		poll_changes(m);
	if (!m->q.closed)
		check_replaced(m);
	if (!m->q.closed && now >= m->moved_due) {
		m->moved_due = now + BK_LMDB_MOVED_POLL;
		bk_lmdb_fail_if_moved(m);
	}
	if (!m->q.closed)
		set_tick(m);
	bk_meta_leave(&m->q);
}

enum bk_status
bk_lmdb_watch_start(struct meta_lmdb *m, const char **why)
{
	int64_t now = bk_clock_now();
	struct bk_lmdb_txn tx;
	enum bk_status status;
	char path[PATH_MAX];

	(void)snprintf(path, sizeof(path), "%s/data.mdb", m->store->dir);
	m->data_path = realpath(path, NULL);
	m->tick = bk_timer_new(m->q.loop, tick, m);
	m->probe = bk_timer_new(m->q.loop, probe, m);
	if (m->tick == NULL || m->probe == NULL)
		return (BK_ENOMEM);
	status = bk_lmdb_begin(&tx, m->store, false);
	if (status != BK_OK) {
		*why = bk_status_brief(status);
		return (status);
	}
	if (bk_lmdb_foreign_namespace(&tx)) {
		*why = BK_LMDB_OTHER_NAMESPACE;
		status = BK_ECONFIG;
	}
	m->seen = tx.state.zxid;
	m->reap = bk_lmdb_any_dead(&tx);
	bk_lmdb_abort(&tx);
	m->sweep_due = now + SWEEP_INTERVAL;
	m->check_due = now + CHECK_INTERVAL;
	set_tick(m);
	return (status);
}

void
bk_lmdb_watch_begin(struct meta_lmdb *m)
{
	if (m->notify == NULL && !m->no_inotify) {
		m->notify = bk_lmdb_notify_new(m->q.loop, m->store,
		    on_store_changed, on_session_file_closed, m);
		m->no_inotify = m->notify == NULL;
		/* inotify cannot report processes that exited before it was set
		 * up, so look for their leftover sessions now. */
		check_dead_sessions(m);
	}
	if (m->watches.n == 0)
		bk_timer_set(m->tick, TICK_WATCHING);
}

void
bk_lmdb_watch_end(struct meta_lmdb *m)
{
	bk_lmdb_notify_free(m->notify);
	bk_timer_free(m->tick);
	bk_timer_free(m->probe);
	free(m->data_path);
	m->data_path = NULL;
	m->notify = NULL;
	m->tick = m->probe = NULL;
}
