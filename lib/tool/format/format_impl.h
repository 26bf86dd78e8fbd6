/* format_impl.h - a compiled format, for those who print and who take apart. */
#ifndef BK_FORMAT_IMPL_H
#define BK_FORMAT_IMPL_H

#include "tool/format/format.h"

enum bk_encoding { BK_PLAIN, BK_HEX, BK_BASE64, BK_JSON, BK_ISO };

/* Literal bytes, then a token, if letter is not 0. */
struct bk_piece {
	size_t from, len; /* of the format's literals */
	char letter;
	enum bk_encoding encoding;
};

struct bk_format {
	struct bk_buf literals;
	struct bk_piece *pieces;
	size_t npieces;
};

#endif
