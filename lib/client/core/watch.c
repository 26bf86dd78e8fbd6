/*
 * watch.c - follows the metadata of one ledger.
 *
 * Each read sets a one-shot watch, and each watch event starts another read. A
 * failed read is retried after a second. A fiber exists only while it reads, so
 * an idle ledger costs no stack.
 *
 * ZooKeeper keeps a watch until it fires, which that of a closed ledger may never do.
 * The first read after a change therefore sets none.
 */
#include "client/core/watch.h"

#include "meta/store/node.h"

#include <assert.h>
#include <stdlib.h>

#define RETRY BK_SECOND

struct bk_ledger_watch {
	struct bk_client *c;
	int64_t ledger_id;
	bk_ledger_watch_cb *cb;
	void *arg;
	struct bk_timer *begin; /* starts the fiber */
	struct bk_fiber *fiber;
	bool outdated; /* true if another read must follow */
	bool changed;  /* true if the next read is the first after a change */
};

static void
on_watch_event(void *arg, enum bk_watch_event event, const char *path)
{
	struct bk_ledger_watch *w = arg;

	(void)path;
	w->changed = event == BK_WATCH_CHANGED;
	w->outdated = true;
	if (w->fiber == NULL)
		w->c->env->ops->timer_set(w->begin, 0);
}

static void
read_until_current(void *arg)
{
	struct bk_ledger_watch *w = arg;
	struct bk_ledger_meta m;
	enum bk_status status;
	int32_t version = 0;

	do {
		bool watches = !w->changed;

		w->outdated = w->changed = false;
		status = bk_ledger_read(w->c->tree, w->ledger_id,
		    watches ? (struct bk_watch){on_watch_event, w} :
			      BK_NO_WATCH,
		    &m, &version);
		if (status == BK_ECANCELED)
			return;
		if (status != BK_OK && status != BK_ENOLEDGER &&
		    status != BK_EBADMETA && status != BK_EMOVED) {
			w->c->env->ops->timer_set(w->begin, RETRY);
			return;
		}
		w->outdated |= !watches &&
		    (status != BK_OK || m.state != BK_LEDGER_CLOSED);
		w->cb(w->arg, status, status == BK_OK ? &m : NULL, version);
		bk_ledger_meta_fini(&m);
	} while (w->outdated);
}

static void
begin(void *arg)
{
	struct bk_ledger_watch *w = arg;

	assert(w->fiber == NULL);
	if (bk_fiber_start(w->c->env, &w->fiber, read_until_current, w) !=
	    BK_OK)
		w->c->env->ops->timer_set(w->begin, RETRY);
}

struct bk_ledger_watch *
bk_ledger_watch_new(struct bk_client *c, int64_t ledger_id,
    bk_ledger_watch_cb *cb, void *arg)
{
	struct bk_ledger_watch *w;

	if ((w = calloc(1, sizeof(*w))) == NULL)
		return (NULL);
	w->c = c;
	w->ledger_id = ledger_id;
	w->cb = cb;
	w->arg = arg;
	if ((w->begin = c->env->ops->timer_new(c->env, begin, w)) == NULL) {
		free(w);
		return (NULL);
	}
	begin(w);
	return (w);
}

void
bk_ledger_watch_free(struct bk_ledger_watch *w)
{
	if (w == NULL)
		return;
	bk_fiber_cancel(&w->fiber);
	w->c->env->ops->timer_free(w->begin);
	bk_meta_unwatch(w->c->tree->meta, on_watch_event, w);
	free(w);
}
