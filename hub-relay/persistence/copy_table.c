/*
 * copy_table.c - encodes, decodes and searches the table that gives the
 * original log position of each entry in a compacted ledger.
 */
#include "hub-relay/persistence/copy_table.h"

#include "base/lower_bound.h"
#include "base/xalloc.h"

#include <stdlib.h>
#include <string.h>

#define VERSION 1

void
copy_table_fini(struct copy_table *t)
{
	free(t->positions);
	memset(t, 0, sizeof(*t));
}

int
pos_compare(struct bk_shard_position a, struct bk_shard_position b)
{
	if (a.ledger != b.ledger)
		return (a.ledger < b.ledger ? -1 : 1);
	return ((a.entry > b.entry) - (a.entry < b.entry));
}

void
copy_table_encode(const struct copy_table *t, struct bk_buf *out)
{
	size_t len = 8 + 8 * t->n;
	uint8_t *p = xbuf_reserve(out, len);

	bk_be32_put(p, VERSION << 24);
	bk_be32_put(p + 4, (uint32_t)t->n);
	for (size_t i = 0; i < t->n; i++) {
		bk_be32_put(p + 8 + 8 * i, t->positions[i].ledger);
		bk_be32_put(p + 12 + 8 * i, t->positions[i].entry);
	}
	bk_buf_commit(out, len);
}

/* Decode the positions and check that they are strictly ascending. */
static enum bk_status
decode_positions(struct bk_cursor *c, struct copy_table *t)
{
	for (size_t i = 0; i < t->n; i++) {
		t->positions[i].ledger = bk_cursor_u32(c);
		t->positions[i].entry = bk_cursor_u32(c);
		if (i > 0 &&
		    pos_compare(t->positions[i - 1], t->positions[i]) >= 0)
			return (BK_EBADMETA);
	}
	return (BK_OK);
}

enum bk_status
copy_table_decode(struct bk_bytes entry, struct copy_table *t)
{
	enum bk_status status;
	struct bk_cursor c;
	uint32_t version;

	memset(t, 0, sizeof(*t));
	bk_cursor_init(&c, entry.data, entry.len);
	version = bk_cursor_u32(&c) >> 24;
	t->n = bk_cursor_u32(&c);
	if (c.failed)
		return (BK_EBADMETA);
	if (version != VERSION)
		return (BK_ENEWER);
	if (t->n > COPY_ENTRIES_MAX || bk_cursor_left(&c) != 8 * t->n)
		return (BK_EBADMETA);
	t->positions = xreallocarray(NULL, t->n + 1, sizeof(*t->positions));
	if ((status = decode_positions(&c, t)) != BK_OK)
		copy_table_fini(t);
	return (status);
}

static size_t
lower_bound(const struct copy_table *t, struct bk_shard_position pos)
{
	return (
	    BK_LOWER_BOUND(i, 0, t->n, pos_compare(t->positions[i], pos) < 0));
}

uint32_t
copy_table_gap_end(const struct copy_table *t, struct bk_shard_position pos)
{
	size_t next = lower_bound(t, pos);

	if (next == t->n || t->positions[next].ledger != pos.ledger)
		return (UINT32_MAX);
	return (t->positions[next].entry - 1);
}

int64_t
copy_table_find(const struct copy_table *t, struct bk_shard_position pos)
{
	size_t low = lower_bound(t, pos);

	if (low == t->n || pos_compare(t->positions[low], pos) != 0)
		return (-1);
	return ((int64_t)low + 1);
}
