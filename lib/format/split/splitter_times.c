/* splitter_times.c - dates the entries of a splitter with the help of the buffered lines. */
#include "format/split/splitter_impl.h"

#include "base/os/clock.h"
#include "format/time/time_zones.h"
#include "loop/core/loop.h"

#include <sys/param.h>

/* This many times in a row that stay behind the one before a step back suggest a pause. */
#define PAUSE_TIMES_MIN 4

static void
collect_votes(struct bk_splitter *c)
{
	struct bk_line_dater *d = c->log->dater;
	struct bk_time_finder *f = &d->finder;
	size_t len = bk_buf_len(&c->buf), at = len - MIN(len, c->log->unvoted);
	struct bk_bytes line;

	while (!f->is_settled && bk_splitter_line_at(c, at, &line)) {
		at += line.len + c->spec.delim_len;
		bk_time_finder_vote(f, bk_splitter_unwrap(c, line).text);
		if (f->voters >= BK_TIME_SAMPLE)
			bk_time_finder_choose(f);
	}
	bk_time_finder_choose(f);
	c->log->unvoted = len - MIN(len, at);
	/* A vote can show the first time of a file, or reject the only candidate. */
	if (d->implies_records)
		d->has_records = f->place.syntax != BK_SYNTAX_NONE &&
		    (d->has_records || (d->had_records && f->is_elected));
}

/* This saves searching a long incomplete line again after each read. */
static void
measure_undelimited(struct bk_splitter *c, size_t added)
{
	const uint8_t *end = bk_buf_head(&c->buf) + bk_buf_len(&c->buf);
	const uint8_t *last =
	    memrchr(end - added, c->spec.delim[c->spec.delim_len - 1], added);

	c->log->undelimited = last != NULL ? (size_t)(end - last) - 1 :
					     c->log->undelimited + added;
}

void
bk_splitter_note_input(struct bk_splitter *c, size_t len)
{
	struct bk_log_lines *l = c->log;

	if (len > 0 && c->spec.how == BK_FRAME_DELIM)
		measure_undelimited(c, len);
	if (l->idle_since != 0) {
		int64_t waited = bk_clock_now() - l->idle_since;

		l->dater->waited += waited;
		l->record.waited += l->record.len > 0 ? waited : 0;
		l->idle_since = 0;
	}
	l->dater->finder.context.now_ms = bk_wall_ms();
	l->has_no_later_time = false;
	if (!l->dater->finder.is_settled &&
	    (c->spec.line_time || c->spec.record_start == NULL)) {
		l->unvoted += len;
		collect_votes(c);
	}
}

int64_t
bk_splitter_review_step(struct bk_splitter *c, size_t at, int64_t ms)
{
	struct bk_time_context *context = &c->log->dater->finder.context;
	struct bk_repeated_time step = context->repeated.last;
	int64_t top_ms = step.first_ms;
	int64_t before_ms = step.first_ms + step.step_ms;
	int times = 0, times_after = 0, times_behind = 1;
	bool is_late = ms == step.first_ms, returns = false, is_pause;
	struct bk_time_finder f;
	struct bk_bytes line;

	if (ms == 0 || step.step_ms == 0)
		return (ms);
	f = c->log->dater->finder;
	/* One time after the repeated period may be wild, so look for two. */
	for (; times_after < 2 && bk_splitter_line_at(c, at, &line);
	     at += line.len + c->spec.delim_len) {
		const struct bk_repeated_time *t = &f.context.repeated.last;
		int64_t next_ms = bk_time_finder_get(&f, line);

		if (next_ms == 0)
			continue;
		is_late |= times++ == 0 && t->refutes_guess;
		times_after = t->shift_ms == 0 &&
			next_ms > step.first_ms + step.shift_ms ?
		    times_after + 1 :
		    0;
		if (t->shift_ms == 0)
			continue;
		if (t->first_ms < top_ms - step.step_ms)
			return (bk_repeated_hour_decide(context, true));
		if (top_ms < before_ms) {
			times_behind += t->first_ms < before_ms;
			returns |= t->first_ms - top_ms > step.step_ms / 2;
		}
		top_ms = MAX(top_ms, t->first_ms);
	}
	if (times == 0)
		return (ms);
	is_pause = times_after > 0 ||
	    (times_behind >= PAUSE_TIMES_MIN && !returns &&
		!c->log->is_unsorted);
	return (bk_repeated_hour_decide(context, is_late && !is_pause));
}

