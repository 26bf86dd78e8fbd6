/*
 * scouts.c - searches the next ledgers and logs before their turn.
 *
 * A small ledger keeps only one thread busy. Whenever a ledger's turn comes, the ledgers
 * after it therefore get scouts (reader_scout.c), in the order of reading. No scout starts
 * while the others cover more entries than the run has searched so far, so a run that ends
 * early wastes little. Their work is kept until it is used, however long the output is
 * blocked.
 */
#include "bk-read/select/scouts.h"

#include "base/xalloc.h"
#include "bk-read/index/index_search.h"
#include "bk-read/select/selection.h"
#include "client/core/lost.h"
#include "client/ledger/ledger_times.h"
#include "client/ledger/reader/sieve.h"
#include "env/ahead.h"

#include <assert.h>
#include <stddef.h>
#include <stdlib.h>
#include <sys/param.h>

/* Besides one scout for each thread, this many more may fetch their entries. */
#define SPARE_SCOUTS 2
/* A scout reaches about this many entries of a large ledger. */
#define SCOUT_ENTRIES 32768

struct scout {
	SLIST_ENTRY(scout) link;
	int64_t ledger_id, entries;
	struct bk_reader *reader;
};

/* Returns whether the source may use scouts, which requires that each ledger is searched
 * in one read. It may block. */
static bool
may_scout(const struct selection *s)
{
	const struct options *o = s->o;
	bool reads_to_the_end =
	    o->to == INT64_MAX && o->context == 0 && o->nends == 0;
	bool start_is_known = o->from == 0 && o->last < 0 &&
	    o->cursor == NULL && !o->has_position && !o->recover;
	bool has_idle_threads =
	    s->run->concurrent < bk_sieve_threads(s->run->sieve);

	return (has_idle_threads && reads_to_the_end && start_is_known &&
	    !o->follow && o->bookie == NULL && o->keyring == NULL &&
	    (s->index == NULL || index_search_count(s->index) == 0));
}

static struct scout *
find_scout(const struct selection *s, int64_t ledger_id)
{
	struct scout *scout;

	SLIST_FOREACH(scout, &s->scouts.list, link)
		if (scout->ledger_id == ledger_id)
			break;
	return (scout);
}

/* Frees the scout, except for its reader, which is returned. */
static struct bk_reader *
remove_scout(struct selection *s, struct scout *scout)
{
	struct bk_reader *reader = scout->reader;

	assert(s->run->nscouts > 0);
	SLIST_REMOVE(&s->scouts.list, scout, scout, link);
	s->run->nscouts--;
	s->run->scouted -= scout->entries;
	free(scout);
	return (reader);
}

/* Starts a scout unless the ledger needs none. Returns false if there is no capacity. */
static bool
start_scout(struct selection *s, const struct scout_span *span)
{
	struct run *run = s->run;
	int64_t n = span->entries.end - span->entries.first;
	struct scout *scout;

	if (span->reader == NULL || n <= 0 ||
	    find_scout(s, span->ledger_id) != NULL ||
	    bk_ledger_meta_custom(bk_reader_meta(span->reader), BK_LOST_KEY) !=
		NULL)
		return (true);
	if (run->nscouts >= bk_sieve_threads(run->sieve) + SPARE_SCOUTS ||
	    run->scouted >= bk_sieve_progress(run->sieve))
		return (false);
	scout = xmalloc(sizeof(*scout));
	*scout = (struct scout){.ledger_id = span->ledger_id,
	    .entries = MIN(n, SCOUT_ENTRIES),
	    .reader = bk_scout_new(span->reader, span->entries.first,
		span->entries.end - 1, run->sieve,
		filter_total(&s->reading.filter))};
	if (scout->reader == NULL) {
		free(scout);
		return (false);
	}
	SLIST_INSERT_HEAD(&s->scouts.list, scout, link);
	run->nscouts++;
	run->scouted += scout->entries;
	return (true);
}

/* Like start_scout(), for a ledger that is known to be read whole. */
static bool
scout_whole(void *arg, int64_t ledger_id, struct bk_reader *reader)
{
	struct selection *s = arg;
	struct bk_ledger_times t;
	bool is_whole = !s->o->by_time ||
	    (bk_ledger_times_get(bk_reader_meta(reader), &t) &&
		t.min_ms >= s->o->since && t.max_ms < s->o->until);

	return (!is_whole ||
	    start_scout(s,
		&(struct scout_span){ledger_id, reader,
		    {.end = bk_reader_lac(reader) + 1}}));
}

