/*
 * segment_faults.c - tests the journal when its segments cannot be created,
 * removed or listed in the manifest. It must report the failure, accept no record
 * that it cannot store, and keep the records that are durable.
 */
#include "bk-bookied/files/entrylog.h"
#include "bk-bookied/files/logs.h"
#include "bk-bookied/io/filenames.h"
#include "bk-bookied/journal/journal_impl.h"
#include "bk-bookied/journal/replay.h"
#include "t/lib/disk_fault.h"
#include "t/lib/fixtures/journal_fixture.h"
#include "t/lib/tap.h"

#include <err.h>
#include <time.h>
#include <unistd.h>

#define FIRST "journal.0000000000000001"
#define LIMIT (60 * BK_SECOND)

static struct journal_fixture f;

static void
arm(enum disk_op op, const char *file, int error)
{
	disk_fault_arm(&(struct disk_fault){.op = op,
	    .file = file,
	    .times = -1,
	    .error = error});
}

/* Open a new journal with one durable record. */
static void
begin(const char *name)
{
	tap_case("%s", name);
	journal_fixture_clear(&f);
	if (journal_fixture_open(&f) != BK_OK ||
	    journal_fixture_add(&f, "before", 6) == 0)
		errx(1, "cannot prepare the journal");
}

static void
is_replayed(size_t records)
{
	disk_fault_disarm();
	if (!is_int(journal_fixture_open(&f), BK_OK, "the journal opens again"))
		return;
	is_int(f.nreplayed, records, "the durable records are replayed");
	(void)journal_fixture_close(&f);
}

/* Append a record that may use the reserved segments. */
static uint64_t
append(size_t len)
{
	static const uint8_t zeros[SEGMENT_SIZE_MIN];
	const struct bk_bytes record = {zeros, len};

	return (journal_append(f.journal, JOURNAL_ENTRY, &record, 1, true));
}

static bool
has_spares(struct spares *p)
{
	size_t n;

	(void)spares_capacity(p, true, &n);
	return (n > SPARES_RESERVE);
}

static bool
has_failed(struct spares *p)
{
	return (spares_error(p) != NULL);
}

/* The event loop does not run, so the journal learns nothing from its threads. */
static void
await(bool (*holds)(struct spares *p), struct spares *p)
{
	int64_t limit = bk_clock_now() + LIMIT;

	while (!holds(p))
		if (bk_clock_now() > limit ||
		    nanosleep(&(struct timespec){0, BK_MS}, NULL) != 0)
			errx(1, "the spare segments do not reach their state");
}

static void
test_failure_within_record(void)
{
	begin("a record is refused if its second segment has failed");
	await(has_spares, f.journal->spares);
	arm(DISK_FILL, NULL, EIO);
	ok(append(SEGMENT_SIZE_MIN) != 0,
	    "a first record takes a spare segment");
	await(has_failed, f.journal->spares);
	ok(append(SEGMENT_SIZE_MIN) == 0 && errno == EIO,
	    "the next is refused");
	is_int(journal_fixture_close(&f), -1, "closing reports the failure");
	is_replayed(2);
}

static void
test_backlog(void)
{
	uint64_t position, last = 0;
	size_t records = 1;

	begin("a journal whose writes are stuck accepts few more batches");
	await(has_spares, f.journal->spares);
	arm(DISK_WRITE, FIRST, ENOSPC);
	for (; (position = append(1)) != 0; records++) {
		last = position;
		journal_push(f.journal);
	}
	is_int(errno, EAGAIN, "the caller has to wait");
	ok(records < 20, "the batches do not fill the spare segments");
	disk_fault_disarm();
	ok(journal_fixture_wait(&f, last), "they become durable later");
	(void)journal_fixture_close(&f);
	is_replayed(records);
}

static void
ignore_change(void *arg)
{
	(void)arg;
}

static void
test_full_disk(void)
{
	struct spares *p;

	tap_case("a full disk yields no segment, not even a small one");
	journal_fixture_clear(&f);
	p = spares_new(&(struct spares_config){.dirs = f.dir_list,
	    .ndirs = 1,
	    .size_min = SEGMENT_SIZE_MIN,
	    .size_max = 2 * SEGMENT_SIZE_MIN,
	    .size = 2 * SEGMENT_SIZE_MIN,
	    .next_epoch = 1,
	    .number = 1,
	    .changed = ignore_change});
	arm(DISK_FILL, NULL, ENOSPC);
	if (spares_start(p) == -1)
		err(1, "spares");
	await(spares_full, p);
	ok(spares_take(p, false, 1) == NULL && errno == ENOSPC,
	    "without any space, there is no segment");
	spares_stop(p);
	spares_free(p);
	disk_fault_disarm();
}

