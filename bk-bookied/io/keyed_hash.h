/*
 * keyed_hash.h - a fast keyed hash for ledger and entry ids, and the checksum
 * that entry logs, index files and the manifest use.
 */
#ifndef BOOKIE_KEYED_HASH_H
#define BOOKIE_KEYED_HASH_H

#include <isa-l/crc.h>
#include <stddef.h>
#include <stdint.h>

/* The key of the hash function. In-memory tables use a random key, so that
 * clients cannot choose ids that collide. */
struct hash_key {
	uint64_t a;
	uint64_t b;
};

/* Compute fold_multiply() without a 128-bit type, which 32-bit systems lack. */
static inline uint64_t
fold_multiply_halves(uint64_t x, uint64_t y)
{
	uint64_t x0 = x & UINT32_MAX, x1 = x >> 32;
	uint64_t y0 = y & UINT32_MAX, y1 = y >> 32;
	uint64_t first = x1 * y0 + (x0 * y0 >> 32);
	uint64_t second = x0 * y1 + (first & UINT32_MAX);

	return (x * y ^ (x1 * y1 + (first >> 32) + (second >> 32)));
}

/* Multiply x by y, and fold the 128-bit product into 64 bits. */
static inline uint64_t
fold_multiply(uint64_t x, uint64_t y)
{
#ifdef __SIZEOF_INT128__
	__extension__ unsigned __int128 product = x;

	product *= y;
	return ((uint64_t)product ^ (uint64_t)(product >> 64));
#else
	return (fold_multiply_halves(x, y));
#endif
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

/* Return the CRC32C of the data, with `seed` as the initial value. `len` must
 * fit in an int. */
static inline uint32_t
seeded_crc32c(uint32_t seed, const void *data, size_t len)
{
	unsigned char *p = (unsigned char *)(uintptr_t)data;

	return (crc32_iscsi(p, (int)len, seed));
}

#endif
