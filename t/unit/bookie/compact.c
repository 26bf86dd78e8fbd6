/*
 * Compaction: what lives of logs that mostly do not is copied, whatever
 * happened to it before and happens meanwhile; a crash at any of its steps
 * loses nothing and leaves nothing behind.
 */
#include "bk-bookied/io/disk.h"
#include "t/lib/store_fixture.h"
#include "t/lib/tap.h"

#include <fcntl.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#define RUN 400 /* entries */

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

/* The seed varies the LAC and digest, as a recovery may. The payload is empty. */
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

/*
 * Six logs: 1 and 2 stay, 3 goes, 4 was fenced, 5 has holes and an explicit
 * LAC, 6 has an entry that came again later, 7 was removed and made anew.
 */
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
	    "%s ledger 1 is whole", when);
	is_int(st_check_run(f, 2, 0, RUN - 1), RUN, "%s ledger 2 is whole",
	    when);
	is_int(st_check(f, 4, 0), BK_OK, "%s ledger 4 too", when);
	is_int(st_add(f, 4, 1), BK_EFENCED, "%s it is fenced", when);
	is_int(st_check(f, 5, 0), BK_OK, "%s an entry beside a hole", when);
	is_int(st_check(f, 5, 1), BK_OK, "%s one from another log", when);
	is_int(st_check(f, 5, 2), BK_ENOENTRY, "%s a hole", when);
	store_ledger(f->store, 5, &l);
	ok(l.has_explicit_lac && !l.in_doubt, "%s an explicit LAC", when);
	ok(has_seed(f, 6, 0, 2), "%s the entry that came later counts", when);
	ok(has_seed(f, 6, 1, 1), "%s its neighbour is there", when);
	is_str(st_list(f, 7), "5", "%s a ledger made anew", when);
	is_str(st_list(f, 1), "0-799", "%s a list", when);
}

/* Figures of a bookie tell how many logs there are. */
static uint64_t
logs(struct store_fixture *f)
{
	struct store_figures figures;

	store_figures(f->store, &figures);
	return (figures.log_files);
}

static void
compacts(struct store_fixture *f)
{
	struct store_compaction c;
	uint64_t before;

	fill(f);
	check(f, "before:");
	before = logs(f);
	is_int(store_remove(f->store, 3), BK_OK, "the bulk of it is removed");
	ok(st_compact(f), "compaction ends");
	store_compaction(f->store, &c);
	ok(c.replaced >= 4, "logs were replaced: %d", (int)c.replaced);
	is_int(c.set_aside, 0, "none was set aside");
	ok(c.freed > (uint64_t)100 * RUN * 16, "space was gained");
	ok(logs(f) < before, "there are fewer logs");
	check(f, "compacted:");
	is_int(st_check(f, 3, 0), BK_ENOLEDGER, "what was removed is gone");
	st_reopen(f);
	is_int(f->replay.batches, 0, "the journal is empty");
	check(f, "after a start:");
	is_int(st_check(f, 3, 0), BK_ENOLEDGER, "and stays away");
	is_int(st_files(f, ".bad"), 0, "no file was found bad");
	ok(st_compact(f), "once more");
	store_compaction(f->store, &c);
	is_int(c.replaced, 0, "there is nothing to gain");
}

/* All index files gone: the logs tell which of them count. */
static void
rebuilds(struct store_fixture *f)
{
	st_close(f);
	while (st_remove(f, ".index", 0))
		continue;
	st_reopen(f);
	check(f, "indexes made anew:");
}

/* A removal while it works, and changes of state. */
static void
meanwhile(struct store_fixture *f)
{
	struct store_compaction c;

	st_add_run(f, 20, 0, RUN * 8);
	st_add_run(f, 21, 0, RUN * 8);
	st_add_run(f, 22, 0, 9);
	st_reopen(f);
	(void)store_remove(f->store, 20);
	store_compact_rate(f->store, 256 * 1024);
	store_compact(f->store);
	do {
		st_turn(f, BK_MS);
		store_compaction(f->store, &c);
	} while (c.is_running && c.replaced == 0 && st_fence(f, 22) == BK_OK &&
	    store_remove(f->store, 21) == BK_OK && st_add(f, 21, 4) == BK_OK);
	store_compact_rate(f->store, 0);
	ok(st_compact(f), "a compaction with changes meanwhile ends");
	is_str(st_list(f, 21), "4", "what was removed meanwhile is gone");
	is_int(st_check(f, 21, 3), BK_ENOENTRY, "and its entries");
	is_int(st_add(f, 22, 10), BK_EFENCED, "what was fenced is");
	st_reopen(f);
	is_str(st_list(f, 21), "4", "after a start too");
	is_int(st_add(f, 22, 10), BK_EFENCED, "and that");
	is_int(st_check_run(f, 22, 0, 9), 10, "its entries are there");
}

