/* quorum.c - quorum arithmetic and random choice of an ensemble. */
#include "quorum/quorum.h"

#include <assert.h>
#include <string.h>

#define ENSEMBLE_MAX 64

bool
bk_quorum_valid(const struct bk_quorum *q)
{
	return (q->ack_quorum >= 1 && q->write_quorum >= q->ack_quorum &&
	    q->ensemble_size >= q->write_quorum &&
	    q->ensemble_size <= ENSEMBLE_MAX);
}

int
bk_quorum_position(const struct bk_quorum *q, int64_t entry_id, int i)
{
	assert(i >= 0 && i < q->write_quorum);
	return ((int)((entry_id % q->ensemble_size + i) % q->ensemble_size));
}

uint64_t
bk_quorum_write_set(const struct bk_quorum *q, int64_t entry_id)
{
	uint64_t set = 0;
	int i;

	for (i = 0; i < q->write_quorum; i++)
		set |= UINT64_C(1) << bk_quorum_position(q, entry_id, i);
	return (set);
}

bool
bk_quorum_acked(const struct bk_quorum *q, uint64_t positions)
{
	return (__builtin_popcountll(positions) >= q->ack_quorum);
}

bool
bk_quorum_covered(const struct bk_quorum *q, uint64_t known)
{
	int i;

	assert(bk_quorum_valid(q));
	/* Write sets repeat every ensemble_size entries, so checking that many
	 * entries covers them all. */
	for (i = 0; i < q->ensemble_size; i++) {
		uint64_t silent = bk_quorum_write_set(q, i) & ~known;

		if (__builtin_popcountll(silent) >= q->ack_quorum)
			return (false);
	}
	return (true);
}

enum bk_verdict
bk_quorum_verdict(const struct bk_quorum *q, int positive, int negative,
    int responded)
{
	assert(bk_quorum_valid(q));
	assert(
	    positive + negative <= responded && responded <= q->write_quorum);
	if (positive > 0)
		return (BK_VERDICT_PRESENT);
	if (negative >= q->write_quorum - q->ack_quorum + 1)
		return (BK_VERDICT_ABSENT);
	if (responded >= q->write_quorum)
		return (BK_VERDICT_UNDECIDED);
	return (BK_VERDICT_PENDING);
}

static bool
on_position(const struct bk_quorum *q, int64_t entry_id, int position)
{
	return ((bk_quorum_write_set(q, entry_id) >> position & 1) != 0);
}

int64_t
bk_quorum_first_on(const struct bk_quorum *q, int position, int64_t from,
    int64_t to)
{
	int64_t e;

	/* Write sets repeat every ensemble_size entries, so there is no need to
	 * search further than that. */
	for (e = from; e <= to && e - from < q->ensemble_size; e++)
		if (on_position(q, e, position))
			return (e);
	return (-1);
}

int64_t
bk_quorum_last_on(const struct bk_quorum *q, int position, int64_t from,
    int64_t to)
{
	int64_t e;

	for (e = to; e >= from && to - e < q->ensemble_size; e--)
		if (on_position(q, e, position))
			return (e);
	return (-1);
}

static bool
is_listed(const char *id, const char *const *list, size_t n)
{
	size_t i;

	for (i = 0; i < n; i++)
		if (list[i] != NULL && strcmp(id, list[i]) == 0)
			return (true);
	return (false);
}

size_t
bk_ensemble_choose(const char *const *candidates, size_t count,
    const char *const *exclude, size_t nexclude, size_t n,
    uint64_t (*random)(void *arg, uint64_t bound), void *arg, size_t *out)
{
	size_t i, seen = 0;

	/* Use reservoir sampling, which needs no copy of the candidate list.
	 * Each chosen bookie goes into a random slot, so the order of the
	 * result is random too. */
	for (i = 0; i < count; i++) {
		size_t slot;

		if (is_listed(candidates[i], exclude, nexclude))
			continue;
		slot = (size_t)random(arg, seen + 1);
		if (seen < n) {
			out[seen] = out[slot];
			out[slot] = i;
		} else if (slot < n) {
			out[slot] = i;
		}
		seen++;
	}
	return (seen < n ? seen : n);
}
