/*
 * inventory.h - checks that the files of a running bookie are still in place.
 *
 * A pass covers the cookies, the manifest, the index files and the entry logs.
 * The journal checks its own segments. A file whose contents are still in memory
 * or behind an open descriptor is written again. A pass reads only file headers,
 * so it leaves other corruption to the scrub.
 *
 * The steps must run on the thread that removes entry logs and index files, so
 * that they never see such a removal half done.
 */
#ifndef BOOKIE_INVENTORY_H
#define BOOKIE_INVENTORY_H

#include "bk-bookied/files/fileset.h"
#include "bk-bookied/files/logs.h"
#include "bk-bookied/jobs/pause.h"
#include "bk-bookied/table/tombstones.h"

struct inventory;
struct manifest;

/* The files that a pass has found to be missing or altered and could not put
 * back. Entry logs that are lost for good do not count. */
struct inventory_faults {
	size_t unrestored;  /* Files that the next pass tries to write again. */
	size_t overwritten; /* Index files that only a restart rebuilds. */
};

/* The ids of some ledgers, in ascending order. The caller frees `ids`. */
struct inventory_ledgers {
	int64_t *ids;
	size_t n, cap;
};

/* Create an inventory, and remember the cookies in `dirs`. The first directory
 * holds the manifest. The arguments must outlive the inventory. Return NULL with
 * errno set on failure. */
struct inventory *inventory_new(char *const *dirs, size_t ndirs,
    struct manifest *manifest, struct logs *logs);
void inventory_free(struct inventory *v);

/* Do a small part of a pass. `set` has the current index files. Return true if
 * the pass is complete, in which case the next call begins another. */
bool inventory_step(struct inventory *v, const struct fileset *set);
/* Return the faults of the last complete pass. */
struct inventory_faults inventory_faults(const struct inventory *v);

/* Return whether entry logs are lost that inventory_assess() has not covered. */
bool inventory_has_losses(const struct inventory *v);
/* Append to `found` the ledgers that had their newest copy of an entry in those
 * logs. Return 0, or -1 with errno set. If lookup_is_damage(errno) is true, any
 * ledger may be affected. After another error, the call must be repeated. */
int inventory_assess(struct inventory *v, const struct fileset *set,
    const struct tombstones *tombstones, struct pause pause,
    struct inventory_ledgers *found);

#endif
