/* sample.c - reads both ends of a few ledgers, and surveys their keys and values. */
#include "bk-read/select/sample.h"

#include "base/xalloc.h"
#include "bk-read/fields/key_survey.h"
#include "bk-read/fields/value_survey.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#define LEDGERS 4   /* The most ledgers of one log. */
#define ENTRIES 100 /* The most entries at each end of a ledger. */
#define WINDOW_BYTES ((size_t)64 * 1024)

struct sample {
	const struct options *o;
	struct key_survey *keys;
	struct value_survey *values;
	int64_t since, nentries;
};

static void
sample_free(struct sample *s)
{
	key_survey_free(s->keys);
	value_survey_free(s->values);
	free(s);
}

struct sample *
sample_new(const struct options *o, bool lists_values)
{
	size_t n;
	const char *const *keys = where_keys(o->where, &n);
	struct sample *s = xmalloc(sizeof(*s));

	*s = (struct sample){o, key_survey_new(&o->field_options, keys, n),
	    .values = value_survey_new(o->where, lists_values)};
	return (s);
}

static bool
needs_more(const struct sample *s)
{
	return (!key_survey_is_complete(s->keys) ||
	    !value_survey_is_complete(s->values));
}

static bool
note_entry(void *arg, const struct bk_read_entry *e)
{
	struct sample *s = arg;
	const struct bk_bytes *values;

	if (!bk_period_admits(s->since, s->o->until, e->time_ms) ||
	    (values = key_survey_add(s->keys, e->payload)) == NULL)
		return (true);
	s->nentries++;
	value_survey_add(s->values, values);
	return (needs_more(s));
}

static void
read_entries(struct sample *s, struct bk_walk *w, int64_t first, int64_t end)
{
	const struct bk_read_options options = {.bookie = w->bookie,
	    .keyring = w->keyring,
	    .window_bytes = WINDOW_BYTES};

	if (needs_more(s) && first < end)
		(void)bk_reader_scan(w->reader, first, end - 1, &options,
		    note_entry, s);
}

static void
read_ends(struct sample *s, const struct bk_log_ranges *p, size_t i)
{
	struct bk_entry_span span;

	if (bk_walk_open_ledger(p->walk, p->items[i].ledger_id) == BK_OK &&
	    bk_ranges_search(p, i, 0, &span) == BK_OK) {
		int64_t middle = MIN(span.first + ENTRIES, span.end);

		read_entries(s, p->walk, MAX(middle, span.end - ENTRIES),
		    span.end);
		read_entries(s, p->walk, span.first, middle);
	}
	bk_walk_close_ledger(p->walk);
}

static bool
never_retry(void *arg, enum bk_status status)
{
	(void)arg, (void)status;
	return (false);
}

/* Returns whether the source has continued from a cursor, and passed no further entry. */
static bool
has_nothing_new(const struct selection *source)
{
	struct cursor from = source->resumed_at, to = source->reading.filter.at;
	bool has_moved = to.kind == CURSOR_AFTER &&
	    (from.kind != CURSOR_AFTER || to.id != from.id ||
		to.index != from.index);

	return (from.kind != CURSOR_NONE && !has_moved);
}

void
sample_add(struct sample *s, const struct selection *source)
{
	static const struct bk_walk_ops ops = {.retry = never_retry};
	const struct options *o = s->o;
	/* The source's own walk would wait through outages, and report to the later stages. */
	struct bk_walk w = {.client = &source->run->s->client,
	    .ops = &ops,
	    .password = o->has_password ? &o->password : NULL,
	    .keyring = o->keyring,
	    .bookie = o->bookie,
	    .reads_tail = true};
	struct bk_log_ranges p = {.walk = &w,
	    .since = source->window.since,
	    .until = o->until,
	    .width = LEDGERS,
	    .last_size = -1};

	if (has_nothing_new(source))
		return;
	s->since = source->window.since;
	if (!options_parse_source(source->source.name, &w.ledger_id))
		w.name = source->source.name;
	if (needs_more(s) && bk_walk_open(&w) == BK_OK &&
	    bk_ranges_list(&p) == BK_OK && bk_ranges_narrow(&p, false) == BK_OK)
		for (size_t n = p.end - p.first, taken = MIN(n, LEDGERS), i = 0;
		     i < taken && needs_more(s); i++)
			read_ends(s, &p,
			    p.end - 1 - i * (n - 1) / MAX(taken - 1, 1));
	bk_ranges_fini(&p);
	bk_walk_close(&w);
}

void
sample_finish(struct sample *s, bool warns_of_keys)
{
	char subject[128];

	(void)snprintf(subject, sizeof(subject),
	    "no entries match, and a sample of %" PRId64
	    " of the period's entries",
	    s->nentries);
	if (warns_of_keys)
		key_survey_warn(s->keys, subject);
	value_survey_report(s->values);
	sample_free(s);
}
