/*
 * journal_fault.c - a disk that fails under the journal: nothing that is not
 * durable is acknowledged, a failure of the disk is final, and a full one is
 * waited for.
 *
 * The faults are aimed at the segment that takes the batches, by its name; the
 * thread that makes the next ones works on other files.
 */
#include "t/lib/disk_fault.h"
#include "t/lib/journal_fixture.h"
#include "t/lib/tap.h"

#include <errno.h>
#include <time.h>

#define FIRST "journal.0000000000000001"
#define BIG ((size_t)3 << 20) /* four of these take more than three batches */

/* A new journal with one durable record, "before". */
static uint64_t
open_new(struct journal_fixture *f)
{
	journal_fixture_clear(f);
	if (journal_fixture_open(f) != BK_OK)
		return (0);
	return (journal_fixture_add(f, "before", 6));
}

static void
arm(enum disk_op op, int skip, int times, int error)
{
	struct disk_fault fault = {.op = op,
	    .file = FIRST,
	    .skip = skip,
	    .times = times,
	    .error = error};

	disk_fault_arm(&fault);
}

/* After failed(): for good, whatever is asked of it. */
static void
is_final(struct journal_fixture *f, uint64_t durable, const char *what)
{
	int calls = disk_fault_seen();

	is_int(f->failures, 1, "%s: the store is told, once", what);
	is_int(journal_synced(f->journal), (int64_t)durable,
	    "%s: nothing of it counts as durable", what);
	is_int(f->synced, (int64_t)durable, "%s: nor is said to be", what);
	is_int(journal_fixture_put(f, "more", 4), 0, "%s: nothing is taken",
	    what);
	is_int(errno, EIO, "%s: with EIO", what);
	journal_turn_end(f->journal);
	is_int(journal_fixture_close(f), -1, "%s: it does not close well",
	    what);
	is_int(errno, EIO, "%s: with EIO too", what);
	is_int(disk_fault_seen(), calls, "%s: nothing is tried again", what);
}

/* What was durable before is there; what failed may be, whole, or not. */
static void
is_replayed(struct journal_fixture *f, const char *what)
{
	disk_fault_disarm();
	is_int(journal_fixture_open(f), BK_OK, "%s: it opens again", what);
	ok(f->nreplayed >= 1 && strcmp(f->replayed[0], "1:before") == 0,
	    "%s: with what was durable", what);
	(void)journal_fixture_close(f);
}

/* One batch of two records that does not reach the disk. */
static void
test_one(struct journal_fixture *f, enum disk_op op, int error, size_t part,
    const char *what)
{
	struct disk_fault fault = {.op = op,
	    .file = FIRST,
	    .times = 1,
	    .error = error,
	    .part = part};
	uint64_t durable = open_new(f), position;

	disk_fault_arm(&fault);
	(void)journal_fixture_put(f, "lost", 4);
	position = journal_fixture_put(f, "lost too", 6000);
	ok(!journal_fixture_wait(f, position), "%s: it is not durable", what);
	is_int(disk_fault_failed(), 1, "%s: one call failed", what);
	ok(f->why != NULL && strstr(f->why, FIRST) != NULL,
	    "%s: the file is named: %s", what, f->why);
	is_final(f, durable, what);
	is_replayed(f, what);
}

/* The same on the journal's own thread: too many records for the loop. */
static void
test_thread(struct journal_fixture *f)
{
	uint64_t durable = open_new(f), position = 0;
	int i;

	arm(DISK_SYNC, 0, 1, EIO);
	for (i = 0; i < 100; i++)
		position = journal_fixture_put(f, "lost", 4);
	ok(!journal_fixture_wait(f, position), "a hundred: not durable");
	is_final(f, durable, "a hundred");
	is_replayed(f, "a hundred");
}

/* Of a row of batches, the second fails: the first is durable, and of those
 * behind nothing is written. */
