/*
 * reclaim.c - runs a reclamation pass.
 *
 * A pass first searches the log for live messages, which are those that are
 * still needed (reclaim_survey.c). It removes the ledgers that have no live
 * messages from the shard's metadata node, and deletes them. It then picks a
 * run of consecutive ledgers that are small or mostly unneeded, copies their
 * live entries to a new ledger (reclaim_copy.c), replaces the run with the copy
 * in the node, and deletes the run.
 *
 * The node always changes before a ledger is deleted. A crash can therefore
 * leave orphan ledgers, but never a node that lists a deleted ledger.
 */
#include "hub-relay/index/reclaim_impl.h"

#include "base/xalloc.h"

#include <assert.h>
#include <stdlib.h>

#define HALF (LOG_LEDGER_SIZE / 2)
/* The minimum number of small ledgers that are worth merging into one. */
#define MANY 4
#define RUN_MAX 64 /* maximum number of ledgers that one copy replaces */
/* While the bookies are read-only, ledgers are compacted only if the bytes
 * freed are at least RESERVE_GAIN times the bytes written. */
#define RESERVE_GAIN 4

/* A run of consecutive ledgers in the shard's list of ledgers. */
struct run {
	size_t first, n;
	/* Estimated bytes of needed and of unneeded messages. */
	size_t live, dead;
	uint64_t messages; /* number of needed messages */
	size_t largest; /* largest number of needed bytes in any one ledger */
	/* Index in survey.live of the first needed log entry in these
	 * ledgers. */
	size_t first_live;
	size_t nlive;
};

/* Delete the ledgers that the shard's metadata no longer lists. If a deletion
 * fails, the next pass retries it. */
static enum bk_status
delete_obsolete(struct reclaim *r)
{
	enum bk_status status;

	for (; r->nobsolete > 0; r->nobsolete--) {
		status = bk_ledger_remove(r->client->tree,
		    r->obsolete[r->nobsolete - 1]);
		if (status != BK_OK)
			return (status);
	}
	return (BK_OK);
}

static bool
is_obsolete(const struct reclaim *r, int64_t ledger_id)
{
	for (size_t i = 0; i < r->nobsolete; i++)
		if (r->obsolete[i] == ledger_id)
			return (true);
	return (false);
}

static bool
replace_in_node(void *arg, struct bk_shard *s)
{
	struct reclaim *r = arg;
	size_t kept = 0;

	for (size_t i = 0; i < s->nledgers; i++) {
		if (!is_obsolete(r, s->ledgers[i].ledger_id))
			s->ledgers[kept++] = s->ledgers[i];
		else if (s->ledgers[i].first == r->copy.first)
			s->ledgers[kept++] = r->copy;
	}
	s->nledgers = kept;
	s->has_loss |= r->copied_loss;
	return (true);
}

static void
add_obsolete(struct reclaim *r, int64_t ledger_id)
{
	XARRAY_RESERVE(r->obsolete, r->obsolete_size, r->nobsolete + 1);
	r->obsolete[r->nobsolete++] = ledger_id;
}

/* Functions that choose the ledgers to copy. */

/*
 * Return true if a run of consecutive ledgers should be replaced by one copy of
 * their needed data. That is worthwhile if it frees at least as many bytes as
 * it writes, or if it merges at least MANY ledgers.
 *
 * A merge must also copy at most RECLAIM_MIN bytes, or else no single ledger
 * may hold more than half of the needed data. Otherwise long-lived messages
 * would be copied again in every merge.
 */
static bool
is_worth_copying(const struct reclaim *r, const struct run *run)
{
	bool frees = run->dead >= RECLAIM_MIN;

	if (r->mode.reserve != NULL)
		return (frees && run->dead / RESERVE_GAIN >= run->live);
	return ((frees && run->dead >= run->live) ||
	    (run->n >= MANY &&
		(run->largest <= run->live / 2 || run->live <= RECLAIM_MIN)));
}

/* Extend `run`, a sequence of consecutive ledgers to be copied together, by the
 * next ledger. Return false if that ledger was not fully examined, or holds too
 * much needed data. */
static bool
extend_run(const struct reclaim *r, struct run *run)
{
	const struct survey *s = &r->survey;
	size_t i = run->first + run->n;
	const struct usage *u;

	if (i == s->n || run->n == RUN_MAX ||
	    !is_surveyed(s, &claim_at(r->claim)->ledgers[i]))
		return (false);
	u = &s->ledgers[i];
	if (u->live > HALF || run->live + u->live > LOG_LEDGER_SIZE ||
	    run->nlive + u->nlive > COPY_ENTRIES_MAX)
		return (false);
	if (run->n++ == 0)
		run->first_live = u->first_live;
	run->live += u->live;
	run->dead += u->dead;
	run->messages += u->messages;
	run->nlive = u->first_live + u->nlive - run->first_live;
	if (run->largest < u->live)
		run->largest = u->live;
	return (run->nlive <= COPY_ENTRIES_MAX);
}

/* Find the first sequence of consecutive ledgers that is worth replacing by one
 * copy, and make it as long as possible. Its length is 0 if there is none. */
