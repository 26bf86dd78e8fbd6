/*
 * splitter_traces.c - decides whether an undated line continues a record, when joining is
 * implied rather than requested with --multiline. It does so only as part of a stack trace.
 *
 * A trace consists of frames, the lines that lead to a frame, and the exception that Python
 * prints after its frames. line_shape.h recognizes a frame, and the head with which a trace
 * begins. The record waits until it is known whether a line leads to a frame. A JSON object
 * belongs to a trace only between the head and a frame. Each stream of a container has its own
 * traces.
 */
#include "base/text/prefix.h"
#include "format/split/line_shape.h"
#include "format/split/splitter_impl.h"

#include <assert.h>

/* The most lines of an exception's message before a frame, and after Python's frames. */
#define MESSAGE_MAX 100
#define TAIL_MAX 11
/* A word is routine once it has begun this many undated entries. */
#define ROUTINE_MIN 2
/* After Python's frames, a series of this many lines with one first word is not a message. */
#define SERIES_MIN 7

/* The line that is being judged. */
struct subject {
	struct bk_traces *traces;
	size_t at, next; /* The offsets of this line and the following one. */
	enum bk_line_shape shape;
	uint64_t word;
	uint8_t stream;
	bool is_partial;
};

/* What the search for the next frame has found. */
struct outlook {
	enum { FRAME, NO_FRAME, PAUSE } end;
	uint8_t lines; /* The lines before that end. */
	/* How many of those lines begin with the same word as the first. */
	uint8_t series;
	bool is_chained; /* True if the frame is a BK_LINE_CHAIN. */
};

static void
count_down(uint8_t *lines)
{
	if (*lines > 0)
		--*lines;
}

/* Count the first word of an entry. A new word replaces the rarest. */
static void
learn_word(struct bk_traces *t, uint64_t word)
{
	struct bk_routine_word *slot = t->routine;

	for (size_t i = 1; i < BK_ROUTINE_WORDS && slot->word != word; i++)
		if (t->routine[i].word == word ||
		    t->routine[i].count < slot->count)
			slot = &t->routine[i];
	if (slot->word != word)
		*slot = (struct bk_routine_word){.word = word};
	if (slot->count < UINT8_MAX)
		slot->count++;
}

/* Return whether a line looks like an ordinary entry, such as a request, and not like a part
 * of a trace. */
static bool
is_routine(const struct bk_traces *t, enum bk_line_shape shape, uint64_t word)
{
	for (size_t i = 0; i < BK_ROUTINE_WORDS && shape == BK_LINE_TEXT; i++)
		if (t->routine[i].word == word)
			return (t->routine[i].count >= ROUTINE_MIN);
	return (shape == BK_LINE_EVENT || shape == BK_LINE_ERROR ||
	    shape == BK_LINE_OBJECT);
}

static bool
is_head(enum bk_line_shape shape)
{
	return (shape == BK_LINE_HEAD || shape == BK_LINE_SURE_HEAD ||
	    shape == BK_LINE_EXCEPTION || shape == BK_LINE_PANIC);
}

static bool
is_frame(enum bk_line_shape shape)
{
	return (shape == BK_LINE_FRAME || shape == BK_LINE_PYTHON_FRAME ||
	    shape == BK_LINE_CHAIN);
}

static enum bk_line_shape
shape_of(const struct bk_container_line *e)
{
	return (e->is_partial && bk_begins_with(e->text, "{\"") ?
		BK_LINE_OBJECT :
		bk_line_shape(e->text));
}

bool
bk_traces_is_object(const struct bk_container_line *e)
{
	return (bk_begins_with(e->text, "{") && shape_of(e) == BK_LINE_OBJECT);
}

static bool
has_json_lines(const struct bk_splitter *c, const struct bk_traces *t)
{
	return (t->at.follows_object ||
	    bk_time_finder_reads_json(&c->log->dater->finder));
}

/* Return whether the open record is one line of text that may end with the head of a trace,
 * such as a time followed by "Error: bad response". */
static bool
has_head_in_title(const struct bk_splitter *c, const struct bk_traces *t)
{
	if (t->at.last != BK_LAST_TITLE || has_json_lines(c, t))
		return (false);

	struct bk_bytes title = {bk_buf_head(&c->buf), c->log->record.len};

	return (bk_contains(title, "Error") || bk_contains(title, "Exception"));
}

/* Search for the frame to which a line leads. The message after a head may quote routine lines,
 * but a head that follows those belongs to another trace. Among JSON lines, it may quote only one
 * object. If there is no head yet, `allows_head` applies only to the next line. */
