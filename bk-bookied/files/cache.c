/* cache.c - an LRU cache of extents, hashed by ledger id. */
#include "bk-bookied/files/cache.h"

#include "bk-bookied/io/keyed_hash.h"

#include <sodium.h>
#include <stdlib.h>

/* Bounds on the number of extents that one ledger may have in the cache; see
 * ledger_max(). The per-ledger limit stops a busy ledger from evicting the
 * extents of all other ledgers, and keeps the hash chains short. A sequential
 * reader needs only two cached extents. */
#define LEDGER_MIN 8
#define LEDGER_MAX 64
/* One ledger may use 1/LEDGER_SHARE of the cache. That share is converted to a
 * number of extents, and clamped to between LEDGER_MIN and LEDGER_MAX. */
#define LEDGER_SHARE 16

/* Each extent counts as at least this many bytes toward the cache size, which
 * limits the number of cached extents. Without that limit, freeing a cache full
 * of tiny extents would block the event loop. The hash table has one chain per
 * MIN_CHARGE bytes of cache. */
#define MIN_CHARGE 4096

TAILQ_HEAD(loaded_queue, loaded_extent);
LIST_HEAD(loaded_list, loaded_extent);

struct cache {
	struct hash_key hash_key;
	size_t size, used;   /* Capacity and current size, in bytes. */
	unsigned ledger_max; /* Limit on extents per ledger. */
	/* All cached extents, most recently used first. */
	struct loaded_queue by_use;
	size_t nchains;
	struct loaded_list chains[]; /* Hash chains, each in LRU order. */
};

static unsigned
ledger_max(size_t size)
{
	size_t n = size / LEDGER_SHARE / EXTENT_MAX;

	return (n < LEDGER_MIN ? LEDGER_MIN :
		n > LEDGER_MAX ? LEDGER_MAX :
				 (unsigned)n);
}

struct cache *
cache_new(size_t size)
{
	size_t nchains = size / MIN_CHARGE + 1;
	struct cache *c =
	    calloc(1, sizeof(*c) + nchains * sizeof(struct loaded_list));

	if (c == NULL)
		return (NULL);
	randombytes_buf(&c->hash_key, sizeof(c->hash_key));
	c->size = size;
	c->ledger_max = ledger_max(size);
	TAILQ_INIT(&c->by_use);
	c->nchains = nchains;
	return (c);
}

void
cache_free(struct cache *c)
{
	if (c == NULL)
		return;
	cache_clear(c);
	free(c);
}

static struct loaded_list *
chain_of(struct cache *c, int64_t ledger_id)
{
	return (&c->chains[keyed_hash(&c->hash_key, (uint64_t)ledger_id) %
	    c->nchains]);
}

static size_t
charged_size(const struct loaded_extent *x)
{
	size_t size = loaded_extent_size(x);

	return (size < MIN_CHARGE ? MIN_CHARGE : size);
}

static void
evict(struct cache *c, struct loaded_extent *x)
{
	TAILQ_REMOVE(&c->by_use, x, by_use);
	LIST_REMOVE(x, chain);
	c->used -= charged_size(x);
	loaded_extent_unref(x);
}

/* Evict a ledger's extents, except for the `kept` most recently used ones. */
static void
evict_older(struct cache *c, int64_t ledger_id, unsigned kept)
{
	struct loaded_extent *x, *next;

	LIST_FOREACH_SAFE(x, chain_of(c, ledger_id), chain, next) {
		if (x->location.ledger_id != ledger_id)
			continue;
		if (kept == 0)
			evict(c, x);
		else
			kept--;
	}
}

void
cache_put(struct cache *c, struct loaded_extent *x)
{
	x->refs++;
	c->used += charged_size(x);
	TAILQ_INSERT_HEAD(&c->by_use, x, by_use);
	LIST_INSERT_HEAD(chain_of(c, x->location.ledger_id), x, chain);
	evict_older(c, x->location.ledger_id, c->ledger_max);
	while (c->used > c->size)
		evict(c, TAILQ_LAST(&c->by_use, loaded_queue));
}

static struct loaded_extent *
mark_used(struct cache *c, struct loaded_extent *x)
{
	TAILQ_REMOVE(&c->by_use, x, by_use);
	TAILQ_INSERT_HEAD(&c->by_use, x, by_use);
	LIST_REMOVE(x, chain);
	LIST_INSERT_HEAD(chain_of(c, x->location.ledger_id), x, chain);
	return (x);
}

struct loaded_extent *
cache_find(struct cache *c, int64_t ledger_id, int64_t entry_id)
{
	struct loaded_extent *x;

	LIST_FOREACH(x, chain_of(c, ledger_id), chain)
		if (x->location.ledger_id == ledger_id &&
		    x->location.first <= entry_id &&
		    x->location.last >= entry_id &&
		    !bk_runs_contain(&x->superseded, entry_id) &&
		    loaded_extent_find(x, entry_id) != NULL)
			return (mark_used(c, x));
	return (NULL);
}

struct loaded_extent *
cache_find_at(struct cache *c, const struct index_entry *location)
{
	struct loaded_extent *x;

	LIST_FOREACH(x, chain_of(c, location->ledger_id), chain)
		if (x->location.ledger_id == location->ledger_id &&
		    x->location.log == location->log &&
		    x->location.offset == location->offset)
			return (mark_used(c, x));
	return (NULL);
}

void
cache_evict_ledger(struct cache *c, int64_t ledger_id)
{
	evict_older(c, ledger_id, 0);
}

void
cache_clear(struct cache *c)
{
	while (!TAILQ_EMPTY(&c->by_use))
		evict(c, TAILQ_FIRST(&c->by_use));
}
