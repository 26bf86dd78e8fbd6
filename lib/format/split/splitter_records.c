/*
 * splitter_records.c - joins lines into records for --multiline and --container.
 *
 * A record stays in the buffer until the next one starts, so it is a contiguous range
 * of the input, and bk_splitter_rest() includes it.
 */
#include "format/split/splitter_impl.h"

#include "base/log/log.h"
#include "format/split/line_shape.h"
#include "format/split/regex.h"
#include "format/split/splitter_parts.h"
#include "loop/core/loop.h"

#include <sys/param.h>

#define IDLE_MAX BK_SECOND
/* Lines that keep trickling in do not withhold their record for longer than this. */
#define WAIT_MAX (5 * BK_SECOND)
#define USUAL_LINES_MAX 1000
/* The other stream of a container may interrupt a stack trace until this long after the
 * record's time, which those lines then get. */
#define INTERRUPTION_MS_MAX 1000
/* A program writes a crash report within BURST_MS, or without a pause of PAUSE_MS. */
#define BURST_MS 1000
#define PAUSE_MS 10
#define SPAN_MS_MAX 60000

static inline __attribute__((always_inline)) bool
starts_record(struct bk_splitter *c, struct bk_bytes line, int64_t *line_ms)
{
	struct bk_log_lines *l = c->log;
	struct bk_regex *regex = c->spec.record_start;
	struct bk_bytes match;
	int result;

	if (regex == NULL)
		return (bk_time_finder_read(&l->dater->finder, line, line_ms));
	if ((result = bk_regex_find(regex, line, 0, &match)) == -1 &&
	    !l->regex_failed) {
		l->regex_failed = true;
		bk_log(BK_LOG_WARNING,
		    "--multiline: cannot match a line, so it starts a record: %s",
		    bk_regex_error(regex));
	}
	*line_ms = result != 0 || l->record.time_ms == 0 ?
	    bk_time_finder_get(&l->dater->finder, line) :
	    0;
	return (result != 0);
}

static const char *
input_name(const struct bk_splitter *c)
{
	return (c->spec.input_name != NULL ? c->spec.input_name : "input");
}

/* Warn once for each shipped file, and once for all other inputs together. */
static void
warn_long_record(struct bk_splitter *c)
{
	static bool has_warned;
	struct bk_log_lines *l = c->log;
	bool *once = l->dater == &l->own_dater ? &has_warned :
						 &l->dater->has_long_record;

	if (*once || !c->spec.multiline)
		return;
	*once = true;
	bk_log(BK_LOG_WARNING,
	    "%s: joined %u lines into one record; if they are unrelated, %s "
	    "an expression for first lines, as in --multiline='^\\S'",
	    input_name(c), (unsigned)l->record.lines,
	    c->spec.implies_records ? "give --plain, or" :
				      "omit --multiline, or give it");
}

void
bk_splitter_suggest_container(struct bk_splitter *c)
{
	static bool has_warned;
	struct bk_bytes line;

	if (has_warned || c->spec.container || !c->spec.suggests_container ||
	    !bk_splitter_line_at(c, 0, &line) ||
	    bk_container_line_parse(line, &c->log->envelopes).stream == 0)
		return;
	has_warned = true;
	bk_log(BK_LOG_WARNING,
	    "%s: a container runtime has wrapped these lines; add --container, so that "
	    "the stack traces inside them stay whole",
	    input_name(c));
}

static inline void
add_line(struct bk_splitter *c, struct bk_bytes line, int64_t line_ms)
{
	struct bk_record *r = &c->log->record;

	r->len += line.len + c->spec.delim_len;
	r->lines++;
	if (r->time_ms == 0)
		r->time_ms = line_ms;
}

static inline bool
emit_record(struct bk_splitter *c, struct bk_split_entry *cut, int64_t *line_ms)
{
	struct bk_record *r = &c->log->record;

	cut->payload =
	    (struct bk_bytes){bk_buf_head(&c->buf), r->len - c->spec.delim_len};
	cut->number = c->number;
	cut->more_lines = r->lines - 1;
	cut->ended = r->len <= bk_buf_len(&c->buf);
	*line_ms = r->time_ms;
	c->buf.start += cut->ended ? r->len : cut->payload.len;
	c->number += r->lines;
	c->scanned = 0;
	if (r->lines > USUAL_LINES_MAX)
		warn_long_record(c);
	*r = (struct bk_record){0};
	return (true);
}

