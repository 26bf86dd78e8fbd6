/*
 * gc.c - removes deleted ledgers, and copies that other bookies have replaced.
 *
 * A pass takes these steps:
 *
 * - Check that the metadata store is the same one as before; see history.h.
 * - List the local ledgers, so that ledgers created later are ignored.
 * - Have the metadata store verify its own integrity.
 * - Sync with the metadata store, so that reads from it are up to date.
 * - Read the metadata of each local ledger.
 * - Find out whether a named log or a hub still uses an absent ledger.
 * - Check the metadata store again, because it may have changed meanwhile.
 *
 * Any error ends the pass. A ledger is removed when it is absent in two
 * consecutive passes, unless it is still in use, it is locked for replication,
 * or its metadata may have been lost in a restore from a backup. A surplus copy
 * (surplus.h) likewise needs two passes, and is kept after a restore.
 */
#include "bk-bookied/cluster/collection/gc.h"
#include "base/log/log.h"
#include "base/xalloc.h"
#include "bk-bookied/cluster/collection/damage_review.h"
#include "bk-bookied/cluster/collection/in_use.h"
#include "bk-bookied/cluster/collection/surplus.h"
#include "bk-bookied/cluster/history/ids.h"
#include "bk-bookied/store/store.h"
#include "meta/ledger/all_ledgers.h"
#include "meta/ledger/tree.h"
#include "meta/underrep/underrep.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/*
 * A garbage collection pass runs early if the disks are filling up. They count
 * as filling up if the size of the entries added since the last pass exceeds
 * 1/ADDED_SHARE of the free space. They also count as filling up if the free
 * space is below FREE_MIN bytes, or below 1/FREE_SHARE of the total disk size.
 */
#define ADDED_SHARE 16
#define FREE_MIN (INT64_C(1) << 30)
#define FREE_SHARE 8
/*
 * These limits keep early garbage collection passes from overloading the
 * metadata store. The pause before an early pass is at least HURRY_PAUSE. On a
 * writable bookie, the pause is also at least HURRY_SHARE times the duration of
 * the last pass.
 */
#define HURRY_PAUSE (2 * BK_SECOND)
#define HURRY_SHARE 20
/* A pass reads the metadata of each ledger, so the default interval is at least this long
 * for each. That bounds the load that an idle bookie puts on the metadata store. */
#define PAUSE_PER_LEDGER (50 * BK_MS)
#define START_RETRY BK_SECOND

struct gc {
	struct history_config config;
	struct history *history;
	struct bk_fiber *fiber;
	struct bk_event woken;
	int64_t interval;
	bool may_hurry;
	int64_t began, ended; /* The start and the end of the last pass. */
	size_t nledgers;      /* The number of ledgers that it examined. */
	/* The total bytes that had been added to the ledger storage when the
	 * last pass began. must_hurry() subtracts this from the current total
	 * to see how fast the disks are filling up. */
	uint64_t added;
	/* The value of store_damage_retries() after the last pass. */
	uint64_t retries;
	/* Number of consecutive passes that have found no deleted ledger. The
	 * higher it is, the less often a nearly full disk causes an early
	 * pass. */
	int64_t nempty;
	/* The ledgers that the previous pass found deleted. A ledger is removed
	 * only if two consecutive passes find it deleted. */
	struct ids before;
	struct ids surplus; /* The surplus copies of the previous pass. */
	size_t ndoubted;    /* Its count of those that a restore protects. */
	bool keeps_log;     /* A restore protects a preserved entry log. */
	struct gc_found found;
	/*
	 * Another pass is needed at once, because a possible restore of the
	 * metadata store was detected after the last pass listed the ledgers.
	 */
	bool is_outdated;
	bool is_confirmed;       /* gc_confirm() has been called. */
	void (*done)(void *arg); /* The callback of gc_run(), or NULL. */
	void *arg;
	/* Number of passes that have started since gc_run() was called. */
	unsigned npasses;
};

