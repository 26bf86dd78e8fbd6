/*
 * hash.h - configures uthash for the ledger storage.
 *
 * The hash function is keyed, because clients choose the table keys and could
 * otherwise force collisions.
 */
#ifndef BOOKIE_HASH_H
#define BOOKIE_HASH_H

#include "base/xalloc.h"

#include <stddef.h>

/* Return a SipHash of the data under a random per-process key. */
unsigned hash_bytes(const void *data, size_t len);

#define HASH_FUNCTION(data, len, hash) \
	do { \
		(hash) = hash_bytes((data), (len)); \
	} while (0)
#include <uthash.h>

#endif
