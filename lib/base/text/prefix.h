/* prefix.h - tests how a range of bytes begins. */
#ifndef BK_PREFIX_H
#define BK_PREFIX_H

#include "base/buf.h"

static inline bool
bk_begins_with(struct bk_bytes text, const char *prefix)
{
	size_t len = strlen(prefix);

	return (text.len >= len && memcmp(text.data, prefix, len) == 0);
}

#endif
