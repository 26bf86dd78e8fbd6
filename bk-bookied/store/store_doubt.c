/*
 * store_doubt.c - tracks the ledgers in limbo; see bk-disk(5).
 *
 * A ledger is in limbo if this bookie may have lost some of its entries or its
 * fence. The bookie then never claims that an entry is absent. After a loss of
 * unknown extent, all ledgers are in limbo, including those the bookie does not
 * know.
 */
#include "bk-bookied/store/store_impl.h"

#include "base/log.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

bool
store_in_doubt(const struct store *s, const struct ledger *l)
{
	return (s->doubt_all || (l != NULL && l->doubt));
}

static void
put_doubt_all(struct store *s, bool doubt)
{
	struct ledger_state state = {.ledger_id = STATE_ALL, .doubt = doubt};

	s->doubt_all = doubt;
	store_put_state(s, &state);
}

int
store_doubt(struct store *s, int64_t ledger_id, bool doubt)
{
	struct ledger *l = NULL;
	uint8_t flag = doubt;
	struct bk_bytes rest = {&flag, 1};

	if (ledger_id == STATE_ALL && s->doubt_all == doubt)
		return (0);
	if (store_prepare_state(s) == -1)
		return (-1);
	if (ledger_id != STATE_ALL) {
		l = ledgers_find(s->ledgers, ledger_id);
		if (l == NULL && doubt &&
		    (l = ledgers_add(s->ledgers, ledger_id)) == NULL)
			return (-1);
		if (l == NULL || l->gone || l->doubt == doubt)
			return (0);
	}
	if (s->journal != NULL &&
	    store_append(s, JOURNAL_DOUBT, ledger_id, rest, true) == 0)
		return (-1);
	if (l == NULL) {
		put_doubt_all(s, doubt);
		return (0);
	}
	l->doubt = doubt;
	if (s->journal != NULL)
		l->changed = (uint32_t)s->last_position;
	store_keep_state(s, l);
	return (0);
}

struct range {
	struct store *s;
	int64_t low, high;
	size_t n;
};

static void
doubt_in_range(void *arg, struct ledger *l)
{
	struct range *r = arg;

	if (l->id < r->low || l->id > r->high || l->gone || l->doubt)
		return;
	r->n++;
	if (store_doubt(r->s, l->id, true) == 0)
		return;
	/* Set the flag in memory only. A restart detects the damage again. */
	l->doubt = 1;
	bk_log(BK_LOG_WARNING,
	    "ledger %" PRId64 ": cannot record that the ledger is in limbo "
	    "(entries may be lost): %s",
	    l->id, strerror(errno));
}

void
store_doubt_range(struct store *s, int64_t low, int64_t high)
{
	struct range r = {s, low, high, 0};
	struct ledger *l;

	if (low == high) {
		l = ledgers_find(s->ledgers, low);
		if (l != NULL)
			doubt_in_range(&r, l);
	} else
		ledgers_each(s->ledgers, doubt_in_range, &r);
	if (r.n > 0 && s->events.doubted != NULL)
		s->events.doubted(s->arg, low, high);
	if (r.n > 0)
		bk_log(BK_LOG_ERROR,
		    "ledgers %" PRId64 " to %" PRId64 ": %zu now in limbo: "
		    "this bookie may have lost some of their entries; "
		    "run 'bk-ledger replicate'",
		    low, high, r.n);
}

struct keep {
	struct store *s;
	bool failed;
};

static void
keep_doubt(void *arg, struct ledger *l)
{
	struct keep *k = arg;

	if (l->gone || (l->key != 0 && !l->doubt))
		return;
	l->doubt = 1;
	if (store_prepare_state(k->s) == -1)
		k->failed = true;
	else
		store_keep_state(k->s, l);
}

bool
store_keep_doubts(struct store *s)
{
	struct keep k = {.s = s};

	ledgers_each(s->ledgers, keep_doubt, &k);
	if (k.failed || store_prepare_state(s) == -1)
		return (false);
	if (s->doubt_all)
		put_doubt_all(s, true);
	return (true);
}

/* Ending limbo. */

struct collect {
	int64_t *ids;
	size_t n;
	bool all;
};

static void
collect_doubt(void *arg, struct ledger *l)
{
	struct collect *c = arg;

	if (!l->gone && (l->doubt || c->all))
		c->ids[c->n++] = l->id;
}

int
store_doubts(const struct store *s, int64_t **ids, size_t *n, bool *all)
{
	struct collect c = {.all = s->doubt_all};

	c.ids = malloc((ledgers_count(s->ledgers) + 1) * sizeof(*c.ids));
	if (c.ids == NULL)
		return (-1);
	ledgers_each(s->ledgers, collect_doubt, &c);
	*ids = c.ids;
	*n = c.n;
	*all = c.all;
	return (0);
}

int
store_doubt_only(struct store *s, const int64_t *ids, size_t n)
{
	int64_t *known;
	size_t nknown, i;
	bool all;
	int r = 0;

	if (store_doubts(s, &known, &nknown, &all) == -1)
		return (-1);
	for (i = 0; r == 0 && i < nknown; i++)
		r = store_doubt(s, known[i], true);
	for (i = 0; r == 0 && i < n; i++)
		r = store_doubt(s, ids[i], true);
	free(known);
	return (r == 0 ? store_doubt(s, STATE_ALL, false) : -1);
}

/*
 * Fence the ledger, because its fence may have been lost. A ledger without a
 * master key has no data here, and is removed.
 */
int
store_settle(struct store *s, int64_t ledger_id)
{
	struct ledger *l = ledgers_find(s->ledgers, ledger_id);
	uint64_t position;

	if (l == NULL || l->gone || !l->doubt)
		return (0);
	if (l->key == 0)
		return (store_remove(s, ledger_id) == BK_OK ? 0 : -1);
	if (!l->fenced &&
	    store_fence(s, ledger_id,
		keys_get(ledgers_keys(s->ledgers), l->key), &position) != BK_OK)
		return (-1);
	return (store_doubt(s, ledger_id, false));
}
