/*
 * backup_damage.c - tests which entries a restore takes from a damaged ledger file.
 *
 * files: in memory
 */
#include "base/array.h"
#include "bk-ledger/backup/ledger_file.h"
#include "client/core/lost.h"
#include "client/ledger/ledger_times.h"
#include "loop/core/loop.h"
#include "meta/ledger/ledger_tree.h"
#include "t/lib/tap.h"
#include "t/lib/test_dir.h"

#include <dlfcn.h>
#include <err.h>
#include <fcntl.h>
#include <isa-l/crc.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#define LEDGER 7
#define SEEDS 400
#define CREATED_MS 1000000
#define ENTRIES_MAX 70000
#define LINE 100

/* The file of a ledger, and the truth about it. */
struct file {
	int64_t id, time_ms, length, nentries;
	bool is_opaque;
	struct bk_buf bytes;
	struct bk_batch_builder builder;
	uint32_t *checksums; /* One for each entry's payload. */
	struct place {
		size_t start, end;
		int64_t first, last;
		bool has_own_id; /* It contains a file with the id LEDGER. */
	} * batches;
	size_t nbatches;
	bool adds_own_id;
	struct bk_ledger_meta meta;
};

static struct directory dir;
static struct bk_env *env;
static struct bk_zstd zstd;
static unsigned seed;
static uint64_t checksummed;
/* The result of restore(). */
static bool is_restored[ENTRIES_MAX];
static int64_t nrestored, nwrong;

/* Count the bytes whose checksum is computed, as a measure of the search's cost. */
unsigned int
crc32_iscsi(unsigned char *buffer, int len, unsigned int crc)
{
	static unsigned (*real)(unsigned char *, int, unsigned);

	if (real == NULL)
		*(void **)&real = dlsym(RTLD_NEXT, "crc32_iscsi");
	checksummed += (uint64_t)len;
	return (real(buffer, len, crc));
}

static size_t
below(size_t bound)
{
	return ((size_t)rand_r(&seed) % bound);
}

static void
require(int result)
{
	if (result != 0)
		err(1, "cannot build a file");
}

static void
file_init(struct file *f, int64_t id, int64_t time_ms)
{
	*f = (struct file){.id = id, .time_ms = time_ms};
	bk_ledger_meta_init(&f->meta);
	f->meta.has_ctime = true;
	f->meta.ctime_ms = time_ms;
	require(bk_ledger_set_chain_id(&f->meta, 1));
	require(bk_buf_put(&f->bytes, "bkbackup\0\0\0\1", FIRST_BATCH));
}

static void
file_fini(struct file *f)
{
	bk_buf_fini(&f->bytes);
	bk_batch_builder_fini(&f->builder);
	bk_ledger_meta_fini(&f->meta);
	free(f->checksums);
	free(f->batches);
}

static void
end_batch(struct file *f)
{
	const struct bk_batch_header *h = &f->builder.header;
	struct place p = {bk_buf_len(&f->bytes), 0, h->first, h->last,
	    f->adds_own_id};

	if (h->count == 0)
		return;
	/* Compression would hide the small batches that these tests embed. */
	require(bk_batch_finish(&f->builder, f->adds_own_id ? NULL : &zstd,
	    &f->bytes));
	p.end = bk_buf_len(&f->bytes);
	require(BK_ARRAY_GROW(f->batches, f->nbatches));
	f->batches[f->nbatches++] = p;
	f->adds_own_id = false;
	f->meta.state = BK_LEDGER_CLOSED;
	f->meta.last_entry = p.last;
	f->meta.length = f->length;
}

