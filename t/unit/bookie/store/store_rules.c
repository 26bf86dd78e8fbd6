/*
 * store_rules.c - tests which sync each result of the ledger storage waits for,
 * and that fences, keys and limbo survive a replay, a flush and a compaction.
 *
 * The journal is written only when the event loop runs, so a test holds back a
 * sync by not running the loop.
 *
 * The files are not kept in memory. A container's /dev/shm is so small that the journal
 * would never hold the full memtable that one replay needs.
 */
#include "bk-bookied/io/filenames.h"
#include "bk-bookied/store/maintenance/store_tasks.h"
#include "t/lib/disk_fault.h"
#include "t/lib/fixtures/store_fixture.h"
#include "t/lib/tap.h"

#include <err.h>
#include <errno.h>

enum { FENCED = 1, DELETED, DISCARDED, IN_LIMBO, KEYED };

static const struct bk_bytes other_key = {(const uint8_t *)"other", 5};
static struct store_fixture f;

static void
begin(void)
{
	st_init(&f, 1);
	f.config.journal_max = 64 << 10;
	f.config.ballast_bytes = 4096;
	st_reopen(&f);
}

static struct store_ledger
state_of(int64_t id)
{
	struct store_ledger l;

	store_ledger(f.store, id, &l);
	return (l);
}

static void
await_ledger(int64_t id)
{
	ok(st_wait(&f, state_of(id).unsynced),
	    "the ledger's changes are synced");
}

static bool
is_unsynced(uint64_t position)
{
	return (position > journal_synced(f.store->journal));
}

/* Add an entry without running the loop, and return whether the response waits. */
static bool
add_waits(int64_t id, int64_t entry_id, struct bk_bytes key,
    enum bk_status want)
{
	uint8_t entry[132];
	struct store_add add = {.master_key = key,
	    .entry = {entry, st_entry(entry, id, entry_id, -1, 100, 0)}};
	uint64_t position;

	is_int(store_add(f.store, &add, &position), want, "the add's status");
	return (is_unsynced(position));
}

static bool
batch_waits(int64_t id, int64_t entry_id, enum bk_status want)
{
	struct store_add add = {.master_key = st_key,
	    .is_batch = true,
	    .entry_max = 1000};
	struct bk_batch_builder builder = {0};
	struct bk_buf batch = {0};
	struct bk_batch_entry e;
	uint8_t entry[132];
	struct bk_bytes bytes = {entry,
	    st_entry(entry, id, entry_id, -1, 100, 0)};
	uint64_t position;

	if (bk_batch_entry_parse(bytes, BK_TIME_UNKNOWN, &e) != 0 ||
	    bk_batch_add(&builder, &e) != 0 ||
	    bk_batch_finish(&builder, NULL, &batch) != 0)
		err(1, "batch");
	add.entry = bk_buf_content(&batch);
	is_int(store_add(f.store, &add, &position), want, "the batch's status");
	bk_batch_builder_fini(&builder);
	bk_buf_fini(&batch);
	return (is_unsynced(position));
}

static bool
fence_waits(int64_t id, enum bk_status want)
{
	uint64_t position;

	is_int(store_fence(f.store, id, st_key, &position), want,
	    "the fence's status");
	return (is_unsynced(position));
}

static struct tombstone
tombstone_of(int64_t id)
{
	struct tombstone found = {.ledger_id = -1};
	struct tombstones list = {0};
	const struct tombstone *t;

	if (task_list_tombstones(f.store, &list) != -1 &&
	    (t = tombstones_find(&list, id)) != NULL)
		found = *t;
	tombstones_fini(&list);
	return (found);
}

