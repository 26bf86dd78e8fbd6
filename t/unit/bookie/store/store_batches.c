/*
 * store_batches.c - tests how the ledger storage handles entry batches and the
 * times of entries.
 */
#include "bk-bookied/io/filenames.h"
#include "bk-bookied/jobs/flush.h"
#include "bk-bookied/store/store_impl.h"
#include "bk-bookied/table/memtable_pool.h"
#include "t/lib/disk_fault.h"
#include "t/lib/fixtures/store_fixture.h"
#include "t/lib/tap.h"
#include "t/sim/sim.h"
#include "wire/bookie/batch_format.h"

#include <stdlib.h>
#include <zstd.h>

#define LIMIT (30 * BK_SECOND)
#define ROUNDS 4
#define IDS 1500
#define LINE_MAX_LEN 200

static struct store_fixture f;
static struct bk_zstd zstd;

/* The entries that an add contains. */
struct what {
	int64_t ledger_id, first, last;
	int64_t step; /* The difference between two ids; 0 means 1. */
	/* Entry N gets the timestamp time_ms + N. 0 means no timestamps. */
	int64_t time_ms;
	bool recovery, is_raw;
	/* If not 0, the entry with this id gets an altered payload. */
	int64_t other;
};

/* Return an entry whose payload resembles a line of a web server's access
 * log. */
static struct bk_batch_entry
line(const struct what *w, int64_t id)
{
	static char text[LINE_MAX_LEN];
	int len = snprintf(text, sizeof(text),
	    "10.0.%d.%d - - \"GET /ledgers/%d/entries/%d HTTP/1.1\" %d "
	    "\"Mozilla/5.0 (X11; Linux x86_64; rv:128.0) Firefox/128.0\"",
	    (int)(id * 7 % 4), (int)(id * 31 % 100), (int)w->ledger_id, (int)id,
	    id != 0 && id == w->other ? 404 : 200);

	return ((struct bk_batch_entry){.header = {w->ledger_id, id, id - 1,
					    id * 120},
	    .payload = {(const uint8_t *)text, (size_t)len},
	    .time_ms = w->time_ms == 0 ? 0 : w->time_ms + id,
	    .digest = BK_DIGEST_CRC32C});
}

static void
need(bool holds)
{
	if (!holds)
		abort();
}

static struct bk_buf
make_batch(const struct what *w)
{
	struct bk_batch_builder b = {0};
	struct bk_buf out = {0};

	for (int64_t id = w->first; id <= w->last;
	     id += w->step ? w->step : 1) {
		struct bk_batch_entry e = line(w, id);

		need(bk_batch_add(&b, &e) == 0);
	}
	need(bk_batch_finish(&b, w->is_raw ? NULL : &zstd, &out) == 0);
	bk_batch_builder_fini(&b);
	return (out);
}

static struct bk_buf
make_entry(const struct what *w, int64_t id)
{
	struct bk_batch_entry e = line(w, id);
	struct bk_buf out = {0};

	need(bk_batch_entry_rebuild(&e, &out) == 0);
	return (out);
}

/* Pass `bytes` to store_add() as the body of `add`, and then free them. This
 * does not wait for the journal sync. */
static enum bk_status
submit(struct store_add *add, struct bk_buf *bytes)
{
	enum bk_status status;
	uint64_t position;

	add->master_key = st_key;
	add->entry = bk_buf_content(bytes);
	while ((status = store_add(f.store, add, &position)) == BK_ECANCELED)
		st_run_for(&f, BK_MS);
	bk_buf_fini(bytes);
	return (status);
}

static enum bk_status
add_bytes(struct bk_buf *batch, bool recovery)
{
	return (submit(&(struct store_add){.is_batch = true,
			   .entry_max = 1 << 20,
			   .recovery = recovery},
	    batch));
}

static enum bk_status
add_batch(struct what w)
{
	struct bk_buf batch = make_batch(&w);

	return (add_bytes(&batch, w.recovery));
}

