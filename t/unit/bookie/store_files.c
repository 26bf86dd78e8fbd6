/*
 * Making log and index files, and merging those of the index, when something comes
 * between.
 */
#include "base/log.h"
#include "bk-bookied/io/names.h"
#include "bk-bookied/store/store_tidy.h"
#include "t/lib/disk_fault.h"
#include "t/lib/store_fixture.h"
#include "t/lib/tap.h"

#include <errno.h>
#include <semaphore.h>
#include <stdio.h>
#include <string.h>

#define TIER 8 /* flushes until there is something to merge */

/* Keeps the reader thread from what is asked of it after this. */
struct hold {
	struct bk_job job;
	sem_t is_over;
	bool done;
};

static void
hold_run(struct bk_job *job)
{
	(void)sem_wait(&((struct hold *)(void *)job)->is_over);
}

static void
hold_done(struct bk_job *job)
{
	((struct hold *)(void *)job)->done = true;
}

static bool
flush(struct store_fixture *f)
{
	struct store *s = f->store;

	if (!store_freeze(s))
		return (false);
	for (int i = 0; s->frozen != NULL && i < 3000; i++)
		st_turn(f, BK_MS);
	return (s->frozen == NULL);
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
	struct store_figures figures;

	store_figures(f->store, &figures);
	return (figures.merges);
}

static bool
wait_merge(struct store_fixture *f)
{
	for (int i = 0; merges(f) == 0 && i < 3000; i++)
		st_turn(f, BK_MS);
	return (merges(f) == 1);
}

/* The first directory has room for the log, not for its index. */
static void
test_full(void)
{
	struct store_fixture f;

	st_init(&f, 2);
	st_reopen(&f);
	disk_fault_arm(&(struct disk_fault){.op = DISK_WRITE,
	    .file = ".index.new",
	    .times = 1,
	    .error = ENOSPC});
	ok(flush_some(&f, 1, 1), "what does not fit is flushed elsewhere");
	is_int(disk_fault_failed(), 1, "at the second try");
	disk_fault_disarm();
	is_int((long long)st_files(&f, ".log"), 1, "nothing is left behind");
	is_int(st_check(&f, 1, 0), BK_OK, "the entry is there");
	st_reopen(&f);
	is_int(st_check(&f, 1, 0), BK_OK, "also after a start");
	st_fini(&f);
}

static void
test_compact_full(void)
{
	struct store_fixture f;

	st_init(&f, 2);
	st_reopen(&f);
	is_int(st_add(&f, 1, 0), BK_OK, "one ledger stays");
	st_add_run(&f, 2, 0, 1999);
	ok(flush(&f), "and another one in the same log");
	is_int(store_remove(f.store, 2), BK_OK, "goes");
	ok(flush_some(&f, 3, 1), "durably");
	disk_fault_arm(&(struct disk_fault){.op = DISK_WRITE,
	    .file = ".index.new",
	    .times = 1,
	    .error = ENOSPC});
	store_compact(f.store);
	for (int i = 0; disk_fault_failed() == 0 && i < 3000; i++)
		st_turn(&f, BK_MS);
	is_int(disk_fault_failed(), 1, "compaction has no room for an index");
	for (int i = 0; st_files(&f, ".log") != 2 && i < 3000; i++)
		st_turn(&f, BK_MS);
	disk_fault_disarm();
	is_int((long long)st_files(&f, ".log"), 2, "no log is left behind");
	is_int(st_check(&f, 1, 0), BK_OK, "what stays is there");
	st_fini(&f);
}

static void
test_lack(void)
{
	char name[NAME_SIZE], temporary[NAME_SIZE];
	struct store_fixture f;
	const struct fileset *set;

	st_init(&f, 1);
	st_reopen(&f);
	ok(flush_some(&f, 1, TIER - 1), "a merge is due after one more flush");
	set = f.store->set;
	name_index(name, index_low(set->files[set->n - 1]),
	    memtable_number(f.store->active));
	name_temporary(temporary, name);
	disk_fault_arm(&(struct disk_fault){.op = DISK_OPEN,
	    .file = temporary,
	    .times = 1,
	    .error = EMFILE});
	ok(flush_some(&f, 2, 1), "it is flushed");
	for (int i = 0; disk_fault_failed() == 0 && i < 3000; i++)
		st_turn(&f, BK_MS);
	is_int(disk_fault_failed(), 1, "the merge gets no descriptor");
	disk_fault_disarm();
	ok(flush_some(&f, 3, 1), "the store goes on");
	ok(wait_merge(&f), "and merges later");
	ok(!f.has_failed, "it has not failed");
	is_str(st_list(&f, 1), "0-6", "all entries are there");
	st_fini(&f);
}

