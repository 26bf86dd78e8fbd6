/*
 * store.c - tests the interface of the ledger storage: master keys, fences,
 * duplicates, LACs, listing and removal, both in memory and after a restart.
 */
#include "t/lib/fixtures/store_fixture.h"
#include "t/lib/tap.h"

#include <stdlib.h>

static enum bk_status
add_with_key(struct store_fixture *f, int64_t ledger_id, int64_t entry_id,
    const char *key)
{
	struct store_add add = {
	    .master_key = {(const uint8_t *)key, strlen(key)},
	};

	return (st_add_as(f, &add, ledger_id, entry_id, 10, 0));
}

static void
test_adds_and_reads(struct store_fixture *f)
{
	struct store_entry entry;
	struct store_ledger l;

	tap_case("added entries can be read and listed");
	is_int(st_add(f, 1, 0), BK_OK, "an entry is added");
	is_int(st_check(f, 1, 0), BK_OK, "the entry is read back");
	is_int(st_check(f, 1, 1), BK_ENOENTRY, "a later entry is absent");
	is_int(st_check(f, 2, 0), BK_ENOLEDGER,
	    "an unknown ledger is ENOLEDGER");
	is_int(st_add(f, 1, 7), BK_OK, "ids may have gaps");
	is_int(st_add(f, 1, 3), BK_OK, "ids may arrive in any order");
	entry = st_read(f, 1, -1);
	ok(entry.status == BK_OK && st_is_entry(entry.bytes, 1, 7, 100, 0),
	    "entry -1 is the one with the highest id");
	store_entry_release(&entry);
	store_ledger(f->store, 1, &l);
	ok(l.known && !l.fenced && !l.in_limbo, "the ledger is known");
	is_int(l.last_entry, 7, "the last entry id is the highest added");
	is_int(l.lac, 6, "its LAC is the greatest seen");
	is_int(l.unsynced, 0, "all changes are durable");
	is_str(st_list(f, 1), "0 3 7", "its entries are listed");
	is_str(st_list(f, 2), "ENOLEDGER",
	    "listing an unknown ledger is ENOLEDGER");
}

static void
test_master_keys(struct store_fixture *f)
{
	tap_case("adds and fences require the ledger's master key");
	is_int(add_with_key(f, 10, 0, "open"), BK_OK,
	    "a ledger begins with the key of its first add");
	is_int(add_with_key(f, 10, 1, "oper"), BK_EUA,
	    "another key is refused");
	is_int(add_with_key(f, 10, 1, "ope"), BK_EUA,
	    "a prefix of the key is refused");
	is_int(add_with_key(f, 10, 1, ""), BK_EUA, "an empty key is refused");
	is_int(add_with_key(f, 10, 1, "open"), BK_OK,
	    "the correct key is accepted");
	is_int(add_with_key(f, 11, 0, ""), BK_OK, "a key may be empty");
	is_int(add_with_key(f, 11, 1, "x"), BK_EUA,
	    "an empty key is still compared");
	is_int(st_fence(f, 10), BK_EUA, "a fence needs the key");
}

static void
test_bad_requests(struct store_fixture *f)
{
	static uint8_t big[32];
	struct store_add add = {.master_key = st_key};
	uint64_t position;

	tap_case("invalid ids and entry sizes are refused");
	is_int(st_add(f, -1, 0), BK_EBADREQ, "a negative ledger id is refused");
	is_int(st_add(f, 1, -1), BK_EBADREQ, "a negative entry id is refused");
	add.entry = (struct bk_bytes){big, 23};
	is_int(store_add(f->store, &add, &position), BK_EBADREQ,
	    "an entry of 23 bytes is refused");
	add.entry.len = BK_ENTRY_MAX + 1;
	is_int(store_add(f->store, &add, &position), BK_EBADREQ,
	    "an entry over the size limit is refused");
	is_int(store_fence(f->store, -5, st_key, &position), BK_EBADREQ,
	    "a fence of a negative ledger id is refused");
	is_int(st_add_as(f, &add, 20, 0, BK_FRAME_DEFAULT, 1), BK_OK,
	    "an entry of 5 MiB is taken");
}

