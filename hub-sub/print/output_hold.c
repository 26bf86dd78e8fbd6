/*
 * output_hold.c - delays the acknowledgement of messages that a reader has read ahead.
 *
 * A program such as head(1) reads all that is available, and exits without processing
 * most of it. A read of several messages therefore counts only once the reader has
 * outlived it by HOLD_TIME. Acknowledgements are cumulative, so later reads wait too.
 */
#include "hub-sub/print/output_impl.h"

#include "base/log/log.h"

#define HOLD_TIME (50 * BK_MS)
/* A program that reads ahead asks for at least this many bytes at once. */
#define READ_AHEAD_MIN 512

/* Consecutive messages of one topic that have been read. */
struct held_run {
	struct topic *topic;
	uint64_t last_id;
	size_t count;
	int64_t due; /* in monotonic ns */
};

static const struct held_run *
oldest(const struct output *o)
{
	return (bk_buf_len(&o->held) > 0 ? (const void *)bk_buf_head(&o->held) :
					   NULL);
}

/* Return true if the reader has taken a few whole messages, and left others that it could
 * have taken. The shell's "read" does that, often faster than polling can follow. */
static bool
has_read_singly(const struct output *o, uint64_t taken)
{
	if (taken - output_pending(o, 0)->start >= READ_AHEAD_MIN ||
	    !bk_async_stdout_is_inside_write(o->stream, (int64_t)taken))
		return (false);
	for (size_t i = 0; i < o->count && output_pending(o, i)->end <= taken;
	     i++)
		if (output_pending(o, i)->end == taken)
			return (true);
	return (false);
}

int64_t
output_hold_due(const struct output *o, uint64_t taken)
{
	bool has_read_several =
	    o->count > 1 && output_pending(o, 1)->end <= taken;

	if (o->ack != ACK_READ || !has_read_several ||
	    has_read_singly(o, taken))
		return (0);
	return (bk_clock_now() + HOLD_TIME);
}

int
output_hold(struct output *o, size_t n, int64_t due)
{
	const struct pending_message *first = output_pending(o, 0);
	const struct held_run run = {first->topic, output_pending(o, n - 1)->id,
	    n, due};

	if (bk_buf_put(&o->held, &run, sizeof(run)) == -1)
		return (-1);
	o->nheld += n;
	o->nread += n;
	topic_note_read(first->topic, first->id, n);
	return (0);
}

void
output_release(struct output *o)
{
	/* The whole output of --count is delivered as soon as it has been read. */
	const bool has_read_count = (int64_t)o->nread == o->options->count;
	const int64_t now = bk_clock_now();
	int64_t outlived = 0; /* the reader was alive at this time */
	const struct held_run *run;

	while ((run = oldest(o)) != NULL) {
		if (!has_read_count && run->due > outlived) {
			if (run->due > now ||
			    !bk_async_stdout_has_reader(o->stream))
				break;
			outlived = now;
		}
		o->nheld -= run->count;
		topic_unref(run->topic, run->count);
		topic_acknowledge(run->topic, run->last_id, run->count);
		bk_buf_consume(&o->held, sizeof(*run));
	}
	if (run != NULL && run->due > now)
		bk_timer_set(o->hold_timer, run->due - now);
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
