/*
 * named_log_next.c - appends the next ledger to a named log.
 *
 * That takes three steps under the writer lock, and a crash after any of them
 * is safe:
 *
 * - Step 1 closes the last ledger. A new writer recovers it instead.
 * - Step 2 creates a ledger whose metadata refers to the log's list of ledgers
 *   (the chain).
 * - Step 3 appends the ledger to the chain, in a transaction that checks that
 *   the ledger's metadata is unchanged.
 *
 * Adds are accepted only after step 3. After a takeover, the old writer's step
 * 3 fails, and the new writer's step 1 fences the old writer's ledger.
 */
#include "client/name/writer/named_log_writer_impl.h"

#include "client/core/placement.h"
#include "client/ledger/ledger_times.h"
#include "client/ledger/recovery/recover.h"
#include "client/name/earlier.h"
#include "client/name/previous_end.h"
#include "client/name/retention/last_ledger.h"
#include "client/name/shipper_state.h"

#include <assert.h>
#include <string.h>

#define RETRY_DELAY BK_SECOND
/* With outlasts_outages, the pause counts against the caller's own timeout. */
#define SHORT_RETRY_DELAY (250 * BK_MS)

/*
 * Return whether to retry a failed step of a rollover. Only automatic rollovers
 * and those that a repair has forced are retried, and only after errors that an
 * outage can cause. With outlasts_outages, every rollover is retried.
 *
 * Retrying ends once an add has been blocked for add_timeout. If too few
 * bookies are writable for an ack quorum, the limit is that of a writer with an
 * open ledger instead.
 */
static bool
may_retry(const struct bk_named_log_writer *w, enum bk_status status)
{
	const struct bk_client *c = w->client;
	bool no_quorum = status == BK_ENOTENOUGH &&
	    c->writable < w->ledger_params.ack_quorum;

	if (w->step == OPENING || w->abandoned)
		return (false);
	if (!c->outlasts_outages &&
	    ((w->cause != ROLL_AUTOMATIC && !w->was_fenced) || w->closing))
		return (false);
	if (w->add_waits &&
	    bk_now(c->env) - w->waits_since >=
		(no_quorum ? bk_client_outage_timeout(c) : c->add_timeout))
		return (false);
	return (
	    bk_named_log_is_outage(status) || bk_writer_outlasts(c, status));
}

bool
bk_named_log_retry(const struct bk_named_log_writer *w, enum bk_status *status)
{
	const struct bk_client *c = w->client;
	int64_t delay = c->outlasts_outages ? SHORT_RETRY_DELAY : RETRY_DELAY;

	return (may_retry(w, *status) &&
	    (*status = bk_sleep(c->env, delay)) == BK_OK);
}

/* The functions below create a ledger and forward its writer's callbacks. */

static void
writer_acked(void *arg, int64_t last_entry)
{
	struct bk_named_log_writer *w = arg;

	w->events.acked(w->arg, bk_writer_ledger(w->writer), last_entry);
}

static void
writer_writable(void *arg)
{
	struct bk_named_log_writer *w = arg;

	if (w->step == WRITING)
		w->events.writable(w->arg);
}

/* Handle the failure of the current ledger's writer. If that ledger is
 * accepting entries, fail the named log's writer too, unless a repair may have
 * fenced the ledger. If the ledger is being closed or appended to the log, only
 * record the error, because that operation reports it. */
static void
writer_failed(void *arg, enum bk_status status)
{
	struct bk_named_log_writer *w = arg;

	w->writer_status = status;
	if (!bk_named_log_has_ledger(w))
		return;
	if (bk_named_log_is_fence(status))
		bk_named_log_next_ledger(w, ROLL_AUTOMATIC);
	else
		bk_named_log_fail(w, status);
}

static void
writer_replaced(void *arg, const char *lost, enum bk_status why,
    const char *spare, int64_t entry)
{
	struct bk_named_log_writer *w = arg;

	if (w->events.replaced != NULL)
		w->events.replaced(w->arg, lost, why, spare, entry);
}

