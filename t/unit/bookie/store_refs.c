/*
 * References to memory begin anew after some 28 GB of entries. A ledger that was
 * written to just before must not take another's entries for its own when the
 * same references come again.
 */
#include "bk-bookied/store/store_impl.h"
#include "t/lib/store_fixture.h"
#include "t/lib/tap.h"

#define NEAR_THE_END 0xdffe0000U /* the memtable that begins here is the last */

/* As if all between had been added: the store's memory, which is empty, goes on at
 * this reference. */
static bool
go_on_at(struct store *s, uint32_t base)
{
	uint32_t number = memtable_number(s->active);

	if (memtable_count(s->active) != 0)
		return (false);
	memtable_free(s->active);
	s->active = memtable_new(s->pool, number, base);
	return (s->active != NULL);
}

static bool
flush(struct store_fixture *f)
{
	struct store *s = f->store;

	if (!store_freeze(s))
		return (false);
	for (int i = 0; s->frozen != NULL && i < 3000; i++)
		st_turn(f, 10 * BK_MS);
	return (s->frozen == NULL);
}

int
main(void)
{
	struct store_fixture f;

	st_init(&f, 1);
	is_int(st_open(&f), BK_OK, "a store opens");
	ok(go_on_at(f.store, NEAR_THE_END), "its references are near the end");
	is_int(st_add(&f, 1, 0), BK_OK, "a ledger gets its only entry");
	ok(flush(&f), "memory is flushed");
	ok(memtable_end(f.store->active) == memtable_base_first(),
	    "references begin anew");
	is_int(st_add(&f, 2, 0), BK_OK, "others are added to");
	ok(flush(&f), "and flushed");
	ok(go_on_at(f.store, NEAR_THE_END),
	    "until they are near the end again");
	is_int(st_add(&f, 3, 5), BK_OK, "another ledger gets an entry there");
	is_str(st_list(&f, 1), "0", "the first one has its own");
	is_int(store_remove(f.store, 1), BK_OK, "and is removed");
	is_int(st_check(&f, 3, 5), BK_OK, "the other keeps what it has");
	st_reopen(&f);
	is_int(st_check(&f, 3, 5), BK_OK, "also after a start");
	st_fini(&f);
	return (tap_done());
}
