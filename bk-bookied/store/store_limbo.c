/*
 * store_limbo.c - tracks the ledgers in limbo; see bk-disk(5).
 *
 * A ledger is in limbo if this bookie may have lost some of its entries or its
 * fence. The bookie then never claims that an entry is absent. If it is unknown
 * which ledgers lost data, all ledgers are in limbo, including those that the
 * bookie has no record of.
 */
#include "bk-bookied/store/store_impl.h"

#include "base/log/log.h"
#include "base/xalloc.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

void
store_set_unchecked(struct store *s, const int64_t *ids, size_t n)
{
	s->unchecked = ids;
	s->nunchecked = n;
}

static int
compare_ids(const void *a, const void *b)
{
	const int64_t *x = a, *y = b;

	return ((*x > *y) - (*x < *y));
}

bool
store_is_unchecked(const struct store *s, int64_t ledger_id)
{
	return (s->nunchecked > 0 &&
	    bsearch(&ledger_id, s->unchecked, s->nunchecked, sizeof(ledger_id),
		compare_ids) != NULL);
}

bool
store_in_limbo(const struct store *s, int64_t ledger_id, const struct ledger *l)
{
	return (s->limbo_all || (l != NULL && l->limbo) ||
	    store_is_unchecked(s, ledger_id));
}

static void
save_limbo_all(struct store *s, bool limbo)
{
	struct ledger_state state = {.ledger_id = STATE_ALL, .limbo = limbo};

	s->limbo_all = limbo;
	store_put_state(s, &state);
}

int
store_set_limbo(struct store *s, int64_t ledger_id, bool limbo)
{
	struct ledger *l = NULL;
	uint8_t flag = limbo;
	struct bk_bytes rest = {&flag, 1};

	if (ledger_id == STATE_ALL && s->limbo_all == limbo)
		return (0);
	if (store_prepare_state(s) == -1)
		return (-1);
	if (ledger_id != STATE_ALL) {
		l = ledgers_find(s->ledgers, ledger_id);
		if (l == NULL && limbo &&
		    (l = ledgers_add(s->ledgers, ledger_id)) == NULL)
			return (-1);
		if (l == NULL || l->deleted || l->limbo == limbo)
			return (0);
	}
	if (s->journal != NULL &&
	    store_append(s, JOURNAL_LIMBO, ledger_id, rest, true) == 0)
		return (-1);
	if (l == NULL) {
		save_limbo_all(s, limbo);
		return (0);
	}
	l->limbo = limbo;
	if (s->journal != NULL)
		l->changed = (uint32_t)s->last_position;
	store_save_state(s, l);
	return (0);
}

int
store_limbo_begin(struct store *s, const int64_t *ids, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		if (store_set_limbo(s, ids[i], true) == -1)
			return (-1);
		if (s->events.entered_limbo != NULL)
			s->events.entered_limbo(s->arg, ids[i], ids[i]);
	}
	return (0);
}

struct range {
	struct store *s;
	int64_t low, high;
	size_t n;
};

static void
limbo_if_in_range(void *arg, struct ledger *l)
{
	struct range *r = arg;

	if (l->id < r->low || l->id > r->high || l->deleted || l->limbo)
		return;
	r->n++;
	if (store_set_limbo(r->s, l->id, true) == 0)
		return;
	/* The limbo flag could not be journaled, so set it in memory only.
	 * After a restart, the damage is detected again. */
	l->limbo = 1;
	bk_log(BK_LOG_WARNING,
	    "ledger %" PRId64 ": cannot record that the ledger is in limbo "
	    "(entries may be lost): %s; run 'bk-ledger replicate --deep'",
	    l->id, strerror(errno));
}

void
store_limbo_range(struct store *s, int64_t low, int64_t high)
{
	struct range r = {s, low, high, 0};
	struct ledger *l;

	/* A cached extent would hide the damage from a check or a repair. */
	cache_clear(s->cache);
	if (low == high) {
		l = ledgers_find(s->ledgers, low);
		if (l != NULL)
			limbo_if_in_range(&r, l);
	} else
		ledgers_each(s->ledgers, limbo_if_in_range, &r);
	if (r.n > 0 && s->events.entered_limbo != NULL)
		s->events.entered_limbo(s->arg, low, high);
	if (r.n > 0)
		bk_log(BK_LOG_ERROR,
		    "ledgers %" PRId64 " to %" PRId64 ": %zu of these ledgers "
		    "may have lost entries on this bookie and are now in "
		    "limbo; repair them with 'bk-ledger replicate'",
		    low, high, r.n);
}

struct save_context {
	struct store *s;
	bool failed;
};

static void
save_limbo(void *arg, struct ledger *l)
{
	struct save_context *k = arg;

	if (l->deleted || (l->key != 0 && !l->limbo))
		return;
	l->limbo = 1;
	if (store_prepare_state(k->s) == -1)
		k->failed = true;
	else
		store_save_state(k->s, l);
}

bool
store_save_limbo(struct store *s)
{
	struct save_context k = {.s = s};

	ledgers_each(s->ledgers, save_limbo, &k);
	if (k.failed || store_prepare_state(s) == -1)
		return (false);
	if (s->limbo_all)
		save_limbo_all(s, true);
	return (true);
}

/* Functions that list the ledgers in limbo and narrow that set. */

struct collect {
	int64_t *ids;
	size_t n;
	bool all;
};

static void
collect_limbo(void *arg, struct ledger *l)
{
	struct collect *c = arg;

	if (!l->deleted && (l->limbo || c->all))
		c->ids[c->n++] = l->id;
}

void
store_limbo_list(const struct store *s, int64_t **ids, size_t *n, bool *all)
{
	struct collect c = {.all = s->limbo_all};

	c.ids = xmalloc((ledgers_count(s->ledgers) + 1) * sizeof(*c.ids));
	ledgers_each(s->ledgers, collect_limbo, &c);
	*ids = c.ids;
	*n = c.n;
	*all = c.all;
}

int
store_limbo_narrow(struct store *s, const int64_t *ids, size_t n)
{
	int64_t *known;
	size_t nknown, i;
	bool all;
	int r = 0;

	store_limbo_list(s, &known, &nknown, &all);
	for (i = 0; r == 0 && i < nknown; i++)
		r = store_set_limbo(s, known[i], true);
	for (i = 0; r == 0 && i < n; i++)
		r = store_set_limbo(s, ids[i], true);
	free(known);
	return (r == 0 ? store_set_limbo(s, STATE_ALL, false) : -1);
}
