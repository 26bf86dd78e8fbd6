/*
 * replica_check_gap.c - finds the end of a long gap in the entries of a bookie
 * that returns no entry list.
 *
 * After GAP_MIN absent entries in a row, the check probes at doubling distances
 * until it finds an entry, and then bisects. The number of reads thus grows only
 * with the logarithm of the gap's length.
 *
 * An entry between two absent probes counts as missing even if the bookie has
 * it, which merely makes a repair copy it again. No entry is skipped unless
 * another bookie has it, so that no entry is wrongly reported as unreadable.
 * Without such a bookie, and in a deep check, held_entries.h ends a very long gap.
 */
#include "bk-ledger/repair/check/replica_check_impl.h"

#include <assert.h>
#include <sys/param.h>

#define GAP_MIN 32

static bool
is_absent(enum bk_status status)
{
	return (bk_status_is_absent(status) || status == BK_EUNKNOWNSTATE);
}

/* Return whether every write set of the fragment includes a bookie in which the
 * check has found no fault. */
static bool
has_intact_replicas(const struct replica_check *k, const struct fragment *f)
{
	const struct bk_quorum *q = &k->result->quorum;
	uint64_t intact = 0;

	for (int p = 0; p < q->ensemble_size; p++) {
		const struct replica_check_bookie *b =
		    replica_check_bookie_at(k, f->fragment_index, p);

		if (f->members[p].fault == FAULT_NONE && !b->in_limbo &&
		    !b->unresponsive)
			intact |= UINT64_C(1) << p;
	}
	for (int i = 0; i < q->ensemble_size; i++)
		if ((bk_quorum_write_set(q, i) & intact) == 0)
			return (false);
	return (true);
}

static void
skip_long_gap(struct replica_check_bookie *b, int64_t entry)
{
	struct replica_check *k = b->check;
	size_t index = bk_ledger_meta_find_fragment(&k->result->meta, entry);
	struct bk_run rest = {entry + 1, k->result->fragments[index].last};
	enum bk_status status =
	    held_entries_next(&b->held, b->gap.length, rest, &b->next);

	if (status != BK_OK)
		k->failure = status;
	replica_check_record_gap(k, index, replica_check_position(b, index),
	    rest.first, b->next - 1);
	b->gap.length += b->next - rest.first;
}

void
replica_check_gap_note(struct replica_check_bookie *b, int64_t entry,
    enum bk_status status)
{
	const struct replica_check *k = b->check;
	struct replica_check_gap *g = &b->gap;
	const struct fragment *f;

	g->misses = is_absent(status) ? g->misses + 1 : 0;
	g->length = is_absent(status) || status == BK_EIO ? g->length + 1 : 0;
	if (g->length >= HELD_GAP_LONG) {
		skip_long_gap(b, entry);
		g->misses = 0;
	}
	if (g->misses < GAP_MIN)
		return;
	*g = (struct replica_check_gap){.length = g->length,
	    .fragment_index =
		bk_ledger_meta_find_fragment(&k->result->meta, entry),
	    .step = GAP_MIN};
	f = &k->result->fragments[g->fragment_index];
	g->end = f->last + 1;
	g->searching = !k->options.deep && has_intact_replicas(k, f);
}

/* Return the entry to probe next, or -1 if the gap's end has been found. */
static int64_t
next_probe(const struct replica_check_bookie *b, int position)
{
	const struct bk_quorum *q = &b->check->result->quorum;
	const struct replica_check_gap *g = &b->gap;
	int64_t target = b->next + MIN(g->step, (g->end - b->next) / 2);
	int64_t entry = bk_quorum_first_on(q, position, target, g->end - 1);

	return (entry >= 0 ?
		entry :
		bk_quorum_last_on(q, position, b->next, g->end - 1));
}

bool
replica_check_gap_search(struct replica_check_bookie *b)
{
	struct replica_check_gap *g = &b->gap;
	int position = replica_check_position(b, g->fragment_index);
	const struct bk_scan_result *r;
	int64_t entry;

	assert(g->searching && position >= 0);
	while ((entry = next_probe(b, position)) >= 0) {
		if ((r = bk_scan_get(b->scan, entry)) == NULL)
			return (false);
		if (is_absent(r->status)) {
			replica_check_record_gap(b->check, g->fragment_index,
			    position, b->next, entry);
			b->next = entry + 1;
			g->step = MIN(g->step, INT64_MAX / 2) * 2;
		} else {
			g->end = entry;
		}
		/* The caller's own reads handle a bookie that has failed. */
		if (r->status == BK_ETIMEOUT || r->status == BK_EUNREACHABLE)
			break;
	}
	g->searching = false;
	return (true);
}
