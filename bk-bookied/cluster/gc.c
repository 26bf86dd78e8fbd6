/*
 * gc.c - finds and removes the local ledgers that have been deleted.
 *
 * A pass takes these steps:
 *
 * - List the local ledgers first, so that ledgers created later are ignored.
 * - Check the cluster's instance id, so that another cluster is not trusted.
 * - Have the metadata store verify its own integrity.
 * - List the cluster's ledgers.
 * - Sync, and individually look up each local ledger that was not listed.
 *
 * Any error ends the pass, because an incomplete list would destroy data. A
 * ledger is removed when it is absent in two consecutive passes, unless it is
 * locked for replication or so many are absent that a mistake is likely.
 */
#include "bk-bookied/cluster/gc.h"
#include "base/log.h"
#include "bk-bookied/store/store.h"
#include "meta/underrep/underrep.h"

#include <inttypes.h>
#include <stdlib.h>

/* The operator must confirm a pass that would remove more than MANY ledgers and
 * more than 1/SHARE of the local ledgers. */
#define MANY 100
#define SHARE 20

struct ids {
	int64_t *id; /* In ascending order. */
	size_t n;
};

struct gc {
	struct gc_config config;
	struct history *history;
	struct bk_timer *timer;
	struct ids local;
	/* Local ledgers that are not in the metadata store's list of
	 * ledgers. */
	struct ids missing;
	/* The ledgers in `missing` whose absence was confirmed by looking each
	 * one up in the metadata store. */
	struct ids absent;
	struct ids before; /* The previous pass's `absent` list. */
	/* Number of local ledger ids that have been compared with the cluster's
	 * list of ledgers. */
	size_t merged;
	size_t at; /* Current index into `missing` or `absent`. */
	/* The number of ledgers in the last warning that too many ledgers have
	 * disappeared. The warning is repeated only if the number changes. */
	size_t held_back;
	struct gc_found found;
	bool is_running;
	/* gc_confirm() has lifted the limit on ledgers removed per pass. */
	bool is_confirmed;
	bool is_stopping;
	/* The callback of gc_run(), or NULL. */
	void (*done)(void *arg, const struct gc_found *found);
	void *arg;
	bool is_requested; /* The pass that gc_run() requested has started. */
};

static void
ids_fini(struct ids *s)
{
	free(s->id);
	*s = (struct ids){NULL, 0};
}

/* Append an id. The array has room for all local ledgers, so it cannot
 * overflow. */
static void
ids_add(struct ids *s, int64_t id)
{
	s->id[s->n++] = id;
}

static int
ids_alloc(struct ids *s, size_t n)
{
	ids_fini(s);
	s->id = reallocarray(NULL, n + 1, sizeof(*s->id));
	return (s->id != NULL ? 0 : -1);
}

static int
compare(const void *a, const void *b)
{
	const int64_t *x = a, *y = b;

	return ((*x > *y) - (*x < *y));
}

static bool
ids_have(const struct ids *s, int64_t id)
{
	return (
	    s->n > 0 && bsearch(&id, s->id, s->n, sizeof(id), compare) != NULL);
}

/* Report the finished pass to the caller of gc_run(). If gc_run() was called in
 * the middle of that pass, start another pass instead. */
static void
pass_report(struct gc *g)
{
	void (*done)(void *arg, const struct gc_found *found) = g->done;

	if (done == NULL)
		return;
	if (!g->is_requested) {
		bk_timer_set(g->timer, 0);
		return;
	}
	g->done = NULL;
	g->is_requested = false;
	done(g->arg, &g->found);
}

/* End a pass. If the pass ran to completion (`whole`), remember the ledgers
 * that it found deleted, so that the next pass can remove them. */
static void
pass_end(struct gc *g, bool whole)
{
	ids_fini(&g->before);
	if (whole) {
		g->before = g->absent;
		g->absent = (struct ids){NULL, 0};
	}
	ids_fini(&g->local);
	ids_fini(&g->missing);
	ids_fini(&g->absent);
	g->is_running = false;
	g->is_confirmed = g->is_confirmed && !whole;
	if (g->is_stopping)
		return;
	bk_timer_set(g->timer, g->config.interval);
	pass_report(g);
}

/* Return whether the pass can continue. After an error or gc_stop(), end the
 * pass and return false. */
static bool
pass_continues(struct gc *g, enum bk_status status, const char *what)
{
	if (status == BK_OK && !g->is_stopping)
		return (true);
	if (status != BK_OK && !g->is_stopping)
		bk_log(BK_LOG_INFO,
		    "garbage collection: cannot %s: %s; retrying later", what,
		    bk_status_text(status));
	pass_end(g, false);
	return (false);
}

