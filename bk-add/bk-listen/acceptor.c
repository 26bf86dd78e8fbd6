/* acceptor.c - leaves the connections beyond the limit waiting in the kernel's queue. */
#include "bk-add/bk-listen/acceptor.h"

#include "base/log/log.h"
#include "daemon/process/process.h"

#include <poll.h>
#include <sys/param.h>
#include <sys/socket.h>

/* The descriptors that stay available for the bookies and the metadata store. */
#define RESERVED_FDS 128
#define WARNING_INTERVAL (60 * BK_SECOND)

static void
set_paused(struct acceptor *a, bool pause)
{
	a->is_paused = pause;
	for (size_t i = 0; i < a->n; i++)
		bk_listener_pause(a->listeners[i], pause);
}

size_t
acceptor_count(const struct acceptor *a)
{
	return (senders_count(a->senders) + bk_http_server_count(a->http));
}

static void
apply_limit(void *arg)
{
	struct acceptor *a = arg;
	size_t limit = MIN(a->capacity, (size_t)a->o->listen->max_connections);
	bool was_full = a->is_full;

	if (a->is_stopped)
		return;
	a->is_full = acceptor_count(a) >= limit;
	bk_http_server_limit(a->http,
	    limit - MIN(limit, senders_count(a->senders)));
	if (a->has_begun && a->is_full != a->is_paused)
		set_paused(a, a->is_full);
	if (!a->is_full || was_full || bk_clock_now() < a->next_warning)
		return;
	a->next_warning = bk_clock_now() + WARNING_INTERVAL;
	bk_log(BK_LOG_WARNING,
	    "%s: further senders must wait, because %zu are connected; raise %s",
	    a->o->target, limit,
	    limit == a->capacity ? "the limit on open files" :
				   "--max-connections");
}

void
acceptor_update(struct acceptor *a)
{
	a->has_begun = true;
	apply_limit(a);
}

static void
on_accepted(void *arg, int fd)
{
	struct acceptor *a = arg;

	senders_add(a->senders, fd);
	acceptor_update(a);
}

int
acceptor_init(struct acceptor *a, struct bk_loop *loop, const struct options *o,
    const struct endpoints *e, struct senders *senders,
    struct bk_http_server *http)
{
	long fds = bk_daemon_raise_descriptors();

	a->o = o;
	a->senders = senders;
	a->http = http;
	a->capacity = (size_t)MAX(fds - RESERVED_FDS, fds / 4);
	for (size_t i = 0; i < e->n; i++) {
		if (e->at[i].has_datagrams)
			continue;
		a->listeners[a->n] =
		    bk_listener_new(loop, e->at[i].fd, on_accepted, a);
		if (a->listeners[a->n] == NULL)
			return (-1);
		a->n++;
	}
	set_paused(a, true);
	bk_http_server_watch(http, apply_limit, a);
	apply_limit(a);
	return (0);
}

static bool
drain(struct acceptor *a, int listener)
{
	/* The bound keeps a stream of new connections from delaying the stop. */
	for (int i = 0; i <= SOMAXCONN && acceptor_count(a) < a->capacity;
	     i++) {
		int fd =
		    accept4(listener, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);

		if (fd == -1)
			break;
		senders_add(a->senders, fd);
	}
	return (poll(&(struct pollfd){listener, POLLIN, 0}, 1, 0) == 0);
}

bool
acceptor_drain(struct acceptor *a, const struct endpoints *e)
{
	bool is_drained = true;

	for (size_t i = 0; i < e->n; i++)
		if (!e->at[i].has_datagrams)
			is_drained &= drain(a, e->at[i].fd);
	return (is_drained);
}

void
acceptor_fini(struct acceptor *a)
{
	a->is_stopped = true;
	while (a->n > 0)
		bk_listener_free(a->listeners[--a->n]);
}
