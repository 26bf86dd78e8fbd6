/*
 * datagrams.c - reads datagrams into a bounded queue, and counts the dropped ones.
 *
 * UDP senders cannot be slowed down, so their sockets are read even during an outage. The
 * kernel would drop the datagrams of all senders alike. Here, a sender may occupy only as much
 * of the queue as is still free, so a flood leaves space for the others.
 *
 * The senders on a Unix socket do wait, so such a socket is paused instead.
 */
#include "bk-add/bk-listen/datagrams.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "bk-add/bk-listen/decoder.h"
#include "bk-add/bk-listen/sender_prefix.h"
#include "bk-add/writer/loss/loss.h"
#include "loop/core/addr.h"

#include <inttypes.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/socket.h>

#define QUEUE_BYTES ((size_t)32 << 20)
#define UNIX_BYTES (QUEUE_BYTES / 8)
/* All ports of a host together may occupy this many times the free space. */
#define HOST_FACTOR 3
/* The numbers of datagrams to read in one iteration of the loop, and at a stop. The latter
 * exceeds what the kernel's buffer holds. */
#define READS 1024
#define LAST_READS 262144
#define REPORT_INTERVAL (10 * BK_SECOND)

struct datagram {
	STAILQ_ENTRY(datagram) link;
	int64_t arrived; /* The monotonic time at which it was read. */
	uint32_t len;
	/* Hashes of the address without and with the port. */
	uint16_t host, sender;
	bool is_unix, is_truncated;
	uint8_t prefix_len;
	uint8_t data[]; /* The payload, and then the prefix. */
};

struct inlet {
	struct datagrams *d;
	int fd;
	bool is_unix;
	struct bk_fd *watch;
	uint32_t kernel_drops; /* The socket's counter, as last seen. */
};

struct datagrams {
	const struct options *o;
	struct bk_wake *wake;
	struct bk_timer *report;
	struct inlet inlets[BK_LISTEN_MAX];
	size_t ninlets;
	STAILQ_HEAD(, datagram) queue;
	struct datagram *returned;
	int64_t now; /* The time at which the current reads began. */
	bool is_paused, is_report_due;
	uint64_t dropped, reported;
	/* The memory that the queued datagrams occupy. */
	size_t unix_bytes, udp_bytes;
	uint32_t host_bytes[UINT16_MAX + 1], sender_bytes[UINT16_MAX + 1];
	uint8_t scratch[]; /* Space for the largest entry. */
};

/* The functions below count and report drops. */

static uint32_t
kernel_drops(int fd)
{
	uint32_t info[SK_MEMINFO_VARS] = {0};
	socklen_t len = sizeof(info);

	(void)getsockopt(fd, SOL_SOCKET, SO_MEMINFO, info, &len);
	return (info[SK_MEMINFO_DROPS]);
}

uint64_t
datagrams_dropped(struct datagrams *d)
{
	for (size_t i = 0; i < d->ninlets; i++) {
		uint32_t now = kernel_drops(d->inlets[i].fd);

		d->dropped += now - d->inlets[i].kernel_drops;
		d->inlets[i].kernel_drops = now;
	}
	return (d->dropped);
}

static void
report_drops(void *arg)
{
	struct datagrams *d = arg;

	d->is_report_due = datagrams_dropped(d) > d->reported;
	if (!d->is_report_due)
		return;
	loss_warn(
	    "%s: dropped %" PRIu64 " datagrams (%" PRIu64
	    " in total), because they "
	    "arrived faster than they could be stored; TCP senders would wait instead",
	    d->o->target, d->dropped - d->reported, d->dropped);
	d->reported = d->dropped;
	bk_timer_set(d->report, REPORT_INTERVAL);
}

/* The functions below fill and empty the queue. */

