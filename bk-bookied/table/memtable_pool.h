/*
 * memtable_pool.h - keeps the memory chunks and the hash table size of a freed
 * memtable, so that the next memtable can reuse them.
 */
#ifndef BOOKIE_MEMTABLE_POOL_H
#define BOOKIE_MEMTABLE_POOL_H

#include "bk-bookied/io/keyed_hash.h"

#include <pthread.h>

#define POOL_CHUNK ((size_t)1024 * 1024)

struct memtable_pool {
	uint8_t **chunks; /* The chunks that are not in use. */
	size_t n, cap;
	/* Initial number of hash table slots for the next memtable, or 0 for
	 * the minimum. It is copied from the memtable that was last freed or
	 * trimmed. */
	uint32_t slots;
	struct hash_key hash_key;
	/*
	 * Bulk mode is on, which lets the memtable use huge pages. It is meant
	 * for journal replay, when no client waits for an entry and slow page
	 * faults do no harm. See pool_set_bulk().
	 */
	bool is_bulk;
	/* In bulk mode, `thread` faults in the `block_chunks` chunks at `block`, which
	 * the pool hands out when its other chunks are used up. */
	bool has_thread;
	pthread_t thread;
	uint8_t *block;
	size_t block_chunks;
};

/* Create an empty pool. */
struct memtable_pool *memtable_pool_new(void);
void memtable_pool_free(struct memtable_pool *pool);
/*
 * Begin or end bulk mode, which maps memory in large blocks to speed up journal
 * replay.
 */
void pool_set_bulk(struct memtable_pool *pool, bool is_bulk);

/*
 * Return a chunk of POOL_CHUNK bytes, or NULL if memory runs out. `nchunks` is
 * the number of chunks that the calling memtable already has. In bulk mode, it
 * determines how many chunks are mapped in advance.
 */
uint8_t *pool_take(struct memtable_pool *pool, size_t nchunks);
void pool_give(struct memtable_pool *pool, uint8_t *chunk);
/* Return the chunks that are not in use to the system. */
void pool_empty(struct memtable_pool *pool);

#endif
