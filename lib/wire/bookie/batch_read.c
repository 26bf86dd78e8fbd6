/*
 * batch_read.c - verifies, decompresses and iterates over entry batches.
 *
 * The input is untrusted. bk_batch_open() checks every field of the tables, so
 * that iteration needs no checks.
 */
#include "wire/bookie/batch_format.h"

#include <limits.h>

/* The largest uncompressed body, in bytes, of a batch that has more than one
 * entry. */
#define SHARED_BODY_MAX \
	(BK_BATCH_PAYLOAD_MAX + BATCH_TRAILER + \
	    BK_BATCH_COUNT_MAX * (BATCH_RUN_MAX + BATCH_VARINT_MAX))

static bool
has_valid_ids(const struct bk_batch_header *h)
{
	return (h->ledger_id >= 0 && h->first >= 0 && h->last >= h->first &&
	    h->count > 0 && h->count <= BK_BATCH_COUNT_MAX &&
	    h->last - h->first >= h->count - 1 &&
	    (h->count > 1 || h->last == h->first));
}

static bool
has_valid_sizes(const struct bk_batch_header *h)
{
	if (h->size < BK_BATCH_HEADER || h->size > INT_MAX ||
	    h->decoded < BATCH_TRAILER ||
	    (h->count > 1 && h->decoded > SHARED_BODY_MAX))
		return (false);
	if (!h->compressed)
		return (h->decoded == h->size - BK_BATCH_HEADER);
	return (h->decoded <= BK_BATCH_DECODED_MAX &&
	    h->decoded > h->size - BK_BATCH_HEADER);
}

static bool
has_valid_digest(const struct bk_batch_header *h)
{
	return (h->digest == BK_BATCH_OPAQUE || h->digest == BK_DIGEST_CRC32 ||
	    h->digest == BK_DIGEST_CRC32C || h->digest == BK_DIGEST_DUMMY);
}

bool
bk_batch_peek(struct bk_bytes bytes, struct bk_batch_header *h)
{
	const uint8_t *p = bytes.data;

	if (bytes.len < BK_BATCH_HEADER ||
	    p[BATCH_VERSION_AT] != BK_BATCH_VERSION ||
	    p[BATCH_CODEC_AT] > BATCH_CODEC_ZSTD || p[BATCH_RESERVED_AT] != 0)
		return (false);
	*h = (struct bk_batch_header){
	    .ledger_id = (int64_t)bk_be64_get(p + BATCH_LEDGER_AT),
	    .first = (int64_t)bk_be64_get(p + BATCH_FIRST_AT),
	    .last = (int64_t)bk_be64_get(p + BATCH_LAST_AT),
	    .lac = (int64_t)bk_be64_get(p + BATCH_LAC_AT),
	    .count = bk_be32_get(p + BATCH_COUNT_AT),
	    .size = bk_be32_get(p + BATCH_SIZE_AT),
	    .decoded = bk_be32_get(p + BATCH_DECODED_AT),
	    .digest = p[BATCH_DIGEST_AT],
	    .compressed = p[BATCH_CODEC_AT] == BATCH_CODEC_ZSTD,
	};
	return (h->size <= bytes.len && has_valid_ids(h) &&
	    has_valid_sizes(h) && has_valid_digest(h));
}

bool
bk_batch_intact(struct bk_bytes bytes, struct bk_batch_header *h)
{
	return (bk_batch_peek(bytes, h) &&
	    bk_be32_get(bytes.data + BATCH_CHECKSUM_AT) ==
		batch_checksum(bytes.data, h->size));
}

void
bk_batch_reader_fini(struct bk_batch_reader *r)
{
	bk_buf_fini(&r->decoded);
	*r = (struct bk_batch_reader){0};
}

/* Read a payload length, which is a varint. The common ones of one and two bytes are
 * handled inline. */
static inline uint64_t
get_length(struct bk_cursor *c)
{
	const uint8_t *p = c->p;

	if (p < c->end && *p < 0x80)
		return (*c->p++);
	if (c->end - p < 2 || p[1] >= 0x80)
		return (bk_cursor_varint(c));
	c->p += 2;
	return ((p[0] & 0x7fU) | (unsigned)p[1] << 7);
}

/* Decode a signed difference that is stored as a zigzag varint, and return
 * `from` plus that difference. */
static int64_t
get_changed(struct bk_cursor *c, int64_t from)
{
	uint64_t v = bk_cursor_varint(c);

	return ((int64_t)((uint64_t)from + (v >> 1 ^ (0 - (v & 1)))));
}

/*
 * Decode the description of the next run, which is a series of consecutive
 * entries with the same last add confirmed and time. Store those two values in
 * r->entry. Set its entry id and ledger length to the values just before the
 * run's first entry.
 */
static void
start_run(struct bk_batch_reader *r)
{
	struct bk_entry_header *h = &r->entry.header;

	h->entry_id =
	    (int64_t)((uint64_t)h->entry_id + bk_cursor_varint(&r->runs));
	h->lac = get_changed(&r->runs, h->lac);
	r->entry.time_ms = get_changed(&r->runs, r->entry.time_ms);
	if (r->header.digest != BK_BATCH_OPAQUE)
		h->length = get_changed(&r->runs, h->length);
	r->run_left = bk_cursor_varint(&r->runs);
}

