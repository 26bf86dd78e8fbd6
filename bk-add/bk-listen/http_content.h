/* http_content.h - recognizes the bodies that senders post instead of lines. */
#ifndef ADD_HTTP_CONTENT_H
#define ADD_HTTP_CONTENT_H

#include "base/buf.h"

struct http_content {
	const char *type;      /* The Content-Type, or NULL. */
	struct bk_bytes start; /* The first bytes of the body; at least one. */
	bool is_whole;         /* `start` is the whole body. */
	bool joins_lines;      /* The receiver has --multiline or -d. */
};

/* Return a constant warning that names the setting to change, or NULL for lines. */
const char *http_content_warning(const struct http_content *c);

#endif
