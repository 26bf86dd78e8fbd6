/*
 * cache.h - a cache of recently read extents, so that sequential readers load
 * and decompress each extent only once. Only the event loop thread may use it.
 */
#ifndef BOOKIE_CACHE_H
#define BOOKIE_CACHE_H

#include "bk-bookied/files/loaded.h"

struct cache;

/* Create a cache of size bytes. Return NULL if memory runs out. */
struct cache *cache_new(size_t size);
void cache_free(struct cache *c);
/*
 * Add an extent to the cache, taking a reference to it. The caller must have
 * called loaded_extent_open() on it. The least recently used extents are
 * evicted as needed.
 */
void cache_put(struct cache *c, struct loaded_extent *x);
/* Return a cached extent that has the newest flushed copy of the entry, or NULL.
 * No reference is added. */
struct loaded_extent *cache_find(struct cache *c, int64_t ledger_id,
    int64_t entry_id);
/* Return the cached extent with the ledger, log and offset of `location`, or
 * NULL. No reference is added. */
struct loaded_extent *cache_find_at(struct cache *c,
    const struct index_entry *location);
/* Evict the extents of one ledger, or of all ledgers. */
void cache_evict_ledger(struct cache *c, int64_t ledger_id);
void cache_clear(struct cache *c);

#endif
