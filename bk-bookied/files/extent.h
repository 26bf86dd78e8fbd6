/*
 * extent.h - encodes, verifies and searches extents; see bk-disk(5).
 *
 * An extent is a group of entries of one ledger that are stored together in an
 * entry log. It has a table of their ids and offsets, and checksums that cover
 * every byte. Only an extent with a single entry may exceed EXTENT_MAX bytes.
 */
#ifndef BOOKIE_EXTENT_H
#define BOOKIE_EXTENT_H

#include "base/buf.h"
#include "bk-bookied/files/index_entry.h"
#include "crypto/digest.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define EXTENT_MAX 65536
#define EXTENT_HEADER 48
#define EXTENT_SLOT 8 /* Table bytes per entry. */
#define EXTENT_TAIL 4
/* The size of the largest extent, which holds one entry of BK_ENTRY_MAX
 * bytes. */
#define EXTENT_LIMIT (EXTENT_HEADER + EXTENT_SLOT + BK_ENTRY_MAX + EXTENT_TAIL)

/* An entry of an extent. */
struct extent_item {
	int64_t entry_id;
	struct bk_bytes bytes;
};

/* Return how many of the leading items fit in one extent, and store that
 * extent's size in *size. The result is at least 1 unless n is 0. */
size_t extent_fit(const struct extent_item *items, size_t n, size_t *size);
/* Encode n items with ascending ids as one extent, with checksums that start
 * from seed. The caller sets the ledger_id, log and offset of *location, and
 * this function sets the other fields. */
void extent_encode(const struct extent_item *items, size_t n, uint32_t seed,
    uint8_t *out, size_t size, struct index_entry *location);

/* Decode an extent's header into *location, whose log and offset must be set.
 * Return false if the header is implausible. Checksums are not verified. */
bool extent_peek(const uint8_t head[EXTENT_HEADER],
    struct index_entry *location);
/* Return the combined size of the extent's header and table. */
size_t extent_table_size(const struct index_entry *location);
/* extent_check() returns whether the extent is intact and matches its index
 * entry. extent_check_table() does the same, but reads only the extent's header
 * and its table of entry ids. */
bool extent_check_table(struct bk_bytes extent, uint32_t seed,
    const struct index_entry *location);
bool extent_check(struct bk_bytes extent, uint32_t seed,
    const struct index_entry *location);

/* Look up an entry in a verified extent. If the entry is not found, the
 * result's `data` is NULL. */
struct bk_bytes extent_find(struct bk_bytes extent, int64_t entry_id);
/* Return entry number i of a verified extent. */
struct extent_item extent_item(struct bk_bytes extent, uint32_t i);
/* Return the id of entry number i. Only the header and table are needed. */
int64_t extent_id(struct bk_bytes extent, uint32_t i);

#endif
