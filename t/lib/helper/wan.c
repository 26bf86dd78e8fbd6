/*
 * wan [-d MS] [-r BYTES] [-s PERCENT] [-w BYTES] LISTEN TARGET... - a TCP proxy that
 * simulates a wide area link. For each pair of ports, it forwards connections
 * from 127.0.0.1:LISTEN to 127.0.0.1:TARGET and delays data by MS milliseconds
 * in each direction. PERCENT of the segments are treated as lost and
 * retransmitted: they and all later data arrive another 200 to 400 ms late.
 * With -r, all connections together carry at most BYTES per second.
 * Each direction of a connection has at most -w BYTES (4 MiB) in transit. A new
 * connection first waits for one round trip, like a TCP handshake.
 *
 * Signals control the link:
 *	USR1  stop forwarding, without closing any connection
 *	USR2  resume forwarding, and deliver the data that waited
 *	HUP   close all connections
 *
 * The proxy prints "listening" when it is ready.
 */
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#define PAIRS_MAX 16
#define CONNECTIONS_MAX 512
#define SEGMENT 16384
#define IDLE_MS 200 /* The longest time until a signal takes effect. */

struct segment {
	struct segment *next;
	int64_t due; /* Delivery time, in ms. */
	size_t at, len;
	char bytes[];
};

/* One direction of a proxied connection. */
struct direction {
	int from, to;
	struct segment *first, **last;
	size_t bytes;
	int64_t due; /* Delivery time of the last segment. */
	/* The sender has closed its side of the connection. */
	bool is_over;
	bool is_shut; /* The EOF has been forwarded. */
};

struct connection {
	bool used;
	struct direction directions[2];
};

static struct {
	int fd;
	uint16_t target;
} pairs[PAIRS_MAX];
static size_t npairs;
static struct connection connections[CONNECTIONS_MAX];
static int64_t delay;
static long stalls, rate;
static size_t window = (size_t)4 << 20;
/* The time at which the link has sent all queued data, in microseconds. */
static int64_t busy_until;
static volatile sig_atomic_t is_dead, cut;

static int64_t
now_ms(void)
{
	struct timespec t;

	(void)clock_gettime(CLOCK_MONOTONIC, &t);
	return ((int64_t)t.tv_sec * 1000 + t.tv_nsec / 1000000);
}

static void
on_signal(int signo)
{
	if (signo == SIGHUP)
		cut = 1;
	else
		is_dead = signo == SIGUSR1;
}

static struct sockaddr_in
address(uint16_t port)
{
	struct sockaddr_in a = {.sin_family = AF_INET, .sin_port = htons(port)};

	a.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
	return (a);
}

static void
listen_at(const char *port, const char *target)
{
	struct sockaddr_in a = address((uint16_t)atoi(port));
	int on = 1, fd = socket(AF_INET, SOCK_STREAM, 0);

	(void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
	/* The kernel must not acknowledge much more than a small window. */
	if (window <= SEGMENT)
		(void)setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &(int){SEGMENT},
		    sizeof(int));
	if (npairs == PAIRS_MAX ||
	    bind(fd, (struct sockaddr *)&a, sizeof(a)) == -1 ||
	    listen(fd, 64) == -1)
		err(1, "port %s", port);
	pairs[npairs].fd = fd;
	pairs[npairs++].target = (uint16_t)atoi(target);
}

static void
close_connection(struct connection *c)
{
	struct segment *s;

	for (int i = 0; i < 2; i++)
		while ((s = c->directions[i].first) != NULL) {
			c->directions[i].first = s->next;
			free(s);
		}
	(void)close(c->directions[0].from);
	(void)close(c->directions[1].from);
	c->used = false;
}