static void
test_positions(void)
{
	uint8_t packet[16] = {[7] = 1};
	uint64_t position;

	tap_case(
	    "each result waits for the sync of the change that it reveals");
	begin();
	is_int(st_add(&f, 1, 0), BK_OK, "the ledger exists");
	ok(add_waits(1, 1, st_key, BK_OK), "an add waits");
	ok(add_waits(1, 1, st_key, BK_OK), "a repeated add waits");
	ok(is_unsynced(store_force(f.store, 1)), "a force request waits");
	await_ledger(1);
	ok(!add_waits(1, 1, st_key, BK_OK),
	    "a synced entry needs no other sync");
	ok(batch_waits(1, 5, BK_OK), "a batch waits");
	ok(batch_waits(1, 5, BK_OK), "a repeated batch waits");
	await_ledger(1);
	is_int(store_write_lac(f.store, st_key, (struct bk_bytes){packet, 16},
		   &position),
	    BK_OK, "an explicit LAC is stored");
	ok(is_unsynced(position) && is_unsynced(store_force(f.store, 1)),
	    "an explicit LAC waits");
	await_ledger(1);
	ok(fence_waits(1, BK_OK), "a fence waits");
	ok(fence_waits(1, BK_OK), "a repeated fence waits");
	ok(add_waits(1, 2, st_key, BK_EFENCED), "a fenced add waits");
	await_ledger(1);
	is_int(store_limbo_begin(f.store, (int64_t[]){1}, 1), 0,
	    "limbo begins");
	ok(is_unsynced(state_of(1).unsynced), "limbo is not durable at once");
	ok(add_waits(2, 0, st_key, BK_OK), "a ledger's first add waits");
	ok(add_waits(2, 1, other_key, BK_EUA), "a refused key waits");
	await_ledger(2);

	is_int(store_remove(f.store, 1), BK_OK, "the fenced ledger is deleted");
	ok(fence_waits(1, BK_ENOLEDGER), "a fence of a deleted ledger waits");
	is_int(tombstone_of(1).ledger_id, -1,
	    "an unsynced deletion frees nothing");
	await_ledger(1);
	is_int(tombstone_of(1).ledger_id, 1, "a synced deletion frees space");
	ok(!tombstone_of(1).is_expired,
	    "the tombstone lasts as long as its fence");
	st_fini(&f);
}

static void
check_states(const char *when)
{
	struct store_add stranger = {.master_key = other_key, .recovery = true};

	is_int(st_add(&f, FENCED, 1), BK_EFENCED, "%s: the fence holds", when);
	is_int(st_add(&f, DELETED, 1), BK_EFENCED,
	    "%s: a deleted ledger is fenced", when);
	is_int(st_add(&f, DISCARDED, 1), BK_EFENCED,
	    "%s: a discarded ledger is fenced", when);
	is_int(st_check(&f, DISCARDED, 0), BK_EUNKNOWNSTATE,
	    "%s: a discarded entry is not denied", when);
	is_int(st_check(&f, IN_LIMBO, 1), BK_EUNKNOWNSTATE,
	    "%s: a gap in limbo is not denied", when);
	is_int(st_add(&f, IN_LIMBO, 3), BK_EIO,
	    "%s: a ledger in limbo refuses its writer", when);
	is_int(st_add_as(&f, &stranger, KEYED, 1, 100, 0), BK_EUA,
	    "%s: another key is refused", when);
	is_int(st_check(&f, KEYED, 0), BK_OK, "%s: the entry is kept", when);
}

/* Stop without the flush at the end, as in a crash. */
static void
stop_unflushed(void)
{
	disk_fault_arm(&(struct disk_fault){.op = DISK_OPEN,
	    .file = ".log" FILENAME_TEMPORARY,
	    .times = -1,
	    .error = EIO});
	st_close(&f);
	disk_fault_disarm();
}

static void
crash(void)
{
	stop_unflushed();
	st_reopen(&f);
	ok(f.replay.batches > 0, "the journal is replayed");
}

static void
remove_indexes(void)
{
	st_close(&f);
	ok(st_files(&f, ".index") > 0, "there are indexes");
	for (size_t n = st_files(&f, ".index"); n > 0; n--)
		ok(st_remove(&f, ".index", 0), "an index is removed");
	st_reopen(&f);
}

/* Store the entries and the states in different logs. */
static void
change_states(void)
{
	for (int64_t id = FENCED; id < KEYED; id++)
		is_int(st_add(&f, id, 0), BK_OK, "an entry is added");
	is_int(st_add(&f, IN_LIMBO, 2), BK_OK, "a gap is left");
	st_reopen(&f);
	store_compact_pause(f.store, 3600 * BK_SECOND);
	is_int(st_fence(&f, FENCED) | st_fence(&f, DELETED) |
		store_remove(f.store, DELETED) |
		store_discard(f.store, DISCARDED),
	    BK_OK, "the states change");
	is_int(store_limbo_begin(f.store, (int64_t[]){IN_LIMBO}, 1), 0,
	    "limbo begins");
	is_int(st_add(&f, KEYED, 0), BK_OK, "a ledger is created");
}