static enum bk_status
add_single(struct what w)
{
	struct bk_buf entry = make_entry(&w, w.first);

	return (submit(&(struct store_add){.time_ms = line(&w, w.first).time_ms,
			   .recovery = w.recovery},
	    &entry));
}

static void
await_flush(void)
{
	int64_t limit = bk_clock_now() + LIMIT;

	while (f.store->frozen != NULL && bk_clock_now() < limit)
		st_run_for(&f, BK_MS / 10);
}

static void
flush(void)
{
	await_flush();
	store_freeze(f.store);
	await_flush();
}

/* Reopen the storage from its journal, without the flush of a clean stop. */
static void
crash(void)
{
	if (journal_synced(f.store->journal) < f.store->last_position)
		need(st_wait(&f, f.store->last_position));
	f.store->has_failed = true;
	st_reopen(&f);
}

struct reading {
	struct store_entry entry;
	bool done;
};

static void
on_read(void *arg, struct store_entry *entry)
{
	*(struct reading *)arg = (struct reading){*entry, true};
}

static struct store_entry
read_batches(int64_t ledger_id, int64_t id, int32_t count, size_t size)
{
	struct reading r = {.done = false};

	need(store_read_batches(f.store, ledger_id, id,
		 &(struct store_range){count, size}, false, &r.entry, on_read,
		 &r) ||
	    bk_loop_run_until(f.loop, &r.done, bk_clock_now() + LIMIT));
	return (r.entry);
}

static bool
reads_back(int64_t ledger_id, int64_t id)
{
	struct bk_buf want =
	    make_entry(&(struct what){.ledger_id = ledger_id}, id);
	struct store_entry e = st_read(&f, ledger_id, id);
	bool same =
	    e.status == BK_OK && bk_bytes_equal(e.bytes, bk_buf_content(&want));

	store_entry_release(&e);
	bk_buf_fini(&want);
	return (same);
}

/* Random operations on one ledger, compared with a model. */

struct model {
	int64_t ledger_id;
	bool has[IDS];
	int64_t time_ms[IDS];
};

static bool
matches(const struct model *m, const struct bk_batch_entry *e)
{
	int64_t id = e->header.entry_id;
	struct bk_buf want =
	    make_entry(&(struct what){.ledger_id = m->ledger_id}, id);
	struct bk_buf got = {0};
	bool same = id < IDS && m->has[id] && e->time_ms == m->time_ms[id] &&
	    bk_batch_entry_rebuild(e, &got) == 0 &&
	    bk_bytes_equal(bk_buf_content(&got), bk_buf_content(&want));

	bk_buf_fini(&got);
	bk_buf_fini(&want);
	return (same);
}

/* Read batches starting at entry `id` and compare them with the model. Return
 * the entry id at which the next read should start, or -1 if they differ. */
static int64_t
check_batches(const struct model *m, int64_t id, int32_t count, size_t size)
{
	struct store_entry got = read_batches(m->ledger_id, id, count, size);
	bool good = got.status == (m->has[id] ? BK_OK : BK_ENOENTRY);
	struct bk_batch_reader r = {0};
	struct bk_bytes rest = got.bytes;
	const struct bk_batch_entry *e;
	int64_t last = -1;

	while (good && rest.len > 0) {
		good = bk_batch_open(&r, &zstd, rest) == BK_OK &&
		    r.header.first > last;
		e = bk_batch_seek(&r, id);
		good = good && e != NULL &&
		    (last != -1 || e->header.entry_id == id);
		for (; good && e != NULL && e->header.entry_id < id + count;
		     e = bk_batch_next(&r))
			good = matches(m, e);
		last = r.header.last;
		rest.data += r.header.size;
		rest.len -= r.header.size;
	}
	bk_batch_reader_fini(&r);
	store_entry_release(&got);
	return (!good ? -1 : last > id ? last + 1 : id + 1);
}

static void
on_list(void *arg, enum bk_status status, const struct bk_run *runs, size_t n)
{
	struct model *listed = arg;

	for (size_t i = 0; status == BK_OK && i < n; i++)
		for (int64_t id = runs[i].first; id <= runs[i].last; id++)
			listed->has[id] = true;
	listed->ledger_id = -1;
}

