/*
 * loaded.h - reads extents into memory and finds entries in them.
 *
 * A loaded extent always holds an entry batch; an extent in format version 1 is
 * converted when it is read. Only one thread at a time may use a loaded extent.
 */
#ifndef BOOKIE_LOADED_H
#define BOOKIE_LOADED_H

#include "bk-bookied/files/extent.h"
#include "bk-bookied/files/logs.h"
#include "client/core/runs.h"

#include <bsd/sys/queue.h>

struct loaded_extent {
	unsigned refs;
	struct index_entry location;
	bool was_v1;
	/*
	 * The entry ids in this extent's range for which a newer extent has a
	 * copy. lookup_entry() sets this field.
	 */
	struct bk_runs superseded;
	/* `by_use` links the extent into the cache's LRU list, and `chain` into
	 * one of the cache's hash chains. */
	TAILQ_ENTRY(loaded_extent) by_use;
	LIST_ENTRY(loaded_extent) chain;
	bool is_open;
	struct bk_batch_reader reader;
	/*
	 * The position of the last loaded_extent_find(), kept so that the next
	 * call can avoid a seek. `sought` is the entry id that was requested,
	 * and `current` is the first entry at or after that id.
	 */
	int64_t sought;
	const struct bk_batch_entry *current;
	/* The extent's encoded entry batch, which is stored in data[]. */
	struct bk_bytes batch;
	uint8_t data[];
};

/* Read and verify one extent. Return 0, or -1 with errno set to EAGAIN (would
 * block), EBADMSG (damaged), ENOENT (no such log), ESTALE (the log was
 * replaced) or another system error. */
int loaded_extent_read(struct logs *logs, const struct index_entry *location,
    bool may_wait, struct loaded_extent **loaded);
/* Read and verify the headers of an extent, but not its entries. The result is
 * as for loaded_extent_read(). */
int loaded_extent_check_head(struct logs *logs,
    const struct index_entry *location);
/* Make a loaded extent from a copy of `batch`. */
struct loaded_extent *loaded_extent_copy(const struct index_entry *location,
    struct bk_bytes batch);
void loaded_extent_unref(struct loaded_extent *x);

/*
 * Prepare the extent for loaded_extent_find() by decompressing its batch. A
 * second call does nothing. Return 0, or -1 with errno set to EBADMSG or
 * ENOMEM.
 */
int loaded_extent_open(struct loaded_extent *x, struct bk_zstd *z);
/* Return an entry of an opened extent, or NULL if the extent lacks it. The
 * result is valid until the next call. */
const struct bk_batch_entry *loaded_extent_find(struct loaded_extent *x,
    int64_t entry_id);
/* Return the number of bytes of memory that a decompressed extent uses. */
size_t loaded_extent_size(const struct loaded_extent *x);

/* Read an extent, and add its entry ids to `ids`. The result is as for
 * loaded_extent_read(). */
int loaded_extent_ids(struct logs *logs, const struct index_entry *location,
    bool may_wait, struct bk_zstd *z, struct bk_runs *ids);
/* Add the entry ids of a batch to `ids`. The result is as for
 * loaded_extent_open(). */
int loaded_batch_ids(struct bk_bytes batch, struct bk_zstd *z,
    struct bk_runs *ids);

#endif
