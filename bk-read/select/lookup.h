/* lookup.h - lets the indexes of a log choose the entries for --find. */
#ifndef READ_LOOKUP_H
#define READ_LOOKUP_H

#include "bk-read/select/selection.h"

/* Begins to list the indexes of the open log, and makes `p` use them. */
void lookup_begin(struct selection *s, struct bk_log_ranges *p);
/* Suggests an index if the search has been slow without one. */
void lookup_advise(struct selection *s);
void lookup_end(struct selection *s);

#endif