static bool
check_model(const struct model *m, struct sim *rng)
{
	static struct model listed;
	int64_t id;

	for (id = 0; id < IDS; id++)
		if (m->has[id] ? !reads_back(m->ledger_id, id) :
				 st_check(&f, m->ledger_id, id) != BK_ENOENTRY)
			return (ok(false, "entry %d is wrong", (int)id));
	for (int64_t next = 0; (id = next) < IDS;) {
		next = check_batches(m, id, 1 + (int32_t)sim_random(rng, 900),
		    (size_t)sim_random(rng, 30000));
		if (next == -1)
			return (
			    ok(false, "the batches at %d are wrong", (int)id));
		while (next < IDS && !m->has[next] && sim_random(rng, 8) != 0)
			next++;
	}
	listed = (struct model){.ledger_id = 0};
	store_list(f.store, m->ledger_id, on_list, &listed);
	while (listed.ledger_id == 0)
		st_run_for(&f, BK_MS / 10);
	return (is_mem(listed.has, sizeof(listed.has), m->has, sizeof(m->has),
	    "the listed ids"));
}

/* Add a random entry or batch. A single entry may first arrive with a wrong
 * digest, which a recovery add then replaces. */
static bool
add_random(struct model *m, struct sim *rng)
{
	bool is_single = sim_random(rng, 3) == 0, good = true;
	struct what w = {.ledger_id = m->ledger_id,
	    .first = (int64_t)sim_random(rng, IDS),
	    .step =
		sim_random(rng, 3) == 0 ? 2 + (int64_t)sim_random(rng, 2) : 1,
	    .time_ms = (int64_t)sim_random(rng, 3) * 10000,
	    .recovery = true,
	    .is_raw = sim_random(rng, 4) == 0};

	w.last = w.first +
	    (int64_t)(is_single ?
		    0 :
		    sim_random(rng, sim_random(rng, 2) ? 10 : 300));
	if (w.last >= IDS)
		w.last = IDS - 1;
	if (!m->has[w.first] && sim_random(rng, 4) == 0) {
		struct bk_buf bad = make_entry(&w, w.first);

		bad.data[bad.end - 1] ^= 1;
		good = submit(&(struct store_add){.recovery = true}, &bad) ==
		    BK_OK;
		if (sim_random(rng, 2) == 0)
			flush();
	}
	for (int64_t id = w.first; id <= w.last; id += w.step) {
		m->has[id] = true;
		if (m->time_ms[id] == 0)
			m->time_ms[id] = line(&w, id).time_ms;
	}
	return (good && (is_single ? add_single(w) : add_batch(w)) == BK_OK);
}

static void
test_overlaps(void)
{
	static struct model m;
	bool good = true;

	tap_case(
	    "entries and batches may overlap in any way, and keep their times");
	for (int round = 0; good && round < ROUNDS; round++) {
		struct sim *rng = sim_new((uint64_t)round);

		m = (struct model){.ledger_id = 100 + round};
		for (int step = 0; good && step < 10; step++) {
			for (int i = 0; good && i < 5; i++)
				good = add_random(&m, rng);
			if (step == 9)
				good = good && st_compact(&f);
			else if (sim_random(rng, 4) == 0)
				crash();
			else if (sim_random(rng, 2) == 0 &&
			    f.store->frozen == NULL)
				store_freeze(f.store);
			good = ok(good && check_model(&m, rng),
			    "round %d, step %d", round, step);
		}
		sim_free(rng);
	}
}

