/*
 * state.c - decides when a session ends, and with which exit status.
 *
 * Ending a session only tells the destination that no more messages will arrive.
 * Once the destination has no pending messages, close.c closes the subscriptions.
 */
#include "hub-sub/subscribe/session_impl.h"

#include "base/log/log.h"
#include "client/worker/holder.h"

#include <errno.h>
#include <string.h>
#include <sysexits.h>

void
session_wake(struct session *s)
{
	if (s->holder != NULL)
		bk_holder_wake(s->holder);
}

static void
finish(struct session *s, bool all)
{
	s->ending = true;
	session_wake(s);
	if (s->destination != NULL)
		s->destination->ops->finish(s->destination, all);
	else
		s->done = true;
}

void
session_end(struct session *s, int status)
{
	if (s->exit == 0)
		s->exit = status;
	if (!s->ending)
		finish(s, s->exit == 0);
}

void
session_interrupt(struct session *s)
{
	if (s->interrupted || s->closing)
		return;
	s->interrupted = true;
	finish(s, false);
}

void
session_abort(struct session *s, int status)
{
	if (s->exit == 0)
		s->exit = status;
	session_interrupt(s);
}

void
session_out_of_memory(struct session *s)
{
	bk_log(BK_LOG_ERROR, "%s", strerror(ENOMEM));
	session_end(s, EX_OSERR);
}

void
session_end_if_no_topics(struct session *s)
{
	if (s->listed && s->ntopics == 0)
		session_end(s, 0);
}

void
session_topic_ended(struct session *s, int status)
{
	if (s->exit == 0)
		s->exit = status;
	s->ntopics--;
	/* Shut down if one subscription fails. Otherwise hub-sub would appear
	 * healthy while nothing consumes that topic. */
	if (status != 0 && options_consume(s->o))
		session_interrupt(s);
	session_end_if_no_topics(s);
}

bool
session_expects_messages(const struct session *s)
{
	return (!s->ending && s->left != 0);
}

bool
session_is_interrupted(const struct session *s)
{
	return (s->interrupted);
}

bool
session_is_signalled(const struct session *s)
{
	return (s->signalled);
}
