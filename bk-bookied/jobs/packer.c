/* packer.c - merges entries and small batches into compressed extents. */
#include "bk-bookied/jobs/packer.h"

#include <errno.h>

/* A batch with this many bytes before compression, or with this many entries,
 * would gain too little from being merged with its neighbours. */
#define LARGE_BYTES (16 * 1024)
#define LARGE_COUNT (BK_BATCH_COUNT_MAX / 2)
/* Limit on the extents that skip compression after it has failed. */
#define SKIPS_MAX 16

void
packer_fini(struct packer *p)
{
	int saved = errno;

	bk_batch_builder_fini(&p->builder);
	bk_batch_reader_fini(&p->reader);
	bk_zstd_fini(&p->zstd);
	bk_buf_fini(&p->batch);
	bk_buf_fini(&p->entry);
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

/* Encode the buffered entries as p->batch. Compression is tried less and less
 * often for a ledger whose entries are incompressible. */
static int
encode_batch(struct packer *p)
{
	const struct bk_batch_header *h = &p->builder.header;
	bool tries;

	if (h->ledger_id != p->incompressible_id)
		p->failures = p->skips = 0;
	p->incompressible_id = h->ledger_id;
	tries = p->compresses && p->skips == 0;
	p->batch.end = 0;
	if (bk_batch_finish(&p->builder, tries ? &p->zstd : NULL, &p->batch) ==
	    -1)
		return (no_memory());
	if (p->skips > 0)
		p->skips--;
	else if (p->batch.end < LARGE_BYTES || h->compressed)
		p->failures = 0;
	else if (p->failures < SKIPS_MAX)
		p->skips = p->failures++;
	else
		p->skips = SKIPS_MAX;
	return (0);
}

int
packer_finish(struct packer *p)
{
	if (p->builder.header.count == 0)
		return (0);
	if (encode_batch(p) == -1)
		return (-1);
	return (write_extent(p, bk_buf_content(&p->batch)));
}

static int
add(struct packer *p, const struct bk_batch_entry *e)
{
	const struct bk_batch_builder *b = &p->builder;

	if ((!bk_batch_fits(b, e) ||
		bk_buf_len(&b->payloads) + e->payload.len > EXTENT_MAX ||
		e->header.entry_id - b->header.first > INDEX_ENTRY_SPAN_MAX) &&
	    packer_finish(p) == -1)
		return (-1);
	return (bk_batch_add(&p->builder, e) == -1 ? no_memory() : 0);
}

int
packer_entry(struct packer *p, struct bk_bytes entry, int64_t time_ms)
{
	struct bk_batch_entry e;

	if (bk_batch_entry_parse(entry, time_ms, &e) == -1) {
		errno = EBADMSG;
		return (-1);
	}
	return (add(p, &e));
}

int
packer_batch_entry(struct packer *p, const struct bk_batch_entry *e)
{
	if (e->digest == BK_DIGEST_CRC32C || e->digest == BK_DIGEST_CRC32)
		return (add(p, e));
	/* Give the entry the form that it would have as a single entry, so that
	 * it fits with its neighbours and a valid CRC is not stored. */
	p->entry.end = 0;
	if (bk_batch_entry_rebuild(e, &p->entry) == -1)
		return (no_memory());
	return (packer_entry(p, bk_buf_content(&p->entry), e->time_ms));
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

int
packer_batch(struct packer *p, struct bk_bytes batch)
{
	const struct bk_batch_entry *e;
	struct bk_batch_header h;

	if (bk_batch_peek(batch, &h) &&
	    (h.decoded >= LARGE_BYTES || h.count >= LARGE_COUNT) &&
	    h.last - h.first <= INDEX_ENTRY_SPAN_MAX)
		return (packer_finish(p) == -1 ? -1 : write_extent(p, batch));
	if (packer_open(p, batch) == -1)
		return (-1);
	while ((e = bk_batch_next(&p->reader)) != NULL)
		if (packer_batch_entry(p, e) == -1)
			return (-1);
	return (0);
}
