/*
 * ledger_repair.c - repairs one ledger.
 *
 * The steps are:
 *
 * - mark: Read the version of the ledger's under-replication mark. At the end,
 *   the mark is removed only if its version is unchanged, so a ledger that was
 *   marked again during the repair stays marked.
 * - lock: Take the ephemeral repair lock, waiting up to lock_wait for it. If
 *   Apache's worker has it, wait only when a bookie must be replaced.
 * - check: Check all fragments against fresh metadata (replica_check.c).
 * - plan: Choose the bookies that receive the missing replicas of the next
 *   faulty fragment (ledger_repair_plan.c).
 * - copy: Copy the entries (fragment_copy.c).
 * - commit: Verify the new copies, and update the ensemble (copy_commit.c).
 *
 * A round is one check followed by the repair of each faulty fragment. Rounds
 * repeat until a check finds no fault, and the mark is then removed. If an
 * open ledger has to be closed, its writer is asked to do that
 * (ledger_repair_writer.c). If the ledger is still open after the grace period,
 * it is recovered and checked again.
 */
#include "bk-ledger/repair/copy/ledger_repair_impl.h"

#include "bk-ledger/repair/check/exposure.h"

#include "client/core/error_rank.h"
#include "client/core/lost.h"
#include "client/core/placement.h"
#include "client/ledger/recovery/recover.h"
#include "meta/chain/index_nodes.h"
#include "meta/store/node.h"
#include "meta/underrep/underrep.h"

#include <assert.h>
#include <bsd/string.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define RECHECK_INTERVAL BK_SECOND
#define ROUNDS_MAX 6
/* Up to this round, a member that was set aside is not replaced for lacking entries. */
#define SET_ASIDE_ROUNDS 3

const struct fragment *
ledger_repair_fragment(const struct ledger_repair *r)
{
	return (&r->found->fragments[r->at]);
}

const char *
ledger_repair_member(const struct ledger_repair *r, int position)
{
	return (
	    r->found->meta.fragments[ledger_repair_fragment(r)->fragment_index]
		.bookies[position]);
}

static void
notify_waiting(struct ledger_repair *r, enum bk_status why)
{
	if ((r->reported_waits >> why & 1) == 0 && r->events->waiting != NULL)
		r->events->waiting(r->arg, why);
	r->reported_waits |= UINT64_C(1) << why;
}

/* Tell the caller that the repair is waiting for the reason `why`, and sleep for
 * `interval` or for `left`, whichever is shorter. */
static enum bk_status
wait_for(struct ledger_repair *r, enum bk_status why, int64_t interval,
    int64_t left)
{
	notify_waiting(r, why);
	return (bk_sleep(r->c->env, MAX(MIN(interval, left), 0)));
}

static int64_t
lock_wait_left(const struct ledger_repair *r)
{
	return (r->began + r->options.lock_wait - bk_now(r->c->env));
}

/* Return whether the repair may refill bookies although another process has the
 * lock. Apache's worker never refills a bookie, and it holds the lock nearly all
 * the time while it has no spare one. */
static bool
may_bypass_lock(const struct ledger_repair *r)
{
	char owner[BK_OWNER_MAX];

	return (!r->options.lose && r->options.copies == 0 &&
	    bk_underrep_lock_owner(r->c->tree, r->ledger_id, owner) == BK_OK &&
	    strstr(owner, LEDGER_REPAIR_PID) == NULL);
}

/* It is not an error if the ledger has no mark. */
static enum bk_status
read_mark(struct ledger_repair *r)
{
	struct bk_mark mark;
	enum bk_status status =
	    bk_underrep_read(r->c->tree, r->ledger_id, &mark);

	r->marked = status == BK_OK;
	r->mark_version = mark.version;
	r->is_marked_for_others = r->marked &&
	    !ledger_repair_lists_only_avoided(r, mark.missing, mark.nmissing);
	bk_mark_fini(&mark);
	return (status == BK_ENONODE ? BK_OK : status);
}

