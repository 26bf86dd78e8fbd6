/* batch_build.c - encodes and compresses entry batches. */
#include "wire/bookie/batch_format.h"

#include <assert.h>
#include <errno.h>

/*
 * A batch body with fewer bytes than this is not compressed, because the gain
 * would be small.
 */
#define COMPRESS_MIN 256

void
bk_batch_builder_fini(struct bk_batch_builder *b)
{
	bk_buf_fini(&b->payloads);
	bk_buf_fini(&b->lengths);
	bk_buf_fini(&b->runs);
	*b = (struct bk_batch_builder){0};
}

/* Append a varint to a buffer that has space for it. */
static void
put_varint(struct bk_buf *buf, uint64_t v)
{
	buf->end += bk_varint_put(buf->data + buf->end, v);
}

/*
 * Append `to - from` as a zigzag varint. The sign is in the lowest bit, so a
 * small negative difference also takes few bytes.
 */
static void
put_change(struct bk_buf *buf, uint64_t from, uint64_t to)
{
	uint64_t change = to - from;

	put_varint(buf, change << 1 ^ (0 - (change >> 63)));
}

/* Return the ledger's length in bytes before the entry `e` was added. */
static uint64_t
length_before(const struct bk_batch_entry *e)
{
	return ((uint64_t)e->header.length - e->payload.len);
}

static bool
continues_run(const struct bk_batch_entry *previous,
    const struct bk_batch_entry *e)
{
	return (e->header.entry_id - 1 == previous->header.entry_id &&
	    e->header.lac == previous->header.lac &&
	    e->time_ms == previous->time_ms &&
	    (e->digest == BK_BATCH_OPAQUE ||
		length_before(e) == (uint64_t)previous->header.length));
}

static int
start_run(struct bk_batch_builder *b, const struct bk_batch_entry *e)
{
	const struct bk_batch_entry *previous = &b->previous;
	struct bk_batch_header *h = &b->header;

	/*
	 * A run is a series of consecutive entries with the same LAC and time.
	 * Reserve space to describe the new run, and to finish the previous run
	 * by appending its entry count.
	 */
	if (bk_buf_reserve(&b->runs, BATCH_RUN_MAX + BATCH_VARINT_MAX) == NULL)
		return (-1);
	if (h->count == 0) {
		h->ledger_id = e->header.ledger_id;
		h->first = e->header.entry_id;
		h->lac = e->header.lac;
		h->digest = e->digest;
		b->previous = batch_origin(h);
	} else {
		put_varint(&b->runs, b->run_count);
	}
	put_varint(&b->runs,
	    (uint64_t)(e->header.entry_id - 1) -
		(uint64_t)previous->header.entry_id);
	put_change(&b->runs, (uint64_t)previous->header.lac,
	    (uint64_t)e->header.lac);
	put_change(&b->runs, (uint64_t)previous->time_ms, (uint64_t)e->time_ms);
	if (e->digest != BK_BATCH_OPAQUE)
		put_change(&b->runs, (uint64_t)previous->header.length,
		    length_before(e));
	if (e->header.lac > h->lac)
		h->lac = e->header.lac;
	b->previous = *e;
	b->run_count = 0;
	return (0);
}

static bool
has_space(struct bk_buf *buf, size_t need)
{
	return (
	    buf->cap - buf->end > need || bk_buf_reserve(buf, need) != NULL);
}

int
bk_batch_add(struct bk_batch_builder *b, const struct bk_batch_entry *e)
{
	struct bk_buf *payloads = &b->payloads;

	if (e->header.entry_id < 0 || !bk_batch_fits(b, e)) {
		errno = EINVAL;
		return (-1);
	}
	if (!has_space(payloads, e->payload.len) ||
	    !has_space(&b->lengths, BATCH_VARINT_MAX))
		return (-1);
	if ((b->header.count == 0 || !continues_run(&b->previous, e)) &&
	    start_run(b, e) != 0)
		return (-1);
	if (e->payload.len > 0)
		memcpy(payloads->data + payloads->end, e->payload.data,
		    e->payload.len);
	payloads->end += e->payload.len;
	put_varint(&b->lengths, e->payload.len);
	b->previous.header.entry_id = b->header.last = e->header.entry_id;
	b->previous.header.length = e->header.length;
	b->header.count++;
	b->run_count++;
	return (0);
}

int
bk_batch_extend(struct bk_batch_builder *b, const struct bk_bytes *payloads,
    size_t n, size_t bytes)
{
	uint8_t *payload = bk_buf_reserve(&b->payloads, bytes);
	uint8_t *length = bk_buf_reserve(&b->lengths, n * BATCH_VARINT_MAX);

	assert(
	    b->header.count > 0 && b->header.count + n <= BK_BATCH_COUNT_MAX);
	if (payload == NULL || length == NULL)
		return (-1);
	for (size_t i = 0; i < n; i++) {
		size_t len = payloads[i].len;

		if (len > 0)
			memcpy(payload, payloads[i].data, len);
		payload += len;
		length += bk_varint_put(length, len);
	}
	b->payloads.end += bytes;
	b->lengths.end = (size_t)(length - b->lengths.data);
	b->previous.header.entry_id = b->header.last += (int64_t)n;
	b->previous.header.length += (int64_t)bytes;
	b->header.count += (uint32_t)n;
	b->run_count += (uint32_t)n;
	return (0);
}

