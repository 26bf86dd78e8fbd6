/*
 * lines.h - parse the text of the metadata nodes that are specific to this
 * project, such as those of named logs and hubs. The first line is "KIND
 * VERSION", and most other lines are "key value". Each function consumes one
 * line of text. Private to lib/meta.
 */
#ifndef BK_LINES_H
#define BK_LINES_H

#include "base/buf.h"
#include "base/status.h"

/* Consume the next line of `text` and copy it, without its newline, into
 * `line`. Return false if there is no complete line, or if the line is too long
 * or contains a NUL. */
bool bk_line_take(struct bk_bytes *text, char *line, size_t size);

/* The format version in the first line of a node. */
#define BK_LINES_VERSION "1"
/* Consume the first line of a node, which must be "KIND VERSION". Return BK_OK,
 * BK_EBADMETA if KIND differs from `kind`, or BK_ENEWER if VERSION differs from
 * BK_LINES_VERSION. */
enum bk_status bk_lines_open(struct bk_bytes *text, const char *kind);
/* Consume the next "key value" line of `text`. Store the key in `line` and
 * return the value, or return NULL if the line is malformed. */
char *bk_line_value(struct bk_bytes *text, char *line, size_t size);

#endif
