/*
 * conn.c - a connection that carries length-prefixed frames.
 *
 * By default, the socket is read once per loop iteration (inq.c). Output is
 * collected during the iteration and written at its end (outq.c). What the
 * kernel does not accept stays queued until the socket is writable.
 *
 * Every connection ends through bk_conn_terminate(). In a graceful close, the
 * connection discards further input, flushes its output, sends FIN and waits
 * briefly for the peer's FIN. Closing with unread input would reset the
 * connection and destroy responses in transit. After a failed write, the frames
 * that the peer had already sent are still delivered.
 */
#include "loop/conn/conn_impl.h"
#include "loop/conn/proto_detect.h"

#include "base/no_memory.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* Write timeout during a graceful close, if none is configured. */
#define FLUSH_TIMEOUT (10 * BK_SECOND)
#define LINGER (1 * BK_SECOND)

static void on_iteration_end(void *arg);

/* The functions below end a connection. */

static void
release_resources(struct bk_conn *c)
{
	if (c->flush_scheduled)
		bk_loop_later_cancel(c->loop, on_iteration_end, c);
	c->flush_scheduled = false;
	bk_trust_unwatch(&c->peers);
	bk_fd_free(c->watch);
	c->watch = NULL;
	bk_timer_free(c->frame_stall.timer);
	bk_timer_free(c->write_stall.timer);
	bk_timer_free(c->handshake);
	c->frame_stall.timer = c->write_stall.timer = c->handshake = NULL;
	bk_outq_fini(&c->out);
	bk_inq_fini(&c->in);
	if (c->fd != -1)
		(void)close(c->fd);
	c->fd = -1;
	c->state = CLOSED;
}

bool
bk_conn_is_outdated(const struct bk_conn *c)
{
	if (c->how == NULL || c->how->accepts)
		return (false);
	bk_trust_refresh(c->how->trust);
	return (bk_trust_reloads(c->how->trust) != c->reloads);
}

void
bk_conn_terminate(struct bk_conn *c, enum bk_conn_end why, const char *what)
{
	int saved = errno;

	release_resources(c);
	if (why == BK_CONN_REFUSED && bk_conn_is_outdated(c))
		why = BK_CONN_OUTDATED;
	errno = saved;
	if (c->events->end != NULL)
		c->events->end(c->arg, why, what);
}

static void
terminate_errno(struct bk_conn *c, int error)
{
	errno = error;
	bk_no_memory_check();
	bk_conn_terminate(c, BK_CONN_ERROR, strerror(error));
}

static size_t
left_to_write(const struct bk_conn *c)
{
	if (c->secure != NULL && !bk_secure_can_send(c->secure))
		return (bk_secure_unsent(c->secure));
	return (bk_conn_queued(c));
}

static ssize_t
write_some(struct bk_conn *c)
{
	size_t max = c->burst > 0 ? c->burst - (size_t)(c->written % c->burst) :
				    SIZE_MAX;
	ssize_t n = c->secure != NULL ?
	    bk_secure_write(c->secure, &c->out, c->fd, max) :
	    bk_outq_write(&c->out, c->fd, max);

	if (n > 0)
		c->written += (size_t)n;
	return (n);
}

/* The functions below detect a connection that makes no progress. */

/* Return a value that changes whenever the input makes progress. */
static uint64_t
frame_mark(const struct bk_conn *c)
{
	return (c->in.frames << 32 | buffered(c) / BK_CONN_STEP);
}

/* On a slow link, a large socket buffer can take minutes to accept another write.
 * The timer therefore watches what leaves that buffer. */
static void
start_write_timer(struct bk_conn *c)
{
	if (!c->write_stall.running && c->write_stall.timeout != 0)
		bk_stall_timer_start(&c->write_stall,
		    bk_conn_progress(c).delivered);
}

static void
on_frame_timeout(void *arg)
{
	struct bk_conn *c = arg;

	c->frame_stall.running = false;
	if (buffered(c) == 0 || c->paused)
		return;
	if (c->frame_stall.mark == frame_mark(c))
		bk_conn_terminate(c, BK_CONN_STALLED,
		    "timed out waiting for the rest of a frame");
	else
		bk_stall_timer_start(&c->frame_stall, frame_mark(c));
}

