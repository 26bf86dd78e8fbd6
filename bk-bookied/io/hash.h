/*
 * hash.h - configures uthash for the ledger storage.
 *
 * The hash function is keyed, because clients choose the table keys and could
 * otherwise force collisions. Running out of memory is not fatal: every element
 * must have a member "bool add_failed", which is set if it could not be added.
 */
#ifndef BOOKIE_HASH_H
#define BOOKIE_HASH_H

#include <stddef.h>

/* Return a SipHash of the data under a random per-process key. */
unsigned hash_bytes(const void *data, size_t len);

#define HASH_FUNCTION(data, len, hash) \
	do { \
		(hash) = hash_bytes((data), (len)); \
	} while (0)
#define HASH_NONFATAL_OOM 1
#define uthash_nonfatal_oom(elt) ((elt)->add_failed = true)
#include <uthash.h>

#endif