static enum bk_status
take_lock(struct ledger_repair *r)
{
	const struct bk_tree *tree = r->c->tree;
	enum bk_status status;
	int64_t left;

	do {
		if ((status = read_mark(r)) != BK_OK)
			return (status);
		status = bk_underrep_lock(tree, r->ledger_id, r->options.who);
		r->locked = status == BK_OK;
		r->session = bk_meta_session(tree->meta);
		if (status == BK_EHELD && may_bypass_lock(r))
			return (BK_OK);
		/* The lock's owner may now be busy with a slow member. */
		if (status == BK_EHELD && r->options.ignores_slow &&
		    ledger_repair_has_moved(r)) {
			r->has_ended = true;
			r->marked = false;
			return (BK_OK);
		}
		left = lock_wait_left(r);
	} while (status == BK_EHELD && left > 0 &&
	    (status = wait_for(r, BK_EHELD, RECHECK_INTERVAL / 4, left)) ==
		BK_OK);
	return (status);
}

static void
end_round(struct ledger_repair *r)
{
	ledger_repair_clear_plan(r);
	check_result_free(r->found);
	r->found = NULL;
}

/* Check which replicas are missing. The ZooKeeper server must first catch up
 * with its leader, so that the check cannot read stale ledger metadata. */
static enum bk_status
start_round(struct ledger_repair *r)
{
	char path[BK_PATH_MAX + 1];
	struct replica_check_options options = r->options.check;
	struct check_result *previous = r->found;
	enum bk_status status;

	options.previous = previous;
	options.skips_slow = ledger_repair_postpones(r);
	r->found = NULL;
	end_round(r);
	r->at = 0;
	r->copied = r->must_close = r->unresponsive = r->retry_spare = false;
	r->open_member_lost = r->needs_lock = false;
	r->has_set_aside = r->has_postponed = false;
	r->failure = BK_OK;
	(void)bk_ledger_path(r->c->tree, r->ledger_id, path);
	if ((status = bk_node_sync(r->c->tree->meta, path)) == BK_OK)
		status =
		    replica_check_run(r->c, r->ledger_id, &options, &r->found);
	check_result_free(previous);
	if (status != BK_OK)
		return (status);
	if (!check_result_has_unknown(r->found))
		r->silent_since = 0;
	else if (r->silent_since == 0)
		r->silent_since = bk_now(r->c->env);
	r->is_index = bk_index_chain_id(&r->found->meta) >= 0;
	r->result->entry = -1;
	r->result->refusal = r->found->refusal;
	if (r->found->unsampled != NULL)
		(void)strlcpy(r->result->unsampled, r->found->unsampled,
		    sizeof(r->result->unsampled));
	return (bk_ledger_keys_derive(&r->found->meta, NULL, &r->ledger));
}

void
ledger_repair_target_failed(struct ledger_repair *r, const char *id,
    enum bk_status status)
{
	(void)strlcpy(r->result->bookie, id, sizeof(r->result->bookie));
	r->write_failure = status;
	bk_placement_mark_failed(r->c, id);
	r->retry_spare = true;
}

