/* copy_commit.c - verifies the new members, confirms the lock and writes the metadata. */
#include "bk-ledger/repair/copy/copy_commit.h"

#include "base/xalloc.h"
#include "client/core/lost.h"
#include "client/index/index_stamp.h"
#include "meta/underrep/underrep.h"

#include <assert.h>
#include <errno.h>
#include <string.h>

/* No bookie has this id, so a check sends it no request. */
#define NO_BOOKIE ""

static bool
is_new_member(const struct copy_commit *k, size_t index, int position)
{
	return (position >= k->before->ensemble_size ||
	    strcmp(k->before->fragments[index].bookies[position],
		k->after->fragments[index].bookies[position]) != 0);
}

static enum bk_status
record_lost(const struct copy_commit *k, struct bk_ledger_meta *m)
{
	if (k->lost == NULL || k->lost->set.n == 0 ||
	    bk_lost_write(m, k->lost) == 0)
		return (BK_OK);
	return (errno == E2BIG ? BK_ETOOBIG : BK_ENOMEM);
}

/* Initialize *m as a closed ledger that has only the new members. */
static enum bk_status
describe_new_copies(const struct copy_commit *k, struct bk_ledger_meta *m)
{
	xcheck(bk_ledger_meta_copy(m, k->after));
	if (m->state != BK_LEDGER_CLOSED)
		m->last_entry = m->fragments[m->nfragments - 1].first_entry - 1;
	m->state = BK_LEDGER_CLOSED;
	for (size_t i = 0; i < m->nfragments; i++)
		for (int p = 0; p < m->ensemble_size; p++)
			if (!is_new_member(k, i, p) &&
			    bk_ledger_meta_replace(m, i, p, NO_BOOKIE) != 0)
				return (BK_ENOMEM);
	return (record_lost(k, m));
}

static enum bk_status
judge_fragment(struct copy_commit *k, const struct fragment *f)
{
	for (int p = 0; p < k->after->ensemble_size; p++) {
		if (f->members[p].fault <= FAULT_LIMBO ||
		    !is_new_member(k, f->fragment_index, p))
			continue;
		k->rejected = k->after->fragments[f->fragment_index].bookies[p];
		return (f->members[p].all ? BK_EUNREACHABLE : BK_EIO);
	}
	return (BK_OK);
}

static enum bk_status
verify(struct copy_commit *k)
{
	struct bk_ledger_meta m;
	const struct replica_check_options options = {.exhaustive = true,
	    .delays = k->delays,
	    .proposed = &m};
	struct check_result *found = NULL;
	enum bk_status status = describe_new_copies(k, &m);

	if (status == BK_OK)
		status =
		    replica_check_run(k->c, k->ledger_id, &options, &found);
	for (size_t i = 0; status == BK_OK && i < found->nfragments; i++)
		status = judge_fragment(k, &found->fragments[i]);
	check_result_free(found);
	bk_ledger_meta_fini(&m);
	return (status);
}

static bool
same_fragment(const struct bk_ledger_meta *a, const struct bk_ledger_meta *b,
    size_t index)
{
	if (index >= a->nfragments || a->ensemble_size != b->ensemble_size ||
	    a->fragments[index].first_entry != b->fragments[index].first_entry)
		return (false);
	for (int p = 0; p < a->ensemble_size; p++)
		if (strcmp(a->fragments[index].bookies[p],
			b->fragments[index].bookies[p]) != 0)
			return (false);
	return (true);
}

/* Return whether `m` agrees with `expected` in all fragments that get a new member. */
static bool
agrees(const struct copy_commit *k, const struct bk_ledger_meta *m,
    const struct bk_ledger_meta *expected)
{
	for (size_t i = 0; i < expected->nfragments; i++)
		if (!same_fragment(k->before, k->after, i) &&
		    !same_fragment(m, expected, i))
			return (false);
	return (k->before->state != BK_LEDGER_CLOSED ||
	    m->nfragments == expected->nfragments);
}

static bool
has_recorded_lost(const struct copy_commit *k, const struct bk_ledger_meta *m)
{
	struct bk_runs known = {0};
	bool has_all = true;

	xcheck(bk_lost_read(m, &known));
	for (size_t i = 0; has_all && k->lost != NULL && i < k->lost->set.n;
	     i++)
		has_all = bk_runs_cover(&known, bk_runs_at(k->lost, i).first,
		    bk_runs_at(k->lost, i).last);
	bk_runs_fini(&known);
	return (has_all);
}

/* Exchange the affected ensembles of `m` for those of a copy of k->after. */
static void
apply_new_members(const struct copy_commit *k, struct bk_ledger_meta *m)
{
	struct bk_ledger_meta copy;

	xcheck(bk_ledger_meta_copy(&copy, k->after));
	for (size_t i = 0; i < copy.nfragments; i++) {
		char **ensemble = copy.fragments[i].bookies;

		if (same_fragment(k->before, k->after, i))
			continue;
		copy.fragments[i].bookies = m->fragments[i].bookies;
		m->fragments[i].bookies = ensemble;
	}
	copy.ensemble_size = m->ensemble_size;
	m->ensemble_size = k->after->ensemble_size;
	m->write_quorum = k->after->write_quorum;
	bk_ledger_meta_fini(&copy);
}

static enum bk_update
update_metadata(void *arg, struct bk_ledger_meta *m, enum bk_status *status)
{
	const struct copy_commit *k = arg;

	if (agrees(k, m, k->after) && has_recorded_lost(k, m))
		return (BK_UPDATE_DONE);
	if (bk_meta_session(k->c->tree->meta) != k->session)
		*status = BK_ESESSION;
	else if (m->ensemble_size != k->before->ensemble_size ||
	    !agrees(k, m, k->before))
		*status = BK_EVERSION;
	else {
		apply_new_members(k, m);
		*status = record_lost(k, m);
	}
	return (*status == BK_OK ? BK_UPDATE_WRITE : BK_UPDATE_STOP);
}

enum bk_status
copy_commit_run(struct copy_commit *k)
{
	bool loses_entries = k->lost != NULL && k->lost->set.n > 0;
	struct bk_ledger_meta m;
	enum bk_status status;

	/* A repair changes neither the ledger's end nor how its entries were confirmed. */
	assert(k->after->last_entry == k->before->last_entry &&
	    k->after->ack_quorum == k->before->ack_quorum);
	k->rejected = NULL;
	k->version = -1;
	if ((status = verify(k)) != BK_OK)
		return (status);
	status = bk_underrep_check_lock(k->c->tree, k->ledger_id);
	if (status == BK_EHELD || status == BK_ENONODE)
		return (BK_ESESSION);
	if (status == BK_OK && loses_entries)
		status = bk_index_void_stamps(k->c->tree);
	if (status != BK_OK)
		return (status);
	bk_ledger_meta_init(&m);
	status = bk_ledger_update(k->c->tree, k->ledger_id, update_metadata, k,
	    &m, &k->version);
	if (loses_entries)
		(void)bk_index_void_stamps(k->c->tree);
	bk_ledger_meta_fini(&m);
	return (status);
}