static void
on_write_timeout(void *arg)
{
	struct bk_conn *c = arg;

	c->write_stall.running = false;
	if (c->state == LINGERING)
		bk_conn_terminate(c, c->why, c->what);
	else if (left_to_write(c) == 0)
		return;
	else if (c->write_stall.mark == bk_conn_progress(c).delivered)
		bk_conn_terminate(c, BK_CONN_STALLED,
		    "timed out waiting for the peer to read its data");
	else
		start_write_timer(c);
}

/* The functions below write queued output to the socket. */

/* Register for the socket events that the current state needs. */
static void
watch(struct bk_conn *c)
{
	int want = 0;

	if (c->write_blocked)
		want |= BK_WRITABLE;
	if (!c->paused && !c->eof)
		want |= BK_READABLE;
	bk_fd_want(c->watch, want);
}

void
bk_conn_flush(struct bk_conn *c)
{
	/* Output that the owner rewrites may shrink before write_out() sees it. */
	if (c->events->before_write != NULL &&
	    bk_conn_queued(c) > c->config->out_high)
		c->was_full = true;
	if (c->flush_scheduled || c->state == CLOSED)
		return;
	if (bk_loop_later(c->loop, on_iteration_end, c) == 0)
		c->flush_scheduled = true;
	else {
		/* bk_loop_later() ran out of memory. As a fallback, mark the
		 * socket as blocked, so that the output is written when the
		 * loop next reports the socket writable. */
		c->write_blocked = true;
		watch(c);
	}
}

/* Continue a graceful close after all output is written: send FIN and wait for
 * the peer to close. */
static void
flushed(struct bk_conn *c)
{
	if (c->secure != NULL)
		bk_secure_shutdown(c->secure, c->fd);
	if (c->eof || shutdown(c->fd, SHUT_WR) == -1) {
		bk_conn_terminate(c, c->why, c->what);
		return;
	}
	c->state = LINGERING;
	watch(c);
	c->write_stall.running = true;
	bk_timer_set(c->write_stall.timer, LINGER);
}

static enum bk_inq_result process_input(struct bk_conn *c, bool buffered_only);

/* Handle a write error. Frames that the peer sent before the error are still
 * delivered. */
static void
on_write_error(struct bk_conn *c, int error)
{
	enum bk_inq_result t = BK_INQ_OK;

	if (c->finishing && c->why == BK_CONN_EOF) {
		bk_conn_terminate(c, c->why, c->what);
		return;
	}
	while (t == BK_INQ_OK && !c->paused && !c->finishing)
		t = process_input(c, false);
	if (t == BK_INQ_REFUSED)
		bk_conn_terminate(c, BK_CONN_REFUSED, bk_secure_why(c->secure));
	else
		terminate_errno(c, error);
}

static void
write_out(struct bk_conn *c)
{
	ssize_t n = 0;
	size_t left;

	if (c->state != OPEN)
		return;
	if (bk_conn_queued(c) > c->config->out_high)
		c->was_full = true;
	before_write(c);
	while (n != -1 && left_to_write(c) > 0)
		n = write_some(c);
	if (n == -1 && errno != EAGAIN) {
		on_write_error(c, errno);
		return;
	}
	left = left_to_write(c);
	c->write_blocked = left > 0;
	if (left == 0 && c->finishing && c->state == OPEN) {
		flushed(c);
		return;
	}
	watch(c);
	if (left > 0)
		start_write_timer(c);
	if (c->was_full && left < c->config->out_high / 2) {
		c->was_full = false;
		if (c->events->drained != NULL)
			c->events->drained(c->arg);
	}
}

void
bk_conn_begin_finish(struct bk_conn *c, enum bk_conn_end why, const char *what)
{
	if (c->finishing || c->state == CLOSED)
		return;
	c->finishing = true;
	c->why = why;
	c->what = what;
	c->paused = false;
	if (c->write_stall.timeout == 0)
		c->write_stall.timeout = FLUSH_TIMEOUT;
	watch(c);
	bk_conn_flush(c);
}

/* The functions below read from the socket and deliver frames. */

static bool
on_frame(void *arg, uint8_t *payload, size_t len)
{
	struct bk_conn *c = arg;

	c->framed += sizeof(uint32_t) + len;
	if (!c->events->frame(c->arg, payload, len))
		bk_conn_begin_finish(c, BK_CONN_CLOSED, "closed");
	return (!c->paused && !c->finishing);
}