/* Functions that remove the deleted ledgers. */

static void remove_next(struct gc *g);

static void
remove_ledger(struct gc *g, int64_t ledger_id)
{
	enum bk_status status = store_remove(g->config.store, ledger_id);

	if (status == BK_OK) {
		g->found.removed++;
		bk_log(BK_LOG_INFO,
		    "ledger %" PRId64 ": removed because its metadata was "
		    "deleted",
		    ledger_id);
	} else
		bk_log(BK_LOG_WARNING,
		    "ledger %" PRId64 ": cannot remove the deleted ledger: "
		    "%s",
		    ledger_id, bk_status_text(status));
}

static void
on_lock(void *arg, enum bk_status status)
{
	struct gc *g = arg;

	if (status == BK_ENONODE && !g->is_stopping) {
		remove_ledger(g, g->absent.id[g->at]);
		status = BK_OK;
	} else if (status == BK_OK || status == BK_EHELD) {
		bk_log(BK_LOG_INFO,
		    "ledger %" PRId64 ": its metadata was deleted, but its "
		    "entries are kept until a replication worker "
		    "releases its lock on the ledger",
		    g->absent.id[g->at]);
		status = BK_OK;
	}
	if (!pass_continues(g, status, "check the under-replication locks"))
		return;
	g->at++;
	remove_next(g);
}

static void
remove_next(struct gc *g)
{
	while (
	    g->at < g->absent.n && !ids_have(&g->before, g->absent.id[g->at]))
		g->at++;
	if (g->at == g->absent.n) {
		pass_end(g, true);
		return;
	}
	bk_underrep_check_lock(g->config.tree, g->absent.id[g->at], on_lock, g);
}

static size_t
count_removable(const struct gc *g)
{
	size_t i, n = 0;

	for (i = 0; i < g->absent.n; i++)
		n += ids_have(&g->before, g->absent.id[i]);
	return (n);
}

static void
remove_absent(struct gc *g)
{
	size_t n = count_removable(g);

	g->found.waiting = g->absent.n - n;
	if (!g->is_confirmed && n > MANY && n > g->local.n / SHARE) {
		if (n != g->held_back)
			bk_log(BK_LOG_WARNING,
			    "garbage collection: stopped: %zu of %zu "
			    "ledgers disappeared from the metadata store "
			    "at the same time; if they were deleted on "
			    "purpose, run 'bk-ledger compact --confirm'",
			    n, g->local.n);
		g->held_back = n;
		g->found.held_back = n;
		pass_end(g, true);
		return;
	}
	g->held_back = 0;
	g->at = 0;
	remove_next(g);
}

/* Functions that look up each local ledger that the cluster did not list. */

static void look_up_next(struct gc *g);

static void
on_ledger(void *arg, enum bk_status status, const struct bk_ledger_meta *m,
    int32_t version)
{
	struct gc *g = arg;

	(void)m;
	(void)version;
	if (status == BK_ENOLEDGER) {
		ids_add(&g->absent, g->missing.id[g->at]);
		status = BK_OK;
	} else if (status == BK_EBADMETA)
		status = BK_OK; /* The ledger exists, so keep it. */
	if (!pass_continues(g, status, "read ledger metadata"))
		return;
	g->at++;
	look_up_next(g);
}

static void
look_up_next(struct gc *g)
{
	if (g->at == g->missing.n)
		remove_absent(g);
	else
		bk_ledger_read(g->config.tree, g->missing.id[g->at],
		    BK_NO_WATCH, on_ledger, g);
}

static void
on_second_sync(void *arg, enum bk_status status,
    const struct bk_meta_reply *reply)
{
	struct gc *g = arg;

	(void)reply;
	if (!pass_continues(g, status, "sync with the metadata store"))
		return;
	g->at = 0;
	look_up_next(g);
}

/* Functions that compare the cluster's ledger list with the local list. */

static void
skip_to(struct gc *g, int64_t ledger_id)
{
	while (g->merged < g->local.n && g->local.id[g->merged] < ledger_id)
		ids_add(&g->missing, g->local.id[g->merged++]);
}

static bool
on_listed(void *arg, int64_t ledger_id)
{
	struct gc *g = arg;

	skip_to(g, ledger_id);
	if (g->merged < g->local.n && g->local.id[g->merged] == ledger_id)
		g->merged++;
	return (!g->is_stopping);
}

