/* splitter_parts.h - makes a splitter wait for all parts of a container's line. */
#ifndef BK_SPLITTER_PARTS_H
#define BK_SPLITTER_PARTS_H

#include "format/split/stdio_frame.h"

/* Treat a record with an unfinished line like a line without a delimiter: bk_splitter_withheld()
 * does not count it, and bk_splitter_flush() does not release it. The limits on a record's size
 * and time span still end it, as does the end of the input. */
void bk_splitter_await_parts(struct bk_splitter *c);

#endif
