/*
 * word_table.c - fuzzes the table and the pages of a word index. A valid table must
 * survive encoding and decoding again, and a page gives a block at most one vote.
 */
#include "client/index/index_format.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	uint8_t votes[3] = {0};
	const struct bk_index_table small = {.npages = 1,
	    .nblocks = sizeof(votes)};
	struct bk_index_table t = {0}, again = {0};
	struct bk_bytes input = {data, size};
	struct bk_buf out = {0};

	(void)bk_index_page_vote(&small, input, 0, votes);
	if ((votes[0] | votes[1] | votes[2]) > 1)
		abort();
	if (bk_index_table_decode(input, &t) != BK_OK)
		return (0);
	if (bk_index_table_encode(&t, &out) != 0 ||
	    bk_index_table_decode(bk_buf_content(&out), &again) != BK_OK ||
	    again.nblocks != t.nblocks ||
	    memcmp(again.blocks, t.blocks, t.nblocks * sizeof(*t.blocks)) != 0)
		abort();
	bk_index_table_fini(&t);
	bk_index_table_fini(&again);
	bk_buf_fini(&out);
	return (0);
}
