/*
 * conn_set.c - accepts connections up to a limit, and waits for them to close
 * at shutdown.
 */
#include "daemon/conn_set.h"

#include "daemon/peer.h"

#include <errno.h>
#include <unistd.h>

/*
 * Finish the shutdown, because all connections have closed or the timeout has
 * expired. Responses that are still unsent are lost.
 */
static void
finish_shutdown(void *arg)
{
	struct bk_conn_set *all = arg;
	void (*stopped)(void *) = all->stopped;

	if (all->n > 0)
		bk_log(BK_LOG_WARNING,
		    "shutdown: timed out waiting for %zu connections to "
		    "close",
		    all->n);
	all->stopped = NULL;
	stopped(all->stopped_arg);
}

int
bk_conn_set_init(struct bk_conn_set *all)
{
	all->active = bk_clock_now();
	all->limit = bk_timer_new(all->loop, finish_shutdown, all);
	return (all->limit == NULL ? -1 : 0);
}

static void
stop_listening(struct bk_conn_set *all)
{
	while (all->nlisteners > 0)
		bk_listener_free(all->listeners[--all->nlisteners]);
}

void
bk_conn_set_fini(struct bk_conn_set *all)
{
	stop_listening(all);
	bk_timer_free(all->limit);
}

static void
apply_limit(struct bk_conn_set *all)
{
	bool full = all->n >= all->max;
	size_t i;

	if (full == all->is_full)
		return;
	all->is_full = full;
	for (i = 0; i < all->nlisteners; i++)
		bk_listener_pause(all->listeners[i], full);
	if (full)
		bk_log_ratelimited(&all->limit_log, bk_clock_now(),
		    BK_LOG_WARNING,
		    "connection limit of %zu reached; new connections "
		    "wait until one closes",
		    all->n);
}

void
bk_conn_set_limit(struct bk_conn_set *all, size_t max)
{
	all->max = max;
	apply_limit(all);
}

/* A rejected client only sees its connection close. */
int
bk_conn_set_adopt(struct bk_conn_set *all, int fd)
{
	int error = EPERM;

	if (all->stopped == NULL && bk_peer_is_allowed(fd)) {
		bk_peer_keep_alive(fd);
		all->n++;
		if (all->serve(all->arg, fd) == 0) {
			all->active = bk_clock_now();
			all->accepted++;
			apply_limit(all);
			return (0);
		}
		error = errno;
		all->n--;
	}
	(void)close(fd);
	errno = error;
	return (-1);
}

void
bk_conn_set_remove(struct bk_conn_set *all)
{
	all->n--;
	apply_limit(all);
	if (all->stopped != NULL && all->n == 0)
		bk_timer_set(all->limit, 0);
}

static void
accepted(void *arg, int fd)
{
	(void)bk_conn_set_adopt(arg, fd);
}

int
bk_conn_set_listen(struct bk_conn_set *all, const struct bk_sockets *s)
{
	struct bk_listener *l;
	size_t i;

	for (i = 0; i < s->n; i++) {
		l = bk_listener_new(all->loop, s->fds[i], accepted, all);
		if (l == NULL)
			return (-1);
		all->listeners[all->nlisteners++] = l;
	}
	return (0);
}

void
bk_conn_set_drain(struct bk_conn_set *all)
{
	size_t i;

	for (i = 0; i < all->nlisteners; i++)
		bk_listener_drain(all->listeners[i]);
}

void
bk_conn_set_stop(struct bk_conn_set *all, int64_t limit,
    void (*stopped)(void *arg), void *arg)
{
	all->stopped = stopped;
	all->stopped_arg = arg;
	stop_listening(all);
	bk_timer_set(all->limit, all->n > 0 ? limit : 0);
}
