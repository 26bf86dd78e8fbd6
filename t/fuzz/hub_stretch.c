/*
 * hub_stretch.c - decodes arbitrary bytes in two of the hub's formats: the
 * index of one segment of a shard's log, and the table that maps log positions
 * to the entries of a ledger that holds copies of them. An accepted index must
 * be safe to iterate over, and an accepted table must encode to the same
 * content again.
 */
#include "hub-relay/index/segment.h"
#include "hub-relay/persistence/copy_table.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void
walk(const struct segment *s)
{
	struct segment_row row, found;
	uint32_t n = 0;

	for (uint32_t i = 0; i < s->ntopics; i++) {
		if (!segment_row_at(s, i, &row))
			continue;
		if (row.before >= s->number)
			abort();
		(void)segment_find(s, row.topic, &found);
		while (n < 100000 && segment_next(&row))
			n++;
	}
}

static void
check_table(struct bk_bytes data)
{
	struct copy_table t;
	struct bk_buf out;

	if (copy_table_decode(data, &t) != BK_OK)
		return;
	for (size_t i = 0; i < t.n; i++)
		if (copy_table_find(&t, t.positions[i]) != (int64_t)i + 1)
			abort();
	bk_buf_init(&out);
	copy_table_encode(&t, &out);
	if (bk_buf_len(&out) != data.len ||
	    memcmp(bk_buf_head(&out) + 4, data.data + 4, data.len - 4) != 0)
		abort();
	bk_buf_fini(&out);
	copy_table_fini(&t);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct bk_bytes bytes = {data, size};
	struct segment s;

	if (segment_open(bytes, &s) == BK_OK)
		walk(&s);
	check_table(bytes);
	return (0);
}
