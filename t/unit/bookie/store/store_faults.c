/*
 * store_faults.c - fails each disk call of the ledger storage in turn.
 *
 * A child process starts from the files that a crash left. It replays the
 * journal, merges index files, adds entries, fences and removes ledgers,
 * compacts and stops. One of its disk calls fails. The storage may then refuse
 * requests or give up, but it must never deny an acknowledged entry. The next
 * start must succeed and have all acknowledged entries and fences.
 *
 * suite: slow
 * files: in memory
 * limit: 300 s
 */
#include "t/lib/disk_fault.h"
#include "t/lib/fixtures/store_fixture.h"
#include "t/lib/stride.h"
#include "t/lib/tap.h"

#include <sys/mman.h>
#include <sys/wait.h>

#include <err.h>
#include <stdlib.h>
#include <unistd.h>

enum { KEPT = 1, FENCED, DISCARDED, REMOVED, LEDGERS = REMOVED };
/* The flush before the compaction writes the eighth index file, which starts a merge. */
enum { FLUSHES = 7, ENTRY_LEN = 100, HEADER = 32, RUN = 60 };
#define LIMIT (60 * BK_SECOND)

/* What the storage has acknowledged. The parent and the child share it. */
struct model {
	int64_t entries[LEDGERS + 1];
	int64_t lac[LEDGERS + 1];
	bool is_fenced[LEDGERS + 1];
	bool is_removed[LEDGERS + 1]; /* The removal was requested. */
	bool was_hit;                 /* The fault has occurred. */
	char violation[128];
};

static struct model *model;
static struct store_fixture f;

[[noreturn]] static void
end_child(void)
{
	model->was_hit = disk_fault_failed() > 0;
	_exit(0);
}

static void
note_violation(const char *what, int64_t ledger_id, enum bk_status status)
{
	(void)snprintf(model->violation, sizeof(model->violation),
	    "ledger %" PRId64 ": %s: %s", ledger_id, what,
	    bk_status_name(status));
}

/* A bookie exits as soon as its storage has failed. */
static void
run_loop(void)
{
	st_run_for(&f, BK_MS / 4);
	if (f.has_failed)
		end_child();
}

/* On a full disk, a journal write waits for space that never comes. */
static bool
is_acknowledged(enum bk_status status, uint64_t position)
{
	while (status == BK_OK && f.synced < position &&
	    !store_readonly(f.store, NULL))
		run_loop();
	if (status != BK_OK && disk_fault_failed() == 0)
		note_violation("refused without a fault", -1, status);
	return (status == BK_OK && f.synced >= position);
}

static bool
add_range(int64_t ledger_id, int64_t id, int64_t end, bool is_recovery)
{
	uint8_t entry[HEADER + ENTRY_LEN];
	struct store_add add = {.master_key = st_key,
	    .entry = {entry, sizeof(entry)},
	    .recovery = is_recovery,
	    .high_priority = is_recovery};
	enum bk_status status = BK_OK;
	uint64_t position = 0;

	for (; id < end && status == BK_OK; id++) {
		(void)st_entry(entry, ledger_id, id, id - 1, ENTRY_LEN, 0);
		while ((status = store_add(f.store, &add, &position)) ==
			BK_ECANCELED &&
		    disk_fault_failed() == 0)
			run_loop();
	}
	return (is_acknowledged(status, position));
}

static void
add_entries(int64_t ledger_id)
{
	int64_t first = model->entries[ledger_id];

	if (add_range(ledger_id, first, first + RUN, false))
		model->entries[ledger_id] += RUN;
}

static void
add_to_all(void)
{
	for (int64_t id = 1; id <= LEDGERS; id++)
		add_entries(id);
}

