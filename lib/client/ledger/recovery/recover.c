/*
 * recover.c - drives a ledger recovery through its steps.
 *
 * - Ask: check that enough bookies respond and would let this client fence
 *   them, so that a recovery that cannot begin does not stop the writer.
 * - Mark: change the state from OPEN to IN_RECOVERY by compare-and-set, so that
 *   the writer can no longer change the ensemble.
 * - Fence: fence the bookies of the last fragment and get their highest LAC.
 * - Read: read from LAC + 1 until an entry is absent (recover_read.c).
 * - Add: write the entries found to an ack quorum (recover_add.c).
 * - Close: change the state to CLOSED by compare-and-set (recover_close.c).
 *
 * Only the steps Mark and Close write metadata. A failed attempt leaves at most
 * the IN_RECOVERY state and harmless extra replicas. If more bookies could
 * help, the recovery starts again from scratch after a delay.
 */
#include "client/ledger/recovery/recover_impl.h"

#include "base/backoff.h"
#include "base/log/log.h"
#include "client/core/error_rank.h"
#include "client/core/lost.h"
#include "client/core/permission.h"
#include "client/ledger/parked.h"
#include "meta/chain/chain.h"

#include <assert.h>
#include <inttypes.h>
#include <sys/param.h>

#define RETRY_DELAY (250 * BK_MS)
#define REWRITE_DELAY_MAX (2 * BK_SECOND)

const struct bk_fragment *
bk_recover_last_fragment(const struct bk_recovery *rec)
{
	return (&rec->meta.fragments[rec->meta.nfragments - 1]);
}

void
bk_recover_step(struct bk_recovery *rec)
{
	bk_event_signal(&rec->progress);
}

void
bk_recover_fail(struct bk_recovery *rec, enum bk_status status)
{
	if (rec->failure == BK_OK)
		rec->failure = status;
	bk_recover_step(rec);
}

/* Discard the state of the current attempt. */
static void
reset(struct bk_recovery *rec)
{
	bk_recover_read_stop(rec);
	bk_recover_add_stop(rec);
	bk_lac_query_free(rec->fence);
	rec->fence = NULL;
	bk_ledger_meta_fini(&rec->meta);
	rec->failure = BK_OK;
}

static bool
lacks_stop_key(const struct bk_recovery *rec, const struct bk_ledger_meta *m)
{
	return (rec->stop && bk_ledger_has_chain(m) &&
	    bk_ledger_meta_custom(m, BK_STOP_KEY) == NULL);
}

/* Check the password, then change an open ledger to IN_RECOVERY. The request to
 * stop its writer is recorded even if a repair has begun the recovery. */
static enum bk_update
mark_in_recovery(void *arg, struct bk_ledger_meta *m, enum bk_status *status)
{
	struct bk_recovery *rec = arg;

	*status = bk_ledger_keys_derive(m, rec->password, &rec->ledger);
	if (rec->due != NULL && m->state == BK_LEDGER_OPEN &&
	    !bk_parked_get(m, NULL))
		*status = BK_EHELD;
	if (*status != BK_OK)
		return (BK_UPDATE_STOP);
	if (m->state == BK_LEDGER_CLOSED || !rec->permitted ||
	    rec->check_only ||
	    (m->state != BK_LEDGER_OPEN && !lacks_stop_key(rec, m)))
		return (BK_UPDATE_DONE);
	if (lacks_stop_key(rec, m) &&
	    bk_ledger_meta_set_custom(m, BK_STOP_KEY, "1", 1) != 0) {
		*status = BK_ENOMEM;
		return (BK_UPDATE_STOP);
	}
	m->state = BK_LEDGER_IN_RECOVERY;
	return (BK_UPDATE_WRITE);
}