/* The timer's callback decides whether a rollover is due. */
static void
writer_close_requested(void *arg)
{
	struct bk_named_log_writer *w = arg;

	if (w->step == WRITING)
		bk_named_log_set_timer(w, 0);
}

static const struct bk_writer_events writer_events = {
    .acked = writer_acked,
    .writable = writer_writable,
    .failed = writer_failed,
    .replaced = writer_replaced,
    .close_requested = writer_close_requested,
};

/* Fill `m` with the custom metadata of the next ledger: the keys from the
 * application's describe() callback, and the keys that link the ledger to its
 * named log. If `continues` is true, the ledger belongs to the current run. */
static enum bk_status
describe(struct bk_named_log_writer *w, bool continues,
    struct bk_ledger_meta *m)
{
	int64_t lag_ms = bk_named_log_choose_lag(w);
	enum bk_status status = BK_OK;

	w->outdated = false;
	if (lag_ms > 0 && bk_ledger_declare_lag(m, lag_ms) != 0)
		return (BK_ENOMEM);
	if (w->events.describe != NULL)
		status = w->events.describe(w->arg,
		    w->has_previous ? &w->previous : NULL, m);
	if (w->has_previous) {
		const struct bk_chain_snapshot *at =
		    bk_writer_lock_chain(w->lock);

		bk_previous_end_set(m, bk_chain_last_ledger(at), &w->previous);
		bk_earlier_set(m, at, &w->previous);
		if (status == BK_OK)
			status = bk_journal_carry(w->client,
			    bk_chain_last_ledger(at), &w->previous,
			    w->params.ledger.keyring, m);
	}
	if (continues &&
	    (bk_ledger_meta_set_number(m, BK_RUN_KEY,
		 (int64_t)w->run_position) != 0 ||
		(w->params.stream &&
		    bk_ledger_meta_set_number(m, BK_STREAM_KEY, 1) != 0)))
		return (BK_ENOMEM);
	if (bk_ledger_set_chain_id(m, bk_writer_lock_chain_id(w->lock)) != 0 ||
	    bk_ledger_meta_set_custom(m, BK_NAME_KEY, w->name,
		strlen(w->name)) != 0)
		return (BK_ENOMEM);
	return (status);
}

/* Select the quorum sizes of the next ledger, and return whether enough bookies
 * are writable for it. If the log's settings have changed and need more bookies
 * than are writable, keep the previous sizes. */
bool
bk_named_log_choose_quorum(struct bk_named_log_writer *w)
{
	struct bk_ledger_params p =
	    bk_named_log_ledger_params(&w->params, &w->settings, w->client);

	if (w->step == OPENING ||
	    bk_placement_check_writable(w->client,
		bk_ledger_params_needed(&p)) == BK_OK)
		w->ledger_params = p;
	return (bk_placement_check_writable(w->client,
		    bk_ledger_params_needed(&w->ledger_params)) == BK_OK);
}

static enum bk_status
create_ledger(struct bk_named_log_writer *w)
{
	struct bk_ledger_params p;
	struct bk_ledger_meta m;
	enum bk_status status;

	assert(w->writer == NULL);
	(void)bk_named_log_choose_quorum(w);
	p = w->ledger_params;
	p.query_space = true;
	if (w->id_queue.count > 0 && bk_ahead_take(&w->id_queue) == BK_OK)
		p.new_id = &w->first_id;
	/* The writer would have continued without the missing bookies if the
	 * repair had left its ledger open. */
	p.allow_degraded |= w->was_fenced;
	if (w->step != OPENING && w->has_previous)
		p.previous = &w->previous;
	w->writer_status = BK_OK;
	bk_ledger_meta_init(&m);
	if ((status = describe(w, bk_named_log_continues_run(w), &m)) ==
	    BK_OK) {
		p.custom = m.custom;
		p.ncustom = m.ncustom;
		status = bk_writer_create(w->client, &p, &writer_events, w,
		    &w->writer);
	}
	bk_ledger_meta_fini(&m);
	if (status == BK_OK && w->has_previous)
		bk_writer_set_previous(w->writer, &w->previous);
	return (status);
}