static void
test_fences(struct store_fixture *f)
{
	struct store_ledger l;

	tap_case("a fenced ledger accepts only recovery adds");
	is_int(st_add(f, 30, 0), BK_OK, "a ledger is created");
	is_int(st_fence(f, 30), BK_OK, "the ledger is fenced");
	ok(f->ledger_changed == 30 && f->moved_fenced,
	    "ledger_changed() reports the change");
	is_int(st_fence(f, 30), BK_OK, "fencing again is no error");
	is_int(st_add(f, 30, 1), BK_EFENCED, "its writer is refused");
	is_int(add_with_key(f, 30, 1, "x"), BK_EUA, "the key is checked first");
	is_int(st_recovery_add(f, 30, 1), BK_OK, "a recovery add is accepted");
	is_int(st_fence(f, 31), BK_OK, "an unknown ledger is fenced");
	store_ledger(f->store, 31, &l);
	ok(l.known && l.fenced, "fencing creates the ledger");
	is_int(st_check(f, 31, 0), BK_ENOENTRY,
	    "the created ledger has no entry 0");
	is_int(st_check(f, 31, -1), BK_ENOENTRY,
	    "the created ledger has no last entry");
	is_int(st_add(f, 31, 0), BK_EFENCED, "the created ledger refuses adds");
	is_str(st_list(f, 31), "", "its list is empty");
}

/* The test makes its changes without running the event loop in between. They
 * therefore share one journal batch, which stays unsynced until st_wait(). */
static void
test_positions(struct store_fixture *f)
{
	uint8_t bytes[64];
	struct store_add add = {.master_key = st_key};
	struct store_add stranger = {.master_key = {bytes, 3}};
	struct store_ledger l;
	uint64_t first, again, wrong, fence, refused;

	tap_case("each change returns the journal position to wait for");
	add.entry = (struct bk_bytes){bytes, st_entry(bytes, 40, 0, -1, 20, 0)};
	stranger.entry = add.entry;
	is_int(store_add(f->store, &add, &first), BK_OK, "an add succeeds");
	ok(first > 0, "the add waits for a sync");
	is_int(store_add(f->store, &add, &again), BK_OK,
	    "a duplicate add succeeds");
	is_int(again, first, "the duplicate waits for the same sync");
	is_int(store_add(f->store, &stranger, &wrong), BK_EUA,
	    "a wrong key is refused");
	is_int(wrong, first, "EUA waits until the key is durable");
	is_int(store_fence(f->store, 40, st_key, &fence), BK_OK,
	    "a fence succeeds");
	ok(fence >= first, "the fence waits for a sync");
	bk_be64_put(bytes + 8, 1);
	is_int(store_add(f->store, &add, &refused), BK_EFENCED,
	    "an add after the fence is refused");
	is_int(refused, fence, "EFENCED waits until the fence is durable");
	is_int(store_force(f->store, 40), fence,
	    "a force waits for the last change");
	store_ledger(f->store, 40, &l);
	is_int(l.unsynced, fence, "store_ledger() reports the same position");
	ok(st_wait(f, fence), "the fence becomes durable");
	is_int(store_force(f->store, 40), 0, "a force no longer waits");
	is_int(store_add(f->store, &add, &refused), BK_EFENCED,
	    "adds are still refused");
	is_int(refused, 0, "EFENCED no longer waits");
}

static void
test_duplicates(struct store_fixture *f)
{
	struct store_add add = {.master_key = st_key};
	struct store_entry entry;

	tap_case("an entry cannot be replaced by a different payload");
	is_int(st_add(f, 50, 0), BK_OK, "an entry is added");
	is_int(st_add_as(f, &add, 50, 0, 100, 9), BK_EFENCED,
	    "another payload under its id is refused");
	entry = st_read(f, 50, 0);
	ok(st_is_entry(entry.bytes, 50, 0, 100, 0),
	    "the original payload is kept");
	store_entry_release(&entry);
}

static enum bk_status
write_lac(struct store_fixture *f, int64_t ledger_id, int64_t lac)
{
	uint8_t packet[20] = {0};
	enum bk_status status;
	uint64_t position;

	bk_be64_put(packet, (uint64_t)ledger_id);
	bk_be64_put(packet + 8, (uint64_t)lac);
	status = store_write_lac(f->store, st_key,
	    (struct bk_bytes){packet, sizeof(packet)}, &position);
	return (st_wait(f, position) ? status : BK_ETIMEOUT);
}

