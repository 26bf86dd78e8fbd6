/*
 * memtable_pool.c - keeps the memory chunks of memtables for reuse. Chunks are
 * allocated with mmap(2), so that adjacent chunks can share a huge page and
 * still be freed one by one.
 */
#include "bk-bookied/table/memtable_pool.h"

#include "base/array.h"
#include "base/thread.h"
#include "bk-bookied/io/heap.h"

#include <sodium.h>
#include <stdlib.h>
#include <sys/mman.h>

/* In bulk mode, which is used for journal replay, pool_take() maps several
 * chunks at once. It maps as many as the memtable already has, but at most
 * BULK_CHUNKS. */
#define BULK_CHUNKS 32

struct memtable_pool *
memtable_pool_new(void)
{
	struct memtable_pool *pool = calloc(1, sizeof(*pool));

	if (pool != NULL)
		randombytes_buf(&pool->hash_key, sizeof(pool->hash_key));
	return (pool);
}

static void *
populate(void *arg)
{
	const struct memtable_pool *pool = arg;

	heap_populate(pool->mapped, pool->mapped_size);
	return (NULL);
}

static void
join_thread(struct memtable_pool *pool)
{
	if (pool->has_thread)
		(void)pthread_join(pool->thread, NULL);
	pool->has_thread = false;
}

/* Fault in new chunks on another thread, because the page faults can cost as
 * much as filling the chunks. If no thread can be started, the pages are
 * faulted in on first use. */
static void
populate_in_background(struct memtable_pool *pool, uint8_t *data, size_t size)
{
	join_thread(pool);
	pool->mapped = data;
	pool->mapped_size = size;
	pool->has_thread = bk_thread_start(&pool->thread, populate, pool) == 0;
}

void
pool_set_bulk(struct memtable_pool *pool, bool is_bulk)
{
	join_thread(pool);
	pool->is_bulk = is_bulk;
}

void
pool_empty(struct memtable_pool *pool)
{
	join_thread(pool);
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
	size_t n = 1;
	uint8_t *data;

	if (pool->n > 0)
		return (pool->chunks[--pool->n]);
	if (pool->is_bulk && nchunks > 0)
		n = nchunks < BULK_CHUNKS ? nchunks : BULK_CHUNKS;
	data = mmap(NULL, n * POOL_CHUNK, PROT_READ | PROT_WRITE,
	    MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	if (data == MAP_FAILED)
		return (NULL);
	heap_prefer_huge(data, n * POOL_CHUNK);
	if (n * POOL_CHUNK > HEAP_HUGE_PAGE)
		populate_in_background(pool, data, n * POOL_CHUNK);
	while (--n > 0)
		pool_give(pool, data + n * POOL_CHUNK);
	return (data);
}
