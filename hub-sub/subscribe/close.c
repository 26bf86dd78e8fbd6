/* close.c - closes each subscription, which makes the hubs store the acknowledgements. */
#include "hub-sub/subscribe/session_impl.h"

#include "base/log/log.h"
#include "client/hub/hub_consumer.h"

#include <signal.h>
#include <sysexits.h>

/* During shutdown, give up if no hub responds to a CLOSE request for this
 * long. The time in which a slow connection delays the response does not count. */
#define CLOSE_TIMEOUT (5 * BK_SECOND)
/* Total time for closing the subscriptions after a broken pipe. */
#define BROKEN_PIPE_TIMEOUT (60 * BK_MS)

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

void
close_on_response(struct bk_sub_topic *base, enum bk_status status)
{
	struct session *s = base->owner;

	((struct topic *)base)->has_ended = true;
	base->is_paused = false;
	if (s->done)
		return;
	if (status != BK_OK)
		abandon(s);
	else if (s->signo != SIGPIPE)
		bk_timer_set(s->close_timer, CLOSE_TIMEOUT);
}

static void
on_closed(void *session, enum bk_status status)
{
	(void)status;
	((struct session *)session)->done = true;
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
	bk_timer_set(s->close_timer, limit);
	if (s->o->subscriber != NULL && s->o->task == TASK_READ)
		bk_subscriber_close(s->topics, !s->acks_stored, on_closed, s);
	else
		s->done = true;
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