/* The state of one pass. */
struct pass {
	struct gc *gc;
	const char *step;   /* What the pass is doing, for a diagnostic. */
	int64_t last_began; /* When the previous pass began. */
	struct ids local;
	/* `suspect` holds the ledgers whose metadata, or whose assignment to this
	 * bookie, may have been lost by accident (see history.h). `absent` holds
	 * the other ledgers without metadata, which were presumably deleted, and
	 * `surplus` the other surplus copies. */
	struct ids absent, suspect, surplus;
	size_t ndoubted; /* The ledgers in `suspect` that have metadata. */
	bool
	    has_copies; /* A repair has added entries since the previous pass. */
	/* is_in_use[i] is true if a named log or a hub still refers to the i-th
	 * ledger in `absent`. */
	bool *is_in_use;
	struct gc_found counts;
};

static bool
is_nearly_full(int64_t total, int64_t avail)
{
	return (avail < MAX(FREE_MIN, total / FREE_SHARE));
}

static bool
has_ample_space(struct store *store)
{
	int64_t total, avail;

	return (!store_readonly(store, NULL) &&
	    store_space(store, &total, &avail) == 0 &&
	    !is_nearly_full(total, avail));
}

/*
 * Return whether the next pass should start early because the disks are filling
 * up, or damage awaits a review. `idle` is the time since the last pass, in ns.
 *
 * A read-only bookie waits less between passes, because writers may be waiting
 * for space. A disk can stay nearly full for months, so the wait grows with
 * each consecutive pass that finds no deleted ledger.
 */
static bool
must_hurry(const struct gc *g, int64_t idle)
{
	int64_t share = store_readonly(g->config.store, NULL) ? 1 : HURRY_SHARE;
	int64_t took = g->ended - g->began, total, avail;
	struct store_stats stats;

	if (!g->may_hurry || idle < HURRY_PAUSE || idle / share < took ||
	    store_space(g->config.store, &total, &avail) == -1)
		return (false);
	/* A scrub or a repair has ended, so the damaged logs may be replaceable now. */
	if (store_damage_retries(g->config.store) != g->retries)
		return (true);
	store_stats(g->config.store, &stats);
	return (stats.add_bytes - g->added > (uint64_t)avail / ADDED_SHARE ||
	    (is_nearly_full(total, avail) &&
		idle / (share + g->nempty) >= took));
}

/* Return the time until the next pass, in ns. */
static int64_t
time_left(const struct gc *g)
{
	int64_t idle = bk_clock_now() - g->ended, pause = g->interval;

	if (g->done != NULL || g->is_outdated || must_hurry(g, idle))
		return (0);
	/* A shorter default belongs to a bookie that must collect before it exits. */
	if (g->may_hurry && pause == GC_INTERVAL &&
	    has_ample_space(g->config.store))
		pause = MAX(pause, (int64_t)g->nledgers * PAUSE_PER_LEDGER);
	return (MAX(pause - idle, 0));
}

/*
 * Make the results of a pass available to status queries. If the pass kept
 * ledgers that have no metadata, log a message. Omit the message if the
 * previous pass kept as many ledgers for the same reason.
 */
static void
publish(struct gc *g, const struct gc_found *c)
{
	bool is_new =
	    c->held != g->found.held || c->held_why != g->found.held_why;

	g->found = *c;
	if (!is_new || c->held == 0)
		return;
	if (c->held_why == BK_GC_DAMAGED)
		bk_log(BK_LOG_ERROR,
		    "garbage collection: skipped because the metadata "
		    "store is damaged");
	else if (c->held_why == BK_GC_REPLACED)
		bk_log(BK_LOG_ERROR,
		    "garbage collection: skipped because the metadata "
		    "store is empty or belongs to another cluster");
	else
		bk_log(BK_LOG_WARNING,
		    "garbage collection: keeping %zu ledgers that have no "
		    "metadata, because %s; load a dump that has them, or "
		    "delete them with 'bk-ledger compact --confirm'",
		    c->held,
		    c->held_why == BK_GC_RESTORED ?
			"the metadata may have been restored from a backup" :
			"named logs or hubs still use these ledgers");
}

static void
hold(struct pass *p, int64_t ledger_id, enum bk_gc_cause why)
{
	if (p->counts.held++ == 0)
		p->counts.held_why = why;
	p->counts.held_bytes +=
	    store_ledger_bytes(p->gc->config.store, ledger_id);
}

/* Return whether the pass continues with the step `step`. */
static bool
next_step(struct pass *p, enum bk_status status, const char *step)
{
	if (status != BK_OK || p->gc->is_outdated)
		return (false);
	p->step = step;
	return (true);
}

