/*
 * file_loss.c - tests that a start notices each kind of lost or replaced file, and
 * that a failed flush or merge gives up no file that is still needed.
 *
 * files: in memory
 */
#include "bk-bookied/io/filenames.h"
#include "bk-bookied/jobs/merge.h"
#include "bk-bookied/store/maintenance/store_tasks.h"
#include "t/lib/disk_fault.h"
#include "t/lib/fixtures/store_fixture.h"
#include "t/lib/tap.h"

#include <err.h>
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#define LIMIT (20 * BK_SECOND)
#define LOG "00000001.log"
#define SEGMENT "journal.0000000000000001"

static struct store_fixture f;

/* Start a storage with ledger 1, whose entries are only in the journal. */
static void
begin(const char *name)
{
	tap_case("%s", name);
	st_init(&f, 1);
	f.config.journal_max = 64 << 10;
	f.config.ballast_bytes = 4096;
	st_reopen(&f);
	st_add_run(&f, 1, 0, 9);
}

static void
fail_files(const char *suffix)
{
	disk_fault_arm(&(struct disk_fault){.op = DISK_OPEN,
	    .file = suffix,
	    .times = -1,
	    .error = EACCES});
}

/* Close the storage without a flush, as in a crash. */
static void
crash(void)
{
	fail_files(".log" FILENAME_TEMPORARY);
	st_close(&f);
	disk_fault_disarm();
}

/* Run a command in the directory that has the journal in 0 and the data in 1. */
static void
run(const char *command)
{
	char line[512];

	(void)snprintf(line, sizeof(line), "cd '%s' && %s", f.root, command);
	if (system(line) != 0)
		errx(1, "%s: the command failed", command);
}

/* Save a file as "other", and begin again with another storage. */
static void
begin_again(const char *save)
{
	run(save);
	run("rm 0/* 1/*");
	st_reopen(&f);
	st_add_run(&f, 1, 0, 9);
}

static void
end_refused(void)
{
	is_int(st_open(&f), BK_EDAMAGE, "the start is refused");
	st_fini(&f);
}

static void
end_in_limbo(void)
{
	struct store_ledger l;

	st_reopen(&f);
	store_ledger(f.store, 1, &l);
	ok(l.in_limbo, "the ledger is in limbo");
	st_fini(&f);
}

static void
test_replaced(void)
{
	begin("a start notices a truncated entry log");
	st_close(&f);
	run("truncate -s -100 1/" LOG);
	end_in_limbo();

	begin("a start notices another bookie's entry log");
	st_close(&f);
	begin_again("mv 1/" LOG " other");
	st_close(&f);
	run("mv other 1/" LOG);
	end_in_limbo();

	begin("a start notices another bookie's journal segment");
	crash();
	begin_again("mv 0/" SEGMENT " other");
	crash();
	run("mv other 0/" SEGMENT);
	end_refused();

	begin("a start notices an older copy of a journal segment");
	run("cp 0/" SEGMENT " other");
	st_add_run(&f, 1, 10, 19);
	crash();
	run("mv other 0/" SEGMENT);
	end_refused();
}

static void
test_accepted_loss(void)
{
	begin("an accepted loss is remembered if that start fails");
	st_close(&f);
	run("rm 1/" LOG " 1/*.index");
	f.config.accept_damage = true;
	fail_files(".log" FILENAME_TEMPORARY);
	(void)st_open(&f);
	st_close(&f);
	disk_fault_disarm();
	f.config.accept_damage = false;
	end_in_limbo();
}

static void
test_lost_state(void)
{
	struct manifest *m;

	begin("a ledger that has entries but no master key enters limbo");
	st_reopen(&f);
	st_add_run(&f, 1, 10, 19);
	st_close(&f);
	run("rm 1/00000001*");
	m = manifest_open(f.ledger_dirs[0]);
	is_int(manifest_remove(m, MANIFEST_LOG, 1), 0,
	    "the log was never listed");
	manifest_close(m);
	end_in_limbo();
}

static void
test_partial_merge(void)
{
	struct tombstones tombstones = {0};
	struct index_cursor *cursor;
	struct ledger_state state = {0};
	struct bk_bytes encoded;
	struct index *merged;

	begin(
	    "a merge keeps a tombstone while an older index lists its ledger");
	st_reopen(&f);
	is_int(store_remove(f.store, 1), BK_OK, "the ledger is deleted");
	st_reopen(&f);
	st_add_run(&f, 2, 0, 9);
	st_reopen(&f);
	is_int(task_list_tombstones(f.store, &tombstones), 0,
	    "it has a tombstone");
	merged = merge_files(&(struct merge){.files = f.store->set->files,
				 .n = 2,
				 .dir = f.ledger_dirs[0],
				 .logs = f.store->logs,
				 .tombstones = &tombstones},
	    (struct pause){0});
	if (merged == NULL)
		err(1, "merge");
	cursor = index_cursor_new(merged, INDEX_STATES);
	ok(index_cursor_state(cursor, &state, &encoded) == 1 &&
		state.ledger_id == 1 && state.deleted,
	    "the merged index has the tombstone");
	index_cursor_free(cursor);
	index_unref(merged);
	tombstones_fini(&tombstones);
	st_fini(&f);
}

