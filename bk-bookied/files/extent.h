/*
 * extent.h - encodes and verifies extents; see bk-disk(5).
 *
 * An extent is a group of entries of one ledger that are stored together in an
 * entry log. It consists of a header and one entry batch (wire/bookie/batch.h), and
 * its checksums cover every byte. An extent of version 1 has a table and plain
 * entries instead of the batch, and is only ever read.
 */
#ifndef BOOKIE_EXTENT_H
#define BOOKIE_EXTENT_H

#include "base/buf.h"
#include "bk-bookied/files/index_entry.h"
#include "wire/bookie/batch.h"

#include <stddef.h>
#include <stdint.h>

/*
 * When the bookie groups several entries into one extent, it limits their
 * payloads to this many bytes in total. An extent that holds a batch built by a
 * client may be larger.
 */
#define EXTENT_MAX 65536
#define EXTENT_HEADER 48
/* The size of the largest extent, which holds one entry of BK_ENTRY_MAX
 * bytes. */
#define EXTENT_LIMIT (EXTENT_HEADER + BK_ENTRY_MAX + BK_BATCH_OVERHEAD_MAX)

/*
 * Set the fields of *location that describe the entries of a batch. The batch's
 * last entry id may exceed its first by at most INDEX_ENTRY_SPAN_MAX.
 */
void extent_describe(const struct bk_batch_header *h,
    struct index_entry *location);
/*
 * Encode a valid entry batch as an extent in `out`. `seed` is the initial value
 * of the checksum. The caller sets the log and offset of *location, and this
 * function sets the other fields.
 */
void extent_encode(struct bk_bytes batch, uint32_t seed, uint8_t *out,
    struct index_entry *location);

/* Decode an extent's header into *location, whose log and offset must be set.
 * Return false if the header is implausible. Checksums are not verified. */
bool extent_peek(const uint8_t head[EXTENT_HEADER],
    struct index_entry *location);
/* Return whether the extent is intact and matches its index entry. */
bool extent_check(struct bk_bytes extent, uint32_t seed,
    const struct index_entry *location);
/*
 * Return the number of bytes, from the start of an extent, that the caller must
 * read for extent_check_head().
 */
size_t extent_head_size(const struct index_entry *location);
/* Like extent_check(), but do not verify the entries. */
bool extent_check_head(struct bk_bytes head, uint32_t seed,
    const struct index_entry *location);

/* Return whether a verified extent is in format version 1. */
bool extent_is_v1(struct bk_bytes extent);
/*
 * Append the entries of a verified extent in format version 1 to `out`, as an
 * uncompressed batch with the digest type BK_BATCH_OPAQUE. Return 0, or -1 if
 * memory runs out.
 */
int extent_convert_v1(struct bk_bytes extent,
    const struct index_entry *location, struct bk_buf *out);

#endif
