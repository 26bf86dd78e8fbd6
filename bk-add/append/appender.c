/*
 * appender.c - opens the log or ledger that receives the entries,
 * and opens it again after a failure.
 *
 * Each attempt first looks up the log and its writer lock, and then takes the
 * first of these steps that applies:
 *
 * - Give up if the log was deleted or deliberately taken over.
 * - Recover the ledger that had entries in flight, and read back which of them
 *   are stored. This works even if another writer has recovered it first.
 * - Wait until another writer releases the lock.
 * - For --resume and -F, search the log for how much of the file it has.
 * - Open the log, and send the entries that are not stored.
 *
 * After a failure, this process keeps its writer lock until it opens the log
 * again. If the lock disappears before then, although the metadata store
 * session has not expired, another writer has taken the log over.
 */
#include "bk-add/append/appender.h"

#include "base/log.h"
#include "bk-add/append/read_back.h"
#include "bk-add/append/target_writer.h"
#include "bk-add/append/wait_notice.h"
#include "bk-add/position/position.h"
#include "client/name/lock_probe.h"
#include "client/name/named_log.h"
#include "loop/listen/listen.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

/* The longest random pause before the next attempt to open the log.
 * OUTAGE_PAUSE applies during an outage. LOCK_PAUSE applies while waiting for
 * the writer lock, so that the waiting writers do not all try at once. */
#define OUTAGE_PAUSE (3 * BK_SECOND)
#define LOCK_PAUSE (500 * BK_MS)
/* Time between checks of whether the owner of the writer lock has died. */
#define LOCK_CHECK (3 * BK_SECOND)

struct appender {
	struct bk_runtime *s;
	const struct options *o;
	struct bk_ingest *feed;
	struct bk_pending_items *pending;
	const struct tracker *tracker; /* NULL without --resume and -F */
	void *input;                   /* The argument for `tracker`. */
	struct waiting *waiting;
	struct target_writer
	    *writer; /* NULL unless it was opened successfully. */
	enum { OPENING, WRITING, ENDED } state;
	bool was_open; /* True once any writer has been open. */
	/* Number of input items passed to a writer so far. It is also the index
	 * in `pending` of the next item to send. */
	uint64_t sent;
	int64_t ledger_id; /* The ledger of the last entry sent, or -1. */
	/* True while the entries that a fenced ledger lacks are being sent
	 * again. A new ledger that the input needs for its next entry is
	 * deferred until then. */
	bool rewound, roll_deferred;

	bk_done_cb *closed; /* The callback of appender_close(), or NULL. */
	void *closed_arg;
	bool close_sent; /* True while target_writer_close() is in progress. */
	bool stopping;

	/* The running attempt to open the log, and the timer that starts the
	 * next one. */
	struct bk_fiber *opener;
	struct bk_timer *attempt;
	/* Timer that enforces the time limit of --wait while the log is being
	 * opened. */
	struct bk_timer *limit;
	struct wait_notice notice;
	/* The id of the named log, or -1 until the log has been opened. A
	 * different id later means that the log was deleted and created
	 * again. */
	int64_t chain_id;
	/* The id of the metadata store session in which this process had the
	 * writer lock, or 0. If the lock disappears while that session is still
	 * open, another writer has taken the log over. */
	uint64_t lock_session;
	/* The last failure, and its description. */
	enum bk_status status;
	char why[256];
};

static bk_watch_cb on_lock_released;
static void on_writer_failed(void *arg, enum bk_status status);

static bool
has_in_flight(const struct appender *a)
{
	return (bk_pending_popped(a->pending) < a->sent);
}

/* Return whether the input has ended and all of it is stored. */
static bool
is_all_stored(const struct appender *a)
{
	return (a->closed != NULL && bk_pending_first(a->pending) == NULL);
}

static void
cancel_attempt(struct appender *a)
{
	bk_timer_stop(a->attempt);
	bk_fiber_cancel(&a->opener);
	bk_meta_unwatch(a->s->meta, on_lock_released, a);
}

