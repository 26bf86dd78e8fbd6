/*
 * damage_review.c - decides which entries of a damaged extent the cluster still needs.
 *
 * Only closed ledgers are reviewed. An entry is not needed if it was given up, or lies after
 * the ledger's end. An entry of a fragment that does not list this bookie is a surplus copy, and
 * is needed unless the ledger's other bookies are registered and the ledger is not
 * under-replicated, as in surplus.c.
 *
 * A log whose index is incomplete may hold entries of any ledger. Finding that damage put all
 * ledgers in limbo, so the log is needed until they have all been verified. That covers only
 * the ledgers in the metadata store, so the log is also needed while the store may lack some.
 */
#include "bk-bookied/cluster/collection/damage_review.h"

#include "base/xalloc.h"
#include "bk-bookied/cluster/collection/surplus.h"
#include "bk-bookied/store/store.h"
#include "client/core/lost.h"
#include "meta/ledger/tree.h"
#include "meta/underrep/underrep.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

struct review {
	const struct history_config *config;
	struct history *history;
	/* The ledger that was read last. */
	int64_t id;
	struct bk_ledger_meta meta;
	struct bk_runs lost;
	bool has_end; /* It is closed, and its last entry is certain. */
	/* The other bookies can be relied on for their fragments. */
	bool trusts_others;
};

/* Return `status` if it is an outage or a cancellation, and otherwise BK_OK. Other errors
 * only make the ledger's entries count as needed. */
static enum bk_status
only_outage(enum bk_status status)
{
	bool ends_review = bk_response_lost(status) || status == BK_ECANCELED;

	return (ends_review ? status : BK_OK);
}

static enum bk_status
read_ledger(struct review *r, int64_t id)
{
	const struct bk_tree *tree = r->config->tree;
	struct bk_mark mark;
	enum bk_status status;

	bk_ledger_meta_fini(&r->meta);
	bk_runs_fini(&r->lost);
	r->id = id;
	status = bk_ledger_read(tree, id, BK_NO_WATCH, &r->meta, NULL);
	r->has_end = status == BK_OK && r->meta.state == BK_LEDGER_CLOSED &&
	    !bk_lost_is_suspected(&r->meta);
	r->trusts_others = false;
	if (!r->has_end)
		return (only_outage(status));
	xcheck(bk_lost_read(&r->meta, &r->lost));
	status = bk_underrep_read(tree, id, &mark);
	bk_mark_fini(&mark);
	if (status == BK_ENONODE && !history_is_suspect(r->history, id)) {
		status = surplus_check_members(tree, &r->meta);
		r->trusts_others = status == BK_OK;
	}
	return (only_outage(status));
}

/* Add the entries of `x` that are needed from this bookie for fragment `index`. */
static void
add_needed(const struct review *r, size_t index, const struct store_damaged *x,
    struct bk_runs *needed)
{
	const struct bk_ledger_meta *m = &r->meta;
	const struct bk_fragment *f = &m->fragments[index];
	const char *self = r->config->bookie_id;
	struct bk_quorum q = {m->ensemble_size, m->write_quorum, m->ack_quorum};
	bool needs_all =
	    !r->trusts_others && !bk_fragment_has_bookie(m, f, self);
	int64_t last = MIN(x->last, m->last_entry);

	if (index + 1 < m->nfragments)
		last = MIN(last, f[1].first_entry - 1);
	for (int i = 0; i < m->ensemble_size; i++) {
		if (!needs_all && strcmp(f->bookies[i], self) != 0)
			continue;
		for (int64_t e = MAX(x->first, f->first_entry);
		     (e = bk_quorum_first_on(&q, i, e, last)) >= 0; e++)
			if (!bk_runs_contain(&r->lost, e))
				xcheck(bk_runs_add(needed, e, e));
	}
}

static enum bk_status
review_extent(struct review *r, const struct store_damaged *x,
    const bool *is_outdated)
{
	struct store *store = r->config->store;
	enum bk_status status =
	    x->ledger_id == r->id ? BK_OK : read_ledger(r, x->ledger_id);
	struct bk_runs needed = {0};
	struct store_ledger l;

	store_ledger(store, x->ledger_id, &l);
	if (l.known && !r->has_end)
		xcheck(bk_runs_add(&needed, x->first, x->last));
	for (size_t i = 0; r->has_end && i < r->meta.nfragments; i++)
		add_needed(r, i, x, &needed);
	if (status == BK_OK && !*is_outdated)
		store_set_needed(store, x, &needed);
	bk_runs_fini(&needed);
	return (status);
}

/* Release the preserved logs unless a ledger in limbo needs this bookie. A ledger whose
 * surplus copy was freed stays in limbo, but needs nothing from it. */
static enum bk_status
review_preserved(struct review *r, const bool *is_outdated)
{
	const struct history_config *c = r->config;
	enum bk_status status = BK_OK;
	bool is_needed;
	int64_t *ids;
	size_t n;

	store_limbo_list(c->store, &ids, &n, &is_needed);
	for (size_t i = 0; !is_needed && i < n; i++) {
		status = read_ledger(r, ids[i]);
		is_needed = status != BK_OK || !r->trusts_others ||
		    bk_ledger_meta_needs_bookie(&r->meta, c->bookie_id);
	}
	free(ids);
	if (!is_needed && !*is_outdated && !history_has_suspects(r->history))
		store_release_preserved(c->store);
	return (status);
}

enum bk_status
damage_review(const struct history_config *c, struct history *h,
    const bool *is_outdated)
{
	struct review r = {.config = c, .history = h, .id = -1};
	enum bk_status status = BK_OK;
	struct store_damaged *extents;
	size_t n;

	store_list_damaged(c->store, &extents, &n);
	for (size_t i = 0; status == BK_OK && i < n; i++)
		status = review_extent(&r, &extents[i], is_outdated);
	if (status == BK_OK && store_has_preserved(c->store))
		status = review_preserved(&r, is_outdated);
	free(extents);
	bk_ledger_meta_fini(&r.meta);
	bk_runs_fini(&r.lost);
	return (status);
}
