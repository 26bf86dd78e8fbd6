/*
 * compact.c - tests that compaction preserves all live data, despite concurrent
 * changes, damaged logs and a crash at any disk call.
 *
 * suite: slow
 */
#include "bk-bookied/files/entrylog.h"
#include "bk-bookied/io/disk.h"
#include "t/lib/fixtures/store_fixture.h"
#include "t/lib/tap.h"

#include <fcntl.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

/* The tests add entries to a ledger in runs of about this many, or of a
 * multiple of it. */
#define RUN 400

static int
write_lac(struct store_fixture *f, int64_t ledger_id, int64_t lac)
{
	uint8_t packet[BK_LAC_PACKET_MAX] = {0};
	struct bk_bytes bytes = {packet, sizeof(packet)};
	enum bk_status status;
	uint64_t position;

	bk_be64_put(packet, (uint64_t)ledger_id);
	bk_be64_put(packet + 8, (uint64_t)lac);
	status = store_write_lac(f->store, st_key, bytes, &position);
	return (st_wait(f, position) ? (int)status : -1);
}

/* Write an entry with an empty payload as a recovery add. Different seeds give
 * copies with a different LAC and digest, as ledger recovery can produce. */
static enum bk_status
add_seed(struct store_fixture *f, int64_t ledger_id, int64_t entry_id,
    unsigned seed)
{
	struct store_add add = {.master_key = st_key, .recovery = true};
	uint8_t entry[BK_ENTRY_OVERHEAD_MAX];
	enum bk_status status;
	uint64_t position;

	add.entry.data = entry;
	add.entry.len = st_entry(entry, ledger_id, entry_id, (int64_t)seed - 2,
	    BK_DIGEST_MAX, seed);
	status = store_add(f->store, &add, &position);
	return (st_wait(f, position) ? status : BK_ETIMEOUT);
}

static bool
has_seed(struct store_fixture *f, int64_t ledger_id, int64_t entry_id,
    unsigned seed)
{
	struct store_entry entry = st_read(f, ledger_id, entry_id);
	bool has = entry.status == BK_OK &&
	    st_is_entry(entry.bytes, ledger_id, entry_id, BK_DIGEST_MAX, seed);

	store_entry_release(&entry);
	return (has);
}

/* Write five entry logs. Ledgers 1 and 2 are ordinary live ledgers, and the
 * tests later delete ledger 3. Ledger 4 is fenced, 5 has gaps and an explicit
 * LAC, 6 has a rewritten entry, and 7 is deleted and recreated. */
static void
fill(struct store_fixture *f)
{
	st_add_run(f, 3, 0, RUN * 4);
	st_add_run(f, 1, 0, RUN - 1);
	(void)st_add(f, 7, 0);
	st_reopen(f);
	st_add_run(f, 3, RUN * 5, RUN * 9);
	st_add_run(f, 2, 0, RUN - 1);
	(void)st_add(f, 4, 0);
	(void)st_fence(f, 4);
	st_reopen(f);
	st_add_run(f, 3, RUN * 10, RUN * 14);
	for (int64_t id = 0; id < RUN; id += 3)
		(void)st_add(f, 5, id);
	(void)write_lac(f, 5, 77);
	(void)add_seed(f, 6, 0, 1);
	(void)add_seed(f, 6, 1, 1);
	(void)store_remove(f->store, 7);
	(void)st_add(f, 7, 5);
	st_reopen(f);
	st_add_run(f, 3, RUN * 15, RUN * 19);
	for (int64_t id = 1; id < RUN; id += 3)
		(void)st_add(f, 5, id);
	(void)add_seed(f, 6, 0, 2);
	st_reopen(f);
	st_add_run(f, 1, RUN, 2 * RUN - 1);
	st_reopen(f);
}

static void
check(struct store_fixture *f, const char *when)
{
	struct store_ledger l;

	is_int(st_check_run(f, 1, 0, 2 * RUN - 1), 2 * RUN,
	    "%s ledger 1 is complete", when);
	is_int(st_check_run(f, 2, 0, RUN - 1), RUN, "%s ledger 2 is complete",
	    when);
	is_int(st_check(f, 4, 0), BK_OK, "%s ledger 4 is readable", when);
	is_int(st_add(f, 4, 1), BK_EFENCED, "%s ledger 4 is fenced", when);
	is_int(st_check(f, 5, 0), BK_OK,
	    "%s an entry next to a gap is readable", when);
	is_int(st_check(f, 5, 1), BK_OK,
	    "%s an entry from another log is readable", when);
	is_int(st_check(f, 5, 2), BK_ENOENTRY, "%s an entry in a gap is absent",
	    when);
	store_ledger(f->store, 5, &l);
	ok(l.has_explicit_lac && !l.in_limbo, "%s the explicit LAC is kept",
	    when);
	ok(has_seed(f, 6, 0, 2), "%s the newer copy of an entry is read", when);
	ok(has_seed(f, 6, 1, 1), "%s the entry after the rewritten one is kept",
	    when);
	is_str(st_list(f, 7), "5",
	    "%s a recreated ledger has only its new entry", when);
	is_str(st_list(f, 1), "0-799", "%s ledger 1 lists all its entries",
	    when);
}