/* Functions that remove the deleted ledgers. */

static enum bk_status
remove_unless_locked(struct pass *p, int64_t ledger_id)
{
	const struct history_config *c = &p->gc->config;
	enum bk_status status;

	assert(ids_find(&p->gc->before, ledger_id) != NULL);
	status = bk_underrep_check_lock(c->tree, ledger_id);
	if (status == BK_OK || status == BK_EHELD)
		bk_log(BK_LOG_INFO,
		    "ledger %" PRId64 ": its metadata was deleted, but its "
		    "entries are kept until a replication worker "
		    "releases its lock on the ledger",
		    ledger_id);
	if (status != BK_ENONODE)
		return (status == BK_EHELD ? BK_OK : status);
	if (p->gc->is_outdated)
		return (BK_OK);
	if ((status = store_remove(c->store, ledger_id)) == BK_OK) {
		p->counts.removed++;
		bk_log(BK_LOG_INFO,
		    "ledger %" PRId64 ": removed because its metadata was "
		    "deleted",
		    ledger_id);
	} else
		bk_log(BK_LOG_WARNING,
		    "ledger %" PRId64 ": cannot remove the deleted ledger: "
		    "%s",
		    ledger_id, bk_status_text(status));
	return (BK_OK);
}

static enum bk_status
remove_absent(struct pass *p)
{
	enum bk_status status = BK_OK;

	for (size_t i = 0; i < p->absent.n &&
	     next_step(p, status, "look up a forced deletion");
	     i++) {
		int64_t id = p->absent.id[i];

		if (ids_find(&p->gc->before, id) == NULL) {
			p->counts.waiting++;
			continue;
		}
		if (p->is_in_use[i])
			status = bk_ledger_was_forced(p->gc->config.tree, id);
		if (status == BK_ENONODE) {
			hold(p, id, BK_GC_REMOVED);
			status = BK_OK;
		} else if (next_step(p, status,
			       "check the under-replication locks"))
			status = remove_unless_locked(p, id);
	}
	return (status);
}

static enum bk_status
remove_surplus(struct pass *p)
{
	struct gc *g = p->gc;
	enum bk_status status = BK_OK;
	bool freed;

	if (p->ndoubted > g->ndoubted)
		bk_log(BK_LOG_WARNING,
		    "garbage collection: keeping %zu ledgers that the metadata "
		    "assigns to other bookies, because it may have been restored "
		    "from a backup; if 'bk-ledger check' finds no problem, free "
		    "them with 'bk-ledger compact --confirm'",
		    p->ndoubted);
	g->ndoubted = p->ndoubted;
	for (size_t i = 0;
	     i < p->surplus.n && next_step(p, status, "check a surplus copy");
	     i++) {
		/* A copy that was added since the previous pass is a new one. */
		if (ids_find(&g->surplus, p->surplus.id[i]) == NULL ||
		    store_recovery_time(g->config.store, p->surplus.id[i]) >=
			p->last_began) {
			p->counts.waiting++;
			continue;
		}
		status = surplus_free(&g->config, p->surplus.id[i],
		    p->last_began, &g->is_outdated, &freed);
		p->counts.removed += freed;
	}
	return (status);
}

/* Functions that compare the local ledgers with their metadata. */

/* Return whether this pass may remove ledgers whose metadata may have been lost
 * by accident. The operator allows that through gc_confirm(). The permission
 * applies only to passes that start after the call of gc_run(). */
static bool
is_confirmed(const struct gc *g)
{
	return (g->is_confirmed && g->npasses > 0);
}

static void
note_in_use(void *arg, int64_t ledger_id)
{
	struct pass *p = arg;
	const int64_t *id = ids_find(&p->absent, ledger_id);

	if (id != NULL)
		p->is_in_use[id - p->absent.id] = true;
}

