/*
 * store_manifest.c - tests how the ledger storage recovers from a lost file, a
 * crash or a full disk.
 */
#include "bk-bookied/io/disk.h"
#include "bk-bookied/journal/segment.h"
#include "bk-bookied/store/store_impl.h"
#include "loop/core/loop.h"
#include "t/lib/fixtures/store_fixture.h"
#include "t/lib/tap.h"

#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <stdatomic.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define LOST_LEDGER 98
#define UNKNOWN_LEDGER 99

/* Open ledger storage in a child process, run step and exit without closing it.
 * Return whether step succeeded. */
static bool
crash_after(struct store_fixture *f, bool (*step)(struct store_fixture *f))
{
	pid_t child = fork();
	int status;

	if (child == 0) {
		f->loop = bk_loop_new();
		_exit(
		    f->loop != NULL && st_open(f) == BK_OK && step(f) ? 0 : 1);
	}
	return (
	    child > 0 && waitpid(child, &status, 0) == child && status == 0);
}

/* Write a journal record that takes all ledgers out of limbo, the state in
 * which the bookie may have lost their entries. Return true on success. */
static bool
end_limbo(struct store_fixture *f)
{
	return (store_limbo_narrow(f->store, NULL, 0) == 0 &&
	    st_add(f, 1, 0) == BK_OK &&
	    st_check(f, UNKNOWN_LEDGER, 0) == BK_ENOLEDGER);
}

static bool
is_in_limbo(struct store_fixture *f)
{
	return (st_check(f, UNKNOWN_LEDGER, 0) == BK_EUNKNOWNSTATE);
}

static bool
not_reached(struct store_fixture *f)
{
	(void)f;
	return (false);
}

/* This disk hook simulates a crash after a flush has stored that the ledgers
 * are in limbo (may lack entries), but before the old journal segments are
 * removed. The flush clears the manifest's limbo flag, so exit at the first
 * sync that finds the flag clear. */
static int
exit_after_flush(void *arg, const struct disk_call *call)
{
	const struct store_fixture *f = arg;
	struct manifest *m;

	if (call->op != DISK_SYNC)
		return (0);
	m = manifest_open(f->ledger_dirs[0]);
	if (m != NULL && !manifest_limbo(m))
		_exit(0);
	manifest_close(m);
	return (0);
}

static void
test_replayed_limbo(void)
{
	struct store_fixture f;

	tap_case("an old journal record does not end a newer limbo");
	st_init(&f, 1);
	st_reopen(&f);
	st_close(&f);
	f.config.accept_damage = true;
	ok(st_remove(&f, "MANIFEST", 0) && crash_after(&f, end_limbo),
	    "the limbo of a first loss ends");
	disk_set_hook(exit_after_flush, &f);
	ok(st_remove(&f, "MANIFEST", 0) && crash_after(&f, not_reached),
	    "the limbo of a second loss is flushed");
	disk_set_hook(NULL, NULL);
	f.config.accept_damage = false;
	st_reopen(&f);
	ok(f.replay.batches > 0, "the old records are replayed after a crash");
	is_int(st_check(&f, UNKNOWN_LEDGER, 0), BK_EUNKNOWNSTATE,
	    "the flushed limbo survives that replay");
	st_fini(&f);
}

static bool
fence_and_end_limbo(struct store_fixture *f)
{
	return (st_fence(f, LOST_LEDGER) == BK_OK && end_limbo(f));
}

static void
test_ledger_fenced_in_limbo(void)
{
	struct store_fixture f;
	struct store_ledger ledger;

	tap_case(
	    "a lost ledger fenced during limbo stays in limbo after a crash");
	st_init(&f, 1);
	st_reopen(&f);
	st_close(&f);
	f.config.accept_damage = true;
	ok(st_remove(&f, "MANIFEST", 0) && crash_after(&f, fence_and_end_limbo),
	    "the ledger is fenced, and the limbo of unknown ledgers ends");
	f.config.accept_damage = false;
	st_reopen(&f);
	store_ledger(f.store, LOST_LEDGER, &ledger);
	ok(ledger.fenced && ledger.in_limbo, "the ledger is still in limbo");
	is_int(st_check(&f, LOST_LEDGER, 0), BK_EUNKNOWNSTATE,
	    "its entries are not reported as absent");
	st_fini(&f);
}