static struct outlook
find_frame(struct bk_splitter *c, const struct subject *s, bool has_head,
    bool allows_head)
{
	struct bk_time_finder finder = c->log->dater->finder;
	struct outlook o = {NO_FRAME, 1, 1, false};
	size_t at = s->next, limit = at + c->spec.max, interruptions = 0;
	bool has_object = s->shape == BK_LINE_OBJECT,
	     is_partial = s->is_partial;
	struct bk_bytes line = {0};
	int64_t ms;

	finder.context.is_quiet = true;
	for (; o.lines <= MESSAGE_MAX && at < limit &&
	     interruptions <= BK_INTERRUPTION_LINES_MAX;
	     at += line.len + c->spec.delim_len) {
		bool is_complete = bk_splitter_line_at(c, at, &line);
		bool is_continued = is_partial;
		struct bk_container_line e;
		enum bk_line_shape shape;
		uint64_t word;

		if (!is_complete && line.len <= c->spec.max)
			o.end = PAUSE;
		if (!is_complete || line.len > c->spec.max)
			break;
		e = bk_splitter_unwrap(c, line);
		if (e.stream != s->stream) {
			interruptions++;
			continue;
		}
		is_partial = e.is_partial;
		if (is_continued)
			continue;
		if (bk_time_finder_read(&finder, e.text, &ms))
			break;
		shape = shape_of(&e);
		word = bk_line_first_word(e.text);
		o.is_chained = shape == BK_LINE_CHAIN;
		if (is_frame(shape))
			o.end = FRAME;
		if (is_frame(shape) || (is_head(shape) && !allows_head) ||
		    (shape == BK_LINE_OBJECT && has_object &&
			has_json_lines(c, s->traces)))
			break;
		has_object |= shape == BK_LINE_OBJECT;
		has_head |= is_head(shape);
		if (!has_head)
			allows_head = false;
		if (is_routine(s->traces, shape, word)) {
			allows_head = false;
			if (!has_head)
				break;
		}
		if (word == s->word)
			o.series++;
		o.lines++;
	}
	return (o);
}

static enum bk_joining
begin_entry(struct bk_traces *t, enum bk_line_shape shape, uint64_t word)
{
	bool is_title = shape == BK_LINE_OBJECT || shape == BK_LINE_ERROR;

	if (shape == BK_LINE_TEXT)
		learn_word(t, word);
	t->at = (struct bk_trace_position){.last = is_title ? BK_LAST_TITLE :
							      BK_LAST_OTHER,
	    .stray = t->at.stray,
	    .follows_object = t->at.follows_object || shape == BK_LINE_OBJECT};
	return (BK_LINE_STARTS);
}

/* Account for a line of a trace. The trace starts a record if the last line is unrelated. */
static enum bk_joining
extend_trace(struct bk_trace_position *p, enum bk_line_shape shape)
{
	bool starts = p->last == BK_LAST_OTHER ||
	    (p->last == BK_LAST_UNDECIDED && is_head(shape) && !p->has_head);

	p->last = BK_LAST_IN_TRACE;
	p->has_head |= is_head(shape);
	count_down(&p->tail);
	if (shape == BK_LINE_PANIC)
		p->tail = 1;
	return (starts ? BK_LINE_STARTS : BK_LINE_JOINS);
}

/* Judge a line that is neither empty nor a frame. */
static enum bk_joining
judge_text(struct bk_splitter *c, const struct subject *s, struct bk_bytes line)
{
	enum bk_line_shape shape = s->shape;
	struct bk_traces *t = s->traces;
	struct bk_trace_position *p = &t->at;
	bool has_head = p->has_head || is_head(shape);
	bool is_usual = is_routine(t, shape, s->word);
	/* After Python's frames, only a chained exception shows that a routine line is quoted. */
	bool needs_chain = is_usual && !has_head && p->tail > 0;
	bool may_quote = has_head || needs_chain;
	bool is_java_message =
	    p->header == BK_HEADER_JAVA && bk_line_names_level(line);
	bool follows_start =
	    p->last == BK_LAST_TITLE || p->last == BK_LAST_FRAME;
	bool needs_no_frame = shape == BK_LINE_PANIC ||
	    (shape == BK_LINE_SURE_HEAD && follows_start) ||
	    (shape == BK_LINE_END && p->last != BK_LAST_OTHER &&
		p->last != BK_LAST_TITLE);
	struct outlook o = {.end = NO_FRAME};

	if (p->leading > 0)
		return (extend_trace(p, shape));
	if (is_head(shape) || is_java_message ||
	    (p->stray == 0 && (may_quote || !is_usual))) {
		o = find_frame(c, s, may_quote,
		    is_java_message || (has_head && !is_usual));
		if (o.end == PAUSE && s->at > 0 && !c->eof &&
		    !c->log->record.is_flushed)
			return (BK_LINE_WAITS);
		if (needs_chain && !o.is_chained)
			o.end = NO_FRAME;
		p->leading = o.end == FRAME ? o.lines : 0;
		p->stray = o.end == NO_FRAME && !may_quote ? o.lines : 0;
	}
	if (o.series >= SERIES_MIN && p->tail < TAIL_MAX)
		p->tail = 0;
	if (o.end == FRAME || needs_no_frame || (p->tail > 0 && !is_usual)) {
		enum bk_joining joining = extend_trace(p, shape);

		p->has_head &= o.end != NO_FRAME;
		return (joining);
	}
	if (o.end != PAUSE || is_usual)
		return (begin_entry(t, shape, s->word));
	*p = (struct bk_trace_position){.last = BK_LAST_UNDECIDED,
	    .has_head = has_head,
	    .follows_object = p->follows_object};
	return (BK_LINE_STARTS);
}

