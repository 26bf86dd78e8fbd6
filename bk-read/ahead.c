/*
 * ahead.c - opens the next logs and ledgers before their turn.
 *
 * Nothing here is reported. A log that could not be opened early is opened again
 * in its turn, and a ledger's error is returned when the walk reaches it.
 */
#include "bk-read/window.h"

#include <stdlib.h>
#include <sys/param.h>

/* Returns whether the options select each ledger from its first entry on. */
static bool
reads_whole_ledgers(const struct options *o)
{
	return (o->from == 0 && !o->verify && o->bookie == NULL);
}

/* Returns whether reading is known to begin with the first entry of the log. */
static bool
reads_whole_log(const struct options *o)
{
	return (reads_whole_ledgers(o) && o->cursor == NULL && o->last < 0 &&
	    !o->by_time && !o->has_position && !o->recover);
}

/* Takes over `ids`, which may be NULL. Logs that are read at once share the limit
 * on the ledgers that are open. */
static void
expect(struct reading *r, int64_t *ids, size_t n, bool reads_entries)
{
	size_t width = BK_AHEAD_WIDTH / r->run->concurrent;

	r->expects_whole_log = false;
	bk_walk_expect(&r->walk, ids, width > 1 && ids != NULL ? n : 0,
	    reads_entries, width);
}

void
ahead_of_counting(struct reading *r, const struct ledger_list *p, size_t first,
    size_t end, bool backwards)
{
	int64_t *ids = calloc(end - first + 1, sizeof(*ids));
	size_t n = 0;

	for (size_t k = first; ids != NULL && k < end; k++) {
		size_t i = backwards ? end - 1 - (k - first) : k;

		if (i + 1 < p->n && !(r->o->by_time && search_excludes(p, i)))
			ids[n++] = p->items[i].ledger_id;
	}
	expect(r, ids, n, false);
}

void
ahead_of_reading(struct reading *r, const struct ledger_list *p,
    const struct start *b)
{
	int64_t *ids;
	size_t n = 0;

	if (r->expects_whole_log)
		return;
	/* Without -f or -F, the walk has already opened the last ledger. */
	ids = calloc(p->n + 1, sizeof(*ids));
	for (size_t i = b->ledger + (b->entry > 0); ids != NULL && i < p->end;
	     i++)
		if (!search_excludes(p, i) && (i + 1 < p->n || r->o->follow))
			ids[n++] = p->items[i].ledger_id;
	expect(r, ids, n, reads_whole_ledgers(r->o));
}

void
ahead_of_log(struct reading *r, const struct ledger_list *p)
{
	/* Without -f or -F, the walk first finds the end of the last ledger. */
	size_t first = r->o->follow ? 0 : p->n - 1;
	int64_t *ids;

	if (r->walk.ahead != NULL || p->n == 0 || r->o->recover ||
	    (r->o->follow && !reads_whole_log(r->o)))
		return;
	ids = calloc(p->n, sizeof(*ids));
	for (size_t i = 0; ids != NULL && i < p->n; i++)
		ids[i] = p->items[(first + i) % p->n].ledger_id;
	expect(r, ids, reads_whole_log(r->o) ? p->n : 1, reads_whole_log(r->o));
	r->expects_whole_log = reads_whole_log(r->o);
}

static enum bk_status
open_early(void *item)
{
	struct reading *r = item;
	struct ledger_list p = {.n = 0};
	enum bk_status status = BK_OK;

	walk_init(r);
	if (r->walk.name != NULL)
		status = bk_named_log_reader_open(r->walk.client, r->walk.name,
		    &r->walk.chain);
	/* A log of several pages is listed in its turn, because that needs
	 * requests whose failures must be reported. */
	if (status == BK_OK &&
	    (r->walk.chain == NULL ||
		bk_named_log_reader_chain(r->walk.chain)->count <=
		    BK_CHAIN_PAGE) &&
	    list_ledgers(r, &p) == BK_OK)
		ahead_of_log(r, &p);
	free(p.items);
	return (status);
}

void
ahead_init(struct run *run)
{
	bk_ahead_init(&run->ahead, run->s->env, BK_AHEAD_WIDTH, open_early);
}

void
ahead_cancel(struct run *run)
{
	struct reading *r;

	while ((r = bk_ahead_drop(&run->ahead)) != NULL)
		bk_walk_close(&r->walk);
}

void
ahead_take_source(struct run *run)
{
	struct bk_ahead *queue = &run->ahead;

	if (run->n < 2 || run->o->recover)
		return;
	if (bk_ahead_has_stalled(queue, output_take_stall(run->out)) ||
	    bk_ahead_is_outdated(queue))
		ahead_cancel(run);
	while (
	    bk_ahead_has_room(queue) && run->started + queue->count < run->n) {
		struct reading *r = run->readings[run->started + queue->count];

		bk_ahead_start(queue, &r->job, r);
	}
	(void)bk_ahead_take(queue);
}