static void
test_row(struct journal_fixture *f)
{
	uint64_t durable, last = 0;
	int i;

	f->config.segment_min = f->config.segment_max = 32 << 20;
	durable = open_new(f);
	arm(DISK_SYNC, 1, -1, EIO);
	for (i = 0; i < 4; i++)
		last = journal_fixture_put(f, "big", BIG);
	ok(last >= durable + 3, "there are three batches or more");
	ok(!journal_fixture_wait(f, last), "a row: not all is durable");
	is_int(f->failures, 1, "a row: the store is told, once");
	is_int(journal_synced(f->journal), (int64_t)durable + 1,
	    "a row: the batch before the failed one is durable");
	is_int(journal_fixture_close(f), -1, "a row: it does not close well");
	is_int(disk_fault_seen(), 2, "a row: no later batch is synced");
	disk_fault_disarm();
	is_int(journal_fixture_open(f), BK_OK, "a row: it opens again");
	ok(f->nreplayed >= 2 && f->nreplayed <= 3,
	    "a row: with the whole records of two batches at most");
	is_int(f->found.first, (int64_t)durable, "a row: from the first");
	(void)journal_fixture_close(f);
	f->config.segment_min = f->config.segment_max = 64 * 1024;
}

/* Run until the journal says whether it is full, of which there is no event. */
static void
run_until_full(struct journal_fixture *f, bool full)
{
	int64_t limit = bk_clock_now() + 30 * BK_SECOND;

	while (journal_full(f->journal) != full && bk_clock_now() < limit) {
		f->event = false;
		(void)bk_loop_run_until(f->loop, &f->event,
		    bk_clock_now() + 20 * BK_MS);
	}
	is_int(journal_full(f->journal), full, "it is %sfull",
	    full ? "" : "no longer ");
}

/* A write finds no space: it waits, and goes on when there is some. */
static void
test_full_write(struct journal_fixture *f)
{
	uint64_t durable = open_new(f), position;

	arm(DISK_WRITE, 0, -1, ENOSPC);
	position = journal_fixture_put(f, "waits", 5);
	journal_turn_end(f->journal);
	run_until_full(f, true);
	is_int(f->failures, 0, "a full disk is no failure");
	is_int(journal_synced(f->journal), (int64_t)durable,
	    "what waits is not durable");
	is_int(journal_fixture_put(f, "more", 4), 0, "more is refused");
	is_int(errno, ENOSPC, "as full");
	disk_fault_disarm();
	ok(journal_fixture_wait(f, position), "with space it is written");
	run_until_full(f, false);
	is_int(journal_fixture_add(f, "after", 5), (int64_t)position + 1,
	    "and what comes then is taken");
	is_int(journal_fixture_close(f), 0, "it closes");
	(void)journal_fixture_open(f);
	is_int(f->nreplayed, 3, "all is replayed");
	(void)journal_fixture_close(f);
}

/* It is ended while full: what waited is not durable, and that is told. */
static void
test_full_end(struct journal_fixture *f)
{
	(void)open_new(f);
	arm(DISK_WRITE, 0, -1, EDQUOT);
	(void)journal_fixture_put(f, "waits", 5);
	journal_turn_end(f->journal);
	run_until_full(f, true);
	is_int(journal_fixture_close(f), -1, "ended while full: told");
	is_replayed(f, "ended while full");
	is_int(f->found.last, 1, "ended while full: nothing of the rest");
}

/* Wait until the thread has this many segments ready, named or made. */
static void
wait_for_segments(int n)
{
	int64_t limit = bk_clock_now() + 30 * BK_SECOND;
	struct timespec pause = {.tv_nsec = BK_MS};

	while (disk_fault_count(DISK_RENAME) < n && bk_clock_now() < limit)
		(void)nanosleep(&pause, NULL);
}

static uint64_t
add_fence(struct journal_fixture *f)
{
	static uint8_t bytes[40000];
	struct bk_bytes piece = {bytes, sizeof(bytes)};
	uint64_t position =
	    journal_append(f->journal, JOURNAL_FENCE, &piece, 1, true);

	if (position != 0 && !journal_fixture_wait(f, position))
		return (0);
	return (position);
}