static enum bk_status
mark(struct bk_recovery *rec)
{
	const struct bk_ledger_meta *known = rec->known;
	enum bk_status status = BK_ENOMEM;

	if (known == nullptr)
		return (bk_recover_update(rec, mark_in_recovery));
	assert(rec->check_only);
	rec->known = nullptr;
	if (bk_ledger_meta_copy(&rec->meta, known) == 0)
		(void)mark_in_recovery(rec, &rec->meta, &status);
	return (status);
}

enum bk_status
bk_recover_update(struct bk_recovery *rec, bk_update_fn *decide)
{
	int32_t version = -1;

	return (bk_ledger_update(rec->c->tree, rec->ledger_id, decide, rec,
	    &rec->meta, &version));
}

static enum bk_status
ask_permission(struct bk_recovery *rec)
{
	struct bk_permission_config config =
	    bk_permission_for_ledger(&rec->meta, BK_INTENT_RECOVER);
	uint64_t agreed;
	enum bk_status status;

	assert(rec->meta.state != BK_LEDGER_CLOSED);
	config.fence = &rec->ledger.quorum;
	config.agreed = &agreed;
	status = bk_permission_ask(rec->c, &config);
	if (status != BK_ETIMEOUT && status != BK_EUNREACHABLE)
		return (status);
	bk_recover_set_missing(rec, bk_recover_last_fragment(rec), ~agreed);
	/* A recovery that accepts data loss needs no response from any
	 * bookie. */
	return (rec->lose ? BK_OK : BK_EUNDECIDED);
}

static enum bk_status
fence(struct bk_recovery *rec)
{
	struct bk_lac_config config = {
	    .c = rec->c,
	    .ledger_id = rec->ledger_id,
	    .quorum = rec->ledger.quorum,
	    .fragment = bk_recover_last_fragment(rec),
	    .digester = &rec->ledger.digester,
	    .fence_key = rec->ledger.key,
	    .lose = rec->lose,
	    .timeout = rec->is_last_attempt ? bk_client_sync_timeout(rec->c) :
					      rec->c->request_timeout,
	};
	enum bk_status status;

	assert(rec->meta.state == BK_LEDGER_IN_RECOVERY && rec->fence == NULL);
	if ((rec->fence = bk_lac_query_new(&config)) == NULL)
		return (BK_ENOMEM);
	status = bk_lac_query_wait(rec->fence, &rec->found);
	rec->lossy = rec->found.lossy;
	bk_recover_set_missing(rec, config.fragment,
	    status == BK_OK ? 0 : ~bk_lac_query_responders(rec->fence));
	if (status == BK_OK || status == BK_EUA || status == BK_ECANCELED ||
	    bk_error_is_refusal(status))
		return (status);
	return (BK_EUNDECIDED);
}

/* Read the entries after the highest one that is known to be confirmed, and
 * write them back. A fragment starts at the writer's LAC + 1, so all entries
 * before the last fragment are confirmed even if no bookie reported such a
 * LAC. So are the entries that the note of a parked ledger counts. */
static enum bk_status
rewrite_tail(struct bk_recovery *rec)
{
	int64_t floor = bk_recover_last_fragment(rec)->first_entry - 1;
	struct bk_parked note;
	enum bk_status status;

	assert(rec->ring == NULL);
	/* The writer can no longer change its ensemble, whose bookies are fenced. */
	assert(rec->meta.state == BK_LEDGER_IN_RECOVERY && rec->fence != NULL);
	if (bk_parked_decode(&rec->meta, &note))
		floor = MAX(floor, note.last_entry);
	rec->confirmed_lac = rec->found.lac > floor ? rec->found.lac : floor;
	if (bk_recover_add_start(rec, rec->confirmed_lac + 1) != 0 ||
	    bk_recover_read_start(rec) != 0)
		return (BK_ENOMEM);
	while (rec->failure == BK_OK) {
		bk_recover_replace_members(rec);
		if (rec->ring != NULL)
			bk_recover_read_step(rec);
		else if (rec->failure == BK_OK &&
		    bk_pipeline_settled(&rec->pipeline))
			return (BK_OK);
		status = bk_event_wait(rec->c->env, &rec->progress, BK_FOREVER);
		if (status != BK_OK)
			return (status);
	}
	return (rec->failure);
}

