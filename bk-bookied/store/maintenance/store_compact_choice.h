/* store_compact_choice.h - chooses the entry logs to compact. */
#ifndef BOOKIE_STORE_COMPACT_CHOICE_H
#define BOOKIE_STORE_COMPACT_CHOICE_H

#include "bk-bookied/jobs/compact.h"
#include "bk-bookied/store/maintenance/store_tasks.h"

/* The delay before compaction is retried after a lack of disk space. */
#define RETRY_FULL BK_SECOND

/* Choose the input logs for a compaction that writes to directory c->dir. Store
 * their numbers in `old`, in ascending order, and their count in c->nold.
 * Return false if no log is worth compacting or fits on the disk. */
bool choose_logs(struct store *s, struct compact_config *c, uint32_t *old);
/* Like choose_logs(), but choose the newest logs that remain to be recompressed. */
bool choose_unmarked(struct store *s, struct compact_config *c, uint32_t *old);
/* Return whether all input logs of `c` have been recompressed. */
bool are_marked(const struct store_tasks *t, const struct compact_config *c);
/* Exclude damaged logs from later compactions. */
void mark_bad(struct store_tasks *t, const uint32_t *logs, size_t n);
/* Exclude replaced logs from later compactions, and return their total size.
 * `logs` is in ascending order. */
uint64_t mark_compacted(struct store_tasks *t, const uint32_t *logs, size_t n);

#endif