static void
add_entry(struct file *f, struct bk_bytes payload)
{
	struct bk_buf kept = {0};
	struct bk_batch_entry e = {{f->id, f->nentries, f->nentries - 1,
				       f->length + (int64_t)payload.len},
	    payload, f->time_ms, BK_DIGEST_CRC32C};

	if (f->is_opaque) {
		require(bk_buf_put_u64(&kept, (uint64_t)e.header.length));
		require(bk_buf_put(&kept, payload.data, payload.len));
		e.payload = bk_buf_content(&kept);
		e.digest = BK_BATCH_OPAQUE;
	}
	if (!bk_batch_fits(&f->builder, &e))
		end_batch(f);
	require(bk_batch_add(&f->builder, &e));
	require(BK_ARRAY_GROW(f->checksums, (size_t)f->nentries));
	f->checksums[f->nentries++] =
	    bk_crc32c(0, e.payload.data, e.payload.len);
	f->length = e.header.length;
	bk_buf_fini(&kept);
}

/* Only the first `noise` bytes of each line are random, so the others compress. */
static void
add_batches(struct file *f, size_t nbatches, size_t nlines, size_t noise)
{
	uint8_t line[LINE] = {0};

	for (size_t i = 1; i <= nbatches * nlines; i++) {
		for (size_t k = 0; k < noise; k++)
			line[k] = (uint8_t)below(256);
		add_entry(f, (struct bk_bytes){line, LINE});
		if (i % nlines == 0)
			end_batch(f);
	}
}

/* Store a file as entries of at most `chunk` bytes. */
static void
embed(struct file *f, const struct file *inner, size_t chunk)
{
	struct bk_buf copy = {0};

	require(bk_buf_put(&copy, inner->bytes.data, inner->bytes.end));
	for (size_t at = 0; at < copy.end; at += chunk) {
		add_entry(f,
		    (struct bk_bytes){copy.data + at,
			MIN(chunk, copy.end - at)});
		f->adds_own_id |= inner->id == LEDGER;
		if (below(2) == 0)
			end_batch(f);
	}
	bk_buf_fini(&copy);
}

struct reading {
	const struct file *f;
	struct batch_input in;
};

static enum bk_status
check_batch(void *arg)
{
	struct reading *r = arg;
	const struct bk_batch_entry *e;

	if (!batch_input_decode(&r->in))
		return (BK_EDAMAGE);
	while ((e = bk_batch_next(&r->in.entries)) != NULL) {
		nrestored++;
		is_restored[e->header.entry_id] = true;
		nwrong += r->f->checksums[e->header.entry_id] !=
		    bk_crc32c(0, e->payload.data, e->payload.len);
	}
	return (BK_OK);
}