static void
test_stored_as_sent(void)
{
	struct bk_buf all = {0};
	struct store_stats before, after;

	tap_case("large batches are served as they were sent");
	store_stats(f.store, &before);
	for (int64_t id = 0; id < 3000; id += 1000) {
		struct bk_buf batch = make_batch(&(struct what){.ledger_id = 1,
		    .first = id,
		    .last = id + 999,
		    .time_ms = 5});

		need(bk_buf_put(&all, batch.data, batch.end) == 0);
		is_int(add_bytes(&batch, false), BK_OK, "a batch is added");
	}
	store_stats(f.store, &after);
	is_int(after.adds - before.adds, 3000, "entries are counted");
	ok(after.memtable_bytes - before.memtable_bytes < all.end + 1000,
	    "the memtable holds the compressed batches");
	for (int place = 0; place < 3; place++) {
		struct store_entry e = read_batches(1, 500, 0, 1 << 20);

		is_mem(e.bytes.data, e.bytes.len, all.data, all.end,
		    "all batches, in place %d", place);
		store_entry_release(&e);
		e = read_batches(1, 999, 1, 0);
		is_int(e.bytes.len, bk_be32_get(all.data + BATCH_SIZE_AT),
		    "one batch, in place %d", place);
		store_entry_release(&e);
		ok(reads_back(1, 0) &&
			cache_find(f.store->cache, 1, 999) != NULL,
		    "an ordinary read keeps the batch open, in place %d",
		    place);
		if (place == 0)
			crash();
		else
			flush();
	}
	bk_buf_fini(&all);
}

static void
test_refusals(void)
{
	struct what w = {.ledger_id = 2, .first = 10, .last = 19};

	tap_case(
	    "a batch follows the rules for fences and duplicates as a whole");
	is_int(add_batch(w), BK_OK, "the first batch");
	w = (struct what){.ledger_id = 2, .last = 29, .other = 15};
	is_int(add_batch(w), BK_EFENCED, "a conflict with the memtable");
	flush();
	is_int(add_batch(w), BK_EFENCED, "a conflict with an entry log");
	w.recovery = true;
	is_int(add_batch(w), BK_EIO, "a conflict in a recovery");
	is_int(st_fence(&f, 2), BK_OK, "the ledger is fenced");
	w = (struct what){.ledger_id = 2, .first = 20, .last = 29};
	is_int(add_batch(w), BK_EFENCED, "a batch for a fenced ledger");
	is_str(st_list(&f, 2), "10-19", "the refused batches stored nothing");
	w.recovery = true;
	is_int(add_batch(w), BK_OK, "a recovery's batch");
	is_int(store_remove(f.store, 2), BK_OK, "the ledger is removed");
	is_int(st_check(&f, 2, 25), BK_ENOLEDGER, "its batch is gone");
}

/* Build a decompression bomb: a batch with a valid checksum whose body expands
 * to `size` zero bytes, while its header declares `claimed` bytes. */
static struct bk_buf
make_bomb(size_t size, uint32_t claimed)
{
	struct bk_buf b = make_batch(&(struct what){.ledger_id = 3});
	uint8_t *zeros = calloc(1, size), *body;

	b.end = BK_BATCH_HEADER;
	body = bk_buf_reserve(&b, 65536);
	need(zeros != NULL && body != NULL);
	b.end += ZSTD_compress(body, 65536, zeros, size, 1);
	free(zeros);
	b.data[BATCH_CODEC_AT] = BATCH_CODEC_ZSTD;
	bk_be32_put(b.data + BATCH_SIZE_AT, (uint32_t)b.end);
	bk_be32_put(b.data + BATCH_DECODED_AT, claimed);
	bk_be32_put(b.data + BATCH_CHECKSUM_AT, batch_checksum(b.data, b.end));
	return (b);
}

