/* packer.c - merges entries and small batches into compressed extents. */
#include "bk-bookied/jobs/packer.h"

#include "base/xalloc.h"

#include <assert.h>

/* An entry batch is written unchanged if it has at least LARGE_BYTES bytes
 * before compression, or at least LARGE_COUNT entries. Merging such a batch
 * with its neighbours would save too little space. */
#define LARGE_BYTES (16 * 1024)
#define LARGE_COUNT (BK_BATCH_COUNT_MAX / 2)
/* If an extent looks like random data and compression fails to shrink it, the
 * next SKIPS extents that look random are written uncompressed. */
#define SKIPS 32
/* Data looks random, and so incompressible, if a sample of SAMPLE bytes has
 * about RANDOM_VALUES distinct byte values or more. Random data has about 221,
 * and text has far fewer. */
#define SAMPLE 512
#define RANDOM_VALUES 200

void
packer_fini(struct packer *p)
{
	int saved = errno;

	bk_batch_builder_fini(&p->builder);
	bk_batch_reader_fini(&p->reader);
	bk_zstd_fini(&p->zstd);
	bk_buf_fini(&p->batch);
	bk_buf_fini(&p->entry);
	bk_buf_fini(&p->given);
	bk_buf_fini(&p->decoded);
	bk_batch_reader_fini(&p->checker);
	errno = saved;
}

static int
no_memory(void)
{
	errno = ENOMEM;
	return (-1);
}

static int
write_extent(struct packer *p, struct bk_bytes batch)
{
	struct index_entry location;

	if (entrylog_extent(p->log, batch, &location) == -1)
		return (-1);
	return (p->written(p->arg, &location));
}

static bool
looks_random(struct bk_bytes data)
{
	bool seen[256] = {false};
	unsigned values = 0;

	if (data.len < SAMPLE)
		return (false);
	for (size_t i = 0; i < SAMPLE; i++) {
		uint8_t byte = data.data[(uint64_t)i * data.len / SAMPLE];

		values += !seen[byte];
		seen[byte] = true;
	}
	return (values >= RANDOM_VALUES);
}

/* Append all that a reader can learn about `e`: its time, its size, and the entry
 * in BookKeeper's format, with its ids and digest. */
static void
describe(const struct bk_batch_entry *e, struct bk_buf *out)
{
	size_t before = bk_buf_len(out);

	xcheck(bk_batch_entry_rebuild(e, out));
	xbuf_put_u64(out, bk_buf_len(out) - before);
	xbuf_put_u64(out, (uint64_t)e->time_ms);
}

/* Decode p->batch, and compare it with the entries that the packer was given. */
static int
check_batch(struct packer *p)
{
	const struct bk_batch_entry *e;
	enum bk_status status =
	    bk_batch_open(&p->checker, &p->zstd, bk_buf_content(&p->batch));

	if (status == BK_ENOMEM)
		return (no_memory());
	p->decoded.end = 0;
	while (status == BK_OK && (e = bk_batch_next(&p->checker)) != NULL)
		describe(e, &p->decoded);
	if (status != BK_OK ||
	    !bk_bytes_equal(bk_buf_content(&p->given),
		bk_buf_content(&p->decoded))) {
		errno = PACKER_MISMATCH;
		return (-1);
	}
	p->given.end = 0;
	return (0);
}

/* Encode the buffered entries as p->batch. */
static void
encode_batch(struct packer *p)
{
	/* Recompression always tries, because its input may have been compressed. */
	bool is_random = p->compresses && !p->recompresses &&
	    looks_random(bk_buf_content(&p->builder.payloads));
	bool tries = p->compresses && !(is_random && p->skips > 0);

	p->batch.end = 0;
	p->zstd.dense = p->recompresses;
	xcheck(
	    bk_batch_finish(&p->builder, tries ? &p->zstd : NULL, &p->batch));
	if (is_random && !tries)
		p->skips--;
	else if (is_random && !p->builder.header.compressed)
		p->skips = SKIPS;
}

int
packer_finish(struct packer *p)
{
	if (p->builder.header.count == 0)
		return (0);
	encode_batch(p);
	if ((p->recompresses && check_batch(p) == -1))
		return (-1);
	p->encoded += bk_buf_len(&p->batch);
	return (write_extent(p, bk_buf_content(&p->batch)));
}

static int
add(struct packer *p, const struct bk_batch_entry *e)
{
	const struct bk_batch_builder *b = &p->builder;
	size_t limit = p->recompresses ? BK_BATCH_PAYLOAD_MAX : EXTENT_MAX;

	if ((!bk_batch_fits(b, e) ||
		bk_buf_len(&b->payloads) + e->payload.len > limit ||
		e->header.entry_id - b->header.first > INDEX_ENTRY_SPAN_MAX) &&
	    packer_finish(p) == -1)
		return (-1);
	return (bk_batch_add(&p->builder, e) == -1 ? no_memory() : 0);
}

static int
parse_and_add(struct packer *p, struct bk_bytes entry, int64_t time_ms)
{
	struct bk_batch_entry e;

	if (bk_batch_entry_parse(entry, time_ms, &e) == -1) {
		errno = EBADMSG;
		return (-1);
	}
	return (add(p, &e));
}

int
packer_entry(struct packer *p, struct bk_bytes entry, int64_t time_ms)
{
	assert(!p->recompresses);
	return (parse_and_add(p, entry, time_ms));
}

static int
add_batch_entry(struct packer *p, const struct bk_batch_entry *e)
{
	if (e->digest == BK_DIGEST_CRC32C || e->digest == BK_DIGEST_CRC32)
		return (add(p, e));
	/* The entry's digest is not known to be a CRC. Convert the entry back
	 * to BookKeeper's format and add it as a single entry, so that it can
	 * share an extent with its neighbours. If the digest turns out to be a
	 * valid CRC, it need not be stored. */
	p->entry.end = 0;
	xcheck(bk_batch_entry_rebuild(e, &p->entry));
	return (parse_and_add(p, bk_buf_content(&p->entry), e->time_ms));
}

int
packer_batch_entry(struct packer *p, const struct bk_batch_entry *e)
{
	if (add_batch_entry(p, e) == -1)
		return (-1);
	if (p->recompresses)
		describe(e, &p->given);
	return (0);
}

int
packer_open(struct packer *p, struct bk_bytes batch)
{
	enum bk_status status = bk_batch_open(&p->reader, &p->zstd, batch);

	if (status == BK_OK)
		return (0);
	errno = status == BK_ENOMEM ? ENOMEM : EBADMSG;
	return (-1);
}

/* Even recompression keeps a large uncompressed batch. It is encrypted, or is meant
 * to be read alone, as the pages of a word index are. */
static bool
is_kept(const struct packer *p, const struct bk_batch_header *h)
{
	return ((h->decoded >= LARGE_BYTES || h->count >= LARGE_COUNT) &&
	    !(p->recompresses && h->compressed) &&
	    h->last - h->first <= INDEX_ENTRY_SPAN_MAX);
}

int
packer_batch(struct packer *p, struct bk_bytes batch)
{
	const struct bk_batch_entry *e;
	struct bk_batch_header h;

	if (bk_batch_peek(batch, &h) && is_kept(p, &h))
		return (packer_finish(p) == -1 ? -1 : write_extent(p, batch));
	if (packer_open(p, batch) == -1)
		return (-1);
	while ((e = bk_batch_next(&p->reader)) != NULL)
		if (packer_batch_entry(p, e) == -1)
			return (-1);
	return (0);
}
