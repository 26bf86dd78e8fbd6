/*
 * writer_change.c - replaces the failed bookies of a writer's ensemble.
 *
 * The writer chooses spares, stores the new ensemble by compare-and-set and
 * passes it to the add pipeline. One change runs at a time, and another follows
 * if more bookies failed meanwhile.
 *
 * While the compare-and-set is pending or its outcome is unknown, only the
 * bookies that are in both the old and the new ensemble count towards an ack
 * quorum. An entry acknowledged that way is safe whichever ensemble ends up
 * stored, so writing does not stall. The new fragment starts just after the
 * entry that was the last add confirmed (LAC) when the change began. The LAC
 * may advance meanwhile, so the fragment may start earlier than necessary, but
 * never too late.
 *
 * If there is no spare, the writer warns once and continues without the bookie.
 * If there is no ack quorum either, it waits for a spare or for the bookie to
 * return, and gives up after bk_client_outage_timeout() (writer_close.c).
 */
#include "client/ledger/writer/writer_change.h"

#include "client/core/placement.h"
#include "client/ledger/writer/writer_impl.h"
#include "meta/ledger/tree.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define RETRY_TICKS ((uint32_t)(BK_SECOND / BK_PIPELINE_TICK))

static void start_change(struct bk_writer *w);

static void
clear_spares(struct bk_writer *w)
{
	int i;

	for (i = 0; i < w->meta.ensemble_size; i++) {
		free(w->change.lost[i]);
		free(w->change.spare[i]);
		w->change.lost[i] = NULL;
		w->change.spare[i] = NULL;
	}
}

void
bk_change_fini(struct bk_writer *w)
{
	if (w->change.lost != NULL && w->change.spare != NULL)
		clear_spares(w);
	free(w->change.lost);
	free(w->change.spare);
}

/* Fill `list` with the last ensemble in `m`, substituting the chosen spares for
 * the failed bookies. Return false if `m` no longer lists any of the failed
 * bookies. That happens if another client replaced them, or if an earlier
 * update succeeded but its response was lost. */
static bool
substitute(const struct bk_writer *w, const struct bk_ledger_meta *m,
    const char **list)
{
	const struct bk_fragment *last = &m->fragments[m->nfragments - 1];
	bool any = false;
	int i;

	for (i = 0; i < m->ensemble_size; i++) {
		const char *spare = w->change.spare[i];

		list[i] = last->bookies[i];
		if (spare == NULL ||
		    strcmp(last->bookies[i], w->change.lost[i]) != 0 ||
		    bk_fragment_has_bookie(m, last, spare))
			continue;
		list[i] = spare;
		any = true;
	}
	return (any);
}

/* Apply the ensemble change to the current metadata. */
static enum bk_update
apply_change(void *arg, struct bk_ledger_meta *m, enum bk_status *status)
{
	const struct bk_writer *w = arg;
	const char *list[BK_ENSEMBLE_MAX];

	*status = BK_ECANCELED;
	if (w->status != BK_OK)
		return (BK_UPDATE_STOP);
	if ((*status = bk_writer_check_owned(w, m)) != BK_OK)
		return (BK_UPDATE_STOP);
	if (!substitute(w, m, list))
		return (BK_UPDATE_DONE);
	m->ctoken = 0;
	*status = bk_placement_set_ensemble(m, w->change.first, list);
	return (*status == BK_OK ? BK_UPDATE_WRITE : BK_UPDATE_STOP);
}

static void
report(struct bk_writer *w)
{
	int i;

	if (w->events.replaced == NULL)
		return;
	for (i = 0; i < w->meta.ensemble_size; i++)
		if (w->change.spare[i] != NULL)
			w->events.replaced(w->arg, w->change.lost[i],
			    w->pipeline.members[i].why, w->change.spare[i],
			    w->change.first);
}

