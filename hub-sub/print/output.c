/*
 * output.c - writes messages to standard output.
 *
 * Depending on --ack, a message is acknowledged when its last byte has been
 * written, read or synced, or when the consumer writes its id to a descriptor
 * (see ack_fd.h). The kernel does not signal that a pipe has been read. The
 * amount of unread data is therefore polled after each write, and then at
 * growing intervals.
 *
 * An interruption takes the unread messages back out of a pipe. The consumer then has
 * to read only the rest of the message that it has begun.
 */
#include "hub-sub/print/output.h"

#include "base/backoff.h"
#include "base/log/log.h"
#include "base/ring.h"
#include "hub-sub/conf/ack_mode.h"
#include "hub-sub/print/ack_fd.h"
#include "hub-sub/print/print.h"
#include "tool/async_stdout.h"

#include <bsd/sys/queue.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sysexits.h>
#include <unistd.h>

#define HIGH_WATER (1 << 20)
/* The output pipe may be enlarged to PIPE_CAPACITY bytes once hub-sub has
 * produced PIPE_GROW_AFTER bytes of output, or to PIPE_CAPACITY_FAST if that took
 * less than a second. */
#define PIPE_CAPACITY (128 << 10)
#define PIPE_CAPACITY_FAST (1 << 20)
#define PIPE_GROW_AFTER (16 << 20)
#define POLL_MIN (1 * BK_MS)
#define POLL_MAX (100 * BK_MS)
/* With --ack=fd:N, polling acknowledges nothing, and only frees tracked messages. */
#define POLL_MIN_FD (20 * BK_MS)
/* A fast consumer's messages are acknowledged in this many parts per window. */
#define ACKS_PER_WINDOW 4
/* How long the consumer has to finish after an error. After a signal, the time
 * starts again whenever the consumer makes progress. */
#define FINISH_TIMEOUT (5 * BK_SECOND)

/* A message in the output that has not been acknowledged yet. */
struct pending_message {
	struct topic *topic;
	uint64_t id;
	/* offset in the output stream at which the message starts */
	uint64_t start;
	uint64_t end; /* offset in the output stream just after the message */
};

/* The output's state for each topic. */
struct output_topic {
	struct topic
	    *paused; /* the topic while it is in output.full, or NULL */
	TAILQ_ENTRY(output_topic) next;
};

struct output {
	struct destination base; /* must be the first member */
	const struct options *options;
	struct output_owner owner;
	size_t topic_key; /* finds the struct output_topic */
	enum ack ack;
	struct bk_async_stdout *stream;
	struct bk_buf *buf; /* the stream's buffer of unwritten output */
	/* True if accept_bodies() may be used: each message is
	 * printed as its body and one delimiter byte, and --ack is not fd:N. */
	bool lines;
	bool recalls; /* unread output can be taken back */
	/* Reader of the message ids that the consumer acknowledges with --ack
	 * fd:N, or NULL in the other modes. */
	struct ack_fd *acks;
	/* Ring buffer of the unacknowledged messages. With --ack fd:N, a
	 * message leaves the ring as soon as it cannot be withdrawn, because
	 * ack_fd.c tracks it from then on. */
	struct pending_message *ring;
	/* index of the oldest message, number of messages, and size of the ring
	 * (a power of two, or 0) */
	size_t first, count, cap;
	uint64_t put; /* total bytes queued for output */
	/* number of messages that were removed from the output buffer before
	 * they were written */
	size_t withdrawn;
	struct bk_timer *poll_timer;
	/* Delay in ns until on_poll() next checks which messages can be
	 * acknowledged. */
	int64_t pause;
	int64_t acknowledged_at; /* in monotonic ns */
				 /* topics paused until the output drains */
	TAILQ_HEAD(, output_topic) full;
	bool failed; /* true after an error; output has stopped */
	bool closed; /* the consumer has closed the output */
	/* The value of `put` and the time when grow_pipe() last decided. */
	uint64_t sized_put;
	int64_t sized_at;
	bool finishing, finished;
	/* when shutdown stops waiting for the consumer, in monotonic ns */
	int64_t give_up;
	/* The bytes read and the ids awaited when shutdown last checked them. */
	int64_t last_consumed;
	size_t last_awaited;
};

/* The functions below track the unacknowledged messages. */

/* Allocate the memory for tracking one more unacknowledged message, so that
 * track_message() cannot fail. Return 0, or -1 when out of memory. */
