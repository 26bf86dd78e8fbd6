/*
 * hub_table.c - a table of hashes against a plain list, as items come and go,
 * many of them side by side and some with the same hash.
 */
#include "client/hub/hub_table.h"
#include "t/lib/tap.h"

#include <stdlib.h>

#define ITEMS 3000
#define STEPS 200000
#define HASHES 1000 /* so that several items share one */

/* Hashes that fall into few places, so that long runs form. */
static uint64_t
hash_of(size_t item)
{
	return (((item % HASHES) / 7 << 20) + item % HASHES + 1);
}

static struct bk_hub_slot *
find(const struct bk_hub_table *t, const char *item, uint64_t hash)
{
	struct bk_hub_slot *slot = NULL;

	while ((slot = bk_hub_table_find(t, hash, slot)) != NULL) {
		if (slot->item == item)
			break;
	}
	return (slot);
}

int
main(void)
{
	static char items[ITEMS]; /* 1: in the table */
	struct bk_hub_table t = {0};
	struct bk_hub_slot *slot;
	size_t wrong = 0;
	size_t n = 0;
	size_t i;

	srandom(1);
	for (size_t step = 0; step < STEPS; step++) {
		i = (size_t)random() % ITEMS;
		slot = find(&t, &items[i], hash_of(i));
		wrong += (slot != NULL) != (items[i] == 1);
		if (slot != NULL) {
			bk_hub_table_remove(&t, slot);
			n--;
		} else {
			bk_hub_table_add(&t, hash_of(i))->item = &items[i];
			n++;
		}
		items[i] = !items[i];
	}
	is_int(wrong, 0, "what is there is found, what is gone is not");
	is_int(t.n, n, "and all are counted");
	for (i = 0; i < ITEMS; i++)
		wrong += (find(&t, &items[i], hash_of(i)) != NULL) !=
		    (items[i] == 1);
	is_int(wrong, 0, "so in the end");
	bk_hub_table_fini(&t);
	return (tap_done());
}
