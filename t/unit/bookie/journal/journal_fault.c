/*
 * journal_fault.c - tests the journal on a failing disk. It must acknowledge
 * only durable records, stop after an I/O error and resume after a full disk.
 *
 * Faults select the active segment by name, so that they do not affect the
 * thread that prepares spare segments.
 */
#include "t/lib/disk_fault.h"
#include "t/lib/fixtures/journal_fixture.h"
#include "t/lib/tap.h"

#include <errno.h>
#include <time.h>

#define FIRST "journal.0000000000000001"
/* Record size in bytes. Four such records need at least three journal
 * batches. */
#define BIG ((size_t)3 << 20)

/* Create a journal with one durable record, "before", and return its
 * position. */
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

/* Check that a failed journal refuses all further work. */
static void
is_final(struct journal_fixture *f, uint64_t durable, const char *what)
{
	int calls = disk_fault_seen();

	is_int(f->failures, 1, "%s: failed() is called once", what);
	is_int(journal_synced(f->journal), (int64_t)durable,
	    "%s: the durable position does not advance", what);
	is_int(f->synced, (int64_t)durable, "%s: synced() is not called", what);
	is_int(journal_fixture_put(f, "more", 4), 0,
	    "%s: further appends are refused", what);
	is_int(errno, EIO, "%s: appends fail with EIO", what);
	journal_end_iteration(f->journal);
	is_int(journal_fixture_close(f), -1, "%s: closing reports an error",
	    what);
	is_int(errno, EIO, "%s: closing fails with EIO", what);
	is_int(disk_fault_seen(), calls, "%s: the failed call is not retried",
	    what);
}

/* Reopen the journal, and check that it replays the record that was durable
 * before the fault. The batch that failed may or may not be replayed. */
static void
is_replayed(struct journal_fixture *f, const char *what)
{
	disk_fault_disarm();
	is_int(journal_fixture_open(f), BK_OK, "%s: the journal reopens", what);
	ok(f->nreplayed >= 1 && strcmp(f->replayed[0], "1:before") == 0,
	    "%s: the durable record is replayed", what);
	(void)journal_fixture_close(f);
}

/* Fail the write or the sync of one batch with two records. */
static void
test_batch_failure(struct journal_fixture *f, enum disk_op op, int error,
    size_t part, const char *what)
{
	struct disk_fault fault = {.op = op,
	    .file = FIRST,
	    .times = 1,
	    .error = error,
	    .part = part};
	uint64_t durable = open_new(f), position;

	tap_case("a batch failure is fatal: %s", what);
	disk_fault_arm(&fault);
	(void)journal_fixture_put(f, "lost", 4);
	position = journal_fixture_put(f, "lost too", 6000);
	ok(!journal_fixture_wait(f, position),
	    "%s: the batch is not reported as durable", what);
	is_int(disk_fault_failed(), 1, "%s: one call failed", what);
	ok(f->why != NULL && strstr(f->why, FIRST) != NULL,
	    "%s: the file is named: %s", what, f->why);
	is_final(f, durable, what);
	is_replayed(f, what);
}

/* The event loop thread writes only small batches itself. A batch of 100
 * records goes to the syncer thread, where this test makes the sync fail. */
static void
test_thread(struct journal_fixture *f)
{
	uint64_t durable = open_new(f), position = 0;
	int i;

	tap_case("a sync failure on the syncer thread is fatal");
	arm(DISK_SYNC, 0, 1, EIO);
	for (i = 0; i < 100; i++)
		position = journal_fixture_put(f, "lost", 4);
	ok(!journal_fixture_wait(f, position),
	    "the batch is not reported as durable");
	is_final(f, durable, "large batch");
	is_replayed(f, "large batch");
}

static void
test_queued_batches(struct journal_fixture *f)
{
	uint64_t durable, last = 0;
	int i;

	tap_case("no batch is written after a failed sync");
	f->config.segment_min = f->config.segment_max = 32 << 20;
	durable = open_new(f);
	arm(DISK_SYNC, 1, -1, EIO);
	for (i = 0; i < 4; i++)
		last = journal_fixture_put(f, "big", BIG);
	ok(last >= durable + 3, "there are three batches or more");
	ok(!journal_fixture_wait(f, last),
	    "the last batch is not reported as durable");
	is_int(f->failures, 1, "failed() is called once");
	is_int(journal_synced(f->journal), (int64_t)durable + 1,
	    "the batch before the failed one is durable");
	is_int(journal_fixture_close(f), -1, "closing reports an error");
	is_int(disk_fault_seen(), 2, "no later batch is synced");
	disk_fault_disarm();
	is_int(journal_fixture_open(f), BK_OK, "the journal reopens");
	ok(f->nreplayed >= 2 && f->nreplayed <= 3,
	    "only complete records of at most two batches are replayed");
	is_int(f->found.first, (int64_t)durable,
	    "replay starts at the first batch");
	(void)journal_fixture_close(f);
	f->config.segment_min = f->config.segment_max = 64 * 1024;
}

/*
 * Poll until the result of journal_full() equals `full`, for at most 30
 * seconds. Polling is needed because no callback reports the change.
 */
static void
run_until_full(struct journal_fixture *f, bool full)
{
	int64_t limit = bk_clock_now() + 30 * BK_SECOND;

	while (journal_full(f->journal) != full && bk_clock_now() < limit) {
		f->event = false;
		(void)bk_loop_run_until(f->loop, &f->event,
		    bk_clock_now() + 20 * BK_MS);
	}
	is_int(journal_full(f->journal), full, "the journal is %sfull",
	    full ? "" : "no longer ");
}