/* Return the number of entry logs. */
static uint64_t
logs(struct store_fixture *f)
{
	struct store_stats stats;

	store_stats(f->store, &stats);
	return (stats.log_files);
}

static void
test_compaction(struct store_fixture *f)
{
	struct store_compaction c;
	uint64_t before;

	tap_case("compaction frees dead data and keeps all live data");
	fill(f);
	check(f, "before:");
	before = logs(f);
	is_int(store_remove(f->store, 3), BK_OK,
	    "the largest ledger is removed");
	ok(st_compact(f), "compaction ends");
	store_compaction(f->store, &c);
	ok(c.replaced >= 4, "logs were replaced: %d", (int)c.replaced);
	is_int(c.set_aside, 0, "no log is reported as damaged");
	ok(c.freed > (uint64_t)100 * RUN * 16, "space was gained");
	ok(logs(f) < before, "there are fewer logs");
	check(f, "compacted:");
	is_int(st_check(f, 3, 0), BK_ENOLEDGER, "the removed ledger is absent");
	st_reopen(f);
	is_int(f->replay.batches, 0, "the journal is empty");
	check(f, "after a restart:");
	is_int(st_check(f, 3, 0), BK_ENOLEDGER,
	    "the removed ledger is absent after a restart");
	is_int(st_files(f, ".bad"), 0, "no file was found bad");
	ok(st_compact(f), "a second compaction ends");
	store_compaction(f->store, &c);
	is_int(c.replaced, 0, "the second compaction replaces no log");
}

static void
test_index_rebuild(struct store_fixture *f)
{
	tap_case("indexes rebuilt after compaction ignore replaced logs");
	st_close(f);
	while (st_remove(f, ".index", 0))
		continue;
	st_reopen(f);
	check(f, "after rebuilding the indexes:");
}

static void
test_concurrent_changes(struct store_fixture *f)
{
	struct store_compaction c;

	tap_case("removals and fences during a compaction take effect");
	st_add_run(f, 20, 0, RUN * 8);
	st_add_run(f, 21, 0, RUN * 8);
	st_add_run(f, 22, 0, 9);
	st_reopen(f);
	(void)store_remove(f->store, 20);
	store_compact_rate(f->store, 256 * 1024);
	store_compact(f->store);
	do {
		st_run_for(f, BK_MS);
		store_compaction(f->store, &c);
	} while (c.is_running && c.replaced == 0 && st_fence(f, 22) == BK_OK &&
	    store_remove(f->store, 21) == BK_OK && st_add(f, 21, 4) == BK_OK);
	store_compact_rate(f->store, 0);
	ok(st_compact(f), "the compaction ends");
	is_str(st_list(f, 21), "4",
	    "the recreated ledger lists only its new entry");
	is_int(st_check(f, 21, 3), BK_ENOENTRY,
	    "the recreated ledger's old entries are absent");
	is_int(st_add(f, 22, 10), BK_EFENCED,
	    "the fence set during compaction holds");
	st_reopen(f);
	is_str(st_list(f, 21), "4",
	    "the recreated ledger is unchanged after a restart");
	is_int(st_add(f, 22, 10), BK_EFENCED,
	    "the fence holds after a restart");
	is_int(st_check_run(f, 22, 0, 9), 10,
	    "the fenced ledger's entries are readable");
}

