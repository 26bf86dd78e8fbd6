/* container_line.h - parses the lines in which a container runtime wraps a container's output. */
#ifndef BK_CONTAINER_LINE_H
#define BK_CONTAINER_LINE_H

#include "format/time/time_syntax.h"

/* Docker divides longer lines. bk_container_line_parse() decodes no more than this. */
#define BK_DOCKER_TEXT_MAX 16384

enum { BK_CONTAINER_STDOUT = 1, BK_CONTAINER_STDERR = 2 };

struct bk_container_line {
	struct bk_bytes
	    text; /* What the container wrote, without the newline. */
	int64_t ms;
	uint8_t stream;
	bool is_partial; /* The text continues in the stream's next line. */
	bool is_escaped; /* The text needs bk_json_unescape(). */
	/* The line has more than the text, the stream and the time, such as attributes. */
	bool has_extras;
};

/* Parse a line of CRI or of Docker's json-file. For any other line, `text` is the whole line
 * and the other members are 0. The text may be in a static buffer. `c` only saves work. */
struct bk_container_line bk_container_line_parse(struct bk_bytes line,
    struct bk_time_context *c);
/* Like bk_container_line_parse(), but the text stays in the line and may be escaped, and
 * `ms` is 0. */
struct bk_container_line bk_container_line_locate(struct bk_bytes line,
    struct bk_time_context *c);

#endif