/* Read the file twice, as a restore does, and compare its entries with the truth. */
static void
restore(struct file *f)
{
	int fd = openat(dir.fd, "file",
	    O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	struct reading r = {.f = f};
	struct bk_runs missing = {0};

	require(
	    write(fd, f->bytes.data, f->bytes.end) != (ssize_t)f->bytes.end);
	require(close(fd));
	memset(is_restored, 0, sizeof(is_restored));
	nrestored = nwrong = 0;
	batch_input_open_damaged(&r.in, &dir, "file", env, LEDGER, &f->meta);
	require(ledger_file_find_missing(&r.in, LEDGER, &f->meta, env,
		    &missing) != BK_OK);
	require(batch_input_close(&r.in) != BK_OK);
	require(bk_lost_write(&f->meta, &missing));
	batch_input_open_damaged(&r.in, &dir, "file", env, LEDGER, &f->meta);
	is_int(ledger_file_visit(&r.in, LEDGER, &f->meta, check_batch, &r),
	    BK_OK, "the batches are valid");
	is_int(batch_input_close(&r.in), BK_OK,
	    "both passes find the same batches");
	is_int(nrestored + (int64_t)bk_runs_count(&missing, f->meta.last_entry),
	    f->nentries, "each entry is restored or recorded as lost");
	bk_runs_fini(&missing);
}

static void
zero(struct file *f, size_t start, size_t end)
{
	memset(f->bytes.data + start, 0, MIN(end, f->bytes.end) - start);
}

/* The functions below make and check random files. */

static void
embed_at_random(struct file *f)
{
	size_t chunk = below(2) == 0 ? SIZE_MAX / 2 : 2000 + below(20000);
	struct file inner;

	if (below(3) == 0 && f->bytes.end < 200000) {
		end_batch(f);
		embed(f, f, chunk);
		return;
	}
	/* The backup of another cluster may have the same ledger id. */
	file_init(&inner, LEDGER + (below(3) == 0),
	    CREATED_MS - 1 - (int64_t)below(1000));
	add_batches(&inner, 1 + below(30), 1 + below(60), below(LINE));
	embed(f, &inner, chunk);
	file_fini(&inner);
}

static void
fill_at_random(struct file *f, bool embeds)
{
	file_init(f, LEDGER, CREATED_MS);
	f->is_opaque = below(4) == 0;
	for (size_t n = 1 + below(20); n > 0; n--) {
		if (embeds && below(4) == 0)
			embed_at_random(f);
		else
			add_batches(f, 1 + below(5), 1 + below(60),
			    below(LINE));
		f->time_ms += (int64_t)below(3);
	}
	end_batch(f);
	if (below(2) == 0)
		require(bk_ledger_times_set(&f->meta,
		    &(struct bk_ledger_times){CREATED_MS, f->time_ms, 1, 0}));
}

static void
damage_at_random(struct file *f)
{
	for (size_t n = 1 + below(1 + f->nbatches / 2); n > 0; n--) {
		size_t at = below(f->bytes.end),
		       len = 1 + below((size_t)1 << below(14));

		if (below(2) == 0)
			at = f->batches[below(f->nbatches)].start +
			    below(BK_BATCH_HEADER);
		if (below(3) == 0)
			zero(f, at, at + len);
		else if (below(2) == 0)
			f->bytes.data[at] ^= (uint8_t)(1 << below(8));
		else
			for (; len > 0 && at < f->bytes.end; len--)
				f->bytes.data[at++] = (uint8_t)below(256);
	}
	if (below(2) == 0)
		f->bytes.end = below(f->bytes.end);
}

static bool
is_unchanged(const struct file *f, const uint8_t *original,
    const struct place *p)
{
	return (p->end <= f->bytes.end &&
	    memcmp(original + p->start, f->bytes.data + p->start,
		p->end - p->start) == 0);
}

/* Return whether a batch lies within the extent that an earlier damaged header claims. */
static bool
is_covered(const struct file *f, const struct place *p)
{
	for (const struct place *q = f->batches; q < p; q++) {
		uint32_t size = bk_be32_get(f->bytes.data + q->start + 32);

		if (q->start + size >= p->end &&
		    size < bk_be32_get(f->bytes.data + q->start + 40) +
			    BK_BATCH_HEADER &&
		    !is_restored[q[1].first] && q + 1 < p)
			return (true);
	}
	return (false);
}

static void
test_random(void)
{
	int64_t intact = 0, given_up = 0;

	tap_case(
	    "random damage restores no foreign entry, and loses no intact batch");
	for (unsigned i = 1; i <= SEEDS; i++) {
		struct bk_buf original = {0};
		bool is_ambiguous = false;
		int64_t lost = 0;
		struct file f;

		seed = i;
		fill_at_random(&f, i % 2 == 0);
		require(bk_buf_put(&original, f.bytes.data, f.bytes.end));
		damage_at_random(&f);
		restore(&f);
		is_int(nwrong, 0, "seed %u: no entry is wrong", i);
		for (struct place *p = f.batches; p < f.batches + f.nbatches;
		     p++) {
			if (!is_unchanged(&f, original.data, p)) {
				is_ambiguous |= p->has_own_id;
				continue;
			}
			intact++;
			given_up += !is_restored[p->first];
			lost += !is_restored[p->first] && !is_covered(&f, p);
		}
		if (!is_ambiguous)
			is_int(lost, 0,
			    "seed %u: every intact batch is restored", i);
		bk_buf_fini(&original);
		file_fini(&f);
	}
	ok(given_up < intact / 10,
	    "%" PRId64 " of %" PRId64 " intact batches are given up", given_up,
	    intact);
	printf("# %" PRId64 " of %" PRId64 " intact batches were given up\n",
	    given_up, intact);
}

/* The cases below have an outer file of 10 batches, a container and 10 more batches. The
 * inner file has the same ledger id, and by default the same times. */

#define CONTAINER 10
#define LINES 10

static struct file outer, inner;

static void
nest(int64_t inner_ms, size_t ninner)
{
	seed = 1;
	file_init(&inner, LEDGER, inner_ms);
	add_batches(&inner, ninner, LINES, LINE);
	file_init(&outer, LEDGER, CREATED_MS);
	add_batches(&outer, CONTAINER, LINES, LINE);
	embed(&outer, &inner, SIZE_MAX / 2);
	end_batch(&outer);
	add_batches(&outer, 10, LINES, LINE);
}

static size_t
outer_at(size_t batch)
{
	return (outer.batches[batch].start);
}

static size_t
inner_at(size_t batch)
{
	return (
	    outer_at(CONTAINER) + BK_BATCH_HEADER + inner.batches[batch].start);
}

static void
restores_only(int64_t nbatches, const char *what)
{
	restore(&outer);
	is_int(nwrong, 0, "no entry is wrong: %s", what);
	is_int(nrestored, nbatches * LINES,
	    "the other batches are restored: %s", what);
	file_fini(&outer);
	file_fini(&inner);
}

/* Leave only a run of the inner file whose entry ids and lengths suit the outer one. */
static void
isolate_inner_run(size_t first_damaged)
{
	zero(&outer, outer_at(first_damaged), inner_at(12));
	outer.bytes.end = inner_at(15);
}

static void
test_times(void)
{
	tap_case("an embedded file is recognized by its times");
	nest(CREATED_MS - 1, 16);
	isolate_inner_run(CONTAINER);
	restores_only(10, "it is older than an earlier entry");

	nest(CREATED_MS - 1, 16);
	isolate_inner_run(0);
	restores_only(0, "it is older than the ledger");

	nest(CREATED_MS + 1, 16);
	require(bk_ledger_times_set(&outer.meta,
	    &(struct bk_ledger_times){CREATED_MS, CREATED_MS, 1, 0}));
	isolate_inner_run(CONTAINER);
	restores_only(10, "it is outside the ledger's range of times");
}

static void
test_structure(void)
{
	tap_case(
	    "an embedded file with plausible times is recognized by its position");
	nest(CREATED_MS, 16);
	zero(&outer, inner_at(0), inner_at(12));
	outer.bytes.end = inner_at(15);
	restores_only(10, "the container's header is readable");

	nest(CREATED_MS, 16);
	zero(&outer, outer_at(CONTAINER), inner_at(12));
	zero(&outer, inner_at(15), outer_at(CONTAINER + 2));
	restores_only(19, "it contradicts the end of the file");

	nest(CREATED_MS, 16);
	zero(&outer, outer_at(CONTAINER), inner_at(12));
	zero(&outer, inner_at(15), outer_at(CONTAINER + 2));
	outer.bytes.end--;
	restores_only(10, "it contradicts an uncertain run");

	nest(CREATED_MS, 16);
	zero(&outer, outer_at(CONTAINER), inner_at(5));
	zero(&outer, inner_at(7), inner_at(12));
	outer.bytes.end = inner_at(15);
	restores_only(10, "it continues a foreign run");

	nest(CREATED_MS, 30);
	zero(&outer, outer_at(CONTAINER), inner_at(12));
	zero(&outer, inner_at(15), inner_at(25));
	outer.bytes.end = inner_at(28);
	restores_only(10, "a foreign run continues it");

	nest(CREATED_MS - 1, 21);
	add_batches(&outer, 1, LINES - 1, LINE);
	zero(&outer, outer_at(CONTAINER), inner_at(12));
	outer.bytes.end = inner_at(0) + inner.bytes.end - FIRST_BATCH;
	restores_only(10, "it ends the file with the ledger's last entry id");
}

static void
test_no_false_alarm(void)
{
	tap_case("an embedded file costs nothing where its extent is known");
	nest(CREATED_MS, 16);
	zero(&outer, outer_at(2), outer_at(3));
	zero(&outer, inner_at(3), inner_at(4));
	outer.bytes.end--;
	restores_only(18, "only the container's body is damaged");

	nest(CREATED_MS - 1, 16);
	zero(&outer, outer_at(CONTAINER), inner_at(2));
	outer.bytes.end--;
	restores_only(19, "it is intact up to the next batch");
}

static void
test_unsorted_times(void)
{
	struct file f;

	tap_case(
	    "old and unsorted times of the ledger's own lines cost nothing");
	file_init(&f, LEDGER, CREATED_MS);
	bk_ledger_meta_remove_custom(&f.meta, BK_CHAIN_KEY);
	require(bk_ledger_declare_lag(&f.meta, 100));
	require(bk_ledger_set_chain_id(&f.meta, 1));
	require(bk_ledger_mark_line_times(&f.meta, 0));
	for (int i = 0; i < 20; i++) {
		f.time_ms = 500 - i;
		add_batches(&f, 1, LINES, LINE);
	}
	for (size_t i = 0; i < 20; i += 4)
		zero(&f, f.batches[i].start, f.batches[i].end);
	f.bytes.end--;
	restore(&f);
	is_int(nrestored, INT64_C(14) * LINES,
	    "the intact batches are restored");
	file_fini(&f);
}

static void
test_many_places(void)
{
	struct file f;

	tap_case("a file with 10,000 damaged headers keeps all other batches");
	file_init(&f, LEDGER, CREATED_MS);
	add_batches(&f, 20000, 1, 0);
	for (size_t i = 1; i < f.nbatches; i += 2)
		zero(&f, f.batches[i].start, f.batches[i].end);
	restore(&f);
	is_int(nrestored, 10000, "every other batch is restored");
	file_fini(&f);
}

static void
test_false_headers(void)
{
	struct bk_buf headers = {0};
	struct file f;
	size_t size;

	tap_case("entries that are full of false headers cost linear time");
	file_init(&inner, LEDGER, CREATED_MS);
	add_batches(&inner, 1, 1000, LINE);
	/* Only a payload that is too large to be compressed keeps its headers visible. */
	while (headers.end <= BK_BATCH_DECODED_MAX)
		require(bk_buf_put(&headers, inner.bytes.data + FIRST_BATCH,
		    BK_BATCH_HEADER));
	file_init(&f, LEDGER, CREATED_MS);
	for (int i = 0; i < 4; i++)
		add_entry(&f, bk_buf_content(&headers));
	add_batches(&f, 1, LINES, LINE);
	for (size_t i = 0; i < 4; i++)
		zero(&f, f.batches[i].start,
		    f.batches[i].start + BK_BATCH_HEADER);
	size = f.bytes.end;
	checksummed = 0;
	restore(&f);
	ok(checksummed > size && checksummed < 20 * size,
	    "the checksums cover %" PRIu64 " bytes of a file of %zu",
	    checksummed, size);
	is_int(nwrong, 0, "no entry is wrong");
	bk_buf_fini(&headers);
	file_fini(&inner);
	file_fini(&f);
}

int
main(void)
{
	struct bk_loop *loop = bk_loop_new();
	char path[PATH_MAX];

	test_dir_make(path, sizeof(path));
	dir.fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	env = bk_loop_env(loop);
	test_random();
	test_times();
	test_structure();
	test_no_false_alarm();
	test_unsorted_times();
	test_many_places();
	test_false_headers();
	(void)close(dir.fd);
	test_dir_remove(path);
	bk_zstd_fini(&zstd);
	bk_loop_free(loop);
	return (tap_done());
}