static void
test_malformed(void)
{
	const struct what w = {.ledger_id = 3, .last = 9};
	struct bk_buf b = make_batch(&w);
	size_t size = b.end, refused = 0;

	tap_case("a malformed or over-expanding batch is refused");
	need(bk_buf_put_u8(&b, 0) == 0);
	is_int(add_bytes(&b, false), BK_EBADREQ, "a trailing byte");
	for (size_t i = 0; i < size; i++) {
		b = make_batch(&w);
		b.data[i] ^= 4;
		refused += add_bytes(&b, false) == BK_EBADREQ;
		b = make_batch(&w);
		b.end = i;
		refused += add_bytes(&b, false) == BK_EBADREQ;
	}
	is_int(refused, 2 * size, "each changed byte and each truncation");
	b = make_bomb(32 << 20, 32 << 20);
	is_int(add_bytes(&b, false), BK_EBADREQ, "a size above the limit");
	b = make_bomb(32 << 20, BK_BATCH_DECODED_MAX);
	is_int(add_bytes(&b, false), BK_EBADREQ, "more data than claimed");
	b = make_bomb(65536, 65536);
	is_int(add_bytes(&b, false), BK_EBADREQ, "a body without tables");
	ok(f.store->added.decoded.cap <= BK_BATCH_DECODED_MAX,
	    "the memory stays within the limit");
	b = make_batch(&(struct what){.ledger_id = 3});
	is_int(submit(&(struct store_add){.is_batch = true, .entry_max = 100},
		   &b),
	    BK_EBADREQ, "an entry above the frame limit");
	is_str(st_list(&f, 3), "ENOLEDGER", "nothing was stored");
}

static void
test_replaced_first(void)
{
	tap_case("a single entry may replace the first entry of a batch");
	is_int(add_batch((struct what){.ledger_id = 4, .last = 9}), BK_OK,
	    "a batch without times is added");
	is_int(add_single((struct what){.ledger_id = 4, .time_ms = 1000}),
	    BK_OK, "its first entry is added with a time");
	flush();
	is_str(st_list(&f, 4), "0-9", "each entry is stored once");
	ok(reads_back(4, 0) && reads_back(4, 1), "the entries are intact");
}

static void
test_single_before_batch(void)
{
	tap_case("a batch may repeat a single entry as its first");
	need(add_single((struct what){.ledger_id = 4}) == BK_OK);
	is_int(add_batch(
		   (struct what){.ledger_id = 4, .last = 9, .time_ms = 1000}),
	    BK_OK, "the batch is added");
	flush();
	is_str(st_list(&f, 4), "0-9", "each entry is stored once");
	ok(reads_back(4, 0) && reads_back(4, 1), "the entries are intact");
}

/* Another ledger grows until the buffer of the entry log overflows in the batch. */
static void
test_failed_unpacking(void)
{
	struct flushed flushed;

	tap_case("a flush fails if a write fails while it unpacks a batch");
	need(add_batch((struct what){.ledger_id = 4,
		 .last = 900,
		 .step = 2,
		 .is_raw = true}) == BK_OK);
	need(add_single((struct what){.ledger_id = 4, .first = 899}) == BK_OK);
	for (int64_t id = 0; id < 2600; id += 100) {
		st_add_run(&f, 3, id, id + 99);
		disk_fault_arm(&(struct disk_fault){.op = DISK_WRITE,
		    .file = ".log" FILENAME_TEMPORARY,
		    .times = 1,
		    .error = EIO});
		is_int(flush_memtable(f.store->active, f.ledger_dirs[0], 1,
			   false, NULL, &flushed),
		    -1, "the failure is reported");
		is_int(st_files(&f, ".log"), 0, "no log is left");
	}
	flush();
	ok(reads_back(4, 0) && reads_back(4, 899) && reads_back(4, 900),
	    "the next flush stores the entries");
}

static void
test_wide_batch(void)
{
	const int64_t step = INT64_C(1) << 33;

	tap_case("a batch may span more ids than an extent");
	is_int(add_batch((struct what){.ledger_id = 4,
		   .last = 299 * step,
		   .step = step}),
	    BK_OK, "the batch is added");
	st_reopen(&f);
	ok(reads_back(4, 0) && reads_back(4, 299 * step),
	    "its entries are read");
}

