/*
 * damage.h - the damaged entry logs and extents that have been noticed since startup. Any
 * thread may call these functions.
 *
 * A damaged extent may be dropped once every entry that is needed from it has a newer copy.
 * All its entries count as needed until the ledger's metadata has been reviewed.
 */
#ifndef BOOKIE_DAMAGE_H
#define BOOKIE_DAMAGE_H

#include "bk-bookied/files/index.h"
#include "client/core/runs.h"

struct damage;

struct damage *damage_new(void);
void damage_free(struct damage *d);

/* Record that an extent, or any part of a log, is unreadable. errno is preserved. */
void damage_note(struct damage *d, const struct index_entry *extent);
void damage_note_log(struct damage *d, uint32_t log);
/* Forget a log that has been removed. */
void damage_forget(struct damage *d, uint32_t log);

bool damage_is_known(struct damage *d);
bool damage_has_log(struct damage *d, uint32_t log);
/* Return how many places have ever been recorded. */
uint64_t damage_count(struct damage *d);
/* Append the damaged extents of the logs from `low` to `high`. */
void damage_list(struct damage *d, uint32_t low, uint32_t high,
    struct index_entries *list);

/* Record which entries of a damaged extent are needed, and leave `needed` empty. Return
 * whether their number has changed. */
bool damage_set_needed(struct damage *d, const struct index_entry *extent,
    struct bk_runs *needed);
/* Return whether the extent has been reviewed, and `copies` has all its needed entries. */
bool damage_is_covered(struct damage *d, const struct index_entry *extent,
    const struct bk_runs *copies);

#endif
