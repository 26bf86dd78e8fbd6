/*
 * store_files.c - tests flushes, compactions and index merges that meet disk
 * errors or run concurrently with reads.
 */
#include "base/log/log.h"
#include "bk-bookied/io/filenames.h"
#include "bk-bookied/store/maintenance/store_tasks.h"
#include "t/lib/disk_fault.h"
#include "t/lib/fixtures/store_fixture.h"
#include "t/lib/tap.h"

#include <errno.h>
#include <semaphore.h>
#include <stdio.h>
#include <string.h>

#define TIER 8 /* The number of flushes that triggers a merge. */
/* A wait gives up after this many loop runs of a millisecond. */
#define POLLS 30000

/* A job that blocks the reader thread until its semaphore is posted. */
struct hold {
	struct bk_thread_job job;
	sem_t is_over;
	bool done;
};

static void
hold_run(struct bk_thread_job *job)
{
	(void)sem_wait(&((struct hold *)(void *)job)->is_over);
}

static void
hold_done(struct bk_thread_job *job)
{
	((struct hold *)(void *)job)->done = true;
}

static bool
wait_flush(struct store_fixture *f)
{
	for (int i = 0; f->store->frozen != NULL && i < POLLS; i++)
		st_run_for(f, BK_MS);
	return (f->store->frozen == NULL);
}

/* Flush the active memtable. A flush that the ledger storage has started by
 * itself, for example for a compaction, must end first. */
static bool
flush(struct store_fixture *f)
{
	if (!wait_flush(f))
		return (false);
	store_freeze(f->store);
	return (wait_flush(f));
}

/* Add an entry and flush it, n times. */
static bool
flush_some(struct store_fixture *f, int64_t ledger_id, int n)
{
	for (int i = 0; i < n; i++)
		if (st_add(f, ledger_id, i) != BK_OK || !flush(f))
			return (false);
	return (true);
}

static uint64_t
merges(const struct store_fixture *f)
{
	struct store_stats stats;

	store_stats(f->store, &stats);
	return (stats.merges);
}

static bool
wait_merge(struct store_fixture *f)
{
	for (int i = 0; merges(f) == 0 && i < POLLS; i++)
		st_run_for(f, BK_MS);
	return (merges(f) == 1);
}

/* Simulate a data directory that has space for a new entry log but not for its
 * index file, by failing the first index write with ENOSPC. */
static void
test_full(void)
{
	struct store_fixture f;

	tap_case("a flush moves to another directory when one is full");
	st_init(&f, 2);
	st_reopen(&f);
	disk_fault_arm(&(struct disk_fault){.op = DISK_WRITE,
	    .file = ".index.new",
	    .times = 1,
	    .error = ENOSPC});
	ok(flush_some(&f, 1, 1), "the flush succeeds in the other directory");
	is_int(disk_fault_failed(), 1, "the first attempt failed");
	disk_fault_disarm();
	is_int((long long)st_files(&f, ".log"), 1,
	    "the first attempt's log is removed");
	is_int(st_check(&f, 1, 0), BK_OK, "the entry is readable");
	st_reopen(&f);
	is_int(st_check(&f, 1, 0), BK_OK,
	    "the entry is readable after a restart");
	st_fini(&f);
}

static void
test_compact_full(void)
{
	struct store_fixture f;

	tap_case("a compaction that finds the disk full removes its log");
	st_init(&f, 2);
	st_reopen(&f);
	is_int(st_add(&f, 1, 0), BK_OK, "ledger 1 gets an entry");
	st_add_run(&f, 2, 0, 1999);
	ok(flush(&f), "ledgers 1 and 2 are flushed to one log");
	is_int(store_remove(f.store, 2), BK_OK, "ledger 2 is removed");
	ok(flush_some(&f, 3, 1), "the removal is flushed");
	disk_fault_arm(&(struct disk_fault){.op = DISK_WRITE,
	    .file = ".index.new",
	    .times = 1,
	    .error = ENOSPC});
	store_compact(f.store);
	for (int i = 0; disk_fault_failed() == 0 && i < POLLS; i++)
		st_run_for(&f, BK_MS);
	is_int(disk_fault_failed(), 1, "writing the compaction's index fails");
	for (int i = 0; st_files(&f, ".log") != 2 && i < POLLS; i++)
		st_run_for(&f, BK_MS);
	disk_fault_disarm();
	is_int((long long)st_files(&f, ".log"), 2, "no log is left behind");
	is_int(st_check(&f, 1, 0), BK_OK, "the live entry is readable");
	st_fini(&f);
}