/* A ledger whose metadata is invalid has not been deleted, so it is kept. */
static enum bk_status
note_looked_up(void *arg, struct bk_visit *v)
{
	struct pass *p = arg;
	const struct history_config *c = &p->gc->config;
	bool is_suspect =
	    !is_confirmed(p->gc) && history_is_suspect(p->gc->history, v->id);
	struct store_ledger l;

	if (v->status == BK_ENOLEDGER) {
		ids_add(is_suspect ? &p->suspect : &p->absent, v->id);
		if (is_suspect)
			hold(p, v->id, BK_GC_RESTORED);
		return (BK_OK);
	}
	if (v->status != BK_OK)
		return (v->status == BK_EBADMETA ? BK_OK : v->status);
	if (store_recovery_time(c->store, v->id) > p->last_began)
		p->has_copies = true;
	store_ledger(c->store, v->id, &l);
	if (l.last_entry < 0 ||
	    bk_ledger_meta_needs_bookie(&v->meta, c->bookie_id))
		return (BK_OK);
	p->ndoubted += is_suspect;
	if (is_suspect)
		ids_add(&p->suspect, v->id);
	else if (v->meta.state == BK_LEDGER_CLOSED)
		ids_add(&p->surplus, v->id);
	return (BK_OK);
}

static enum bk_status
look_up(struct pass *p)
{
	struct gc *g = p->gc;
	const struct bk_tree *tree = g->config.tree;
	enum bk_status status = BK_OK;

	if (next_step(p, status, "verify the metadata store"))
		status = bk_node_verify(tree->meta);
	if (next_step(p, status, "sync with the metadata store"))
		status = bk_node_sync(tree->meta, tree->root);
	if (next_step(p, status, "read ledger metadata"))
		status = bk_ledgers_visit(tree, p->local.id, p->local.n,
		    note_looked_up, p);
	if (p->absent.n > 0 && g->before.n > 0 && !is_confirmed(g) &&
	    next_step(p, status, "read the named logs and hub shards"))
		status = in_use_list(tree, note_in_use, p);
	if (next_step(p, status, "check the metadata store's history"))
		status = history_check(g->history);
	return (status);
}

/* Functions that run the passes. */

static void
warn_of_preserved(struct gc *g)
{
	bool keeps_log = history_has_suspects(g->history) &&
	    store_has_preserved(g->config.store);

	if (keeps_log && !g->keeps_log)
		bk_log(BK_LOG_WARNING,
		    "garbage collection: keeping a damaged entry log that may hold "
		    "ledgers that the metadata lacks, because it may have been restored "
		    "from a backup; if no ledger is missing, free the file "
		    "with 'bk-ledger compact --confirm'");
	g->keeps_log = keeps_log;
}

static enum bk_status
collect(struct pass *p)
{
	struct gc *g = p->gc;
	enum bk_status status = history_check(g->history);

	g->is_outdated = false;
	if (status == BK_ECANCELED)
		return (status);
	store_ledgers(g->config.store, &p->local.id, &p->local.n);
	ids_alloc(&p->surplus, p->local.n);
	ids_alloc(&p->absent, p->local.n);
	ids_alloc(&p->suspect, p->local.n);
	p->is_in_use = xcalloc(p->local.n + 1, sizeof(bool));
	if (status == BK_OK && p->local.n > 0)
		status = look_up(p);
	if (status != BK_OK || g->is_outdated)
		return (status);
	history_narrow(g->history, p->local, p->suspect, is_confirmed(g));
	warn_of_preserved(g);
	/* A repair lists this bookie after it has copied the entries, and so
	 * after the update of the history for a new ledger. */
	if (p->has_copies)
		history_touch(g->history);
	status = remove_absent(p);
	if (status == BK_OK)
		status = remove_surplus(p);
	if (next_step(p, status, "review the damaged entry logs"))
		status = damage_review(&g->config, g->history, &g->is_outdated);
	return (status);
}

static void
report_failure(const struct pass *p, enum bk_status status)
{
	struct store_stats stats;

	if (status != BK_ECONFIG && status != BK_EBADMETA) {
		bk_log(BK_LOG_INFO,
		    "garbage collection: cannot %s: %s; retrying later",
		    p->step, bk_status_text(status));
		return;
	}
	store_stats(p->gc->config.store, &stats);
	publish(p->gc,
	    &(struct gc_found){.held = p->local.n,
		.held_bytes = stats.live_bytes + stats.memtable_bytes,
		.held_why =
		    status == BK_ECONFIG ? BK_GC_REPLACED : BK_GC_DAMAGED});
}

/* Run a pass. If it is complete, remember the ledgers that it found deleted, so
 * that the next pass can remove them. */