static void
drop_writer(struct appender *a)
{
	target_writer_free(a->writer);
	a->writer = NULL;
	a->rewound = false;
	bk_ingest_stall(a->feed, true);
}

static void
report_attempt(struct appender *a, bool opened)
{
	if (a->tracker != NULL && a->tracker->attempted != NULL)
		a->tracker->attempted(a->input, opened);
}

/* The functions below close the writer and handle failures. */

static void
report_closed(struct appender *a, enum bk_status status)
{
	assert(a->closed != NULL);
	a->state = ENDED;
	a->close_sent = true;
	cancel_attempt(a);
	bk_timer_stop(a->limit);
	a->closed(a->closed_arg, status);
}

static void
on_writer_closed(void *arg, enum bk_status status)
{
	struct appender *a = arg;

	/* If the close failed, reopen the log and close it again, because
	 * readers may not see the last entries of a ledger that stays open. */
	if (a->state == WRITING && a->o->wait != 0 && !a->stopping &&
	    (bk_waiting_can_help(status) || status == BK_EFENCED)) {
		a->close_sent = false;
		a->lock_session = 0;
		on_writer_failed(a, status);
	} else {
		report_closed(a, status);
	}
}

/* Close the writer if appender_close() has been called. For a named log, delay
 * that until all entries are acknowledged, because they may have to be sent
 * again. */
static void
close_if_due(struct appender *a)
{
	if (a->closed == NULL || a->close_sent || a->state == OPENING ||
	    (a->state == WRITING && a->o->is_name && !is_all_stored(a)))
		return;
	if (a->writer == NULL) {
		report_closed(a, a->status);
		return;
	}
	a->close_sent = true;
	target_writer_close(a->writer, on_writer_closed, a);
}

static void
set_failure(struct appender *a, enum bk_status status, const char *lock_owner)
{
	char who[BK_LOCK_OWNER_TEXT] = "";

	a->status = status;
	if (status == BK_EHELD && *lock_owner != '\0')
		bk_lock_owner_text(lock_owner, who);
	(void)snprintf(a->why, sizeof(a->why), "%s%s%s",
	    bk_runtime_status_text(a->s, status), *who != '\0' ? ": " : "",
	    who);
}

/* Stop trying, and report the failure in a->status to the user and to the input
 * reader. */
static void
give_up(struct appender *a)
{
	a->state = ENDED;
	cancel_attempt(a);
	bk_timer_stop(a->limit);
	if (is_all_stored(a)) {
		report_closed(a, a->status);
		return;
	}
	if (a->status == BK_EHELD && a->o->wait == 0)
		bk_log(BK_LOG_ERROR,
		    "%s: %s; use --wait to wait for it, or --fence to take over",
		    a->o->target, a->why);
	else if (a->tracker == NULL || !a->tracker->has_failed(a->input))
		bk_log(BK_LOG_ERROR, "%s: %s", a->o->target, a->why);
	if (!a->was_open) {
		bk_ingest_opened(a->feed, a->status);
		return;
	}
	bk_ingest_failed(a->feed, a->status);
	close_if_due(a);
}

/* Start or continue waiting after the failure in a->status, and return true.
 * Give up and return false if waiting cannot help, the time limit has passed or
 * the program is stopping. */
static bool
keep_waiting(struct appender *a)
{
	int64_t left = 0;

	if (!a->stopping && bk_waiting_can_help(a->status))
		left = waiting_continue(a->waiting, a->status, a->why);
	if (left == 0) {
		give_up(a);
		return (false);
	}
	if (left == BK_FOREVER)
		bk_timer_stop(a->limit);
	else
		bk_timer_set(a->limit, left);
	report_attempt(a, false);
	return (true);
}