static bool
add_entry(struct store_fixture *f)
{
	struct store_ledger ledger;

	store_ledger(f->store, 1, &ledger);
	return (st_add(f, 1, ledger.last_entry + 1) == BK_OK);
}

static bool
has_batch(const char *segment)
{
	int fd = disk_open(segment, O_RDONLY, 0);
	uint32_t magic = 0;

	if (disk_read(fd, &magic, sizeof(magic), SEGMENT_BEGIN) == -1)
		err(1, "%s", segment);
	disk_close(fd);
	return (magic != 0);
}

/* Truncate the journal segment at position `index` to `size` bytes. Only
 * segments that contain batches are counted, because a crash leaves a varying
 * number of empty spare segments between them. */
static void
truncate_segment(const struct store_fixture *f, size_t index, off_t size)
{
	char pattern[PATH_MAX];
	size_t used = 0;
	glob_t found;

	if (disk_path(pattern, f->journal_dirs[0],
		"journal.????????????????") == -1 ||
	    glob(pattern, 0, NULL, &found) != 0)
		errx(1, "%s: no segments", f->journal_dirs[0]);
	for (char **path = found.gl_pathv; *path != NULL; path++)
		if (has_batch(*path) && used++ == index &&
		    truncate(*path, size) == -1)
			err(1, "%s", *path);
	globfree(&found);
}

/* Open the storage, add one entry and crash, `runs` times. This leaves each
 * entry in a separate journal segment. */
static void
fill_segments(struct store_fixture *f, size_t runs)
{
	for (size_t i = 0; i < runs; i++)
		if (!crash_after(f, add_entry))
			errx(1, "cannot add entry %zu", i);
}

static void
test_crash_after_accepting(size_t runs, size_t lost, off_t size)
{
	struct store_fixture f;

	tap_case(
	    "accepted damage survives a crash (segment %zu of %zu cut to %jd bytes)",
	    lost + 1, runs, (intmax_t)size);
	st_init(&f, 1);
	fill_segments(&f, runs);
	truncate_segment(&f, lost, size);
	is_int(st_open(&f), BK_EDAMAGE,
	    "segment %zu of %zu is refused with %jd bytes", lost + 1, runs,
	    (intmax_t)size);
	f.config.accept_damage = true;
	ok(crash_after(&f, is_in_limbo), "the damage is accepted");
	f.config.accept_damage = false;
	if (is_int(st_open(&f), BK_OK, "it stays accepted after a crash"))
		for (size_t i = 0; i < runs; i++)
			is_int(st_check(&f, 1, (int64_t)i),
			    i == lost ? BK_EUNKNOWNSTATE : BK_OK,
			    "entry %zu is %s", i,
			    i == lost ? "in limbo" : "intact");
	st_fini(&f);
}

/* This disk hook fails the opening of entry logs with the error in *arg. */
static int
refuse_logs(void *arg, const struct disk_call *call)
{
	const int *error = arg;

	if (call->op != DISK_OPEN || strstr(call->path, "00000001.log") == NULL)
		return (0);
	return (*error);
}

static void
test_accepting_without_flush(int error, enum bk_status expected)
{
	struct store_fixture f;

	tap_case("accepted damage survives a failed flush: %s",
	    strerror(error));
	st_init(&f, 1);
	fill_segments(&f, 2);
	truncate_segment(&f, 0, 0);
	f.config.accept_damage = true;
	disk_set_hook(refuse_logs, &error);
	is_int(st_open(&f), expected, "the start %s after a flush error: %s",
	    expected == BK_OK ? "succeeds" : "fails", strerror(error));
	st_close(&f);
	disk_set_hook(NULL, NULL);
	is_int(st_files(&f, ".log"), 0, "nothing was flushed");
	st_reopen(&f);
	is_int(st_check(&f, 1, 0), BK_EUNKNOWNSTATE,
	    "the lost entry is in limbo");
	is_int(st_check(&f, 1, 1), BK_OK, "the journal kept the other entry");
	st_fini(&f);
}

