/* explain.c - looks for the reason why the output is empty or misleading. */
#include "bk-read/explain.h"

#include "base/log/log.h"
#include "base/os/clock.h"
#include "bk-read/select/sample.h"
#include "bk-read/select/start.h"

#include <inttypes.h>
#include <sys/param.h>
#include <sysexits.h>
#include <unistd.h>

#define SAMPLED_LOGS 32

/* See bk_ranges_extent(). */
static bool
add_extent(struct selection *s, int64_t *oldest, int64_t *newest)
{
	struct bk_log_ranges p = {.n = 0};
	bool known;

	reading_init_walk(&s->reading);
	known = bk_walk_open(s->walk) == BK_OK &&
	    list_ledgers(s, &p) == BK_OK &&
	    bk_ranges_extent(&p, oldest, newest);
	bk_ranges_fini(&p);
	bk_walk_close(s->walk);
	return (known);
}

/* Returns whether it has logged a reason. */
static bool
compare_with_logs(struct sources *all)
{
	const struct options *o = all->run.o;
	int64_t oldest = INT64_MAX, newest = INT64_MIN;
	char text[BK_LOCAL_TIME];

	for (size_t i = 0; i < all->run.n; i++) {
		struct selection *s = &all->items[i]->select;

		if (s->part.n > 0)
			continue;
		/* A saved position overrides --since. */
		if (s->window.since != o->since ||
		    !add_extent(s, &oldest, &newest) ||
		    (oldest < o->until && newest >= o->since))
			return (false);
	}
	if (oldest > newest)
		return (false);
	bk_local_time(newest < o->since ? newest : oldest, false, text);
	if (newest < o->since)
		bk_log(BK_LOG_WARNING,
		    "no entries match, because the period begins after the newest entry, which is dated %s",
		    text);
	else
		bk_log(BK_LOG_WARNING,
		    "no entries match, because the period ends before the oldest entry, which is dated %s; entries have the time of storing unless they were written by bk-ship, by bk-journal or with --line-time",
		    text);
	return (true);
}

static void
suggest_grep(const struct options *o)
{
	size_t ntexts = 0;

	if (o->matcher != NULL)
		(void)matcher_texts(o->matcher, &ntexts);
	if (ntexts > 0 && o->last != 0 && o->skip == 0)
		bk_log(BK_LOG_WARNING,
		    "no entries match; --find matches only whole words, whereas --grep also matches parts of words");
}

void
explain_empty_output(struct sources *all)
{
	const struct options *o = all->run.o;

	if (o->since > bk_wall_ms())
		bk_log(BK_LOG_WARNING, "%s",
		    o->since_is_time_of_day ?
			"no entries match, because the time of --since is in the "
			"future; for an earlier day, add a date or 'yesterday'" :
			"no entries match, because the time of --since is in the "
			"future");
	else if (!all->run.stop && bk_log_shows(BK_LOG_WARNING) &&
	    isatty(STDERR_FILENO) && !(o->by_time && compare_with_logs(all)))
		suggest_grep(o);
}

void
explain_where(struct sources *all)
{
	const struct run *run = &all->run;
	bool has_searched =
	    run->status == EX_OK && run->o->count != 0 && run->o->last != 0;
	size_t n = MIN(run->n, SAMPLED_LOGS);
	bool lists_values = isatty(STDERR_FILENO) && run->o->skip == 0;
	struct sample *sample;
	bool has_unread_key;

	(void)output_flush(all->printer.out);
	has_unread_key = where_report(run->o->where);
	if (!has_searched || run->nread > 0 || !bk_log_shows(BK_LOG_WARNING))
		return;
	sample = sample_new(run->o, lists_values);
	for (size_t i = 0; i < n; i++)
		sample_add(sample, &all->items[i * run->n / n]->select);
	/* A key beyond a flaw in JSON would wrongly be reported as missing. */
	sample_finish(sample, !has_unread_key);
}

void
explain_selection(struct sources *all)
{
	const struct run *run = &all->run;

	(void)output_flush(all->printer.out);
	if (run->o->unless != NULL)
		unless_report(run->o->unless);
	output_warn_unread(all->printer.out, run->o);
	if (run->format_keys != NULL)
		key_survey_warn(run->format_keys,
		    "option -o: the selection of entries");
	if (run_count_distorts_tally(run) && run->left == 0)
		bk_log(BK_LOG_WARNING,
		    "-c limits entries, not rows, so %s has counted only the first %" PRId64
		    "; for the top rows, use '| head -n %" PRId64 "' instead",
		    options_tally_name(run->o), run->o->count, run->o->count);
}
