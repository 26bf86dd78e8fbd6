/*
 * Scrub: everything is read in the time that was set, or when asked; what is
 * damaged is found wherever it is, its ledgers are in doubt, and no others.
 */
#include "t/lib/store_fixture.h"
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
		st_turn(f, BK_MS);
		store_scrubbing(f->store, &s);
	} while (s.is_running && bk_clock_now() < limit);
	return (s);
}

static bool
in_doubt(struct store_fixture *f, int64_t ledger_id)
{
	struct store_ledger l;

	store_ledger(f->store, ledger_id, &l);
	return (l.in_doubt);
}

static void
fill(struct store_fixture *f)
{
	for (int64_t ledger = 1; ledger <= 3; ledger++)
		st_add_run(f, ledger, 0, RUN);
	st_reopen(f);
}

static void
sound(struct store_fixture *f)
{
	struct store_scrubbing s = scrub(f);

	ok(!s.is_running, "a scrub ends");
	is_int(s.passes, 1, "and is counted");
	is_int(s.damaged, 0, "nothing is damaged");
	ok(s.total > 3 * RUN * 100, "there is something to read");
	ok(s.done >= s.total, "all of it was read: %d of %d", (int)s.done,
	    (int)s.total);
}

/* The middle of the log is ledger 2's. */
static void
damaged_log(struct store_fixture *f)
{
	struct store_scrubbing s;

	st_close(f);
	ok(st_damage(f, ".log", 0, (3 * RUN * 140) / 2), "a log is damaged");
	st_reopen(f);
	s = scrub(f);
	is_int(s.damaged, 1, "one place is found");
	ok(in_doubt(f, 2), "its ledger is in doubt");
	ok(!in_doubt(f, 1) && !in_doubt(f, 3), "others are not");
	is_int(st_check_run(f, 1, 0, RUN), RUN + 1, "they are whole");
	is_int(st_check_run(f, 3, 0, RUN), RUN + 1, "both of them");
	is_int(st_check(f, 2, RUN / 2), BK_EIO, "what is lost is an error");
	is_int(st_check(f, 2, 0), BK_OK, "what is not is read");
	is_int(st_add(f, 2, RUN + 1), BK_EIO, "the ledger takes no new ones");
	is_int(st_recovery_add(f, 2, RUN / 2), BK_OK, "but a copy again");
	is_int(st_check(f, 2, RUN / 2), BK_OK, "which is read then");
	st_reopen(f);
	ok(in_doubt(f, 2), "the doubt is there after a start");
}

static void
damaged_index(struct store_fixture *f)
{
	struct store_scrubbing s = scrub(f);
	uint64_t before = s.damaged;

	ok(st_damage(f, ".index", 0, 100), "an index file is damaged");
	s = scrub(f);
	ok(s.damaged > before, "which is found");
	st_reopen(f);
	is_int(st_check_run(f, 1, 0, RUN), RUN + 1, "it is made anew");
	is_int(st_files(f, ".bad"), 1, "the damaged one is kept");
}

static void
by_itself(struct store_fixture *f)
{
	int64_t limit = bk_clock_now() + 30 * BK_SECOND;
	struct store_scrubbing s;

	store_scrub_every(f->store, 100 * BK_MS);
	do {
		st_turn(f, BK_MS);
		store_scrubbing(f->store, &s);
	} while (s.passes < 1 && bk_clock_now() < limit);
	ok(s.passes >= 1, "it begins by itself");
	store_scrub_every(f->store, 0);
}

int
main(void)
{
	struct store_fixture f;

	st_init(&f, 1);
	is_int(st_open(&f), BK_OK, "a store opens");
	fill(&f);
	sound(&f);
	damaged_log(&f);
	damaged_index(&f);
	by_itself(&f);
	ok(!f.has_failed, "nothing failed");
	st_fini(&f);
	return (tap_done());
}