int
bk_batch_extend_at(struct bk_batch_builder *b, const struct bk_bytes *payloads,
    const int64_t *times_ms, size_t n, size_t bytes)
{
	uint32_t run_count = b->run_count;

	if (bk_buf_reserve(&b->runs, n * BATCH_RUN_MAX + BATCH_VARINT_MAX) ==
		NULL ||
	    bk_batch_extend(b, payloads, n, bytes) != 0)
		return (-1);
	for (size_t i = 0; i < n; i++, run_count++) {
		if (times_ms[i] == b->previous.time_ms)
			continue;
		/* As in start_run(), but the id, LAC and length simply continue. */
		put_varint(&b->runs, run_count);
		put_varint(&b->runs, 0);
		put_varint(&b->runs, 0);
		put_change(&b->runs, (uint64_t)b->previous.time_ms,
		    (uint64_t)times_ms[i]);
		if (b->header.digest != BK_BATCH_OPAQUE)
			put_varint(&b->runs, 0);
		b->previous.time_ms = times_ms[i];
		run_count = 0;
	}
	b->run_count = run_count;
	return (0);
}

/*
 * Complete the batch body in b->payloads by appending the table of payload
 * lengths, the table of runs, and the sizes of both tables.
 */
static int
complete_body(struct bk_batch_builder *b)
{
	struct bk_buf *body = &b->payloads;

	put_varint(&b->runs, b->run_count);
	if (bk_buf_put(body, b->lengths.data, b->lengths.end) != 0 ||
	    bk_buf_put(body, b->runs.data, b->runs.end) != 0 ||
	    bk_buf_put_u32(body, (uint32_t)b->lengths.end) != 0)
		return (-1);
	return (bk_buf_put_u32(body, (uint32_t)b->runs.end));
}

/* Return the size of the payloads in a complete body. */
static size_t
payloads_size(struct bk_bytes body)
{
	const uint8_t *trailer = body.data + body.len - BATCH_TRAILER;

	return (body.len - BATCH_TRAILER - bk_be32_get(trailer) -
	    bk_be32_get(trailer + 4));
}

/*
 * Compress `body` into `out`, which must have space for body.len bytes. Return
 * the compressed size, or 0 if the caller should store the body uncompressed.
 */
static size_t
compress(struct bk_zstd *z, struct bk_batch_cache *cache, struct bk_bytes body,
    uint8_t *out)
{
	size_t size;

	if (z == NULL || body.len < COMPRESS_MIN ||
	    body.len > BK_BATCH_DECODED_MAX)
		return (0);
	if (z->dense)
		return (
		    bk_zstd_compress_best(z, body, payloads_size(body), out));
	if (cache != NULL &&
	    (size = bk_batch_cache_get(cache, z, body, out)) > 0)
		return (size);
	return (bk_zstd_compress(z, body, out));
}

static void
put_header(const struct bk_batch_header *h, uint8_t *p)
{
	bk_be64_put(p + BATCH_LEDGER_AT, (uint64_t)h->ledger_id);
	bk_be64_put(p + BATCH_FIRST_AT, (uint64_t)h->first);
	bk_be64_put(p + BATCH_LAC_AT, (uint64_t)h->lac);
	bk_be64_put(p + BATCH_LAST_AT, (uint64_t)h->last);
	bk_be32_put(p + BATCH_SIZE_AT, h->size);
	bk_be32_put(p + BATCH_COUNT_AT, h->count);
	bk_be32_put(p + BATCH_DECODED_AT, h->decoded);
	p[BATCH_VERSION_AT] = BK_BATCH_VERSION;
	p[BATCH_DIGEST_AT] = (uint8_t)h->digest;
	p[BATCH_CODEC_AT] = h->compressed ? BATCH_CODEC_ZSTD : BATCH_CODEC_NONE;
	p[BATCH_RESERVED_AT] = 0;
	bk_be32_put(p + BATCH_CHECKSUM_AT, batch_checksum(p, h->size));
}

static int
put_batch(struct bk_batch_header *h, struct bk_bytes body, struct bk_zstd *z,
    struct bk_batch_cache *cache, struct bk_buf *out)
{
	uint8_t *p = bk_buf_reserve(out, BK_BATCH_HEADER + body.len);
	size_t size;

	if (p == NULL)
		return (-1);
	size = compress(z, cache, body, p + BK_BATCH_HEADER);
	h->compressed = size > 0;
	if (!h->compressed) {
		memcpy(p + BK_BATCH_HEADER, body.data, body.len);
		size = body.len;
	}
	h->decoded = (uint32_t)body.len;
	h->size = (uint32_t)(BK_BATCH_HEADER + size);
	put_header(h, p);
	bk_buf_commit(out, h->size);
	return (0);
}

int
bk_batch_finish(struct bk_batch_builder *b, struct bk_zstd *z,
    struct bk_buf *out)
{
	return (bk_batch_finish_cached(b, z, NULL, out));
}

int
bk_batch_finish_cached(struct bk_batch_builder *b, struct bk_zstd *z,
    struct bk_batch_cache *cache, struct bk_buf *out)
{
	int result;

	assert(b->header.count > 0);
	result = complete_body(b);
	if (result == 0)
		result = put_batch(&b->header, bk_buf_content(&b->payloads), z,
		    cache, out);
	batch_clear(b);
	return (result);
}