static void
bad_log(struct store_fixture *f)
{
	struct store_compaction c;

	st_add_run(f, 30, 0, RUN * 4);
	st_add_run(f, 31, 0, RUN * 2);
	st_reopen(f);
	st_add_run(f, 30, RUN * 5, RUN * 9);
	st_add_run(f, 32, 0, RUN);
	st_close(f);
	/* The last entries of the last but one are ledger 31's. */
	ok(st_damage(f, ".log", st_files(f, ".log") - 2, -3000),
	    "a log is damaged");
	st_reopen(f);
	(void)store_remove(f->store, 30);
	ok(st_compact(f), "compaction goes on without it");
	store_compaction(f->store, &c);
	is_int(c.set_aside, 1, "it is set aside");
	ok(c.replaced >= 1, "the other is replaced");
	is_int(st_check_run(f, 32, 0, RUN), RUN + 1, "and its ledger whole");
	is_int(st_check(f, 31, 0), BK_OK, "what can be read of it is read");
	ok(st_check(f, 31, RUN * 2) == BK_EIO, "what cannot is an error");
}

/* An eighth of each log is not needed any more: too little to be compacted, but
 * not on a disk that fills up, as all are above a mark of 0. */
static void
fills_up(void)
{
	int64_t limit = bk_clock_now() + 30 * BK_SECOND;
	struct store_compaction c = {.replaced = 0};
	struct store_fixture f;

	st_init(&f, 1);
	f.config.low_mark = 0;
	is_int(st_open(&f), BK_OK, "a store on a disk that fills up opens");
	for (int64_t i = 0; i < 400; i++) {
		st_add_run(&f, 1, i * 700, i * 700 + 699);
		st_add_run(&f, 2, i * 100, i * 100 + 99);
	}
	(void)store_remove(f.store, 2);
	while (c.replaced == 0 && bk_clock_now() < limit) {
		st_turn(&f, BK_MS);
		store_compaction(f.store, &c);
	}
	ok(c.freed > 4 << 20, "an eighth comes back by itself: %d bytes",
	    (int)c.freed);
	st_fini(&f);
}

/* The most memory this process had, in MiB. A sanitizer keeps what was freed. */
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

/* All of a ledger came again: of the log that had it first nothing is copied, and
 * nothing kept until the end. */
static void
came_again(void)
{
	struct store_compaction c;
	struct store_fixture f;
	long before;

	st_init(&f, 1);
	f.config.memtable_bytes = 64 << 20;
	is_int(st_open(&f), BK_OK, "a store with much memory opens");
	st_add_run(&f, 1, 0, 249999);
	st_add_run(&f, 2, 0, 49999);
	st_reopen(&f);
	st_add_run(&f, 1, 0, 249999);
	st_reopen(&f);
	(void)store_remove(f.store, 2);
	before = peak();
	ok(st_compact(&f), "a log of what came again is compacted");
	store_compaction(f.store, &c);
	is_int((long long)c.replaced, 1, "it is replaced");
	ok(peak() - before < 8, "in little memory: %ld MiB", peak() - before);
	is_int(st_check_run(&f, 1, 0, 999), 1000, "its ledger is whole");
	st_fini(&f);
}

/* A crash at the n-th disk call. */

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

/* Compact, and crash at the n-th call: whether it came to that. */
static bool
crash(struct store_fixture *f, int n)
{
	pid_t pid = fork();
	int status;

	if (pid == 0) {
		f->loop = bk_loop_new();
		if (f->loop == NULL || st_open(f) != BK_OK)
			_exit(1);
		st_turn(f, BK_MS);
		atomic_store(&calls_left, n);
		disk_set_hook(crash_at, NULL);
		_exit(st_compact(f) ? 0 : 2);
	}
	if (waitpid(pid, &status, 0) != pid || !WIFEXITED(status) ||
	    (WEXITSTATUS(status) != 0 && WEXITSTATUS(status) != 3)) {
		ok(false, "crash %d: status %d", n, status);
		return (false);
	}
	return (WEXITSTATUS(status) == 3);
}

static void
crashes(void)
{
	struct store_fixture f;
	char name[32];
	int n;

	st_init(&f, 1);
	f.config.journal_max = 1 << 20;
	f.config.ballast_bytes = 0;
	if (st_open(&f) != BK_OK)
		exit(1);
	fill(&f);
	(void)store_remove(f.store, 3);
	st_close(&f);
	st_keep(&f);
	for (n = 1; crash(&f, n); n++) {
		(void)snprintf(name, sizeof(name), "crash %d:", n);
		st_reopen(&f);
		check(&f, name);
		is_int(st_files(&f, ".new"), 0, "%s nothing lies about", name);
		st_close(&f);
		st_put_back(&f);
	}
	ok(n > 10, "it can crash in %d places", n - 1);
	st_fini(&f);
}

int
main(void)
{
	struct store_fixture f;

	crashes();
	fills_up();
	came_again();
	st_init(&f, 2);
	is_int(st_open(&f), BK_OK, "a store opens");
	compacts(&f);
	rebuilds(&f);
	meanwhile(&f);
	bad_log(&f);
	ok(!f.has_failed, "nothing failed");
	st_fini(&f);
	return (tap_done());
}