static void
retry_later(struct appender *a)
{
	if (!keep_waiting(a))
		return;
	a->state = OPENING;
	bk_timer_set(a->attempt,
	    waiting_pause(a->waiting,
		a->status == BK_EHELD ? LOCK_PAUSE : OUTAGE_PAUSE));
	if (a->status != BK_EHELD && a->s->client.candidates.need != NULL)
		a->s->client.candidates.need(a->s->client.candidates.arg);
}

static void
attempt_failed(struct appender *a, enum bk_status status)
{
	set_failure(a, status, "");
	retry_later(a);
}

/* Start a new attempt to open the log without a pause. */
static void
retry_now(struct appender *a)
{
	a->state = OPENING;
	bk_timer_set(a->attempt, 0);
	if (a->o->wait != 0)
		bk_timer_set(a->limit, waiting_begin(a->waiting));
}

static void
on_writer_failed(void *arg, enum bk_status status)
{
	struct appender *a = arg;

	/* With --wait, a fenced or deleted ledger need not be fatal. If this
	 * writer lost its lock only because its metadata store session expired,
	 * another writer may have fenced or removed the ledger, and writing can
	 * resume later. Start a new attempt, which gives up if the log was
	 * deliberately taken over or deleted. */
	if (a->o->wait != 0 && !a->stopping &&
	    (status == BK_EFENCED ||
		(status == BK_ENOLEDGER &&
		    a->lock_session != bk_meta_session(a->s->meta)))) {
		set_failure(a, BK_EOUTCOME, "");
		retry_now(a);
	} else {
		attempt_failed(a, status);
	}
}

/* Timer callback for a log that is still being opened. Give up if a signal has
 * arrived or the time limit of --wait has passed. Otherwise keep waiting, and
 * log a timeout if no other reason for the wait has been logged. */
static void
on_limit(void *arg)
{
	struct appender *a = arg;

	if (a->state != OPENING)
		return;
	if (!waiting_is_reported(a->waiting) && !a->stopping)
		set_failure(a, BK_ETIMEOUT, "");
	if (!a->stopping &&
	    waiting_continue(a->waiting, a->status, a->why) > 0) {
		(void)keep_waiting(a);
		return;
	}
	drop_writer(a);
	give_up(a);
}

void
appender_store_failed(void *arg, enum bk_status status)
{
	struct appender *a = arg;

	if (a->state == ENDED || !a->s->local)
		return;
	set_failure(a, status, "");
	drop_writer(a);
	give_up(a);
}

/* The functions below send entries and receive the events of the writer. */

static bool
needs_ledger(const struct appender *a)
{
	return (a->tracker != NULL && a->tracker->needs_ledger(a->input));
}

static int
send_entry(struct appender *a, struct bk_bytes payload, int64_t *ledger_id,
    int64_t *entry_id)
{
	assert(a->state == WRITING && a->writer != NULL);
	a->rewound &= a->sent < bk_pending_pushed(a->pending);
	if (!a->rewound && (a->roll_deferred || needs_ledger(a))) {
		a->roll_deferred = false;
		target_writer_roll(a->writer);
	}
	if (target_writer_add(a->writer, payload, ledger_id, entry_id) == -1)
		return (-1);
	/* A new ledger id means that the log has rolled over. A rollover
	 * requires the writer lock, so record that this process has the lock in
	 * its current metadata store session. */
	if (a->ledger_id != -1 && a->ledger_id != *ledger_id)
		a->lock_session = bk_meta_session(a->s->meta);
	a->ledger_id = *ledger_id;
	a->sent++;
	return (0);
}

int
appender_add(struct appender *a, struct bk_bytes payload, int64_t *ledger_id,
    int64_t *entry_id)
{
	if (a->state == WRITING && a->sent == bk_pending_pushed(a->pending))
		return (send_entry(a, payload, ledger_id, entry_id));
	errno = EAGAIN;
	return (-1);
}

void
appender_extend(struct appender *a, struct bk_payloads *more)
{
	target_writer_extend(a->writer, more);
	a->sent += more->count;
}

/* Resend the entries that were not stored in the previous ledger, and then
 * continue reading the input. */