static void
test_damage(void)
{
	struct what w = {.ledger_id = 1, .recovery = true};
	struct store_entry e;

	tap_case("damage affects one batch, which a repair can replace");
	for (w.first = 0; w.first < 3000; w.first += 1000) {
		w.last = w.first + 999;
		is_int(add_batch(w), BK_OK, "a batch is added");
	}
	flush();
	ok(st_damage(&f, ".log", 0, (long)store_ledger_bytes(f.store, 1) / 2),
	    "the second batch is damaged");
	e = read_batches(1, 0, 0, 1 << 20);
	is_int(e.bytes.len, bk_be32_get(e.bytes.data + BATCH_SIZE_AT),
	    "a read of batches stops before the damage");
	store_entry_release(&e);
	is_int(read_batches(1, 1000, 0, 0).status, BK_EIO, "its first entry");
	is_int(st_check(&f, 1, 1999), BK_EIO, "its last entry");
	ok(reads_back(1, 999) && reads_back(1, 2000),
	    "its neighbours are intact");
	w = (struct what){.ledger_id = 1, .first = 1000, .last = 1999};
	is_int(add_batch(w), BK_EIO, "the ledger is in limbo");
	w.recovery = true;
	is_int(add_batch(w), BK_OK, "a repair is accepted");
	flush();
	ok(reads_back(1, 1000) && reads_back(1, 1999), "the repair is read");
}

/* Write `lines` entries to each of `ledgers` ledgers, and flush whenever every
 * ledger has received another `per_flush` entries. Return the total size of the
 * payloads in bytes. */
static uint64_t
write_slowly(int64_t ledgers, int64_t lines, int64_t per_flush)
{
	struct what w = {.ledger_id = 0};
	uint64_t bytes = 0;

	for (w.first = 0; w.first < lines; w.first++) {
		w.time_ms = INT64_C(1800000000000) + w.first * 977 +
		    w.first * w.first % 500;
		for (w.ledger_id = 0; w.ledger_id < ledgers; w.ledger_id++) {
			need(add_single(w) == BK_OK);
			bytes += line(&w, w.first).payload.len;
		}
		if ((w.first + 1) % per_flush == 0)
			flush();
	}
	return (bytes);
}

static uint64_t
log_bytes(void)
{
	return (logs_bytes(f.store->logs));
}

static void
test_slow_writer(void)
{
	uint64_t bytes = write_slowly(1, 60, 1);

	tap_case("compaction merges entries that were flushed one at a time");
	ok(st_compact(&f), "the compaction ends");
	ok(logs_count(f.store->logs) == 1 && log_bytes() < bytes / 4,
	    "%d of %d bytes remain", (int)log_bytes(), (int)bytes);
	ok(reads_back(0, 0) && reads_back(0, 59), "the entries are intact");
}

static void
test_many_slow_writers(void)
{
	uint64_t bytes = write_slowly(5000, 3, 1);

	tap_case("compaction merges the small extents of large logs");
	ok(log_bytes() > 3 << 20, "each log has more than 1 MiB");
	ok(st_compact(&f), "the compaction ends");
	ok(log_bytes() < bytes * 5 / 4, "%d of %d bytes remain",
	    (int)log_bytes(), (int)bytes);
}

static void
test_no_compression(void)
{
	uint64_t bytes;

	tap_case(
	    "the flush compresses single entries unless that is turned off");
	bytes = write_slowly(1, 1000, 1000);
	ok(log_bytes() < bytes / 4, "%d of %d bytes remain", (int)log_bytes(),
	    (int)bytes);
	f.config.no_compression = true;
	st_reopen(&f);
	(void)write_slowly(1, 1000, 1000);
	ok(log_bytes() > bytes, "the second copy is not compressed");
}

static void
test_mixed_ledgers(void)
{
	uint64_t bytes = 0;

	tap_case(
	    "incompressible ledgers do not keep others from being compressed");
	for (int64_t ledger_id = 1; ledger_id < 5; ledger_id++)
		st_add_run(&f, ledger_id, 0, 999);
	for (struct what w = {.ledger_id = 5}; w.first < 1000; w.first++) {
		need(add_single(w) == BK_OK);
		bytes += line(&w, w.first).payload.len;
	}
	flush();
	ok(store_ledger_bytes(f.store, 5) < bytes / 4,
	    "the text is compressed");
	is_int(st_check_run(&f, 4, 0, 999), 1000, "the random data is intact");
}

/* Run a test on new storage. */
static void
run(void (*test)(void))
{
	st_init(&f, 1);
	need(st_open(&f) == BK_OK);
	test();
	st_fini(&f);
}