static void
identify(struct datagram *g, const union sender_address *from)
{
	bool is_v6 = from->sa.sa_family == AF_INET6;
	const uint8_t *host = is_v6 ? from->v6.sin6_addr.s6_addr :
				      (const uint8_t *)&from->v4.sin_addr;
	size_t len =
	    is_v6 ? sizeof(from->v6.sin6_addr) : sizeof(from->v4.sin_addr);

	for (size_t i = 0; i < len; i++)
		g->host = (uint16_t)(g->host * 257 + host[i]);
	g->sender = (uint16_t)(g->host +
	    (is_v6 ? from->v6.sin6_port : from->v4.sin_port));
}

/* Return the memory that a datagram occupies, including the allocator's overhead. */
static uint32_t
cost(const struct datagram *g)
{
	return (g->len + g->prefix_len + 2 * (uint32_t)sizeof(*g));
}

static bool
has_space(const struct datagrams *d, const struct datagram *g)
{
	size_t space = QUEUE_BYTES - d->udp_bytes;

	return (g->is_unix ||
	    (d->sender_bytes[g->sender] + cost(g) <= space &&
		d->host_bytes[g->host] <= HOST_FACTOR * space));
}

static void
enqueue(const struct inlet *in, const union sender_address *from,
    struct bk_bytes payload, bool is_truncated)
{
	struct datagrams *d = in->d;
	struct datagram head = {.arrived = d->now,
			    .len = (uint32_t)payload.len,
			    .is_unix = in->is_unix,
			    .is_truncated = is_truncated},
			*g;
	uint8_t prefix[SENDER_PREFIX_MAX];

	if (d->o->listen->with_sender)
		head.prefix_len = sender_prefix(from, prefix);
	if (!in->is_unix)
		identify(&head, from);
	if (!has_space(d, &head)) {
		d->dropped++;
		return;
	}
	g = xmalloc(sizeof(*g) + payload.len + head.prefix_len);
	*g = head;
	memcpy(g->data, payload.data, payload.len);
	if (g->prefix_len > 0)
		memcpy(g->data + g->len, prefix, g->prefix_len);
	STAILQ_INSERT_TAIL(&d->queue, g, link);
	if (g->is_unix) {
		d->unix_bytes += cost(g);
		return;
	}
	d->udp_bytes += cost(g);
	d->host_bytes[g->host] += cost(g);
	d->sender_bytes[g->sender] += cost(g);
}

/* Read one datagram. Return false if the socket is empty. */
static bool
receive(const struct inlet *in)
{
	struct datagrams *d = in->d;
	const struct bk_framing_spec *spec = &d->o->feed.input.framing;
	union sender_address from = {.v6 = {0}};
	socklen_t len = sizeof(from);
	ssize_t n = recvfrom(in->fd, d->scratch, spec->max,
	    MSG_DONTWAIT | MSG_TRUNC, &from.sa, &len);
	struct bk_bytes payload = {d->scratch, MIN((size_t)n, spec->max)};

	if (n == -1)
		return (false);
	if ((size_t)n > spec->max)
		loss_warn(
		    "%s: truncated a datagram of %zd bytes to the size limit of an entry; send large messages over TCP",
		    d->o->target, n);
	if (!d->o->listen->has_delimiter && syslog_nul_ends(payload))
		payload.len--;
	else
		payload = decoder_trim(spec, payload);
	if (payload.len > 0 || !spec->skip_empty)
		enqueue(in, &from, payload, (size_t)n > spec->max);
	return (true);
}

/* Read up to `count` datagrams, but fill the queue of Unix sockets only to
 * `unix_limit`. */
static void
receive_many(const struct inlet *in, int count, size_t unix_limit)
{
	in->d->now = bk_clock_now();
	while (count-- > 0 &&
	    (!in->is_unix || in->d->unix_bytes < unix_limit) && receive(in))
		continue;
}

static void
pause_unix(struct datagrams *d, bool pause)
{
	d->is_paused = pause;
	for (size_t i = 0; i < d->ninlets; i++)
		if (d->inlets[i].is_unix)
			bk_fd_want(d->inlets[i].watch, pause ? 0 : BK_READABLE);
}

