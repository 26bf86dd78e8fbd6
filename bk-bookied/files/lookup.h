/*
 * lookup.h - finds an entry in the index files and loads its extent.
 *
 * The event loop thread first tries a lookup that uses only the page cache. If
 * the data is not cached, the reader thread repeats the lookup and waits for
 * the disk.
 */
#ifndef BOOKIE_LOOKUP_H
#define BOOKIE_LOOKUP_H

#include "bk-bookied/files/fileset.h"
#include "bk-bookied/files/loaded.h"

#include <stdint.h>

/* The parameters of a lookup, and the damage that it encountered. */
struct lookup {
	const struct fileset *set;
	struct logs *logs;
	int64_t ledger_id;
	int64_t entry_id;
	uint32_t min_log; /* Ignore extents in lower-numbered logs. */
	/* If false, the lookup reads only data that is in the page cache. */
	bool may_wait;
	/*
	 * True if the caller wants the entry batch as it is stored, possibly
	 * compressed. The lookup then decompresses the batch only if its entry
	 * ids have gaps, to check that it contains the requested entry.
	 */
	bool is_raw;
	/* Decompression context of the thread that runs the lookup. */
	struct bk_zstd *zstd;

	/* True if the lookup met unreadable data; `damage` then holds the range
	 * of affected ledgers. In that case, LOOKUP_ABSENT does not prove that
	 * the entry is absent. */
	bool is_damaged;
	struct index_damage damage;
};

enum lookup_result {
	LOOKUP_FOUND,
	/* The entry was not found. It may still exist if lookup.is_damaged is
	 * true. */
	LOOKUP_ABSENT,
	LOOKUP_WOULD_WAIT,
	LOOKUP_FAILED, /* Out of memory or descriptors; see errno. */
};

/* Look up an entry and log any damage. After LOOKUP_FOUND, the caller owns one
 * reference to the extent *found. */
enum lookup_result lookup_entry(struct lookup *l, struct loaded_extent **found);

/* Append the entry batch of `found`, the result of lookup_entry(), to `out`. Then
 * append the ledger's following batches, up to the batch that contains entry `last`,
 * while `out` stays within `max_size` bytes. Stop early at an extent that is
 * unreadable or overlaps another extent, or if the disk is slow. */
void lookup_batches(const struct lookup *l, const struct loaded_extent *found,
    int64_t last, size_t max_size, struct bk_buf *out);

/*
 * Return whether newer, intact extents hold all entries of a damaged extent, or all
 * that are still needed (see damage.h). This may block on the disk.
 *
 * If the extent's entry ids have gaps, only the first, the last and their number are
 * known, so the result is not certain. A caller that discards such an extent must put the
 * ledger in limbo, which makes the bookie check it against the metadata.
 */
bool lookup_is_repaired(const struct fileset *set, struct logs *logs,
    const struct index_entry *damaged);

/* Check whether an extent's log is missing, is truncated or has an invalid header.
 * Return a description of that fault, or NULL if it has none. errno is preserved. */
const char *lookup_log_fault(struct logs *logs,
    const struct index_entry *damaged);

/* Return whether the errno value `error` indicates bad data rather than a lack
 * of resources. */
bool lookup_is_damage(int error);

#endif
