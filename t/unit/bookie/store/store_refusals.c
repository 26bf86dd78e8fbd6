/*
 * store_refusals.c - tests the changes that the ledger storage must refuse, and
 * the limits in time that apply to a fence and to a paused compaction.
 */
#include "bk-bookied/io/filenames.h"
#include "bk-bookied/journal/journal_impl.h"
#include "bk-bookied/store/maintenance/store_tasks.h"
#include "bk-bookied/store/store_flush.h"
#include "t/lib/disk_fault.h"
#include "t/lib/fixtures/store_fixture.h"
#include "t/lib/tap.h"

#include <sys/statvfs.h>
#include <sys/syscall.h>

#include <stdatomic.h>
#include <time.h>
#include <unistd.h>

#define LIMIT (60 * BK_SECOND)
#define DAY (24 * 3600)
#define DISK_BLOCKS (1 << 24)

static struct store_fixture f;
static atomic_int days_ahead;
static atomic_uint free_blocks = DISK_BLOCKS / 2;

/* Replace the C library's function, to move the wall clock. */
int
clock_gettime(clockid_t clock, struct timespec *now)
{
	int r = (int)syscall(SYS_clock_gettime, clock, now);

	if (r == 0 && clock == CLOCK_REALTIME)
		now->tv_sec += (time_t)days_ahead * DAY;
	return (r);
}

/* Replace the C library's function, to set the free space. */
int
statvfs(const char *path, struct statvfs *out)
{
	(void)path;
	*out = (struct statvfs){.f_bsize = DISK_BLOCK,
	    .f_frsize = DISK_BLOCK,
	    .f_blocks = DISK_BLOCKS,
	    .f_bfree = free_blocks,
	    .f_bavail = free_blocks};
	return (0);
}

static void
begin(const char *name)
{
	tap_case("%s", name);
	st_init(&f, 1);
	f.config.journal_max = 256 << 10;
	st_reopen(&f);
}

static void
test_malformed(void)
{
	static const uint8_t zeros[32];
	const struct bk_bytes packet = {zeros, 16}, cut = {zeros, 15};
	struct store_add add = {.master_key = st_key, .entry = packet};
	uint64_t position;

	begin("malformed changes and those to unknown ledgers create nothing");
	is_int(store_add(f.store, &add, &position), BK_EBADREQ,
	    "a short entry");
	is_int(st_fence(&f, -1), BK_EBADREQ, "a fence with a negative id");
	is_int(store_write_lac(f.store, st_key, cut, &position), BK_EBADREQ,
	    "a short LAC");
	is_int(store_note_lac(f.store, st_key, packet), BK_ENOLEDGER, "a LAC");
	is_int(store_remove(f.store, 0), BK_ENOLEDGER, "a removal");
	is_int(store_discard(f.store, 0), BK_ENOLEDGER, "a discard");
	is_int(store_ledger_bytes(f.store, 0), 0, "the ledger has no size");
	is_int(store_limbo_end(f.store, 0), 0, "it is not in limbo");
	is_str(st_list(&f, 0), "ENOLEDGER", "the ledger does not exist");
	is_int(st_add(&f, 0, 0), BK_OK, "a valid add creates it");
	is_int(store_note_lac(f.store, packet, packet), BK_EUA,
	    "a LAC with another key");
	st_fini(&f);
}

static void
test_failed_journal(void)
{
	static const uint8_t zeros[16];
	uint64_t position;

	begin("a failed journal accepts no change");
	is_int(st_add(&f, 0, 0), BK_OK, "an entry is stored");
	is_int(st_add(&f, 1, 0), BK_OK, "so is one of another ledger");
	is_int(store_set_limbo(f.store, 1, true), 0, "that ledger is in limbo");
	disk_fault_arm(&(struct disk_fault){.op = DISK_SYNC,
	    .file = "journal.0000000000000001",
	    .times = 1,
	    .error = EIO});
	ok(st_add(&f, 0, 1) != BK_OK, "the next one is not acknowledged");
	is_int(st_fence(&f, 0), BK_EIO, "a fence is refused");
	is_int(store_write_lac(f.store, st_key,
		   (struct bk_bytes){zeros, sizeof(zeros)}, &position),
	    BK_EIO, "a LAC is refused");
	is_int(store_remove(f.store, 0), BK_EIO, "a removal is refused");
	is_int(store_discard(f.store, 0), BK_EIO, "a discard is refused");
	is_int(store_limbo_end(f.store, 1), -1,
	    "no limbo ends without a fence");
	st_reopen(&f);
	is_int(st_check(&f, 0, 0), BK_OK, "the first entry is still stored");
	st_fini(&f);
}

