/*
 * json_scan.h - reads JSON in place, without allocating memory.
 *
 * The scanner checks the structure of a document, and accepts what programs really log:
 * the numbers NaN and Infinity, and any bytes and escapes in a string.
 */
#ifndef BK_JSON_SCAN_H
#define BK_JSON_SCAN_H

#include "base/buf.h"

/* Return the quote that closes the string which opens at `quote`, or else `end`. */
const uint8_t *bk_json_string_end(const uint8_t *quote, const uint8_t *end);
/* Decode the text between a string's quotes into `out`, which must be as large as that
 * text, and return the length. An unpaired surrogate becomes U+FFFD. Web servers write
 * \xNN for quotes, backslashes and unprintable bytes; other unknown escapes are kept. */
size_t bk_json_unescape(struct bk_bytes text, uint8_t *out);
/* Return the length of the escape that begins `text`, and set *decoded to that of its value. */
size_t bk_json_escape_length(struct bk_bytes text, size_t *decoded);
/* Like bk_json_unescape(), but also decode \a, \v, \' and a non-ASCII \UXXXXXXXX. */
size_t bk_logfmt_unescape(struct bk_bytes text, uint8_t *out);
/* Return whether all escapes in a text are those of JSON, with paired surrogates. */
bool bk_json_has_valid_escapes(struct bk_bytes text);
/* Return whether a byte is one of those for which \xNN is decoded. */
bool bk_json_has_hex_escape(uint8_t byte);

/* Return the text between the quotes of a string. */
static inline struct bk_bytes
bk_json_unquote(struct bk_bytes string)
{
	return ((struct bk_bytes){string.data + 1, string.len - 2});
}

struct bk_json_scan {
	const uint8_t *at, *end;
	uint8_t closer; /* The bracket that ends the object or array. */
	bool has_begun; /* A member has been read. */
	/* The closer has been read, and only white space follows it. */
	bool is_valid;
	const uint8_t *flaw; /* See bk_json_next_lenient(). */
};

struct bk_json_member {
	struct bk_bytes key; /* It has no quotes, and is empty in an array. */
	bool key_has_escapes;
	struct bk_bytes value; /* Its first byte shows its type. */
};

/* Begin to read the object or array that `text` should be. */
struct bk_json_scan bk_json_scan(struct bk_bytes text);
/* The same for a text that begins with a brace. It is faster, because it copies no struct. */
static inline void
bk_json_scan_object(struct bk_json_scan *s, struct bk_bytes text)
{
	s->at = text.data + 1;
	s->end = text.data + text.len;
	s->closer = '}';
	s->has_begun = s->is_valid = false;
	s->flaw = nullptr;
}

/* Read the next member or element. Return false at the end or at an error. */
bool bk_json_next(struct bk_json_scan *s, struct bk_json_member *m);

/* The functions below are for text that may be malformed or cut off. */

/*
 * Like bk_json_next(), but "-", a run of "*" and nothing are values too, and only a complete
 * member is returned. A number at the end of the text may have been cut off.
 *
 * After the last member, s->flaw is NULL, and s->at follows the closer. At a flaw, s->at
 * follows the last complete member, and s->flaw precedes the flaw by at most one
 * scalar and one key. The value of *m is then the rest of the text, or NULL data if no
 * value began.
 */
bool bk_json_next_lenient(struct bk_json_scan *s, struct bk_json_member *m);
/* Do the work of bk_json_next_lenient() in an object much faster, for as long as the members
 * have the usual form: a key and a scalar without escapes. Store up to `max` of those whose key
 * begins with a byte that is true in `initials`, and return their number. */
size_t bk_json_next_plain(struct bk_json_scan *s,
    const bool initials[UINT8_MAX + 1], struct bk_json_member *members,
    size_t max);
/* Remove the next string, bracket, comma or colon from *rest, with any text before it.
 * Return its first byte, or 0 if there is none or the string is not closed. Set *string
 * to the text between a string's quotes. */
uint8_t bk_json_token(struct bk_bytes *rest, struct bk_bytes *string);
/* `text` begins with a brace. Return the byte after the matching one, or else NULL. */
const uint8_t *bk_json_object_end(struct bk_bytes text);

#endif
