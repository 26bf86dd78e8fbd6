/*
 * scrub.c - tests that requested and periodic scrubs read all files and find
 * damage. Only the affected ledgers may be put in limbo, which marks them as
 * possibly missing entries.
 */
#include "t/lib/fixtures/store_fixture.h"
#include "t/lib/tap.h"

#include <stdlib.h>

#define RUN 1000

static struct store_scrubbing
scrub(struct store_fixture *f)
{
	int64_t limit = bk_clock_now() + 30 * BK_SECOND;
	struct store_scrubbing s;

	store_scrub(f->store);
	do {
		st_run_for(f, BK_MS);
		store_scrubbing(f->store, &s);
	} while (s.is_running && bk_clock_now() < limit);
	return (s);
}

static bool
in_limbo(struct store_fixture *f, int64_t ledger_id)
{
	struct store_ledger l;

	store_ledger(f->store, ledger_id, &l);
	return (l.in_limbo);
}

static void
fill(struct store_fixture *f)
{
	for (int64_t ledger = 1; ledger <= 3; ledger++)
		st_add_run(f, ledger, 0, RUN);
	st_reopen(f);
}

static void
test_intact_files(struct store_fixture *f)
{
	struct store_scrubbing s = scrub(f);

	tap_case("a scrub reads all of the intact files");
	ok(!s.is_running, "a scrub ends");
	is_int(s.passes, 1, "the pass is counted");
	is_int(s.damaged, 0, "nothing is damaged");
	ok(s.total > 3 * RUN * 100, "the total size covers the entries");
	ok(s.done >= s.total, "all bytes were read: %d of %d", (int)s.done,
	    (int)s.total);
}

/* Damage the middle of the entry log, which holds entries of ledger 2. */
static void
test_damaged_log(struct store_fixture *f)
{
	struct store_scrubbing s;

	tap_case("a damaged log puts only the affected ledger in limbo");
	st_close(f);
	ok(st_damage(f, ".log", 0, (3 * RUN * 109) / 2), "a log is damaged");
	st_reopen(f);
	s = scrub(f);
	is_int(s.damaged, 1, "one damaged location is found");
	ok(in_limbo(f, 2), "the affected ledger is in limbo");
	ok(!in_limbo(f, 1) && !in_limbo(f, 3),
	    "the other ledgers are not in limbo");
	is_int(st_check_run(f, 1, 0, RUN), RUN + 1, "ledger 1 is complete");
	is_int(st_check_run(f, 3, 0, RUN), RUN + 1, "ledger 3 is complete");
	is_int(st_check(f, 2, RUN / 2), BK_EIO, "a damaged entry is EIO");
	is_int(st_check(f, 2, RUN), BK_OK, "an intact entry is readable");
	is_int(st_add(f, 2, RUN + 1), BK_EIO,
	    "the ledger in limbo refuses ordinary adds");
	is_int(st_recovery_add(f, 2, RUN / 2), BK_OK,
	    "a recovery add repairs the damaged entry");
	is_int(st_check(f, 2, RUN / 2), BK_OK,
	    "the repaired entry is readable");
	st_reopen(f);
	ok(in_limbo(f, 2), "the ledger is still in limbo after a restart");
}

static void
test_damaged_index(struct store_fixture *f)
{
	struct store_scrubbing s = scrub(f);
	uint64_t before = s.damaged;

	tap_case("a damaged index is found and rebuilt at the next start");
	ok(st_damage(f, ".index", 0, 100), "an index file is damaged");
	s = scrub(f);
	ok(s.damaged > before, "the scrub finds the damage");
	st_reopen(f);
	is_int(st_check_run(f, 1, 0, RUN), RUN + 1,
	    "the index is rebuilt after a restart");
	is_int(st_files(f, ".bad"), 1, "the damaged index is kept as *.bad");
}

static void
test_periodic_scrub(struct store_fixture *f)
{
	int64_t limit = bk_clock_now() + 30 * BK_SECOND;
	struct store_scrubbing s;

	tap_case("a periodic scrub starts without a request");
	store_scrub_every(f->store, 100 * BK_MS);
	do {
		st_run_for(f, BK_MS);
		store_scrubbing(f->store, &s);
	} while (s.passes < 1 && bk_clock_now() < limit);
	ok(s.passes >= 1, "a periodic pass completes");
	store_scrub_every(f->store, 0);
}

int
main(void)
{
	struct store_fixture f;

	tap_case("the storage opens");
	st_init(&f, 1);
	is_int(st_open(&f), BK_OK, "a store opens");
	fill(&f);
	test_intact_files(&f);
	st_reopen(&f);
	test_periodic_scrub(&f);
	test_damaged_log(&f);
	test_damaged_index(&f);
	tap_case("the storage never reports a fatal error");
	ok(!f.has_failed, "nothing failed");
	st_fini(&f);
	return (tap_done());
}
