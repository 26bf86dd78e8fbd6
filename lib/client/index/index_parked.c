/* index_parked.c - judges the indexes of a parked ledger, and plans the next one. */
#include "client/index/index_parked.h"

#include "base/array.h"
#include "client/ledger/parked.h"

static const struct bk_plan_ledger *
ledger_at(const struct bk_index_plan *plan, uint64_t position)
{
	if (plan->open.is_open && plan->open.position == position)
		return (&plan->open);
	for (size_t i = plan->nledgers; i-- > 0;)
		if (plan->ledgers[i].position == position)
			return (&plan->ledgers[i]);
	return (NULL);
}

void
bk_index_parked_judge(const struct bk_index_plan *plan,
    const struct bk_index_node *node, const struct bk_index_table *table,
    int64_t mark, struct bk_plan_index *index)
{
	const struct bk_plan_ledger *l = ledger_at(plan, node->first.position);
	const struct bk_index_source *then =
	    table->nparts > 0 ? &table->parts[0].source : NULL;

	index->parked_bytes = then != NULL ?
	    bk_index_source_share(then, node->last.entry + 1) :
	    0;
	if (l == NULL || mark != bk_index_parked_mark(plan->epoch) ||
	    (then != NULL && !bk_index_source_continues(&l->source, then)))
		index->state = BK_INDEX_USELESS;
	else if (!l->is_open)
		index->state = BK_INDEX_REPLACED;
}

static bool
is_in_use(const struct bk_index_plan *plan, size_t i)
{
	return (plan->indexes[i].parked_bytes >= 0 &&
	    plan->indexes[i].state != BK_INDEX_USELESS &&
	    plan->nodes.node[i].first.position == plan->open.position);
}

/* Move the start of the piece back over the segments that it absorbs. A ledger of the usual
 * size thus has one index, and a larger one is not read again whenever it has grown. */
static void
absorb_segments(struct bk_index_plan *plan, struct bk_run *piece)
{
	const struct bk_index_source *source = &plan->open.source;

	for (size_t i = plan->nodes.n; i-- > 0;) {
		const struct bk_index_node *node = &plan->nodes.node[i];
		int64_t own = bk_index_source_share(source,
		    node->last.entry - node->first.entry + 1);
		int64_t run = bk_index_source_share(source,
		    piece->last - piece->first + 1);
		bool is_too_large = own >= BK_INDEX_FINAL_BYTES ||
		    (own >= BK_PARKED_LARGE &&
			own / BK_INDEX_MERGE_RATIO >= run);

		if (!is_in_use(plan, i))
			continue;
		if (node->first.entry < piece->first) {
			if (is_too_large || !plan->indexes[i].is_verified)
				return;
			piece->first = node->first.entry;
		}
		plan->indexes[i].state = BK_INDEX_REPLACED;
	}
}

enum bk_status
bk_index_parked_plan(struct bk_index_plan *plan, bool has_keyring,
    int64_t min_bytes)
{
	const struct bk_plan_ledger *l = &plan->open;
	struct bk_run piece = {0, l->source.last_entry};
	int64_t bytes = l->source.length;

	if (!l->is_open || piece.last == BK_INDEX_UNKNOWN)
		return (BK_OK);
	for (size_t i = 0; i < plan->nodes.n; i++) {
		if (is_in_use(plan, i) &&
		    plan->indexes[i].state == BK_INDEX_KEPT &&
		    plan->nodes.node[i].first.entry == piece.first) {
			piece.first = plan->nodes.node[i].last.entry + 1;
			bytes =
			    l->source.length - plan->indexes[i].parked_bytes;
		}
	}
	if (bytes >= min_bytes && l->is_encrypted && !has_keyring) {
		plan->needs_key = true;
	} else if (piece.first <= piece.last && bytes < min_bytes) {
		plan->waiting_bytes += bytes;
	} else if (piece.first <= piece.last) {
		if (BK_ARRAY_GROW(plan->pieces, plan->npieces) != 0)
			return (BK_ENOMEM);
		absorb_segments(plan, &piece);
		plan->pieces[plan->npieces++] =
		    (struct bk_plan_piece){l, piece, true};
		plan->bytes += bk_index_source_share(&l->source,
		    piece.last - piece.first + 1);
		plan->has_work = true;
	}
	return (BK_OK);
}
