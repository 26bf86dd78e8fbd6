/* envelope.h - recovers the text that a program wrote from the way in which it was logged. */
#ifndef READ_ENVELOPE_H
#define READ_ENVELOPE_H

#include "format/time/time_syntax.h"

/* The memory for the results. To initialize the struct, zero it. */
struct envelope {
	struct bk_buf unwrapped, without_colours, without_crs;
	/* The last envelope_remove() has removed a colour code. */
	bool had_colours;
	struct bk_time_context times;
};

void envelope_fini(struct envelope *e);

/* The results of these functions are valid until their next call. */

/* Returns what a container wrote to the stream of the entry's first line, or the payload if
 * that line has no envelope. Partial lines are joined, and colour codes are removed. */
struct bk_bytes envelope_remove(struct envelope *e, struct bk_bytes payload);
/* Returns the text without the colour codes of word_escapes.h. It is in `space` if it had any. */
struct bk_bytes envelope_remove_colours(struct bk_bytes text,
    struct bk_buf *space);
/* Returns the text without the CR at the end of each line. */
struct bk_bytes envelope_remove_crs(struct envelope *e, struct bk_bytes text);

static inline struct bk_bytes
without_cr(struct bk_bytes text)
{
	text.len -= text.len > 0 && text.data[text.len - 1] == '\r';
	return (text);
}

/* Removes the first line from *rest. */
static inline struct bk_bytes
take_line(struct bk_bytes *rest)
{
	const uint8_t *newline = memchr(rest->data, '\n', rest->len);
	struct bk_bytes line = {rest->data,
	    newline != NULL ? (size_t)(newline - rest->data) : rest->len};

	rest->data += line.len + (newline != NULL);
	rest->len -= line.len + (newline != NULL);
	return (line);
}

#endif
