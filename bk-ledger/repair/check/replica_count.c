/* replica_count.c - counts the intact replicas in the result of a check. */
#include "bk-ledger/repair/check/replica_check.h"

#include "client/core/lost.h"

#include <sys/param.h>

struct count {
	int fewest; /* The lowest number of replicas of any entry. */
	/* The first and the last entry that has no replica. */
	struct bk_run unreadable;
};

struct fragment
fragment_of_closed(const struct bk_ledger_meta *m, size_t index,
    struct member_check *members)
{
	const struct bk_fragment *f = &m->fragments[index];
	int64_t last =
	    index + 1 < m->nfragments ? f[1].first_entry - 1 : m->last_entry;

	return ((struct fragment){.fragment_index = index,
	    .first = f->first_entry,
	    .last =
		m->state == BK_LEDGER_CLOSED ? MIN(last, m->last_entry) : last,
	    .closed = true,
	    .members = members});
}

bool
fragment_lacks(const struct bk_quorum *q, const struct fragment *f,
    int position, int64_t entry)
{
	const struct member_check *m = &f->members[position];

	if ((bk_quorum_write_set(q, entry) >> position & 1) == 0)
		return (false);
	return (m->all || bk_runs_contain(&m->missing, entry));
}

/* Include the entries from `first` to `last` in *count. */
static void
count_range(const struct bk_quorum *q, const struct fragment *f, int64_t first,
    int64_t last, struct count *count)
{
	for (int64_t e = MAX(first, f->first); e <= MIN(last, f->last); e++) {
		int n = 0;

		for (int i = 0; i < q->write_quorum; i++)
			n += !fragment_lacks(q, f, bk_quorum_position(q, e, i),
			    e);
		count->fewest = MIN(count->fewest, n);
		if (n == 0) {
			count->unreadable.first =
			    MIN(count->unreadable.first, e);
			count->unreadable.last = MAX(count->unreadable.last, e);
		}
	}
}

static void
count_around(const struct bk_quorum *q, const struct fragment *f, int64_t entry,
    struct count *count)
{
	count_range(q, f, entry - q->ensemble_size, entry + q->ensemble_size,
	    count);
}

/* Entries are assigned to bookies round-robin, so the pattern repeats every
 * ensemble_size entries. It is therefore enough to examine that many entries
 * around both ends of the fragment and of each range of missing entries. */
static struct count
count_fragment(const struct bk_quorum *q, const struct fragment *f)
{
	struct count count = {q->write_quorum, {INT64_MAX, -1}};

	count_around(q, f, f->first, &count);
	count_around(q, f, f->last, &count);
	for (int p = 0; p < q->ensemble_size; p++) {
		const struct bk_runs *r = &f->members[p].missing;

		for (size_t i = 0; i < r->set.n; i++) {
			count_around(q, f, bk_runs_at(r, i).first, &count);
			count_around(q, f, bk_runs_at(r, i).last, &count);
		}
	}
	return (count);
}

uint64_t
fragment_members(const struct check_result *c, const struct fragment *f,
    enum member_fault fault)
{
	uint64_t mask = 0;

	for (int p = 0; p < c->quorum.ensemble_size; p++)
		if (f->members[p].fault == fault)
			mask |= UINT64_C(1) << p;
	return (mask);
}

bool
check_result_has_unknown(const struct check_result *c)
{
	for (size_t i = 0; i < c->nfragments; i++)
		if (fragment_members(c, &c->fragments[i], FAULT_UNRESPONSIVE) !=
		    0)
			return (true);
	return (false);
}

int
fragment_min_replicas(const struct check_result *c, const struct fragment *f)
{
	struct fragment counted = *f;

	if (f->last < f->first)
		counted.last = f->first + c->quorum.ensemble_size - 1;
	return (count_fragment(&c->quorum, &counted).fewest);
}

bool
fragment_find_unreadable(const struct check_result *c, const struct fragment *f,
    struct bk_run *range)
{
	*range = count_fragment(&c->quorum, f).unreadable;
	return (range->first <= range->last);
}

bool
fragment_needs_unknown(const struct bk_client *client,
    const struct check_result *c, const struct fragment *f)
{
	const struct bk_candidates *candidates = &client->candidates;
	char *const *ids = c->meta.fragments[f->fragment_index].bookies;
	struct member_check members[BK_ENSEMBLE_MAX];
	struct fragment sources = *f;
	struct bk_run range;

	for (int p = 0; p < c->quorum.ensemble_size; p++) {
		members[p] = f->members[p];
		if (members[p].fault == FAULT_LOST)
			members[p].all =
			    !candidates->known(candidates->arg, ids[p]);
	}
	sources.members = members;
	return (fragment_members(c, f, FAULT_UNRESPONSIVE) != 0 &&
	    fragment_find_unreadable(c, &sources, &range));
}

/* Return whether too few bookies can show where the ledger ends. Those in limbo
 * cannot, nor those with a fault above `tolerated`. */
static bool
is_end_hidden(const struct check_result *c, const struct fragment *f,
    enum member_fault tolerated)
{
	struct bk_quorum q = bk_recovery_quorum(&c->meta);
	uint64_t reliable = 0;

	for (int p = 0; p < q.ensemble_size; p++)
		if (!f->members[p].in_limbo && f->members[p].fault <= tolerated)
			reliable |= UINT64_C(1) << p;
	return (!f->closed && !bk_quorum_covered(&q, reliable));
}

bool
fragment_end_is_unknown(const struct check_result *c, const struct fragment *f)
{
	return (c->meta.state == BK_LEDGER_IN_RECOVERY &&
	    is_end_hidden(c, f, FAULT_LOST));
}

bool
fragment_end_is_unreachable(const struct check_result *c,
    const struct fragment *f)
{
	return (is_end_hidden(c, f, FAULT_BAD_DIGEST));
}
