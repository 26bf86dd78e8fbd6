/*
 * hash_table.c - checks the hash table against an array of flags during random
 * insertions and removals, with many collisions and duplicate hashes.
 */
#include "base/hash_table.h"
#include "t/lib/tap.h"

#include <stdlib.h>

#define ITEMS 3000
#define STEPS 200000
/* Number of distinct hash values. It is small, so that items share hashes. */
#define HASHES 1000

/* Return hashes that share few home slots, so that long probe runs form. */
static uint64_t
hash_of(size_t item)
{
	return (((item % HASHES) / 7 << 20) + item % HASHES + 1);
}

static struct bk_hash_slot *
find(const struct bk_hash_table *t, const char *item, uint64_t hash)
{
	struct bk_hash_slot *slot = NULL;

	while ((slot = bk_hash_table_find(t, hash, slot)) != NULL) {
		if (slot->item == item)
			break;
	}
	return (slot);
}

int
main(void)
{
	static char items[ITEMS]; /* 1 if the item is in the table */
	struct bk_hash_table t = {0};
	struct bk_hash_slot *slot;
	size_t wrong = 0;
	size_t n = 0;
	size_t i;

	tap_case("random insertions and removals keep the table consistent");
	srandom(1);
	for (size_t step = 0; step < STEPS; step++) {
		i = (size_t)random() % ITEMS;
		slot = find(&t, &items[i], hash_of(i));
		wrong += (slot != NULL) != (items[i] == 1);
		if (slot != NULL) {
			bk_hash_table_remove(&t, slot);
			n--;
		} else {
			bk_hash_table_add(&t, hash_of(i))->item = &items[i];
			n++;
		}
		items[i] = !items[i];
	}
	is_int(wrong, 0,
	    "each lookup finds exactly the items that are present");
	is_int(t.n, n, "the item count is correct");
	for (i = 0; i < ITEMS; i++)
		wrong += (find(&t, &items[i], hash_of(i)) != NULL) !=
		    (items[i] == 1);
	is_int(wrong, 0, "the final contents are correct");
	bk_hash_table_fini(&t);
	return (tap_done());
}
