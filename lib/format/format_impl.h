/*
 * format_impl.h - the compiled form of a format, and other declarations that
 * only this folder uses.
 */
#ifndef BK_FORMAT_IMPL_H
#define BK_FORMAT_IMPL_H

#include "format/format.h"

enum bk_encoding {
	BK_PLAIN,
	BK_HEX,
	BK_BASE64,
	BK_JSON,
	BK_ISO,
	BK_LOCAL,
	BK_STRFTIME
};

/* One part of a compiled format: literal text followed by a token such as %s.
 * `letter` is 0 if no token follows. */
struct bk_piece {
	/* Offset and length of the literal text in the format's text buffer. */
	size_t from, len;
	char letter;
	enum bk_encoding encoding;
	struct bk_time_format *time_format; /* For BK_STRFTIME. */
	char *key;                          /* For %{KEY}. */
};

struct bk_format {
	struct bk_buf literals;
	struct bk_piece *pieces;
	size_t npieces;
};

/* Remove a prefix or suffix from *text, if it has that prefix or suffix. */
void bk_skip_prefix(struct bk_bytes *text, const char *prefix);
void bk_skip_suffix(struct bk_bytes *text, const char *suffix);

#endif