/* The memtable stores an item of over a quarter of a chunk apart. At that size, the
 * flush meets a single entry before the slightly larger batch that it replaces. */
static void
test_replaced_large(void)
{
	enum { LEDGERS = 8 };
	static const uint8_t zeros[POOL_CHUNK / 4];

	tap_case("a single entry that replaces a large batch is stored once");
	for (int64_t id = 1; id <= LEDGERS; id++) {
		struct bk_batch_entry e =
		    line(&(struct what){.ledger_id = id}, 1);
		struct bk_buf batch = {0}, entry = {0};
		struct bk_batch_builder b = {0};

		e.payload =
		    (struct bk_bytes){zeros, sizeof(zeros) - 16 * (size_t)id};
		need(bk_batch_add(&b, &e) == 0 &&
		    bk_batch_finish(&b, NULL, &batch) == 0 &&
		    bk_batch_entry_rebuild(&e, &entry) == 0);
		bk_batch_builder_fini(&b);
		need(add_single((struct what){.ledger_id = id}) == BK_OK);
		is_int(add_bytes(&batch, false), BK_OK, "the batch is added");
		is_int(submit(&(struct store_add){.time_ms = 1000}, &entry),
		    BK_OK, "its entry is added with a time");
	}
	flush();
	for (int64_t id = 1; id <= LEDGERS; id++) {
		struct store_entry e = st_read(&f, id, 1);

		ok(e.status == BK_OK && e.bytes.len > sizeof(zeros) / 2,
		    "the entry is read");
		store_entry_release(&e);
		is_str(st_list(&f, id), "0-1", "each entry is listed once");
	}
}

/* Add entries `first` to `last` as a peer that may only append. They form one run with the
 * time `early_ms`, and from the id `split` on another with `late_ms`. */
static enum bk_status
append_runs(int64_t first, int64_t split, int64_t last, int64_t early_ms,
    int64_t late_ms)
{
	struct append_rules rules = {.gets_every_entry = true};
	struct bk_batch_builder b = {0};
	struct bk_buf out = {0};

	need(bk_digester_init(&rules.digester, BK_DIGEST_CRC32C, "", 0) == 0);
	for (int64_t id = first; id <= last; id++) {
		struct bk_batch_entry e = {.header = {1, id, -1, id + 1},
		    .payload = bk_text_bytes("x"),
		    .time_ms = id < split ? early_ms : late_ms,
		    .digest = BK_DIGEST_CRC32C};

		need(bk_batch_add(&b, &e) == 0);
	}
	need(bk_batch_finish(&b, NULL, &out) == 0);
	bk_batch_builder_fini(&b);
	return (submit(&(struct store_add){.rules = &rules,
			   .is_batch = true,
			   .entry_max = 1 << 20},
	    &out));
}

static void
test_appended_runs(void)
{
	tap_case("each run of an appended batch must keep the order of times");
	is_int(append_runs(0, 5, 9, 100, 200), BK_OK,
	    "ascending runs are stored");
	is_int(append_runs(10, 15, 19, 300, 299), BK_EBADREQ,
	    "an older second run is refused");
	is_int(append_runs(9, 15, 19, 100, 300), BK_EBADREQ,
	    "an old run that begins with a stored entry is refused");
	is_int(append_runs(5, 15, 19, 200, 300), BK_OK,
	    "a partly repeated run is stored");
	is_str(st_list(&f, 1), "0-19", "all entries are listed");
}

int
main(void)
{
	disk_fault_watch();
	run(test_stored_as_sent);
	run(test_refusals);
	run(test_malformed);
	run(test_replaced_first);
	run(test_single_before_batch);
	run(test_replaced_large);
	run(test_failed_unpacking);
	run(test_wide_batch);
	run(test_damage);
	run(test_overlaps);
	run(test_slow_writer);
	run(test_many_slow_writers);
	run(test_no_compression);
	run(test_mixed_ledgers);
	run(test_appended_runs);
	bk_zstd_fini(&zstd);
	return (tap_done());
}
