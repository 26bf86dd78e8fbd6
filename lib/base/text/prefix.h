/* prefix.h - tests whether a range of bytes begins with a string or contains it. */
#ifndef BK_PREFIX_H
#define BK_PREFIX_H

#include "base/buf.h"

static inline bool
bk_begins_with(struct bk_bytes text, const char *prefix)
{
	size_t len = strlen(prefix);

	return (text.len >= len && memcmp(text.data, prefix, len) == 0);
}

static inline bool
bk_contains(struct bk_bytes text, const char *part)
{
	return (memmem(text.data, text.len, part, strlen(part)) != NULL);
}

#endif
