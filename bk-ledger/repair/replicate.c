/*
 * ledger_repair.c - the state machine that repairs one ledger.
 *   mark    Read the under-replication mark. Its version is read before locking,
 *           so that a mark that is updated later is not removed.
 *   lock    Take the ephemeral repair lock, waiting up to lock_wait for it.
 *   check   Check all fragments against fresh metadata (replica_check.c).
 *   plan    Choose the targets of the next fragment (ledger_repair_plan.c).
 *   copy    Copy the entries (fragment_copy.c).
 *   verify  Confirm that this process still holds the lock.
 *   write   Update the ensemble (ledger_repair_write.c), and return to plan.
 *
 * A round runs from check until all faulty fragments are handled. Rounds repeat
 * until a check finds nothing, and the mark is then removed.
 *
 * A fragment that may still have a writer is not copied. After the grace
 * period, the ledger is recovered and checked again.
 */
#include "bk-ledger/repair/replicate_impl.h"

#include "client/core/pick.h"
#include "client/core/telling.h"
#include "meta/underrep/under.h"

#include <bsd/string.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define LOOK_AGAIN BK_SECOND
#define ROUNDS_MAX 6

void
bk_replicate_go_on(struct bk_replication *r)
{
	r->c->env->ops->timer_set(r->step, 0);
}

const struct bk_fragment *
bk_replicate_fragment(const struct bk_replication *r)
{
	return (&r->found->fragments[r->at]);
}

const char *
bk_replicate_member(const struct bk_replication *r, int position)
{
	return (r->found->meta.segments[bk_replicate_fragment(r)->segment]
		    .bookies[position]);
}

/* Finishing a repair. */

static void
end_round(struct bk_replication *r)
{
	bk_check_abort(r->check);
	r->check = NULL;
	bk_copy_free(r->copy);
	r->copy = NULL;
	bk_recover_abort(r->recovery);
	r->recovery = NULL;
	bk_replicate_forget_plan(r);
	bk_runs_fini(&r->lost);
	bk_checked_free(r->found);
	r->found = NULL;
}

static void
dispose(struct bk_replication *r)
{
	end_round(r);
	if (r->step != NULL)
		r->c->env->ops->timer_free(r->step);
	bk_guard_drop(r->guard);
	free(r);
}

static void
tell(struct bk_replication *r)
{
	bk_replicate_cb *cb = r->cb;
	void *arg = r->arg;
	struct bk_replicate_result result = r->result;
	enum bk_status status = r->end;

	dispose(r);
	cb(arg, status, &result);
}

static void
unlocked(void *arg, enum bk_status status)
{
	struct bk_replication *r = bk_guard_release(arg);

	(void)status; /* A lock that remains expires with the session. */
	if (r != NULL)
		tell(r);
}

static void
mark_gone(void *arg, enum bk_status status)
{
	struct bk_replication *r = bk_guard_release(arg);

	if (r == NULL)
		return;
	/*
	 * BK_EVERSION means that the ledger was marked again, for a later
	 * repair.
	 */
	if (status != BK_OK && status != BK_EVERSION && r->end == BK_OK)
		r->end = status;
	bk_under_unlock(r->c->tree, r->ledger_id, unlocked,
	    bk_guard_hold(r->guard));
}

static void
finish(struct bk_replication *r, enum bk_status status)
{
	end_round(r);
	r->phase = BK_REPLICATE_END;
	r->end = status;
	if (!r->locked)
		tell(r);
	else if (status == BK_OK && r->marked)
		bk_under_whole(r->c->tree, r->ledger_id, r->mark_version,
		    mark_gone, bk_guard_hold(r->guard));
	else
		bk_under_unlock(r->c->tree, r->ledger_id, unlocked,
		    bk_guard_hold(r->guard));
}

static void
nothing(void *arg, enum bk_status status)
{
	(void)arg;
	(void)status;
}

void
bk_replicate_abort(struct bk_replication *r)
{
	if (r == NULL)
		return;
	if (r->locked)
		bk_under_unlock(r->c->tree, r->ledger_id, nothing, NULL);
	dispose(r);
}

