/*
 * state.c - decides when a run ends, and with which exit status.
 *
 * Ending a run only tells the destination that no more messages will arrive.
 * Once the destination has no pending messages, close.c closes the subscriptions.
 */
#include "hub-sub/state.h"

#include "base/log.h"

#include <errno.h>
#include <string.h>
#include <sysexits.h>

void
run_wake_worker(struct run *r)
{
	if (r->worker == NULL || r->worker_woken)
		return;
	bk_timer_set(r->worker_timer, 0);
	r->worker_woken = true;
}

static void
finish(struct run *r, bool all)
{
	r->ending = true;
	run_wake_worker(r);
	if (r->destination != NULL)
		r->destination->ops->finish(r->destination, all);
	else
		r->done = true;
}

void
run_end(struct run *r, int status)
{
	if (r->exit == 0)
		r->exit = status;
	if (!r->ending)
		finish(r, r->exit == 0);
}

void
run_interrupt(struct run *r)
{
	if (r->interrupted || r->closing)
		return;
	r->interrupted = true;
	finish(r, false);
}

void
run_abort(struct run *r, int status)
{
	if (r->exit == 0)
		r->exit = status;
	run_interrupt(r);
}

void
run_out_of_memory(struct run *r)
{
	bk_log(BK_LOG_ERROR, "%s", strerror(ENOMEM));
	run_end(r, EX_OSERR);
}

void
run_end_if_no_topics(struct run *r)
{
	if (r->listed && r->ntopics == 0)
		run_end(r, 0);
}

void
run_topic_ended(struct run *r, int status)
{
	if (r->exit == 0)
		r->exit = status;
	r->ntopics--;
	/* Shut down if one subscription fails. Otherwise hub-sub would appear
	 * healthy while nothing consumes that topic. */
	if (status != 0 && options_consume(r->o))
		run_interrupt(r);
	run_end_if_no_topics(r);
}