static void
test_failed_removal(void)
{
	char from[PATH_MAX], to[PATH_MAX];

	begin("closing fails if a flushed segment cannot be emptied");
	f.journal->checkpoint = journal_begin_flush(f.journal);
	f.journal->current->is_damaged = true; /* It is then set aside. */
	arm(DISK_RENAME, FIRST, EIO);
	is_int(journal_fixture_close(&f), -1, "the failure is reported");
	disk_fault_disarm();

	tap_case("a start fails if an unfinished segment cannot be removed");
	(void)disk_path(from, f.dirs[0], FIRST);
	(void)disk_path(to, f.dirs[0], FIRST FILENAME_TEMPORARY);
	is_int(link(from, to), 0, "an unfinished segment is left");
	arm(DISK_REMOVE, FIRST FILENAME_TEMPORARY, EIO);
	is_int(journal_fixture_open(&f), BK_ESYS, "the journal does not open");
	is_replayed(1);
}

static void
fails_without_manifest(const char *what)
{
	arm(DISK_WRITE, FILENAME_MANIFEST, EIO);
	is_int(journal_fixture_open(&f), BK_ESYS, "%s", what);
	ok(disk_fault_failed() == 1 && strstr(f.why, strerror(EIO)) != NULL,
	    "%s: the first failure is reported", what);
	disk_fault_disarm();
}

static void
use_new_manifest(void)
{
	manifest_close(f.config.manifest);
	if ((f.config.manifest = manifest_create(f.dirs[1], false)) == NULL)
		err(1, "manifest");
}

static void
test_failed_manifest(void)
{
	begin("a start fails if the manifest cannot record what replay found");
	(void)journal_fixture_close(&f);
	use_new_manifest();
	fails_without_manifest("a segment that is not listed");
	use_new_manifest();
	is_int(manifest_put(f.config.manifest,
		   &(struct manifest_file){.kind = MANIFEST_SEGMENT,
		       .is_damaged = true,
		       .number = 99}),
	    0, "a damaged segment is listed");
	fails_without_manifest("the removal of that segment");
	manifest_close(f.config.manifest);
	f.config.manifest = NULL;
	is_replayed(1);

	tap_case("damage is not accepted unless the manifest records it");
	journal_fixture_clear(&f);
	f.config.checkpoint = 5;
	(void)journal_fixture_open(&f);
	(void)journal_fixture_add(&f, "sixth", 5);
	(void)journal_fixture_close(&f);
	f.config.checkpoint = 1;
	f.config.accept_damage = true;
	use_new_manifest();
	fails_without_manifest("missing batches");
	manifest_close(f.config.manifest);
	f.config.manifest = NULL;
}

static void
test_long_path(void)
{
	struct logs *logs = logs_new(1);
	char dir[PATH_MAX] = "", why[SEGMENT_WHY];
	struct log_handle use;
	struct segment *s;
	uint32_t seed;

	tap_case("a file whose path is too long is not taken for missing");
	memset(dir, '/', sizeof(dir) - 2);
	is_int(segment_open(dir, 1, &s, why), BK_ESYS, "a segment");
	ok(entrylog_seed(dir, 1, &seed) == -1 && errno == ENAMETOOLONG,
	    "an entry log");
	logs_add(logs, dir, 1, 1);
	ok(logs_acquire(logs, 1, true, &use) == -1 && errno == ENAMETOOLONG,
	    "an entry log that is in use");
	ok(segment_create(dir, SEGMENT_SIZE_MIN, 1, 1, SEGMENT_VERSION, NULL,
	       NULL) == NULL &&
		errno == ENAMETOOLONG,
	    "a new segment");
	logs_free(logs);
}

static void
test_beyond_end(void)
{
	const struct segment *s;
	const uint8_t *bytes;
	struct batch_info b;
	struct window w;

	begin("no batch is found beyond the end of a segment");
	s = f.journal->current;
	if (window_init(&w, BATCH_MAX) == -1)
		err(1, "window");
	window_open(&w, s->fd, s->size);
	is_int(replay_read_batch(&w, s, s->size, &bytes, &b), BATCH_NONE,
	    "a manifest that names one is contradicted");
	window_fini(&w);
	(void)journal_fixture_close(&f);
}

/* The test moves the time of the last load instead of waiting for a quiet period. */
static void
test_quiet_and_full(void)
{
	int64_t limit = bk_clock_now() + LIMIT;

	begin(
	    "a quiet journal on a full disk stops waiting for a large record");
	await(has_spares, f.journal->spares);
	arm(DISK_WRITE, FIRST, ENOSPC);
	(void)append(1);
	journal_push(f.journal);
	while (!journal_full(f.journal) && bk_clock_now() < limit)
		(void)bk_loop_run_until(f.loop, &(bool){false},
		    bk_clock_now() + BK_MS);
	f.journal->lacking = JOURNAL_RECORD_MAX;
	f.journal->busy_at -= LIMIT;
	journal_tick(f.journal);
	is_int(f.journal->lacking, 0, "the record is no longer awaited");
	disk_fault_disarm();
	ok(journal_fixture_wait(&f, append(1)),
	    "a small record is stored later");
	(void)journal_fixture_close(&f);
	is_replayed(3);
}

int
main(void)
{
	disk_fault_watch();
	journal_fixture_init(&f);
	test_failure_within_record();
	test_backlog();
	test_full_disk();
	test_quiet_and_full();
	test_beyond_end();
	test_failed_removal();
	test_failed_manifest();
	test_long_path();
	journal_fixture_fini(&f);
	return (tap_done());
}
