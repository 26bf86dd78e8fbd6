/*
 * previous_end.h - records in a ledger where its predecessor in the log has ended.
 *
 * A reader that stops at the end of an open ledger cannot know whether it will grow, and no
 * reader knows which ledgers will follow. Once truncation has deleted them, only this record
 * can show that the reader has missed nothing.
 */
#ifndef BK_PREVIOUS_END_H
#define BK_PREVIOUS_END_H

#include "client/name/named_log.h"

/* The value is "LEDGER:ENTRIES". */
#define BK_PREVIOUS_END_KEY "bk.previous"
/* If the predecessor is empty: the number of empty ledgers that are known to come directly
 * before this one, and the BK_PREVIOUS_END_KEY of the first of them. These two keys are valid
 * only beside BK_PREVIOUS_END_KEY, which every release removes when it copies a ledger. */
#define BK_EMPTY_KEY "bk.empty"
#define BK_EMPTY_AFTER_KEY "bk.empty.after"

/* Record the end of the closed ledger `previous` in `next`. A failure is ignored, because it
 * only causes a needless warning. */
void bk_previous_end_set(struct bk_ledger_meta *next, int64_t previous_id,
    const struct bk_ledger_meta *previous);
/* Return whether the log's oldest ledger is known to follow a ledger with this id and
 * number of entries, with at most empty ledgers in between. This blocks. */
bool bk_log_starts_after(const struct bk_tree *tree,
    struct bk_named_log_reader *log, int64_t ledger_id, int64_t entries);
/* Return whether truncation is known to have removed only empty ledgers from `position` on.
 * This blocks. */
bool bk_log_is_whole_from(const struct bk_tree *tree,
    struct bk_named_log_reader *log, uint64_t position);

#endif
