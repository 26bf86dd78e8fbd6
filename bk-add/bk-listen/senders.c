/*
 * senders.c - reads the connections in turns, and closes each once its entries are stored.
 *
 * A turn consists of one read and the entries that it completes. A turn begins only when the
 * writer asks for an entry, so an outage leaves the input in the kernel, which slows the senders
 * down. Between turns, a sender occupies memory only for its incomplete entry.
 *
 * An orderly close confirms that the input is stored. Until then, a socket is set to be reset
 * when it is closed, which also holds if this process is killed.
 *
 * A syslog client does not wait for that confirmation, but it looks for a close before it writes.
 * A stop therefore half-closes its connection, and then reads what was already on its way.
 */
#include "bk-add/bk-listen/senders.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "bk-add/bk-listen/decoder.h"
#include "bk-add/bk-listen/opening.h"
#include "bk-add/bk-listen/sender_prefix.h"
#include "bk-add/writer/loss/loss.h"
#include "daemon/conn/peer.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <unistd.h>

/* The limit on the incomplete entries of all senders together. */
#define BUFFERED_MAX ((size_t)32 << 20)
/* After a stop, a connection ends once it has been idle for a tick. If it is still busy after
 * STOP_TICKS, it ends after the input that has arrived, plus up to OVERRUN bytes that complete
 * the last entry. */
#define TICK (250 * BK_MS)
#define STOP_TICKS 8
#define OVERRUN 8192
/* A sender's close arrives only after the data in its send buffer, which Linux limits to 4 MiB
 * by default. The time to read up to this much backlog does not count towards STOP_TICKS. */
#define SEND_BUFFER_MAX ((size_t)8 << 20)

struct sender {
	struct senders *s;
	LIST_ENTRY(sender) link;
	TAILQ_ENTRY(sender) queue_link;
	/* READY and ENDED senders are in the queues of those names. */
	enum { IDLE, READY, ENDED } state;
	int fd;
	struct bk_fd *watch;
	struct bk_timer *record_end; /* Ends the record of an idle sender. */
	struct decoder decoder;
	struct opening opening;
	size_t buffered;  /* This sender's part of s->buffered. */
	bool was_active;  /* Input was read since the last tick. */
	bool must_end;    /* The connection ends once it has no input. */
	bool is_cut_off;  /* The connection ends once `allowance` is used up. */
	size_t allowance; /* Before the cut-off, this limits the backlog. */
	int ticks;
	int64_t arrived;  /* See senders_arrival(). */
	bool had_backlog; /* During a drain, more input may be on its way. */
	bool is_refused;
	bool is_half_closed;
	bool is_last_turn;
	bool is_complete; /* The input was not interrupted. */
	uint64_t due; /* The number of stored entries that allows the close. */
	char name[BK_PEER_NAME];
	uint8_t prefix[SENDER_PREFIX_MAX], prefix_len;
};

struct senders {
	struct bk_loop *loop;
	const struct options *o;
	struct bk_wake *wake;
	struct bk_timer *tick;
	LIST_HEAD(, sender) all;
	TAILQ_HEAD(, sender) ready, ended;
	bool is_in_turn; /* The first ready sender has begun its turn. */
	bool is_stopping;
	int64_t drain_end; /* The time limit of senders_drain(), or 0. */
	size_t count, buffered;
	uint8_t scratch[DECODER_INPUT_MAX];
};

static void
set_reset_on_close(int fd, bool reset)
{
	const struct linger linger = {.l_onoff = reset};

	(void)setsockopt(fd, SOL_SOCKET, SO_LINGER, &linger, sizeof(linger));
}

static size_t
unread_bytes(const struct sender *c)
{
	int n;

	return (ioctl(c->fd, FIONREAD, &n) == 0 ? (size_t)n : 0);
}

/* Return how long ago input last arrived, or 0 if that is unknown. */
static int64_t
input_age(const struct sender *c)
{
	struct tcp_info info = {0};
	socklen_t len = sizeof(info);

	(void)getsockopt(c->fd, IPPROTO_TCP, TCP_INFO, &info, &len);
	return (info.tcpi_last_data_recv * BK_MS);
}

static void
sender_free(struct sender *c)
{
	LIST_REMOVE(c, link);
	c->s->count--;
	bk_timer_free(c->record_end);
	bk_fd_free(c->watch);
	(void)close(c->fd);
	decoder_fini(&c->decoder);
	bk_buf_fini(&c->opening.line);
	free(c);
}

