/* hub_cache.c - tests the order in which the hub's entry cache evicts entries. */
#include "hub-relay/persistence/cache.h"

#include "t/lib/tap.h"

#include <stdlib.h>

#define KEY 1
#define SIZE 1000
#define CAPACITY 4
#define LARGE 5000

static struct bk_shard_position
position(uint32_t entry)
{
	return ((struct bk_shard_position){1, entry});
}

static void
add(struct cache *c, uint32_t entry)
{
	struct cached_entry *k = cached_new(KEY, calloc(1, SIZE), SIZE);

	k->entry.pos = position(entry);
	cache_add(c, k);
	cached_unref(k);
}

static bool
has(struct cache *c, uint32_t entry)
{
	return (cache_find(c, KEY, position(entry)) != NULL);
}

int
main(void)
{
	struct cache *c =
	    cache_new(CAPACITY * (sizeof(struct cached_entry) + SIZE));
	int wrong = 0;

	if (c == NULL)
		abort();
	tap_case("demoted entries do not displace other entries");
	for (uint32_t entry = 0; entry < 20; entry++) {
		add(c, entry);
		if (entry >= CAPACITY - 1)
			cache_demote(c, KEY, position(entry));
	}
	cache_demote(c, KEY, position(100));
	ok(has(c, 0) && has(c, 1) && has(c, 2), "the oldest entries remain");
	ok(!has(c, 18), "a demoted entry is evicted first");
	ok(has(c, 19), "a demoted entry remains until its space is needed");

	tap_case("a large cache finds exactly its newest entries");
	cache_resize(c, LARGE * (sizeof(struct cached_entry) + SIZE));
	for (uint32_t entry = 0; entry < 3 * LARGE; entry++)
		add(c, entry);
	for (uint32_t entry = 0; entry < 3 * LARGE; entry++)
		wrong += has(c, entry) != (entry >= 2 * LARGE);
	is_int(wrong, 0, "growth and eviction lose no other entry");
	ok(cache_find(c, KEY + 1, position(3 * LARGE - 1)) == NULL,
	    "another log does not find the entry at the same position");
	cache_free(c);
	return (tap_done());
}