static void
on_writable(void *arg)
{
	struct appender *a = arg;
	struct bk_pending_item *item;

	while (a->state == WRITING && a->sent < bk_pending_pushed(a->pending)) {
		item = bk_pending_at(a->pending, a->sent);
		if (send_entry(a, bk_pending_payload_of(a->pending, item),
			&item->ledger_id, &item->id) == 0)
			continue;
		if (errno != EAGAIN && errno != EPIPE)
			attempt_failed(a, BK_ENOMEM);
		return;
	}
	bk_ingest_resume(a->feed);
}

/* Remove from the pending queue all entries up to `entry_id` of `ledger_id`,
 * which are now stored. That includes the entries of earlier ledgers. The
 * entries of one ledger have consecutive ids, so they are removed together. */
static void
pop_stored(struct appender *a, int64_t ledger_id, int64_t entry_id)
{
	while (has_in_flight(a)) {
		const struct bk_pending_item *first =
		    bk_pending_first(a->pending);
		uint64_t n = 1;

		if (first->ledger_id == ledger_id && first->id > entry_id)
			return;
		if (first->ledger_id == ledger_id)
			n = MIN((uint64_t)(entry_id - first->id) + 1,
			    a->sent - bk_pending_popped(a->pending));
		if (a->tracker != NULL)
			a->tracker->stored(a->input, (size_t)n);
		bk_ingest_pop_many(a->feed, (size_t)n);
	}
}

static void
on_acked(void *arg, int64_t ledger_id, int64_t entry_id)
{
	struct appender *a = arg;

	waiting_end(a->waiting);
	pop_stored(a, ledger_id, entry_id);
	close_if_due(a);
}

static void
on_rewind(void *arg)
{
	struct appender *a = arg;

	a->sent = bk_pending_popped(a->pending);
	a->rewound = true;
}

static enum bk_status
describe(void *arg, const struct bk_ledger_meta *previous,
    struct bk_ledger_meta *next)
{
	struct appender *a = arg;
	enum bk_status status = position_carry(previous, next);

	if (status != BK_OK || a->tracker == NULL ||
	    (a->state == OPENING && is_all_stored(a)))
		return (status);
	a->roll_deferred |= a->rewound && needs_ledger(a);
	return (a->tracker->describe(a->input, previous, next));
}

/* The functions below are the steps of an attempt to open the log. */

static void
open_failed(struct appender *a, enum bk_status status, const char *lock_owner)
{
	if (!a->o->is_name) {
		a->state = ENDED;
		bk_ingest_opened(a->feed, status);
	} else if (status == BK_EVERSION && a->tracker != NULL) {
		retry_now(a);
	} else {
		/* Opening the log can fail with BK_EFENCED merely because a
		 * response was lost. With --wait, treat that error as a version
		 * conflict (BK_EVERSION), so that the open is retried. */
		set_failure(a,
		    status == BK_EFENCED && a->o->wait != 0 ? BK_EVERSION :
							      status,
		    lock_owner);
		retry_later(a);
	}
}

static void
start_writing(struct appender *a)
{
	bool first = !a->was_open;

	assert(a->writer != NULL);
	a->state = WRITING;
	a->was_open = true;
	a->lock_session = bk_meta_session(a->s->meta);
	a->ledger_id = -1;
	bk_timer_stop(a->limit);
	/* Opening the log does not end the wait of --wait; on_acked() ends it
	 * once an entry is stored. If there is no entry to send, no
	 * acknowledgement will come, so end the wait now. */
	if (bk_pending_first(a->pending) == NULL)
		waiting_end(a->waiting);
	if (a->chain_id == -1 && a->o->wait != 0)
		a->chain_id = target_writer_chain_id(a->writer);
	bk_ingest_stall(a->feed, false);
	report_attempt(a, true);
	bk_notify_ready(a->o->ready_fd);
	if (first)
		bk_ingest_opened(a->feed, BK_OK);
	else
		on_writable(a);
	close_if_due(a);
}

