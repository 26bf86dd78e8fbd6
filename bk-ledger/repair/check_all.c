/*
 * full_check.c - checks one ledger at a time, to keep the load on bookies low.
 */
#include "bk-ledger/repair/check_all.h"

#include "bk-ledger/repair/check.h"
#include "client/core/guard.h"
#include "meta/ledger/all_ledgers.h"
#include "meta/underrep/under.h"

#include <stdlib.h>
#include <string.h>

struct bk_check_all {
	struct bk_client *c;
	struct bk_guard *guard;
	int64_t now_ms;
	bk_check_all_cb *cb;
	void *arg;
	struct bk_timer *step;
	int64_t *ledgers;
	size_t n, next;
	size_t looked, marked;
	struct bk_check *check;
};

static void
dispose(struct bk_check_all *k)
{
	bk_check_abort(k->check);
	if (k->step != NULL)
		k->c->env->ops->timer_free(k->step);
	free(k->ledgers);
	bk_guard_drop(k->guard);
	free(k);
}

static void
finish(struct bk_check_all *k, enum bk_status status)
{
	bk_check_all_cb *cb = k->cb;
	void *arg = k->arg;
	size_t looked = k->looked, marked = k->marked;

	dispose(k);
	cb(arg, status, looked, marked);
}

static void
marked(void *arg, enum bk_status status)
{
	struct bk_check_all *k = bk_guard_release(arg);

	if (k == NULL)
		return;
	if (status != BK_OK && status != BK_EBADMETA) {
		finish(k, status);
		return;
	}
	k->marked++;
	k->c->env->ops->timer_set(k->step, 0);
}

/* Collect up to max distinct ids of faulty bookies, and return their number. */
static size_t
collect(const struct bk_checked *c, const char **ids, size_t max)
{
	size_t f, i, n = 0;
	int p;

	for (f = 0; f < c->nfragments; f++) {
		const struct bk_fragment *at = &c->fragments[f];

		for (p = 0; p < c->quorum.ensemble_size; p++) {
			const char *id =
			    c->meta.segments[at->segment].bookies[p];

			if ((at->bad >> p & 1) == 0)
				continue;
			for (i = 0; i < n && strcmp(ids[i], id) != 0; i++)
				continue;
			if (i == n && n < max)
				ids[n++] = id;
		}
	}
	return (n);
}

static void
checked(void *arg, enum bk_status status, struct bk_checked *result)
{
	struct bk_check_all *k = arg;
	const char *ids[BK_ENSEMBLE_MAX];
	size_t n;

	k->check = NULL;
	if (status == BK_ENOMEM || status == BK_ESTORE ||
	    status == BK_ECANCELED) {
		finish(k, status);
		return;
	}
	k->looked++;
	if (result != NULL && result->nfragments > 0) {
		n = collect(result, ids, BK_ENSEMBLE_MAX);
		bk_under_mark(k->c->tree, k->ledgers[k->next - 1], ids, n,
		    k->now_ms, marked, bk_guard_hold(k->guard));
	} else {
		k->c->env->ops->timer_set(k->step, 0);
	}
	bk_checked_free(result);
}

static void
step(void *arg)
{
	static const struct bk_check_options plain = {.deep = false};
	struct bk_check_all *k = arg;

	if (k->next == k->n) {
		finish(k, BK_OK);
		return;
	}
	k->check = bk_check(k->c, k->ledgers[k->next++], &plain, checked, k);
	if (k->check == NULL)
		finish(k, BK_ENOMEM);
}

static void
got_ledgers(void *arg, enum bk_status status, int64_t *ids, size_t n)
{
	struct bk_check_all *k = bk_guard_release(arg);

	if (k == NULL) {
		free(ids);
		return;
	}
	k->ledgers = ids;
	k->n = n;
	if (status != BK_OK)
		finish(k, status);
	else
		k->c->env->ops->timer_set(k->step, 0);
}

struct bk_check_all *
bk_check_all(struct bk_client *c, int64_t now_ms, bk_check_all_cb *cb,
    void *arg)
{
	struct bk_check_all *k = calloc(1, sizeof(*k));

	if (k == NULL)
		return (NULL);
	k->c = c;
	k->now_ms = now_ms;
	k->cb = cb;
	k->arg = arg;
	k->step = c->env->ops->timer_new(c->env, step, k);
	if (k->step == NULL || (k->guard = bk_guard_new(k)) == NULL) {
		dispose(k);
		return (NULL);
	}
	bk_all_ledgers(c->tree, got_ledgers, bk_guard_hold(k->guard));
	return (k);
}

void
bk_check_all_abort(struct bk_check_all *k)
{
	if (k != NULL)
		dispose(k);
}
