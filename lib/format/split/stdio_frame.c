/*
 * stdio_frame.c - splits a byte stream into entries, and frames entries for
 * output.
 */
#include "format/split/stdio_frame.h"

#include "format/format.h"
#include "format/split/splitter_impl.h"
#include "format/time/time_zones.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* Bytes to read at once: twice the default capacity of a pipe. */
#define READ_SIZE 131072
#define LENGTH_SIZE 4

int
bk_delim_parse(const char *text, char out[BK_DELIM_MAX], size_t *len)
{
	size_t n = 0;
	int byte;

	while (*text != '\0') {
		if (n == BK_DELIM_MAX)
			return (-1);
		byte = (unsigned char)*text++;
		if (byte == '\\' && (byte = bk_escape_parse(&text)) == -1)
			return (-1);
		out[n++] = (char)byte;
	}
	*len = n;
	return (n > 0 ? 0 : -1);
}

int
bk_frame_put(const struct bk_framing_spec *spec, struct bk_bytes payload,
    bool ended, struct bk_buf *out)
{
	size_t head = spec->how == BK_FRAME_LENGTH ? sizeof(uint32_t) : 0;
	size_t tail =
	    spec->how == BK_FRAME_DELIM && ended ? spec->delim_len : 0;
	uint8_t *p;

	if (spec->escapes)
		return (bk_put_terminal_line(out, payload));
	if ((p = bk_buf_reserve(out, head + payload.len + tail)) == NULL)
		return (-1);
	if (head > 0)
		bk_be32_put(p, (uint32_t)payload.len);
	if (payload.len > 0)
		memcpy(p + head, payload.data, payload.len);
	p += head + payload.len;
	if (tail == 1)
		*p = (uint8_t)spec->delim[0];
	else if (tail > 1)
		memcpy(p, spec->delim, tail);
	out->end += head + payload.len + tail;
	return (0);
}

struct bk_splitter *
bk_splitter_new(const struct bk_framing_spec *spec)
{
	struct bk_splitter *c = calloc(1, sizeof(*c));

	if (c == NULL)
		return (NULL);
	c->spec = *spec;
	c->number = 1;
	if (!spec->line_time && !spec->multiline)
		return (c);
	if ((c->log = calloc(1, sizeof(*c->log))) == NULL) {
		free(c);
		return (NULL);
	}
	if (spec->container)
		c->log->next_record = bk_splitter_next_wrapped;
	else if (bk_framing_joins_traces(spec))
		c->log->next_record = bk_splitter_next_trace;
	else if (spec->multiline)
		c->log->next_record = bk_splitter_next_record;
	bk_splitter_use_dater(c, &c->log->own_dater);
	return (c);
}

struct bk_splitter *
bk_splitter_of_text(const struct bk_splitter *c, struct bk_bytes text,
    bool begins_line)
{
	struct bk_splitter *old = bk_splitter_new(&c->spec);
	struct bk_bytes line;

	if (old == NULL || bk_buf_put(&old->buf, text.data, text.len) != 0) {
		bk_splitter_free(old);
		return (NULL);
	}
	old->log->dater->finder.context.is_quiet = true;
	if (!begins_line && bk_splitter_line_at(old, 0, &line))
		old->buf.start += line.len + c->spec.delim_len;
	return (old);
}

void
bk_splitter_free(struct bk_splitter *c)
{
	if (c == NULL)
		return;
	bk_buf_fini(&c->buf);
	bk_buf_fini(&c->kept[0].text);
	bk_buf_fini(&c->kept[1].text);
	free(c->log);
	free(c);
}

uint8_t *
bk_splitter_reserve(struct bk_splitter *c, size_t *len)
{
	if (bk_buf_len(&c->buf) == 0)
		c->buf.start = c->buf.end = 0;
	*len = READ_SIZE;
	if (c->spec.how == BK_FRAME_RAW && c->spec.chunk > READ_SIZE)
		*len = c->spec.chunk;
	return (bk_buf_reserve(&c->buf, *len));
}

void
bk_splitter_commit(struct bk_splitter *c, size_t len)
{
	bk_buf_commit(&c->buf, len);
	c->short_read = len < READ_SIZE;
	if (c->log != NULL)
		bk_splitter_note_input(c, len);
	if (c->spec.multiline && c->number == 1)
		bk_splitter_suggest_container(c);
}

void
bk_splitter_eof(struct bk_splitter *c)
{
	c->eof = true;
	if (c->log != NULL)
		bk_splitter_note_input(c, 0);
}

/* Return the next entry in *cut and consume it from the buffer. The entry
 * consists of a length prefix of `head` bytes, a payload of `len` bytes and a
 * delimiter of `tail` bytes. cut->payload points into the buffer and stays
 * valid, because consuming input does not move the data. */