static inline __attribute__((always_inline)) bool
next_record(struct bk_splitter *c, struct bk_split_entry *cut, int64_t *line_ms,
    bool joins_only_traces)
{
	struct bk_record *r = &c->log->record;
	struct bk_bytes line = {0};

	while (
	    bk_splitter_line_at(c, r->len, &line) && line.len <= c->spec.max) {
		int64_t ms;
		bool starts = starts_record(c, line, &ms);

		if (c->log->dater->finder.context.repeated.last.step_ms != 0)
			ms = bk_splitter_review_step(c,
			    r->len + line.len + c->spec.delim_len, ms);
		if (r->len == 0 && !(c->log->dater->has_records |= starts))
			return (false);
		if (joins_only_traces && starts) {
			bk_traces_note_dated(c->log->traces, line);
		} else if (joins_only_traces) {
			enum bk_joining joining =
			    bk_splitter_judge(c, c->log->traces,
				&(struct bk_container_line){.text = line},
				r->len, r->len + line.len + c->spec.delim_len);

			if (joining == BK_LINE_WAITS)
				return (false);
			starts = joining == BK_LINE_STARTS;
		}
		if (r->len > 0 && (starts || r->len + line.len > c->spec.max)) {
			bool is_flushed = r->is_flushed;

			(void)emit_record(c, cut, line_ms);
			add_line(c, line, ms);
			r->is_flushed = is_flushed;
			return (true);
		}
		add_line(c, line, ms);
	}
	return (r->len > 0 &&
	    (r->is_flushed || c->eof || line.len > c->spec.max) &&
	    emit_record(c, cut, line_ms));
}

bool
bk_splitter_next_record(struct bk_splitter *c, struct bk_split_entry *cut,
    int64_t *line_ms)
{
	return (next_record(c, cut, line_ms, false));
}

bool
bk_splitter_next_trace(struct bk_splitter *c, struct bk_split_entry *cut,
    int64_t *line_ms)
{
	return (next_record(c, cut, line_ms, true));
}

/* Return whether the line's envelope would make the record span too much time. */
static bool
exceeds_span(const struct bk_record *r, const struct bk_container_line *e)
{
	return (e->stream != 0 && r->last_ms != 0 &&
	    MAX(r->max_ms, e->ms) - MIN(r->min_ms, e->ms) > SPAN_MS_MAX);
}

/* Return whether the envelope shows that a line, which follows one of the time
 * `previous_ms`, was not written together with the record. */
static bool
is_written_apart(const struct bk_splitter *c, const struct bk_container_line *e,
    int64_t previous_ms)
{
	return (e->stream != 0 && c->spec.record_start == NULL &&
	    !bk_line_is_indented(e->text) &&
	    e->ms > c->log->record.time_ms + BURST_MS &&
	    e->ms >= previous_ms + PAUSE_MS);
}

/* Judge the line `e` at the offset `at` as the continuation of a stack trace that the other
 * stream has interrupted. The following line begins at `next`. */
static enum bk_joining
judge_resumption(struct bk_splitter *c, const struct bk_container_line *e,
    size_t at, size_t next)
{
	struct bk_traces t = c->log->traces[e->stream];
	bool joins_traces = bk_framing_joins_traces(&c->spec);
	bool is_inside = c->log->record.last_is_indented ||
	    bk_line_is_indented(e->text) || t.at.leading > 0;
	int64_t ms;

	if (!is_inside || starts_record(c, e->text, &ms))
		return (BK_LINE_STARTS);
	return (joins_traces ? bk_splitter_judge(c, &t, e, at, next) :
			       BK_LINE_JOINS);
}

/* Set resumes_at if the lines after the record interrupt a stack trace in its last stream.
 * Return false if that depends on lines that have not arrived. */
