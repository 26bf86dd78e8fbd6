/*
 * nats_load.c - a load generator for nats-server, for comparison with the hub.
 *	nats_load [-n N] [-c CONNECTIONS] [-b BYTES] subscribe|deliver PORT
 *
 * "subscribe" creates N subscriptions and prints subscriptions per second.
 * "deliver" publishes N messages to one subject, to which every connection
 * subscribes, and prints deliveries per second.
 */
#include "loop/core/loop.h"

#include <arpa/inet.h>
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define CONNECTIONS_MAX 64
#define CHUNK ((size_t)128 * 1024)

static struct {
	unsigned long n, connections, size;
	uint16_t port;
} opt = {1000000, 10, 128, 0};

static uint8_t input[CHUNK];

static void
put(int fd, const void *data, size_t len)
{
	const uint8_t *p = data;
	ssize_t n;

	for (; len > 0; p += n, len -= (size_t)n)
		if ((n = write(fd, p, len)) == -1)
			err(1, "nats-server");
}

/* Read one line, including its terminator. */
static void
take_line(int fd, char *line, size_t size)
{
	size_t len = 0;

	do
		if (len == size - 1 || read(fd, line + len, 1) != 1)
			errx(1,
			    "nats-server: missing or overlong response "
			    "line");
	while (line[len++] != '\n');
	line[len] = '\0';
}

/* Wait until the server has processed everything sent so far. Skip any PING
 * that the server sends. */
static void
ping(int fd)
{
	char line[64];

	put(fd, "PING\r\n", 6);
	do
		take_line(fd, line, sizeof(line));
	while (strcmp(line, "PING\r\n") == 0);
	if (strcmp(line, "PONG\r\n") != 0)
		errx(1, "nats-server: %s", line);
}

static int
connect_one(void)
{
	static const char hello[] =
	    "CONNECT {\"verbose\":false,\"pedantic\":false}\r\n";
	struct sockaddr_in to = {.sin_family = AF_INET,
	    .sin_port = htons(opt.port),
	    .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	int fd = socket(AF_INET, SOCK_STREAM, 0), yes = 1;
	char info[4096];

	if (fd == -1 || connect(fd, (struct sockaddr *)&to, sizeof(to)) == -1)
		err(1, "port %u", opt.port);
	(void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof(yes));
	take_line(fd, info, sizeof(info));
	put(fd, hello, sizeof(hello) - 1);
	ping(fd);
	return (fd);
}

/* Create the subscriptions, in round-robin batches across the connections. */
static unsigned long
subscribe(const int *fds)
{
	static char out[CHUNK];
	unsigned long i, c;
	size_t len;

	for (i = 0; i < opt.n;)
		for (c = 0; c < opt.connections; c++) {
			for (len = 0; i < opt.n && len < CHUNK - 64; i++)
				len += (size_t)snprintf(out + len, 64,
				    "SUB sensor.%07lu %lu\r\n",
				    i % (opt.n / 10), i + 1);
			put(fds[c], out, len);
		}
	for (c = 0; c < opt.connections; c++)
		ping(fds[c]);
	return (opt.n);
}

/* Return an allocated buffer with n identical messages, and its size in
 * *len. */
static uint8_t *
repeat(const char *head, size_t n, size_t *len)
{
	size_t one = strlen(head) + opt.size + 2, i;
	uint8_t *all = malloc(n * one), *p;

	if (all == NULL)
		err(1, NULL);
	for (i = 0, p = all; i < n; i++, p += one) {
		memcpy(p, head, strlen(head));
		memset(p + strlen(head), 'x', opt.size);
		memcpy(p + one - 2, "\r\n", 2);
	}
	*len = n * one;
	return (all);
}

/* Publish the messages and wait for all deliveries. All messages have the same
 * size, so counting bytes is enough. */
static unsigned long
deliver(const int *fds)
{
	struct pollfd p[CONNECTIONS_MAX + 1];
	size_t left, one, at = 0, batch;
	ssize_t expected, n;
	unsigned long c;
	char head[64];
	uint8_t *out;

	(void)snprintf(head, sizeof(head), "MSG t 1 %lu\r\n", opt.size);
	expected =
	    (ssize_t)(opt.n * opt.connections * (strlen(head) + opt.size + 2));
	(void)snprintf(head, sizeof(head), "PUB t %lu\r\n", opt.size);
	one = strlen(head) + opt.size + 2;
	out = repeat(head, CHUNK / one, &batch);
	left = opt.n * one;
	for (c = 0; c < opt.connections; c++) {
		put(fds[c], "SUB t 1\r\n", 9);
		ping(fds[c]);
		p[c] = (struct pollfd){.fd = fds[c], .events = POLLIN};
	}
	p[c] = (struct pollfd){.fd = connect_one(), .events = POLLOUT};
	if (fcntl(p[c].fd, F_SETFL, O_NONBLOCK) == -1)
		err(1, "fcntl");
	while (expected > 0) {
		if (poll(p, opt.connections + (left > 0), -1) == -1)
			err(1, "poll");
		for (c = 0; c < opt.connections; c++) {
			if (p[c].revents == 0)
				continue;
			if ((n = read(fds[c], input, sizeof(input))) <= 0)
				err(1, "nats-server");
			expected -= n;
		}
		if (left == 0 || p[c].revents == 0)
			continue;
		n = write(p[c].fd, out + at,
		    batch - at < left ? batch - at : left);
		if (n == -1 && errno != EAGAIN)
			err(1, "nats-server");
		if (n > 0) {
			at = (at + (size_t)n) % batch;
			left -= (size_t)n;
		}
	}
	free(out);
	return (opt.n * opt.connections);
}

int
main(int argc, char **argv)
{
	int fds[CONNECTIONS_MAX], c;
	unsigned long i, done;
	int64_t began;

	while ((c = getopt(argc, argv, "n:c:b:")) != -1)
		*(c == 'n'       ? &opt.n :
			c == 'c' ? &opt.connections :
				   &opt.size) = strtoul(optarg, NULL, 10);
	if (argc - optind != 2 || opt.n == 0 || opt.connections == 0 ||
	    opt.connections > CONNECTIONS_MAX)
		errx(64,
		    "usage: nats_load [-n N] [-c CONNECTIONS] [-b BYTES] "
		    "subscribe|deliver PORT");
	opt.port = (uint16_t)strtoul(argv[optind + 1], NULL, 10);
	for (i = 0; i < opt.connections; i++)
		fds[i] = connect_one();
	began = bk_clock_now();
	done = strcmp(argv[optind], "subscribe") == 0 ? subscribe(fds) :
							deliver(fds);
	printf("%.0f\n",
	    (double)done * (double)BK_SECOND /
		(double)(bk_clock_now() - began));
	return (0);
}
