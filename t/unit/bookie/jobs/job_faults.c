/*
 * job_faults.c - fails each write of a compaction and of an entry log, and cancels
 * the jobs that decide which files are obsolete.
 *
 * A job that is incomplete must report that and leave no index file, because the
 * storage would otherwise remove files that it still needs.
 *
 * suite: slow
 * files: in memory
 */
#include "bk-bookied/files/entrylog.h"
#include "bk-bookied/io/filenames.h"
#include "bk-bookied/jobs/compact.h"
#include "bk-bookied/jobs/merge.h"
#include "bk-bookied/jobs/usage.h"
#include "bk-bookied/store/store_impl.h"
#include "t/lib/disk_fault.h"
#include "t/lib/fixtures/store_fixture.h"
#include "t/lib/tap.h"

#include <err.h>

enum { ENTRY_LEN = 1000, LARGE_LEN = 300000, HEADER = 32, OUTPUT = 100 };

static const struct tombstones none;
/* The jobs read the files of `f`, and write to the directory of `out`. */
static struct store_fixture f, out;

static bool
proceed(void *arg)
{
	(void)arg;
	return (true);
}

/* Cancel the job when *left becomes negative. */
static bool
count_down(void *left)
{
	return ((*(int *)left)-- != 0);
}

static void
add(int64_t ledger_id, int64_t id, size_t len)
{
	static uint8_t entry[HEADER + LARGE_LEN];
	const struct store_add a = {.master_key = st_key,
	    .entry = {entry, st_entry(entry, ledger_id, id, -1, len, 0)},
	    .recovery = true};
	enum bk_status status;
	uint64_t position;

	while ((status = store_add(f.store, &a, &position)) == BK_ECANCELED)
		st_run_for(&f, BK_MS);
	if (status != BK_OK)
		errx(1, "add: %s", bk_status_name(status));
}

/* Write two logs. The second has newer copies of some entries of ledger 0.
 * If `entries` is 0, that ledger has one large entry instead. */
static void
begin(int64_t entries, int64_t ledgers)
{
	st_init(&f, 1);
	st_init(&out, 1);
	f.config.ballast_bytes = 4096;
	st_reopen(&f);
	for (int64_t id = 0; id < entries; id++)
		add(0, id, ENTRY_LEN);
	if (entries == 0)
		add(0, 0, LARGE_LEN);
	for (int64_t id = 1; id < ledgers; id++)
		add(id, 0, entries == 0 ? 5 * ENTRY_LEN : 1);
	st_reopen(&f);
	for (int64_t id = 0; id < entries; id += 8)
		add(0, id, ENTRY_LEN);
	st_reopen(&f);
}

static void
end(void)
{
	st_fini(&out);
	st_fini(&f);
}

static int
run_compaction(struct pause pause)
{
	static const uint32_t first = 1;
	struct compact *c =
	    compact_new(&(struct compact_config){.set = f.store->set,
		.logs = f.store->logs,
		.tombstones = &none,
		.old = &first,
		.nold = 1,
		.dir = out.ledger_dirs[0],
		.number = OUTPUT,
		.pause = pause});
	int r = c != NULL ? 1 : -1;

	while (r == 1)
		r = compact_step(c, &(uint64_t){1 << 20});
	compact_free(c);
	return (r);
}

static int
run_merge(struct pause pause)
{
	struct index *merged =
	    merge_files(&(struct merge){.files = f.store->set->files,
			    .n = f.store->set->n,
			    .dir = out.ledger_dirs[0],
			    .logs = f.store->logs,
			    .tombstones = &none},
		pause);

	if (merged == NULL)
		return (-1);
	index_unref(merged);
	return (0);
}

static int
run_count(struct pause pause)
{
	struct usage u = {0};

	if (usage_count(&u, f.store->set, f.store->logs, &none, pause) == -1)
		return (-1);
	usage_fini(&u);
	return (0);
}

static void
test_cancellation(const char *name, int (*run)(struct pause pause))
{
	int cancelled = 0;

	tap_case("%s that is cancelled at any pause has no result", name);
	begin(2, 3);
	for (unsigned item = 1; item <= 10; item++)
		for (int n = 0, left = -1; left < 0; n++) {
			int r;

			left = n;
			r = run((struct pause){count_down, &left,
			    PAUSE_EVERY - item});
			is_int(r, left < 0 ? -1 : 0, "item %u, pause %d", item,
			    n);
			cancelled += left < 0;
			is_int(st_remove(&out, ".index", 0),
			    left >= 0 && run != run_count,
			    "only a complete job leaves an index");
		}
	ok(cancelled > 3, "the job has several pauses");
	end();
}

