/* splitter_impl.h - the state that the parts of a splitter share. */
#ifndef BK_SPLITTER_IMPL_H
#define BK_SPLITTER_IMPL_H

#include "format/split/container_line.h"
#include "format/split/line_dater.h"
#include "format/split/line_shape.h"

#include <string.h>

/* The complete lines at the start of the buffer that wait for their record's end. */
struct bk_record {
	size_t len; /* With all delimiters, or 0 if there is no record. */
	uint32_t lines;
	int64_t time_ms; /* The time in the first line, or 0. */
	/* The range of the envelopes' times, and the last of them, or 0. */
	int64_t min_ms, max_ms, last_ms;
	int64_t waited; /* How long it has waited for input in all. */
	bool is_flushed;
	uint8_t partial_streams; /* The streams whose last line is partial. */
	bool last_is_indented;
	size_t resumes_at; /* Where an interrupted stack trace continues. */
};

#define BK_ROUTINE_WORDS 6
/* The other stream of a container may interrupt a stack trace for this many lines. */
#define BK_INTERRUPTION_LINES_MAX 32

/* What the last line that was not empty was; see splitter_traces.c. */
enum bk_last_line {
	BK_LAST_OTHER, /* It is an entry of its own. */
	BK_LAST_TITLE, /* A trace may follow it, as it may follow a dated line. */
	BK_LAST_FRAME,
	BK_LAST_IN_TRACE,
	BK_LAST_UNDECIDED, /* The input has paused before a frame could follow. */
};

/* The state of splitter_traces.c. */
struct bk_traces {
	/* The position of the next line. */
	struct bk_trace_position {
		uint8_t last; /* An enum bk_last_line. */
		/* The enum bk_line_header of the previous line. */
		uint8_t header;
		/* How many of the next lines are known to lead to a frame, and known not to. */
		uint8_t leading, stray;
		/* How many more lines may join the trace without a frame. */
		uint8_t tail;
		/* True between the head of a trace and its first frame. */
		bool has_head;
		/* True between Python's "Traceback" line and the exception after its frames. */
		bool awaits_exception;
		/* True if a JSON object has started a record since the last dated line. */
		bool follows_object;
	} at;
	/* The first words of the lines that were entries of their own, such as requests. */
	struct bk_routine_word {
		uint64_t word;
		uint8_t count;
	} routine[BK_ROUTINE_WORDS];
};

/* The state for spec.line_time and spec.multiline. */
struct bk_log_lines {
	struct bk_line_dater *dater, own_dater;
	struct bk_time_context envelopes; /* This only saves work. */
	/* This is NULL if lines are never joined. */
	bool (*next_record)(struct bk_splitter *c, struct bk_split_entry *cut,
	    int64_t *line_ms);
	struct bk_record record;
	/* The index is a container's stream, or 0 for the lines without an envelope. */
	struct bk_traces traces[BK_CONTAINER_STDERR + 1];
	uint8_t last_stream; /* The stream of the previous line. */
	/* The bytes at the end of the buffer that have not voted. */
	size_t unvoted;
	/* No delimiter ends within this many bytes at the end of the input so far. */
	size_t undelimited;
	/* The monotonic start of the wait for input, or 0. */
	int64_t idle_since;
	int64_t usual_ms;   /* The latest time that was not an outlier. */
	int64_t outlier_ms; /* The previous time if it was an outlier, or 0. */
	bool is_unsorted;   /* True once the times have stepped back. */
	bool has_no_later_time; /* True if the buffer has no further time. */
	bool regex_failed;
	bool awaits_parts; /* See splitter_parts.h. */
};

/* The decoded text of the container's line with this number; see bk_splitter_text(). */
struct bk_kept_text {
	uint64_t number;
	struct bk_buf text;
};

struct bk_splitter {
	struct bk_framing_spec spec;
	struct bk_buf buf;
	/* Bytes at the start of `buf` that were already searched for a
	 * delimiter. */
	size_t scanned;
	uint64_t number; /* Number of the current entry, starting at 1. */
	/* True if part of the current entry was already returned, as happens
	 * when an oversized entry is split. */
	bool begun;
	bool eof;
	bool short_read; /* True if the last read left space unused. */
	/* With BK_FRAME_WHOLE, true once the only entry has been returned. */
	bool done;
	struct bk_log_lines *log; /* NULL unless the options need it. */
	/* A line is returned only after the next one is parsed. The index is `number` modulo 2. */
	struct bk_kept_text kept[2];
};