static void
open_writer(struct appender *a)
{
	static const struct target_writer_events events = {
	    .acked = on_acked,
	    .writable = on_writable,
	    .failed = on_writer_failed,
	    .rewind = on_rewind,
	    .describe = describe,
	};
	char lock_owner[BK_LOCK_OWNER_SIZE];
	enum bk_status status;

	assert(a->writer == NULL && !has_in_flight(a));
	a->lock_session = 0;
	bk_meta_unwatch(a->s->meta, on_lock_released, a);
	status = target_writer_open(a->s, a->o, a->was_open, &events, a,
	    lock_owner, &a->writer);
	if (status == BK_OK)
		start_writing(a);
	else if (!bk_fiber_cancelled())
		open_failed(a, status, lock_owner);
}

/* Drop the entries in flight that their ledger has stored. If retention has
 * removed the ledger, send all its unacknowledged entries again. */
static enum bk_status
settle_in_flight(struct appender *a)
{
	int64_t last;
	enum bk_status status;

	assert(a->writer == NULL);
	status = read_back(&a->s->client, a->o, a->pending, a->sent,
	    a->ledger_id, &last);
	if (status != BK_OK && status != BK_ENOLEDGER)
		return (status);
	pop_stored(a, a->ledger_id, status == BK_OK ? last : -1);
	a->sent = bk_pending_popped(a->pending);
	return (BK_OK);
}

/* Run the tracker's search. If the file has no new lines, finish without opening
 * the log, which would add an empty ledger. */
static enum bk_status
search(struct appender *a)
{
	enum bk_status status = a->tracker->search(a->input);

	/* The search may have discarded the pending entries in order to
	 * read the file from another position. Reset a->sent, so that sending
	 * continues with the oldest entry that is still pending. */
	a->sent = bk_pending_popped(a->pending);
	if (status == BK_OK && !a->was_open && !a->o->fence &&
	    a->tracker->end_if_idle != NULL &&
	    a->tracker->end_if_idle(a->input)) {
		waiting_end(a->waiting);
		a->state = ENDED;
		a->status = BK_OK;
		bk_ingest_opened(a->feed, BK_OK);
	}
	return (status);
}

static void
on_lock_released(void *arg, enum bk_watch_event event, const char *path)
{
	struct appender *a = arg;

	(void)event;
	(void)path;
	if (a->state == OPENING && a->opener == NULL && a->status == BK_EHELD)
		bk_timer_set(a->attempt, waiting_pause(a->waiting, LOCK_PAUSE));
}

/* --fence applies only until the log has been open. */
static bool
must_wait(const struct appender *a, const struct bk_lock_probe *p)
{
	return (p->lock == BK_LOCK_TAKEN && (!a->o->fence || a->was_open));
}

static void
wait_for_lock(struct appender *a, const struct bk_lock_probe *p)
{
	if (is_all_stored(a)) {
		/* All entries are stored, so finish without waiting for the
		 * writer lock. The lock's current owner will close the last
		 * ledger that this process wrote. */
		report_closed(a, BK_OK);
		return;
	}
	set_failure(a, BK_EHELD, p->owner);
	if (!keep_waiting(a))
		return;
	bk_timer_set(a->attempt, LOCK_CHECK);
	if (a->o->follow)
		wait_notice_update(&a->notice, a->s, a->o, p);
}

/* Look up the log and its lock. Fail if it was deleted or taken over. */
static enum bk_status
probe(struct appender *a, struct bk_lock_probe *p)
{
	enum bk_status status;

	bk_meta_unwatch(a->s->meta, on_lock_released, a);
	status = bk_lock_probe(&a->s->tree, a->o->target,
	    (struct bk_watch){on_lock_released, a}, p);
	if (status != BK_OK)
		return (status);
	if (a->was_open &&
	    (p->chain_id == -1 ||
		(a->chain_id != -1 && p->chain_id != a->chain_id)))
		return (BK_ENONAME);
	if (p->lock != BK_LOCK_OURS && !is_all_stored(a) &&
	    a->lock_session != 0 &&
	    a->lock_session == bk_meta_session(a->s->meta))
		return (BK_EFENCED);
	if (p->lock != BK_LOCK_TAKEN)
		wait_notice_clear(&a->notice, a->s);
	return (BK_OK);
}

