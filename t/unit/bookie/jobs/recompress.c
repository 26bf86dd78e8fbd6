/*
 * recompress.c - tests that a recompression checks its batches, survives failed
 * disk calls, and gives way to writers.
 */
#include "bk-bookied/io/filenames.h"
#include "bk-bookied/jobs/packer.h"
#include "bk-bookied/store/maintenance/store_tasks.h"
#include "t/lib/disk_fault.h"
#include "t/lib/fixtures/store_fixture.h"
#include "t/lib/tap.h"

#include <err.h>

enum { RUN = 2000 };

static struct store_fixture f;

static void
begin(void)
{
	st_init(&f, 1);
	f.config.ballast_bytes = 0;
	f.config.journal_max = 1 << 20;
	st_reopen(&f);
	st_add_run(&f, 1, 0, RUN - 1);
	st_reopen(&f);
}

static int
count_extent(void *n, const struct index_entry *location)
{
	(void)location;
	++*(int *)n;
	return (0);
}

/* Pack an entry, but change a byte of the builder's buffer `part` (or of none, if it is
 * negative) first. Return the number of extents written. */
static int
pack_changed(int part, size_t at)
{
	const struct bk_batch_entry e = {.header = {1, 5, 4, 5},
	    .payload = bk_text_bytes("hello"),
	    .time_ms = 1000,
	    .digest = BK_DIGEST_CRC32C};
	int n = 0;
	struct packer p = {.log = entrylog_new(f.ledger_dirs[0], 99),
	    .compresses = true,
	    .recompresses = true,
	    .written = count_extent,
	    .arg = &n};
	struct bk_buf *parts[] = {&p.builder.payloads, &p.builder.lengths,
	    &p.builder.runs};

	if (p.log == NULL || packer_batch_entry(&p, &e) == -1)
		err(1, "packer");
	if (part >= 0)
		parts[part]->data[at] ^= 2;
	is_int(packer_finish(&p) == 0 ? 0 : errno,
	    part >= 0 ? PACKER_MISMATCH : 0, "the result");
	entrylog_abort(p.log);
	packer_fini(&p);
	return (n);
}

static void
test_comparison(void)
{
	tap_case("a batch that differs from its source is not written");
	st_init(&f, 1);
	is_int(pack_changed(-1, 0), 1, "a correct batch is written");
	is_int(pack_changed(0, 0), 0, "another payload");
	is_int(pack_changed(1, 0), 0, "another length");
	for (size_t at = 0; at < 5; at++)
		is_int(pack_changed(2, at), 0,
		    "another id, LAC, time or ledger length (byte %zu)", at);
	st_fini(&f);
}

static void
test_fault(const char *file, int error, enum recompress_state want)
{
	struct store_compaction c;

	tap_case("error %d in a write of %s loses nothing", error, file);
	begin();
	disk_fault_arm(&(struct disk_fault){.op = DISK_WRITE,
	    .file = file,
	    .times = -1,
	    .error = error});
	is_int(st_recompress(&f), want, "the request ends");
	ok(disk_fault_failed() > 0, "a write has failed");
	disk_fault_disarm();
	is_int(st_files(&f, FILENAME_TEMPORARY), 0, "no file is left over");
	store_compaction(f.store, &c);
	is_int(c.set_aside, 0, "no log counts as damaged");
	is_int(st_recompress(&f), RECOMPRESS_FINISHED, "the next one finishes");
	st_reopen(&f);
	is_int(st_check_run(&f, 1, 0, RUN - 1), RUN, "the ledger is whole");
	st_fini(&f);
}

static void
test_rest(void)
{
	tap_case("a recompression rests only while adds arrive");
	begin();
	(void)recompress_rest(f.store, BK_MS);
	is_int(recompress_rest(f.store, BK_MS), 0, "no rest without adds");
	(void)st_add(&f, 2, 0);
	ok(recompress_rest(f.store, BK_MS) >= 4 * BK_MS, "a rest after an add");
	(void)st_add(&f, 2, 1);
	ok(recompress_rest(f.store, 60 * BK_SECOND) < BK_SECOND,
	    "a slow step causes no long rest");
	st_fini(&f);
}

static void
test_many_flushes(void)
{
	int64_t n = 0;

	tap_case("a slow recompression gives way to the merge of index files");
	begin();
	store_compact_rate(f.store, 1);
	store_recompress(f.store);
	while (
	    n < 2000 && store_recompress_poll(f.store) == RECOMPRESS_RUNNING) {
		(void)st_add(&f, 2, n++);
		if (f.store->frozen == NULL &&
		    memtable_count(f.store->active) > 0)
			(void)store_freeze(f.store);
		st_run_for(&f, BK_MS);
	}
	is_int(store_recompress_poll(f.store), RECOMPRESS_PARTIAL,
	    "the request ends, and skips the log");
	is_int(st_check_run(&f, 1, 0, RUN - 1), RUN, "the old ledger is whole");
	is_int(st_check_run(&f, 2, 0, n - 1), n, "so is the new one");
	st_fini(&f);
}

static void
test_many_small_logs(void)
{
	tap_case("the request's own flush does not let small logs escape it");
	begin();
	for (int64_t id = 0; id < 14; id++) {
		(void)st_add(&f, 2, id);
		st_reopen(&f);
	}
	(void)st_add(&f, 2, 14);
	is_int(st_recompress(&f), RECOMPRESS_FINISHED, "the request finishes");
	is_int(st_files(&f, ".log"), 1, "16 logs have become one");
	is_int(st_files(&f, FILENAME_RECOMPRESSED), 1, "that log is marked");
	st_fini(&f);
}

int
main(void)
{
	disk_fault_watch();
	test_comparison();
	test_fault(".log" FILENAME_TEMPORARY, EIO, RECOMPRESS_FAILED);
	test_fault(".index" FILENAME_TEMPORARY, ENOSPC, RECOMPRESS_NO_SPACE);
	test_fault(FILENAME_RECOMPRESSED FILENAME_TEMPORARY, ENOSPC,
	    RECOMPRESS_FINISHED);
	test_rest();
	test_many_flushes();
	test_many_small_logs();
	return (tap_done());
}