/* Get the line that begins at the offset `at` of the buffer. Return false if it is
 * not complete. At the end of the input, a line needs no delimiter. */
static inline bool
bk_splitter_line_at(const struct bk_splitter *c, size_t at,
    struct bk_bytes *line)
{
	size_t len = bk_buf_len(&c->buf);
	const uint8_t *end;

	if (at >= len || c->spec.how != BK_FRAME_DELIM)
		return (false);
	line->data = bk_buf_head(&c->buf) + at;
	if (len - at <= c->log->undelimited)
		end = NULL;
	else if (c->spec.delim_len == 1)
		end = memchr(line->data, c->spec.delim[0], len - at);
	else
		end = memmem(line->data, len - at, c->spec.delim,
		    c->spec.delim_len);
	line->len = end != NULL ? (size_t)(end - line->data) : len - at;
	return (end != NULL || c->eof);
}

/* Take a line out of its envelope, if spec.container allows one. */
static inline struct bk_container_line
bk_splitter_unwrap(struct bk_splitter *c, struct bk_bytes line)
{
	return (c->spec.container ?
		bk_container_line_parse(line, &c->log->envelopes) :
		(struct bk_container_line){.text = line});
}

/* stdio_frame.c */

/* Return a new splitter that has the framing of `c`, prints no warnings about times, and holds
 * `text`. The first line is dropped unless `begins_line`. The lines have not voted on a time
 * format. Return NULL when out of memory. */
struct bk_splitter *bk_splitter_of_text(const struct bk_splitter *c,
    struct bk_bytes text, bool begins_line);

/* splitter_records.c */

/* Get the next record, and the time in its first line. If that fails and no record
 * is withheld, the next line belongs to none. */
bool bk_splitter_next_record(struct bk_splitter *c, struct bk_split_entry *cut,
    int64_t *line_ms);
/* Like bk_splitter_next_record(), with bk_framing_joins_traces(). */
bool bk_splitter_next_trace(struct bk_splitter *c, struct bk_split_entry *cut,
    int64_t *line_ms);
/* Like bk_splitter_next_record(), with spec.container. */
bool bk_splitter_next_wrapped(struct bk_splitter *c, struct bk_split_entry *cut,
    int64_t *line_ms);
/* Warn if the first line in the buffer needs --container. */
void bk_splitter_suggest_container(struct bk_splitter *c);

/* splitter_traces.c */

enum bk_joining { BK_LINE_STARTS, BK_LINE_JOINS, BK_LINE_WAITS };

static inline void
bk_traces_note_dated(struct bk_traces *t, struct bk_bytes line)
{
	t->at = (struct bk_trace_position){.last = BK_LAST_TITLE,
	    .header = (uint8_t)bk_line_header(line)};
}

/* Note that a line of the stream `other` lies before the next line of the stream `t`, whose
 * last trace has therefore ended. */
static inline void
bk_traces_follow(struct bk_traces *t, const struct bk_traces *other)
{
	t->at = (struct bk_trace_position){.last = other->at.last,
	    .stray = t->at.stray,
	    .follows_object = t->at.follows_object};
}

/* Return whether the line is a JSON object, or the first part of a long one. */
bool bk_traces_is_object(const struct bk_container_line *e);

/* Decide whether the undated line `e` starts a record or joins the current one, and update the
 * state `t` of its stream. The line lies at the offset `at`, and the following one at `next`.
 * After BK_LINE_WAITS, repeat the call when more input has arrived or the record is flushed.
 * The line at the offset 0 never waits. The call may overwrite an unescaped e->text. */
enum bk_joining bk_splitter_judge(struct bk_splitter *c, struct bk_traces *t,
    const struct bk_container_line *e, size_t at, size_t next);

/* splitter_times.c */

/* Note that `len` more bytes, or the end of the input, have arrived. */
void bk_splitter_note_input(struct bk_splitter *c, size_t len);
/* Return the time `ms`, which the finder has just returned. If it steps back in a repeated
 * hour, the lines from the offset `at` may change it. */
int64_t bk_splitter_review_step(struct bk_splitter *c, size_t at, int64_t ms);
/* Return the time in an entry that is not a record, or 0. */
int64_t bk_splitter_find_time(struct bk_splitter *c, struct bk_bytes entry);
/* Report once that a time needs an unknown TZ. Return false if the input must stop. */
bool bk_splitter_tolerates_zone(const struct bk_splitter *c);
/* Return the time for the entry that was just consumed. */
struct bk_entry_time bk_splitter_date(struct bk_splitter *c, int64_t line_ms);

#endif