static struct run
find_run(const struct reclaim *r)
{
	struct run best = {0}, run;

	for (size_t i = 0; i < r->survey.n && best.n == 0; i++)
		for (run = (struct run){.first = i}; extend_run(r, &run);)
			if (is_worth_copying(r, &run))
				best = run;
	return (best);
}

/*
 * Remove the ledgers that this pass has deleted from r->survey.ledgers, so that
 * the array again lists the same ledgers as the shard's metadata.
 */
static void
drop_deleted(struct reclaim *r)
{
	struct survey *s = &r->survey;
	size_t kept = 0;

	for (size_t i = 0; i < s->n; i++)
		if (!s->ledgers[i].deleted)
			s->ledgers[kept++] = s->ledgers[i];
	s->n = kept;
}

/* Functions that run the steps of a pass. */

/* Remove the ledgers without needed messages from the shard, and delete them. */
static enum bk_status
delete_unneeded(struct reclaim *r)
{
	const struct bk_shard_ledger *g = claim_at(r->claim)->ledgers;
	enum bk_status status = BK_OK;

	assert(
	    r->nobsolete == 0 && r->survey.n <= claim_at(r->claim)->nledgers);
	for (size_t i = 0; i < r->survey.n; i++) {
		struct usage *u = &r->survey.ledgers[i];

		u->deleted = is_surveyed(&r->survey, &g[i]) && u->nlive == 0;
		if (u->deleted)
			add_obsolete(r, g[i].ledger_id);
	}
	if (r->nobsolete > 0)
		status = claim_update(r->claim, replace_in_node, r);
	if (status != BK_OK) {
		r->nobsolete = 0;
		return (status);
	}
	drop_deleted(r);
	return (delete_obsolete(r));
}

/* Replace the ledgers of `run` with a copy of their needed entries. */
static enum bk_status
compact(struct reclaim *r, const struct run *run)
{
	const struct bk_shard_ledger *g =
	    claim_at(r->claim)->ledgers + run->first;
	const struct copy_table positions = {r->survey.live.positions +
		run->first_live,
	    run->nlive};
	enum bk_status status = BK_OK;
	bool maybe_listed = false;

	assert(run->n > 0 && run->first + run->n <= r->survey.n);
	assert(r->nobsolete == 0 && g[run->n - 1].last < reclaim_end(r));
	/* Make the next reclamation pass examine the same part of the log
	 * again, because that part may have more ledgers worth copying. */
	r->from = r->survey.start;
	r->result.more = true;
	r->copy = (struct bk_shard_ledger){.first = g[0].first,
	    .last = g[run->n - 1].last,
	    .ledger_id = -1,
	    .copy = true};
	for (size_t i = 0; i < run->n; i++)
		add_obsolete(r, g[i].ledger_id);
	status = copy_entries(r, &positions, run->messages, &r->copy.ledger_id);
	if (status == BK_OK) {
		status = claim_update(r->claim, replace_in_node, r);
		/* Only these errors leave the shard's metadata unchanged. */
		maybe_listed = status != BK_ENOMEM && status != BK_ETOOBIG;
	}
	if (status == BK_OK)
		return (delete_obsolete(r));
	r->nobsolete = 0;
	/* If this deletion fails, a later owner deletes the copy as an orphan. */
	if (r->copy.ledger_id != -1 && !maybe_listed)
		(void)bk_ledger_remove(r->client->tree, r->copy.ledger_id);
	return (status);
}

static void
run_pass(void *arg)
{
	struct reclaim *r = arg;
	enum bk_status status = bk_fiber_check(r->client->env);
	struct run run;

	if (status == BK_OK)
		status = delete_obsolete(r);
	if (status == BK_OK)
		status = survey_run(r);
	if (status == BK_OK)
		status = delete_unneeded(r);
	if (status == BK_OK && !r->mode.delete_only &&
	    (run = find_run(r)).n > 0)
		status = compact(r, &run);
	survey_fini(&r->survey);
	if (!bk_fiber_cancelled())
		r->done(r->done_arg, status);
}

void
reclaim_run(struct reclaim *r, uint32_t ledger, bk_done_cb *done, void *arg)
{
	r->result = (struct reclaim_result){0};
	r->keep_from = ledger;
	r->done = done;
	r->done_arg = arg;
	r->copy = (struct bk_shard_ledger){.first = 0};
	if (bk_fiber_start(r->client->env, &r->pass, run_pass, r) != BK_OK)
		done(arg, BK_ENOMEM);
}

void
reclaim_keep_delays(struct reclaim *r, const struct delays *delays)
{
	r->delays = delays;
}

void
reclaim_set_mode(struct reclaim *r, struct reclaim_mode mode)
{
	r->mode = mode;
}

struct reclaim_result
reclaim_result(const struct reclaim *r)
{
	return (r->result);
}

struct reclaim *
reclaim_new(struct bk_client *c, struct claim *claim, struct log *log,
    struct index *ix, reclaim_needed_fn *needed, void *arg)
{
	struct reclaim *r = xcalloc(1, sizeof(*r));

	r->client = c;
	r->claim = claim;
	r->log = log;
	r->index = ix;
	r->needed = needed;
	r->needed_arg = arg;
	return (r);
}

void
reclaim_free(struct reclaim *r)
{
	if (r == NULL)
		return;
	bk_fiber_cancel(&r->pass);
	free(r->obsolete);
	free(r);
}
