/* lines.h - the texts of our own nodes, line by line. Private to lib/meta. */
#ifndef BK_LINES_H
#define BK_LINES_H

#include "base/buf.h"
#include "base/status.h"

#include <stdbool.h>

/* Take the next line off a text, without its newline, which must be there;
 * false when there is none, or it does not fit, or holds a NUL. */
bool bk_line_take(struct bk_bytes *text, char *line, size_t size);

/* The version of all our texts, behind their kind in the first line. */
#define BK_LINES_VERSION "1"
/* Take the first line. BK_OK; EBADMETA: another kind; ENEWER: of a version that
 * is not ours. */
enum bk_status bk_lines_open(struct bk_bytes *text, const char *kind);
/* Take a line "key value" and cut it in two: the key stays in line, the value
 * is returned. NULL when there is none such. */
char *bk_line_value(struct bk_bytes *text, char *line, size_t size);

#endif