static void
test_explicit_lacs(struct store_fixture *f)
{
	uint8_t packet[BK_LAC_PACKET_MAX];
	struct store_ledger l;
	uint64_t position;

	tap_case("explicit LACs are stored and never lower the LAC");
	is_int(st_add(f, 60, 5), BK_OK, "a ledger is created");
	is_int(store_explicit_lac(f->store, 60, packet), 0,
	    "the ledger has no explicit LAC");
	f->ledger_changed = -1;
	is_int(write_lac(f, 60, 5), BK_OK, "an explicit LAC is stored");
	is_int(f->ledger_changed, 60,
	    "ledger_changed() reports the higher LAC");
	store_ledger(f->store, 60, &l);
	ok(l.has_explicit_lac && l.lac == 5,
	    "the explicit LAC raises the ledger's LAC");
	is_int(store_explicit_lac(f->store, 60, packet), 20,
	    "the packet is stored");
	is_int(write_lac(f, 60, 2), BK_OK, "a lower explicit LAC is accepted");
	(void)store_explicit_lac(f->store, 60, packet);
	is_int((int64_t)bk_be64_get(packet + 8), 2,
	    "the new packet replaces the old one");
	store_ledger(f->store, 60, &l);
	is_int(l.lac, 5, "the ledger's LAC does not decrease");
	is_int(write_lac(f, 61, 1), BK_OK, "an unknown ledger is created");
	store_ledger(f->store, 61, &l);
	ok(l.known && l.last_entry == -1 && l.lac == 1,
	    "the created ledger has a LAC and no entry");
	is_int(store_write_lac(f->store, st_key, (struct bk_bytes){packet, 15},
		   &position),
	    BK_EBADREQ, "a packet of 15 bytes is refused");
	is_int(store_write_lac(f->store, (struct bk_bytes){packet, 2},
		   (struct bk_bytes){packet, 20}, &position),
	    BK_EUA, "a wrong key is refused");
}

static void
test_distant_lac(struct store_fixture *f)
{
	struct store_ledger l;
	int64_t far = INT64_C(1) << 40;

	tap_case("a LAC far from the last entry is kept exactly");
	is_int(st_add(f, 70, 0), BK_OK, "entry 0 is added");
	is_int(write_lac(f, 70, far), BK_OK,
	    "an explicit LAC of 2^40 is stored");
	store_ledger(f->store, 70, &l);
	is_int(l.lac, far, "the ledger has that LAC");
	is_int(st_add(f, 70, far + 1), BK_OK,
	    "an entry above that LAC is added");
	store_ledger(f->store, 70, &l);
	is_int(l.lac, far, "the LAC is unchanged");
	is_int(l.last_entry, far + 1, "the new entry is the last entry");
}

static void
check_all(struct store_fixture *f, const char *when)
{
	struct store_entry entry;
	struct store_ledger l;
	uint8_t packet[BK_LAC_PACKET_MAX];

	tap_case("all ledger state is intact %s", when);
	is_int(st_check(f, 1, 3), BK_OK, "%s: an entry is readable", when);
	is_int(st_check(f, 1, 4), BK_ENOENTRY,
	    "%s: an entry in a gap is absent", when);
	is_str(st_list(f, 1), "0 3 7", "%s: the entries are listed", when);
	is_int(add_with_key(f, 10, 2, "oper"), BK_EUA,
	    "%s: a wrong key is refused", when);
	is_int(add_with_key(f, 11, 1, "x"), BK_EUA,
	    "%s: an empty key is enforced", when);
	is_int(st_add(f, 30, 2), BK_EFENCED, "%s: a fence holds", when);
	is_int(st_add(f, 31, 0), BK_EFENCED,
	    "%s: the fence of an empty ledger holds", when);
	entry = st_read(f, 20, 0);
	ok(st_is_entry(entry.bytes, 20, 0, BK_FRAME_DEFAULT, 1),
	    "%s: the largest entry is readable", when);
	store_entry_release(&entry);
	store_ledger(f->store, 1, &l);
	ok(l.known && l.last_entry == 7 && l.lac == 6,
	    "%s: the last entry and LAC are kept", when);
	store_ledger(f->store, 60, &l);
	ok(l.has_explicit_lac && l.lac >= 4, "%s: the explicit LAC is kept",
	    when);
	(void)store_explicit_lac(f->store, 60, packet);
	is_int((int64_t)bk_be64_get(packet + 8), 2,
	    "%s: the explicit-LAC packet is kept", when);
	store_ledger(f->store, 70, &l);
	is_int(l.lac, INT64_C(1) << 40, "%s: a very high LAC is kept", when);
}

static bool
has_id(struct store *s, int64_t id)
{
	int64_t *ids;
	size_t n;
	bool has = false;

	store_ledgers(s, &ids, &n);
	for (size_t i = 0; i < n; i++)
		has = has || ids[i] == id;
	free(ids);
	return (has);
}

