/*
 * cache.h - a cache of recently read extents, so that sequential readers load
 * each extent from disk only once. Only the event loop thread may use it.
 */
#ifndef BOOKIE_CACHE_H
#define BOOKIE_CACHE_H

#include "bk-bookied/files/lookup.h"

struct cache;

/* Create a cache of size bytes. Return NULL if memory runs out. */
struct cache *cache_new(size_t size);
void cache_free(struct cache *c);
/* Add an extent that is not cached yet, taking a reference to it. The least
 * recently used extents are evicted as needed. */
void cache_put(struct cache *c, struct loaded_extent *x);
/* Return a cached extent that contains the entry and set *entry, or return
 * NULL. No reference is added. */
struct loaded_extent *cache_find(struct cache *c, int64_t ledger_id,
    int64_t entry_id, struct bk_bytes *entry);
/* Evict the extents of one ledger, or of all ledgers. */
void cache_evict_ledger(struct cache *c, int64_t ledger_id);
void cache_clear(struct cache *c);

#endif