static enum bk_status
transfer(struct bk_recovery *rec)
{
	enum bk_status status = fence(rec);

	if (status == BK_OK && (status = rewrite_tail(rec)) != BK_OK)
		bk_recover_set_missing(rec, bk_recover_last_fragment(rec),
		    rec->silent | (rec->has_pipeline ? rec->pipeline.down : 0));
	return (status);
}

/* A recovery that is cut short starts from the beginning, so on a slow link it would
 * never finish. The timeouts of its requests still end it if the bookies fail. */
static enum bk_status
transfer_without_limit(struct bk_recovery *rec)
{
	struct bk_env *env = rec->c->env;
	int64_t left = bk_fiber_limit(env, BK_FOREVER) - bk_now(env);
	enum bk_status status;

	bk_fiber_unlimit(BK_FOREVER);
	status = transfer(rec);
	(void)bk_fiber_limit(env, left);
	return (status);
}

static enum bk_status
attempt(struct bk_recovery *rec)
{
	enum bk_status status = mark(rec);

	if (status == BK_OK && rec->meta.state != BK_LEDGER_CLOSED &&
	    !rec->permitted && (status = ask_permission(rec)) == BK_OK) {
		rec->permitted = true;
		if (!rec->check_only)
			status = mark(rec);
	}
	if (status != BK_OK || rec->meta.state == BK_LEDGER_CLOSED ||
	    rec->check_only)
		return (status);
	status = rec->c->has_default_limit ? transfer_without_limit(rec) :
					     transfer(rec);
	return (status == BK_OK ? bk_recover_close(rec) : status);
}

static bool
is_retryable(enum bk_status status)
{
	return (status == BK_EUNDECIDED || status == BK_ENOTENOUGH ||
	    status == BK_ETIMEOUT);
}

/* Allow one attempt after the deadline if enough bookies respond. One may have become
 * reachable during a long read, or slow syncs may have delayed their fences. */
static bool
allows_last_attempt(struct bk_recovery *rec)
{
	return (!rec->is_last_attempt && rec->fence != NULL &&
	    ask_permission(rec) == BK_OK);
}

/* Return the delay before the next attempt. It grows while each attempt writes the
 * unconfirmed entries again, but does not postpone the attempt at the deadline. */
static int64_t
next_delay(const struct bk_recovery *rec, int64_t previous, int64_t deadline)
{
	int64_t left = deadline - bk_now(rec->c->env);

	if (!rec->has_pipeline ||
	    rec->pipeline.next == rec->confirmed_lac + 1 || left <= RETRY_DELAY)
		return (RETRY_DELAY);
	return (
	    bk_backoff(&previous, RETRY_DELAY, MIN(REWRITE_DELAY_MAX, left)));
}

static enum bk_status
attempt_until_deadline(struct bk_recovery *rec)
{
	struct bk_client *c = rec->c;
	int64_t deadline = bk_now(c->env) + c->replace_timeout, delay = 0;
	enum bk_status status;

	while (is_retryable(status = attempt(rec))) {
		/* An outage must not hold up a pass over many parked ledgers. */
		if (rec->due != NULL && c->candidates.need == NULL)
			break;
		/* Neither caller of a quiet recovery gains from waiting. */
		if (rec->is_quiet && rec->lacks_last_entry)
			break;
		if (bk_now(c->env) >= deadline) {
			if (status != BK_EUNDECIDED ||
			    !allows_last_attempt(rec))
				break;
			rec->is_last_attempt = true;
		}
		delay = next_delay(rec, delay, deadline);
		reset(rec);
		if (c->candidates.need != NULL)
			c->candidates.need(c->candidates.arg);
		if ((status = bk_sleep(c->env, delay)) != BK_OK)
			return (status);
	}
	if (status == BK_EUNDECIDED && bk_fiber_cancelled())
		return (BK_ECANCELED);
	if (status == BK_EUNDECIDED && !rec->lose && rec->fence != NULL &&
	    bk_is_restored_open(&rec->meta))
		bk_log(BK_LOG_ERROR,
		    "ledger %" PRId64 ": cannot find the end of "
		    "this restored ledger; start all of its "
		    "bookies and retry; as a last resort, run "
		    "'bk-ledger recover --lose-entries %" PRId64 "'",
		    rec->ledger_id, rec->ledger_id);
	return (status);
}