static void
test_damaged_log(struct store_fixture *f)
{
	struct store_compaction c;

	tap_case("compaction keeps a damaged log and replaces the others");
	st_add_run(f, 30, 0, RUN * 4);
	st_add_run(f, 31, 0, RUN * 2);
	st_reopen(f);
	st_add_run(f, 30, RUN * 5, RUN * 9);
	st_add_run(f, 32, 0, RUN);
	st_close(f);
	/* Damage the end of the second newest entry log, which holds entries of
	 * ledger 31. */
	ok(st_damage(f, ".log", st_files(f, ".log") - 2, -3000),
	    "a log is damaged");
	st_reopen(f);
	(void)store_remove(f->store, 30);
	ok(st_compact(f), "compaction ends despite the damage");
	store_compaction(f->store, &c);
	is_int(c.set_aside, 1, "the damaged log is excluded");
	ok(c.replaced >= 1, "the intact log is replaced");
	is_int(st_check_run(f, 32, 0, RUN), RUN + 1,
	    "the intact log's ledger is complete");
	is_int(st_check(f, 31, 0), BK_OK,
	    "intact entries of the damaged log are readable");
	ok(st_check(f, 31, RUN * 2) == BK_EIO, "a damaged entry is EIO");
}

/* Write a log in which ledger 1 has every `step`-th entry up to 8. The deleted ledger 2
 * and the live ledger 3 follow it. */
static void
begin_with_log(struct store_fixture *f, int step)
{
	st_init(f, 1);
	st_reopen(f);
	for (int64_t id = 0; id <= 8; id += step)
		(void)st_add(f, 1, id);
	st_add_run(f, 2, 0, RUN * 2);
	st_add_run(f, 3, 0, 9);
	st_reopen(f);
	(void)store_remove(f->store, 2);
}

/* Compact, and return the number of logs that were kept because of damage. */
static long long
count_kept(struct store_fixture *f)
{
	struct store_compaction c;

	ok(st_compact(f), "compaction ends");
	store_compaction(f->store, &c);
	return ((long long)c.set_aside);
}

static void
test_repaired(const char *part, long offset, int step)
{
	struct store_compaction c;
	struct store_fixture f;

	tap_case(
	    "a damaged %s blocks compaction only until it is repaired (step %d)",
	    part, step);
	begin_with_log(&f, step);
	ok(st_damage(&f, ".log", 0, ENTRYLOG_HEADER + offset),
	    "the first extent is damaged");
	for (int64_t id = 1; id <= 7; id++)
		(void)st_recovery_add(&f, 1, id);
	is_int(count_kept(&f), 1, "the log is kept after a partial repair");
	(void)st_recovery_add(&f, 1, 0);
	(void)st_recovery_add(&f, 1, 8);
	is_int(count_kept(&f), 0, "it is compacted after a full one");
	store_compaction(f.store, &c);
	ok(c.freed > RUN * 100, "the deleted ledger is freed");
	st_reopen(&f);
	is_int(st_check_run(&f, 1, 0, 8), 9, "the repaired ledger is whole");
	is_int(st_check_run(&f, 3, 0, 9), 10, "so is the one after the damage");
	is_int(st_check(&f, 1, 9), step == 1 ? BK_ENOENTRY : BK_EUNKNOWNSTATE,
	    "the ledger is in limbo only if the dropped ids were uncertain");
	st_fini(&f);
}

static void
test_damaged_garbage(void)
{
	struct store_fixture f;

	tap_case(
	    "a damaged header of a deleted ledger does not block compaction");
	begin_with_log(&f, 1);
	ok(st_damage(&f, ".log", 0, ENTRYLOG_HEADER),
	    "the first extent is damaged");
	(void)store_remove(f.store, 1);
	is_int(count_kept(&f), 0, "the log is compacted");
	is_int(st_check_run(&f, 3, 0, 9), 10, "the live ledger is whole");
	st_fini(&f);
}

/* An eighth of each entry log belongs to a deleted ledger. So little garbage
 * triggers compaction only on a nearly full disk. The test sets the disk usage
 * threshold low_mark to 0, which makes every disk count as nearly full. */
static void
test_nearly_full_disk(void)
{
	int64_t limit = bk_clock_now() + 30 * BK_SECOND;
	struct store_compaction c = {.replaced = 0};
	struct store_fixture f;

	tap_case("a nearly full disk triggers compaction of mostly live logs");
	st_init(&f, 1);
	f.config.low_mark = 0;
	is_int(st_open(&f), BK_OK, "the storage opens");
	for (int64_t i = 0; i < 400; i++) {
		st_add_run(&f, 1, i * 700, i * 700 + 699);
		st_add_run(&f, 2, i * 100, i * 100 + 99);
	}
	(void)store_remove(f.store, 2);
	while (c.replaced == 0 && bk_clock_now() < limit) {
		st_run_for(&f, BK_MS);
		store_compaction(f.store, &c);
	}
	ok(c.freed > 3 << 20,
	    "the dead eighth is freed automatically: %d bytes", (int)c.freed);
	st_fini(&f);
}

/* Return the peak memory use in MiB, or 0 under a sanitizer, which delays
 * frees. */
