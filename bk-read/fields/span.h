/* span.h - helpers for the parsers that walk a line with pointers. */
#ifndef READ_SPAN_H
#define READ_SPAN_H

#include "base/buf.h"

static inline struct bk_bytes
between(const uint8_t *start, const uint8_t *end)
{
	return ((struct bk_bytes){start, (size_t)(end - start)});
}

static inline bool
is_blank(uint8_t c)
{
	return (c == ' ' || c == '\t');
}

static inline const uint8_t *
skip_blanks(const uint8_t *p, const uint8_t *end)
{
	while (p < end && is_blank(*p))
		p++;
	return (p);
}

static inline struct bk_bytes
trim_blanks(const char *start, const char *end)
{
	const uint8_t *last = (const uint8_t *)end;
	const uint8_t *first = skip_blanks((const uint8_t *)start, last);

	while (last > first && is_blank(last[-1]))
		last--;
	return (between(first, last));
}

/* Returns whether `c` is the first byte from `p` on that is not a blank. */
static inline bool
comes_next(const uint8_t *p, const uint8_t *end, uint8_t c)
{
	p = skip_blanks(p, end);
	return (p < end && *p == c);
}

#endif