static void
write_lac(int64_t ledger_id)
{
	int64_t lac = model->entries[ledger_id] - 1;
	uint8_t packet[16];
	enum bk_status status;
	uint64_t position;

	bk_be64_put(packet, (uint64_t)ledger_id);
	bk_be64_put(packet + 8, (uint64_t)lac);
	status = store_write_lac(f.store, st_key,
	    (struct bk_bytes){packet, sizeof(packet)}, &position);
	if (is_acknowledged(status, position))
		model->lac[ledger_id] = lac;
}

static void
fence(int64_t ledger_id)
{
	uint64_t position;
	enum bk_status status =
	    store_fence(f.store, ledger_id, st_key, &position);

	if (is_acknowledged(status, position))
		model->is_fenced[ledger_id] = true;
}

static bool
has_merged(void)
{
	struct store_stats stats;

	store_stats(f.store, &stats);
	return (stats.merges > 0);
}

static bool
has_compacted(void)
{
	struct store_compaction c;

	store_compaction(f.store, &c);
	return (
	    !c.is_running && c.replaced > 0 && st_files(&f, ".log") < FLUSHES);
}

/* After a fault, the work may be postponed for a minute. The wait then only
 * lets the storage react to the fault. */
static void
await(bool (*is_done)(void))
{
	int64_t limit = bk_clock_now() + LIMIT;

	for (int after_fault = 0; !is_done() && after_fault < 10;) {
		run_loop();
		after_fault += disk_fault_failed() > 0;
		if (bk_clock_now() > limit) {
			note_violation("background work", -1, BK_ETIMEOUT);
			return;
		}
	}
}

/* If `may_fail` is true, a read may report an error instead of the entry. */
static void
check_reads(bool may_fail)
{
	for (int64_t id = 1; id <= LEDGERS; id++) {
		struct store_ledger l;

		for (int64_t e = 0;
		     !model->is_removed[id] && e < model->entries[id]; e++) {
			enum bk_status status = st_check(&f, id, e);

			if (status != BK_OK &&
			    !(may_fail &&
				(status == BK_EIO ||
				    status == BK_EUNKNOWNSTATE)))
				note_violation("lost entry", id, status);
		}
		store_ledger(f.store, id, &l);
		if (model->is_fenced[id] && !l.fenced)
			note_violation("lost fence", id, BK_OK);
		if (!model->is_removed[id] && l.lac < model->lac[id])
			note_violation("lost LAC", id, BK_OK);
	}
}

static void
crash_after_adds(void)
{
	st_reopen(&f);
	add_to_all();
}

static void
work(void)
{
	enum bk_status status = st_open(&f);

	if (status != BK_OK) {
		if (disk_fault_failed() == 0)
			note_violation(f.why, -1, status);
		return;
	}
	add_to_all();
	/* Compaction must prefer this second copy to the first. */
	(void)add_range(KEPT, 0, 1, true);
	write_lac(KEPT);
	model->is_removed[REMOVED] = model->is_removed[DISCARDED] = true;
	(void)store_remove(f.store, REMOVED);
	(void)store_discard(f.store, DISCARDED);
	fence(FENCED);
	store_compact(f.store);
	await(has_compacted);
	await(has_merged);
	/* The storage must cope with a task that has failed before. */
	store_compact(f.store);
	add_entries(KEPT);
	model->was_hit = disk_fault_failed() > 0;
	disk_fault_disarm();
	check_reads(model->was_hit);
}

/* The child ends like a killed bookie, unless `closes` is true. */
static bool
run_child(void (*fn)(void), const struct disk_fault *fault, bool closes)
{
	int status;
	pid_t pid = fork();

	if (pid == 0) {
		f.loop = bk_loop_new();
		if (fault != NULL)
			disk_fault_arm(fault);
		fn();
		if (closes && !f.has_failed)
			st_close(&f);
		end_child();
	}
	return (pid != -1 && waitpid(pid, &status, 0) == pid && status == 0);
}

static void
check_restart(void)
{
	enum bk_status status = st_open(&f);

	if (status != BK_OK)
		note_violation(f.why, -1, status);
	else
		check_reads(false);
}

