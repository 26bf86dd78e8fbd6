/*
 * index_entry.h - an index entry: the 40 bytes in which an index file stores
 * the location and the entry id range of one extent; see bk-disk(5).
 */
#ifndef BOOKIE_INDEX_ENTRY_H
#define BOOKIE_INDEX_ENTRY_H

#include "base/buf.h"

#include <stdint.h>

#define INDEX_ENTRY_SIZE 40

struct index_entry {
	int64_t ledger_id;
	int64_t first; /* Lowest entry id in the extent. */
	int64_t last;  /* Highest entry id. Ids in between may be missing. */
	/*
	 * The highest LAC (last add confirmed) in the extent's entries. The
	 * stored form is lossy: a decoded value may be lower than the true
	 * value, but is never higher.
	 */
	int64_t lac;
	uint32_t log;
	uint32_t offset; /* Offset of the extent in the log. */
	uint32_t length; /* Total size of the extent. */
	uint32_t count;  /* Number of entries in the extent. */
};

#define INDEX_ENTRY_SPAN_MAX UINT32_MAX

void index_entry_encode(const struct index_entry *r,
    uint8_t out[INDEX_ENTRY_SIZE]);
/* Decode an index entry. Return false if its fields are inconsistent. */
bool index_entry_decode(const uint8_t in[INDEX_ENTRY_SIZE],
    struct index_entry *r);

/* Return whether the extent's entry ids have no gaps. */
static inline bool
index_entry_is_dense(const struct index_entry *r)
{
	return ((uint64_t)(r->last - r->first) + 1 == r->count);
}

/*
 * Compare two index entries in the order of an index file: by ledger id, then
 * by first entry id, then newest extent first.
 */
int index_entry_compare(const struct index_entry *a,
    const struct index_entry *b);

#endif
