/*
 * extent.c - fuzzes the parser for entry log extents. The target fills in the
 * checksums, which the fuzzer could not guess, and then visits every entry of
 * an extent that passes validation.
 */
#include "bk-bookied/files/loaded.h"

#include "bk-bookied/io/keyed_hash.h"
#include "wire/bookie/batch_format.h"

#include <stdlib.h>
#include <string.h>

#define SEED 7
#define SUM_AT 4
#define SUMMED_AT 8

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void
make_sums(uint8_t *bytes, const struct index_entry *r)
{
	size_t head = EXTENT_HEADER + BK_BATCH_HEADER;
	uint8_t *batch = bytes + EXTENT_HEADER;

	if (extent_is_v1((struct bk_bytes){bytes, r->length})) {
		size_t tail = r->length - 4;

		head = EXTENT_HEADER + (size_t)r->count * 8;
		bk_be32_put(bytes + tail,
		    seeded_crc32c(SEED, bytes + head, tail - head));
	} else
		bk_be32_put(batch + BATCH_CHECKSUM_AT,
		    batch_checksum(batch, r->length - EXTENT_HEADER));
	bk_be32_put(bytes + SUM_AT,
	    seeded_crc32c(SEED, bytes + SUMMED_AT, head - SUMMED_AT));
}

/*
 * Check that the extent has the entry ids that its header claims, and that each
 * entry can be found. An extent in format version 1 must convert to a valid
 * batch.
 */
static void
walk(struct bk_bytes extent, const struct index_entry *r)
{
	struct bk_bytes batch = {extent.data + EXTENT_HEADER,
	    extent.len - EXTENT_HEADER};
	struct bk_buf converted = {0};
	struct bk_zstd zstd = {0};
	struct bk_runs ids = {0};
	struct loaded_extent *x;
	uint32_t count = 0;

	if (extent_is_v1(extent)) {
		if (extent_convert_v1(extent, r, &converted) == -1)
			abort();
		batch = bk_buf_content(&converted);
	}
	x = loaded_extent_copy(r, batch);
	if (loaded_extent_open(x, &zstd) == 0) {
		if (loaded_batch_ids(batch, &zstd, &ids) == -1)
			abort();
		for (size_t i = 0; i < ids.set.n; i++)
			for (int64_t k = 0; k <= bk_runs_at(&ids, i).last -
				 bk_runs_at(&ids, i).first;
			     k++)
				count +=
				    loaded_extent_find(x,
					bk_runs_at(&ids, i).first + k) != NULL;
		if (count != r->count ||
		    bk_runs_at(&ids, 0).first != r->first ||
		    bk_runs_at(&ids, ids.set.n - 1).last != r->last)
			abort();
	} else if (extent_is_v1(extent))
		abort();
	loaded_extent_unref(x);
	bk_runs_fini(&ids);
	bk_zstd_fini(&zstd);
	bk_buf_fini(&converted);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct index_entry r = {0};
	struct bk_bytes extent;
	uint8_t *bytes;

	if (size < EXTENT_HEADER || !extent_peek(data, &r) || size < r.length)
		return (0);
	if ((bytes = malloc(r.length)) == NULL)
		abort();
	memcpy(bytes, data, r.length);
	make_sums(bytes, &r);
	extent = (struct bk_bytes){bytes, r.length};
	if (extent_check(extent, SEED, &r))
		walk(extent, &r);
	free(bytes);
	return (0);
}