/* Take the steps before the log can be opened. The lock is probed again after
 * each of them. */
static enum bk_status
prepare(struct appender *a, struct bk_lock_probe *p)
{
	bool searched = a->tracker == NULL;
	enum bk_status status = BK_OK;

	while (status == BK_OK && a->state == OPENING &&
	    (status = probe(a, p)) == BK_OK) {
		if (has_in_flight(a)) {
			status = settle_in_flight(a);
		} else if (must_wait(a, p)) {
			break;
		} else if (!searched && !is_all_stored(a)) {
			searched = true;
			status = search(a);
		} else if (p->lock == BK_LOCK_OURS) {
			a->lock_session = 0;
			return (bk_lock_probe_release(&a->s->tree, p));
		} else {
			break;
		}
	}
	return (status);
}

static void
attempt(void *arg)
{
	struct appender *a = arg;
	struct bk_lock_probe p = {0};
	enum bk_status status = BK_OK;

	if (!bk_fiber_cancelled() && (a->o->wait != 0 || a->tracker != NULL))
		status = prepare(a, &p);
	if (bk_fiber_cancelled() || a->state != OPENING)
		return;
	if (status == BK_EEXIST) {
		a->status = status;
		(void)snprintf(a->why, sizeof(a->why),
		    "ledger %" PRId64
		    " holds another log's entries, because its "
		    "id was reused; run 'bk-ledger cluster restored', and see "
		    "bk-trouble(7) before you use this log again",
		    a->ledger_id);
		give_up(a);
	} else if (status != BK_OK) {
		attempt_failed(a, status);
	} else if (must_wait(a, &p)) {
		wait_for_lock(a, &p);
	} else {
		open_writer(a);
	}
}

static void
start_attempt(void *arg)
{
	struct appender *a = arg;

	cancel_attempt(a);
	drop_writer(a);
	if (bk_fiber_start(a->s->env, &a->opener, attempt, a) != BK_OK)
		attempt_failed(a, BK_ENOMEM);
}

/* The functions below create, close and free the appender. */

struct appender *
appender_new(struct bk_runtime *s, const struct options *o,
    struct bk_ingest *feed, struct waiting *waiting,
    const struct tracker *tracker, void *input)
{
	struct appender *a = malloc(sizeof(*a));

	if (a == NULL)
		return (NULL);
	*a = (struct appender){.s = s,
	    .o = o,
	    .feed = feed,
	    .pending = bk_ingest_pending(feed),
	    .tracker = tracker,
	    .input = input,
	    .waiting = waiting,
	    .attempt = bk_timer_new(s->loop, start_attempt, a),
	    .limit = bk_timer_new(s->loop, on_limit, a),
	    .chain_id = -1};
	if (a->attempt == NULL || a->limit == NULL) {
		appender_free(a);
		return (NULL);
	}
	set_failure(a, BK_ETIMEOUT, "");
	retry_now(a);
	return (a);
}

void
appender_free(struct appender *a)
{
	if (a == NULL)
		return;
	wait_notice_clear(&a->notice, a->s);
	bk_fiber_cancel(&a->opener);
	bk_meta_unwatch(a->s->meta, on_lock_released, a);
	target_writer_free(a->writer);
	bk_timer_free(a->attempt);
	bk_timer_free(a->limit);
	free(a);
}

void
appender_close(struct appender *a, bk_done_cb *cb, void *arg)
{
	a->closed = cb;
	a->closed_arg = arg;
	close_if_due(a);
}

void
appender_stop(struct appender *a)
{
	a->stopping = true;
	if (a->was_open)
		bk_timer_set(a->limit, 0);
}