static void
test_full_write(struct journal_fixture *f)
{
	uint64_t durable = open_new(f), position;

	tap_case("a write on a full disk is retried until there is space");
	arm(DISK_WRITE, 0, -1, ENOSPC);
	position = journal_fixture_put(f, "waits", 5);
	journal_end_iteration(f->journal);
	run_until_full(f, true);
	is_int(f->failures, 0, "a full disk is not a fatal error");
	is_int(journal_synced(f->journal), (int64_t)durable,
	    "the waiting batch is not durable");
	is_int(journal_fixture_put(f, "more", 4), 0,
	    "further appends are refused");
	is_int(errno, ENOSPC, "the error is ENOSPC");
	disk_fault_disarm();
	ok(journal_fixture_wait(f, position),
	    "the batch is written once there is space");
	run_until_full(f, false);
	is_int(journal_fixture_add(f, "after", 5), (int64_t)position + 1,
	    "appends succeed again");
	is_int(journal_fixture_close(f), 0, "the journal closes");
	(void)journal_fixture_open(f);
	is_int(f->nreplayed, 3, "all records are replayed");
	(void)journal_fixture_close(f);
}

static void
test_close_when_full(struct journal_fixture *f)
{
	tap_case("closing on a full disk reports the unwritten batch");
	(void)open_new(f);
	arm(DISK_WRITE, 0, -1, EDQUOT);
	(void)journal_fixture_put(f, "waits", 5);
	journal_end_iteration(f->journal);
	run_until_full(f, true);
	is_int(journal_fixture_close(f), -1, "closing reports an error");
	is_replayed(f, "closed on a full disk");
	is_int(f->found.last, 1, "the waiting batch is not replayed");
}

/* Wait until n segments have been given their final names. */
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

static void
test_no_segment(struct journal_fixture *f)
{
	struct disk_fault fault = {.op = DISK_FILL,
	    .times = -1,
	    .error = ENOSPC};
	int made = disk_fault_count(DISK_RENAME);
	uint64_t last;
	int fences = 0;

	tap_case("fences can use the reserve when no segment can be created");
	(void)open_new(f);
	wait_for_segments(made + 4);
	disk_fault_arm(&fault);
	while (journal_fixture_add(f, "fills", 40000) != 0)
		;
	is_int(errno, ENOSPC, "adds are refused with ENOSPC");
	is_int(f->failures, 0, "a full disk is not a fatal error");
	last = journal_synced(f->journal);
	while (add_fence(f) != 0)
		fences++;
	is_int(errno, ENOSPC, "fences are refused once the reserve is used up");
	ok(fences >= 2, "the reserve held %d fences", fences);
	disk_fault_disarm();
	run_until_full(f, false);
	ok(journal_fixture_add(f, "after", 5) > last,
	    "adds resume once there is space");
	(void)journal_fixture_close(f);
	(void)journal_fixture_open(f);
	ok(f->nreplayed > (size_t)fences + 2, "all records are replayed");
	(void)journal_fixture_close(f);
}

static void
test_no_descriptor(struct journal_fixture *f)
{
	struct disk_fault fault = {.op = DISK_OPEN,
	    .file = ".new",
	    .times = 1,
	    .error = EMFILE};
	int made = disk_fault_count(DISK_RENAME);

	tap_case("segment creation is retried after EMFILE");
	(void)open_new(f);
	wait_for_segments(made + 4);
	disk_fault_arm(&fault);
	while (disk_fault_failed() == 0 &&
	    journal_fixture_add(f, "fills", 40000) != 0)
		;
	is_int(disk_fault_failed(), 1, "creating a segment fails with EMFILE");
	run_until_full(f, false);
	ok(journal_fixture_add(f, "after", 5) != 0, "appends continue");
	is_int(f->failures, 0, "EMFILE is not a fatal error");
	(void)journal_fixture_close(f);
}

static void
test_bad_segment(struct journal_fixture *f, enum disk_op op, const char *what)
{
	struct disk_fault fault = {.op = op,
	    .file = ".new",
	    .times = 1,
	    .error = EIO};
	int made = disk_fault_count(DISK_RENAME);
	bool more = true;

	tap_case("an I/O error in the %s of a new segment is fatal", what);
	(void)open_new(f);
	wait_for_segments(made + 4);
	disk_fault_arm(&fault);
	while (more && f->failures == 0)
		more = journal_fixture_add(f, "fills", 40000) != 0;
	is_int(f->failures, 1, "%s of a new segment: failed() is called", what);
	ok(f->why != NULL && strstr(f->why, "create a segment") != NULL,
	    "%s of a new segment: the error names the step: %s", what, f->why);
	is_int(journal_fixture_put(f, "more", 4), 0,
	    "%s of a new segment: further appends are refused", what);
	(void)journal_fixture_close(f);
	is_replayed(f, what);
}

int
main(void)
{
	struct journal_fixture f;

	disk_fault_watch();
	journal_fixture_init(&f);
	test_batch_failure(&f, DISK_WRITE, EIO, 0, "failed write");
	test_batch_failure(&f, DISK_WRITE, EIO, 4096, "half a write");
	test_batch_failure(&f, DISK_WRITE, EIO, 1000000,
	    "complete write that reports an error");
	test_batch_failure(&f, DISK_SYNC, EIO, 0, "failed sync");
	test_batch_failure(&f, DISK_SYNC, ENOSPC, 0, "sync without space");
	test_thread(&f);
	test_queued_batches(&f);
	test_full_write(&f);
	test_close_when_full(&f);
	test_no_segment(&f);
	test_no_descriptor(&f);
	test_bad_segment(&f, DISK_FILL, "fill");
	test_bad_segment(&f, DISK_WRITE, "write");
	test_bad_segment(&f, DISK_SYNC, "sync");
	journal_fixture_fini(&f);
	return (tap_done());
}
