/*
 * hub_peers.c - tests that a hub waits before it reconnects to a peer that
 * closes every connection at once, as a load balancer without a backend does.
 */
#include "hub-relay/ownership/peers.h"
#include "t/lib/tap.h"
#include "wire/hedwig/hedwig.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* The only peer hub. The stubs below report it in place of the list of hubs in
 * the metadata store. */
static struct bk_hub_info there = {.id = "0123456789abcdef",
    .level = BK_HUB_FEATURES};

size_t
bk_hub_list_count(const struct bk_hub_list *l)
{
	(void)l;
	return (1);
}

const struct bk_hub_info *
bk_hub_list_at(const struct bk_hub_list *l, size_t i)
{
	(void)l;
	return (i == 0 ? &there : NULL);
}

const struct bk_hub_info *
bk_hub_list_find(const struct bk_hub_list *l, const char *id)
{
	(void)l;
	return (strcmp(id, there.id) == 0 ? &there : NULL);
}

static int
listen_here(void)
{
	struct sockaddr_in a = {.sin_family = AF_INET,
	    .sin_addr = {htonl(INADDR_LOOPBACK)}};
	socklen_t len = sizeof(a);
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);

	if (fd == -1 || bind(fd, (struct sockaddr *)&a, sizeof(a)) == -1 ||
	    listen(fd, 128) == -1 ||
	    getsockname(fd, (struct sockaddr *)&a, &len) == -1)
		return (-1);
	(void)snprintf(there.tcp, sizeof(there.tcp), "127.0.0.1:%d",
	    ntohs(a.sin_port));
	return (fd);
}

static void
changed(void *arg, const char *id)
{
	(void)arg;
	(void)id;
}

static const struct peers_events events = {.changed = changed};

int
main(void)
{
	struct bk_runtime runtime = {.loop = bk_loop_new()};
	struct hub hub = {.runtime = &runtime};
	int fd = listen_here(), one, n = 0;
	bool never = false;
	struct peers *ps;
	int64_t began = bk_clock_now();

	tap_case("a hub pauses between connections to a peer that hangs up");
	ps = peers_new(&hub, "fedcba9876543210", &events, NULL);
	ok(fd != -1 && ps != NULL,
	    "the listener and the set of peers are created");
	peers_update(ps, NULL);
	/* Accept and close three connections. Each iteration lasts at least 1
	 * ms, so the loop waits 10 seconds or more before it gives up. */
	for (int i = 0; i < 10000 && n < 3; i++) {
		(void)bk_loop_run_until(runtime.loop, &never,
		    bk_clock_now() + BK_MS);
		for (; (one = accept(fd, NULL, NULL)) != -1; n++)
			(void)close(one);
	}
	ok(n >= 3, "a peer that hangs up is dialled again");
	/* Timers use a coarse clock, so they can fire slightly early. */
	ok(bk_clock_now() - began >= 900 * BK_MS * (n - 1),
	    "the hub waits between attempts");
	peers_free(ps);
	bk_loop_free(runtime.loop);
	(void)close(fd);
	return (tap_done());
}