static void
on_walked(void *arg, enum bk_status status)
{
	struct gc *g = arg;

	if (!pass_continues(g, status, "list the cluster's ledgers"))
		return;
	while (g->merged < g->local.n)
		ids_add(&g->missing, g->local.id[g->merged++]);
	bk_meta_sync(g->config.tree->meta, g->config.tree->root, on_second_sync,
	    g);
}

static void
on_sync(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct gc *g = arg;

	(void)reply;
	if (pass_continues(g, status, "sync with the metadata store"))
		bk_ledger_walk(g->config.tree, on_listed, on_walked, g);
}

static void
on_verified(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct gc *g = arg;

	(void)reply;
	if (status == BK_EBADMETA)
		bk_log(BK_LOG_ERROR,
		    "garbage collection: skipped because the metadata "
		    "store is damaged");
	if (pass_continues(g, status, "verify the metadata store"))
		bk_meta_sync(g->config.tree->meta, g->config.tree->root,
		    on_sync, g);
}

static void
on_instance(void *arg, enum bk_status status, const char *text)
{
	struct gc *g = arg;
	const char *ours = g->config.instance_id;

	if (status == BK_ENONODE && ours == NULL)
		status = BK_OK;
	else if (status == BK_OK && (ours == NULL || strcmp(text, ours) != 0)) {
		bk_log(BK_LOG_ERROR,
		    "garbage collection: skipped because the metadata "
		    "store now belongs to another cluster (instance %s)",
		    text);
		status = BK_ECONFIG;
	}
	if (pass_continues(g, status, "verify the cluster's instance id"))
		bk_meta_verify(g->config.tree->meta, on_verified, g);
}

static void
pass_begin(void *arg)
{
	struct gc *g = arg;

	g->is_running = true;
	g->is_requested = g->done != NULL;
	g->found = (struct gc_found){0};
	g->merged = 0;
	if (store_ledgers(g->config.store, &g->local.id, &g->local.n) == -1 ||
	    ids_alloc(&g->missing, g->local.n) == -1 ||
	    ids_alloc(&g->absent, g->local.n) == -1)
		(void)pass_continues(g, BK_ENOMEM, "list the local ledgers");
	else if (g->local.n == 0)
		pass_end(g, true);
	else
		bk_tree_instance(g->config.tree, on_instance, g);
}

struct gc *
gc_new(struct bk_loop *loop, const struct gc_config *config)
{
	struct gc *g = calloc(1, sizeof(*g));

	if (g == NULL)
		return (NULL);
	g->config = *config;
	if ((g->timer = bk_timer_new(loop, pass_begin, g)) == NULL) {
		free(g);
		return (NULL);
	}
	bk_timer_set(g->timer, config->interval);
	return (g);
}

void
gc_set_interval(struct gc *g, int64_t interval)
{
	g->config.interval = interval;
	if (!g->is_running && !g->is_stopping)
		bk_timer_set(g->timer, interval);
}

void
gc_run(struct gc *g, void (*done)(void *arg, const struct gc_found *found),
    void *arg)
{
	g->done = done;
	g->arg = arg;
	if (!g->is_running)
		bk_timer_set(g->timer, 0);
}

void
gc_confirm(struct gc *g)
{
	g->is_confirmed = true;
}

void
gc_stop(struct gc *g)
{
	g->is_stopping = true;
	bk_timer_stop(g->timer);
	if (g->history != NULL)
		history_stop(g->history);
}

void
gc_free(struct gc *g)
{
	if (g == NULL)
		return;
	history_free(g->history);
	bk_timer_free(g->timer);
	ids_fini(&g->local);
	ids_fini(&g->missing);
	ids_fini(&g->absent);
	ids_fini(&g->before);
	free(g);
}

static void
on_suspected(void *arg)
{
	(void)arg;
}

struct gc *
gc_open(struct bk_loop *loop, const struct history_config *config)
{
	struct gc *g = gc_new(loop,
	    &(struct gc_config){config->tree, config->store,
		config->instance_id, 600 * BK_SECOND});

	if (g != NULL &&
	    (g->history = history_new(loop, config, on_suspected, g)) != NULL)
		return (g);
	gc_free(g);
	return (NULL);
}

void
gc_set_schedule(struct gc *g, int64_t interval, bool may_hurry)
{
	(void)may_hurry;
	gc_set_interval(g, interval);
}

void
gc_start(struct gc *g, bk_done_cb *cb, void *arg)
{
	history_check(g->history, cb, arg);
}

struct history *
gc_history(struct gc *g)
{
	return (g->history);
}