bool
ledger_repair_copy(struct ledger_repair *r)
{
	const struct fragment_copy_config config = {
	    .c = r->c,
	    .ledger_id = r->ledger_id,
	    .ledger = &r->ledger,
	    .checked = r->found,
	    .fragment = ledger_repair_fragment(r),
	    .targets = (const char *const *)r->targets,
	    .lose = r->options.lose,
	    .rate = r->options.rate,
	    .rate_clock = r->options.rate_clock,
	    .delays = r->options.check.delays,
	    .may_drop = ledger_repair_may_drop,
	    .arg = r,
	};
	enum bk_status status;

	assert(!r->copying && r->at < r->found->nfragments);
	r->copying = true;
	status = fragment_copy_run(&config, &r->copy);
	r->copying = false;
	r->result->copied += r->copy.copied;
	r->result->bytes += r->copy.bytes;
	if (r->copy.dropped != 0 && !ledger_repair_remove_dropped(r))
		return (false);
	if (status == BK_OK || r->copy.target != NULL)
		r->refilled = MAX(r->refilled, config.fragment->last);
	if (status == BK_OK)
		return (true);
	if (r->copy.entry >= 0) {
		r->result->entry = r->copy.entry;
		(void)strlcpy(r->result->unsearched, r->copy.unsearched,
		    sizeof(r->result->unsearched));
	}
	if (r->copy.target != NULL)
		ledger_repair_target_failed(r, r->copy.target, status);
	r->failure = bk_error_most_informative(r->failure, status);
	return (false);
}

/* Without the lock, keep only the part of the plan that changes no metadata.
 * Return whether anything is left to copy. */
static bool
restrict_plan(struct ledger_repair *r)
{
	bool any = false;

	for (int i = 0; i < r->found->quorum.ensemble_size; i++) {
		if (r->targets[i] != NULL && !r->locked &&
		    strcmp(r->targets[i], ledger_repair_member(r, i)) != 0) {
			free(r->targets[i]);
			r->targets[i] = NULL;
			r->needs_lock = true;
		}
		any = any || r->targets[i] != NULL;
	}
	return (any);
}

/* Repair each faulty fragment. Only an error that ends the whole repair is
 * returned; others are stored in r->failure. */
static enum bk_status
repair_fragments(struct ledger_repair *r)
{
	enum bk_status status = BK_OK;

	for (; status == BK_OK && r->at < r->found->nfragments; r->at++) {
		if (ledger_repair_plan(r) && restrict_plan(r) &&
		    ledger_repair_copy(r))
			status = ledger_repair_write(r);
		bk_runs_fini(&r->copy.lost);
		if (status == BK_OK)
			status = bk_fiber_check(r->c->env);
	}
	return (status);
}

static const struct fragment *
last_faulty_fragment(const struct ledger_repair *r)
{
	assert(r->found->nfragments > 0);
	return (&r->found->fragments[r->found->nfragments - 1]);
}

/* Recover a ledger that its writer has not closed. A writer that has added
 * entries during the grace period is left alone unless it uses a lost bookie. */
static enum bk_status
recover_ledger(struct ledger_repair *r)
{
	enum bk_status status;

	assert(r->must_close && r->writer_notified);
	if (last_faulty_fragment(r)->last > r->notified_end &&
	    !r->open_member_lost)
		return (BK_ENOTCLOSED);
	/* A failed recovery leaves the ledger in this state. */
	r->found->meta.state = BK_LEDGER_IN_RECOVERY;
	r->result->end_is_unknown =
	    fragment_end_is_unknown(r->found, last_faulty_fragment(r));
	end_round(r);
	status = bk_recover(r->c, r->ledger_id, NULL, NULL, NULL);
	if (status != BK_OK && status != BK_ENOLEDGER)
		return (status);
	r->result->recovered = 1;
	return (BK_OK);
}

/* If the repair lacks a replacement bookie, request that another bookie be
 * started, and wait. Fail if the repair has another problem, or began more than
 * replace_timeout ago. */
static enum bk_status
wait_for_spare(struct ledger_repair *r)
{
	struct bk_candidates *candidates = &r->c->candidates;
	int64_t left = r->began + r->c->replace_timeout - bk_now(r->c->env);

	if (r->failure != BK_ENOTENOUGH || left <= 0)
		return (r->failure != BK_OK ? r->failure : BK_ENOTCLOSED);
	if (candidates->need != NULL)
		candidates->need(candidates->arg);
	return (wait_for(r, BK_ENOTENOUGH, RECHECK_INTERVAL, left));
}