static void
test_last_entry(void)
{
	struct store_fixture f;
	struct store_ledger ledger;

	tap_case("a ledger keeps its last entry id when a log is lost");
	st_init(&f, 1);
	st_reopen(&f);
	st_add_run(&f, 1, 0, 9);
	st_reopen(&f);
	st_add_run(&f, 1, 10, 19);
	st_close(&f);
	ok(st_remove(&f, ".log", 1), "the newer of two logs is deleted");
	st_reopen(&f);
	store_ledger(f.store, 1, &ledger);
	ok(ledger.in_limbo, "the ledger is in limbo");
	is_int(ledger.last_entry, 19, "the ledger keeps its last entry id");
	is_int(ledger.lac, 18, "the ledger keeps its last confirmed entry id");
	st_fini(&f);
}

/* State of a disk hook that keeps the manifest from growing until the ballast
 * file, which reserves disk space, has been removed. */
struct full_disk {
	char ballast[PATH_MAX];
	struct stat manifest;
	atomic_bool is_released;
};

static int
refuse_growth(void *arg, const struct disk_call *call)
{
	struct full_disk *d = arg;
	struct stat st;

	if (call->op == DISK_REMOVE && strcmp(call->path, d->ballast) == 0)
		d->is_released = true;
	if (call->op != DISK_WRITE || d->is_released ||
	    fstat(call->fd, &st) == -1 || st.st_ino != d->manifest.st_ino ||
	    call->offset < (uint64_t)st.st_size)
		return (0);
	return (ENOSPC);
}

/* Add nonexistent entry logs to the manifest until it is full, so that the next
 * real log requires the manifest file to grow. */
static void
fill_manifest(struct manifest *m)
{
	struct manifest_file log = {.kind = MANIFEST_LOG, .number = 1000};

	while (manifest_stage(m, &log) == 0)
		log.number++;
}

static void
test_full_manifest_disk(void)
{
	struct store_fixture f;
	struct full_disk d = {0};
	char path[PATH_MAX];

	tap_case("a full manifest disk releases its own ballast");
	st_init(&f, 2);
	f.config.ballast_bytes = DISK_BLOCK;
	st_reopen(&f);
	st_close(&f);
	if (disk_path(d.ballast, f.ledger_dirs[0], "ballast") == -1 ||
	    disk_path(path, f.ledger_dirs[0], "MANIFEST") == -1 ||
	    stat(path, &d.manifest) == -1)
		err(1, "%s", f.ledger_dirs[0]);
	disk_set_hook(refuse_growth, &d);
	st_reopen(&f);
	st_add_run(&f, 1, 0, 9);
	fill_manifest(f.store->manifest);
	/* space_choose() returns the ledger directories in rotation. Call it
	 * until it returns the first, so that the flush uses the second. */
	while (space_choose(f.store->space) != space_dir(f.store->space, 0))
		;
	st_close(&f);
	disk_set_hook(NULL, NULL);
	ok(d.is_released, "the manifest's directory releases its ballast");
	(void)disk_path(path, f.ledger_dirs[1], "ballast");
	ok(access(path, F_OK) == 0, "the log's directory keeps its ballast");
	is_int(st_files(&f, ".log"), 1, "the flush succeeds");
	st_fini(&f);
}

/* This disk hook fails the creation of index files with the errno value at
 * `arg`. */
static int
refuse_indexes(void *arg, const struct disk_call *call)
{
	if (call->op != DISK_OPEN || strstr(call->path, ".index.") == NULL)
		return (0);
	return (*(const int *)arg);
}

/* This disk hook simulates a crash just before an index gets its final name. */
static int
exit_before_index(void *arg, const struct disk_call *call)
{
	(void)arg;
	if (call->op == DISK_RENAME && strstr(call->path, ".index") != NULL)
		_exit(0);
	return (0);
}

static bool
interrupt_flush(struct store_fixture *f)
{
	if (add_entry(f) && st_fence(f, 1) == BK_OK) {
		disk_set_hook(exit_before_index, NULL);
		st_close(f);
	}
	return (false);
}

/* Create ledger storage with `nlogs` entry logs of one entry each. */
static void
init_with_logs(struct store_fixture *f, size_t nlogs)
{
	st_init(f, 1);
	for (size_t i = 0; i < nlogs; i++) {
		st_reopen(f);
		if (!add_entry(f))
			errx(1, "cannot add entry %zu", i);
		st_close(f);
	}
}

