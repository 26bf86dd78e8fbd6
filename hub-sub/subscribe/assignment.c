/*
 * assignment.c - acknowledges the received messages, and checks whether they are still
 * assigned to this process after a reconnect.
 *
 * Without --shared, a reconnect gives this process every message after the
 * subscription's acknowledged position. With --shared, the process keeps only
 * the messages that the hub has kept for it or assigns to it again.
 */
#include "hub-sub/subscribe/assignment.h"

#include "client/hub/hub_consumer.h"
#include "hub-sub/subscribe/ack_tracker.h"
#include "hub-sub/subscribe/session_impl.h"

#include <assert.h>

static void
consume(struct topic *t, uint64_t id)
{
	assert(t->session->worker == NULL);
	if (t->session->o->subscriber != NULL && t->base.sub != NULL)
		bk_hub_consume(t->base.sub, id);
}

/* Messages that were read but are not acknowledged yet must not fill the window, because
 * the reader would then wait. */
static void
extend_window(const struct topic *t)
{
	const struct options *o = t->session->o;

	if (o->grows_window && t->base.sub != NULL)
		bk_hub_extend_window(t->base.sub, o->prefs.window, t->read);
}

void
topic_note_read(struct topic *t, uint64_t first_id, size_t n)
{
	t->read += (uint32_t)n;
	if (t->session->worker != NULL)
		worker_note_read(t, first_id, n);
	else if (t->session->o->grows_window && t->base.sub != NULL)
		bk_hub_adapt_window(t->base.sub, n);
	extend_window(t);
}

void
topic_acknowledge(struct topic *t, uint64_t id, size_t n)
{
	assert(t->read >= n);
	t->read -= (uint32_t)n;
	extend_window(t);
	if (t->session->worker != NULL)
		worker_acknowledge(t, id, n);
	else
		consume(t, id);
	if (id == t->last && options_name_one_topic(t->session->o))
		drain_hurry(t->session->drain);
}

void
assignment_begin(struct topic *t, uint64_t id, void *owner)
{
	ack_tracker_add(&t->tracker, id, owner);
}

void *
assignment_owner(const struct topic *t, uint64_t id)
{
	void **owner = ack_tracker_owner(t->tracker, id);

	return (owner != NULL ? *owner : NULL);
}

void
assignment_report(struct topic *t, const struct bk_hub_outcome *o)
{
	if (t->base.sub != NULL && t->session->o->subscriber != NULL &&
	    bk_hub_report(t->base.sub, o) == -1)
		session_out_of_memory(t->session);
}

void
assignment_flush(struct topic *t)
{
	if (t->base.sub != NULL)
		bk_hub_report_now(t->base.sub);
}

void
assignment_end(struct topic *t, const struct bk_hub_outcome *o)
{
	void **owner = ack_tracker_owner(t->tracker, o->id);
	uint64_t position;

	if (owner != NULL)
		*owner = NULL;
	if (t->session->worker != NULL) {
		(void)ack_tracker_finish(&t->tracker, o->id);
		worker_conclude(t, o);
		return;
	}
	assignment_report(t, o);
	if (o->kind == BK_OUTCOME_DONE &&
	    (position = ack_tracker_finish(&t->tracker, o->id)) != 0)
		consume(t, position);
}

bool
assignment_any(const struct topic *t)
{
	return (t->tracker != NULL);
}

bool
assignment_is_stored(const struct topic *t)
{
	return (bk_hub_keeps_jobs(t->base.sub));
}

uint32_t
assignment_attachment(const struct topic *t)
{
	return (
	    t->base.sub != NULL ? bk_hub_attachment(t->base.sub).number : 0);
}

static bool
is_lost(const struct topic *t, uint64_t id)
{
	if (t->session->worker != NULL)
		return (t->base.sub == NULL || !worker_holds(t, id));
	return (t->session->o->subscriber != NULL && t->base.sub == NULL);
}

enum bk_assignment
assignment_check(const struct topic *t, uint64_t id, uint32_t *attachment)
{
	struct bk_hub_attachment now;

	if (t->session->o->subscriber == NULL)
		return (BK_ASSIGNMENT_HELD);
	if (is_lost(t, id))
		return (BK_ASSIGNMENT_LOST);
	now = bk_hub_attachment(t->base.sub);
	if (!now.active)
		return (BK_ASSIGNMENT_UNKNOWN);
	if (bk_id_set_has(&t->skipped, id))
		return (BK_ASSIGNMENT_SKIPPED);
	if (now.number != *attachment && id <= now.position)
		return (BK_ASSIGNMENT_CONSUMED);
	*attachment = now.number;
	return (bk_hub_is_halted(t->base.sub) ? BK_ASSIGNMENT_HALTED :
						BK_ASSIGNMENT_HELD);
}