static void
test_merge_retry(void)
{
	char name[FILENAME_SIZE], temporary[FILENAME_SIZE];
	struct store_fixture f;
	const struct fileset *set;

	tap_case("an index merge is retried after EMFILE");
	st_init(&f, 1);
	st_reopen(&f);
	ok(flush_some(&f, 1, TIER - 1), "a merge is due after one more flush");
	set = f.store->set;
	filename_index(name, index_low(set->files[set->n - 1]),
	    memtable_number(f.store->active));
	filename_temporary(temporary, name);
	disk_fault_arm(&(struct disk_fault){.op = DISK_OPEN,
	    .file = temporary,
	    .times = 1,
	    .error = EMFILE});
	ok(flush_some(&f, 2, 1), "the next flush succeeds");
	for (int i = 0; disk_fault_failed() == 0 && i < POLLS; i++)
		st_run_for(&f, BK_MS);
	is_int(disk_fault_failed(), 1, "the merge fails with EMFILE");
	disk_fault_disarm();
	ok(flush_some(&f, 3, 1), "a later flush succeeds");
	ok(wait_merge(&f), "the merge is retried");
	ok(!f.has_failed, "the storage has not failed");
	is_str(st_list(&f, 1), "0-6", "all entries are there");
	st_fini(&f);
}

/* Check that the tombstones of deleted ledgers do not accumulate. Each of 40
 * rounds deletes 20 ledgers and flushes. Only a merge of all index files drops
 * tombstones. The regular merge schedule includes all files only at the 8th and
 * the 64th flush, so the storage must start extra merges in between. */
static void
test_tombstones_level_off(void)
{
	struct store_stats stats;
	struct store_fixture f;
	int64_t id = 2;

	tap_case("the tombstones of deleted ledgers do not accumulate");
	st_init(&f, 1);
	st_reopen(&f);
	st_add_run(&f, 9000, 0, 0);
	(void)st_fence(&f, 9000);
	(void)store_remove(f.store, 9000);
	for (int round = 0; round < 40; round++) {
		for (int i = 0; i < 20; i++, id++) {
			st_add_run(&f, id, 0, 0);
			(void)store_remove(f.store, id);
		}
		(void)st_add(&f, 1, round);
		(void)flush(&f);
		while (f.store->tasks->is_busy)
			st_run_for(&f, BK_MS);
	}
	store_stats(f.store, &stats);
	ok(stats.ledgers < 400, "%d of 802 ledgers are still in memory",
	    (int)stats.ledgers);
	st_reopen(&f);
	store_stats(f.store, &stats);
	ok(stats.ledgers < 400, "%d of 802 ledgers are loaded at a restart",
	    (int)stats.ledgers);
	is_str(st_list(&f, 1), "0-39", "the live ledger is complete");
	is_str(st_list(&f, 300), "ENOLEDGER", "a deleted ledger stays deleted");
	is_str(st_list(&f, 9000), "ENOLEDGER", "a fenced ledger stays deleted");
	is_int(st_add(&f, 9000, 1), BK_EFENCED,
	    "a deleted ledger stays fenced");
	st_fini(&f);
}

struct listing {
	enum bk_status status;
	size_t n;
	bool done;
};

static void
on_list(void *arg, enum bk_status status, const struct bk_run *runs, size_t n)
{
	(void)runs;
	*(struct listing *)arg = (struct listing){status, n, true};
}

/* A recreated ledger has a minimum entry log number (min_log), which hides the
 * entries of the deleted ledger that had the same id. An index merge resets
 * min_log to 0. A request to list the ledger's entries that was queued before
 * the merge must still succeed. */
