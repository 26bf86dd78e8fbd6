/*
 * ledger_repair_write.c - records a repaired fragment in the ledger metadata.
 *
 * The fragment is looked up by its first entry id. A bookie is replaced only if
 * it is still in the ensemble, so a concurrent change by another process is
 * preserved. The same update records any entries that are permanently lost.
 */
#include "bk-ledger/repair/copy/ledger_repair_impl.h"

#include "client/core/lost.h"

#include <errno.h>
#include <string.h>

static struct bk_fragment *
find_segment(struct bk_ledger_meta *m, int64_t key, size_t *index)
{
	for (*index = 0; *index < m->nfragments; (*index)++)
		if (m->fragments[*index].first_entry == key)
			return (&m->fragments[*index]);
	return (NULL);
}

/* Put the replacement bookies into the fragment's ensemble in `m`. Set *changed
 * if any position changes. */
static enum bk_status
apply_targets(const struct ledger_repair *r, struct bk_ledger_meta *m,
    bool *changed)
{
	size_t index;
	const struct bk_fragment *s =
	    find_segment(m, ledger_repair_fragment(r)->key, &index);
	int i;

	if (s == NULL || m->ensemble_size != r->found->quorum.ensemble_size)
		return (BK_EBADMETA);
	for (i = 0; i < m->ensemble_size; i++) {
		const char *was = ledger_repair_member(r, i);
		const char *is = r->targets[i];

		if (is == NULL || strcmp(was, is) == 0 ||
		    strcmp(s->bookies[i], was) != 0)
			continue;
		if (bk_fragment_has_bookie(m, s, is))
			return (BK_EVERSION);
		if (bk_ledger_meta_replace(m, index, i, is) != 0)
			return (BK_ENOMEM);
		*changed = true;
	}
	return (BK_OK);
}

static enum bk_status
apply_lost(const struct ledger_repair *r, struct bk_ledger_meta *m,
    bool *changed)
{
	struct bk_runs known = {NULL, 0, 0};
	enum bk_status status = BK_OK;
	size_t i;

	if (bk_lost_read(m, &known) != 0)
		status = BK_ENOMEM;
	for (i = 0; i < r->copy.lost.n && status == BK_OK; i++)
		if (!bk_runs_cover(&known, r->copy.lost.run[i].first,
			r->copy.lost.run[i].last))
			*changed = true;
	bk_runs_fini(&known);
	if (status == BK_OK && *changed && r->copy.lost.n > 0 &&
	    bk_lost_write(m, &r->copy.lost) != 0)
		status = errno == E2BIG ? BK_ETOOBIG : BK_ENOMEM;
	return (status);
}

static enum bk_update
update_metadata(void *arg, struct bk_ledger_meta *m, enum bk_status *status)
{
	const struct ledger_repair *r = arg;
	bool changed = false;

	if ((*status = apply_targets(r, m, &changed)) != BK_OK ||
	    (*status = apply_lost(r, m, &changed)) != BK_OK)
		return (BK_UPDATE_STOP);
	if (!changed)
		return (BK_UPDATE_DONE);
	/* The update is retried in a new session. A replacement may then have freed its
	 * copy, which no lock protected. */
	if (bk_meta_session(r->c->tree->meta) == r->session)
		return (BK_UPDATE_WRITE);
	*status = BK_ESESSION;
	return (BK_UPDATE_STOP);
}

static void
notify_repaired(struct ledger_repair *r)
{
	const struct fragment *f = ledger_repair_fragment(r);
	size_t k;
	int i;

	for (k = 0; r->events->lost != NULL && k < r->copy.lost.n; k++)
		r->events->lost(r->arg, r->copy.lost.run[k].first,
		    r->copy.lost.run[k].last);
	for (i = 0; i < r->found->quorum.ensemble_size; i++)
		if (r->targets[i] != NULL &&
		    r->events->fragment_repaired != NULL)
			r->events->fragment_repaired(r->arg, f->first, f->last,
			    ledger_repair_member(r, i), r->targets[i]);
}

void
ledger_repair_write(struct ledger_repair *r)
{
	struct bk_ledger_meta m;
	enum bk_status status;
	int32_t version = -1;

	bk_ledger_meta_init(&m);
	status = bk_ledger_update(r->c->tree, r->ledger_id, update_metadata, r,
	    &m, &version);
	bk_ledger_meta_fini(&m);
	/* Two errors do not fail the repair: the ledger was deleted, or another
	 * process added one of the replacement bookies to the ensemble
	 * (BK_EVERSION). The next check of the ledger sees the new state. */
	if (status == BK_OK)
		notify_repaired(r);
	else if (status != BK_EVERSION && status != BK_ENOLEDGER)
		r->failure = status;
	r->copied = true;
}