static int
expect_message(struct output *o, struct topic *t)
{
	struct pending_message *ring;

	if (o->ack == ACK_FD && ack_fd_expect(o->acks, t) == -1)
		return (-1);
	if (o->ack == ACK_NONE || o->count < o->cap)
		return (0);
	ring = bk_ring_grow(o->ring, sizeof(*ring), &o->first, &o->cap, 256);
	if (ring == NULL)
		return (-1);
	o->ring = ring;
	return (0);
}

/* Record that a message of `len` bytes was appended to the output. The caller must
 * also call ref_topic(). */
static inline void
track_message(struct output *o, struct topic *t, uint64_t id, size_t len)
{
	uint64_t start = o->put;

	o->put += len;
	if (o->ack == ACK_NONE)
		return;
	o->ring[(o->first + o->count++) & (o->cap - 1)] =
	    (struct pending_message){t, id, start, start + len};
}

/* Keep a topic allocated for `n` further tracked messages. */
static inline void
ref_topic(const struct output *o, struct topic *t, size_t n)
{
	if (o->ack != ACK_NONE)
		topic_ref(t, n);
}

/* Tell the hub client how many bytes of output are not written yet, so that it
 * can apply backpressure. */
static void
report_queued(struct output *o)
{
	destination_set_queued(&o->base, bk_buf_len(o->buf));
}

/* Return how many of the oldest tracked messages belong to one topic and end
 * within the first `taken` bytes of the output. */
static size_t
count_taken(const struct output *o, int64_t taken)
{
	size_t n;

	for (n = 0; n < o->count; n++) {
		const struct pending_message *m =
		    &o->ring[(o->first + n) & (o->cap - 1)];

		if (m->end > (uint64_t)taken ||
		    m->topic != o->ring[o->first].topic)
			break;
	}
	return (n);
}

/* Return true if the consumer has read too few messages since a recent
 * acknowledgement to send another. Each one wakes the hub, which responds with
 * as many messages, so small acknowledgements keep all later frames small. */
static bool
should_wait(const struct output *o, int64_t taken)
{
	size_t least = o->options->prefs.window / ACKS_PER_WINDOW;

	return (o->ack == ACK_READ && !o->finishing && least > 0 &&
	    (o->count < least ||
		o->ring[(o->first + least - 1) & (o->cap - 1)].end >
		    (uint64_t)taken) &&
	    bk_clock_now() - o->acknowledged_at < POLL_MIN);
}

/* Acknowledge the messages that have been written, read or synced, as --ack
 * requires. Return true if there was at least one such message. */
static bool
acknowledge_complete(struct output *o)
{
	int64_t taken = o->ack == ACK_READ || o->recalls ?
	    bk_async_stdout_consumed(o->stream) :
	    bk_async_stdout_written(o->stream);
	const struct pending_message *m;
	size_t before = o->count, n;

	if (taken == -1 ||
	    (o->ack == ACK_SYNC && bk_async_stdout_sync(o->stream) == -1)) {
		bk_log(BK_LOG_ERROR, "standard output: %s", strerror(errno));
		o->failed = true;
		session_abort(o->base.session, EX_IOERR);
		return (false);
	}
	if (should_wait(o, taken))
		taken = 0;
	while ((n = count_taken(o, taken)) > 0) {
		m = &o->ring[(o->first + n - 1) & (o->cap - 1)];
		topic_unref(m->topic, n);
		o->first = (o->first + n) & (o->cap - 1);
		o->count -= n;
		/* Acknowledgements are cumulative, so acknowledge only the last
		 * of several consecutive messages of one topic. */
		if (o->ack != ACK_FD)
			topic_acknowledge(m->topic, m->id, n);
	}
	report_queued(o);
	if (o->count == before)
		return (false);
	o->acknowledged_at = bk_clock_now();
	return (true);
}

/* Remove and return the last message if all of it is in the buffer, or return NULL. */
static const struct pending_message *
pop_unwritten(struct output *o)
{
	const struct pending_message *last;

	if (o->count == 0)
		return (NULL);
	last = &o->ring[(o->first + o->count - 1) & (o->cap - 1)];
	if (o->put - last->start > bk_buf_len(o->buf))
		return (NULL);
	o->buf->end -= (size_t)(o->put - last->start);
	o->put = last->start;
	o->count--;
	return (last);
}

/* Withdraw the messages of which no byte has been read or, if the output cannot be
 * taken back, written. They stay unacknowledged, so the hub will deliver them to the
 * next consumer. */
static void
withdraw_unread(struct output *o)
{
	const struct pending_message *m;

	bk_async_stdout_recall(o->stream);
	for (; (m = pop_unwritten(o)) != NULL; o->withdrawn++)
		if (o->ack != ACK_FD)
			topic_withdraw(m->topic, m->id);
	bk_async_stdout_end_recall(o->stream);
}