static enum bk_status
emit_entry(struct bk_splitter *c, struct bk_split_entry *cut, size_t head,
    size_t len, size_t tail, bool ended)
{
	cut->payload.data = len > 0 ? bk_buf_head(&c->buf) + head : NULL;
	cut->payload.len = len;
	cut->number = c->number;
	cut->ended = ended;
	cut->more_lines = 0;
	cut->time = (struct bk_entry_time){0};
	c->buf.start += head + len + tail;
	c->scanned = 0;
	c->begun = !ended;
	if (ended)
		c->number++;
	return (BK_OK);
}

/* Return whether an entry of `len` bytes must be skipped because it is
 * empty. */
static bool
is_skipped(const struct bk_splitter *c, size_t len)
{
	return (c->spec.skip_empty && len == 0 && !c->begun);
}

/* Handle an entry that exceeds the size limit. If spec.split is set, return its
 * first spec.max bytes as a separate entry. Otherwise return BK_ETOOBIG. */
static enum bk_status
too_big(struct bk_splitter *c, struct bk_split_entry *cut)
{
	if (c->spec.split)
		return (emit_entry(c, cut, 0, c->spec.max, 0, false));
	cut->number = c->number;
	return (BK_ETOOBIG);
}

/* Return a pointer to the next delimiter in the buffer. If there is none,
 * return NULL and record how much was searched, so that the next call does not
 * search it again. */
static const uint8_t *
find_delim(struct bk_splitter *c)
{
	size_t len = bk_buf_len(&c->buf), n = c->spec.delim_len;
	const uint8_t *head, *found;

	if (len < n)
		return (NULL);
	head = bk_buf_head(&c->buf);
	if (n == 1)
		found = memchr(head + c->scanned, c->spec.delim[0],
		    len - c->scanned);
	else
		found = memmem(head + c->scanned, len - c->scanned,
		    c->spec.delim, n);
	if (found == NULL)
		c->scanned = len - n + 1;
	return (found);
}

static enum bk_status
next_delim(struct bk_splitter *c, struct bk_split_entry *cut)
{
	const struct bk_framing_spec *s = &c->spec;
	const uint8_t *end;
	size_t len;

	for (;;) {
		end = find_delim(c);
		len = bk_buf_len(&c->buf);
		if (end != NULL)
			len = (size_t)(end - bk_buf_head(&c->buf));
		/* Check the entry against the size limit. If no delimiter was
		 * found yet, the last delim_len - 1 bytes may turn out to be
		 * the start of one, so allow that many extra bytes. */
		if (len >
		    s->max + (end != NULL || c->eof ? 0 : s->delim_len - 1))
			return (too_big(c, cut));
		if (end == NULL)
			break;
		if (!is_skipped(c, len) || s->multiline)
			return (emit_entry(c, cut, 0, len, s->delim_len, true));
		(void)emit_entry(c, cut, 0, len, s->delim_len, true);
	}
	if (!c->eof || len == 0)
		return (BK_ENOENTRY);
	return (emit_entry(c, cut, 0, len, 0, false));
}

static enum bk_status
next_length(struct bk_splitter *c, struct bk_split_entry *cut)
{
	size_t have, len;

	for (;;) {
		have = bk_buf_len(&c->buf);
		cut->number = c->number;
		if (have < LENGTH_SIZE)
			return (have > 0 && c->eof ? BK_EPROTO : BK_ENOENTRY);
		len = bk_be32_get(bk_buf_head(&c->buf));
		if (len > c->spec.max)
			return (BK_ETOOBIG);
		if (have - LENGTH_SIZE < len)
			return (c->eof ? BK_EPROTO : BK_ENOENTRY);
		if (!is_skipped(c, len))
			return (emit_entry(c, cut, LENGTH_SIZE, len, 0, true));
		(void)emit_entry(c, cut, LENGTH_SIZE, len, 0, true);
	}
}

static enum bk_status
next_whole(struct bk_splitter *c, struct bk_split_entry *cut)
{
	size_t len = bk_buf_len(&c->buf);

	if (len > c->spec.max)
		return (too_big(c, cut));
	if (!c->eof || c->done || is_skipped(c, len) || (c->begun && len == 0))
		return (BK_ENOENTRY);
	c->done = true;
	return (emit_entry(c, cut, 0, len, 0, true));
}

static enum bk_status
next_raw(struct bk_splitter *c, struct bk_split_entry *cut)
{
	size_t len = bk_buf_len(&c->buf);

	if (len == 0)
		return (BK_ENOENTRY);
	if (len > c->spec.chunk)
		len = c->spec.chunk;
	return (emit_entry(c, cut, 0, len, 0, true));
}