static void
restart(struct bk_batch_reader *r)
{
	r->payload = r->all_payloads.data;
	bk_cursor_init(&r->lengths, r->all_lengths.data, r->all_lengths.len);
	bk_cursor_init(&r->runs, r->all_runs.data, r->all_runs.len);
	r->entry = batch_origin(&r->header);
	r->run_left = 0;
}

/* Return whether the entry lengths in the batch's table add up to the total
 * size of its payloads. */
static bool
check_lengths(struct bk_batch_reader *r)
{
	size_t left = r->all_payloads.len;

	for (uint32_t i = 0; i < r->header.count; i++) {
		uint64_t length = get_length(&r->lengths);

		if (length > left)
			return (false);
		left -= (size_t)length;
	}
	return (left == 0 && bk_cursor_done(&r->lengths) &&
	    (r->header.count == 1 ||
		r->all_payloads.len <= BK_BATCH_PAYLOAD_MAX));
}

/*
 * Return whether a batch's table of runs (series of consecutive entries) agrees
 * with the batch header. The two must give the same number of entries, first
 * and last entry id, and highest last add confirmed.
 */
static bool
check_runs(struct bk_batch_reader *r)
{
	const struct bk_batch_header *h = &r->header;
	struct bk_entry_header *e = &r->entry.header;
	uint64_t left = h->count;
	int64_t lac = INT64_MIN;

	while (left > 0) {
		int64_t before = e->entry_id;

		start_run(r);
		if (r->run_left == 0 || r->run_left > left ||
		    e->entry_id < before ||
		    e->entry_id > h->last - (int64_t)r->run_left ||
		    (left == h->count && e->entry_id != before))
			return (false);
		e->entry_id += (int64_t)r->run_left;
		left -= r->run_left;
		if (e->lac > lac)
			lac = e->lac;
	}
	return (e->entry_id == h->last && lac == h->lac &&
	    bk_cursor_done(&r->runs));
}

static bool
split_body(struct bk_batch_reader *r, struct bk_bytes body)
{
	size_t size = body.len - BATCH_TRAILER;
	size_t lengths = bk_be32_get(body.data + size);
	size_t runs = bk_be32_get(body.data + size + 4);

	if (runs > size || lengths > size - runs)
		return (false);
	r->all_payloads = (struct bk_bytes){body.data, size - runs - lengths};
	r->all_lengths =
	    (struct bk_bytes){body.data + r->all_payloads.len, lengths};
	r->all_runs = (struct bk_bytes){body.data + size - runs, runs};
	restart(r);
	return (check_lengths(r) && check_runs(r));
}

/* Replace *body with its decompressed form. zstd writes straight into a buffer
 * of the size given in the batch header, and allocates no window of its own.
 * Malicious compressed data therefore cannot make it use more memory. */
static enum bk_status
decompress(struct bk_batch_reader *r, struct bk_zstd *z, struct bk_bytes *body)
{
	const struct bk_bytes frame = *body;
	size_t size = r->header.decoded;
	uint8_t *p = bk_buf_reserve(&r->decoded, size);

	if (p == NULL)
		return (BK_ENOMEM);
	*body = (struct bk_bytes){p, size};
	return (bk_zstd_decompress(z, frame, p, size));
}

enum bk_status
bk_batch_open(struct bk_batch_reader *r, struct bk_zstd *z,
    struct bk_bytes bytes)
{
	enum bk_status status = BK_EDIGEST;
	struct bk_bytes body;

	if (bk_batch_intact(bytes, &r->header)) {
		body = (struct bk_bytes){bytes.data + BK_BATCH_HEADER,
		    r->header.size - BK_BATCH_HEADER};
		status = r->header.compressed ? decompress(r, z, &body) : BK_OK;
		if (status == BK_OK && !split_body(r, body))
			status = BK_EDIGEST;
	}
	if (status != BK_OK) {
		/* Reset the reader, so that bk_batch_next() returns NULL. */
		*r = (struct bk_batch_reader){.decoded = r->decoded};
		return (status);
	}
	restart(r);
	return (BK_OK);
}

const struct bk_batch_entry *
bk_batch_next(struct bk_batch_reader *r)
{
	struct bk_batch_entry *e = &r->entry;

	if (r->lengths.p == r->lengths.end)
		return (NULL);
	if (r->run_left == 0)
		start_run(r);
	r->run_left--;
	e->payload.data = r->payload;
	e->payload.len = (size_t)get_length(&r->lengths);
	r->payload += e->payload.len;
	e->header.entry_id++;
	e->header.length =
	    (int64_t)((uint64_t)e->header.length + e->payload.len);
	return (e);
}

const struct bk_batch_entry *
bk_batch_seek(struct bk_batch_reader *r, int64_t entry_id)
{
	const struct bk_batch_entry *e;

	if (entry_id <= r->entry.header.entry_id)
		restart(r);
	while ((e = bk_batch_next(r)) != NULL && e->header.entry_id < entry_id)
		;
	return (e);
}
