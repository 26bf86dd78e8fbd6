/*
 * cache.h - entries of shards' logs in memory, shared by reference: those
 * written or read lately, of all shards, the least used going first.
 */
#ifndef HUB_CACHE_H
#define HUB_CACHE_H

#include "hub-relay/persistence/log.h"

#include <bsd/sys/queue.h>

/* An entry, as long as somebody holds it. */
struct cached_entry {
	struct log_entry entry;
	uint8_t *data; /* where the payload lies */
	unsigned refs;
	uint32_t shard;
	uint64_t ticket;                  /* log.c: of its last record */
	STAILQ_ENTRY(cached_entry) queue; /* log.c */

	struct cached_entry *next; /* in its chain of the table */
	TAILQ_ENTRY(cached_entry) lru_link;
};

/* An entry with one reference; it takes over data, from malloc. NULL when out of
 * memory, and data stays the caller's. */
struct cached_entry *cached_new(uint32_t shard, uint8_t *data, size_t len);
struct cached_entry *cached_ref(struct cached_entry *k);
/* NULL is fine. */
void cached_unref(struct cached_entry *k);

/* Put an entry in, unless its place is there already. */
void cache_add(struct cache *c, struct cached_entry *k);
/* The entry, to be held by who wants it beyond this turn; or NULL. */
struct cached_entry *cache_find(struct cache *c, uint32_t shard,
    struct bk_shard_place place);

#endif
