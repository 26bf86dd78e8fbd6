/* envelope.c - removes the envelopes of CRI and Docker, colour codes, and the CR of
 * CRLF. */
#include "bk-read/match/envelope.h"

#include "base/text/prefix.h"
#include "base/xalloc.h"
#include "client/index/word_escapes.h"
#include "format/json_scan.h"
#include "format/split/container_line.h"

#define DOCKER_START "{\"log\":"

void
envelope_fini(struct envelope *e)
{
	bk_buf_fini(&e->unwrapped);
	bk_buf_fini(&e->without_colours);
	bk_buf_fini(&e->without_crs);
}

/* Checks cheaply for CRI's time, NULs left by a power failure, or Docker's first key. */
static inline bool
may_have_envelope(struct bk_bytes payload)
{
	size_t date_len = strlen("2026-03-09");

	return ((payload.len > date_len && payload.data[date_len] == 'T') ||
	    *payload.data == '\0' || bk_begins_with(payload, DOCKER_START));
}

static inline struct bk_bytes
unwrap(struct envelope *e, struct bk_bytes payload)
{
	struct bk_bytes rest = payload;
	struct bk_container_line line;
	uint8_t *start, *to, stream;

	if (payload.len == 0)
		return (bk_text_bytes(""));
	if (!may_have_envelope(payload))
		return (payload);
	e->times.is_quiet = true;
	line = bk_container_line_locate(take_line(&rest), &e->times);
	if (line.stream == 0)
		return (payload);
	start = to = xbuf_reserve(&e->unwrapped, payload.len);
	for (stream = line.stream;;
	     line = bk_container_line_locate(take_line(&rest), &e->times)) {
		if (line.stream == stream || line.stream == 0) {
			to = line.is_escaped ?
			    to + bk_json_unescape(line.text, to) :
			    mempcpy(to, line.text.data, line.text.len);
			if (!line.is_partial && rest.len > 0)
				*to++ = '\n';
		}
		if (rest.len == 0)
			return ((struct bk_bytes){start, (size_t)(to - start)});
	}
}

/* Returns whether the backslash at `p` is itself escaped, as in \\u001b. */
static bool
is_escaped_backslash(const uint8_t *start, const uint8_t *p)
{
	const uint8_t *first = p;

	while (*p == '\\' && first > start && first[-1] == '\\')
		first--;
	return ((p - first) % 2 == 1);
}

/* `code` is the first colour code of the text. */
static struct bk_bytes
remove_colours(struct bk_bytes text, struct bk_bytes code, struct bk_buf *space)
{
	uint8_t *start, *to;

	start = to = xbuf_reserve(space, text.len);
	for (; code.data != NULL; code = bk_find_colour(text)) {
		size_t len = (size_t)(code.data - text.data) + code.len;

		to = mempcpy(to, text.data,
		    is_escaped_backslash(text.data, code.data) ?
			len :
			len - code.len);
		text = (struct bk_bytes){text.data + len, text.len - len};
	}
	to = mempcpy(to, text.data, text.len);
	return ((struct bk_bytes){start, (size_t)(to - start)});
}

struct bk_bytes
envelope_remove_colours(struct bk_bytes text, struct bk_buf *space)
{
	struct bk_bytes code = bk_find_colour(text);

	return (code.data != NULL ? remove_colours(text, code, space) : text);
}

struct bk_bytes
envelope_remove(struct envelope *e, struct bk_bytes payload)
{
	struct bk_bytes text = unwrap(e, payload);
	struct bk_bytes plain =
	    envelope_remove_colours(text, &e->without_colours);

	e->had_colours = plain.len != text.len;
	return (plain);
}

struct bk_bytes
envelope_remove_crs(struct envelope *e, struct bk_bytes text)
{
	uint8_t *start, *to;

	if (memmem(text.data, text.len, "\r\n", 2) == NULL)
		return (without_cr(text));
	start = to = xbuf_reserve(&e->without_crs, text.len);
	for (size_t i = 0; i < text.len; i++) {
		bool ends_line = i + 1 == text.len || text.data[i + 1] == '\n';

		if (text.data[i] != '\r' || !ends_line)
			*to++ = text.data[i];
	}
	return ((struct bk_bytes){start, (size_t)(to - start)});
}
