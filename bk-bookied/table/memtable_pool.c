/*
 * memtable_pool.c - keeps the chunks of memtables for reuse. Chunks are mapped
 * directly, so that several can share huge pages and still be freed one by one.
 */
#include "bk-bookied/table/memtable_pool.h"

#include "base/array.h"
#include "bk-bookied/io/heap.h"

#include <sodium.h>
#include <stdlib.h>
#include <sys/mman.h>

/* In bulk mode, a memtable with BULK_AFTER chunks maps BULK_CHUNKS at a time. */
#define BULK_AFTER 2
#define BULK_CHUNKS 32

struct memtable_pool *
memtable_pool_new(void)
{
	struct memtable_pool *pool = calloc(1, sizeof(*pool));

	if (pool != NULL)
		randombytes_buf(&pool->hash_key, sizeof(pool->hash_key));
	return (pool);
}

void
pool_empty(struct memtable_pool *pool)
{
	while (pool->n > 0)
		(void)munmap(pool->chunks[--pool->n], POOL_CHUNK);
}

void
memtable_pool_free(struct memtable_pool *pool)
{
	if (pool == NULL)
		return;
	pool_empty(pool);
	free(pool->chunks);
	free(pool);
}

void
pool_give(struct memtable_pool *pool, uint8_t *chunk)
{
	if (BK_ARRAY_RESERVE(pool->chunks, pool->cap, pool->n + 1) == -1)
		(void)munmap(chunk, POOL_CHUNK);
	else
		pool->chunks[pool->n++] = chunk;
}

uint8_t *
pool_take(struct memtable_pool *pool, size_t nchunks)
{
	size_t n = pool->is_bulk && nchunks >= BULK_AFTER ? BULK_CHUNKS : 1;
	uint8_t *data;

	if (pool->n > 0)
		return (pool->chunks[--pool->n]);
	data = mmap(NULL, n * POOL_CHUNK, PROT_READ | PROT_WRITE,
	    MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	if (data == MAP_FAILED)
		return (NULL);
	heap_prefer_huge(data, n * POOL_CHUNK);
	while (--n > 0)
		pool_give(pool, data + n * POOL_CHUNK);
	return (data);
}