static void
on_readable(void *arg, int fd, int what)
{
	const struct inlet *in = arg;
	struct datagrams *d = in->d;

	(void)fd;
	(void)what;
	receive_many(in, READS, UNIX_BYTES);
	if (d->unix_bytes >= UNIX_BYTES)
		pause_unix(d, true);
	if (!d->is_report_due)
		bk_timer_set(d->report, BK_SECOND);
	d->is_report_due = true;
	bk_wake_up(d->wake);
}

static bool
dequeue(struct datagrams *d, int64_t until, struct bk_input_item *item)
{
	struct datagram *g = STAILQ_FIRST(&d->queue);

	if (g != NULL && g->arrived > until)
		return (false);
	free(d->returned);
	if ((d->returned = g) == NULL)
		return (false);
	STAILQ_REMOVE_HEAD(&d->queue, link);
	if (g->is_unix) {
		d->unix_bytes -= cost(g);
	} else {
		d->udp_bytes -= cost(g);
		d->host_bytes[g->host] -= cost(g);
		d->sender_bytes[g->sender] -= cost(g);
	}
	if (d->is_paused && d->unix_bytes < UNIX_BYTES / 2)
		pause_unix(d, false);
	*item = (struct bk_input_item){
	    .cut = {.payload = {g->data, g->len}, .ended = true}};
	return (true);
}

bool
datagrams_next(struct datagrams *d, int64_t until, struct bk_input_item *item)
{
	while (dequeue(d, until, item))
		if (message_prepare(d->o, &(struct rules_input){0}, item,
			d->returned->prefix_len, d->returned->is_truncated))
			return (true);
	return (false);
}

struct bk_bytes
datagrams_prefix(const struct datagrams *d)
{
	const struct datagram *g = d->returned;

	return ((struct bk_bytes){g->data + g->len, g->prefix_len});
}

int64_t
datagrams_arrival(const struct datagrams *d)
{
	return (d->returned->arrived);
}

bool
datagrams_are_waiting(const struct datagrams *d)
{
	return (!STAILQ_EMPTY(&d->queue));
}

/* The functions below start and stop the reading. */

struct datagrams *
datagrams_new(struct bk_loop *loop, const struct options *o,
    const struct endpoints *e, struct bk_wake *wake)
{
	struct datagrams *d = calloc(1, sizeof(*d) + o->feed.input.framing.max);

	if (d == NULL)
		return (NULL);
	d->o = o;
	d->wake = wake;
	STAILQ_INIT(&d->queue);
	if ((d->report = bk_timer_new(loop, report_drops, d)) == NULL) {
		free(d);
		return (NULL);
	}
	for (size_t i = 0; i < e->n; i++) {
		struct inlet *in = &d->inlets[d->ninlets];
		int fd = e->at[i].fd;

		if (!e->at[i].has_datagrams)
			continue;
		*in = (struct inlet){.d = d,
		    .fd = fd,
		    .is_unix = bk_addr_is_unix(fd),
		    .watch = bk_fd_new(loop, fd, BK_READABLE, on_readable, in)};
		if (in->watch == NULL) {
			datagrams_free(d);
			return (NULL);
		}
		d->ninlets++;
	}
	if ((d->reported = datagrams_dropped(d)) > 0)
		loss_warn(
		    "%s: the kernel dropped %" PRIu64
		    " datagrams before this process began to read the socket",
		    o->target, d->reported);
	return (d);
}

static void
release_sockets(struct datagrams *d)
{
	report_drops(d);
	while (d->ninlets > 0)
		bk_fd_free(d->inlets[--d->ninlets].watch);
}

void
datagrams_stop(struct datagrams *d)
{
	for (size_t i = 0; i < d->ninlets; i++)
		receive_many(&d->inlets[i], LAST_READS, QUEUE_BYTES);
	release_sockets(d);
}

void
datagrams_free(struct datagrams *d)
{
	struct bk_input_item item;

	if (d == NULL)
		return;
	release_sockets(d);
	while (dequeue(d, BK_FOREVER, &item))
		continue;
	bk_timer_free(d->report);
	free(d);
}
