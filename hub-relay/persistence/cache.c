/* cache.c - a hash table of entries, and a list by their last use. */
#include "hub-relay/persistence/cache.h"

#include <stdlib.h>

#define BUCKETS_MIN 1024

struct cache {
	struct kept **buckets; /* a power of two */
	size_t nbuckets;
	size_t n;
	size_t bytes, max;
	TAILQ_HEAD(by_age, kept) ages; /* the latest first */
};

struct kept *
kept_new(uint32_t shard, uint8_t *data, size_t len)
{
	struct kept *k = calloc(1, sizeof(*k));

	if (k == NULL)
		return (NULL);
	k->shard = shard;
	k->data = data;
	k->entry.payload = (struct bk_bytes){data, len};
	k->refs = 1;
	return (k);
}

struct kept *
kept_hold(struct kept *k)
{
	k->refs++;
	return (k);
}

void
kept_drop(struct kept *k)
{
	if (k == NULL || --k->refs > 0)
		return;
	free(k->data);
	free(k);
}

static size_t
weight(const struct kept *k)
{
	return (sizeof(*k) + k->entry.payload.len);
}

/* Places are given by us, one after the other: any mixing does. The highest bits
 * have something of all others. */
static struct kept **
bucket(const struct cache *c, uint32_t shard, struct bk_shard_place place)
{
	uint64_t h = (uint64_t)place.ledger << 32 | place.entry;

	h = (h ^ (uint64_t)shard << 48) * UINT64_C(0x9e3779b97f4a7c15);
	return (&c->buckets[((h >> 32) * c->nbuckets) >> 32]);
}

static struct kept **
slot(const struct cache *c, uint32_t shard, struct bk_shard_place place)
{
	struct kept **at = bucket(c, shard, place);

	while (*at != NULL &&
	    ((*at)->shard != shard || (*at)->entry.place.entry != place.entry ||
		(*at)->entry.place.ledger != place.ledger))
		at = &(*at)->next;
	return (at);
}

static void
evict(struct cache *c, struct kept *k)
{
	*slot(c, k->shard, k->entry.place) = k->next;
	TAILQ_REMOVE(&c->ages, k, age);
	c->n--;
	c->bytes -= weight(k);
	kept_drop(k);
}

/* Twice the table, if there is memory for it. */
static void
grow(struct cache *c)
{
	size_t n = c->nbuckets * 2;
	struct kept **buckets = calloc(n, sizeof(struct kept *)), **at, *k;

	if (buckets == NULL)
		return;
	free(c->buckets);
	c->buckets = buckets;
	c->nbuckets = n;
	TAILQ_FOREACH(k, &c->ages, age) {
		at = bucket(c, k->shard, k->entry.place);
		k->next = *at;
		*at = k;
	}
}

static void
make_room(struct cache *c)
{
	while (c->bytes > c->max)
		evict(c, TAILQ_LAST(&c->ages, by_age));
}

void
cache_resize(struct cache *c, size_t bytes)
{
	c->max = bytes;
	make_room(c);
}

void
cache_add(struct cache *c, struct kept *k)
{
	struct kept **at;

	if (weight(k) > c->max / 4)
		return;
	if (c->n >= c->nbuckets)
		grow(c);
	at = slot(c, k->shard, k->entry.place);
	if (*at != NULL)
		return;
	*at = kept_hold(k);
	k->next = NULL;
	TAILQ_INSERT_HEAD(&c->ages, k, age);
	c->n++;
	c->bytes += weight(k);
	make_room(c);
}

struct kept *
cache_find(struct cache *c, uint32_t shard, struct bk_shard_place place)
{
	struct kept *k = *slot(c, shard, place);

	if (k != NULL) {
		TAILQ_REMOVE(&c->ages, k, age);
		TAILQ_INSERT_HEAD(&c->ages, k, age);
	}
	return (k);
}

struct cache *
cache_new(size_t bytes)
{
	struct cache *c = calloc(1, sizeof(*c));

	if (c == NULL)
		return (NULL);
	c->nbuckets = BUCKETS_MIN;
	c->max = bytes;
	TAILQ_INIT(&c->ages);
	c->buckets = calloc(c->nbuckets, sizeof(struct kept *));
	if (c->buckets == NULL) {
		free(c);
		return (NULL);
	}
	return (c);
}

void
cache_free(struct cache *c)
{
	struct kept *k;

	if (c == NULL)
		return;
	while ((k = TAILQ_FIRST(&c->ages)) != NULL)
		evict(c, k);
	free(c->buckets);
	free(c);
}
