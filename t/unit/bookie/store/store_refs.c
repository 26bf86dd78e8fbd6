/*
 * store_refs.c - tests the wraparound of memtable references. These 32-bit
 * numbers locate entries in a memtable, and wrap around after about 28 GB of
 * entries. A stale reference that a ledger holds must not then resolve to
 * another ledger's entry.
 */
#include "bk-bookied/store/store_impl.h"
#include "t/lib/fixtures/store_fixture.h"
#include "t/lib/tap.h"

/* First reference number of the last memtable before the numbers wrap
 * around. */
#define NEAR_THE_END 0xdffe0000U

/* Replace the empty active memtable by one whose references start at base. */
static bool
go_on_at(struct store *s, uint32_t base)
{
	uint32_t number = memtable_number(s->active);

	if (memtable_count(s->active) != 0)
		return (false);
	memtable_free(s->active);
	s->active = memtable_new(s->pool, number, base);
	return (true);
}

static bool
flush(struct store_fixture *f)
{
	struct store *s = f->store;

	store_freeze(s);
	for (int i = 0; s->frozen != NULL && i < 3000; i++)
		st_run_for(f, 10 * BK_MS);
	return (s->frozen == NULL);
}

int
main(void)
{
	struct store_fixture f;

	tap_case("a stale memtable reference never resolves to another ledger");
	st_init(&f, 1);
	is_int(st_open(&f), BK_OK, "a store opens");
	ok(go_on_at(f.store, NEAR_THE_END),
	    "references are moved close to the limit");
	is_int(st_add(&f, 1, 0), BK_OK, "ledger 1 gets its only entry");
	ok(flush(&f), "the memtable is flushed");
	ok(memtable_end(f.store->active) == memtable_base_first(),
	    "references restart");
	is_int(st_add(&f, 2, 0), BK_OK, "ledger 2 gets an entry");
	ok(flush(&f), "the second memtable is flushed");
	ok(go_on_at(f.store, NEAR_THE_END),
	    "references are close to the limit again");
	is_int(st_add(&f, 3, 5), BK_OK,
	    "ledger 3 gets an entry at ledger 1's old reference");
	is_str(st_list(&f, 1), "0", "ledger 1 lists only its own entry");
	is_int(store_remove(f.store, 1), BK_OK, "ledger 1 is removed");
	is_int(st_check(&f, 3, 5), BK_OK, "ledger 3 keeps its entry");
	st_reopen(&f);
	is_int(st_check(&f, 3, 5), BK_OK,
	    "ledger 3 keeps its entry after a restart");
	st_fini(&f);
	return (tap_done());
}
