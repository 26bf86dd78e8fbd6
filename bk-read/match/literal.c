/* literal.c - searches for a fixed text at many offsets at once. */
#include "bk-read/match/literal.h"

#include <string.h>
#include <sys/param.h>

/* The compiler uses the processor's vector instructions for these types. */
typedef uint8_t byte_vector __attribute__((vector_size(16)));
typedef uint64_t word_vector __attribute__((vector_size(16)));
#define BLOCK (2 * sizeof(byte_vector))
#define FIRST_WINDOW (8 * BLOCK)

static inline bool
occurs_at(const uint8_t *p, struct bk_bytes wanted, bool ignore_case)
{
	for (size_t i = 0; i < wanted.len; i++)
		if (p[i] != wanted.data[i] &&
		    (!ignore_case ||
			literal_lower(p[i]) != literal_lower(wanted.data[i])))
			return (false);
	return (true);
}

/* Returns whether the first, the middle and the last byte of `wanted` fit at any of the
 * BLOCK offsets from `p` on, apart from the bits in `ignored`. */
static inline bool
may_occur(const uint8_t *p, struct bk_bytes wanted, uint8_t ignored)
{
	size_t middle = wanted.len / 2, last = wanted.len - 1;
	word_vector any = {0};

	for (size_t i = 0; i < BLOCK; i += sizeof(byte_vector)) {
		byte_vector a, b, c;

		memcpy(&a, p + i, sizeof(a));
		memcpy(&b, p + i + middle, sizeof(b));
		memcpy(&c, p + i + last, sizeof(c));
		a = (a ^ wanted.data[0]) | (b ^ wanted.data[middle]) |
		    (c ^ wanted.data[last]);
		any |= (word_vector)((a | ignored) == ignored);
	}
	return ((any[0] | any[1]) != 0);
}

size_t
literal_find(struct bk_bytes text, struct bk_bytes wanted, bool ignore_case)
{
	size_t at = 0,
	       end = text.len >= wanted.len ? text.len - wanted.len + 1 : 0;
	uint8_t ignored = ignore_case ? LITERAL_CASE_BIT : 0;

	while (at < end) {
		while (at + BLOCK <= end &&
		    !may_occur(text.data + at, wanted, ignored))
			at += BLOCK;
		for (size_t stop = MIN(at + BLOCK, end); at < stop; at++)
			if (occurs_at(text.data + at, wanted, ignore_case))
				return (at);
	}
	return (text.len);
}

/* The text is searched in windows of growing size. Otherwise each call would search to the
 * end for a rare text, even if a frequent one occurs at the start. */
size_t
literal_find_any(struct bk_bytes text, const struct bk_bytes *wanted, size_t n,
    bool ignore_case)
{
	for (size_t at = 0, size = FIRST_WINDOW; at < text.len;
	     at += size, size *= 2) {
		size_t first = size;

		for (size_t i = 0; i < n; i++) {
			struct bk_bytes window = {text.data + at,
			    MIN(text.len - at, first + wanted[i].len - 1)};
			size_t found =
			    literal_find(window, wanted[i], ignore_case);

			if (found < window.len)
				first = found;
		}
		if (first < size)
			return (at + first);
	}
	return (text.len);
}
