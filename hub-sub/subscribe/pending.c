/*
 * pending.c - tracks the topics that are not subscribed to yet: those that await their
 * first response, and those that await a retry for --wait.
 */
#include "hub-sub/subscribe/session_impl.h"

#include "client/hub/hub_consumer.h"

#include <assert.h>

/* The retry interval of --wait, for hubs that do not notify a waiting client
 * when a subscription becomes free. */
#define RETRY_INTERVAL (250 * BK_MS)

void
pending_add(struct topic *t)
{
	assert(!t->beginning);
	t->beginning = true;
	t->session->nbeginning++;
}

void
pending_responded(struct topic *t)
{
	struct session *s = t->session;

	if (!t->beginning)
		return;
	assert(s->nbeginning > 0);
	t->beginning = false;
	if (s->nbeginning-- == PENDING_MAX)
		s->below_limit(s);
}

static void
retry_by(struct session *s, int64_t due)
{
	if (due >= s->retry_due)
		return;
	s->retry_due = due;
	bk_timer_set(s->retry_timer, due - bk_clock_now());
}

void
pending_retry_now(void *arg)
{
	retry_by(arg, bk_clock_now());
}

bool
pending_retry_later(struct topic *t, enum bk_status status,
    const struct bk_hub_response *refusal)
{
	struct session *s = t->session;

	if (!s->o->wait || (!s->ending && bk_clock_now() >= s->wait_deadline))
		return (false);
	hint_waiting(t->session, topic_name(t), status);
	retry_by(s,
	    bk_hub_will_notify(t->base.sub, refusal) ?
		s->wait_deadline :
		bk_clock_now() + RETRY_INTERVAL);
	bk_sub_topic_detach(&t->base);
	TAILQ_INSERT_TAIL(&s->again, t, waits);
	return (true);
}