static enum bk_status
recover(struct bk_recovery *rec, int64_t *last_entry, int64_t *length)
{
	struct bk_env *env = rec->c->env;
	enum bk_status status = BK_ENOMEM;

	bk_client_defaults(rec->c);
	rec->permitted = !rec->c->asks_permission;
	bk_ledger_meta_init(&rec->meta);
	rec->ticker = env->ops->timer_new(env, bk_recover_on_tick, rec);
	rec->grace = env->ops->timer_new(env, bk_recover_grace_over, rec);
	if (rec->ticker != NULL && rec->grace != NULL)
		status = attempt_until_deadline(rec);
	if (is_retryable(status) && !rec->is_quiet)
		bk_recover_report_missing(rec);
	if (last_entry != NULL)
		*last_entry = status == BK_OK ? rec->meta.last_entry : -1;
	if (length != NULL)
		*length = status == BK_OK ? rec->meta.length : 0;
	reset(rec);
	bk_env_timer_free(env, rec->ticker);
	bk_env_timer_free(env, rec->grace);
	return (status);
}

enum bk_status
bk_recover(struct bk_client *c, int64_t ledger_id,
    const struct bk_password *password, int64_t *last_entry, int64_t *length)
{
	struct bk_recovery rec = {.c = c,
	    .ledger_id = ledger_id,
	    .password = password};

	return (recover(&rec, last_entry, length));
}

enum bk_status
bk_recover_and_stop(struct bk_client *c, int64_t ledger_id,
    const struct bk_password *password, int64_t *last_entry, int64_t *length)
{
	struct bk_recovery rec = {.c = c,
	    .ledger_id = ledger_id,
	    .password = password,
	    .stop = true};

	return (recover(&rec, last_entry, length));
}

enum bk_status
bk_recover_before_loss(struct bk_client *c, int64_t ledger_id)
{
	struct bk_recovery rec = {.c = c,
	    .ledger_id = ledger_id,
	    .stop = true,
	    .is_quiet = true};

	return (recover(&rec, NULL, NULL));
}

enum bk_status
bk_recover_lossy(struct bk_client *c, int64_t ledger_id, int64_t *last_entry,
    int64_t *length)
{
	struct bk_recovery rec = {.c = c,
	    .ledger_id = ledger_id,
	    .lose = true,
	    .stop = true};

	return (recover(&rec, last_entry, length));
}

enum bk_status
bk_recover_check(struct bk_client *c, int64_t ledger_id,
    const struct bk_password *password, const struct bk_ledger_meta *known)
{
	struct bk_recovery rec = {.c = c,
	    .ledger_id = ledger_id,
	    .password = password,
	    .check_only = true,
	    .known = known};

	return (recover(&rec, NULL, NULL));
}

enum bk_status
bk_recover_parked(struct bk_client *c, const struct bk_due_ledger *due)
{
	struct bk_recovery rec = {.c = c,
	    .ledger_id = due->id,
	    .due = due,
	    .is_quiet = true};
	enum bk_status status = recover(&rec, NULL, NULL);

	return (status == BK_EHELD || status == BK_ENOLEDGER ? BK_OK : status);
}
