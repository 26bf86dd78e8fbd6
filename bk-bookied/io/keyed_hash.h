/*
 * keyed_hash.h - a fast keyed hash for ledger and entry ids, and the checksum
 * that entry logs, index files and the manifest use.
 */
#ifndef BOOKIE_KEYED_HASH_H
#define BOOKIE_KEYED_HASH_H

#include <isa-l/crc.h>
#include <stddef.h>
#include <stdint.h>

/* In-memory tables use a random key, so that clients cannot choose ids that
 * collide. */
struct hash_key {
	uint64_t a;
	uint64_t b;
};

/* Multiply x by y, and fold the 128-bit product into 64 bits. */
static inline uint64_t
fold_multiply(uint64_t x, uint64_t y)
{
	__extension__ unsigned __int128 product = x;

	product *= y;
	return ((uint64_t)product ^ (uint64_t)(product >> 64));
}

static inline uint64_t
keyed_hash(const struct hash_key *key, uint64_t x)
{
	return (fold_multiply(fold_multiply(x ^ key->a, key->b), key->a | 1));
}

static inline uint64_t
keyed_hash2(const struct hash_key *key, uint64_t x, uint64_t y)
{
	return (
	    fold_multiply(fold_multiply(x ^ key->a, key->b) ^ y, key->a | 1));
}

/* Continue a CRC32C from seed. len must fit in an int. */
static inline uint32_t
seeded_crc32c(uint32_t seed, const void *data, size_t len)
{
	unsigned char *p = (unsigned char *)(uintptr_t)data;

	return (crc32_iscsi(p, (int)len, seed));
}

#endif