/* Process input through the encryption layer. Also start or stop the handshake
 * timeout, and schedule the sending of handshake messages. */
static enum bk_inq_result
process_secure_input(struct bk_conn *c, bool buffered_only)
{
	bool was_handshaking = bk_secure_is_handshaking(c->secure);
	size_t unsent = bk_secure_unsent(c->secure);
	enum bk_inq_result r = bk_secure_read(c->secure, &c->in,
	    buffered_only ? -1 : c->fd, on_frame, c);
	bool is_handshaking = bk_secure_is_handshaking(c->secure);

	if (is_handshaking && !was_handshaking)
		bk_timer_set(c->handshake, HANDSHAKE_TIMEOUT);
	else if (was_handshaking && !is_handshaking)
		bk_timer_stop(c->handshake);
	if (was_handshaking != is_handshaking ||
	    bk_secure_unsent(c->secure) > unsent)
		bk_conn_flush(c);
	if (bk_secure_is_plain(c->secure)) {
		bk_secure_free(c->secure);
		c->secure = NULL;
	}
	return (r);
}

/* Deliver frames to the owner. If buffered_only is true, use only the buffered
 * input; otherwise read from the socket once. */
static enum bk_inq_result
process_input(struct bk_conn *c, bool buffered_only)
{
	uint64_t before = c->in.frames, mark = frame_mark(c);
	int64_t now = bk_clock_coarse();
	enum bk_inq_result r;

	if (c->finishing)
		return (bk_inq_discard(c->fd));
	if (buffered(c) == 0)
		c->frame_at = now;
	if (c->secure != NULL)
		r = process_secure_input(c, buffered_only);
	else
		r = buffered_only ? bk_inq_resume(&c->in, on_frame, c) :
				    bk_inq_read(&c->in, c->fd, on_frame, c);
	if (frame_mark(c) != mark)
		c->input_at = bk_clock_coarse();
	if (c->in.frames > before)
		c->frame_at = now;
	if (c->in.frames > before && c->events->batch_end != NULL)
		c->events->batch_end(c->arg);
	if (c->finishing)
		bk_inq_fini(&c->in);
	if (buffered(c) > 0)
		bk_stall_timer_start(&c->frame_stall, frame_mark(c));
	return (c->finishing ? BK_INQ_OK : r);
}

/* Notify the connection's owner, through its input_over callback, that no more
 * frames will arrive. Returns true if the owner keeps the connection open to
 * send more output. */
static bool
owner_keeps_open(struct bk_conn *c, enum bk_conn_end why, const char *what)
{
	if (c->events->input_over == NULL ||
	    !c->events->input_over(c->arg, why, what))
		return (false);
	bk_inq_fini(&c->in);
	return (true);
}

/* Handle an oversized length prefix, which often means that the peer uses
 * another protocol. */
static void
on_oversize(struct bk_conn *c)
{
	char what[BK_PROTO_DETECT_TEXT];
	bool is_tls = bk_proto_detect(bk_buf_head(&c->in.buffered), what);
	enum bk_conn_end why = is_tls ? BK_CONN_TLS : BK_CONN_OVERSIZE;

	if (owner_keeps_open(c, why, what))
		bk_conn_pause(c, true);
	else
		bk_conn_terminate(c, why, what);
}

static void
on_eof(struct bk_conn *c)
{
	const char *what = buffered(c) > 0 ?
	    "the peer closed the connection in the middle of a frame" :
	    "connection closed by the peer";

	c->eof = true;
	if (c->state == LINGERING)
		bk_conn_terminate(c, c->why, c->what);
	else if (c->finishing || owner_keeps_open(c, BK_CONN_EOF, what))
		watch(c);
	else
		bk_conn_begin_finish(c, BK_CONN_EOF, what);
}

/* Act on the result of reading. Returns false if input has ended, in which case
 * c may have been freed. */
