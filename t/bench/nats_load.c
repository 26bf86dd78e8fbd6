/*
 * nats_load.c - a load generator for nats-server, for comparison with the hub.
 *	nats_load [-n N] [-c CONNECTIONS] [-f FILE] subscribe|deliver PORT
 *
 * "subscribe" creates N subscriptions and prints subscriptions per second.
 * "deliver" publishes the lines of FILE to one subject, to which every connection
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
	unsigned long n, connections;
	const char *file;
	uint16_t port;
} opt = {1000000, 10, NULL, 0};

/* The requests that publish FILE, which are prepared before the clock starts. */
static struct {
	char *bytes;
	size_t len;
	unsigned long messages;
	int64_t delivered_len; /* the bytes that one subscriber receives */
} script;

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

static void
prepare_script(void)
{
	FILE *in = fopen(opt.file, "r");
	FILE *out = open_memstream(&script.bytes, &script.len);
	char *line = NULL;
	size_t size = 0;
	ssize_t len;

	if (in == NULL || out == NULL)
		err(1, "%s", opt.file);
	while ((len = getline(&line, &size, in)) > 0) {
		if (line[len - 1] == '\n')
			len--;
		(void)fprintf(out, "PUB t %zd\r\n", len);
		(void)fwrite(line, 1, (size_t)len, out);
		(void)fputs("\r\n", out);
		script.messages++;
		script.delivered_len +=
		    snprintf(NULL, 0, "MSG t 1 %zd\r\n", len) + len + 2;
	}
	if (ferror(in) || fclose(out) == EOF)
		err(1, "%s", opt.file);
	free(line);
	(void)fclose(in);
}

/* Publish the messages, and wait until the bytes of all deliveries have arrived. */
static unsigned long
deliver(const int *fds)
{
	struct pollfd p[CONNECTIONS_MAX + 1];
	int64_t expected = script.delivered_len * (int64_t)opt.connections;
	size_t left = script.len;
	unsigned long c;
	ssize_t n;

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
		n = write(p[c].fd, script.bytes + script.len - left,
		    left < CHUNK ? left : CHUNK);
		if (n == -1 && errno != EAGAIN)
			err(1, "nats-server");
		if (n > 0)
			left -= (size_t)n;
	}
	return (script.messages * opt.connections);
}

int
main(int argc, char **argv)
{
	int fds[CONNECTIONS_MAX], c;
	unsigned long i, done;
	int64_t began;

	while ((c = getopt(argc, argv, "n:c:f:")) != -1)
		if (c == 'n')
			opt.n = strtoul(optarg, NULL, 10);
		else if (c == 'c')
			opt.connections = strtoul(optarg, NULL, 10);
		else if (c == 'f')
			opt.file = optarg;
		else
			return (64);
	if (argc - optind != 2 || opt.n == 0 || opt.connections == 0 ||
	    opt.connections > CONNECTIONS_MAX)
		errx(64,
		    "usage: nats_load [-n N] [-c CONNECTIONS] [-f FILE] "
		    "subscribe|deliver PORT");
	if (opt.file != NULL)
		prepare_script();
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