/* After one pass over the faulty fragments, notify the writer, recover the
 * ledger or wait, as needed. Return BK_OK if another round should follow. */
static enum bk_status
conclude_round(struct ledger_repair *r)
{
	/* Closing the ledger would not bring back an unreadable entry. */
	bool closing = r->must_close && r->result->entry < 0;
	bool progress = r->copied || (r->retry_spare && r->rounds < ROUNDS_MAX);
	int64_t end =
	    closing ? r->writer_deadline : r->silent_since + r->options.grace;
	int64_t left = end - bk_now(r->c->env);

	r->rounds += progress;
	if (r->has_set_aside && r->write_failure == BK_OK &&
	    r->rounds < SET_ASIDE_ROUNDS)
		r->refilled = -1;
	if (closing && !r->writer_notified) {
		r->notified_end = last_faulty_fragment(r)->last;
		(void)ledger_repair_notify_writer(r);
		return (BK_OK);
	}
	if (progress)
		return (BK_OK);
	if (closing && left <= 0)
		return (recover_ledger(r));
	if (closing || (r->unresponsive && left > 0))
		return (wait_for(r, closing ? BK_ENOTCLOSED : BK_EUNREACHABLE,
		    RECHECK_INTERVAL, left));
	if (r->has_postponed ||
	    (r->has_set_aside && !r->options.ignores_slow)) {
		r->result->is_postponed = true;
		return (BK_ETIMEOUT);
	}
	if (r->needs_lock)
		return ((left = lock_wait_left(r)) > 0 ?
			wait_for(r, BK_EHELD, RECHECK_INTERVAL, left) :
			BK_EHELD);
	if (!r->has_set_aside || r->failure != BK_OK)
		return (wait_for_spare(r));
	/* The mark may be a reminder of the member that was set aside. */
	r->marked &= !r->is_marked_for_others;
	r->has_ended = true;
	return (BK_OK);
}

static enum bk_status
run_rounds(struct ledger_repair *r)
{
	enum bk_status status = BK_OK;

	while (!r->has_ended && (status = start_round(r)) == BK_OK &&
	    r->found->nfragments > 0) {
		if (r->rounds > ROUNDS_MAX)
			return (BK_EIO);
		if ((status = repair_fragments(r)) != BK_OK ||
		    (status = conclude_round(r)) != BK_OK ||
		    (!r->locked && !r->has_ended &&
			(status = take_lock(r)) != BK_OK))
			return (status);
	}
	return (status == BK_ENOLEDGER ? BK_OK : status);
}

static bool
has_too_few_copies(const struct ledger_repair *r)
{
	return (r->found != NULL &&
	    r->found->quorum.write_quorum < r->options.copies);
}

/* Only an intact ledger is raised. */
static enum bk_status
repair_and_raise(struct ledger_repair *r)
{
	enum bk_status status;

	for (int steps = 0;
	     (status = run_rounds(r)) == BK_OK && has_too_few_copies(r);
	     steps++) {
		if (steps == ROUNDS_MAX)
			return (BK_EVERSION);
		if ((status = ledger_repair_raise(r)) != BK_OK)
			break;
		end_round(r);
		r->refilled = -1;
	}
	return (status);
}

static enum exposure
exposure_of(const struct ledger_repair *r)
{
	return (r->found != NULL ? exposure_of_ledger(r->c, r->found) :
				   EXPOSURE_NONE);
}

/* Move copies of an intact ledger to other machines. It is not an error if the writer
 * keeps the ledger open, or if those machines lack space. */
static enum bk_status
spread(struct ledger_repair *r)
{
	const struct bk_ledger_meta *m = &r->found->meta;
	enum bk_status status = BK_OK;

	if (exposure_of_fragment(r->c, m, m->nfragments - 1) ==
	    EXPOSURE_MOVABLE)
		status = ledger_repair_await_close(r);
	if (status != BK_OK && status != BK_ENOTCLOSED &&
	    status != BK_ENOLEDGER)
		return (status);
	r->options.check.placement = PLACEMENT_MACHINES;
	r->refilled = -1;
	r->rounds = 0;
	status = run_rounds(r);
	r->result->spread_failed =
	    status == BK_OK && exposure_of(r) != EXPOSURE_NONE;
	return (status);
}