static bool
handle_input_result(struct bk_conn *c, enum bk_inq_result r)
{
	switch (r) {
	case BK_INQ_OK:
	case BK_INQ_WOULD_BLOCK:
		return (true);
	case BK_INQ_EOF:
		on_eof(c);
		return (false);
	case BK_INQ_OVERSIZE:
		on_oversize(c);
		return (false);
	case BK_INQ_REFUSED:
		bk_conn_begin_finish(c, BK_CONN_REFUSED,
		    bk_secure_why(c->secure));
		return (true);
	case BK_INQ_FAILED:
		break;
	}
	if (c->state == LINGERING)
		bk_conn_terminate(c, c->why, c->what);
	else
		terminate_errno(c, errno);
	return (false);
}

static void
read_in(struct bk_conn *c)
{
	int left = c->secure == NULL ? c->config->extra_reads : 0;

	while (handle_input_result(c, process_input(c, false)) && left-- > 0 &&
	    c->in.expects_more && !c->paused && !c->finishing)
		continue;
}

/* The event loop calls the functions below. */

/* At the end of a loop iteration, deliver the input that was buffered during a
 * pause, then write the output. */
static void
on_iteration_end(void *arg)
{
	struct bk_conn *c = arg;

	c->flush_scheduled = false;
	if (buffered(c) > 0 && !c->paused && !c->finishing &&
	    !handle_input_result(c, process_input(c, true)))
		return;
	write_out(c);
}

static void
on_event(void *arg, int fd, int what)
{
	struct bk_conn *c = arg;

	(void)fd;
	if (what == BK_WRITABLE)
		write_out(c);
	else
		read_in(c);
}

/* The functions below implement conn.h. */

struct bk_conn *
bk_conn_new(struct bk_loop *loop, int fd, const struct bk_conn_config *config,
    const struct bk_conn_events *events, void *arg)
{
	struct bk_conn *c;
	int saved;

	c = calloc(1, sizeof(*c));
	if (c == NULL)
		return (NULL);
	c->loop = loop;
	c->config = config;
	c->events = events;
	c->arg = arg;
	/* Set c->fd only after the last step that can fail, so that the cleanup
	 * after an error does not close the caller's descriptor. */
	c->fd = -1;
	c->state = OPEN;
	bk_inq_init(&c->in, config->max_frame);
	c->watch = bk_fd_new(loop, fd, BK_READABLE, on_event, c);
	if (c->watch == NULL ||
	    bk_stall_timer_init(&c->frame_stall, loop, config->frame_timeout,
		on_frame_timeout, c) == -1 ||
	    bk_stall_timer_init(&c->write_stall, loop, config->write_timeout,
		on_write_timeout, c) == -1) {
		saved = errno;
		bk_conn_free(c);
		errno = saved;
		return (NULL);
	}
	c->fd = fd;
	return (c);
}

void
bk_conn_free(struct bk_conn *c)
{
	if (c == NULL)
		return;
	release_resources(c);
	/* The encryption layer is freed here and not in release_resources(),
	 * because it may hold the message that is passed to the end()
	 * callback. */
	bk_secure_free(c->secure);
	free(c);
}

struct bk_buf *
bk_conn_out(struct bk_conn *c)
{
	return (&c->out.copied);
}

void
bk_conn_limit_bursts(struct bk_conn *c, size_t bytes)
{
	c->burst = bytes;
}

void
bk_conn_push(struct bk_conn *c)
{
	if (c->state != OPEN || c->write_blocked)
		return;
	before_write(c);
	if (left_to_write(c) > 0)
		(void)write_some(c);
	if (left_to_write(c) > 0) {
		c->write_blocked = true;
		watch(c);
	}
	bk_conn_flush(c);
}

int
bk_conn_out_ref(struct bk_conn *c, struct bk_bytes body,
    void (*release)(void *arg), void *arg)
{
	return (bk_outq_ref(&c->out, body, release, arg));
}

void
bk_conn_pause(struct bk_conn *c, bool pause)
{
	if (c->state == CLOSED || c->finishing || c->paused == pause)
		return;
	c->paused = pause;
	watch(c);
	if (!pause && buffered(c) > 0)
		bk_conn_flush(c);
}

void
bk_conn_finish(struct bk_conn *c)
{
	bk_conn_begin_finish(c, BK_CONN_CLOSED, "closed");
}

void
bk_conn_abort(struct bk_conn *c)
{
	if (c->state != CLOSED)
		(void)shutdown(c->fd, SHUT_RDWR);
	bk_conn_finish(c);
}

int
bk_conn_fd(const struct bk_conn *c)
{
	return (c->fd);
}