struct listing {
	enum bk_status status;
	size_t n;
	bool done;
};

static void
on_list(void *arg, enum bk_status status, const struct store_run *runs,
    size_t n)
{
	(void)runs;
	*(struct listing *)arg = (struct listing){status, n, true};
}

/* The merge finds that nothing is left of what the ledger was before. */
static void
test_returned(void)
{
	struct hold hold = {.job = {.run = hold_run, .done = hold_done}};
	struct listing listing = {.done = false};
	struct store_fixture f;

	(void)sem_init(&hold.is_over, 0, 0);
	st_init(&f, 1);
	st_reopen(&f);
	ok(flush_some(&f, 1, 1), "a ledger has an entry");
	is_int(store_remove(f.store, 1), BK_OK, "is removed");
	ok(flush_some(&f, 1, 1), "and comes back");
	ok(flush_some(&f, 2, TIER - 3), "a merge is due after one more flush");
	is_int(bk_worker_thread_do(f.store->reader, &hold.job, true), 0,
	    "reading takes long");
	store_list(f.store, 1, on_list, &listing);
	ok(flush_some(&f, 3, 1) && wait_merge(&f),
	    "meanwhile files are merged");
	(void)sem_post(&hold.is_over);
	for (int i = 0; !listing.done && i < 3000; i++)
		st_turn(&f, BK_MS);
	is_int(listing.status, BK_OK, "the ledger is still there");
	is_int((long long)listing.n, 1, "with its entry");
	st_fini(&f);
	(void)sem_destroy(&hold.is_over);
}

static void
on_read(void *arg, struct store_entry *entry)
{
	*(struct store_entry *)arg = *entry;
}

/* What is read when its ledger goes is another ledger's once there is one. */
static void
test_removed(void)
{
	struct hold hold = {.job = {.run = hold_run, .done = hold_done}};
	struct store_entry entry = {.status = BK_NSTATUS};
	struct store_fixture f;

	(void)sem_init(&hold.is_over, 0, 0);
	st_init(&f, 1);
	st_reopen(&f);
	st_add_run(&f, 1, 0, 1);
	ok(flush(&f), "a ledger of two entries is in the files");
	is_int(bk_worker_thread_do(f.store->reader, &hold.job, true), 0,
	    "reading takes long");
	ok(!store_read(f.store, 1, 0, false, &entry, on_read, &entry),
	    "an entry is read");
	is_int(store_remove(f.store, 1), BK_OK, "meanwhile the ledger goes");
	is_int(st_add(&f, 1, 1), BK_OK, "and another one begins");
	(void)sem_post(&hold.is_over);
	for (int i = 0; entry.status == BK_NSTATUS && i < 3000; i++)
		st_turn(&f, BK_MS);
	is_int(entry.status, BK_ENOLEDGER, "the reader is told so");
	is_int(st_check(&f, 1, 0), BK_ENOENTRY,
	    "the new one has no such entry");
	st_fini(&f);
	(void)sem_destroy(&hold.is_over);
}

/* An entry in each of many ledgers. */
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

/* Remove a ledger, and wait until it was looked for logs that can go. */
static void
remove_one(struct store_fixture *f, int64_t ledger_id)
{
	const struct store_tidy *t = f->store->tidy;

	(void)store_remove(f->store, ledger_id);
	for (int i = 0; (t->count_asked || t->is_busy) && i < 30000; i++)
		st_turn(f, BK_MS);
}

/* What a damaged index page names may still be needed. */
static void
test_damaged(void)
{
	struct store_fixture f;
	int lines = 0;

	st_init(&f, 1);
	st_reopen(&f);
	add_ledgers(&f, 2000);
	ok(flush(&f) && st_damage(&f, ".index", 0, 100),
	    "an index page of 2000 ledgers is damaged");
	is_int(st_check(&f, 0, 0), BK_EIO, "one of that page cannot be read");
	bk_log_to(count_line, &lines);
	remove_one(&f, 1000);
	remove_one(&f, 1001);
	is_int(lines, 1, "that logs are kept for it is said once");
	st_fini(&f);
}

int
main(void)
{
	disk_fault_watch();
	test_full();
	test_compact_full();
	test_lack();
	test_returned();
	test_removed();
	test_damaged();
	return (tap_done());
}
