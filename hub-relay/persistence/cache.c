/* cache.c - implements the entry cache as a hash table and an LRU list. */
#include "hub-relay/persistence/cache.h"

#include "hub-relay/persistence/packed_entry.h"

#include <stdlib.h>

#define BUCKETS_MIN 1024

struct cache {
	/* Hash table of nbuckets (a power of two) chains. */
	struct cached_entry **buckets;
	size_t nbuckets;
	size_t n;
	size_t bytes, max;
	uint32_t last_key;
	struct log_load load;
	TAILQ_HEAD(lru_list, cached_entry) lru; /* most recently used first */
};

uint32_t
cache_new_key(struct cache *c)
{
	return (++c->last_key);
}

size_t
cache_capacity(const struct cache *c)
{
	return (c->max);
}

struct log_load *
cache_load(struct cache *c)
{
	return (&c->load);
}

void
cache_pack_from(struct cache *c, int64_t time)
{
	c->load.pack_from = time;
}

struct cached_entry *
cached_new(uint32_t key, uint8_t *data, size_t len)
{
	struct cached_entry *k = calloc(1, sizeof(*k));

	if (k == NULL)
		return (NULL);
	k->key = key;
	k->data = data;
	k->entry.payload = (struct bk_bytes){data, len};
	k->refs = 1;
	return (k);
}

struct cached_entry *
cached_ref(struct cached_entry *k)
{
	k->refs++;
	return (k);
}

void
cached_unref(struct cached_entry *k)
{
	if (k == NULL || --k->refs > 0)
		return;
	free(k->data);
	free(k);
}

bool
cached_unpack(struct cached_entry *k)
{
	uint8_t *copy;

	if (!entry_unpack(&k->entry.payload, &copy))
		return (false);
	if (copy != NULL) {
		free(k->data);
		k->data = copy;
	}
	return (true);
}

static size_t
entry_size(const struct cached_entry *k)
{
	return (sizeof(*k) + k->entry.payload.len);
}

/* Return the hash bucket of a log position. Clients cannot choose positions to
 * force collisions, so a multiplicative hash is enough. Use its high bits,
 * which depend on all input bits. */
static struct cached_entry **
bucket(const struct cache *c, uint32_t key, struct bk_shard_position pos)
{
	uint64_t h = (uint64_t)pos.ledger << 32 | pos.entry;

	h = (h ^ (uint64_t)key << 48) * UINT64_C(0x9e3779b97f4a7c15);
	return (&c->buckets[((h >> 32) * c->nbuckets) >> 32]);
}

static struct cached_entry **
slot(const struct cache *c, uint32_t key, struct bk_shard_position pos)
{
	struct cached_entry **at = bucket(c, key, pos);

	while (*at != NULL &&
	    ((*at)->key != key || (*at)->entry.pos.entry != pos.entry ||
		(*at)->entry.pos.ledger != pos.ledger))
		at = &(*at)->next;
	return (at);
}

static void
evict(struct cache *c, struct cached_entry *k)
{
	*slot(c, k->key, k->entry.pos) = k->next;
	TAILQ_REMOVE(&c->lru, k, lru_link);
	c->n--;
	c->bytes -= entry_size(k);
	cached_unref(k);
}

/* Double the number of buckets. When out of memory, keep the old ones. */
static void
grow(struct cache *c)
{
	size_t n = c->nbuckets * 2;
	struct cached_entry **buckets =
				calloc(n, sizeof(struct cached_entry *)),
			    **at, *k;

	if (buckets == NULL)
		return;
	free(c->buckets);
	c->buckets = buckets;
	c->nbuckets = n;
	TAILQ_FOREACH(k, &c->lru, lru_link) {
		at = bucket(c, k->key, k->entry.pos);
		k->next = *at;
		*at = k;
	}
}

static void
evict_to_limit(struct cache *c)
{
	while (c->bytes > c->max)
		evict(c, TAILQ_LAST(&c->lru, lru_list));
}

void
cache_resize(struct cache *c, size_t bytes)
{
	c->max = bytes;
	evict_to_limit(c);
}

void
cache_add(struct cache *c, struct cached_entry *k)
{
	struct cached_entry **at;

	if (entry_size(k) > c->max / 4)
		return;
	if (c->n >= c->nbuckets)
		grow(c);
	at = slot(c, k->key, k->entry.pos);
	if (*at != NULL)
		return;
	*at = cached_ref(k);
	k->next = NULL;
	TAILQ_INSERT_HEAD(&c->lru, k, lru_link);
	c->n++;
	c->bytes += entry_size(k);
	evict_to_limit(c);
}

struct cached_entry *
cache_find(struct cache *c, uint32_t key, struct bk_shard_position pos)
{
	struct cached_entry *k = *slot(c, key, pos);

	if (k != NULL) {
		TAILQ_REMOVE(&c->lru, k, lru_link);
		TAILQ_INSERT_HEAD(&c->lru, k, lru_link);
	}
	return (k);
}

void
cache_demote(struct cache *c, uint32_t key, struct bk_shard_position pos)
{
	struct cached_entry *k = *slot(c, key, pos);

	if (k != NULL) {
		TAILQ_REMOVE(&c->lru, k, lru_link);
		TAILQ_INSERT_TAIL(&c->lru, k, lru_link);
	}
}

struct cache *
cache_new(size_t bytes)
{
	struct cache *c = calloc(1, sizeof(*c));

	if (c == NULL)
		return (NULL);
	c->nbuckets = BUCKETS_MIN;
	c->max = bytes;
	TAILQ_INIT(&c->lru);
	TAILQ_INIT(&c->load.uncreated);
	c->buckets = calloc(c->nbuckets, sizeof(struct cached_entry *));
	if (c->buckets == NULL) {
		free(c);
		return (NULL);
	}
	return (c);
}

void
cache_free(struct cache *c)
{
	struct cached_entry *k;

	if (c == NULL)
		return;
	while ((k = TAILQ_FIRST(&c->lru)) != NULL)
		evict(c, k);
	free(c->buckets);
	free(c);
}