/* Without TCP_NODELAY, the kernel would add delays of its own. */
static void
prepare_socket(int fd)
{
	int on = 1;

	(void)fcntl(fd, F_SETFL, O_NONBLOCK);
	(void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
}

static void
accept_one(int listener, uint16_t target)
{
	struct sockaddr_in a = address(target);
	struct connection *c = connections;
	int near = accept(listener, NULL, NULL);
	int far = socket(AF_INET, SOCK_STREAM, 0);

	while (c->used && ++c < connections + CONNECTIONS_MAX)
		continue;
	if (near == -1 || far == -1 || c == connections + CONNECTIONS_MAX ||
	    connect(far, (struct sockaddr *)&a, sizeof(a)) == -1) {
		(void)close(near);
		(void)close(far);
		return;
	}
	prepare_socket(near);
	prepare_socket(far);
	*c = (struct connection){.used = true,
	    .directions = {{.from = near, .to = far},
		{.from = far, .to = near}}};
	for (int i = 0; i < 2; i++)
		c->directions[i].last = &c->directions[i].first;
	/* The client's first data arrives with the third packet of the handshake. */
	c->directions[0].due = now_ms() + 3 * delay;
}

/* Read and queue one segment. Return false if the connection has failed. */
static bool
receive_segment(struct direction *w, int64_t now)
{
	struct segment *s = malloc(sizeof(*s) + SEGMENT);
	ssize_t n;

	if (s == NULL)
		err(1, "memory");
	n = recv(w->from, s->bytes, window < SEGMENT ? window : SEGMENT, 0);
	if (n <= 0) {
		free(s);
		w->is_over = n == 0;
		return (n == 0 || errno == EAGAIN || errno == EINTR);
	}
	s->next = NULL;
	s->at = 0;
	s->len = (size_t)n;
	if (busy_until < now * 1000)
		busy_until = now * 1000;
	if (rate > 0)
		busy_until += n * INT64_C(1000000) / rate;
	s->due = busy_until / 1000 + delay;
	if (stalls > 0 && random() % 100 < stalls)
		s->due += 200 + random() % 200;
	if (s->due < w->due)
		s->due = w->due;
	w->due = s->due;
	w->bytes += s->len;
	*w->last = s;
	w->last = &s->next;
	return (true);
}

/* Send the segments that are due. Return false if the connection has failed. */
static bool
send_due(struct direction *w, int64_t now)
{
	struct segment *s;
	ssize_t n;

	while ((s = w->first) != NULL && s->due <= now) {
		n = send(w->to, s->bytes + s->at, s->len - s->at, MSG_NOSIGNAL);
		if (n == -1)
			return (errno == EAGAIN || errno == EINTR);
		s->at += (size_t)n;
		w->bytes -= (size_t)n;
		if (s->at < s->len)
			return (true);
		if ((w->first = s->next) == NULL)
			w->last = &w->first;
		free(s);
	}
	if (s == NULL && w->is_over && !w->is_shut) {
		w->is_shut = true;
		(void)shutdown(w->to, SHUT_WR);
	}
	return (true);
}

static void
pass(struct connection *c, int64_t now)
{
	bool healthy = true;

	for (int i = 0; i < 2 && healthy; i++) {
		if (!c->directions[i].is_over &&
		    c->directions[i].bytes < window)
			healthy = receive_segment(&c->directions[i], now);
		healthy = healthy && send_due(&c->directions[i], now);
	}
	if (!healthy || (c->directions[0].is_shut && c->directions[1].is_shut))
		close_connection(c);
}

/* Wait until data can be received or sent, and accept new connections. */
static void
wait_some(void)
{
	static struct pollfd fds[PAIRS_MAX + 4 * CONNECTIONS_MAX];
	int64_t now = now_ms(), wake = now + IDLE_MS;
	nfds_t n = 0;

	for (size_t i = 0; i < npairs; i++)
		fds[n++] = (struct pollfd){.fd = pairs[i].fd, .events = POLLIN};
	for (size_t i = 0; i < CONNECTIONS_MAX && !is_dead; i++)
		for (int k = 0; k < 2 && connections[i].used; k++) {
			const struct direction *w =
			    &connections[i].directions[k];

			if (!w->is_over && w->bytes < window)
				fds[n++] = (struct pollfd){.fd = w->from,
				    .events = POLLIN};
			if (w->first != NULL && w->first->due <= now)
				fds[n++] = (struct pollfd){.fd = w->to,
				    .events = POLLOUT};
			else if (w->first != NULL && w->first->due < wake)
				wake = w->first->due;
		}
	(void)poll(fds, n, (int)(wake - now));
	for (size_t i = 0; i < npairs; i++)
		if (fds[i].revents != 0)
			accept_one(pairs[i].fd, pairs[i].target);
}

int
main(int argc, char **argv)
{
	int letter;

	while ((letter = getopt(argc, argv, "d:r:s:w:")) != -1)
		if (letter == 'd')
			delay = atol(optarg);
		else if (letter == 'r')
			rate = atol(optarg);
		else if (letter == 's')
			stalls = atol(optarg);
		else if (letter == 'w')
			window = (size_t)atol(optarg);
		else
			return (64);
	for (; optind + 1 < argc; optind += 2)
		listen_at(argv[optind], argv[optind + 1]);
	if (npairs == 0 || optind != argc)
		errx(64,
		    "wan [-d MS] [-r BYTES] [-s PERCENT] [-w BYTES] "
		    "LISTEN TARGET...");
	(void)signal(SIGUSR1, on_signal);
	(void)signal(SIGUSR2, on_signal);
	(void)signal(SIGHUP, on_signal);
	(void)puts("listening");
	(void)fflush(stdout);
	for (;;) {
		wait_some();
		for (size_t i = 0; i < CONNECTIONS_MAX; i++) {
			if (!connections[i].used)
				continue;
			if (cut)
				close_connection(&connections[i]);
			else if (!is_dead)
				pass(&connections[i], now_ms());
		}
		cut = 0;
	}
}