static void
fail_each_write(const char *file, int64_t entries, int64_t ledgers)
{
	struct disk_fault fault = {.op = DISK_WRITE,
	    .file = file,
	    .times = 1,
	    .error = EIO};
	bool was_hit = true;

	begin(entries, ledgers);
	for (; was_hit; fault.skip++) {
		int r;

		disk_fault_arm(&fault);
		r = run_compaction((struct pause){.yield = proceed});
		was_hit = disk_fault_failed() > 0;
		is_int(r, was_hit ? -1 : 0, "%" PRId64 " entries, write %d",
		    entries, fault.skip);
		is_int(st_files(&out, ".index"), !was_hit,
		    "only a complete compaction leaves an index");
	}
	disk_fault_disarm();
	end();
}

/* The sizes make the buffer of 256 KiB overflow at the states, at the last extent
 * and at an earlier one. The many ledgers make the index's buffer overflow. */
static void
test_failed_writes(void)
{
	tap_case("a compaction replaces no log if any of its writes fails");
	fail_each_write(".log" FILENAME_TEMPORARY, 250, 1);
	fail_each_write(".log" FILENAME_TEMPORARY, 0, 2);
	fail_each_write(".log" FILENAME_TEMPORARY, 600, 1);
	fail_each_write(".index" FILENAME_TEMPORARY, 1, 12000);
}

static void
test_failed_log(void)
{
	static const uint8_t state[256];
	struct entrylog_trailer trailer = {0};
	uint64_t bytes;

	tap_case(
	    "an entry log of any size is not finished after a failed write");
	st_init(&out, 1);
	for (int states = 960; states < 1100; states += 4) {
		struct entrylog *w = entrylog_new(out.ledger_dirs[0], 1);
		int r = 0;

		if (w == NULL)
			err(1, "entry log");
		disk_fault_arm(&(struct disk_fault){.op = DISK_WRITE,
		    .times = 1,
		    .error = EIO});
		for (int i = 0; i < states && r == 0; i++)
			r = entrylog_state(w,
			    (struct bk_bytes){state, sizeof(state)});
		if (r == 0)
			r = entrylog_finish(w, &trailer, &bytes);
		else
			entrylog_abort(w);
		is_int(r, -1, "%d states: the failure is reported", states);
		is_int(st_files(&out, ".log"), 0, "%d states: no log", states);
		disk_fault_disarm();
	}
	st_fini(&out);
}

static void
test_open_logs(void)
{
	struct logs *logs = logs_new(1);
	struct log_handle first, second;
	uint8_t byte;
	int fd;

	tap_case(
	    "a log stays readable while it is in use, even if it is removed");
	begin(1, 1);
	st_close(&f);
	for (uint32_t number = 1; number <= 2; number++)
		logs_add(logs, f.ledger_dirs[0], number, 1);
	if (logs_acquire(logs, 1, true, &first) != 0)
		err(1, "log 1");
	logs_release(logs, &first);
	if (logs_acquire(logs, 2, true, &second) != 0)
		err(1, "log 2");
	ok(!logs_acquire_open(logs, 1, &first), "the idle log is closed");
	is_int(logs_remove(logs, 2, &fd), 0, "the other is removed");
	disk_close(fd);
	is_int(disk_read(second.fd, &byte, 1, 0), 1, "it can still be read");
	logs_release(logs, &second);
	is_int(disk_read(second.fd, &byte, 1, 0), -1,
	    "its last user closes it");
	logs_free(logs);
	end();
}

/* Return an index file that lists more replaced logs than a writer buffers. */
static struct index *
write_long_list(void)
{
	struct index_writer *w =
	    index_writer_new(f.ledger_dirs[0], OUTPUT, OUTPUT, 0, 0, 1);
	struct index *index;

	for (uint32_t log = 1; w != NULL && log <= 100000; log++)
		if (index_writer_replaced(w, log) != 0)
			err(1, "index");
	if (w == NULL || (index = index_writer_finish(w)) == NULL)
		err(1, "index");
	return (index);
}

static void
test_failed_merge(void)
{
	struct disk_fault fault = {.op = DISK_WRITE,
	    .file = ".index" FILENAME_TEMPORARY,
	    .times = 1,
	    .error = EIO};
	struct index *source, *merged = NULL;

	tap_case("a merge forgets no replaced log if any of its writes fails");
	begin(1, 1);
	source = write_long_list();
	for (; merged == NULL && fault.skip < 1000; fault.skip++) {
		disk_fault_arm(&fault);
		merged = merge_files(&(struct merge){.files = &source,
					 .n = 1,
					 .dir = out.ledger_dirs[0],
					 .logs = f.store->logs,
					 .tombstones = &none},
		    (struct pause){.yield = proceed});
		is_int(merged == NULL, disk_fault_failed(), "write %d",
		    fault.skip);
		is_int(st_files(&out, ".index"), merged != NULL,
		    "only a complete merge leaves an index");
	}
	disk_fault_disarm();
	index_unref(merged);
	index_unref(source);
	end();
}

int
main(void)
{
	disk_fault_watch();
	test_cancellation("a compaction", run_compaction);
	test_cancellation("a merge", run_merge);
	test_cancellation("a count of the live bytes", run_count);
	test_failed_writes();
	test_failed_merge();
	test_failed_log();
	test_open_logs();
	return (tap_done());
}