static void
accept_adds(struct bk_named_log_writer *w)
{
	/* A later writer fences only the last ledger that the log lists. */
	assert(bk_chain_last_ledger(bk_writer_lock_chain(w->lock)) ==
	    bk_writer_ledger(w->writer));
	bk_named_log_use_settings(w, &bk_writer_lock_chain(w->lock)->chain);
	bk_named_log_reset_meters(w);
	w->step = WRITING;
	w->add_waits = w->was_fenced = false;
	bk_named_log_trim(w);
}

/* Append the new ledger to the log, and accept adds. */
static enum bk_status
append_ledger(struct bk_named_log_writer *w)
{
	enum bk_status status;
	int32_t version;

	assert(w->writer != NULL);
	do {
		bool is_lagged =
		    bk_ledger_is_lagged(bk_writer_meta(w->writer, &version));

		status = bk_writer_lock_append(w->lock,
		    bk_writer_ledger(w->writer), version, is_lagged);
	} while (bk_named_log_retry(w, &status));
	if (status != BK_OK || (status = w->writer_status) != BK_OK)
		return (status);
	accept_adds(w);
	return (BK_OK);
}

/* The functions below close the last ledger. */

/* Recover the log's last ledger, and keep its metadata in w->previous. A ledger
 * that was deleted manually needs no recovery. */
static enum bk_status
recover_last(struct bk_named_log_writer *w)
{
	int64_t id = bk_chain_last_ledger(bk_writer_lock_chain(w->lock));
	enum bk_status status = BK_ENOLEDGER;

	bk_ledger_meta_fini(&w->previous);
	bk_ledger_meta_init(&w->previous);
	if (id != -1)
		status = bk_recover(w->client, id, &w->params.ledger.password,
		    NULL, NULL);
	if (status == BK_OK)
		status = bk_ledger_read(w->client->tree, id, BK_NO_WATCH,
		    &w->previous, NULL);
	w->has_previous = status == BK_OK;
	return (status == BK_ENOLEDGER ? BK_OK : status);
}

/* Mark the writer's first ledger as a continuation of the log's last ledger,
 * whose metadata is `m`. Retention then counts the two as one ledger; see
 * BK_RUN_KEY. */
static void
join_run(struct bk_named_log_writer *w, const struct bk_ledger_meta *m)
{
	int64_t position = bk_ledger_meta_number(m, BK_RUN_KEY);

	w->cause = ROLL_REQUEST;
	w->run_position =
	    position >= 0 ? (uint64_t)position : w->settings.count - 1;
}

enum bk_status
bk_named_log_first_ledger(struct bk_named_log_writer *w)
{
	enum bk_status status = BK_OK;

	assert(w->step == OPENING && w->lock != NULL);
	if (bk_named_log_reuses(w) && !w->has_previous &&
	    w->last_ledger != -1 &&
	    (status = w->params.reuse->claim(w, &writer_events)) != BK_OK)
		return (status);
	if (w->writer != NULL) {
		join_run(w, &w->previous);
		accept_adds(w);
		return (BK_OK);
	}
	if (!w->has_previous ||
	    w->last_ledger !=
		bk_chain_last_ledger(bk_writer_lock_chain(w->lock)))
		status = recover_last(w);
	if (w->has_previous && w->params.continues)
		join_run(w, &w->previous);
	if (status == BK_OK)
		status = create_ledger(w);
	return (status == BK_OK ? append_ledger(w) : status);
}

/* Close and free the current ledger's writer for a rollover. If the close fails
 * but all entries are acknowledged, only the metadata update is missing. In
 * that case the writer may retry, by closing the ledger through a recovery. */