static void
tell_wait(struct bk_replication *r, enum bk_status why, const char *who)
{
	if ((r->told >> why & 1) == 0 && r->events->waits != NULL)
		r->events->waits(r->arg, why, who);
	r->told |= UINT64_C(1) << why;
}

/* Taking the repair lock. */

static void read_mark(struct bk_replication *r);

/*
 * A pending lock request. It has its own copy of what is needed to unlock,
 * because the repair may be aborted before the lock is granted.
 */
struct locking {
	struct bk_guard *guard;
	const struct bk_tree *tree;
	int64_t ledger_id;
};

static void
locked(void *arg, enum bk_status status)
{
	struct locking l = *(struct locking *)arg;
	struct bk_replication *r = bk_guard_release(l.guard);
	int64_t left;

	free(arg);
	if (r == NULL) {
		if (status == BK_OK)
			bk_under_unlock(l.tree, l.ledger_id, nothing, NULL);
		return;
	}
	if (status == BK_OK) {
		r->locked = true;
		r->phase = BK_REPLICATE_CHECK;
		bk_replicate_go_on(r);
		return;
	}
	left = r->began + r->options.lock_wait - bk_now(r->c->env);
	if (status != BK_EHELD || left <= 0) {
		finish(r, status);
		return;
	}
	tell_wait(r, BK_EHELD, "");
	r->phase = BK_REPLICATE_MARK;
	r->c->env->ops->timer_set(r->step,
	    left < LOOK_AGAIN / 4 ? left : LOOK_AGAIN / 4);
}

static void
take_lock(struct bk_replication *r)
{
	struct locking *l = malloc(sizeof(*l));

	if (l == NULL) {
		finish(r, BK_ENOMEM);
		return;
	}
	*l =
	    (struct locking){bk_guard_hold(r->guard), r->c->tree, r->ledger_id};
	r->phase = BK_REPLICATE_LOCK;
	bk_under_lock(r->c->tree, r->ledger_id, r->options.who, locked, l);
}

static void
got_mark(void *arg, enum bk_status status, const struct bk_mark *mark)
{
	struct bk_replication *r = bk_guard_release(arg);

	if (r == NULL)
		return;
	if (status != BK_OK && status != BK_ENONODE) {
		finish(r, status);
		return;
	}
	r->marked = status == BK_OK;
	if (r->marked)
		r->mark_version = mark->version;
	take_lock(r);
}

static void
read_mark(struct bk_replication *r)
{
	bk_under_read(r->c->tree, r->ledger_id, got_mark,
	    bk_guard_hold(r->guard));
}

/* Checking the replicas. */

static void
take_found(struct bk_replication *r)
{
	const struct bk_credential stored = {.given = false};
	enum bk_status status;

	r->result.limbo = r->found->limbo;
	status = bk_unlock(&r->found->meta, &stored, &r->ledger);
	if (status != BK_OK || r->found->nfragments == 0) {
		finish(r, status);
		return;
	}
	if (r->rounds > ROUNDS_MAX) {
		finish(r, BK_EIO);
		return;
	}
	r->at = 0;
	r->copied = r->open_bad = r->silent = r->again = false;
	r->failure = BK_OK;
	r->phase = BK_REPLICATE_PLAN;
	bk_replicate_go_on(r);
}

static void
checked(void *arg, enum bk_status status, struct bk_checked *found)
{
	struct bk_replication *r = arg;

	r->check = NULL;
	r->found = found;
	if (r->checked_at == 0)
		r->checked_at = bk_now(r->c->env);
	if (status == BK_OK)
		take_found(r);
	else
		finish(r, status == BK_ENOLEDGER ? BK_OK : status);
}

/*
 * Start the check after a sync, so that it does not read stale metadata from a
 * ZooKeeper follower.
 */
static void
synced(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct bk_replication *r = bk_guard_release(arg);

	(void)reply;
	if (r == NULL)
		return;
	if (status == BK_OK)
		r->check =
		    bk_check(r->c, r->ledger_id, &r->options.check, checked, r);
	if (r->check == NULL)
		finish(r, status != BK_OK ? status : BK_ENOMEM);
}

