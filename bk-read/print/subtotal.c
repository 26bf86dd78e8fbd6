/*
 * subtotal.c - a sieve that tests entries with the matcher, and counts the matches.
 *
 * An entry that may cause a warning is left to the main thread, which reports in order.
 */
#include "bk-read/print/subtotal.h"

#include "base/xalloc.h"

#include <stdlib.h>

struct subtotals {
	struct run *run;         /* A thread may read only its options. */
	struct matcher *matcher; /* NULL if every entry matches. */
	struct unless *unless;   /* The matcher's test for --unless, or NULL. */
	struct output *out;
	/* The parser of `out` if it shares a scan, or NULL. */
	struct fields *follower;
	/* Tells which entries the main thread's survey of the output keys needs. */
	struct key_survey *keys;
	bool has_one_row; /* Each match only adds 1 to the same row. */
};

bool
subtotals_apply(const struct options *o)
{
	const struct bk_format *f = o->printer.format;
	/* Only the reader knows %b and %c, and a format keeps its last %T in a cache. */
	bool needs_main_thread = f != nullptr &&
	    (bk_format_uses(f, 'b') || bk_format_uses(f, 'c') ||
		bk_format_uses(f, 'T'));

	/* --merge decides which entries -c counts, and which ones the warnings quote. */
	return (o->tally && !o->merge && !needs_main_thread);
}

void
subtotals_free(void *state)
{
	struct subtotals *s = state;

	if (s == nullptr)
		return;
	key_survey_free(s->keys);
	output_free(s->out);
	matcher_free(s->matcher);
	free(s);
}

/* Lets the keys of -o and --stats use the scan that the conditions have made. */
static void
share_scan(struct subtotals *s)
{
	struct fields *own = output_fields(s->out);
	void *conditions =
	    s->matcher != nullptr ? matcher_further_state(s->matcher) : nullptr;

	if (s->run->o->unless != nullptr)
		s->unless = conditions;
	if (own == nullptr || conditions == nullptr)
		return;
	s->follower = own;
	fields_follow(own,
	    s->unless != nullptr ? unless_fields(s->unless) :
				   where_fields(conditions));
}

static struct subtotals *
subtotals_new(struct run *run)
{
	const struct options *o = run->o;
	struct subtotals *s = xmalloc(sizeof(*s));

	*s = (struct subtotals){run, .out = output_new(o),
	    .has_one_row = o->printer.format == nullptr &&
		o->stats == nullptr && o->every == 0 && !o->journal};
	if (s->out == nullptr ||
	    (o->matcher != nullptr &&
		(s->matcher = matcher_ops.copy(o->matcher)) == nullptr) ||
	    (o->output_keys.n > 0 &&
		(s->keys = key_survey_new(&o->field_options,
		     o->output_keys.values, o->output_keys.n)) == nullptr)) {
		subtotals_free(s);
		return (nullptr);
	}
	share_scan(s);
	return (s);
}

static void *
copy(const void *state)
{
	const struct subtotals *model = state;

	return (subtotals_new(model->run));
}

static size_t
skip(void *state, struct bk_bytes text)
{
	const struct subtotals *s = state;

	return (s->matcher != nullptr ? matcher_ops.skip(s->matcher, text) : 0);
}

static enum bk_match
test(void *state, struct bk_bytes payload)
{
	const struct subtotals *s = state;

	return (s->matcher != nullptr ? matcher_ops.test(s->matcher, payload) :
					BK_MATCH);
}

static bool
may_cause_warning(struct subtotals *s, const struct bk_read_entry *e)
{
	return ((s->run->o->by_time && e->time_ms == BK_TIME_UNKNOWN) ||
	    (s->unless != nullptr && unless_was_unjudged(s->unless)));
}

/* Returns false if the entry is left to the main thread. */
static bool
add_to_row(struct subtotals *s, struct tally *t, const struct bk_read_entry *e,
    const char *log)
{
	int64_t nunread = output_nunread(s->out);

	if (s->follower != nullptr)
		fields_expect_same_entry(s->follower);
	if (tally_render(t, s->out, e, e->header.ledger_id, log, -1) != 1 ||
	    output_nunread(s->out) != nunread)
		return (false);
	if (s->keys != nullptr &&
	    !key_survey_sight(s->keys, e->payload, output_values(s->out),
		&t->sighting))
		return (false);
	tally_add_rendered(t, s->out, e);
	return (true);
}

static bool
count(void *state, void **counts, const struct bk_read_entry *e,
    const char *log)
{
	struct subtotals *s = state;
	struct subtotal *sub = *counts;

	if (may_cause_warning(s, e))
		return (false);
	if (sub == nullptr) {
		*counts = sub = xcalloc(1, sizeof(*sub));
		tally_init_part(&sub->tally, s->run);
	}
	if (s->has_one_row && sub->tally.last != nullptr)
		sub->tally.last->count++;
	else if (sub->tally.has_failed || !add_to_row(s, &sub->tally, e, log))
		return (false);
	sub->nentries++;
	sub->nbytes += (int64_t)e->payload.len;
	return (true);
}

static size_t
counts_size(const void *counts)
{
	const struct subtotal *sub = counts;

	return (sizeof(*sub) + sub->tally.key.cap + tally_size(&sub->tally));
}

static void
counts_free(void *counts)
{
	struct subtotal *sub = counts;

	tally_fini(&sub->tally);
	free(sub);
}

struct bk_sieve *
subtotals_sieve(struct run *run, struct subtotals **state)
{
	static const struct bk_sieve_ops ops = {copy, subtotals_free, skip,
	    test};
	struct bk_sieve *sieve;

	if ((*state = subtotals_new(run)) == nullptr)
		return (nullptr);
	sieve = xnonnull(bk_sieve_new(run->s->loop, &ops, *state));
	bk_sieve_set_counter(sieve,
	    &(struct bk_sieve_counter){count, counts_size, counts_free,
		run->o->since, run->o->until});
	return (sieve);
}