/* The storage takes an unreadable log for damaged, and indexes only its readable
 * part. It must keep the file, so that --rebuild-index can find the rest. */
static void
check_rebuild(void)
{
	while (st_remove(&f, ".index", 0))
		continue;
	f.config.accept_damage = true;
	check_restart();
}

static void
prepare_files(void)
{
	for (int i = 0; i < FLUSHES; i++) {
		st_reopen(&f);
		/* The second log is removed without a compaction. */
		if (i == 1)
			add_entries(REMOVED);
		else
			add_to_all();
	}
	st_close(&f);
	if (!run_child(crash_after_adds, NULL, false))
		errx(1, "cannot prepare the journal");
	st_save(&f);
}

static void
test_fault(const char *name, struct disk_fault fault)
{
	const struct model saved = *model;
	const int stride = (int)test_stride();
	bool was_hit = true,
	     is_damage = fault.op == DISK_READ && fault.times == -1;
	void (*check)(void) = is_damage ? check_rebuild : check_restart;

	tap_case("nothing acknowledged is lost if %s", name);
	for (; was_hit; fault.skip += stride) {
		st_restore(&f);
		ok(run_child(work, &fault, fault.skip % 2 == 1),
		    "call %d: the storage does not crash", fault.skip);
		was_hit = model->was_hit;
		ok(run_child(check, NULL, false),
		    "call %d: the next start does not crash", fault.skip);
		is_str(model->violation, "", "call %d", fault.skip);
		*model = saved;
	}
	ok(fault.skip > stride, "the storage makes such a call");
}

int
main(void)
{
	static const struct {
		const char *name;
		struct disk_fault fault;
	} faults[] = {
	    {"an open lacks a descriptor",
		{.op = DISK_OPEN, .times = 1, .error = EMFILE}},
	    {"an open fails", {.op = DISK_OPEN, .times = 1, .error = EIO}},
	    {"a read lacks memory",
		{.op = DISK_READ, .times = 1, .error = ENOMEM}},
	    {"a read fails", {.op = DISK_READ, .times = 1, .error = EIO}},
	    {"all later reads fail",
		{.op = DISK_READ, .times = -1, .error = EIO}},
	    {"a write fails",
		{.op = DISK_WRITE, .times = 1, .error = EIO, .part = 20}},
	    {"the disk becomes read-only",
		{.op = DISK_WRITE, .times = -1, .error = EROFS}},
	    {"the disk becomes full",
		{.op = DISK_WRITE, .times = -1, .error = ENOSPC}},
	    {"a sync fails", {.op = DISK_SYNC, .times = 1, .error = EIO}},
	    {"a sync lacks space",
		{.op = DISK_SYNC, .times = 1, .error = ENOSPC}},
	    {"no more space can be allocated",
		{.op = DISK_FILL, .times = -1, .error = ENOSPC}},
	    {"an allocation fails",
		{.op = DISK_FILL, .times = 1, .error = EIO}},
	    {"a directory's sync fails",
		{.op = DISK_SYNC_DIR, .times = 1, .error = EIO}},
	    {"a rename fails", {.op = DISK_RENAME, .times = 1, .error = EIO}},
	    {"a removal fails", {.op = DISK_REMOVE, .times = 1, .error = EIO}},
	};

	model = mmap(NULL, sizeof(*model), PROT_READ | PROT_WRITE,
	    MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (model == MAP_FAILED)
		err(1, "mmap");
	disk_fault_watch();
	st_init(&f, 1);
	f.config.journal_max = 256 << 10;
	f.config.ballast_bytes = 4096;
	prepare_files();
	for (size_t i = 0; i < sizeof(faults) / sizeof(faults[0]); i++)
		test_fault(faults[i].name, faults[i].fault);
	st_fini(&f);
	return (tap_done());
}
