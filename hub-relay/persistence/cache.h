/*
 * cache.h - entries of shards' logs in memory, shared by reference: those
 * written or read lately, of all shards, the least used going first.
 */
#ifndef HUB_CACHE_H
#define HUB_CACHE_H

#include "hub-relay/persistence/log.h"

#include <bsd/sys/queue.h>

/* An entry, as long as somebody holds it. */
struct kept {
	struct log_entry entry;
	uint8_t *data; /* where the payload lies */
	unsigned refs;
	uint32_t shard;
	uint64_t ticket;          /* log.c: of its last record */
	STAILQ_ENTRY(kept) queue; /* log.c */

	struct kept *next; /* in its chain of the table */
	TAILQ_ENTRY(kept) age;
};

/* An entry with one reference; it takes over data, from malloc. NULL when out of
 * memory, and data stays the caller's. */
struct kept *kept_new(uint32_t shard, uint8_t *data, size_t len);
struct kept *kept_hold(struct kept *k);
/* NULL is fine. */
void kept_drop(struct kept *k);

/* Put an entry in, unless its place is there already. */
void cache_add(struct cache *c, struct kept *k);
/* The entry, to be held by who wants it beyond this turn; or NULL. */
struct kept *cache_find(struct cache *c, uint32_t shard,
    struct bk_shard_place place);

#endif