static void
check(struct bk_replication *r)
{
	char path[BK_PATH_MAX + 1];

	end_round(r);
	r->phase = BK_REPLICATE_CHECK;
	(void)bk_ledger_path(r->c->tree, r->ledger_id, path);
	bk_meta_sync(r->c->tree->meta, path, synced, bk_guard_hold(r->guard));
}

/* Copying a fragment. */

static void
held(void *arg, enum bk_status status)
{
	struct bk_replication *r = bk_guard_release(arg);

	if (r == NULL)
		return;
	if (status == BK_OK)
		bk_replicate_write(r);
	else if (status == BK_EHELD || status == BK_ENONODE)
		finish(r, BK_ESESSION);
	else
		finish(r, status);
}

static int
keep_lost(struct bk_replication *r, const struct bk_runs *lost)
{
	size_t i;

	bk_runs_fini(&r->lost);
	for (i = 0; i < lost->n; i++)
		if (bk_runs_add(&r->lost, lost->run[i].first,
			lost->run[i].last) != 0)
			return (-1);
	return (0);
}

static void
copied(void *arg, enum bk_status status, const struct bk_copy_result *result)
{
	struct bk_replication *r = arg;

	r->result.copied += result->copied;
	r->result.bytes += result->bytes;
	if (status == BK_OK && keep_lost(r, &result->lost) != 0)
		status = BK_ENOMEM;
	if (status == BK_OK) {
		r->phase = BK_REPLICATE_HELD;
		bk_replicate_go_on(r);
		return;
	}
	if (result->entry >= 0)
		r->result.entry = result->entry;
	if (result->target != NULL) {
		(void)strlcpy(r->result.bookie, result->target,
		    sizeof(r->result.bookie));
		bk_pick_shun(r->c, result->target);
		r->again = true;
	}
	r->failure = bk_more_telling(r->failure, status);
	r->at++;
	r->phase = BK_REPLICATE_PLAN;
	bk_replicate_go_on(r);
}

static void
copy(struct bk_replication *r)
{
	struct bk_copy_config config = {
	    .c = r->c,
	    .ledger_id = r->ledger_id,
	    .ledger = &r->ledger,
	    .checked = r->found,
	    .fragment = bk_replicate_fragment(r),
	    .targets = (const char *const *)r->targets,
	    .lose = r->options.lose,
	    .rate = r->options.rate,
	};

	bk_copy_free(r->copy);
	r->phase = BK_REPLICATE_COPY;
	if ((r->copy = bk_copy_new(&config, copied, r)) == NULL)
		finish(r, BK_ENOMEM);
}

/* Handling the last fragment of an open ledger. */

static void
recovered(void *arg, enum bk_status status, int64_t last_entry, int64_t length)
{
	struct bk_replication *r = arg;

	(void)last_entry;
	(void)length;
	r->recovery = NULL;
	if (status != BK_OK && status != BK_ENOLEDGER) {
		finish(r, status);
		return;
	}
	r->result.recovered = 1;
	check(r);
}

static void
recover(struct bk_replication *r)
{
	end_round(r);
	r->phase = BK_REPLICATE_RECOVER;
	r->recovery = bk_recover(r->c, r->ledger_id, NULL, recovered, r);
	if (r->recovery == NULL)
		finish(r, BK_ENOMEM);
}

/* Check the ledger again after a short delay, but no later than in left ns. */
static void
wait_a_while(struct bk_replication *r, enum bk_status why, int64_t left)
{
	tell_wait(r, why, "");
	r->phase = BK_REPLICATE_WAIT;
	r->c->env->ops->timer_set(r->step,
	    left < LOOK_AGAIN ? left : LOOK_AGAIN);
}

/*
 * If the round lacked a spare bookie, request one and wait for it to start.
 * Return false if there is no reason or no time left to wait.
 */
static bool
may_get_spare(struct bk_replication *r)
{
	struct bk_candidates *candidates = &r->c->candidates;
	int64_t left = r->began + r->c->replace_timeout - bk_now(r->c->env);

	if (r->failure != BK_ENOTENOUGH || left <= 0)
		return (false);
	if (candidates->need != NULL)
		candidates->need(candidates->arg);
	wait_a_while(r, BK_ENOTENOUGH, left);
	return (true);
}