/* The functions below give the turns. */

static void
request_turn(struct sender *c)
{
	if (c->state != IDLE)
		return;
	c->state = READY;
	/* A stop also reads the connections that have long waited to be accepted. */
	c->arrived = bk_clock_now() - (c->s->is_stopping ? input_age(c) : 0);
	bk_timer_stop(c->record_end);
	bk_fd_want(c->watch, 0);
	TAILQ_INSERT_TAIL(&c->s->ready, c, queue_link);
	bk_wake_up(c->s->wake);
}

static void
on_readable(void *arg, int fd, int what)
{
	(void)fd;
	(void)what;
	request_turn(arg);
}

static void
on_record_end(void *arg)
{
	request_turn(arg);
}

/* `is_eof` is true if the sender has ended its input. Its last line then needs no
 * delimiter. */
static void
end_input(struct sender *c, bool is_eof)
{
	bool is_truncated = decoder_is_inside_entry(&c->decoder) &&
	    (!is_eof || c->decoder.framing == FRAMING_OCTETS);

	if (is_truncated)
		bk_log(BK_LOG_WARNING,
		    "connection from %s: ended in the middle of a message; storing the part that has arrived",
		    c->name);
	c->is_last_turn = true;
	c->is_complete = is_eof || (!is_truncated && !c->is_cut_off);
	decoder_flush(&c->decoder, !is_truncated);
}

static size_t
read_size(const struct sender *c)
{
	if (!c->is_cut_off)
		return (DECODER_INPUT_MAX);
	if (c->allowance > OVERRUN)
		return (MIN(c->allowance - OVERRUN, DECODER_INPUT_MAX));
	return (
	    c->allowance > 0 && decoder_is_inside_entry(&c->decoder) ? 1 : 0);
}

static void
check_protocol(struct sender *c, struct bk_bytes input)
{
	opening_put(&c->opening, input);
	if (c->opening.protocol == PROTOCOL_HTTP)
		bk_log(BK_LOG_WARNING,
		    "connection from %s: the sender uses HTTP, but this address stores plain lines "
		    "and does not respond; listen on http://HOST:PORT instead",
		    c->name);
	else if (c->opening.protocol == PROTOCOL_RELP)
		bk_log(BK_LOG_WARNING,
		    "connection from %s: the sender uses RELP, which is not supported; send plain "
		    "syslog to tcp://HOST:PORT (omfwd in rsyslog), or use http://HOST:PORT for confirmations",
		    c->name);
}

static void
cut_off(struct sender *c, size_t unread)
{
	c->is_cut_off = true;
	c->allowance = unread + OVERRUN;
}

/* During a drain, wait for the input that a full socket has held up in the sender's
 * buffer. */
static void
await_backlog(struct sender *c)
{
	size_t unread = unread_bytes(c);

	c->must_end = true;
	c->had_backlog |= unread >= OVERRUN;
	if (c->is_cut_off)
		return;
	if (c->allowance == 0 || bk_clock_now() >= c->s->drain_end)
		cut_off(c, unread);
	else if (c->had_backlog)
		(void)poll(&(struct pollfd){c->fd, POLLIN, 0}, 1, TICK / BK_MS);
}
static void
begin_turn(struct sender *c)
{
	uint8_t *data = c->s->scratch;
	size_t size = read_size(c);
	ssize_t n = recv(c->fd, data, MAX(size, 1), size == 0 ? MSG_PEEK : 0);

	c->s->is_in_turn = true;
	if (n > 0 && size > 0) {
		struct bk_bytes input = {data, (size_t)n};

		if (c->opening.protocol == PROTOCOL_UNDECIDED)
			check_protocol(c, input);
		c->was_active = true;
		c->must_end &= c->is_cut_off;
		c->allowance -= MIN(c->allowance, (size_t)n);
		decoder_put(&c->decoder, input);
		return;
	}
	if (n != -1 || errno != EAGAIN || c->must_end)
		end_input(c, n == 0);
	else if (decoder_idle(&c->decoder) <= bk_clock_now())
		decoder_end_record(&c->decoder);
}