static void
test_list_during_merge(void)
{
	struct hold hold = {.job = {.run = hold_run, .done = hold_done}};
	struct listing listing = {.done = false};
	struct store_fixture f;

	tap_case("a recreated ledger can be listed during a merge");
	(void)sem_init(&hold.is_over, 0, 0);
	st_init(&f, 1);
	st_reopen(&f);
	ok(flush_some(&f, 1, 1), "a ledger has an entry");
	is_int(store_remove(f.store, 1), BK_OK, "the ledger is removed");
	ok(flush_some(&f, 1, 1), "the ledger is recreated");
	ok(flush_some(&f, 2, TIER - 3), "a merge is due after one more flush");
	is_int(bk_worker_thread_submit(f.store->reader, &hold.job, true), 0,
	    "the reader thread is blocked");
	store_list(f.store, 1, on_list, &listing);
	ok(flush_some(&f, 3, 1) && wait_merge(&f),
	    "the files are merged while the listing waits");
	(void)sem_post(&hold.is_over);
	for (int i = 0; !listing.done && i < POLLS; i++)
		st_run_for(&f, BK_MS);
	is_int(listing.status, BK_OK, "the listing succeeds");
	is_int((long long)listing.n, 1, "the listing has the new entry");
	st_fini(&f);
	(void)sem_destroy(&hold.is_over);
}

static void
on_read(void *arg, struct store_entry *entry)
{
	*(struct store_entry *)arg = *entry;
}

static void
test_read_during_removal(void)
{
	struct hold hold = {.job = {.run = hold_run, .done = hold_done}};
	struct store_entry entry = {.status = BK_NSTATUS};
	struct store_fixture f;

	tap_case("a read in progress does not leak into a recreated ledger");
	(void)sem_init(&hold.is_over, 0, 0);
	st_init(&f, 1);
	st_reopen(&f);
	st_add_run(&f, 1, 0, 1);
	ok(flush(&f), "two entries are flushed");
	is_int(bk_worker_thread_submit(f.store->reader, &hold.job, true), 0,
	    "the reader thread is blocked");
	ok(!store_read(f.store, 1, 0, false, &entry, on_read, &entry),
	    "a read is queued");
	is_int(store_remove(f.store, 1), BK_OK,
	    "the ledger is removed during the read");
	is_int(st_add(&f, 1, 1), BK_OK, "the ledger is recreated");
	(void)sem_post(&hold.is_over);
	for (int i = 0; entry.status == BK_NSTATUS && i < POLLS; i++)
		st_run_for(&f, BK_MS);
	is_int(entry.status, BK_ENOLEDGER, "the read fails with ENOLEDGER");
	is_int(st_check(&f, 1, 0), BK_ENOENTRY,
	    "the recreated ledger lacks the old entry");
	st_fini(&f);
	(void)sem_destroy(&hold.is_over);
}

/* Add one entry to each of n ledgers. */
static void
add_ledgers(struct store_fixture *f, int64_t n)
{
	uint8_t entry[64];
	struct store_add add = {.master_key = st_key};
	uint64_t position = 0;

	add.entry.data = entry;
	for (int64_t id = 0; id < n; id++) {
		add.entry.len = st_entry(entry, id, 0, -1, 10, 0);
		if (store_add(f->store, &add, &position) != BK_OK)
			break;
	}
	(void)st_wait(f, position);
}

static void
count_line(void *arg, enum bk_severity severity, const char *line)
{
	(void)severity;
	*(int *)arg += strstr(line, "unused entry logs: an index") != NULL;
}

/* Remove a ledger, and wait until the storage has recounted its live data. */
static void
remove_one(struct store_fixture *f, int64_t ledger_id)
{
	const struct store_tasks *t = f->store->tasks;

	(void)store_remove(f->store, ledger_id);
	for (int i = 0; (t->count_requested || t->is_busy) && i < POLLS; i++)
		st_run_for(f, BK_MS);
}

/* A damaged index page may refer to live data in any entry log, so the storage
 * must not remove entry logs while it cannot read that page. */
static void
test_damaged_index_page(void)
{
	struct store_fixture f;
	int lines = 0;

	tap_case("a damaged index page blocks log removal with one warning");
	st_init(&f, 1);
	st_reopen(&f);
	bk_log_to(count_line, &lines);
	add_ledgers(&f, 2000);
	ok(flush(&f) && st_damage(&f, ".index", 0, 100),
	    "an index page of 2000 ledgers is damaged");
	is_int(st_check(&f, 0, 0), BK_EIO, "a read through that page is EIO");
	remove_one(&f, 1000);
	remove_one(&f, 1001);
	is_int(lines, 1, "the failure to remove logs is logged once");
	st_fini(&f);
}

int
main(void)
{
	disk_fault_watch();
	test_full();
	test_compact_full();
	test_merge_retry();
	test_tombstones_level_off();
	test_list_during_merge();
	test_read_during_removal();
	test_damaged_index_page();
	return (tap_done());
}
