/*
 * bloom.c - a Bloom filter of ledger ids. Each id sets six bits, all within one
 * block of the size of a cache line.
 */
#include "bk-bookied/files/bloom.h"

#include "bk-bookied/io/keyed_hash.h"

#define BITS_PER_LEDGER 10
#define PROBES 6
#define BLOCK_BITS (BLOOM_BLOCK * 8)

/* Filters are stored on disk, so the hash key must be a constant. */
static const struct hash_key fixed = {UINT64_C(0x9e3779b97f4a7c15),
    UINT64_C(0xd6e8feb86659fd93)};

size_t
bloom_size(size_t nledgers)
{
	return ((nledgers * BITS_PER_LEDGER / BLOCK_BITS + 1) * BLOOM_BLOCK);
}

static size_t
block_of(uint64_t hash, size_t size)
{
	return (
	    (size_t)((hash >> 32) * (size / BLOOM_BLOCK) >> 32) * BLOOM_BLOCK);
}

/* Add a ledger id to the Bloom filter. The id's hash selects a block. Hashing
 * that value again yields nine bits per probe, which select a bit within the
 * block. */
void
bloom_add(uint8_t *filter, size_t size, int64_t ledger_id)
{
	uint64_t hash = keyed_hash(&fixed, (uint64_t)ledger_id);
	uint8_t *block = filter + block_of(hash, size);
	uint64_t bits = keyed_hash(&fixed, hash);

	for (unsigned i = 0; i < PROBES; i++, bits >>= 9)
		block[bits % BLOCK_BITS / 8] |= (uint8_t)(1U << (bits & 7));
}

bool
bloom_may_contain(const uint8_t *filter, size_t size, int64_t ledger_id)
{
	uint64_t hash = keyed_hash(&fixed, (uint64_t)ledger_id);
	const uint8_t *block = filter + block_of(hash, size);
	uint64_t bits = keyed_hash(&fixed, hash);

	for (unsigned i = 0; i < PROBES; i++, bits >>= 9)
		if ((block[bits % BLOCK_BITS / 8] & 1U << (bits & 7)) == 0)
			return (false);
	return (true);
}
