/* literal.h - finds a fixed text in bytes, and in a regular expression. */
#ifndef READ_LITERAL_H
#define READ_LITERAL_H

#include "base/buf.h"

/* The bit in which the two cases of an ASCII letter differ. */
#define LITERAL_CASE_BIT 0x20

static inline uint8_t
literal_lower(uint8_t c)
{
	return (c >= 'A' && c <= 'Z' ? c | LITERAL_CASE_BIT : c);
}

/* Returns the offset of the first occurrence of `wanted`, which must not be empty, or
 * text.len if there is none. Only the case of ASCII letters can be ignored. */
size_t literal_find(struct bk_bytes text, struct bk_bytes wanted,
    bool ignore_case);
/* Like literal_find(), for the first occurrence of any of `n` texts. */
size_t literal_find_any(struct bk_bytes text, const struct bk_bytes *wanted,
    size_t n, bool ignore_case);
/* Finds a text that each match of a valid expression contains. Copies at most `size`
 * bytes of it to `out`, and returns their number, which is 0 if no such text is known.
 * `folds` says that the expression ignores case by the rules of Unicode. */
size_t literal_of_regex(const char *pattern, bool folds, uint8_t *out,
    size_t size);

#endif