enum bk_joining
bk_splitter_judge(struct bk_splitter *c, struct bk_traces *t,
    const struct bk_container_line *e, size_t at, size_t next)
{
	struct bk_trace_position *p = &t->at;
	struct bk_bytes line = e->text;
	enum bk_line_shape shape = shape_of(e);
	bool begins_python;
	enum bk_joining joining = BK_LINE_JOINS;
	bool is_exception = p->awaits_exception && p->tail == TAIL_MAX &&
	    !is_frame(shape) && shape != BK_LINE_EMPTY;

	if (p->header == BK_HEADER_GIN && !is_frame(shape))
		shape = BK_LINE_HEAD;
	if (shape == BK_LINE_EXCEPTION)
		shape = p->tail > 0 ? BK_LINE_HEAD : BK_LINE_SURE_HEAD;
	/* Python's exception ends a trace instead of beginning one. */
	if (shape == BK_LINE_HEAD && p->tail == TAIL_MAX)
		shape = BK_LINE_TEXT;
	if (is_exception && bk_line_names_class(line))
		shape = BK_LINE_END;
	begins_python =
	    shape == BK_LINE_SURE_HEAD && bk_begins_with(line, "Traceback");
	/* A head in a dated line is only a guess, so the message may quote only one object, as it
	 * may among JSON lines. */
	if (shape == BK_LINE_OBJECT && has_head_in_title(c, t))
		p->has_head = p->follows_object = true;
	if (is_frame(shape)) {
		p->last = BK_LAST_FRAME;
		p->leading = p->stray = 0;
		p->has_head = false;
		if (shape == BK_LINE_PYTHON_FRAME)
			p->tail = TAIL_MAX;
	} else if (shape == BK_LINE_OBJECT && !p->has_head) {
		joining = begin_entry(t, shape, 0);
	} else if (shape != BK_LINE_EMPTY) {
		struct subject s = {t, at, next, shape,
		    bk_line_first_word(line), e->stream, e->is_partial};

		if ((joining = judge_text(c, &s, line)) == BK_LINE_WAITS)
			return (joining);
	}
	p->awaits_exception =
	    (p->awaits_exception && !is_exception) || begins_python;
	p->header = BK_HEADER_NONE;
	count_down(&p->leading);
	count_down(&p->stray);
	return (joining);
}

void
bk_splitter_resume(struct bk_splitter *c, struct bk_bytes text,
    bool begins_line)
{
	struct bk_splitter *old = bk_splitter_of_text(c, text, begins_line);
	struct bk_time_finder *finder;
	bool is_partial[BK_CONTAINER_STDERR + 1] = {};
	struct bk_bytes line;
	int64_t ms;

	assert(bk_framing_joins_traces(&c->spec));
	if (old == NULL)
		return;
	finder = &old->log->dater->finder;
	*finder = c->log->dater->finder;
	finder->context.is_quiet = true;
	old->eof = true;
	for (size_t at = 0, next; bk_splitter_line_at(old, at, &line);
	     at = next) {
		struct bk_container_line e = bk_splitter_unwrap(old, line);
		struct bk_traces *t = &old->log->traces[e.stream];
		bool is_continued = is_partial[e.stream];

		next = at + line.len + c->spec.delim_len;
		is_partial[e.stream] = e.is_partial;
		if (!is_continued && e.stream != c->log->last_stream)
			bk_traces_follow(t,
			    &old->log->traces[c->log->last_stream]);
		c->log->last_stream = e.stream;
		if (is_continued)
			continue;
		if (bk_time_finder_read(finder, e.text, &ms))
			bk_traces_note_dated(t, e.text);
		else
			(void)bk_splitter_judge(old, t, &e, at, next);
	}
	memcpy(c->log->traces, old->log->traces, sizeof(c->log->traces));
	bk_splitter_free(old);
}