static void
test_interrupted_flush(size_t nlogs)
{
	struct store_fixture f;
	struct store_ledger ledger;

	tap_case("the storage opens on a full disk after a crash in flush %zu",
	    nlogs + 1);
	init_with_logs(&f, nlogs);
	ok(crash_after(&f, interrupt_flush), "the flush is interrupted");
	is_int(st_files(&f, ".log"), nlogs + 1, "the flush left its log");
	disk_set_hook(refuse_indexes, &(int){ENOSPC});
	if (is_int(st_open(&f), BK_OK, "the storage opens"))
		is_int(st_check_run(&f, 1, 0, (int64_t)nlogs), nlogs + 1,
		    "all entries are readable");
	st_close(&f);
	disk_set_hook(NULL, NULL);
	is_int(st_files(&f, ".log"), nlogs, "only the unindexed log is gone");
	st_reopen(&f);
	is_int(st_check_run(&f, 1, 0, (int64_t)nlogs), nlogs + 1,
	    "all entries are readable once there is space");
	store_ledger(f.store, 1, &ledger);
	ok(ledger.fenced && !ledger.in_limbo,
	    "the ledger is fenced and not in limbo");
	st_fini(&f);
}

/* Check that the storage refuses to open if its quota is used up, and that it
 * has all `nlogs` entries once there is space. */
static void
check_log_is_kept(struct store_fixture *f, size_t nlogs)
{
	disk_set_hook(refuse_indexes, &(int){EDQUOT});
	if (is_int(st_open(f), BK_ESYS, "the storage does not open"))
		ok(strstr(f->why, strerror(EDQUOT)) != NULL,
		    "the error gives the reason");
	st_close(f);
	disk_set_hook(NULL, NULL);
	is_int(st_files(f, ".log"), nlogs, "the log is kept");
	st_reopen(f);
	is_int(st_check_run(f, 1, 0, (int64_t)nlogs - 1), nlogs,
	    "all entries are readable once there is space");
}

/* Remove a log from the manifest. A log stays unlisted if an older version
 * wrote it, or if the manifest had no space for its record. */
static void
unlist_log(const struct store_fixture *f, uint64_t number)
{
	struct manifest *m = manifest_open(f->ledger_dirs[0]);
	struct manifest_file log = {0};

	while (manifest_next(m, &log))
		if (log.kind == MANIFEST_LOG && log.number == number &&
		    manifest_remove(m, log.kind, log.number) == 0) {
			manifest_close(m);
			return;
		}
	errx(1, "cannot remove a log from the manifest");
}

static void
test_lost_index(size_t lost, bool is_listed, size_t journaled)
{
	struct store_fixture f;

	tap_case("%s log %zu of 2 is kept on a full disk if its index is lost "
		 "(%zu newer entries in the journal)",
	    is_listed ? "listed" : "unlisted", lost + 1, journaled);
	init_with_logs(&f, 2);
	fill_segments(&f, journaled);
	ok(st_remove(&f, ".index", lost), "the index is deleted");
	if (!is_listed)
		unlist_log(&f, lost + 1);
	check_log_is_kept(&f, 2);
	st_fini(&f);
}

static void
test_interrupted_flush_without_journal(void)
{
	struct store_fixture f;

	tap_case("an unindexed log is kept if the journal is damaged");
	init_with_logs(&f, 0);
	ok(crash_after(&f, interrupt_flush), "the flush is interrupted");
	truncate_segment(&f, 0, SEGMENT_BEGIN);
	f.config.accept_damage = true;
	check_log_is_kept(&f, 1);
	st_fini(&f);
}

int
main(void)
{
	test_replayed_limbo();
	test_ledger_fenced_in_limbo();
	test_crash_after_accepting(1, 0, 0);
	for (size_t lost = 0; lost < 3; lost++) {
		test_crash_after_accepting(3, lost, 0);
		test_crash_after_accepting(3, lost, SEGMENT_BEGIN);
	}
	test_accepting_without_flush(ENOSPC, BK_OK);
	test_accepting_without_flush(EIO, BK_ESYS);
	test_last_entry();
	test_full_manifest_disk();
	for (size_t i = 0; i < 2; i++) {
		test_interrupted_flush(i);
		test_lost_index(i, true, 0);
		test_lost_index(i, false, 0);
		test_lost_index(i, false, 1);
	}
	test_interrupted_flush_without_journal();
	return (tap_done());
}
