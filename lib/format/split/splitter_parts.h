/* splitter_parts.h - provides the whole text of a container's line to a filter. */
#ifndef BK_SPLITTER_PARTS_H
#define BK_SPLITTER_PARTS_H

#include "format/split/stdio_frame.h"

/* Treat a record with an unfinished line like a line without a delimiter: bk_splitter_withheld()
 * does not count it, and bk_splitter_flush() does not release it. The limits on a record's size
 * and time span still end it, as does the end of the input. */
void bk_splitter_await_parts(struct bk_splitter *c);
/* After that call, return the decoded text of the latest entry `cut`, which saves parsing it
 * again. The data is NULL unless the entry is a single short envelope with a whole line and no
 * extras. */
struct bk_bytes bk_splitter_text(const struct bk_splitter *c,
    const struct bk_split_entry *cut);

#endif