static void
test_stuck_flush(void)
{
	enum { ENTRY_LEN = 10000, ENTRIES_MAX = 2000 };
	struct store_add add = {.master_key = st_key,
	    .recovery = true,
	    .high_priority = true};
	enum bk_status status = BK_OK;
	int64_t n = 0;

	begin(
	    "a recovery fills the memtables of a full disk, and is then refused");
	f.config.memtable_bytes = 1 << 20;
	st_reopen(&f);
	disk_fault_arm(&(struct disk_fault){.op = DISK_WRITE,
	    .file = ".log" FILENAME_TEMPORARY,
	    .times = -1,
	    .error = ENOSPC});
	while (n < ENTRIES_MAX &&
	    (status = st_add_as(&f, &add, 1, n, ENTRY_LEN, 0)) == BK_OK)
		n++;
	is_int(status, BK_EREADONLY, "entry %" PRId64 " is refused", n);
	disk_fault_disarm();
	st_reopen(&f);
	ok(n > 0, "earlier entries were accepted");
	while (n-- > 0) {
		struct store_entry e = st_read(&f, 1, n);

		ok(e.status == BK_OK &&
			st_is_entry(e.bytes, 1, n, ENTRY_LEN, 0),
		    "entry %" PRId64 " is stored", n);
		store_entry_release(&e);
	}
	st_fini(&f);
}

static void
test_fence_renewal(void)
{
	begin(
	    "a deleted ledger stays fenced for 7 days after its writer's last add");
	is_int(st_fence(&f, 1), BK_OK, "the ledger is fenced");
	is_int(store_remove(f.store, 1), BK_OK, "it is removed");
	for (int i = 0; i < 3; i++) {
		days_ahead += 6;
		is_int(st_add(&f, 1, 0), BK_EFENCED,
		    "day %d: an add is refused", days_ahead);
		st_reopen(&f);
	}
	days_ahead += 8;
	is_int(st_add(&f, 1, 0), BK_OK, "the id can be used 8 days later");
	days_ahead = 0;
	st_fini(&f);
}

/* The test moves the position of the last ageing instead of writing 2^30 batches. */
static void
test_ageing(void)
{
	begin("ageing the journal positions of ledgers keeps them durable");
	is_int(st_add(&f, 1, 0), BK_OK, "an entry is stored");
	f.store->aged_position -= UINT64_C(1) << 30;
	store_freeze(f.store);
	is_int(f.store->aged_position, journal_filling(f.store->journal),
	    "the positions are aged");
	is_int(store_force(f.store, 1), 0, "the ledger awaits no sync");
	st_fini(&f);
}

/* Run until a compaction has started, or until it has ended. */
static bool
await_compaction(bool is_started)
{
	int64_t limit = bk_clock_now() + LIMIT;

	while ((f.store->tasks->compacting != NULL) != is_started &&
	    bk_clock_now() < limit)
		st_run_for(&f, BK_MS);
	return ((f.store->tasks->compacting != NULL) == is_started);
}

static void
test_paused_compaction(void)
{
	enum { ENTRIES = 3000 };
	struct store_compaction c;

	begin("a pause abandons the running compaction");
	st_add_run(&f, 1, 0, ENTRIES - 1);
	st_add_run(&f, 2, 0, ENTRIES - 1);
	st_reopen(&f);
	is_int(store_remove(f.store, 2), BK_OK, "half of the log is dead");
	store_compact_rate(f.store, 100000);
	store_compact(f.store);
	ok(await_compaction(true), "a slow compaction starts");
	store_compact_pause(f.store, 10 * LIMIT);
	ok(await_compaction(false), "it ends");
	store_compaction(f.store, &c);
	is_int(c.replaced, 0, "no log is replaced");
	ok(!c.is_running, "no command has to wait for the end of the pause");
	store_compact_rate(f.store, 0);
	store_compact_pause(f.store, 0);
	ok(st_compact(&f), "the next compaction finishes");
	is_int(st_check_run(&f, 1, 0, ENTRIES - 1), ENTRIES,
	    "no entry is lost");
	st_fini(&f);
}

