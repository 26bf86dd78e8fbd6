/* activate.c - connects to the configured sockets of this machine's daemons. */
#include "connect/activate.h"

#include "config/opt/config_table.h"
#include "env/fiber.h"
#include "loop/core/addr.h"
#include "loop/core/loop.h"

#include <bsd/string.h>
#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define START_LIMIT (30 * BK_SECOND)
/* The least time that a daemon gets to register after it has accepted. */
#define REGISTER_LIMIT BK_SECOND
#define POLL_INTERVAL (10 * BK_MS)

struct address {
	const char *path; /* The Unix socket, or NULL for TCP. */
	char host[256];
	uint16_t port;
};

/* Find where the configuration of `cluster` makes the daemon listen. */
static bool
find_address(const char *cluster, const char *daemon, const char *port,
    struct address *a)
{
	const struct bk_config_entry *named = bk_config_cluster(cluster);
	const struct bk_config_entry *e =
	    bk_config_next(daemon, "listen", NULL);
	const char *text = e != NULL ? e->line.value : port;

	if (named == NULL || (e == NULL && !named->is_system))
		return (false);
	if ((a->path = bk_addr_unix_path(text)) != NULL)
		return (true);
	if (bk_addr_split(text, a->host, sizeof(a->host), &a->port) == -1)
		return (false);
	if (bk_addr_is_wildcard(a->host))
		(void)strlcpy(a->host, "127.0.0.1", sizeof(a->host));
	return (a->port != 0);
}

/* Return a socket that is connected to `port` of `host`, or -1. If `only_local`
 * is true, `host` must be an address of this machine. If the port is 0, the
 * host must be numeric, and the socket is not connected. */
static int
open_tcp(const char *host, uint16_t port, bool only_local)
{
	const struct addrinfo hints = {.ai_socktype = SOCK_STREAM,
	    .ai_flags = port == 0 ? AI_NUMERICHOST : 0};
	const struct timeval limit = {.tv_sec = 1};
	struct addrinfo *ai;
	struct sockaddr_in *in;
	int fd;
	bool ok;

	if (getaddrinfo(host, NULL, &hints, &ai) != 0)
		return (-1);
	fd = socket(ai->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	ok = fd != -1 &&
	    (!only_local || bind(fd, ai->ai_addr, ai->ai_addrlen) == 0);
	if (ok && port != 0) {
		/* IPv4 and IPv6 addresses have the port at the same offset. */
		in = (struct sockaddr_in *)(void *)ai->ai_addr;
		in->sin_port = htons(port);
		(void)setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit,
		    sizeof(limit));
		ok = connect(fd, ai->ai_addr, ai->ai_addrlen) == 0;
	}
	freeaddrinfo(ai);
	if (!ok && fd != -1)
		(void)close(fd);
	return (ok ? fd : -1);
}

static int
connect_to(const struct address *a)
{
	int fd;

	if (a->path == NULL)
		return (open_tcp(a->host, a->port, true));
	fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (fd == -1 || bk_unix_connect(fd, a->path) == 0)
		return (fd);
	(void)close(fd);
	return (-1);
}

static bool
is_endpoint(const struct address *a, const struct bk_endpoint *e)
{
	int fd;

	if (a->path != NULL)
		return (strcmp(e->host, a->path) == 0);
	if (e->port != a->port || (fd = open_tcp(e->host, 0, true)) == -1)
		return (false);
	(void)close(fd);
	return (true);
}

static bool
is_listed(const struct bk_registry *registry, const struct address *a)
{
	for (size_t i = 0; i < bk_registry_count(registry); i++) {
		const struct bk_service_info *s =
		    bk_registry_at(registry, i)->service;

		for (size_t j = 0; s != NULL && j < s->nendpoints; j++)
			if (is_endpoint(a, &s->endpoints[j]))
				return (true);
	}
	return (false);
}

/* Send nothing, and block until the server has closed the connection. Returns
 * whether the server did not do so at once, as a running one does. */
static bool
await_accept(struct bk_env *env, int fd)
{
	int64_t end = bk_clock_now() + START_LIMIT;
	int rounds = 0;
	char byte;

	(void)shutdown(fd, SHUT_WR);
	while (bk_sleep(env, POLL_INTERVAL) == BK_OK && bk_clock_now() < end &&
	    recv(fd, &byte, 1, MSG_DONTWAIT) == -1 && errno == EAGAIN)
		rounds++;
	return (rounds > 0);
}

void
bk_activate_bookie(struct bk_env *env, const char *cluster,
    const struct bk_registry *registry)
{
	int64_t began = bk_clock_now(), end;
	size_t known = registry != NULL ? bk_registry_count(registry) : 0;
	struct address a;
	bool was_started;
	int fd;

	if (!bk_config_has_bookie() ||
	    !find_address(cluster, "bk-bookied", BK_BOOKIE_PORT, &a) ||
	    (registry != NULL && is_listed(registry, &a)) ||
	    (fd = connect_to(&a)) == -1)
		return;
	was_started = await_accept(env, fd);
	(void)close(fd);
	if (registry == NULL || (!was_started && known > 0))
		return;
	/* Allow more time on a machine on which the start was slow. */
	end = 2 * bk_clock_now() - began + REGISTER_LIMIT;
	while (bk_registry_count(registry) <= known && bk_clock_now() < end &&
	    bk_sleep(env, POLL_INTERVAL) == BK_OK)
		continue;
}

void
bk_activate_endpoint(struct bk_env *env, const struct bk_endpoint *e)
{
	int fd = strcmp(e->protocol, "bookie-unix") == 0 ?
	    connect_to(&(struct address){.path = e->host}) :
	    open_tcp(e->host, e->port, false);

	if (fd == -1)
		return;
	(void)await_accept(env, fd);
	(void)close(fd);
}

/* Return a connection to this machine's hub and set its address, or return -1. */
static int
connect_to_hub(const char *cluster, struct address *a)
{
	const struct bk_config_entry *e =
	    bk_config_next("hub-relay", "listen", NULL);

	/* An address that the bookie has too is not the hub's. */
	if ((e != NULL && bk_config_has_bookie() &&
		bk_config_applies(e, "bk-bookied")) ||
	    !find_address(cluster, "hub-relay", BK_HUB_PORT, a))
		return (-1);
	return (connect_to(a));
}

void
bk_activate_idle_hub(const struct bk_tree *tree, const char *cluster,
    const struct bk_hub_list *hubs)
{
	struct bk_env *env = tree->meta->env;
	int64_t began = bk_clock_now(), end;
	struct bk_region region;
	struct address a;
	int fd;

	if (bk_hub_list_count(hubs) > 0 ||
	    bk_region_open(tree, NULL, &region) != BK_OK ||
	    (fd = connect_to_hub(cluster, &a)) == -1)
		return;
	(void)await_accept(env, fd);
	(void)close(fd);
	end = 2 * bk_clock_now() - began + REGISTER_LIMIT;
	while (bk_hub_list_count(hubs) == 0 && bk_clock_now() < end &&
	    bk_sleep(env, POLL_INTERVAL) == BK_OK)
		continue;
}

char *
bk_activate_hub(const char *cluster)
{
	struct address a;
	char *text;
	int fd = connect_to_hub(cluster, &a), n;

	if (fd == -1)
		return (NULL);
	(void)close(fd);
	if (a.path != NULL)
		n = asprintf(&text, "unix:%s", a.path);
	else
		n = asprintf(&text,
		    strchr(a.host, ':') != NULL ? "tcp://[%s]:%u" :
						  "tcp://%s:%u",
		    a.host, a.port);
	return (n == -1 ? NULL : text);
}
