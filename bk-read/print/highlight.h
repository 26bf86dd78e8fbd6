/* highlight.h - shows the matches of a search in colour. */
#ifndef READ_HIGHLIGHT_H
#define READ_HIGHLIGHT_H

#include "bk-read/match/matcher.h"

/* Replaces the content of `out` with the coloured payload. */
void highlight(struct matcher *m, struct bk_bytes payload, struct bk_buf *out);

#endif