void
output_take_back(struct destination *d,
    bool (*on_message)(struct topic *t, uint64_t id))
{
	struct output *o = (struct output *)d;
	const struct pending_message *m;

	bk_async_stdout_recall(o->stream);
	while ((m = pop_unwritten(o)) != NULL) {
		if (on_message(m->topic, m->id))
			ack_fd_cancel(o->acks);
		topic_unref(m->topic, 1);
	}
	bk_async_stdout_end_recall(o->stream);
	report_queued(o);
	/* The next flush resumes the topics that wait for space. */
	bk_timer_set(o->poll_timer, 0);
}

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
	return (o->count > 0);
}

static bool
all_done(const struct output *o)
{
	return (o->failed ||
	    (!awaits_consumer(o) && bk_async_stdout_empty(o->stream)));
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
	withdraw_unread(o);
	bk_async_stdout_flush(o->stream);
	if (!o->failed)
		(void)acknowledge_complete(o);
	if (!o->failed && awaits_consumer(o))
		bk_log(BK_LOG_WARNING,
		    "standard output: timed out waiting for the reader; messages "
		    "that it may still process, but that will be delivered again: %zu",
		    o->acks != NULL ? ack_fd_pending(o->acks) - o->withdrawn :
				      o->count);
}

static void
check_finished(struct output *o)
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

/* End hub-sub because the consumer has closed the output. The messages that the
 * consumer has rejected are set aside first. */
static void
end_closed(struct output *o)
{
	if (o->acks != NULL && o->owner.is_publishing(o->owner.arg) &&
	    bk_clock_now() < o->give_up) {
		bk_timer_set(o->poll_timer, POLL_MIN);
		return;
	}
	o->closed = false;
	/* It is not an error if the consumer exits after the last message. */
	if (o->finishing && !awaits_consumer(o))
		check_finished(o);
	else
		session_close_broken_pipe(o->base.session);
}

/* Flush the output and acknowledge the messages that have been written, read or
 * synced, as --ack requires. Then schedule the next such check. */
static void
on_poll(void *arg)
{
	struct output *o = arg;

	bk_async_stdout_flush(o->stream);
	if (o->closed) {
		end_closed(o);
		return;
	}
	if (o->failed) {
		check_finished(o);
		return;
	}
	if (acknowledge_complete(o))
		o->pause = 0;
	(void)bk_backoff(&o->pause,
	    o->ack == ACK_FD && !o->finishing ? POLL_MIN_FD : POLL_MIN,
	    POLL_MAX);
	if (o->count > 0 || o->finishing)
		bk_timer_set(o->poll_timer, o->pause);
	check_finished(o);
}

/* The functions below implement struct destination_ops for standard output. */

/* Queue a topic to be resumed when the output has drained. */
static void
pause_topic(struct output *o, struct topic *t)
{
	struct output_topic *state = topic_data(t, o->topic_key);

	if (state->paused != NULL)
		return;
	state->paused = t;
	topic_ref(t, 1);
	TAILQ_INSERT_TAIL(&o->full, state, next);
}

/* Append a message in any format to the output. This slow path is not inlined,
 * to keep accept_message() cheap. */
static __attribute__((noinline)) bool
put_message(struct destination *d, struct topic *t,
    const struct bk_hub_response *delivery)
{
	struct output *o = (struct output *)d;
	struct bk_buf *out = o->buf;
	size_t before = bk_buf_len(out);

	if (o->failed)
		return (false);
	if (print_message(o->options, t, delivery, out) == -1 ||
	    expect_message(o, t) == -1) {
		bk_log(BK_LOG_ERROR, "%s", strerror(ENOMEM));
		session_end(d->session, EX_OSERR);
		return (false);
	}
	track_message(o, t, delivery->message.id, bk_buf_len(out) - before);
	ref_topic(o, t, 1);
	/* Schedule a write of the buffer, and a check for messages to
	 * acknowledge. If the buffer already held output, both are already
	 * scheduled. */
	if (before == 0 && o->ack == ACK_FD) {
		bk_async_stdout_schedule_now(o->stream);
		if (o->count == 1)
			bk_timer_set(o->poll_timer, POLL_MIN_FD);
	} else if (before == 0) {
		bk_async_stdout_schedule(o->stream);
		if (o->pause != 0)
			bk_timer_set(o->poll_timer, 0);
		o->pause = 0;
	}
	if (bk_buf_len(out) < HIGH_WATER)
		return (true);
	bk_async_stdout_schedule(o->stream); /* request the drained() event */
	report_queued(o);
	pause_topic(o, t);
	return (false);
}