int64_t
bk_splitter_find_time(struct bk_splitter *c, struct bk_bytes entry)
{
	struct bk_time_finder *f = &c->log->dater->finder;
	int64_t ms;

	/* Only the first part of an oversized line gets here with an envelope. */
	if (c->spec.container && (ms = bk_splitter_unwrap(c, entry).ms) != 0)
		return (ms);
	if (!f->is_settled && (c->spec.how != BK_FRAME_DELIM || c->begun)) {
		bk_time_finder_vote(f, entry);
		bk_time_finder_choose(f);
	}
	(void)bk_time_finder_read(f, entry, &ms);
	return (f->context.repeated.last.step_ms == 0 ?
		ms :
		bk_splitter_review_step(c, 0, ms));
}

/* Return the next time in the buffer that is not in the future, or 0. */
static int64_t
look_ahead(struct bk_splitter *c)
{
	struct bk_time_finder f;
	struct bk_bytes line;

	if (c->log->has_no_later_time)
		return (0);
	f = c->log->dater->finder;
	for (size_t at = 0; bk_splitter_line_at(c, at, &line);
	     at += line.len + c->spec.delim_len) {
		struct bk_container_line e = bk_splitter_unwrap(c, line);
		int64_t ms =
		    e.stream != 0 ? e.ms : bk_time_finder_get(&f, line);

		if (ms != 0 && ms <= f.context.now_ms)
			return (ms);
	}
	c->log->has_no_later_time = true;
	return (0);
}

/* Return whether the input may step back again after a jump to the time `ms`. If the
 * next time has not arrived, that is assumed only of unsorted input, and not twice in a row. */
static bool
may_return(struct bk_splitter *c, int64_t ms)
{
	int64_t next_ms = look_ahead(c);

	if (next_ms != 0)
		return (next_ms < ms - BK_TIME_SLACK_MS);
	return (!c->eof && c->log->is_unsorted && c->log->outlier_ms == 0 &&
	    ms < c->log->dater->finder.context.now_ms - BK_TIME_SLACK_MS);
}

struct bk_entry_time
bk_splitter_date(struct bk_splitter *c, int64_t line_ms)
{
	struct bk_log_lines *l = c->log;
	struct bk_line_dater *d = l->dater;
	struct bk_entry_time t;
	bool is_late_alone;

	/* This shortcut covers nearly every line of a backlog. */
	if (l->usual_ms != 0 && line_ms >= l->usual_ms &&
	    line_ms <= l->usual_ms + BK_TIME_SLACK_MS &&
	    line_ms <= d->finder.context.now_ms) {
		l->usual_ms = d->previous_ms = line_ms;
		l->outlier_ms = d->waited = 0;
		return ((struct bk_entry_time){.ms = line_ms});
	}
	/* A header gets the first time, because the present would raise all others. */
	if (d->previous_ms == 0 && (d->previous_ms = look_ahead(c)) != 0)
		d->waited = 0;
	t = bk_line_dater_next(d, line_ms);
	if (t.origin != BK_TIME_OWN && t.ms == l->outlier_ms)
		t.is_outlier = true;
	else
		t.is_outlier = l->usual_ms != 0 &&
		    t.ms > l->usual_ms + BK_TIME_SLACK_MS &&
		    may_return(c, t.ms);
	is_late_alone = t.ms < l->usual_ms - BK_TIME_SLACK_MS &&
	    look_ahead(c) >= MAX(l->usual_ms, l->outlier_ms) - BK_TIME_SLACK_MS;
	l->is_unsorted |= t.is_outlier || t.ms < l->usual_ms - BK_TIME_SLACK_MS;
	l->outlier_ms = t.is_outlier ? t.ms : 0;
	if (!t.is_outlier)
		l->usual_ms = t.ms;
	/* A step back that the next line does not confirm is an outlier too. */
	t.is_outlier |= is_late_alone;
	return (t);
}

bool
bk_splitter_tolerates_zone(const struct bk_splitter *c)
{
	bk_local_zone_report(c->spec.needs_known_zone);
	return (!c->spec.needs_known_zone);
}

void
bk_splitter_begin_file(struct bk_splitter *c, int64_t modified_ms)
{
	if (c->log == NULL)
		return;
	bk_line_dater_begin_file(c->log->dater);
	c->log->dater->finder.context.modified_ms = modified_ms;
}

void
bk_splitter_use_dater(struct bk_splitter *c, struct bk_line_dater *d)
{
	if (c->log == NULL)
		return;
	c->log->dater = d;
	d->finder.format = c->spec.time_format;
	d->finder.is_implied = c->spec.implies_times;
	d->implies_records = c->spec.implies_records;
	d->finder.context.is_quiet = !c->spec.line_time;
	d->finder.context.input_name = c->spec.input_name;
}

const struct bk_line_dater *
bk_splitter_dater(const struct bk_splitter *c)
{
	return (c->log != NULL ? c->log->dater : NULL);
}
