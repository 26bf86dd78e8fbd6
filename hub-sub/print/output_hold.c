/*
 * output_hold.c - delays the acknowledgement of messages that a reader has read ahead.
 *
 * A program such as head(1) reads all that is available, and exits without processing
 * most of it. A filter whose output fails even reads several times. A read of several
 * messages therefore counts only once the reader has outlived it by HOLD_TIME and, on a
 * pipe, has read again. Acknowledgements are cumulative, so later reads wait too.
 */
#include "hub-sub/print/output_impl.h"

#include "base/log/log.h"
#include "base/xalloc.h"

#define HOLD_TIME (50 * BK_MS)

/* Consecutive messages of one topic that have been read. */
struct held_run {
	struct topic *topic;
	uint64_t last_id;
	size_t count;
	/* The offset in the output stream just after the last message. */
	uint64_t end;
	int64_t due; /* in monotonic ns */
};

static const struct held_run *
oldest(const struct output *o)
{
	return (bk_buf_len(&o->held) > 0 ? (const void *)bk_buf_head(&o->held) :
					   NULL);
}

/* With a fixed window, HOLD_TIME would limit the rate of a pipe. */
int64_t
output_hold_due(const struct output *o, uint64_t taken)
{
	const bool has_read_ahead = o->is_piped ?
	    o->pipe.confirmed < taken && !o->pipe.has_fixed_window :
	    o->count > 1 && output_pending(o, 1)->end <= taken;

	if (o->ack != ACK_READ || !has_read_ahead)
		return (0);
	return (bk_clock_now() + HOLD_TIME);
}

void
output_hold(struct output *o, size_t n, int64_t due)
{
	const struct pending_message *first = output_pending(o, 0);
	const struct pending_message *last = output_pending(o, n - 1);
	const struct held_run run = {first->topic, last->id, n, last->end, due};

	xbuf_put(&o->held, &run, sizeof(run));
	o->nheld += n;
	o->nread += n;
	topic_note_read(first->topic, first->id, n);
}

/* Return true if the reader was alive at the time `due`. Otherwise wait for that time. */
static bool
has_outlived(struct output *o, int64_t due)
{
	int64_t now;

	if (due <= o->alive_at)
		return (true);
	now = bk_clock_now();
	if (due > now)
		bk_timer_set(o->hold_timer, due - now);
	else if (bk_async_stdout_has_reader(o->stream))
		o->alive_at = now;
	return (due <= o->alive_at);
}

static bool
is_delivered(struct output *o, const struct held_run *run)
{
	/* The whole output of --count is delivered as soon as it has been read. */
	if ((int64_t)o->nread == o->options->count || o->pipe.reads_singly)
		return (true);
	/* A lost subscription takes no acknowledgement, so waiting is useless. */
	if (topic_has_ended(run->topic))
		return (true);
	return (has_outlived(o, run->due) &&
	    (!o->is_piped || run->end <= o->pipe.confirmed));
}

void
output_release(struct output *o)
{
	const struct held_run *run;

	while ((run = oldest(o)) != NULL && is_delivered(o, run)) {
		o->nheld -= run->count;
		topic_unref(run->topic, run->count);
		topic_acknowledge(run->topic, run->last_id, run->count);
		bk_buf_consume(&o->held, sizeof(*run));
	}
}

void
output_warn_held(const struct output *o)
{
	if (o->nheld > 0)
		bk_log(BK_LOG_WARNING,
		    "standard output: the reader exited right after reading %zu "
		    "messages, so they will be delivered again%s",
		    o->nheld,
		    session_is_signalled(o->base.session) ?
			"" :
			"; use -c N to consume N messages, or --peek to consume none");
}