static void
test_states(bool crashes)
{
	tap_case("fences, keys and limbo survive a %s",
	    crashes ? "crash" : "stop");
	begin();
	change_states();
	check_states("at once");
	if (crashes) {
		crash();
		check_states("after a replay");
	}
	st_reopen(&f);
	check_states("after a flush");
	st_fini(&f);
}

static void
test_lone_fence(bool has_garbage)
{
	tap_case("a fence survives a compaction of its log with%s dead entries",
	    has_garbage ? "" : "out");
	begin();
	is_int(st_add(&f, 1, 0), BK_OK, "an entry is added");
	st_reopen(&f);
	is_int(st_fence(&f, 1), BK_OK, "the fence goes to the next log");
	if (has_garbage)
		st_add_run(&f, 2, 0, 200);
	st_reopen(&f);
	(void)store_remove(f.store, 2);
	is_int(st_add(&f, 3, 0), BK_OK, "another ledger is added");
	ok(st_compact(&f), "the compaction ends");
	remove_indexes();
	is_int(st_add(&f, 1, 1), BK_EFENCED, "rebuilt indexes have the fence");
	st_fini(&f);
}

static void
test_reused_id(void)
{
	tap_case("a deletion does not hide the ledger's later entries");
	begin();
	is_int(st_add(&f, 1, 0), BK_OK, "an entry is added");
	st_reopen(&f);
	is_int(store_discard(f.store, 1), BK_OK, "the copy is discarded");
	is_int(st_recovery_add(&f, 1, 0), BK_OK, "a repair restores it");
	st_add_run(&f, 2, 0, 200);
	st_reopen(&f);
	is_int(store_remove(f.store, 2), BK_OK, "its neighbour is deleted");
	await_ledger(2);
	ok(st_compact(&f), "the compaction ends");
	st_reopen(&f);
	is_int(st_check(&f, 1, 0), BK_OK, "the restored entry is kept");
	st_fini(&f);
}

static void
test_limbo(void)
{
	static const int64_t unchecked[] = {7, 8};

	tap_case("a ledger that may be lost is neither denied nor written");
	begin();
	store_set_unchecked(f.store, unchecked, 2);
	is_int(st_check(&f, 7, 0), BK_EUNKNOWNSTATE, "it is not denied");
	is_int(st_add(&f, 7, 0), BK_EIO, "its writer is refused");
	ok(!state_of(7).known, "the refused writer sets no key");
	is_int(st_recovery_add(&f, 8, 0), BK_OK, "a repair adds an entry");
	store_set_unchecked(f.store, NULL, 0);
	ok(state_of(8).in_limbo, "the repaired ledger stays in limbo");
	is_int(store_limbo_end(f.store, 8), 0, "its limbo ends");
	is_int(st_add(&f, 8, 1), BK_EFENCED, "it leaves limbo with a fence");

	tap_case("a writer cannot replace an entry by one with another header");
	is_int(st_add(&f, 9, 5), BK_OK, "an entry is added");
	(void)add_waits(9, 5, st_key, BK_EFENCED);

	tap_case("an unjournaled LAC needs the master key");
	is_int(store_note_lac(f.store, other_key,
		   (struct bk_bytes){(uint8_t[16]){[7] = 8}, 16}),
	    BK_EUA, "another key is refused");
	st_fini(&f);
}

static void
test_replay(void)
{
	tap_case("limbo in the first batch after a flush survives a crash");
	begin();
	is_int(st_add(&f, 1, 0), BK_OK, "an entry is added");
	st_reopen(&f);
	is_int(store_limbo_begin(f.store, (int64_t[]){1}, 1), 0,
	    "limbo begins");
	await_ledger(1);
	crash();
	ok(state_of(1).in_limbo, "the ledger is in limbo");
	st_fini(&f);

	tap_case("a replay skips no entry if one of its flushes fails");
	st_init(&f, 1);
	f.config.memtable_bytes = 16 << 20;
	f.config.ballast_bytes = 4096;
	st_reopen(&f);
	st_add_run(&f, 2, 0, 19999);
	stop_unflushed();
	f.config.memtable_bytes = 2 << 20;
	disk_fault_arm(&(struct disk_fault){.op = DISK_OPEN,
	    .file = ".log" FILENAME_TEMPORARY,
	    .times = 1,
	    .error = EIO});
	ok(st_open(&f) != BK_OK, "the start fails");
	disk_fault_disarm();
	st_reopen(&f);
	is_int(st_check_run(&f, 2, 0, 19999), 20000, "all entries survive");
	st_fini(&f);
}