static void
end_change(struct bk_writer *w, enum bk_status status,
    const struct bk_ledger_meta *m, int32_t version)
{
	assert(w->change.running);
	w->change.running = false;
	if (w->status != BK_OK)
		return;
	if (status == BK_OK) {
		w->change.unknown = false;
		report(w);
		clear_spares(w);
		bk_writer_adopt_meta(w, m, version);
		if (w->status == BK_OK)
			start_change(w);
		bk_writer_close_step(w);
	} else if (bk_response_lost(status) || status == BK_ENOTENOUGH ||
	    bk_writer_outlasts(w->c, status)) {
		w->change.unknown = true;
		w->change.again = w->pipeline.tick + RETRY_TICKS;
		bk_writer_close_step(w);
	} else {
		bk_writer_fail(w, status);
	}
}

static void
run_change(void *arg)
{
	struct bk_writer *w = arg;
	struct bk_ledger_meta m;
	int32_t version;
	enum bk_status status =
	    bk_writer_update(w, apply_change, NULL, &m, &version);

	if (!bk_fiber_cancelled())
		end_change(w, status, &m, version);
	bk_ledger_meta_fini(&m);
}

/* Start storing the ensemble change in the ledger metadata. */
static void
store_change(struct bk_writer *w)
{
	assert(!w->change.running && w->change.first <= w->pipeline.head);
	w->change.running = true;
	if (bk_fiber_start(w->c->env, &w->change.fiber, run_change, w) != BK_OK)
		bk_writer_fail(w, BK_ENOMEM);
}

/* Choose a spare bookie for each failed one. Return a bit mask of the ensemble
 * positions that got a spare. */
static uint64_t
choose_spares(struct bk_writer *w)
{
	const char *ids[BK_ENSEMBLE_MAX];
	uint64_t chosen = bk_pipeline_choose_spares(&w->pipeline, ids);

	for (int i = 0; i < w->meta.ensemble_size; i++) {
		if ((chosen >> i & 1) == 0)
			continue;
		w->change.lost[i] = strdup(w->pipeline.members[i].id);
		w->change.spare[i] = strdup(ids[i]);
		if (w->change.lost[i] == NULL || w->change.spare[i] == NULL) {
			bk_writer_fail(w, BK_ENOMEM);
			return (0);
		}
	}
	return (chosen);
}

/* Continue without the failed bookies, because no replacement is available.
 * Report each one once through the replaced() callback, and ask the application
 * to restart the bookies of a local cluster. */
static void
continue_without_spare(struct bk_writer *w)
{
	int i;

	for (i = 0; i < w->meta.ensemble_size; i++) {
		struct bk_pipeline_member *m = &w->pipeline.members[i];

		if ((w->pipeline.down >> i & 1) == 0 || m->reported)
			continue;
		m->reported = true;
		bk_placement_set_reported(w->c, m->id);
		if (w->events.replaced != NULL)
			w->events.replaced(w->arg, m->id, m->why, NULL,
			    w->pipeline.head);
	}
	bk_pipeline_request_bookies(&w->pipeline);
}

/* If a bookie is down because of a TLS, SASL or permission error, return that
 * error, because waiting will not fix it. Otherwise return BK_OK. */
static enum bk_status
permanent_error(const struct bk_writer *w)
{
	int i;

	for (i = 0; i < w->meta.ensemble_size; i++) {
		const struct bk_pipeline_member *m = &w->pipeline.members[i];

		if (m->state == BK_MEMBER_DOWN &&
		    (m->why == BK_ETLS || m->why == BK_ESASL ||
			m->why == BK_EACCESS))
			return (m->why);
	}
	return (BK_OK);
}

/* A bookie with a new disk has the ledger in limbo, and refuses adds because it
 * may have lost a fence. If the writer cannot do without that bookie, tell the
 * bookies that writer_verify.c covers this case. */
static void
use_bookies_in_limbo(struct bk_writer *w)
{
	for (int i = 0; i < w->meta.ensemble_size; i++) {
		const struct bk_pipeline_member *m = &w->pipeline.members[i];

		if (m->state == BK_MEMBER_DOWN && m->why == BK_EIO)
			w->pipeline.flags |= BK_REQ_VERIFIES;
	}
}

