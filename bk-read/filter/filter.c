/* filter.c - drops the entries that the options exclude. */
#include "bk-read/filter/filter.h"

#include "base/log/log.h"
#include "base/xalloc.h"

#include <sysexits.h>

static void
warn_untimed(const struct filter *f)
{
	if (f->source->run->warned_untimed)
		return;
	f->source->run->warned_untimed = true;
	bk_log(BK_LOG_WARNING,
	    "%s: some entries have no timestamp, so the output may "
	    "include entries from outside the period given by "
	    "--since and --until",
	    f->source->name);
}

static struct cursor
position_after(const struct filter *f, const struct bk_read_entry *e)
{
	return ((struct cursor){CURSOR_AFTER, .id = f->source->ledger_id,
	    .index = e->entry_id});
}

static void
report_failure(const struct filter *f, const struct bk_read_entry *e)
{
	const char *why =
	    f->o->where != NULL ? where_explain(f->o->where, e->payload) : NULL;

	if (why == NULL && f->o->unless != NULL)
		why = unless_explain(f->o->unless, e->payload);
	bk_log(BK_LOG_ERROR,
	    "%s: entry %lld:%lld was not searched, and may match: %s; simplify the expression",
	    f->source->name, (long long)f->source->ledger_id,
	    (long long)e->entry_id,
	    why != NULL ? why : matcher_explain(f->o->matcher, e->payload));
	run_record_status(f->source->run, EX_DATAERR);
}

/* Moves the cursor and the merge past entries that the search has not selected. */
static enum offer
skip_unmatched(struct filter *f, const struct bk_read_entry *e)
{
	if (e->match == BK_MATCH_FAILED)
		report_failure(f, e);
	/* A follower may never end, and so cannot wait to report the count. */
	if (e->match == BK_MATCH_NOTED)
		where_count(f->o->where, e->payload, f->o->follow);
	/* Until -n +N has skipped all its matches, the next run must start afresh. */
	if (f->window->skip == 0)
		filter_advance(f, position_after(f, e), false);
	merge_skip(&f->merge, e->time_ms);
	return (OFFER_DROPPED);
}

void
filter_pass_old(struct filter *f, struct cursor cursor)
{
	if (f->at.kind != CURSOR_ORIGIN)
		filter_advance(f, cursor, false);
}

static enum offer
skip_outside(struct filter *f, const struct bk_read_entry *e)
{
	if (!f->window->past_until)
		filter_pass_old(f, position_after(f, e));
	return (OFFER_DROPPED);
}

static enum offer
note_match(struct filter *f, int64_t entry)
{
	struct run *run = f->source->run;

	xcheck(bk_runs_add(&f->noted, entry - f->o->context,
	    entry + f->o->context));
	if (run->left > 0)
		run->left--;
	return (OFFER_DROPPED);
}

/* Examines a selected entry for the warnings at the end of the run. */
static void
survey_selected(const struct filter *f, struct bk_bytes payload)
{
	struct key_survey *keys = f->source->run->format_keys;

	if (keys != NULL && !key_survey_is_complete(keys))
		(void)key_survey_add(keys, payload);
	if (f->o->unless != NULL)
		unless_count(f->o->unless, payload, f->o->follow);
}

enum offer
filter_offer_context(struct filter *f, const struct bk_read_entry *e)
{
	bool is_left_out = matcher_omits(f->o->matcher, e->payload) ||
	    (f->o->unless != NULL && unless_excludes(f->o->unless, e->payload));

	return (is_left_out ? OFFER_DROPPED : merge_offer(&f->merge, e));
}

void
filter_begin_group(struct filter *f)
{
	merge_begin_group(&f->merge);
}

enum offer
filter_offer(struct filter *f, const struct bk_read_entry *e)
{
	enum offer offer;

	if (f->o->by_time && !window_admits(f->window, e))
		return (skip_outside(f, e));
	/* After the last match that --count allows, only its context remains to be printed. */
	if (f->o->context > 0 && f->source->run->left == 0)
		return (f->noted.set.n > 0 ? OFFER_REFUSED : OFFER_DROPPED);
	if (e->match != BK_MATCH)
		return (skip_unmatched(f, e));
	if (f->window->skip > 0) {
		f->window->skip--;
		return (OFFER_DROPPED);
	}
	if (f->o->by_time && e->time_ms == BK_TIME_UNKNOWN)
		warn_untimed(f);
	offer = f->o->context > 0 ? note_match(f, e->entry_id) :
				    merge_offer(&f->merge, e);
	if (offer == OFFER_REFUSED)
		return (offer);
	survey_selected(f, e->payload);
	if (f->o->cursor != NULL)
		f->at = position_after(f, e);
	return (offer);
}

/* Applies filter_offer() to all entries of a subtotal, or refuses them if that is not
 * simple. */
static bool
accept_subtotal(void *arg, const void *counts)
{
	struct filter *f = arg;
	const struct subtotal *sub = counts;
	const struct run *run = f->source->run;

	if (run->stop || f->window->past_until)
		return (false);
	if (f->window->skip > sub->nentries) {
		f->window->skip -= sub->nentries;
		return (true);
	}
	return (f->window->skip == 0 &&
	    !key_survey_may_learn(run->format_keys, &sub->tally.sighting, 0) &&
	    print_subtotal(&f->merge.print, sub));
}

const struct bk_sieve_total *
filter_total(struct filter *f)
{
	if (!subtotals_apply(f->o))
		return (nullptr);
	/* A thread may be reading the struct. */
	if (f->total.accept == nullptr)
		f->total =
		    (struct bk_sieve_total){f->source->log, accept_subtotal, f};
	return (&f->total);
}

void
filter_advance(struct filter *f, struct cursor cursor, bool save)
{
	if (f->o->cursor == NULL)
		return;
	f->at = cursor;
	merge_advance(&f->merge, cursor, save);
}

void
filter_prepare_read(struct filter *f, struct bk_read_options *options)
{
	merge_limit_read(&f->merge, options);
}

void
filter_reading(struct filter *f, bool begins)
{
	if (begins)
		merge_read_begin(&f->merge);
	else
		merge_read_end(&f->merge);
}

void
filter_waiting(struct filter *f, bool begins)
{
	if (begins)
		merge_wait_begin(&f->merge);
	else
		merge_wait_end(&f->merge);
}

void
filter_drain(struct filter *f)
{
	merge_drain(&f->merge);
}
