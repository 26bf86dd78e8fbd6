/* fine_timer.c - watches a timerfd in the event loop. */
#include "hub-sub/print/fine_timer.h"

#include "base/xalloc.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/timerfd.h>
#include <unistd.h>

struct fine_timer {
	int fd;
	struct bk_fd *watch;
	bk_timer_cb *cb;
	void *arg;
};

static void
on_expired(void *arg, int fd, int)
{
	const struct fine_timer *t = arg;
	uint64_t expirations;

	if (read(fd, &expirations, sizeof(expirations)) > 0)
		t->cb(t->arg);
}

struct fine_timer *
fine_timer_new(struct bk_loop *loop, bk_timer_cb *cb, void *arg)
{
	struct fine_timer *t = xmalloc(sizeof(*t));

	*t = (struct fine_timer){.cb = cb, .arg = arg};
	t->fd = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC);
	if (t->fd != -1)
		t->watch = bk_fd_new(loop, t->fd, BK_READABLE, on_expired, t);
	if (t->watch != NULL)
		return (t);
	fine_timer_free(t);
	return (NULL);
}

void
fine_timer_set(struct fine_timer *t, int64_t delay_ns)
{
	const struct itimerspec once = {.it_value.tv_nsec = (long)delay_ns};

	assert(delay_ns > 0 && delay_ns < BK_SECOND);
	(void)timerfd_settime(t->fd, 0, &once, NULL);
}

void
fine_timer_free(struct fine_timer *t)
{
	if (t == NULL)
		return;
	bk_fd_free(t->watch);
	if (t->fd != -1)
		(void)close(t->fd);
	free(t);
}
