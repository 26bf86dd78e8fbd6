/* proxy.c - copies bytes in both directions between descriptor 0 and a hub. */
#include "hub-relay/daemon/proxy.h"

#include "base/log/log.h"
#include "config/keys/trust_config.h"
#include "config/opt/common.h"
#include "connect/hubs.h"
#include "daemon/conn/exposure.h"
#include "daemon/conn/peer.h"
#include "loop/core/addr.h"
#include "loop/listen/listen.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <sysexits.h>
#include <unistd.h>

#define DIAL_LIMIT (5 * BK_SECOND)

struct direction {
	int from, to;
	uint8_t bytes[65536];
	size_t begin, end; /* range of the buffer that is not written yet */
	bool input_closed;
};

struct dialing {
	int fd;
	bool done;
};

static void
on_dialed(void *arg, int fd, int error)
{
	struct dialing *d = arg;

	d->fd = fd;
	d->done = true;
	errno = error;
}

/* Connect to "tcp://HOST:PORT" or "unix:PATH". Return the descriptor, or -1. */
static int
dial(struct bk_loop *loop, const char *address)
{
	struct dialing d = {.fd = -1};
	struct bk_target target;
	char host[BK_HOST_SIZE];

	if (bk_target_parse(address, &target, host) == 0 &&
	    bk_dial_target(loop, &target, DIAL_LIMIT, on_dialed, &d) != NULL)
		(void)bk_loop_run_until(loop, &d.done, BK_FOREVER);
	return (d.fd);
}

/* Read and write as much as is possible without blocking. */
static void
transfer(struct direction *w)
{
	ssize_t n;

	if (w->begin == w->end) {
		n = recv(w->from, w->bytes, sizeof(w->bytes), MSG_DONTWAIT);
		if (n == 0 || (n == -1 && errno != EAGAIN && errno != EINTR)) {
			w->input_closed = true;
			(void)shutdown(w->to, SHUT_WR);
		}
		w->begin = 0;
		w->end = n > 0 ? (size_t)n : 0;
	}
	if (w->begin == w->end)
		return;
	n = send(w->to, w->bytes + w->begin, w->end - w->begin,
	    MSG_DONTWAIT | MSG_NOSIGNAL);
	if (n > 0)
		w->begin += (size_t)n;
	else if (n == -1 && errno != EAGAIN && errno != EINTR) {
		w->input_closed = true;
		(void)shutdown(w->from, SHUT_RD);
	}
}

static void
set_poll_events(const struct direction *w, struct pollfd *at)
{
	at->fd = -1;
	if (w->input_closed)
		return;
	at->fd = w->begin == w->end ? w->from : w->to;
	at->events = w->begin == w->end ? POLLIN : POLLOUT;
}

static void
copy_until_closed(int hub)
{
	static struct direction directions[2];
	struct pollfd at[2];

	directions[0].from = directions[1].to = STDIN_FILENO;
	directions[0].to = directions[1].from = hub;
	while (!directions[0].input_closed || !directions[1].input_closed) {
		set_poll_events(&directions[0], &at[0]);
		set_poll_events(&directions[1], &at[1]);
		if (poll(at, 2, -1) == -1 && errno != EINTR)
			return;
		for (int i = 0; i < 2; i++)
			if (at[i].fd != -1 && at[i].revents != 0)
				transfer(&directions[i]);
	}
}

/* Connect to a hub. A hub trusts every client of its Unix socket, so a network
 * client is forwarded there only as a last resort, and never if a peers file
 * restricts access. Return the descriptor, or -1. */
static int
dial_any(const struct bk_hubs *hubs)
{
	bool is_remote = !bk_addr_is_unix(STDIN_FILENO);
	int fd = -1;

	for (size_t i = 0; i < hubs->naddresses && fd == -1; i++)
		if (!is_remote || bk_addr_unix_path(hubs->addresses[i]) == NULL)
			fd = dial(hubs->loop, hubs->addresses[i]);
	if (!is_remote || bk_common.peers_file != NULL)
		return (fd);
	for (size_t i = 0; i < hubs->naddresses && fd == -1; i++)
		if (bk_addr_unix_path(hubs->addresses[i]) != NULL)
			fd = dial(hubs->loop, hubs->addresses[i]);
	return (fd);
}

/* The hub sees this program's address instead of the client's. Warn if the
 * peers file gives that address more rights. */
static void
check_address(int hub, const struct bk_trust *trust)
{
	const struct bk_peer_line *seen, *meant;
	char client[BK_PEER_NAME], own[BK_PEER_NAME];

	if (bk_addr_is_unix(STDIN_FILENO) || bk_addr_is_unix(hub) ||
	    bk_listen_name(hub, own, sizeof(own)) == -1 ||
	    (seen = bk_trust_find(trust, own, NULL)) == NULL)
		return;
	bk_peer_name(STDIN_FILENO, client);
	meant = bk_trust_find(trust, client, NULL);
	if (meant == NULL || !bk_rights_include(&meant->rights, &seen->rights))
		bk_log(BK_LOG_WARNING,
		    "%s:%u: this line also admits %s, because the hub sees "
		    "only the forwarder's address; restrict the line, or use "
		    "inetd's wait mode",
		    bk_trust_file(trust), seen->number, client);
}

int
proxy_run(const struct options *o)
{
	struct bk_hubs_config config = {.hub = o->hub,
	    .cluster = bk_common.cluster,
	    .auth_file = bk_common.auth_file};
	const struct bk_hub_events events = {0};
	struct bk_hubs *hubs;
	struct bk_trust *trust;
	enum bk_status status;
	int fd;

	if (bk_trust_config_open(&trust) == -1)
		return (EX_CONFIG);
	/* The hub takes the forwarder for a client on its own machine. */
	if (options_guards(o).lacks_address &&
	    !bk_exposure_admits(STDIN_FILENO, trust))
		return (EX_NOPERM);
	if ((status = bk_hubs_open(&config, &events, NULL, &hubs)) != BK_OK)
		return (bk_status_exit(status));
	fd = dial_any(hubs);
	bk_hubs_close(hubs);
	if (fd == -1) {
		bk_log(BK_LOG_ERROR,
		    "cannot forward the connection: no hub is reachable");
		return (EX_UNAVAILABLE);
	}
	check_address(fd, trust);
	copy_until_closed(fd);
	(void)close(fd);
	return (EX_OK);
}