static void
test_removal(struct store_fixture *f)
{
	struct store_add recovery = {.master_key = st_key,
	    .recovery = true,
	    .high_priority = true};
	uint64_t position;

	tap_case("a removed ledger loses its entries but keeps its fence");
	is_int(st_add(f, 80, 0), BK_OK, "an entry is added before a flush");
	st_reopen(f);
	is_int(st_add(f, 80, 1), BK_OK, "an entry is added after the flush");
	is_int(store_remove(f->store, 80), BK_OK, "the ledger is removed");
	ok(f->ledger_changed == 80 && f->moved_deleted,
	    "ledger_changed() reports the change");
	is_int(store_remove(f->store, 80), BK_ENOLEDGER,
	    "a second removal is ENOLEDGER");
	is_int(st_check(f, 80, 0), BK_ENOLEDGER, "a read is ENOLEDGER");
	is_str(st_list(f, 80), "ENOLEDGER", "a listing is ENOLEDGER");
	ok(!has_id(f->store, 80), "store_ledgers() omits the ledger");
	is_int(add_with_key(f, 80, 5, "new"), BK_OK,
	    "the id can be reused with another key");
	is_int(st_check(f, 80, 1), BK_ENOENTRY, "the old entries stay deleted");
	is_str(st_list(f, 80), "5", "only the new entry is listed");
	st_reopen(f);
	is_str(st_list(f, 80), "5",
	    "only the new entry is listed after a restart");
	is_int(st_check(f, 80, 0), BK_ENOENTRY,
	    "the old entries stay deleted after a restart");
	is_int(st_fence(f, 30), BK_OK, "another ledger is fenced");
	is_int(store_remove(f->store, 30), BK_OK, "the ledger is removed");
	is_int(st_add(f, 30, 9), BK_EFENCED, "adds are still refused");
	is_int(st_add_as(f, &recovery, 30, 9, 10, 0), BK_EFENCED,
	    "the adds of a recovery are refused too");
	is_int(store_fence(f->store, 30, st_key, &position), BK_ENOLEDGER,
	    "fencing it again is ENOLEDGER");
	is_int(st_check(f, 30, 0), BK_ENOLEDGER, "reading it is ENOLEDGER");
	st_reopen(f);
	is_int(st_add(f, 30, 9), BK_EFENCED, "the fence survives a restart");
	is_int(st_check(f, 30, 0), BK_ENOLEDGER,
	    "the ledger stays deleted after a restart");
}

static void
test_readonly(struct store_fixture *f)
{
	struct store_add urgent = {.master_key = st_key, .high_priority = true};
	const char *why = "";

	tap_case("read-only mode refuses only ordinary changes");
	ok(!store_readonly(f->store, &why), "the store is writable");
	store_set_readonly(f->store, true);
	ok(store_readonly(f->store, &why),
	    "the operator can make it read-only");
	is_int(st_add(f, 1, 8), BK_EREADONLY, "adds are refused");
	is_int(write_lac(f, 60, 9), BK_EREADONLY, "explicit LACs are refused");
	is_int(st_add_as(f, &urgent, 1, 8, 10, 0), BK_OK,
	    "high-priority adds are accepted");
	is_int(st_fence(f, 1), BK_OK, "fences are accepted");
	is_int(st_check(f, 1, 0), BK_OK, "reads are served");
	store_set_readonly(f->store, false);
	is_int(st_add(f, 2, 0), BK_OK,
	    "adds succeed once it is writable again");
}

static void
test_directory_lock(struct store_fixture *f)
{
	struct store_fixture second = *f;

	tap_case("directories that are in use cannot be opened");
	second.store = NULL;
	is_int(st_open(&second), BK_ECONFIG,
	    "a directory in use is not opened again");
	ok(strstr(second.why, "in use by pid ") != NULL,
	    "the error names the owner's pid");
}

static void
test_small_memtable(void)
{
	struct store_stats stats;
	struct store_fixture f;
	int64_t e;

	tap_case("the smallest memtable holds more than one entry");
	st_init(&f, 1);
	f.config.memtable_bytes = 1 << 20;
	is_int(st_open(&f), BK_OK, "the storage opens with a 1 MB memtable");
	for (e = 0; e < 20; e++)
		(void)st_add(&f, 1, e);
	store_stats(f.store, &stats);
	is_int(stats.flushes, 0, "20 small entries cause no flush");
	st_fini(&f);
}

int
main(void)
{
	struct store_fixture f;

	tap_case("empty directories open as empty storage");
	st_init(&f, 2);
	is_int(st_open(&f), BK_OK, "an empty store opens");
	test_adds_and_reads(&f);
	test_master_keys(&f);
	test_bad_requests(&f);
	test_fences(&f);
	test_positions(&f);
	test_duplicates(&f);
	test_explicit_lacs(&f);
	test_distant_lac(&f);
	check_all(&f, "in memory");
	st_reopen(&f);
	tap_case("a clean shutdown empties the journal");
	is_int(f.replay.batches, 0,
	    "nothing is replayed after a clean shutdown");
	check_all(&f, "after a restart");
	test_removal(&f);
	test_readonly(&f);
	test_directory_lock(&f);
	tap_case("the storage never reports a fatal error");
	ok(!f.has_failed, "nothing failed");
	st_fini(&f);
	test_small_memtable();
	return (tap_done());
}