static void
test_batch_conflict(void)
{
	tap_case(
	    "a batch cannot replace the last entry of an earlier memtable");
	begin();
	is_int(st_add(&f, 1, 5), BK_OK, "an entry is added");
	st_reopen(&f);
	(void)batch_waits(1, 5, BK_EFENCED);
	is_int(st_add(&f, 2, 5), BK_OK, "another entry is added");
	store_freeze(f.store);
	(void)batch_waits(2, 5, BK_EFENCED);

	tap_case("a new copy of the last entry supersedes the stored batch");
	is_int(st_recovery_add(&f, 1, 5), BK_OK,
	    "recovery adds the entry again");
	ok(memtable_has_rewrites(f.store->active),
	    "batch reads look for the new copy");
	st_fini(&f);
}

static void
test_damage(void)
{
	struct store_add writer = {.master_key = st_key};

	tap_case(
	    "a damaged entry is neither denied, replaced nor compacted away");
	begin();
	st_add_run(&f, 1, 0, 5);
	st_add_run(&f, 2, 0, 200);
	st_close(&f);
	ok(st_damage(&f, ".log", 0, 300), "an entry is damaged");
	st_reopen(&f);
	is_int(st_add_as(&f, &writer, 1, 0, 100, 1), BK_EIO,
	    "a writer cannot replace the entry");
	is_int(store_remove(f.store, 2), BK_OK, "its neighbour is deleted");
	await_ledger(2);
	ok(st_compact(&f), "the compaction ends");
	is_int(st_check(&f, 1, 0), BK_EIO, "the entry is still unreadable");
	ok(state_of(1).in_limbo, "the read puts the ledger in limbo");
	st_fini(&f);
}

static void
test_partial_repair(void)
{
	tap_case(
	    "compaction keeps a damaged extent until all of it is repaired");
	begin();
	st_add_run(&f, 1, 0, 5);
	st_add_run(&f, 2, 0, 200);
	st_close(&f);
	ok(st_damage(&f, ".log", 0, 300), "an extent is damaged");
	st_reopen(&f);
	is_int(st_recovery_add(&f, 1, 0) | st_recovery_add(&f, 1, 5), BK_OK,
	    "its first and last entries are repaired");
	st_reopen(&f);
	is_int(store_remove(f.store, 2), BK_OK, "its neighbour is deleted");
	await_ledger(2);
	ok(st_compact(&f), "the compaction ends");
	is_int(st_check(&f, 1, 3), BK_EIO, "another entry is still unreadable");
	st_fini(&f);
}

static void
test_older_files(void)
{
	tap_case(
	    "files that are older than the metadata store says are refused");
	begin();
	is_int(manifest_set_generation(f.store->manifest, 5), 0,
	    "the generation advances");
	st_close(&f);
	f.config.generation = 6;
	is_int(st_open(&f), BK_EDAMAGE, "an older generation is refused");
	f.config.generation = 5;
	f.config.position = 1000;
	is_int(st_open(&f), BK_EDAMAGE, "a shorter journal is refused");
	f.config.position = 0;
	f.config.lost_dir = f.ledger_dirs[0];
	is_int(st_open(&f), BK_EDAMAGE, "a lost directory is refused");
	f.config.lost_dir = NULL;
	is_int(st_open(&f), BK_OK, "the current files are accepted");
	st_fini(&f);
}

int
main(void)
{
	disk_fault_watch();
	test_positions();
	test_states(false);
	test_states(true);
	test_lone_fence(false);
	test_lone_fence(true);
	test_reused_id();
	test_limbo();
	test_replay();
	test_batch_conflict();
	test_damage();
	test_partial_repair();
	test_older_files();
	return (tap_done());
}
