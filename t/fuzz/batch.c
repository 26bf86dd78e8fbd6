/*
 * batch.c - fuzzes the decoder of entry batches.
 *
 * The fuzz target fills in the size and the checksum, which the fuzzer could
 * not guess. If the decoder accepts the batch, the entries must agree with the
 * batch header, and must be unchanged after encoding and decoding them again.
 */
#include "wire/bookie/batch_format.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct bk_zstd zstd;

static void
require(bool condition)
{
	if (!condition)
		abort();
}

static void
require_same(const struct bk_batch_entry *a, const struct bk_batch_entry *b)
{
	require(b != NULL && a->header.entry_id == b->header.entry_id &&
	    a->header.lac == b->header.lac && a->time_ms == b->time_ms &&
	    (a->digest == BK_BATCH_OPAQUE ||
		a->header.length == b->header.length) &&
	    bk_bytes_equal(a->payload, b->payload));
}

static void
encode_again(struct bk_batch_reader *r)
{
	struct bk_batch_builder builder = {0};
	struct bk_batch_reader copy = {0};
	const struct bk_batch_entry *e;
	struct bk_buf out = {0};

	while ((e = bk_batch_next(r)) != NULL)
		require(bk_batch_fits(&builder, e) &&
		    bk_batch_add(&builder, e) == 0);
	require(builder.header.count == r->header.count &&
	    builder.header.first == r->header.first &&
	    builder.header.last == r->header.last);
	require(bk_batch_finish(&builder, &zstd, &out) == 0);
	require(bk_batch_open(&copy, &zstd, bk_buf_content(&out)) == BK_OK);
	for (e = bk_batch_seek(r, 0); e != NULL; e = bk_batch_next(r))
		require_same(e, bk_batch_next(&copy));
	bk_batch_reader_fini(&copy);
	bk_batch_builder_fini(&builder);
	bk_buf_fini(&out);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct bk_batch_reader r = {0};
	uint8_t *bytes;

	if (size < BK_BATCH_HEADER)
		return (0);
	require((bytes = malloc(size)) != NULL);
	memcpy(bytes, data, size);
	bk_be32_put(bytes + BATCH_SIZE_AT, (uint32_t)size);
	if (bytes[BATCH_CODEC_AT] == BATCH_CODEC_NONE)
		bk_be32_put(bytes + BATCH_DECODED_AT,
		    (uint32_t)(size - BK_BATCH_HEADER));
	bk_be32_put(bytes + BATCH_CHECKSUM_AT, batch_checksum(bytes, size));
	if (bk_batch_open(&r, &zstd, (struct bk_bytes){bytes, size}) == BK_OK)
		encode_again(&r);
	bk_batch_reader_fini(&r);
	free(bytes);
	return (0);
}