/* Fail the writer if too few bookies have been up for an ack quorum for
 * bk_client_outage_timeout(). Do not wait that long if a bookie is down because
 * of a TLS, SASL or permission error. */
static void
check_quorum(struct bk_writer *w)
{
	enum bk_status why;

	if (w->change.running || w->change.unknown ||
	    !bk_pipeline_blocked(&w->pipeline))
		return;
	use_bookies_in_limbo(w);
	if ((why = permanent_error(w)) != BK_OK)
		bk_writer_fail(w, why);
	else if (bk_pipeline_starved(&w->pipeline,
		     bk_client_outage_timeout(w->c)))
		bk_writer_give_up(w);
}

static void
start_change(struct bk_writer *w)
{
	uint64_t chosen;

	if (w->status != BK_OK || w->change.running || w->change.unknown ||
	    w->change.deferred || w->pipeline.down == 0 || w->close_running ||
	    w->closed)
		return;
	/* A writer that only waits to park closes its ledger instead. The failed bookie
	 * stays in the ensemble, so that the close marks its missing copies. */
	if (w->prepare_parking != NULL &&
	    bk_pipeline_pending(&w->pipeline) == 0)
		return;
	chosen = choose_spares(w);
	if (w->status != BK_OK)
		return;
	if (chosen != 0) {
		w->change.first = w->pipeline.head;
		bk_pipeline_replacing(&w->pipeline, chosen);
		store_change(w);
	} else {
		continue_without_spare(w);
	}
	check_quorum(w);
}

void
bk_writer_on_member_lost(void *arg)
{
	start_change(arg);
}

uint64_t
bk_writer_unusable_members(const struct bk_writer *w)
{
	const struct bk_pipeline *p = &w->pipeline;
	uint64_t unusable = p->down | p->replacing | p->unverified;

	for (int i = 0; i < p->quorum.ensemble_size; i++)
		if (p->members[i].inflight > 0)
			unusable &= ~bk_pipeline_bit(&p->members[i]);
	return (unusable);
}

void
bk_writer_start_without(struct bk_writer *w, uint64_t absent)
{
	const struct bk_candidates *all = &w->c->candidates;

	if (absent == 0)
		return;
	w->change.deferred = true;
	for (int i = 0; i < w->meta.ensemble_size; i++) {
		struct bk_pipeline_member *m = &w->pipeline.members[i];

		if ((absent >> i & 1) == 0)
			continue;
		m->reported = bk_placement_was_reported(w->c, m->id);
		bk_pipeline_member_failed(m,
		    all->known(all->arg, m->id) ? BK_EREADONLY :
						  BK_EUNREACHABLE);
	}
	bk_writer_notify(w);
}

void
bk_writer_tick(void *arg)
{
	struct bk_writer *w = arg;

	bk_writer_verify(w);
	if (w->change.unknown && !w->change.running && !w->close_running &&
	    (int32_t)(w->pipeline.tick - w->change.again) >= 0)
		store_change(w);
	else
		start_change(w);
	bk_writer_close_step(w);
}

/* Return whether a further bookie has raised the default number of copies of an
 * embedded cluster above that of the writer's ledger. */
static bool
could_keep_more_copies(const struct bk_writer *w)
{
	bool is_embedded = w->c->embedded || w->c->tree->meta->serves_embedded;

	return (is_embedded && w->meta.write_quorum < w->c->write_quorum &&
	    bk_placement_check_writable(w->c, w->c->ensemble_size) == BK_OK);
}

void
bk_client_bookies_changed(struct bk_client *c)
{
	struct bk_writer *w;

	bk_placement_end_outages(c);
	LIST_FOREACH(w, &c->writers, link) {
		if (w->status != BK_OK)
			continue;
		if (w->events.close_requested != NULL && !w->close_running &&
		    !w->closed && could_keep_more_copies(w))
			w->events.close_requested(w->arg);
		bk_pipeline_retry(&w->pipeline);
		start_change(w);
	}
}