/* Fast path: append message bodies to the output as lines, and return how many
 * were appended. Stop at the first line that would fill the buffer or need more
 * memory. Append nothing to an empty buffer, because no write is scheduled then
 * and this function does not schedule one. */
static size_t
accept_bodies(struct destination *d, struct topic *t, uint64_t first,
    const struct bk_bytes *bodies, size_t n)
{
	struct output *o = (struct output *)d;
	struct bk_buf *out = o->buf;
	uint8_t delimiter = (uint8_t)o->options->printer.framing.delim[0];
	size_t queued = bk_buf_len(out), i;
	uint8_t *p, *limit;

	if (!o->lines || o->failed || queued == 0 || queued >= HIGH_WATER)
		return (0);
	p = out->data + out->end;
	limit = p + MIN(out->cap - out->end, HIGH_WATER - 1 - queued);
	if (o->ack != ACK_NONE)
		n = MIN(n, o->cap - o->count);
	for (i = 0; i < n; i++) {
		size_t len = bodies[i].len;

		if (len == 0 || len >= (size_t)(limit - p))
			break;
		track_message(o, t, first + i, len + 1);
		memcpy(p, bodies[i].data, len);
		p += len;
		*p++ = delimiter;
	}
	out->end = (size_t)(p - out->data);
	ref_topic(o, t, i);
	return (i);
}

static bool
accept_message(struct destination *d, struct topic *t,
    const struct bk_hub_response *delivery)
{
	const struct bk_hub_message *m = &delivery->message;

	return (accept_bodies(d, t, m->id, &m->body, 1) == 1 ||
	    put_message(d, t, delivery));
}

static void
finish(struct destination *d, bool all)
{
	struct output *o = (struct output *)d;

	if (session_is_interrupted(d->session))
		withdraw_unread(o);
	o->finishing = true;
	o->give_up = all ? BK_FOREVER : bk_clock_now() + FINISH_TIMEOUT;
	o->pause = POLL_MIN;
	bk_timer_set(o->poll_timer, 0);
}

static bool
is_busy(const struct destination *d)
{
	return (!all_done((const struct output *)d));
}

static void
output_free(struct destination *d)
{
	struct output *o = (struct output *)d;

	bk_timer_free(o->poll_timer);
	bk_async_stdout_free(o->stream);
	ack_fd_free(o->acks);
	free(o->ring);
	free(o);
}

static const struct destination_ops ops = {
    .take = accept_message,
    .take_bodies = accept_bodies,
    .finish = finish,
    .is_busy = is_busy,
    .free = output_free,
};

/* The functions below run when standard output drains or fails. */

static void
on_drained(void *arg)
{
	struct output *o = arg;
	struct output_topic *state;

	report_queued(o);
	while (!bk_async_stdout_full(o->stream) &&
	    (state = TAILQ_FIRST(&o->full)) != NULL) {
		struct topic *t = state->paused;

		TAILQ_REMOVE(&o->full, state, next);
		state->paused = NULL;
		topic_unref(t, 1);
		topic_resume(t);
	}
}

static void
raise_pipe_capacity(int wanted)
{
	int capacity = fcntl(STDOUT_FILENO, F_GETPIPE_SZ);

	if (capacity != -1 && capacity < wanted)
		(void)fcntl(STDOUT_FILENO, F_SETPIPE_SZ, wanted);
}

/* Enlarge the output pipe during a long backlog, so that hub-sub and the
 * consumer wake each other less often. If a whole window fit into the pipe, hub-sub
 * would no longer be woken to write, and would have to poll to learn that the
 * consumer has read messages. Only a window that adapts lasts longer than a poll. */
static void
grow_pipe(struct output *o)
{
	int64_t now;

	if (o->put < o->sized_put + PIPE_GROW_AFTER ||
	    bk_buf_len(o->buf) < PIPE_CAPACITY * 3 / 2)
		return;
	now = bk_clock_now();
	raise_pipe_capacity(PIPE_CAPACITY);
	if (o->ack == ACK_READ && o->options->grows_window &&
	    now - o->sized_at < BK_SECOND)
		raise_pipe_capacity(PIPE_CAPACITY_FAST);
	o->sized_put = o->put;
	o->sized_at = now;
}