/* Give the sender with the longest incomplete entry a turn in which it hands that over. */
static void
flush_largest(struct senders *s)
{
	struct sender *c, *largest = NULL;

	LIST_FOREACH(c, &s->all, link)
		if (largest == NULL || c->buffered > largest->buffered)
			largest = c;
	if (largest == NULL)
		return;
	bk_log(BK_LOG_WARNING,
	    "connection from %s: storing a message in parts, because the incomplete messages "
	    "of all senders exceed %zu bytes",
	    largest->name, BUFFERED_MAX);
	request_turn(largest);
	TAILQ_REMOVE(&s->ready, largest, queue_link);
	TAILQ_INSERT_HEAD(&s->ready, largest, queue_link);
	decoder_flush(&largest->decoder, false);
	s->is_in_turn = true;
}

static void
wait_for_input(struct sender *c)
{
	const struct bk_framing_spec *spec = c->decoder.spec;
	int64_t due;

	c->state = IDLE;
	bk_fd_want(c->watch, BK_READABLE);
	if ((spec->multiline || spec->line_time) && unread_bytes(c) == 0 &&
	    (due = decoder_idle(&c->decoder)) != BK_FOREVER)
		bk_timer_set(c->record_end, MAX(due - bk_clock_now(), 0));
}

static void
end_turn(struct sender *c, uint64_t taken)
{
	struct senders *s = c->s;

	s->is_in_turn = false;
	TAILQ_REMOVE(&s->ready, c, queue_link);
	s->buffered -= c->buffered;
	c->buffered = decoder_buffered(&c->decoder);
	s->buffered += c->buffered;
	if (c->is_last_turn) {
		c->state = ENDED;
		c->due = taken;
		TAILQ_INSERT_TAIL(&s->ended, c, queue_link);
	} else if (s->drain_end != 0) {
		TAILQ_INSERT_HEAD(&s->ready, c, queue_link);
	} else {
		wait_for_input(c);
	}
	if (s->buffered > BUFFERED_MAX)
		flush_largest(s);
}

bool
senders_are_ready(const struct senders *s)
{
	return (!TAILQ_EMPTY(&s->ready));
}

enum bk_status
senders_next(struct senders *s, uint64_t taken, struct bk_input_item *item)
{
	struct sender *c = TAILQ_FIRST(&s->ready);
	enum bk_status status;

	if (c == NULL)
		return (BK_ENOENTRY);
	if (!s->is_in_turn && s->drain_end != 0)
		await_backlog(c);
	if (!s->is_in_turn)
		begin_turn(c);
	if ((status = decoder_next(&c->decoder, item)) == BK_OK ||
	    status == BK_ENOMEM)
		return (status);
	if (status == BK_EPROTO)
		c->is_refused = c->is_last_turn = true;
	end_turn(c, taken);
	return (BK_ENOENTRY);
}

struct bk_bytes
senders_prefix(const struct senders *s)
{
	const struct sender *c = TAILQ_FIRST(&s->ready);

	return ((struct bk_bytes){c->prefix, c->prefix_len});
}

int64_t
senders_arrival(const struct senders *s)
{
	return (TAILQ_FIRST(&s->ready)->arrived);
}

/* The functions below end connections. */

bool
senders_await_confirmation(const struct senders *s)
{
	return (!TAILQ_EMPTY(&s->ended));
}

/* Tell a syslog client to reconnect, and return whether this call did so. A sender that has
 * closed its side is waiting for the confirmation. */
static bool
half_close(struct sender *c)
{
	struct pollfd closed = {.fd = c->fd, .events = POLLRDHUP};

	if (c->is_half_closed || c->opening.protocol != PROTOCOL_SYSLOG ||
	    c->s->o->listen->framing == FRAMING_LINES ||
	    poll(&closed, 1, 0) != 0)
		return (false);
	return (c->is_half_closed = shutdown(c->fd, SHUT_WR) == 0);
}

void
senders_confirm(struct senders *s, uint64_t stored)
{
	struct sender *c, *next;

	for (c = TAILQ_FIRST(&s->ended); c != NULL && c->due <= stored;
	     c = next) {
		next = TAILQ_NEXT(c, queue_link);
		TAILQ_REMOVE(&s->ended, c, queue_link);
		/* An idle client may write just before it sees the close, so give it a whole tick. */
		if (c->is_complete && half_close(c)) {
			c->is_last_turn = c->is_complete = c->must_end = false;
			c->was_active = true;
			wait_for_input(c);
			continue;
		}
		if (!c->is_refused && (!c->is_complete || unread_bytes(c) > 0))
			loss_warn(
			    "connection from %s: interrupted while sending; its further input is not stored",
			    c->name);
		set_reset_on_close(c->fd, !c->is_complete);
		sender_free(c);
	}
}

