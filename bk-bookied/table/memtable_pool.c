/*
 * memtable_pool.c - keeps the memory chunks of memtables for reuse. Chunks are
 * allocated with mmap(2), so that adjacent chunks can share a huge page and
 * still be freed one by one.
 */
#include "bk-bookied/table/memtable_pool.h"

#include "base/os/thread.h"
#include "base/xalloc.h"
#include "bk-bookied/io/heap.h"

#include <sodium.h>
#include <stdlib.h>

/* In bulk mode, which is used for journal replay, pool_take() maps a block of
 * chunks before they are needed. A block has at most BLOCK_CHUNKS_MAX chunks,
 * and at most 1/BLOCK_SHARE of the chunks that the memtable already has. */
#define BLOCK_CHUNKS_MAX 32
#define BLOCK_SHARE 8
#define HUGE_PAGE_CHUNKS (HEAP_HUGE_PAGE / POOL_CHUNK)

struct memtable_pool *
memtable_pool_new(void)
{
	struct memtable_pool *pool = xcalloc(1, sizeof(*pool));

	randombytes_buf(&pool->hash_key, sizeof(pool->hash_key));
	return (pool);
}

static void *
populate(void *arg)
{
	const struct memtable_pool *pool = arg;

	heap_populate(pool->block, pool->block_chunks * POOL_CHUNK);
	return (NULL);
}

static uint8_t *
map_chunks(size_t n)
{
	uint8_t *data = heap_map(n * POOL_CHUNK);

	if (data != NULL)
		heap_prefer_huge(data, n * POOL_CHUNK);
	return (data);
}

/* Map a block of n chunks, and fault it in on another thread, because the page faults
 * can cost more than filling the chunks. If no thread can be started, the pages are
 * faulted in on first use. */
static void
begin_block(struct memtable_pool *pool, size_t n)
{
	pool->block = map_chunks(n);
	if (pool->block == NULL)
		return;
	pool->block_chunks = n;
	pool->has_thread = bk_thread_start(&pool->thread, populate, pool) == 0;
}

/* Wait until the block from begin_block(), if any, is faulted in, and add its chunks
 * to the pool. */
static void
finish_block(struct memtable_pool *pool)
{
	if (pool->has_thread)
		(void)pthread_join(pool->thread, NULL);
	pool->has_thread = false;
	while (pool->block_chunks > 0)
		pool_give(pool,
		    pool->block + --pool->block_chunks * POOL_CHUNK);
}

void
pool_set_bulk(struct memtable_pool *pool, bool is_bulk)
{
	finish_block(pool);
	pool->is_bulk = is_bulk;
}

void
pool_empty(struct memtable_pool *pool)
{
	finish_block(pool);
	while (pool->n > 0)
		heap_unmap(pool->chunks[--pool->n], POOL_CHUNK);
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
	XARRAY_RESERVE(pool->chunks, pool->cap, pool->n + 1);
	pool->chunks[pool->n++] = chunk;
}

uint8_t *
pool_take(struct memtable_pool *pool, size_t nchunks)
{
	size_t n = nchunks / BLOCK_SHARE / HUGE_PAGE_CHUNKS * HUGE_PAGE_CHUNKS;

	if (pool->n == 0 && pool->is_bulk && n > 0) {
		finish_block(pool);
		begin_block(pool, n < BLOCK_CHUNKS_MAX ? n : BLOCK_CHUNKS_MAX);
	}
	return (pool->n > 0 ? pool->chunks[--pool->n] : map_chunks(1));
}