static enum bk_status
run_pass(struct gc *g)
{
	struct pass p = {g, "start a pass", g->began,
	    .counts.held_why = BK_GC_NONE};
	struct store_stats stats;
	enum bk_status status;

	store_stats(g->config.store, &stats);
	g->added = stats.add_bytes;
	g->began = bk_clock_now();
	g->npasses += g->done != NULL;
	status = collect(&p);
	g->nledgers = status == BK_OK ? p.local.n : 0;
	g->nempty = p.counts.waiting + p.counts.removed > 0 ? 0 : g->nempty + 1;
	ids_fini(&g->before);
	ids_fini(&g->surplus);
	if (status == BK_OK && !g->is_outdated) {
		g->before = p.absent;
		g->surplus = p.surplus;
		p.absent = p.surplus = (struct ids){NULL, 0};
		publish(g, &p.counts);
	} else if (status != BK_OK && status != BK_ECANCELED)
		report_failure(&p, status);
	ids_fini(&p.local);
	ids_fini(&p.surplus);
	ids_fini(&p.absent);
	ids_fini(&p.suspect);
	free(p.is_in_use);
	g->retries = store_damage_retries(g->config.store);
	g->ended = bk_clock_now();
	return (status);
}

static void
gc_main(void *arg)
{
	struct gc *g = arg;
	void (*done)(void *arg);
	enum bk_status status;
	int64_t left;

	while (!bk_fiber_cancelled()) {
		if ((left = time_left(g)) > 0) {
			(void)bk_event_wait(g->config.tree->meta->env,
			    &g->woken,
			    g->may_hurry ? MIN(left, HURRY_PAUSE) : left);
			continue;
		}
		if ((status = run_pass(g)) == BK_ECANCELED)
			return;
		if ((done = g->done) != NULL && g->npasses > 0 &&
		    !g->is_outdated &&
		    (g->npasses > 1 || status != BK_OK ||
			g->found.waiting == 0)) {
			g->done = NULL;
			g->is_confirmed = false;
			done(g->arg);
		}
	}
}

/*
 * Called when the metadata store may have been restored from a backup, and some
 * local ledgers were therefore marked as suspect: their metadata may have been
 * lost. Start a pass at once. It clears the mark of each ledger that still has
 * metadata.
 */
static void
on_suspected(void *arg)
{
	struct gc *g = arg;

	g->is_outdated = true;
	bk_event_signal(&g->woken);
}

/* Functions declared in gc.h. */

struct gc *
gc_open(const struct history_config *config)
{
	struct gc *g = xcalloc(1, sizeof(*g));

	g->config = *config;
	if ((g->history = history_new(config, on_suspected, g)) != NULL)
		return (g);
	gc_free(g);
	return (NULL);
}

void
gc_set_schedule(struct gc *g, int64_t interval, bool may_hurry)
{
	g->interval = interval;
	g->may_hurry = may_hurry;
	bk_event_signal(&g->woken);
}

enum bk_status
gc_start(struct gc *g)
{
	enum bk_status status;

	/* The bookie must not serve before it has checked for reused ids. */
	while (bk_response_lost(status = history_check(g->history)))
		if (bk_sleep(g->config.tree->meta->env, START_RETRY) != BK_OK)
			return (BK_ECANCELED);
	if (status == BK_ECANCELED || status == BK_EDAMAGE)
		return (status);
	g->began = g->ended = bk_clock_now();
	return (
	    bk_fiber_start(g->config.tree->meta->env, &g->fiber, gc_main, g));
}

struct history *
gc_history(struct gc *g)
{
	return (g->history);
}

const struct gc_found *
gc_found(const struct gc *g)
{
	return (&g->found);
}

void
gc_run(struct gc *g, void (*done)(void *arg), void *arg)
{
	assert(g->done == NULL);
	g->done = done;
	g->arg = arg;
	g->npasses = 0;
	bk_event_signal(&g->woken);
}

void
gc_confirm(struct gc *g)
{
	g->is_confirmed = true;
	g->npasses = 0;
}

void
gc_stop(struct gc *g)
{
	bk_fiber_cancel(&g->fiber);
	history_stop(g->history);
}

void
gc_free(struct gc *g)
{
	if (g == NULL)
		return;
	bk_fiber_cancel(&g->fiber);
	history_free(g->history);
	ids_fini(&g->before);
	ids_fini(&g->surplus);
	free(g);
}