static enum bk_status
next_entry(struct bk_splitter *c, struct bk_split_entry *cut)
{
	switch (c->spec.how) {
	case BK_FRAME_DELIM:
		return (next_delim(c, cut));
	case BK_FRAME_LENGTH:
		return (next_length(c, cut));
	case BK_FRAME_WHOLE:
		return (next_whole(c, cut));
	case BK_FRAME_RAW:
		return (next_raw(c, cut));
	}
	return (BK_EINVAL);
}

/* Like next_entry(), with records and times. */
static enum bk_status
next_log_entry(struct bk_splitter *c, struct bk_split_entry *cut)
{
	bool begun = c->begun;
	enum bk_status status;
	int64_t line_ms = 0;

	do {
		if (c->log->next_record != NULL && !begun &&
		    c->log->next_record(c, cut, &line_ms))
			continue;
		if (c->log->record.len > 0)
			return (BK_ENOENTRY);
		if ((status = next_entry(c, cut)) != BK_OK)
			return (status);
		if (c->spec.line_time && !begun)
			line_ms = bk_splitter_find_time(c, cut->payload);
	} while (!begun && is_skipped(c, cut->payload.len));
	cut->time = c->spec.line_time ? bk_splitter_date(c, line_ms) :
					(struct bk_entry_time){0};
	if (bk_local_zone_is_missing() && !bk_splitter_tolerates_zone(c))
		return (BK_EINVAL);
	return (BK_OK);
}

enum bk_status
bk_splitter_next(struct bk_splitter *c, struct bk_split_entry *cut)
{
	enum bk_status status =
	    c->log != NULL ? next_log_entry(c, cut) : next_entry(c, cut);

	if (status == BK_ENOENTRY && c->short_read && c->spec.frees_buffer) {
		c->short_read = false;
		bk_buf_shrink(&c->buf);
	}
	return (status);
}

size_t
bk_splitter_peek(const struct bk_splitter *c, struct bk_bytes *lines,
    size_t max)
{
	const struct bk_framing_spec *s = &c->spec;
	const uint8_t *at = bk_buf_head(&c->buf), *end;
	size_t left = bk_buf_len(&c->buf), n = 0;

	if (s->how != BK_FRAME_DELIM || s->delim_len != 1 || c->begun ||
	    c->log != NULL)
		return (0);
	while (n < max && left > 0 &&
	    (end = memchr(at, s->delim[0], left)) != NULL) {
		size_t len = (size_t)(end - at);

		if (len > s->max || is_skipped(c, len))
			break;
		lines[n++] = (struct bk_bytes){at, len};
		at = end + 1;
		left -= len + 1;
	}
	return (n);
}

/* Consuming input does not change the buffer's bytes, so a copy of the state undoes it. */
void
bk_splitter_offer(struct bk_splitter *c,
    size_t (*take)(void *arg, struct bk_split_entry *cuts, size_t n), void *arg)
{
	struct bk_line_dater dater = *c->log->dater;
	struct bk_split_entry cuts[BK_OFFER_MAX];
	struct bk_log_lines log = *c->log;
	struct bk_splitter before = *c;
	size_t n = 0, taken = 0;
	bool ended = true;

	/* The copy would not undo a change of the kept texts. */
	assert(!c->log->awaits_parts);
	while (n < BK_OFFER_MAX && next_log_entry(c, &cuts[n]) == BK_OK &&
	    (ended = cuts[n].ended))
		n++;
	if (n > 0)
		taken = take(arg, cuts, n);
	if (taken == n && ended)
		return;
	log.regex_failed = c->log->regex_failed;
	dater.has_long_record = c->log->dater->has_long_record;
	*c = before;
	*c->log = log;
	*c->log->dater = dater;
	while (taken-- > 0)
		(void)next_log_entry(c, cuts);
}

void
bk_splitter_skip(struct bk_splitter *c, size_t n, size_t bytes)
{
	c->buf.start += bytes + n;
	c->scanned = 0;
	c->number += n;
}

struct bk_bytes
bk_splitter_rest(const struct bk_splitter *c)
{
	struct bk_bytes rest = {NULL, bk_buf_len(&c->buf)};

	if (rest.len > 0)
		rest.data = bk_buf_head(&c->buf);
	return (rest);
}

size_t
bk_splitter_needs(const struct bk_splitter *c)
{
	size_t have = bk_buf_len(&c->buf);

	if (c->eof || (have == bk_splitter_withheld(c) && !c->begun))
		return (0);
	switch (c->spec.how) {
	case BK_FRAME_DELIM:
		return (1);
	case BK_FRAME_LENGTH:
		if (have < LENGTH_SIZE)
			return (LENGTH_SIZE - have);
		return (LENGTH_SIZE + bk_be32_get(bk_buf_head(&c->buf)) - have);
	case BK_FRAME_WHOLE:
		return (READ_SIZE);
	case BK_FRAME_RAW:
		return (0);
	}
	return (0);
}