static void
on_tick(void *arg)
{
	struct senders *s = arg;
	struct sender *c;

	/* The time that the senders spend waiting for the writer does not count. */
	bool has_progress = !senders_are_ready(s);

	LIST_FOREACH(c, &s->all, link)
		has_progress |= c->was_active;
	LIST_FOREACH(c, &s->all, link) {
		size_t unread = unread_bytes(c);

		if (c->state == ENDED)
			continue;
		if (c->was_active)
			(void)half_close(c);
		c->ticks +=
		    has_progress && (unread < OVERRUN || c->allowance == 0);
		if (c->is_cut_off || (!c->was_active && unread == 0)) {
			c->must_end = true;
			request_turn(c);
		} else if (c->ticks >= STOP_TICKS) {
			cut_off(c, unread);
		}
		c->was_active = false;
	}
	bk_timer_set(s->tick, TICK);
}

void
senders_stop(struct senders *s)
{
	struct sender *c;

	LIST_FOREACH(c, &s->all, link) {
		c->was_active = false;
		c->allowance = unread_bytes(c) + SEND_BUFFER_MAX;
	}
	s->is_stopping = true;
	bk_timer_set(s->tick, TICK);
}

void
senders_drain(struct senders *s)
{
	struct sender *c;

	senders_stop(s);
	s->drain_end = bk_clock_now() + STOP_TICKS * TICK;
	LIST_FOREACH(c, &s->all, link)
		request_turn(c);
}

bool
senders_have_input(const struct senders *s)
{
	const struct sender *c;

	LIST_FOREACH(c, &s->all, link)
		if (decoder_buffered(&c->decoder) > 0 || unread_bytes(c) > 0)
			return (true);
	return (false);
}

/* The functions below maintain the set of senders. */

struct senders *
senders_new(struct bk_loop *loop, const struct options *o, struct bk_wake *wake)
{
	struct senders *s = xcalloc(1, sizeof(*s));

	s->tick = xnonnull(bk_timer_new(loop, on_tick, s));
	s->loop = loop;
	s->o = o;
	s->wake = wake;
	TAILQ_INIT(&s->ready);
	TAILQ_INIT(&s->ended);
	return (s);
}

/* Unlike getpeername(), SO_PEERNAME also works after the sender has reset the connection. It
 * fails if the buffer is larger than the address. */
static void
set_prefix(struct sender *c, int fd)
{
	union sender_address from = {.v6 = {0}};
	socklen_t v6_size = sizeof(from.v6), v4_size = sizeof(from.v4);

	if (getsockopt(fd, SOL_SOCKET, SO_PEERNAME, &from, &v6_size) == -1)
		(void)getsockopt(fd, SOL_SOCKET, SO_PEERNAME, &from, &v4_size);
	c->prefix_len = sender_prefix(&from, c->prefix);
}

void
senders_add(struct senders *s, int fd)
{
	struct sender *c = xcalloc(1, sizeof(*c));

	set_reset_on_close(fd, true);
	c->record_end = xnonnull(bk_timer_new(s->loop, on_record_end, c));
	if ((c->watch = bk_fd_new(s->loop, fd, BK_READABLE, on_readable, c)) ==
	    NULL) {
		bk_log(BK_LOG_ERROR, "cannot watch a connection: %s",
		    strerror(errno));
		(void)close(fd);
		bk_timer_free(c->record_end);
		free(c);
		return;
	}
	bk_peer_keep_alive(fd);
	bk_peer_name(fd, c->name);
	if (s->o->listen->with_sender)
		set_prefix(c, fd);
	c->s = s;
	c->fd = fd;
	c->decoder = (struct decoder){.o = s->o,
	    .spec = &s->o->feed.input.framing,
	    .sender = c->name,
	    .prefix_len = c->prefix_len,
	    .framing = s->o->listen->framing,
	    .has_delimiter = s->o->listen->has_delimiter};
	LIST_INSERT_HEAD(&s->all, c, link);
	s->count++;
}

size_t
senders_count(const struct senders *s)
{
	return (s->count);
}

void
senders_free(struct senders *s)
{
	struct sender *next;

	if (s == NULL)
		return;
	for (struct sender *c = LIST_FIRST(&s->all); c != NULL; c = next) {
		next = LIST_NEXT(c, link);
		sender_free(c);
	}
	bk_timer_free(s->tick);
	free(s);
}