/* Returns whether the scouts have reached the end of the log. */
static bool
scout_log(struct selection *s)
{
	const struct bk_walk *w = s->walk;

	for (size_t i = 0; i < s->scouts.nspans; i++)
		if (!start_scout(s, &s->scouts.spans[i]))
			return (false);
	if (w->ahead != NULL &&
	    !bk_readers_ahead_visit(w->ahead, scout_whole, s))
		return (false);
	/* In a merge, the last ledger may belong to another part of the log. */
	return (w->kept == NULL || s->run->concurrent > 1 ||
	    scout_whole(s, w->kept_id, w->kept));
}

static struct selection *
next_planned(const struct selection *s)
{
	char *source = (char *)STAILQ_NEXT(&s->source, link);
	struct selection *next;

	if (source == NULL)
		return (NULL);
	next = (void *)(source - offsetof(struct selection, source));
	return (next->scouts.is_planned ? next : NULL);
}

void
scouts_advance(struct selection *s)
{
	struct scout *own = find_scout(s, s->walk->ledger_id);
	struct bk_reader *reader = own != NULL ? remove_scout(s, own) : NULL;

	for (size_t i = 0; i < s->scouts.nspans; i++) {
		struct scout_span *span = &s->scouts.spans[i];

		if (span->ledger_id == s->walk->ledger_id) {
			bk_reader_free(span->reader);
			span->reader = NULL;
		}
	}
	bk_reader_take_scout(s->walk->reader, reader);
	if (bk_sieve_progress(s->run->sieve) == 0 || !may_scout(s))
		return;
	while (s != NULL && scout_log(s))
		s = next_planned(s);
}

/* The functions below find the entries of a period before the log's turn. */

/* Any failure ends the plan silently. It occurs again in the log's turn. */
static bool
give_up(void *has_failed, enum bk_status status)
{
	*(bool *)has_failed |= status != BK_OK;
	return (false);
}

static void
plan_span(struct selection *s, const struct bk_log_ranges *p, size_t i)
{
	struct bk_walk *w = p->walk;
	struct scout_span span = {.ledger_id = p->items[i].ledger_id};

	if (bk_walk_open_ledger(w, span.ledger_id) == BK_OK &&
	    bk_ranges_search(p, i, 0, &span.entries) == BK_OK && !*w->stop) {
		/* The batch of the last probe would take much memory. */
		bk_reader_cancel(w->reader);
		span.reader = w->reader;
		w->reader = NULL;
		s->scouts.spans[s->scouts.nspans++] = span;
	}
	bk_walk_close_ledger(w);
}

static void
plan_period(struct selection *s, const struct bk_log_ranges *listed)
{
	static const struct bk_walk_ops ops = {.retry = give_up};
	bool has_failed = false;
	struct bk_walk w = {.client = s->walk->client,
	    .ops = &ops,
	    .arg = &has_failed,
	    .name = s->walk->name,
	    .password = s->walk->password,
	    .stop = &has_failed,
	    .probes = &s->scouts.probes,
	    .is_early = true,
	    .chain = s->walk->chain};
	struct bk_log_ranges p = *listed;

	p.walk = &w;
	has_failed |= bk_ranges_narrow(&p, false) != BK_OK;
	for (size_t i = p.first;
	     i < p.end && !has_failed && s->scouts.nspans < SCOUT_SPANS_MAX;
	     i++)
		if (!bk_ranges_excludes(&p, i))
			plan_span(s, &p, i);
}

/* A log that is bisected early costs more than its opening if the run ends before it. */
size_t
scouts_logs_ahead(const struct run *run)
{
	size_t threads = bk_sieve_threads(run->sieve);

	return (run->o->by_time && threads > 0 ? threads + SPARE_SCOUTS + 1 :
						 BK_AHEAD_WIDTH);
}

void
scouts_plan(struct selection *s, const struct bk_log_ranges *p)
{
	if (s->source.index == 0 || !may_scout(s))
		return;
	s->walk->probes = &s->scouts.probes;
	/* Until something has been searched, the first log may well be enough. */
	if (s->o->by_time && bk_sieve_progress(s->run->sieve) > 0)
		plan_period(s, p);
	s->scouts.is_planned = true;
}

void
scouts_drop_plan(struct selection *s)
{
	while (s->scouts.nspans > 0)
		bk_reader_free(s->scouts.spans[--s->scouts.nspans].reader);
	s->scouts.is_planned = false;
}

void
scouts_end(struct selection *s)
{
	scouts_drop_plan(s);
	while (!SLIST_EMPTY(&s->scouts.list))
		bk_reader_free(remove_scout(s, SLIST_FIRST(&s->scouts.list)));
	free(s->scouts.probes.items);
	s->scouts.probes = (struct bk_probes){0};
}
