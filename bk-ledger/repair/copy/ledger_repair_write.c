/* ledger_repair_write.c - commits the copies that a repair has made, and reports them. */
#include "bk-ledger/repair/copy/ledger_repair_impl.h"

#include "base/xalloc.h"
#include "bk-ledger/repair/copy/copy_commit.h"

enum bk_status
ledger_repair_commit(struct ledger_repair *r,
    const struct bk_ledger_meta *after)
{
	struct copy_commit k = {.c = r->c,
	    .ledger_id = r->ledger_id,
	    .session = r->session,
	    .before = &r->found->meta,
	    .after = after,
	    .lost = &r->copy.lost,
	    .delays = r->options.check.delays};
	enum bk_status status = copy_commit_run(&k);

	if (k.rejected != NULL)
		ledger_repair_target_failed(r, k.rejected, status);
	return (status);
}

/* A copy to the fragment's own members needs no commit, unless it gave up entries. */
static enum bk_status
commit_fragment(struct ledger_repair *r)
{
	size_t index = ledger_repair_fragment(r)->fragment_index;
	enum bk_status status = BK_OK;
	struct bk_ledger_meta after;

	xcheck(bk_ledger_meta_copy(&after, &r->found->meta));
	for (int i = 0; i < after.ensemble_size; i++)
		if (r->targets[i] != NULL &&
		    bk_ledger_meta_replace(&after, index, i, r->targets[i]) !=
			0)
			status = BK_ENOMEM;
	if (status == BK_OK &&
	    (r->copy.lost.set.n > 0 ||
		!bk_ledger_meta_same_ensembles(&after, &r->found->meta)))
		status = ledger_repair_commit(r, &after);
	bk_ledger_meta_fini(&after);
	return (status);
}

static void
notify_repaired(struct ledger_repair *r)
{
	const struct fragment *f = ledger_repair_fragment(r);
	size_t k;
	int i;

	for (k = 0; r->events->lost != NULL && k < r->copy.lost.set.n; k++)
		r->events->lost(r->arg, bk_runs_at(&r->copy.lost, k).first,
		    bk_runs_at(&r->copy.lost, k).last);
	for (i = 0; i < r->found->quorum.ensemble_size; i++)
		if (r->targets[i] != NULL &&
		    r->events->fragment_repaired != NULL)
			r->events->fragment_repaired(r->arg, f->first, f->last,
			    ledger_repair_member(r, i), r->targets[i]);
}

enum bk_status
ledger_repair_write(struct ledger_repair *r)
{
	enum bk_status status = commit_fragment(r);

	/* If the ledger was deleted or changed, the next check sees its new state. */
	if (status == BK_OK)
		notify_repaired(r);
	else if (status != BK_EVERSION && status != BK_ENOLEDGER)
		r->failure = status;
	r->copied = true;
	return (status == BK_ESESSION ? status : BK_OK);
}