static bool
find_rest_of_trace(struct bk_splitter *c)
{
	struct bk_record *r = &c->log->record;
	bool object_ends = bk_framing_joins_traces(&c->spec) &&
	    !c->log->traces[c->log->last_stream].at.has_head;
	enum bk_joining joining = BK_LINE_STARTS;
	int64_t previous_ms = r->last_ms;
	struct bk_bytes line;
	size_t at = r->len;

	for (int n = 0; n <= BK_INTERRUPTION_LINES_MAX && at < c->spec.max;
	     n++) {
		struct bk_container_line e;

		if (!bk_splitter_line_at(c, at, &line))
			return (r->is_flushed || c->eof ||
			    bk_buf_len(&c->buf) > c->spec.max);
		e = bk_splitter_unwrap(c, line);
		if (e.stream == c->log->last_stream && !exceeds_span(r, &e) &&
		    !is_written_apart(c, &e, previous_ms))
			joining = judge_resumption(c, &e, at,
			    at + line.len + c->spec.delim_len);
		if (e.stream == c->log->last_stream || e.stream == 0 ||
		    e.ms > r->time_ms + INTERRUPTION_MS_MAX ||
		    (object_ends && bk_traces_is_object(&e)))
			break;
		previous_ms = e.ms;
		at += line.len + c->spec.delim_len;
	}
	if (joining == BK_LINE_JOINS)
		r->resumes_at = at;
	return (joining != BK_LINE_WAITS);
}

/* Decide whether a container's line ends the open record. The following line begins at `next`.
 * An entry is a contiguous range, so a partial line or a stack trace keeps the lines of the other
 * stream that interrupt it. */
static enum bk_joining
judge_wrapped(struct bk_splitter *c, struct bk_container_line *e, size_t next)
{
	struct bk_log_lines *l = c->log;
	struct bk_record *r = &l->record;
	bool resumes = r->len > 0 && r->len == r->resumes_at;
	bool is_switch =
	    !resumes && l->last_stream != 0 && e->stream != l->last_stream;
	bool is_first, is_apart, joins_traces;
	enum bk_joining joining = BK_LINE_JOINS;
	struct bk_traces t;
	int64_t text_ms;

	if (r->len < r->resumes_at || (r->partial_streams & e->stream) != 0)
		return (BK_LINE_JOINS);
	/* The time inside an envelope is not stored, so its zone does not matter. */
	l->dater->finder.context.is_quiet = e->stream != 0;
	is_first = c->spec.multiline && starts_record(c, e->text, &text_ms);
	l->dater->has_records |= is_first;
	if (e->stream == 0)
		e->ms = bk_time_finder_get(&l->dater->finder, e->text);
	if (r->partial_streams != 0)
		return (BK_LINE_JOINS);
	/* This shortcut covers nearly every line of a dated log. */
	if (is_first && !is_switch) {
		bk_traces_note_dated(&l->traces[e->stream], e->text);
		return (BK_LINE_STARTS);
	}
	is_apart = is_written_apart(c, e, r->last_ms);
	joins_traces =
	    bk_framing_joins_traces(&c->spec) && l->dater->has_records;
	/* Use a copy, because the line may have to wait, or may only interrupt a trace. */
	t = l->traces[e->stream];
	if (joins_traces && is_switch)
		bk_traces_follow(&t, &l->traces[l->last_stream]);
	if (joins_traces && is_first)
		bk_traces_note_dated(&t, e->text);
	else if (joins_traces &&
	    (joining = bk_splitter_judge(c, &t, e, r->len, next)) ==
		BK_LINE_WAITS)
		return (joining);
	if (is_first || is_apart)
		joining = BK_LINE_STARTS;
	if (is_switch && r->len > 0 &&
	    (joins_traces || joining == BK_LINE_STARTS) &&
	    !find_rest_of_trace(c))
		return (BK_LINE_WAITS);
	if (r->len < r->resumes_at)
		return (BK_LINE_JOINS);
	l->traces[e->stream] = t;
	return (joining);
}

static void
note_envelope(struct bk_record *r, const struct bk_container_line *e)
{
	if (e->stream == 0)
		return;
	r->min_ms = r->last_ms != 0 ? MIN(r->min_ms, e->ms) : e->ms;
	r->max_ms = MAX(r->max_ms, e->ms);
	r->last_ms = e->ms;
	r->partial_streams &= (uint8_t)~e->stream;
	r->partial_streams |= e->is_partial ? e->stream : 0;
}

void
bk_splitter_await_parts(struct bk_splitter *c)
{
	if (c->log != NULL && c->spec.container)
		c->log->awaits_parts = true;
}

static bool
awaits_part(const struct bk_splitter *c)
{
	return (c->log->awaits_parts && c->log->record.partial_streams != 0);
}

