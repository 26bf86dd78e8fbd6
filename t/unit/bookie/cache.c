/* cache.c - which extents a bookie keeps of those it has read. */
#include "bk-bookied/files/cache.h"

#include "bk-bookied/files/extent.h"
#include "t/lib/tap.h"

#include <stdlib.h>

#define LEDGERS 400
#define ENTRIES 3 /* of an extent */
#define ENTRY 1500
#define ROOM (LEDGERS * (ENTRIES * ENTRY + 500)) /* one extent of each ledger */

/* An extent as it was read: ENTRIES entries of a ledger, from first on, each of len
 * bytes. */
static struct loaded *
read_extent_of(int64_t ledger_id, int64_t first, size_t len)
{
	static const uint8_t bytes[ENTRY];
	struct extent_item items[ENTRIES];
	struct record record = {.ledger_id = ledger_id};
	struct loaded *x;
	size_t size;

	for (int i = 0; i < ENTRIES; i++)
		items[i] = (struct extent_item){first + i, {bytes, len}};
	(void)extent_fit(items, ENTRIES, &size);
	x = calloc(1, sizeof(*x) + size);
	if (x == NULL)
		abort();
	extent_encode(items, ENTRIES, 0, x->data, size, &record);
	x->users = 1;
	x->record = record;
	x->bytes = (struct bk_bytes){x->data, size};
	return (x);
}

static struct loaded *
read_extent(int64_t ledger_id, int64_t first)
{
	return (read_extent_of(ledger_id, first, ENTRY));
}

static void
keep(struct cache *c, int64_t ledger_id, int64_t first)
{
	struct loaded *x = read_extent(ledger_id, first);

	cache_put(c, x);
	loaded_unref(x);
}

static bool
has(struct cache *c, int64_t ledger_id, int64_t entry_id)
{
	struct bk_bytes entry;

	return (cache_find(c, ledger_id, entry_id, &entry) != NULL &&
	    entry.len == ENTRY);
}

/* How many of the ledgers have this entry here. */
static int
count(struct cache *c, int64_t entry_id)
{
	int n = 0;

	for (int64_t id = 0; id < LEDGERS; id++)
		n += has(c, id, entry_id);
	return (n);
}

static void
many_readers(struct cache *c)
{
	for (int64_t id = 0; id < LEDGERS; id++)
		keep(c, id, 0);
	is_int(count(c, 0), LEDGERS, "%d readers in order find the first entry",
	    LEDGERS);
	is_int(count(c, ENTRIES - 1), LEDGERS, "and the last of their extents");
	is_int(count(c, ENTRIES), 0, "and none behind them");
}

static void
one_reader(struct cache *c)
{
	for (int64_t first = 0; first < 1000; first += ENTRIES)
		keep(c, LEDGERS, first);
	ok(has(c, LEDGERS, 999), "one who reads much finds its last entry");
	ok(count(c, 0) > LEDGERS * 9 / 10, "and leaves the others theirs");
}

static void
what_goes(struct cache *c)
{
	ok(has(c, 7, 0), "who has been used just now");
	for (int64_t id = LEDGERS + 1; id < 2 * LEDGERS - 1; id++)
		keep(c, id, 0);
	ok(has(c, 7, 0), "stays when others come");
	ok(!has(c, 6, 0) && !has(c, 8, 0), "and who was not goes");
	cache_forget(c, 7);
	ok(!has(c, 7, 0), "a ledger can be forgotten");
	ok(has(c, 2 * LEDGERS - 2, 0), "and others are not");
	cache_empty(c);
	ok(!has(c, 2 * LEDGERS - 2, 0), "until all are");
}

static void
too_large(void)
{
	struct cache *c = cache_new(ENTRY);
	struct loaded *x = read_extent(1, 0);

	cache_put(c, x);
	ok(!has(c, 1, 0), "what is larger than the cache is not kept");
	is_int(x->users, 1, "and its reader still has it");
	loaded_unref(x);
	cache_free(c);
}

static void
readers_of_one(void)
{
	struct cache *c = cache_new(64 << 20);
	int n = 0;

	for (int64_t i = 0; i < 40; i++)
		keep(c, 1, i * 1000);
	for (int64_t i = 0; i < 40; i++)
		n += has(c, 1, i * 1000 + 1);
	is_int(n, 40, "40 readers of one ledger find what is theirs");
	cache_free(c);
}

/* All are dropped in one turn of the loop. */
static void
small_ones(void)
{
	struct cache *c = cache_new(1 << 20);
	struct bk_bytes entry;
	struct loaded *x;
	int n = 0;

	for (int64_t id = 0; id < 5000; id++) {
		x = read_extent_of(id, 0, 24);
		cache_put(c, x);
		loaded_unref(x);
	}
	for (int64_t id = 0; id < 5000; id++)
		n += cache_find(c, id, 0, &entry) != NULL;
	ok(n > 100 && n < 300, "of the smallest extents not too many: %d", n);
	cache_free(c);
}

int
main(void)
{
	struct cache *c = cache_new(ROOM);

	if (c == NULL)
		return (1);
	many_readers(c);
	one_reader(c);
	what_goes(c);
	cache_free(c);
	too_large();
	readers_of_one();
	small_ones();
	return (tap_done());
}
