/* cache.c - tests the bookie's extent cache. */
#include "bk-bookied/files/cache.h"

#include "bk-bookied/files/extent.h"
#include "t/lib/tap.h"

#include <stdlib.h>

#define LEDGERS 400
#define ENTRIES 3 /* Entries per extent. */
#define ENTRY 1500
/* Cache size in bytes that fits one extent of each ledger. */
#define ROOM (LEDGERS * (ENTRIES * ENTRY + 700))

/* Create an extent of ENTRIES entries of len bytes, starting at id first. */
static struct loaded_extent *
read_extent_of(int64_t ledger_id, int64_t first, size_t len)
{
	static const uint8_t bytes[ENTRY];
	struct bk_batch_entry e = {.header.ledger_id = ledger_id,
	    .payload = {bytes, len}};
	struct index_entry location = {.ledger_id = ledger_id,
	    .first = first,
	    .last = first + ENTRIES - 1,
	    .count = ENTRIES};
	struct bk_batch_builder builder = {0};
	struct bk_buf batch = {0};
	struct loaded_extent *x;

	for (int i = 0; i < ENTRIES; i++) {
		e.header.entry_id = first + i;
		if (bk_batch_add(&builder, &e) == -1)
			abort();
	}
	if (bk_batch_finish(&builder, NULL, &batch) == -1) {
		abort();
	} else {
		x = loaded_extent_copy(&location, bk_buf_content(&batch));
		if (loaded_extent_open(x, NULL) == -1)
			abort();
	}
	bk_batch_builder_fini(&builder);
	bk_buf_fini(&batch);
	return (x);
}

static struct loaded_extent *
read_extent(int64_t ledger_id, int64_t first)
{
	return (read_extent_of(ledger_id, first, ENTRY));
}

static void
keep(struct cache *c, int64_t ledger_id, int64_t first)
{
	struct loaded_extent *x = read_extent(ledger_id, first);

	cache_put(c, x);
	loaded_extent_unref(x);
}

static bool
has(struct cache *c, int64_t ledger_id, int64_t entry_id)
{
	struct loaded_extent *x = cache_find(c, ledger_id, entry_id);

	return (
	    x != NULL && loaded_extent_find(x, entry_id)->payload.len == ENTRY);
}

/* Count the ledgers for which this entry id is cached. */
static int
count(struct cache *c, int64_t entry_id)
{
	int n = 0;

	for (int64_t id = 0; id < LEDGERS; id++)
		n += has(c, id, entry_id);
	return (n);
}

static void
test_many_ledgers(struct cache *c)
{
	tap_case("the cache holds one extent for each of many ledgers");
	for (int64_t id = 0; id < LEDGERS; id++)
		keep(c, id, 0);
	is_int(count(c, 0), LEDGERS,
	    "the first entry of each of %d ledgers is cached", LEDGERS);
	is_int(count(c, ENTRIES - 1), LEDGERS,
	    "the last entry of each extent is cached");
	is_int(count(c, ENTRIES), 0,
	    "entries after the extents are not cached");
}

static void
test_busy_ledger(struct cache *c)
{
	tap_case("one busy ledger does not evict the others");
	for (int64_t first = 0; first < 1000; first += ENTRIES)
		keep(c, LEDGERS, first);
	ok(has(c, LEDGERS, 999), "the busy ledger's last entry is cached");
	ok(count(c, 0) > LEDGERS * 9 / 10,
	    "over 90%% of the other ledgers stay cached");
}

static void
test_eviction(struct cache *c)
{
	tap_case("extents are evicted in LRU order and on request");
	ok(has(c, 7, 0), "ledger 7 is cached, which marks it as used");
	for (int64_t id = LEDGERS + 1; id < 2 * LEDGERS - 1; id++)
		keep(c, id, 0);
	ok(has(c, 7, 0), "the recently used ledger survives new insertions");
	ok(!has(c, 6, 0) && !has(c, 8, 0), "unused ledgers are evicted");
	cache_evict_ledger(c, 7);
	ok(!has(c, 7, 0), "cache_forget() evicts the ledger");
	ok(has(c, 2 * LEDGERS - 2, 0), "cache_forget() keeps other ledgers");
	cache_clear(c);
	ok(!has(c, 2 * LEDGERS - 2, 0), "cache_empty() evicts everything");
}

static void
test_oversized_extent(void)
{
	struct cache *c = cache_new(ENTRY);
	struct loaded_extent *x = read_extent(1, 0);

	tap_case("an extent larger than the cache is not kept");
	cache_put(c, x);
	ok(!has(c, 1, 0), "the extent is not cached");
	is_int(x->refs, 1, "the reader's reference remains");
	loaded_extent_unref(x);
	cache_free(c);
}

static void
test_many_readers(void)
{
	struct cache *c = cache_new(64 << 20);
	int n = 0;

	tap_case("many readers of one ledger keep their extents");
	for (int64_t i = 0; i < 40; i++)
		keep(c, 1, i * 1000);
	for (int64_t i = 0; i < 40; i++)
		n += has(c, 1, i * 1000 + 1);
	is_int(n, 40, "all 40 extents are cached");
	cache_free(c);
}

/* Check that the cache limits its number of extents even if they are tiny.
 * Emptying a cache with very many items would block the event loop. */
static void
test_tiny_extents(void)
{
	struct cache *c = cache_new(1 << 20);
	struct loaded_extent *x;
	int n = 0;

	tap_case("tiny extents are charged a minimum size");
	for (int64_t id = 0; id < 5000; id++) {
		x = read_extent_of(id, 0, 24);
		cache_put(c, x);
		loaded_extent_unref(x);
	}
	for (int64_t id = 0; id < 5000; id++)
		n += cache_find(c, id, 0) != NULL;
	ok(n > 100 && n < 300, "the number of cached extents is bounded: %d",
	    n);
	cache_free(c);
}

int
main(void)
{
	struct cache *c = cache_new(ROOM);

	if (c == NULL)
		return (1);
	test_many_ledgers(c);
	test_busy_ledger(c);
	test_eviction(c);
	cache_free(c);
	test_oversized_extent();
	test_many_readers();
	test_tiny_extents();
	return (tap_done());
}