/* Keep the text `e` of the `line` that follows the record, for bk_splitter_text(). */
static void
keep_text(struct bk_splitter *c, struct bk_bytes line,
    const struct bk_container_line *e)
{
	uint64_t number = c->number + c->log->record.lines;
	struct bk_kept_text *k = &c->kept[number % 2];
	bool is_whole =
	    e->stream != 0 && !e->is_partial && line.len < BK_DOCKER_TEXT_MAX;

	k->number = k->text.end = 0;
	if (is_whole && !e->has_extras &&
	    bk_buf_put(&k->text, e->text.data, e->text.len) == 0)
		k->number = number;
}

struct bk_bytes
bk_splitter_text(const struct bk_splitter *c, const struct bk_split_entry *cut)
{
	const struct bk_kept_text *k = &c->kept[cut->number % 2];
	bool is_kept = k->number == cut->number && cut->more_lines == 0;

	return (is_kept ? bk_buf_content(&k->text) : (struct bk_bytes){});
}

bool
bk_splitter_next_wrapped(struct bk_splitter *c, struct bk_split_entry *cut,
    int64_t *line_ms)
{
	struct bk_log_lines *l = c->log;
	struct bk_record *r = &l->record;
	struct bk_bytes line = {0};

	while (
	    r->len == 0 || r->partial_streams != 0 || l->dater->has_records) {
		bool ends, is_full, has_indent, is_flushed = r->is_flushed;
		struct bk_container_line e;
		enum bk_joining joining;

		if (!bk_splitter_line_at(c, r->len, &line) ||
		    line.len > c->spec.max)
			return (r->len > 0 &&
			    ((is_flushed && !awaits_part(c)) || c->eof ||
				line.len > c->spec.max) &&
			    emit_record(c, cut, line_ms));
		e = bk_splitter_unwrap(c, line);
		if (l->awaits_parts)
			keep_text(c, line, &e);
		has_indent = bk_line_is_indented(e.text);
		joining =
		    judge_wrapped(c, &e, r->len + line.len + c->spec.delim_len);
		if (joining == BK_LINE_WAITS)
			return (false);
		is_full =
		    exceeds_span(r, &e) || r->len + line.len > c->spec.max;
		ends = (joining == BK_LINE_STARTS || is_full) && r->len > 0 &&
		    emit_record(c, cut, line_ms);
		add_line(c, line, e.ms);
		r->is_flushed = is_flushed;
		r->last_is_indented = has_indent;
		note_envelope(r, &e);
		l->last_stream = e.stream;
		l->dater->has_envelopes |= e.stream != 0;
		if (ends)
			return (true);
	}
	return (emit_record(c, cut, line_ms));
}

bool
bk_splitter_recall(struct bk_splitter *c, struct bk_bytes text,
    bool begins_line)
{
	struct bk_splitter *old;
	struct bk_line_dater *d;
	struct bk_bytes line;
	int64_t ms;

	if (!c->spec.multiline || (d = c->log->dater)->has_records ||
	    (old = bk_splitter_of_text(c, text, begins_line)) == NULL)
		return (true);
	bk_splitter_note_input(old, bk_buf_len(&old->buf));
	for (size_t at = 0;
	     !d->has_records && bk_splitter_line_at(old, at, &line);
	     at += line.len + c->spec.delim_len)
		d->has_records =
		    starts_record(old, bk_splitter_unwrap(old, line).text, &ms);
	/* A date in the message of an exception must not win the new vote. */
	if (d->has_records && old->log->dater->finder.is_elected) {
		d->finder.place = old->log->dater->finder.place;
		d->finder.latest_ms = d->finder.context.previous_ms;
		d->had_times = true;
	}
	bk_splitter_free(old);
	return (d->has_records);
}

size_t
bk_splitter_withheld(const struct bk_splitter *c)
{
	return (c->log != NULL && !awaits_part(c) ?
		MIN(c->log->record.len, bk_buf_len(&c->buf)) :
		0);
}

int64_t
bk_splitter_idle(struct bk_splitter *c)
{
	struct bk_log_lines *l = c->log;

	if (l != NULL && l->idle_since == 0)
		l->idle_since = bk_clock_now();
	if (l == NULL || l->record.len == 0)
		return (BK_FOREVER);
	return (l->idle_since +
	    MIN(l->record.partial_streams != 0 ? WAIT_MAX : IDLE_MAX,
		WAIT_MAX - l->record.waited));
}

bool
bk_splitter_flush(struct bk_splitter *c)
{
	if (bk_splitter_withheld(c) == 0)
		return (false);
	c->log->record.is_flushed = true;
	return (true);
}
