/*
 * fileset.h - a reference-counted, immutable list of the index files in use,
 * newest first. A flush or merge creates a new list, and a reader can keep
 * using the old list for as long as it holds a reference.
 */
#ifndef BOOKIE_FILESET_H
#define BOOKIE_FILESET_H

#include "bk-bookied/files/index.h"

#include <stdatomic.h>

struct fileset {
	atomic_uint refs;
	size_t n;
	struct index *files[];
};

/* Create a set that holds a reference to each file. */
struct fileset *fileset_new(struct index *const *files, size_t n);
struct fileset *fileset_ref(struct fileset *set);
/* Release a reference. set may be NULL. */
void fileset_unref(struct fileset *set);
/*
 * Return a copy of `set` with `file` added. The copy omits each index file that
 * `file` supersedes, meaning that `file` covers all of its entry logs.
 */
struct fileset *fileset_with(const struct fileset *set, struct index *file);

/* Search every index file in the set for the ledger's extents that overlap the
 * entry ids `first` to `last`. Extents from newer files come first in `found`.
 * The other arguments and the result are as for index_find(). */
int fileset_find(const struct fileset *set, int64_t ledger_id, int64_t first,
    int64_t last, uint32_t min_log, bool may_wait, struct index_entries *found,
    struct index_damage *damage);

#endif