/* Called when the consumer has made space in the pipe or socket. If at least
 * half of the unacknowledged output has been written, acknowledge the consumed
 * messages now instead of at the next poll. The hub can then send a large batch
 * of further messages before the output buffer is empty. */
static void
on_progressed(void *arg)
{
	struct output *o = arg;

	report_queued(o);
	grow_pipe(o);
	if (o->failed || o->count == 0 ||
	    bk_buf_len(o->buf) > (o->put - o->ring[o->first].start) / 2)
		return;
	(void)acknowledge_complete(o);
	o->pause = POLL_MIN;
	bk_timer_set(o->poll_timer, o->pause);
}

/* Note the messages that a consumer had not begun to read when it closed the output. */
static void
note_unread(struct output *o)
{
	uint64_t unread = (uint64_t)output_unread_from(&o->base);

	for (size_t i = 0; o->ack != ACK_FD && i < o->count; i++) {
		const struct pending_message *m =
		    &o->ring[(o->first + i) & (o->cap - 1)];

		if (m->start >= unread)
			topic_withdraw(m->topic, m->id);
	}
}

static void
on_failed(void *arg, int error)
{
	struct output *o = arg;

	if (o->failed)
		return;
	o->acknowledged_at = 0; /* this is the last chance, so do not wait */
	(void)acknowledge_complete(o);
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
		note_unread(o);
		o->closed = true;
		o->give_up = bk_clock_now() + FINISH_TIMEOUT;
		end_closed(o);
		return;
	}
	bk_log(BK_LOG_ERROR, "standard output: %s", strerror(error));
	session_abort(o->base.session, EX_IOERR);
	check_finished(o);
}

static const struct bk_async_stdout_events events = {
    .drained = on_drained,
    .progressed = on_progressed,
    .failed = on_failed,
};

/* Called when ids arrive on the --ack descriptor, and when it is closed. */
static void
on_acks(void *arg)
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
	check_finished(o);
}

bool
output_has_paused(const struct destination *d, struct topic *t)
{
	const struct output_topic *state =
	    topic_data(t, ((const struct output *)d)->topic_key);

	return (state->paused != NULL);
}

int64_t
output_offset(const struct destination *d)
{
	return ((int64_t)((const struct output *)d)->put);
}

/* Only a pipe tells exactly how much of it was read. */
int64_t
output_unread_from(struct destination *d)
{
	struct output *o = (struct output *)d;
	int64_t consumed = -1;
	struct stat st;

	if (fstat(STDOUT_FILENO, &st) == 0 && S_ISFIFO(st.st_mode))
		consumed = bk_async_stdout_consumed(o->stream);
	return (consumed != -1 ? consumed : bk_async_stdout_written(o->stream));
}

struct destination *
output_new(struct session *s, const struct options *options,
    struct bk_loop *loop, const struct output_owner *owner)
{
	const struct bk_printer *printer = &options->printer;
	struct output *o = calloc(1, sizeof(*o));

	if (o == NULL)
		return (NULL);
	o->base = (struct destination){.ops = &ops, .session = s};
	o->options = options;
	if (owner != NULL)
		o->owner = *owner;
	o->topic_key =
	    session_reserve_topic_data(s, sizeof(struct output_topic));
	o->ack = options->subscriber != NULL && options->task == TASK_READ ?
	    options->ack :
	    ACK_NONE;
	o->pause = POLL_MAX;
	o->sized_at = bk_clock_now();
	TAILQ_INIT(&o->full);
	/* Ignore SIGPIPE. If the consumer closes the pipe, hub-sub must still
	 * acknowledge the messages that were read. */
	(void)signal(SIGPIPE, SIG_IGN);
	o->poll_timer = bk_timer_new(loop, on_poll, o);
	o->stream =
	    bk_async_stdout_new(loop, STDOUT_FILENO, HIGH_WATER, &events, o);
	if (o->ack == ACK_FD)
		o->acks = ack_fd_new(s, loop, options->ack_fd,
		    o->owner.conclude, on_acks, o);
	if (o->poll_timer == NULL || o->stream == NULL ||
	    (o->ack == ACK_FD && o->acks == NULL)) {
		output_free(&o->base);
		return (NULL);
	}
	o->buf = bk_async_stdout_buf(o->stream);
	o->recalls = (o->ack == ACK_READ || o->ack == ACK_FD) &&
	    bk_async_stdout_allow_recall(o->stream);
	o->lines = o->ack != ACK_FD && !printer->json &&
	    printer->format == NULL && printer->framing.how == BK_FRAME_DELIM &&
	    printer->framing.delim_len == 1 && !printer->framing.escapes;
	return (&o->base);
}