static void
test_foreign_directory(void)
{
	begin(
	    "a storage writes no file into a directory that has replaced its own");
	run("mv 1 old && mkdir 1");
	st_close(&f);
	is_int(st_files(&f, ".log"), 0, "the new directory gets no log");
	st_fini(&f);
}

static void
test_adds_during_flush(void)
{
	int64_t deadline = bk_clock_now() + LIMIT;

	begin("a flush keeps the journal records that follow its memtable");
	disk_fault_arm(&(struct disk_fault){.op = DISK_OPEN,
	    .file = LOG FILENAME_TEMPORARY,
	    .times = -1,
	    .error = EMFILE});
	store_freeze(f.store);
	is_int(st_add(&f, 1, 10), BK_OK, "another entry is added");
	disk_fault_disarm();
	while (f.store->frozen != NULL && bk_clock_now() < deadline)
		st_run_for(&f, BK_MS);
	crash();
	st_reopen(&f);
	is_int(st_check_run(&f, 1, 0, 10), 11, "all entries survive a crash");
	st_fini(&f);
}

static void
test_stop_during_flush(void)
{
	begin(
	    "a stop keeps the journal if only the newer memtable can be flushed");
	disk_fault_arm(&(struct disk_fault){.op = DISK_OPEN,
	    .file = LOG FILENAME_TEMPORARY,
	    .times = -1,
	    .error = EMFILE});
	store_freeze(f.store);
	is_int(st_add(&f, 1, 10), BK_OK, "another entry is added");
	st_close(&f);
	disk_fault_disarm();
	st_reopen(&f);
	is_int(st_check_run(&f, 1, 0, 10), 11, "all entries survive the stop");
	st_fini(&f);
}

static void
test_outdated_count(void)
{
	const struct tombstones none = {0};
	struct fileset *before;
	struct usage usage;

	begin("a log that is flushed during a count is not taken for unused");
	before = fileset_new(NULL, 0);
	st_reopen(&f);
	is_int(usage_count(&usage, before, f.store->logs, &none,
		   (struct pause){0}),
	    0, "the earlier index files are counted");
	is_int(usage.n, 0, "the new log is left out");
	usage_fini(&usage);
	fileset_unref(before);
	st_fini(&f);
}

static void
test_failed_merge(void)
{
	int64_t deadline = bk_clock_now() + LIMIT;

	begin("a failed merge keeps its index files");
	fail_files("00000001-00000008.index" FILENAME_TEMPORARY);
	for (int64_t id = 2; id <= 8; id++) {
		st_reopen(&f);
		is_int(st_add(&f, id, 0), BK_OK, "an entry is added");
	}
	store_freeze(f.store);
	while (!f.has_failed && bk_clock_now() < deadline)
		st_run_for(&f, BK_MS);
	ok(f.has_failed, "the merge fails");
	is_int(st_files(&f, ".index"), 8, "its inputs are kept");
	disk_fault_disarm();
	st_fini(&f);
}

static void
on_list(void *arg, enum bk_status status, const struct bk_run *runs, size_t n)
{
	(void)status, (void)runs, (void)n;
	*(bool *)arg = true;
}

static void
test_vanished_log(void)
{
	int64_t deadline = bk_clock_now() + LIMIT;
	struct store_ledger l = {0};
	bool is_listed = false;

	begin("a running storage notices that an entry log is deleted");
	st_reopen(&f);
	run("touch 0/VERSION 1/VERSION");
	is_int(store_watch_files(f.store), 0, "the files are watched");
	run("rm 1/" LOG);
	store_list_checked(f.store, 1, on_list, &is_listed);
	while (!(is_listed && l.in_limbo) && bk_clock_now() < deadline) {
		st_run_for(&f, BK_MS);
		store_ledger(f.store, 1, &l);
	}
	ok(l.in_limbo, "the log's ledger enters limbo");
	st_fini(&f);
}

int
main(void)
{
	disk_fault_watch();
	test_replaced();
	test_accepted_loss();
	test_lost_state();
	test_partial_merge();
	test_foreign_directory();
	test_vanished_log();
	test_adds_during_flush();
	test_stop_during_flush();
	test_outdated_count();
	test_failed_merge();
	return (tap_done());
}
