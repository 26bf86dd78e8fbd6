/*
 * fragment_copy_gap.c - skips a long run of entries that no bookie holds, so that the
 * effort of a copy depends on the stored entries, and not on the fragment's range of ids.
 */
#include "bk-ledger/repair/copy/fragment_copy_impl.h"

#include "base/xalloc.h"

#include <sys/param.h>

/* Shorten *rest so that it ends before the next entry that the bookie may hold. */
static enum bk_status
end_before_held(const struct fragment_copy *p, struct held_entries *h,
    struct bk_run *rest)
{
	enum bk_status status;
	int64_t next;

	if (rest->last < rest->first)
		return (BK_OK);
	status = held_entries_next(h, p->gap, *rest, &next);
	rest->last = next - 1;
	return (status);
}

/* Return the entries after p->next, up to the first that is already recorded as lost. */
static struct bk_run
rest_of_fragment(const struct fragment_copy *p)
{
	int64_t lost = bk_runs_next(&p->config.checked->lost, p->next);
	int64_t last = p->config.fragment->last;

	return ((struct bk_run){p->next + 1,
	    lost >= 0 ? MIN(lost - 1, last) : last});
}

void
copy_skip_gap(struct fragment_copy *p)
{
	enum bk_status status = BK_OK;
	struct bk_run rest = rest_of_fragment(p);

	if (p->failure != BK_OK || ++p->gap < HELD_GAP_SHORT)
		return;
	for (int i = 0; status == BK_OK && i < p->quorum->ensemble_size; i++)
		status = end_before_held(p, &p->sources[i].held, &rest);
	for (size_t i = 0; status == BK_OK && i < p->search.ncopies; i++)
		if (copy_is_other_source(p, &p->search.copies[i]))
			status = end_before_held(p, &p->search.copies[i].held,
			    &rest);
	if (status == BK_OK && p->config.lose)
		xcheck(bk_runs_add(&p->result->lost, rest.first, rest.last));
	if (status != BK_OK) {
		copy_fail(p, status);
		return;
	}
	p->gap += rest.last - p->next;
	p->next = rest.last;
}
