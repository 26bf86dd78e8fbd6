/*
 * splitter_records.c - joins lines into records for --multiline.
 *
 * A record stays in the buffer until the next one starts, so it is a contiguous range
 * of the input, and bk_splitter_rest() includes it.
 */
#include "format/split/splitter_impl.h"

#include "base/log/log.h"
#include "format/split/regex.h"
#include "loop/core/loop.h"

#include <sys/param.h>

#define IDLE_MAX BK_SECOND
/* Lines that keep trickling in do not withhold their record for longer than this. */
#define WAIT_MAX (5 * BK_SECOND)

static bool
starts_record(struct bk_splitter *c, struct bk_bytes line, int64_t *line_ms)
{
	struct bk_log_lines *l = c->log;
	struct bk_regex *regex = c->spec.record_start;
	struct bk_bytes match;
	int result;

	if (regex == NULL)
		return ((*line_ms = bk_time_finder_get(&l->dater->finder,
			     line)) != 0 ||
		    (c->spec.time_format == NULL &&
			bk_time_leads_line(line, &l->other_formats)));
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

/* Return whether the line continues a record that has already been returned. */
static bool
is_late(const struct bk_splitter *c, struct bk_bytes line)
{
	return (c->log->dater->has_records && line.len > 0 &&
	    (*line.data == ' ' || *line.data == '\t'));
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
	c->log->dater->has_records = true;
	*r = (struct bk_record){0};
	return (true);
}

bool
bk_splitter_next_record(struct bk_splitter *c, struct bk_split_entry *cut,
    int64_t *line_ms)
{
	struct bk_record *r = &c->log->record;
	struct bk_bytes line = {0};

	while (
	    bk_splitter_line_at(c, r->len, &line) && line.len <= c->spec.max) {
		int64_t ms;
		bool starts = starts_record(c, line, &ms);

		if (r->len == 0 && !starts && !is_late(c, line))
			return (false);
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

size_t
bk_splitter_withheld(const struct bk_splitter *c)
{
	return (
	    c->log != NULL ? MIN(c->log->record.len, bk_buf_len(&c->buf)) : 0);
}

int64_t
bk_splitter_idle(struct bk_splitter *c)
{
	struct bk_log_lines *l = c->log;

	if (l != NULL && l->idle_since == 0)
		l->idle_since = bk_clock_now();
	if (l == NULL || l->record.len == 0)
		return (BK_FOREVER);
	return (l->idle_since + MIN(IDLE_MAX, WAIT_MAX - l->record.waited));
}

bool
bk_splitter_flush(struct bk_splitter *c)
{
	if (bk_splitter_withheld(c) == 0)
		return (false);
	c->log->record.is_flushed = true;
	return (true);
}