/* After all fragments of a round, check again, recover, wait or fail. */
static void
conclude(struct bk_replication *r)
{
	int64_t left = r->checked_at + r->options.grace - bk_now(r->c->env);

	if (r->copied || (r->again && r->rounds < ROUNDS_MAX)) {
		r->rounds++;
		check(r);
	} else if (r->open_bad && left <= 0) {
		recover(r);
	} else if (r->open_bad || (r->silent && left > 0)) {
		wait_a_while(r, r->open_bad ? BK_ENOTCLOSED : BK_EUNREACHABLE,
		    left);
	} else if (!may_get_spare(r)) {
		finish(r, r->failure != BK_OK ? r->failure : BK_ENOTCLOSED);
	}
}

/*
 * Examine the last fragment of an open ledger. The writer gets the grace period
 * to replace a lost member before the ledger is recovered. An unresponsive
 * member may still be reachable for the writer, so it does not cause recovery.
 * Corrupt entries can be repaired only after the ledger is closed.
 */
static void
look_at_open(struct bk_replication *r)
{
	const struct bk_fragment *f = bk_replicate_fragment(r);
	int i;

	for (i = 0; i < r->found->quorum.ensemble_size; i++) {
		if (f->members[i].lack == BK_LACK_BOOKIE)
			r->open_bad = true;
		if (f->members[i].lack != BK_LACK_ANSWER)
			continue;
		r->silent = true;
		r->failure = bk_more_telling(r->failure, BK_EUNREACHABLE);
	}
}

static void
plan(struct bk_replication *r)
{
	for (; r->at < r->found->nfragments; r->at++) {
		if (!bk_replicate_fragment(r)->closed)
			look_at_open(r);
		else if (bk_replicate_plan(r)) {
			copy(r);
			return;
		}
	}
	conclude(r);
}

static void
step(void *arg)
{
	struct bk_replication *r = arg;

	switch (r->phase) {
	case BK_REPLICATE_MARK:
		read_mark(r);
		break;
	case BK_REPLICATE_CHECK:
	case BK_REPLICATE_WAIT:
		check(r);
		break;
	case BK_REPLICATE_PLAN:
		plan(r);
		break;
	case BK_REPLICATE_HELD:
		bk_under_held(r->c->tree, r->ledger_id, held,
		    bk_guard_hold(r->guard));
		break;
	default:
		break;
	}
}

struct bk_replication *
bk_replicate(struct bk_client *c, int64_t ledger_id,
    const struct bk_replicate_options *options,
    const struct bk_replicate_events *events, bk_replicate_cb *cb, void *arg)
{
	struct bk_replication *r = calloc(1, sizeof(*r));

	bk_client_defaults(c);
	if (r == NULL)
		return (NULL);
	r->c = c;
	r->ledger_id = ledger_id;
	r->options = *options;
	r->events = events;
	r->cb = cb;
	r->arg = arg;
	r->began = bk_now(c->env);
	r->result.entry = -1;
	r->step = c->env->ops->timer_new(c->env, step, r);
	if ((r->guard = bk_guard_new(r)) == NULL || r->step == NULL) {
		dispose(r);
		errno = ENOMEM;
		return (NULL);
	}
	bk_replicate_go_on(r);
	return (r);
}

double
bk_replicate_share(const struct bk_replication *r, int64_t *bytes)
{
	const struct bk_copy_result *copying;
	int64_t done = 0, all = 0, next;

	*bytes = r->result.bytes;
	for (size_t i = 0; r->found != NULL && i < r->found->nfragments; i++) {
		const struct bk_fragment *f = &r->found->fragments[i];

		all += f->last - f->first + 1;
		if (i < r->at)
			done += f->last - f->first + 1;
	}
	if (r->phase == BK_REPLICATE_COPY) {
		copying = bk_copy_so_far(r->copy, &next);
		*bytes += copying->bytes;
		done += next - bk_replicate_fragment(r)->first;
	}
	return (all > 0 ? (double)done / (double)all : 0);
}
