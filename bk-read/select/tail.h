/* tail.h - reports the unconfirmed entries that were omitted at the end of a log. */
#ifndef READ_TAIL_H
#define READ_TAIL_H

#include "bk-read/select/selection.h"

/* Reports s->last_end, unless none of the open ledger's entries from `first` to `limit`
 * could have been printed. This blocks. */
void report_omitted_tail(struct selection *s, int64_t first, int64_t limit);

#endif
