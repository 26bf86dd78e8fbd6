/* index_parked.c - judges the indexes of a parked ledger, and plans the next one. */
#include "bk-ledger/index/index_parked.h"

#include "base/saturate.h"
#include "base/xalloc.h"
#include "client/ledger/parked.h"

static const struct plan_ledger *
ledger_at(const struct indexer_plan *plan, uint64_t position)
{
	if (plan->open.is_open && plan->open.position == position)
		return (&plan->open);
	for (size_t i = plan->nledgers; i-- > 0;)
		if (plan->ledgers[i].position == position)
			return (&plan->ledgers[i]);
	return (NULL);
}

void
indexer_parked_judge(const struct indexer_plan *plan,
    const struct bk_index_node *node, const struct bk_index_table *table,
    int64_t mark, struct plan_index *index)
{
	const struct plan_ledger *l = ledger_at(plan, node->first.position);
	const struct bk_index_source *indexed =
	    table->nparts > 0 ? &table->parts[0].source : NULL;

	index->parked_bytes = indexed != NULL ?
	    bk_index_source_share(indexed, node->last.entry + 1) :
	    0;
	if (l == NULL || mark != bk_index_parked_mark(plan->epoch) ||
	    (indexed != NULL &&
		!bk_index_source_continues(&l->source, indexed)))
		index->state = INDEXER_USELESS;
	else if (!l->is_open)
		index->state = INDEXER_REPLACED;
}

/* Return whether index `i` is a usable index of the log's open ledger. */
static bool
covers_open_ledger(const struct indexer_plan *plan, size_t i)
{
	return (plan->indexes[i].parked_bytes >= 0 &&
	    plan->indexes[i].state != INDEXER_USELESS &&
	    plan->nodes.node[i].first.position == plan->open.position);
}

static int64_t
estimate_bytes(const struct indexer_plan *plan, struct bk_run entries)
{
	return (bk_index_source_share(&plan->open.source,
	    entries.last - entries.first + 1));
}

/* Move the start of the piece back over the segments that it absorbs. A ledger of the usual
 * size thus has one index, and a larger one is not read again each time that it grows. */
static void
absorb_segments(struct indexer_plan *plan, struct bk_run *piece)
{
	for (size_t i = plan->nodes.n; i-- > 0;) {
		const struct bk_index_node *node = &plan->nodes.node[i];
		int64_t bytes = estimate_bytes(plan,
		    (struct bk_run){node->first.entry, node->last.entry});
		bool outweighs_piece = bytes >= BK_PARKED_LARGE &&
		    bytes / INDEXER_MERGE_RATIO >= estimate_bytes(plan, *piece);
		bool can_merge = plan->indexes[i].is_verified &&
		    bytes < INDEXER_FINAL_BYTES && !outweighs_piece;

		if (!covers_open_ledger(plan, i))
			continue;
		if (node->first.entry < piece->first) {
			if (!can_merge)
				return;
			piece->first = node->first.entry;
		}
		plan->indexes[i].state = INDEXER_REPLACED;
	}
}

/* Move the start of the piece past the kept indexes, and return the bytes that remain. */
static int64_t
skip_indexed(const struct indexer_plan *plan, struct bk_run *piece)
{
	int64_t indexed_bytes = 0;

	for (size_t i = 0; i < plan->nodes.n; i++) {
		if (covers_open_ledger(plan, i) &&
		    plan->indexes[i].state == INDEXER_KEPT &&
		    plan->nodes.node[i].first.entry == piece->first) {
			piece->first = plan->nodes.node[i].last.entry + 1;
			indexed_bytes = plan->indexes[i].parked_bytes;
		}
	}
	return (plan->open.source.length - indexed_bytes);
}

static void
add_piece(struct indexer_plan *plan, struct bk_run piece)
{
	XARRAY_GROW(plan->pieces, plan->npieces);
	absorb_segments(plan, &piece);
	plan->pieces[plan->npieces++] =
	    (struct plan_piece){&plan->open, piece, true};
	bk_add_saturated(&plan->bytes, estimate_bytes(plan, piece));
	plan->has_work = true;
}

void
indexer_parked_plan(struct indexer_plan *plan, bool has_keyring,
    int64_t min_bytes)
{
	const struct plan_ledger *l = &plan->open;
	struct bk_run piece = {0, l->source.last_entry};
	bool is_parked = l->is_open && piece.last != BK_INDEX_UNKNOWN;
	int64_t bytes;

	if (!is_parked)
		return;
	bytes = skip_indexed(plan, &piece);
	if (bytes >= min_bytes && l->is_encrypted && !has_keyring) {
		plan->needs_key = true;
		return;
	}
	if (piece.first > piece.last)
		return;
	if (bytes >= min_bytes) {
		add_piece(plan, piece);
		return;
	}
	plan->waiting_bytes += bytes;
}
