/*
 * previous_end.h - records in a ledger where its predecessor in the log has ended.
 *
 * A reader that stops at the end of a parked ledger cannot know whether it will grow. Once
 * truncation has deleted it, only this record can show that the reader has missed nothing.
 */
#ifndef BK_PREVIOUS_END_H
#define BK_PREVIOUS_END_H

#include "client/name/named_log.h"

/* The value is "LEDGER:ENTRIES". */
#define BK_PREVIOUS_END_KEY "bk.previous"

/* Record the end of the closed ledger `previous` in `next`. A failure is ignored, because it
 * only causes a needless warning. */
void bk_previous_end_set(struct bk_ledger_meta *next, int64_t previous_id,
    const struct bk_ledger_meta *previous);
/* Return whether the log's oldest ledger is known to follow a ledger with this id and
 * number of entries. This blocks. */
bool bk_log_starts_after(const struct bk_tree *tree,
    struct bk_named_log_reader *log, int64_t ledger_id, int64_t entries);

#endif
