/*
 * store_gather.c - builds the response to a read of batches from data in memory.
 *
 * A memtable's batch is copied as it is, unless one of its entries may have a
 * newer copy. All other entries are packed into new, uncompressed batches.
 */
#include "bk-bookied/store/store_impl.h"

#include "base/xalloc.h"

/* The most entry ids that one response may span. */
#define RANGE_MAX (1 << 18)
/* A response ends after this many consecutive entry ids that the bookie does
 * not store. Shorter gaps are normal, because a bookie holds only some of a
 * ledger's entries if the ensemble is larger than the write quorum. */
#define GAP_MAX 64
/* The most entries that are packed into new batches for one response. This
 * limits the event loop time that building a response takes. */
#define PACKED_MAX BK_BATCH_COUNT_MAX

struct gather {
	struct store *s;
	const struct ledger *l;
	size_t max_size;
	struct bk_buf *out;
	struct bk_batch_builder builder;
	/* The highest entry id added to the response so far, or -1. */
	int64_t last;
	uint32_t npacked;
	/* The memtable reference of the last batch that could not be sent
	 * unchanged. Remembering it avoids checking the batch again for each of
	 * its entries. */
	uint32_t unfit;
};

int64_t
store_range_end(const struct ledger *l, int64_t entry_id,
    const struct store_range *range)
{
	int64_t count = range->max_count > 0 && range->max_count < RANGE_MAX ?
	    range->max_count :
	    RANGE_MAX;

	return (l->last_entry - entry_id < count ? l->last_entry :
						   entry_id + count - 1);
}

/* Return whether memtable `m`, which may be NULL, may hold a newer copy of any
 * entry of batch `h`. The batch must be older than `m`. */
static bool
rewrites(const struct memtable *m, const struct bk_batch_header *h)
{
	return (m != NULL && memtable_has_rewrites(m) &&
	    memtable_overlaps(m, h->ledger_id, h->first, h->last));
}

void
store_drop_rewritten(const struct store *s, const struct ledger *l,
    struct bk_buf *batches)
{
	struct bk_bytes rest = bk_buf_content(batches);
	struct bk_batch_header h;

	while (bk_batch_peek(rest, &h) && !rewrites(s->active, &h) &&
	    !rewrites(store_frozen_for(s, l), &h)) {
		rest.data += h.size;
		rest.len -= h.size;
	}
	batches->end -= rest.len;
}

/* Return whether `more` bytes fit into the response. The first entry of a
 * response is accepted whatever its size. */
static bool
has_space(const struct gather *g, size_t more)
{
	return (g->last == -1 ||
	    bk_buf_len(g->out) + bk_buf_len(&g->builder.payloads) + more <=
		g->max_size);
}

static void
finish_batch(struct gather *g)
{
	if (g->builder.header.count == 0)
		return;
	xcheck(bk_batch_finish(&g->builder, NULL, g->out));
}

/* Return whether `copy` refers to an entry in a memtable's batch, and that
 * whole batch can be sent unchanged. */
static bool
is_whole_batch(struct gather *g, const struct copy *copy,
    struct bk_batch_header *h)
{
	const struct memtable *m = copy->memtable;

	if (m == NULL || copy->ref == g->unfit ||
	    !memtable_is_batch(m, copy->ref))
		return (false);
	if (bk_batch_peek(memtable_at(m, copy->ref), h) && h->first > g->last &&
	    !(memtable_has_rewrites(m) &&
		memtable_has_singles(m, h->ledger_id, h->first, h->last)) &&
	    (m == g->s->active || !rewrites(g->s->active, h)))
		return (true);
	g->unfit = copy->ref;
	return (false);
}

/* Add an entry, or its whole batch, to the response. Return 1, 0 if the response
 * is full, or -1 if memory runs out. */
static int
add_copy(struct gather *g, struct copy *copy)
{
	struct bk_batch_header h;
	struct bk_batch_entry e;

	if (is_whole_batch(g, copy, &h)) {
		if (!has_space(g, h.size))
			return (0);
		finish_batch(g);
		xbuf_put(g->out, memtable_at(copy->memtable, copy->ref).data,
		    h.size);
		g->last = h.last;
		return (1);
	}
	if (copy_decode(g->s, copy, &e) == -1)
		return (-1);
	if (!has_space(g, e.payload.len) || g->npacked++ == PACKED_MAX)
		return (0);
	if (!bk_batch_fits(&g->builder, &e))
		finish_batch(g);
	if (bk_batch_add(&g->builder, &e) == -1)
		return (-1);
	g->last = e.header.entry_id;
	return (1);
}

/* Find an entry in the memtables or the extent cache. Return 1 if it is found,
 * 0 if not, or -1 if memory runs out. */
static int
find_in_memory(struct gather *g, int64_t entry_id, struct copy *copy)
{
	int r = copy_find_unflushed(g->s, g->l, entry_id, copy);
	struct loaded_extent *x;

	if (r != 0 || (x = cache_find(g->s->cache, g->l->id, entry_id)) == NULL)
		return (r);
	copy_of_extent(copy, x, entry_id);
	return (1);
}

int
store_gather(struct store *s, const struct ledger *l, struct copy *first,
    const struct store_range *range, struct bk_buf *out)
{
	struct gather g = {.s = s,
	    .l = l,
	    .max_size = range->max_size,
	    .out = out,
	    .last = -1};
	int64_t end = store_range_end(l, first->entry_id, range), gap = 0;
	int r = add_copy(&g, first);
	struct copy copy;

	while (r == 1 && gap < end - g.last && gap < GAP_MAX) {
		int found = find_in_memory(&g, g.last + 1 + gap, &copy);

		if (found == 0) {
			gap++;
			continue;
		}
		r = found == 1 ? add_copy(&g, &copy) : -1;
		copy_release(&copy);
		gap = 0;
	}
	if (r != -1) {
		finish_batch(&g);
		r = 0;
	}
	bk_batch_builder_fini(&g.builder);
	return (r);
}
