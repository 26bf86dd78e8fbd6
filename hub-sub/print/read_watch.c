/*
 * read_watch.c - receives the signals that O_ASYNC sends for each read from a pipe.
 *
 * Real-time signals are queued, so they can be counted. If that queue is full, the kernel
 * sends SIGIO instead.
 */
#include "hub-sub/print/read_watch.h"

#include "base/xalloc.h"

#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/signalfd.h>
#include <unistd.h>

struct read_watch {
	int pipe, signals;
	struct bk_fd *watch;
	bk_timer_cb *cb;
	void *arg;
};

static void
on_signal(void *arg, int, int)
{
	struct read_watch *w = arg;

	read_watch_want(w, false);
	w->cb(w->arg);
}

static int
open_signals(void)
{
	sigset_t set;

	(void)sigemptyset(&set);
	(void)sigaddset(&set, SIGIO);
	(void)sigaddset(&set, SIGRTMIN);
	if (pthread_sigmask(SIG_BLOCK, &set, NULL) != 0)
		return (-1);
	return (signalfd(-1, &set, SFD_NONBLOCK | SFD_CLOEXEC));
}

static int
set_async(int fd, bool is_async)
{
	const int flags = fcntl(fd, F_GETFL);

	if (flags == -1)
		return (-1);
	return (
	    fcntl(fd, F_SETFL, is_async ? flags | O_ASYNC : flags & ~O_ASYNC));
}

struct read_watch *
read_watch_new(struct bk_loop *loop, int pipe, bk_timer_cb *cb, void *arg)
{
	const struct f_owner_ex thread = {F_OWNER_TID, gettid()};
	struct read_watch *w = xmalloc(sizeof(*w));

	*w = (struct read_watch){.pipe = pipe, .cb = cb, .arg = arg};
	w->signals = open_signals();
	if (w->signals != -1)
		w->watch = bk_fd_new(loop, w->signals, 0, on_signal, w);
	if (w->watch != NULL && fcntl(pipe, F_SETOWN_EX, &thread) == 0 &&
	    fcntl(pipe, F_SETSIG, SIGRTMIN) == 0 && set_async(pipe, true) == 0)
		return (w);
	read_watch_free(w);
	return (NULL);
}

size_t
read_watch_take(struct read_watch *w)
{
	struct signalfd_siginfo reports[32];
	size_t count = 0;
	ssize_t n;

	do {
		n = read(w->signals, reports, sizeof(reports));
		count += n > 0 ? (size_t)n / sizeof(*reports) : 0;
	} while (n == (ssize_t)sizeof(reports));
	return (count);
}

void
read_watch_stop_counting(struct read_watch *w)
{
	(void)fcntl(w->pipe, F_SETSIG, 0);
}

void
read_watch_want(struct read_watch *w, bool wants)
{
	bk_fd_want(w->watch, wants ? BK_READABLE : 0);
}

void
read_watch_free(struct read_watch *w)
{
	if (w == NULL)
		return;
	(void)set_async(w->pipe, false);
	bk_fd_free(w->watch);
	if (w->signals != -1)
		(void)close(w->signals);
	free(w);
}
