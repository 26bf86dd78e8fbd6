/*
 * output_end.c - ends the output.
 *
 * At a normal end or after a signal, hub-sub waits until the consumer has taken the
 * remaining messages. If the consumer closes the output or a write fails, hub-sub
 * acknowledges only what the consumer has taken so far.
 */
#include "hub-sub/print/output_impl.h"

#include "base/log/log.h"

#include <errno.h>
#include <string.h>
#include <sysexits.h>

/* How long the consumer has to finish after an error. After a signal, the time
 * starts again whenever the consumer makes progress. */
#define FINISH_TIMEOUT (5 * BK_SECOND)

static bool
awaits_ids(const struct output *o)
{
	return (o->acks != NULL && ack_fd_pending(o->acks) > o->withdrawn);
}

/* Return true if a message in the output is unacknowledged or, with --ack=fd:N, not
 * completely written. */
static bool
awaits_consumer(const struct output *o)
{
	if (o->ack == ACK_FD)
		return (awaits_ids(o) || !bk_async_stdout_empty(o->stream));
	return (o->ack != ACK_NONE && o->count + o->nheld > 0);
}

static bool
all_done(const struct output *o)
{
	bool is_paused = o->awaits_resume && !TAILQ_EMPTY(&o->halted);

	return (o->failed ||
	    (!is_paused && !awaits_consumer(o) &&
		bk_async_stdout_empty(o->stream)));
}

/* Return true if the consumer has read or acknowledged more since the last call. */
static bool
has_progressed(struct output *o)
{
	int64_t consumed = bk_async_stdout_consumed(o->stream);
	size_t awaited = o->acks != NULL ? ack_fd_pending(o->acks) : 0;
	bool progressed =
	    consumed > o->last_consumed || awaited < o->last_awaited;

	o->last_consumed = consumed;
	o->last_awaited = awaited;
	return (progressed);
}

/* Stop waiting for the consumer, and leave it as little output as possible. */
static void
abandon_consumer(struct output *o)
{
	output_withdraw_unread(o, false);
	bk_async_stdout_flush(o->stream);
	if (!o->failed)
		(void)output_acknowledge_complete(o);
	if (!o->failed && awaits_consumer(o))
		bk_log(BK_LOG_WARNING,
		    "standard output: timed out waiting for the reader; messages "
		    "that it may still process, but that will be delivered again: %zu",
		    o->acks != NULL ? ack_fd_pending(o->acks) - o->withdrawn :
				      o->count + o->nheld);
}

void
output_check_finished(struct output *o)
{
	if (!o->finishing || o->finished)
		return;
	if (session_is_signalled(o->base.session) && awaits_consumer(o) &&
	    has_progressed(o))
		o->give_up = bk_clock_now() + FINISH_TIMEOUT;
	if (!all_done(o) && bk_clock_now() < o->give_up)
		return;
	o->finished = true;
	if (!all_done(o))
		abandon_consumer(o);
	session_close(o->base.session);
}

void
output_finish(struct destination *d, bool all)
{
	struct output *o = (struct output *)d;

	o->finishing = true;
	if (session_is_interrupted(d->session))
		output_withdraw_unread(o, true);
	o->awaits_resume =
	    all && o->options->count > 0 && o->options->idle_exit == 0;
	o->give_up = all ? BK_FOREVER : bk_clock_now() + FINISH_TIMEOUT;
	o->pause = 0;
	bk_timer_set(o->poll_timer, 0);
}

void
output_closing(struct destination *d)
{
	struct output *o = (struct output *)d;

	/* A signal has ended the wait, so the reader need not come back for a message. */
	if (o->is_piped && !o->finished && !o->failed)
		output_withdraw_unread(o, false);
	output_forget_withheld(d);
}

bool
output_is_busy(const struct destination *d)
{
	return (!all_done((const struct output *)d));
}

void
output_end_closed(struct output *o)
{
	if (o->acks != NULL && o->owner.is_publishing(o->owner.arg) &&
	    bk_clock_now() < o->give_up) {
		bk_timer_set(o->poll_timer, POLL_MIN);
		return;
	}
	o->closed = false;
	/* It is not an error if the consumer exits after the last message. */
	if (o->finishing && !awaits_consumer(o))
		output_check_finished(o);
	else
		session_close_broken_pipe(o->base.session);
}

void
output_on_failed(void *arg, int error)
{
	struct output *o = arg;

	if (o->failed)
		return;
	o->acknowledged_at = 0; /* this is the last chance, so do not wait */
	(void)output_acknowledge_complete(o);
	if (o->ack == ACK_READ && bk_async_stdout_was_reset(o->stream) &&
	    bk_async_stdout_consumed(o->stream) > 0 && output_is_remote())
		bk_log(BK_LOG_ERROR,
		    "standard output: connection reset; the peer may not "
		    "have read all acknowledged messages; use --ack=fd:N "
		    "to let the peer confirm each message");
	if (o->acks != NULL)
		ack_fd_drain(o->acks);
	o->failed = true;
	if (error == EPIPE || error == ECONNRESET) {
		output_note_unread(o);
		output_warn_held(o);
		o->closed = true;
		o->give_up = bk_clock_now() + FINISH_TIMEOUT;
		output_end_closed(o);
		return;
	}
	bk_log(BK_LOG_ERROR, "standard output: %s", strerror(error));
	session_abort(o->base.session, EX_IOERR);
	output_check_finished(o);
}

void
output_on_acks(void *arg)
{
	struct output *o = arg;
	struct session *s = o->base.session;

	if (ack_fd_ended(o->acks) && awaits_ids(o)) {
		bk_log(BK_LOG_ERROR,
		    "--ack descriptor %d: closed before the consumer had "
		    "acknowledged all messages; unacknowledged messages: %zu",
		    o->options->ack_fd, ack_fd_pending(o->acks));
		o->failed = true;
		session_abort(s, EX_TEMPFAIL);
	} else if (ack_fd_ended(o->acks) && o->options->drain &&
	    session_expects_messages(s)) {
		bk_log(BK_LOG_ERROR,
		    "--ack descriptor %d: closed before --drain had finished; "
		    "messages may remain",
		    o->options->ack_fd);
		session_abort(s, EX_TEMPFAIL);
	} else if (ack_fd_ended(o->acks)) {
		session_abort(s, 0);
	}
	output_check_finished(o);
}