/* No segment can be made: adds end before the reserve, fences go on. */
static void
test_no_segment(struct journal_fixture *f)
{
	struct disk_fault fault = {.op = DISK_FILL,
	    .times = -1,
	    .error = ENOSPC};
	int made = disk_fault_count(DISK_RENAME);
	uint64_t last;
	int fences = 0;

	(void)open_new(f);
	wait_for_segments(made + 4);
	disk_fault_arm(&fault);
	while (journal_fixture_add(f, "fills", 40000) != 0)
		;
	is_int(errno, ENOSPC, "no segment: adds are refused as full");
	is_int(f->failures, 0, "no segment: which is no failure");
	last = journal_synced(f->journal);
	while (add_fence(f) != 0)
		fences++;
	is_int(errno, ENOSPC, "no segment: at last fences are too");
	ok(fences >= 2, "no segment: the reserve took %d", fences);
	disk_fault_disarm();
	run_until_full(f, false);
	ok(journal_fixture_add(f, "after", 5) > last,
	    "no segment: with space adds go on");
	(void)journal_fixture_close(f);
	(void)journal_fixture_open(f);
	ok(f->nreplayed > (size_t)fences + 2, "no segment: all is replayed");
	(void)journal_fixture_close(f);
}

/* The system has no descriptor for a new segment at the moment. */
static void
test_lack(struct journal_fixture *f)
{
	struct disk_fault fault = {.op = DISK_OPEN,
	    .file = ".new",
	    .times = 1,
	    .error = EMFILE};
	int made = disk_fault_count(DISK_RENAME);

	(void)open_new(f);
	wait_for_segments(made + 4);
	disk_fault_arm(&fault);
	while (disk_fault_failed() == 0 &&
	    journal_fixture_add(f, "fills", 40000) != 0)
		;
	is_int(disk_fault_failed(), 1, "no descriptor for a new segment");
	run_until_full(f, false);
	ok(journal_fixture_add(f, "after", 5) != 0,
	    "no descriptor: it goes on");
	is_int(f->failures, 0, "no descriptor: which is no failure");
	(void)journal_fixture_close(f);
}

/* A segment cannot be made for another reason than space. */
static void
test_bad_segment(struct journal_fixture *f, enum disk_op op, const char *what)
{
	struct disk_fault fault = {.op = op,
	    .file = ".new",
	    .times = 1,
	    .error = EIO};
	int made = disk_fault_count(DISK_RENAME);
	bool more = true;

	(void)open_new(f);
	wait_for_segments(made + 4);
	disk_fault_arm(&fault);
	while (more && f->failures == 0)
		more = journal_fixture_add(f, "fills", 40000) != 0;
	is_int(f->failures, 1, "%s of a new segment: the store is told", what);
	ok(f->why != NULL && strstr(f->why, "create a segment") != NULL,
	    "%s of a new segment: in words: %s", what, f->why);
	is_int(journal_fixture_put(f, "more", 4), 0,
	    "%s of a new segment: nothing is taken", what);
	(void)journal_fixture_close(f);
	is_replayed(f, what);
}

int
main(void)
{
	struct journal_fixture f;

	disk_fault_watch();
	journal_fixture_init(&f);
	test_one(&f, DISK_WRITE, EIO, 0, "failed write");
	test_one(&f, DISK_WRITE, EIO, 4096, "half a write");
	test_one(&f, DISK_WRITE, EIO, 1000000, "write that says it failed");
	test_one(&f, DISK_SYNC, EIO, 0, "failed sync");
	test_one(&f, DISK_SYNC, ENOSPC, 0, "sync without space");
	test_thread(&f);
	test_row(&f);
	test_full_write(&f);
	test_full_end(&f);
	test_no_segment(&f);
	test_lack(&f);
	test_bad_segment(&f, DISK_FILL, "fill");
	test_bad_segment(&f, DISK_WRITE, "write");
	test_bad_segment(&f, DISK_SYNC, "sync");
	journal_fixture_fini(&f);
	return (tap_done());
}
