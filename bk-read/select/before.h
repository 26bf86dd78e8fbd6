/* before.h - ends logs at the positions of --before. */
#ifndef READ_BEFORE_H
#define READ_BEFORE_H

#include "bk-read/select/selection.h"

/* Finds out which of the positions' ledgers still exist. Returns an exit status. */
int before_look_up(struct run *run);
/* Removes the ledgers after the log's position from a new list, and sets s->end. If
 * truncation may have removed the position, no ledger remains. This reports nothing. */
void before_cut_list(struct selection *s, struct bk_log_ranges *p);
/* Reports a position that truncation has removed. Returns BK_ENOENTRY if the only source
 * has none of the positions. */
enum bk_status before_check(struct selection *s);
/* Replaces bk_ranges_find_end() if s->end is set. */
enum bk_status before_find_end(struct selection *s, struct bk_log_ranges *p);
/* Returns the last entry of a ledger that may be read, which may be -1 or INT64_MAX. */
int64_t before_limit(const struct options *o, int64_t ledger_id);
/* After all sources were read, reports the positions that none of them had. */
void before_report_unused(struct run *run);

#endif