/* An index can be built again, so one with an unreadable entry is not worth an
 * operator's attention. A bookie that is merely slow proves nothing. */
static bool
is_lost_index(const struct ledger_repair *r, enum bk_status status)
{
	return (r->is_index && r->result->refusal.status == BK_OK &&
	    (r->result->entry >= 0 || r->result->end_is_unknown) &&
	    (bk_lost_is_damage(status) || status == BK_ENOENTRY ||
		status == BK_EUNREACHABLE || status == BK_EUNDECIDED));
}

static enum bk_status
repair_and_unmark(struct ledger_repair *r)
{
	enum bk_status status = repair_and_raise(r);

	if (status == BK_OK && r->options.spreads &&
	    exposure_of(r) == EXPOSURE_MOVABLE)
		status = spread(r);
	end_round(r);
	if (is_lost_index(r, status))
		status = bk_ledger_remove(r->c->tree, r->ledger_id);
	if (status != BK_OK || !r->marked)
		return (status);
	status = bk_underrep_unmark(r->c->tree, r->ledger_id, r->mark_version);
	/* BK_EVERSION is not an error: the ledger was marked as
	 * under-replicated again, and a later repair handles that. */
	return (status == BK_EVERSION ? BK_OK : status);
}

/* A mark that was set during the repair may describe the very fault that the repair has
 * removed. Only a check that begins after the mark was read can tell. */
static enum bk_status
settle_new_mark(struct ledger_repair *r)
{
	bool had_fault =
	    r->rounds > 0 || r->writer_notified || r->result->copied > 0;

	if (!had_fault || r->has_ended || read_mark(r) != BK_OK || !r->marked)
		return (BK_OK);
	r->refilled = -1;
	r->rounds = 0;
	return (repair_and_unmark(r));
}

enum bk_status
ledger_repair_run(struct bk_client *c, int64_t ledger_id,
    const struct ledger_repair_options *options,
    const struct ledger_repair_events *events, void *arg,
    struct ledger_repair_result *result)
{
	struct ledger_repair r = {.c = c,
	    .ledger_id = ledger_id,
	    .options = *options,
	    .events = events,
	    .arg = arg,
	    .began = bk_now(c->env),
	    .refilled = -1,
	    .result = result};
	enum bk_status status;

	bk_client_defaults(c);
	*result = (struct ledger_repair_result){.entry = -1, .running = &r};
	if ((status = take_lock(&r)) == BK_OK &&
	    (status = repair_and_unmark(&r)) == BK_OK)
		status = settle_new_mark(&r);
	/* After a failure, the lock ends with the session. */
	if (r.locked)
		(void)bk_underrep_unlock(c->tree, ledger_id);
	/* Even a cancelled request for the lock may have been granted. */
	if (bk_fiber_cancelled())
		bk_underrep_abandon(c->tree, ledger_id);
	result->running = NULL;
	return (status);
}

double
ledger_repair_progress(const struct ledger_repair *r, int64_t *bytes)
{
	int64_t done = 0, all = 0;

	*bytes = r->result->bytes;
	for (size_t i = 0; r->found != NULL && i < r->found->nfragments; i++) {
		const struct fragment *f = &r->found->fragments[i];

		all += f->last - f->first + 1;
		if (i < r->at)
			done += f->last - f->first + 1;
	}
	if (r->copying) {
		*bytes += r->copy.bytes;
		done += r->copy.next - ledger_repair_fragment(r)->first;
	}
	return (all > 0 ? (double)done / (double)all : 0);
}
