/* name_server.c - a minimal DNS server for tests. */
#include "t/lib/name_server.h"

#include "loop/core/lookup.h"

#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

enum { HEADER = 12, TYPE_A = 1, SERVFAIL = 2, NXDOMAIN = 3 };

/*
 * A DNS answer record for the queried name: type A, TTL 60 s, address
 * 127.0.0.1.
 */
static const uint8_t record[] = {0xc0, HEADER, 0, TYPE_A, 0, 1, 0, 0, 0, 60, 0,
    4, 127, 0, 0, 1};

/* Turn a query of n bytes into its response, and return the new length. */
static size_t
respond(const struct name_server *s, uint8_t *packet, size_t n)
{
	const char *name = (const char *)packet + HEADER;

	/* Set the QR bit, which marks the packet as a response. */
	packet[2] |= 0x80;
	packet[3] = 0;
	if (s->mode == NAME_SERVER_FAILING) {
		packet[3] = SERVFAIL;
	} else if (s->mode == NAME_SERVER_DENYING ||
	    strcasestr(name, "\4good\4test") == NULL) {
		packet[3] = NXDOMAIN;
	} else if (packet[n - 3] == TYPE_A) {
		packet[7] = 1; /* the number of answer records */
		memcpy(packet + n, record, sizeof(record));
		n += sizeof(record);
	}
	return (n);
}

static void
on_query(void *arg, int fd, int what)
{
	struct name_server *s = arg;
	uint8_t packet[512 + sizeof(record)] = {0};
	struct sockaddr_in from;
	socklen_t len = sizeof(from);
	ssize_t n =
	    recvfrom(fd, packet, 512, 0, (struct sockaddr *)&from, &len);

	(void)what;
	if (n <= HEADER)
		return;
	s->queries++;
	if (s->ignore > 0)
		s->ignore--;
	else if (s->mode != NAME_SERVER_SILENT)
		(void)sendto(fd, packet, respond(s, packet, (size_t)n), 0,
		    (struct sockaddr *)&from, len);
}

void
name_server_start(struct name_server *s, struct bk_loop *loop)
{
	struct sockaddr_in sin = {.sin_family = AF_INET,
	    .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	socklen_t len = sizeof(sin);

	*s = (struct name_server){.mode = NAME_SERVER_WORKING};
	s->fd = socket(AF_INET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (bind(s->fd, (struct sockaddr *)&sin, len) == -1 ||
	    getsockname(s->fd, (struct sockaddr *)&sin, &len) == -1)
		abort();
	s->port = ntohs(sin.sin_port);
	s->watch = bk_fd_new(loop, s->fd, BK_READABLE, on_query, s);
	if (s->watch == NULL)
		abort();
}

void
name_server_stop(struct name_server *s)
{
	bk_fd_free(s->watch);
	(void)close(s->fd);
}

/*
 * Write the resolver configuration to an anonymous file, which exists until the
 * process exits.
 */
void
name_server_use(const struct name_server *servers, size_t n)
{
	static char path[40];
	int fd = memfd_create("resolv.conf", MFD_CLOEXEC);

	if (dprintf(fd, "search other.test good.test\n") < 0)
		abort();
	for (size_t i = 0; i < n; i++)
		if (dprintf(fd, "nameserver 127.0.0.1:%u\n", servers[i].port) <
		    0)
			abort();
	(void)snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	bk_resolv_conf = path;
}
