/*
 * table.h - prints lines of tab-separated cells, in aligned columns on a terminal.
 *
 * A cell must not contain a tab or a newline; see printable.h.
 */
#ifndef BK_TABLE_H
#define BK_TABLE_H

#include "base/buf.h"

#define BK_TABLE_GAP 2 /* The number of spaces between two columns. */

/* Write `lines` to standard output, and empty the buffer. On a terminal, spaces replace
 * the tabs, and control characters are escaped. Other outputs get the bytes unchanged. */
void bk_table_print(struct bk_buf *lines);
/* Append `text` with its control characters escaped, and then the separator `end`. */
void bk_table_put(struct bk_buf *lines, const char *text, char end);
/* Shorten a printable UTF-8 text to at most `columns` screen columns, and return how many
 * it then takes. An unknown character takes one. */
size_t bk_screen_fit(struct bk_bytes *text, size_t columns);

#endif
