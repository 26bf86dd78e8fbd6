/*
 * compact_number.c - tests that the output of a compaction is numbered after all
 * stored logs and before all memtables. Its copies would otherwise hide newer
 * entries and fences. The test includes the source, to reserve a number directly.
 *
 * files: in memory
 */
#include "bk-bookied/store/maintenance/store_compact.c"
#include "t/lib/fixtures/store_fixture.h"
#include "t/lib/tap.h"

#include <err.h>

static struct store_fixture f;

static void
await_flush(void)
{
	int64_t deadline = bk_clock_now() + 30 * BK_SECOND;

	while (f.store->frozen != NULL && bk_clock_now() < deadline)
		st_run_for(&f, BK_MS);
	if (f.store->frozen != NULL)
		errx(1, "the flush does not end");
}

static void
check_number(void)
{
	struct store *s = f.store;

	ok(has_number(s), "a number is usable");
	ok(s->set->n == 0 || s->tasks->number > index_high(s->set->files[0]),
	    "the output follows the stored logs");
	ok(s->tasks->number < memtable_number(s->active),
	    "the output precedes the active memtable");
}

int
main(void)
{
	tap_case(
	    "a compaction's output sorts between the logs and the memtables");
	st_init(&f, 1);
	f.config.journal_max = 64 << 10;
	f.config.ballast_bytes = 4096;
	st_reopen(&f);
	store_compact_pause(f.store, 3600 * BK_SECOND);
	check_number();

	/* A flush overtakes the reserved number. */
	is_int(st_add(&f, 1, 0), BK_OK, "an entry is added");
	store_freeze(f.store);
	await_flush();
	check_number();

	f.store->tasks->number = 0;
	is_int(st_add(&f, 1, 1), BK_OK, "another entry is added");
	ok(!has_number(f.store), "the compaction waits for an older memtable");
	await_flush();
	check_number();
	st_fini(&f);
	return (tap_done());
}