static long
peak(void)
{
#ifdef __SANITIZE_ADDRESS__
	return (0);
#else
	struct rusage usage;

	(void)getrusage(RUSAGE_SELF, &usage);
	return (usage.ru_maxrss / 1024);
#endif
}

/* Every entry of ledger 1 is written twice. Compaction must neither copy the
 * older copies nor keep them in memory. */
static void
test_superseded_entries(void)
{
	struct store_compaction c;
	struct store_fixture f;
	long before;

	tap_case("superseded entries are compacted in bounded memory");
	st_init(&f, 1);
	f.config.memtable_bytes = f.config.journal_max = 64 << 20;
	is_int(st_open(&f), BK_OK, "the storage opens with a large memtable");
	st_add_run(&f, 1, 0, 249999);
	st_add_run(&f, 2, 0, 49999);
	st_reopen(&f);
	st_add_run(&f, 1, 0, 249999);
	st_reopen(&f);
	(void)store_remove(f.store, 2);
	before = peak();
	ok(st_compact(&f), "compaction ends");
	store_compaction(f.store, &c);
	is_int((long long)c.replaced, 1, "the superseded log is replaced");
	ok(peak() - before < 8, "peak memory grows by less than 8 MiB: %ld MiB",
	    peak() - before);
	is_int(st_check_run(&f, 1, 0, 999), 1000,
	    "the rewritten ledger is readable");
	st_fini(&f);
}

/* The number of modifying disk calls until crash_at() exits the process. */

static atomic_int calls_left;

static int
crash_at(void *arg, const struct disk_call *call)
{
	(void)arg;
	if (call->op == DISK_READ || call->op == DISK_OPEN)
		return (0);
	if (atomic_fetch_sub(&calls_left, 1) == 1)
		_exit(3);
	return (0);
}

static bool
recompress(struct store_fixture *f)
{
	return (st_recompress(f) == RECOMPRESS_FINISHED);
}

/* Do the work in a child that exits at the n-th modifying disk call. Return whether
 * it reached that call. */
static bool
crash(struct store_fixture *f, bool (*work)(struct store_fixture *f), int n)
{
	pid_t pid = fork();
	int status;

	if (pid == 0) {
		f->loop = bk_loop_new();
		if (f->loop == NULL || st_open(f) != BK_OK)
			_exit(1);
		st_run_for(f, BK_MS);
		atomic_store(&calls_left, n);
		disk_set_hook(crash_at, NULL);
		_exit(work(f) ? 0 : 2);
	}
	if (waitpid(pid, &status, 0) != pid || !WIFEXITED(status) ||
	    (WEXITSTATUS(status) != 0 && WEXITSTATUS(status) != 3)) {
		ok(false, "crash %d: status %d", n, status);
		return (false);
	}
	return (WEXITSTATUS(status) == 3);
}

static void
test_crashes(const char *what, bool (*work)(struct store_fixture *f))
{
	struct store_fixture f;
	char name[32];
	int n;

	tap_case("a crash at any step of a %s loses nothing", what);
	st_init(&f, 1);
	f.config.journal_max = 1 << 20;
	f.config.ballast_bytes = 0;
	if (st_open(&f) != BK_OK)
		exit(1);
	fill(&f);
	(void)store_remove(f.store, 3);
	st_close(&f);
	st_save(&f);
	for (n = 1; crash(&f, work, n); n++) {
		(void)snprintf(name, sizeof(name), "crash %d:", n);
		st_reopen(&f);
		check(&f, name);
		is_int(st_files(&f, ".new"), 0, "%s no temporary file remains",
		    name);
		st_close(&f);
		st_restore(&f);
	}
	ok(n > 10, "%d crash points were tested", n - 1);
	st_fini(&f);
}

int
main(void)
{
	struct store_fixture f;

	test_crashes("compaction", st_compact);
	test_crashes("recompression", recompress);
	for (int step = 1; step <= 2; step++) {
		test_repaired("magic number", 0, step);
		test_repaired("header", 12, step);
		test_repaired("entry", 300, step);
	}
	test_damaged_garbage();
	test_nearly_full_disk();
	test_superseded_entries();
	tap_case("the storage opens with two data directories");
	st_init(&f, 2);
	is_int(st_open(&f), BK_OK, "a store opens");
	test_compaction(&f);
	test_index_rebuild(&f);
	test_concurrent_changes(&f);
	test_damaged_log(&f);
	tap_case("the storage never reports a fatal error");
	ok(!f.has_failed, "nothing failed");
	st_fini(&f);
	return (tap_done());
}
