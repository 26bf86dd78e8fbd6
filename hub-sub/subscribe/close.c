/* close.c - closes each subscription, which makes the hubs store the acknowledgements. */
#include "hub-sub/subscribe/session_impl.h"

#include "base/log/log.h"
#include "client/hub/hub_consumer.h"

#include <assert.h>
#include <signal.h>
#include <sysexits.h>

/* During shutdown, give up if no hub responds to a CLOSE request for this
 * long. The time in which a slow connection delays the response does not count. */
#define CLOSE_TIMEOUT (5 * BK_SECOND)
/* Total time for closing the subscriptions after a broken pipe. */
#define BROKEN_PIPE_TIMEOUT (60 * BK_MS)

static bk_hub_done_cb on_closed;

/* Stop delivery and have the hub store the acknowledgements. Return true if
 * on_closed() will be called with the result, or false if there is no subscription
 * to close. */
static bool
close_topic(struct topic *t)
{
	/* A worker hands its messages back individually. */
	uint64_t seen = t->session->worker == NULL ? t->seen : UINT64_MAX;

	if (t->beginning || t->session->o->subscriber == NULL ||
	    t->session->o->task != TASK_READ)
		return (false);
	/* Do not wait for a hub that has nothing to store. */
	if (t->sub != NULL && !bk_hub_attachment(t->sub).active &&
	    t->session->acks_stored)
		return (false);
	return (t->sub != NULL &&
	    bk_hub_sub_close_at(t->sub, seen, on_closed, t) == 0);
}

/* Return the next topic to close, or NULL. The structs of idle topics may have
 * been freed to save memory, although the topics are still subscribed. Those
 * structs are recreated and returned last. */
static struct topic *
next_unclosed(struct session *s)
{
	if (s->unclosed == NULL && s->o->subscriber != NULL)
		(void)bk_hub_unpark_next(s->hubs->hub);
	return (s->unclosed);
}

static void
close_some(struct session *s)
{
	struct topic *t;

	while (s->nclosing < PENDING_MAX && (t = next_unclosed(s)) != NULL) {
		s->unclosed = TAILQ_NEXT(t, next);
		s->nclosing += close_topic(t);
	}
	s->done |= s->nclosing == 0;
}

/* Stop waiting for the hubs to confirm the last acknowledgements. */
static void
abandon(struct session *s)
{
	s->done = true;
	if (s->acks_stored)
		return;
	if (s->signo != SIGPIPE)
		bk_log(BK_LOG_WARNING,
		    "no hub confirmed the latest acknowledgements; those "
		    "messages may be delivered again");
	if (s->exit == 0)
		s->exit = EX_TEMPFAIL;
}

void
close_on_timeout(void *arg)
{
	struct session *s = arg;
	int64_t left = bk_hub_time_left(s->hubs->hub, CLOSE_TIMEOUT);

	if (left > 0 && !s->acks_stored && s->signo != SIGPIPE)
		bk_timer_set(s->close_timer, left);
	else
		abandon(s);
}

static void
on_closed(void *arg, enum bk_status status,
    const struct bk_hub_response *response)
{
	struct topic *t = arg;
	struct session *s = t->session;

	(void)response;
	assert(s->closing);
	t->state = TOPIC_ENDED;
	s->nclosing--;
	if (s->done)
		return;
	if (status != BK_OK && status != BK_ENOENTRY) {
		abandon(s);
		return;
	}
	if (s->signo != SIGPIPE)
		bk_timer_set(s->close_timer, CLOSE_TIMEOUT);
	close_some(s);
}

static void
begin_close(struct session *s, int64_t limit)
{
	if (s->closing)
		return;
	s->closing = true;
	if (s->worker != NULL)
		worker_finish(s->worker);
	if (s->destination != NULL && s->destination->ops->closing != NULL)
		s->destination->ops->closing(s->destination);
	s->acks_stored = bk_hub_acks_stored(s->hubs->hub);
	s->unclosed = TAILQ_FIRST(&s->topics);
	bk_timer_set(s->close_timer, limit);
	close_some(s);
}

void
session_close(struct session *s)
{
	begin_close(s, CLOSE_TIMEOUT);
}

void
session_close_broken_pipe(struct session *s)
{
	s->ending = true;
	s->signo = SIGPIPE;
	begin_close(s, BROKEN_PIPE_TIMEOUT);
}