static void
test_limbo_without_key(void)
{
	begin("a ledger of which nothing is stored is removed after its limbo");
	is_int(store_set_limbo(f.store, 1, true), 0, "the ledger is in limbo");
	is_int(st_check(&f, 1, 0), BK_EUNKNOWNSTATE, "no entry is denied");
	is_int(store_limbo_end(f.store, 1), 0, "the limbo ends");
	is_str(st_list(&f, 1), "ENOLEDGER", "the ledger does not exist");
	st_fini(&f);
}

static void
test_limbo_after_lost_key(void)
{
	begin(
	    "the end of the limbo keeps the entries of a ledger without a key");
	is_int(st_add(&f, 1, 0), BK_OK, "an entry is stored");
	is_int(store_set_limbo(f.store, 1, true), 0, "the ledger is in limbo");
	ledgers_drop_key(f.store->ledgers, ledgers_find(f.store->ledgers, 1));
	is_int(store_limbo_end(f.store, 1), 0, "the limbo ends");
	is_int(st_check(&f, 1, 0), BK_OK, "the entry is still stored");
	ok(st_add(&f, 1, 1) != BK_OK, "the old writer cannot add");
	st_fini(&f);
}

static void
test_unchecked_ledgers(void)
{
	static const int64_t ids[] = {1, 3};

	begin("an unchecked ledger is in limbo, and stays so if it is created");
	store_set_unchecked(f.store, ids, 2);
	is_int(st_check(&f, 1, 0), BK_EUNKNOWNSTATE, "no entry is denied");
	is_int(st_add(&f, 1, 0), BK_EIO, "an add is refused");
	is_int(st_add(&f, 2, 0), BK_OK, "another ledger accepts adds");
	is_int(st_fence(&f, 3), BK_OK, "a fence creates a ledger");
	store_set_unchecked(f.store, NULL, 0);
	is_int(st_check(&f, 1, 0), BK_ENOLEDGER, "a checked ledger is absent");
	st_reopen(&f);
	is_int(st_check(&f, 3, 0), BK_EUNKNOWNSTATE,
	    "the created ledger is still in limbo");
	st_fini(&f);
}

static void
test_undurable_removal(void)
{
	begin("a repeated flush keeps a ledger whose removal is not durable");
	is_int(st_add(&f, 1, 0), BK_OK, "an entry is stored");
	disk_fault_arm(&(
	    struct disk_fault){.op = DISK_WRITE, .times = -1, .error = ENOSPC});
	store_freeze(f.store);
	is_int(store_remove(f.store, 1), BK_OK, "the ledger is removed");
	st_run_for(&f, FLUSH_RETRY_AFTER * 3 / 2);
	is_int(memtable_discarded(f.store->frozen), 0,
	    "the flush still has the entry");
	disk_fault_disarm();
	ok(st_wait(&f, f.store->last_position), "the disk gets space");
	st_reopen(&f);
	is_str(st_list(&f, 1), "ENOLEDGER", "the removal takes effect later");
	st_fini(&f);
}

static void
test_flush_above_mark(void)
{
	begin(
	    "a disk above its high mark takes the flush that frees the journal");
	f.config.high_mark = f.config.low_mark = 0.25;
	st_reopen(&f);
	is_int(st_add(&f, 1, 0), BK_EREADONLY, "an ordinary add is refused");
	is_int(st_add_as(&f,
		   &(struct store_add){.master_key = st_key,
		       .recovery = true,
		       .high_priority = true},
		   1, 0, 100, 0),
	    BK_OK, "a recovery adds an entry");
	f.store->journal->unflushed.is_overdue = true;
	free_blocks = 0;
	(void)space_measure(f.store->space, f.ledger_dirs[0]);
	store_flush_if_due(f.store);
	ok(f.store->frozen == NULL, "no flush starts that does not fit");
	free_blocks = DISK_BLOCKS / 2;
	(void)space_measure(f.store->space, f.ledger_dirs[0]);
	store_flush_if_due(f.store);
	ok(f.store->frozen != NULL, "one that fits starts");
	st_reopen(&f);
	is_int(st_check(&f, 1, 0), BK_OK, "the entry is stored");
	st_fini(&f);
}

int
main(void)
{
	disk_fault_watch();
	test_malformed();
	test_failed_journal();
	test_limbo_without_key();
	test_limbo_after_lost_key();
	test_unchecked_ledgers();
	test_stuck_flush();
	test_undurable_removal();
	test_flush_above_mark();
	test_fence_renewal();
	test_ageing();
	test_paused_compaction();
	return (tap_done());
}