static enum bk_status
retire_ledger(struct bk_named_log_writer *w)
{
	enum bk_status status = bk_writer_finish(w->writer);

	if (status == BK_OK) {
		bk_ledger_meta_fini(&w->previous);
		w->has_previous = bk_ledger_meta_copy(&w->previous,
				      bk_writer_meta(w->writer, NULL)) == 0;
		status = w->has_previous ? BK_OK : BK_ENOMEM;
	} else if (bk_named_log_is_fence(status)) {
		if ((status = bk_named_log_settle_fenced(w, status)) != BK_OK)
			return (status);
	} else if (bk_writer_lac(w->writer) != bk_writer_pushed(w->writer)) {
		return (status);
	}
	bk_writer_free(w->writer);
	w->writer = NULL;
	while (bk_named_log_retry(w, &status))
		status = recover_last(w);
	return (status);
}

/* Without bookies for a new ledger, append a placeholder (see last_ledger.h), so
 * that the closed ledger can expire while the writer pauses. */
static enum bk_status
append_placeholder(struct bk_named_log_writer *w)
{
	struct bk_ledger_meta custom;
	enum bk_status status;
	int64_t id;

	assert(w->writer == NULL);
	if (w->settings.keep_age_ms == 0 || !w->has_previous ||
	    w->previous.last_entry < 0 || w->params.stream)
		return (BK_OK);
	bk_ledger_meta_init(&custom);
	if ((status = describe(w, true, &custom)) == BK_OK)
		status = bk_placeholder_create(w->client->tree, &w->previous,
		    &custom, &id);
	bk_ledger_meta_fini(&custom);
	if (status != BK_OK)
		return (status);
	do
		status = bk_writer_lock_append(w->lock, id, 0,
		    bk_named_log_choose_lag(w) > 0);
	while (bk_named_log_retry(w, &status));
	return (status == BK_OK ? recover_last(w) : status);
}

/* Replace the current ledger. On success, the writer is WRITING, or PAUSED if
 * bookies are lacking and no add needs them yet. */
static enum bk_status
roll_once(struct bk_named_log_writer *w)
{
	enum bk_status status;

	assert(w->step == ROLLING);
	if (w->writer != NULL && (status = retire_ledger(w)) != BK_OK)
		return (status);
	if (w->was_fenced && w->closing && !w->outdated)
		return (BK_OK);
	do {
		status = create_ledger(w);
		if (status == BK_ENOTENOUGH && !w->add_waits &&
		    (status = append_placeholder(w)) == BK_OK) {
			/* An add may have arrived in the meantime. */
			if (!w->add_waits) {
				w->step = PAUSED;
				return (BK_OK);
			}
			status = create_ledger(w);
		}
	} while (bk_named_log_retry(w, &status));
	return (status == BK_OK ? append_ledger(w) : status);
}

static void
roll(void *arg)
{
	struct bk_named_log_writer *w = arg;
	enum bk_status status =
	    bk_fiber_cancelled() ? BK_ECANCELED : roll_once(w);

	if (bk_fiber_cancelled())
		return;
	bk_event_signal(&w->job_ended);
	if (status != BK_OK)
		bk_named_log_fail(w, status);
	else if (w->step == PAUSED || w->closing)
		return;
	else if (w->outdated)
		bk_named_log_next_ledger(w, ROLL_REQUEST);
	else
		w->events.writable(w->arg);
}

void
bk_named_log_next_ledger(struct bk_named_log_writer *w,
    enum bk_roll_cause cause)
{
	assert(bk_named_log_has_ledger(w) || w->step == PAUSED ||
	    w->roller == NULL);
	w->step = ROLLING;
	w->cause = cause;
	bk_named_log_stop_timer(w);
	/* Without memory for the fiber, the timer calls this function again. */
	if (bk_fiber_start(w->client->env, &w->roller, roll, w) != BK_OK)
		bk_named_log_set_timer(w, RETRY_DELAY);
}
