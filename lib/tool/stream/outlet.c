/* outlet.c - writes buffered output from the event loop without blocking. */
#include "tool/stream/outlet.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/sockios.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

struct bk_outlet {
	struct bk_loop *loop;
	int fd;
	int own;     /* A private non-blocking descriptor for a pipe, or -1. */
	mode_t mode; /* file type of fd */
	/*
	 * An epoll descriptor that becomes readable when the reader closes its
	 * end, or -1.
	 */
	int gone;
	struct bk_fd *gone_watch;
	struct bk_fd *room; /* Waits until fd is writable. */
	struct bk_timer *turn;
	struct bk_buf buf;
	size_t high;
	int64_t written, consumed, synced; /* offsets in the output */
	bool reset;                        /* see bk_outlet_was_reset() */
	bool touched;                      /* A flush is scheduled. */
	bool was_full;
	int error;
	struct bk_outlet_events events;
	void *arg;
};

static void
fail(struct bk_outlet *o, int error)
{
	if (o->error != 0)
		return;
	o->error = error;
	o->reset |= error == ECONNRESET;
	bk_fd_want(o->room, 0);
	bk_timer_stop(o->turn);
	if (o->events.failed != NULL)
		o->events.failed(o->arg, error);
}

static void
reader_gone(void *arg, int fd, int what)
{
	struct bk_outlet *o = arg;

	(void)fd;
	(void)what;
	bk_fd_want(o->gone_watch, 0);
	fail(o, EPIPE);
}

static void
on_room(void *arg, int fd, int what)
{
	(void)fd;
	(void)what;
	bk_outlet_flush(arg);
}

static void
end_of_turn(void *arg)
{
	struct bk_outlet *o = arg;

	o->touched = false;
	bk_outlet_flush(o);
}

/*
 * Detect that the reader has closed its end. epoll always reports errors and
 * hang-ups, so an epoll descriptor with an empty event mask reports only those.
 * Regular files cannot be watched and do not need to be.
 */
static void
watch_reader(struct bk_outlet *o)
{
	struct epoll_event none = {0, {0}};

	o->gone = epoll_create1(EPOLL_CLOEXEC);
	if (o->gone == -1)
		return;
	if (epoll_ctl(o->gone, EPOLL_CTL_ADD, o->fd, &none) == 0)
		o->gone_watch =
		    bk_fd_new(o->loop, o->gone, BK_READABLE, reader_gone, o);
	if (o->gone_watch == NULL) {
		(void)close(o->gone);
		o->gone = -1;
	}
}

/*
 * Reopen a pipe to get a private open file description. Setting O_NONBLOCK on
 * the inherited one would affect other processes.
 */
static void
open_anew(struct bk_outlet *o)
{
	char path[32];
	struct stat st;

	if (fstat(o->fd, &st) == -1)
		return;
	o->mode = st.st_mode;
	if (!S_ISFIFO(st.st_mode))
		return;
	(void)snprintf(path, sizeof(path), "/proc/self/fd/%d", o->fd);
	o->own = open(path, O_WRONLY | O_NONBLOCK | O_CLOEXEC);
	if (o->own != -1)
		o->fd = o->own;
}

struct bk_outlet *
bk_outlet_new(struct bk_loop *loop, int fd, size_t high,
    const struct bk_outlet_events *events, void *arg)
{
	struct bk_outlet *o = calloc(1, sizeof(*o));

	if (o == NULL)
		return (NULL);
	o->loop = loop;
	o->fd = fd;
	o->own = o->gone = -1;
	o->high = high;
	o->events = *events;
	o->arg = arg;
	bk_buf_init(&o->buf);
	open_anew(o);
	o->turn = bk_timer_new(loop, end_of_turn, o);
	o->room = bk_fd_new(loop, o->fd, 0, on_room, o);
	if (o->turn == NULL || o->room == NULL) {
		bk_outlet_free(o);
		return (NULL);
	}
	watch_reader(o);
	return (o);
}

void
bk_outlet_free(struct bk_outlet *o)
{
	if (o == NULL)
		return;
	bk_fd_free(o->room);
	bk_fd_free(o->gone_watch);
	if (o->own != -1)
		(void)close(o->own);
	if (o->gone != -1)
		(void)close(o->gone);
	if (o->turn != NULL)
		bk_timer_free(o->turn);
	bk_buf_fini(&o->buf);
	free(o);
}

struct bk_buf *
bk_outlet_buf(struct bk_outlet *o)
{
	return (&o->buf);
}

void
bk_outlet_touch(struct bk_outlet *o)
{
	o->was_full |= bk_outlet_full(o);
	if (o->touched || o->error != 0)
		return;
	o->touched = true;
	bk_timer_set(o->turn, 0);
}

bool
bk_outlet_full(const struct bk_outlet *o)
{
	return (bk_buf_len(&o->buf) >= o->high);
}

bool
bk_outlet_empty(const struct bk_outlet *o)
{
	return (bk_buf_len(&o->buf) == 0);
}

/* Write once, without blocking if the file type allows that. */
static ssize_t
write_buf(const struct bk_outlet *o)
{
	const uint8_t *head = bk_buf_head(&o->buf);
	size_t len = bk_buf_len(&o->buf);

	if (S_ISSOCK(o->mode))
		return (send(o->fd, head, len, MSG_DONTWAIT | MSG_NOSIGNAL));
	if (!S_ISFIFO(o->mode) || o->own != -1)
		return (write(o->fd, head, len));
	/* The pipe could not be reopened in non-blocking mode. If it is
	 * writable, it accepts PIPE_BUF bytes without blocking. */
	if (poll(&(struct pollfd){o->fd, POLLOUT, 0}, 1, 0) == 1)
		return (write(o->fd, head, len < PIPE_BUF ? len : PIPE_BUF));
	errno = EAGAIN;
	return (-1);
}

/* Write until the buffer is empty or the write would block. */
static void
write_some(struct bk_outlet *o)
{
	ssize_t n;

	while (o->error == 0 && !bk_outlet_empty(o)) {
		n = write_buf(o);
		o->written += n > 0 ? n : 0;
		if (n >= 0)
			bk_buf_consume(&o->buf, (size_t)n);
		else if (errno == EAGAIN)
			return;
		else if (errno != EINTR)
			fail(o, errno);
	}
}

void
bk_outlet_flush(struct bk_outlet *o)
{
	write_some(o);
	if (o->error != 0)
		return;
	bk_fd_want(o->room, bk_outlet_empty(o) ? 0 : BK_WRITABLE);
	if (o->was_full && bk_buf_len(&o->buf) < o->high / 2) {
		o->was_full = false;
		if (o->events.drained != NULL)
			o->events.drained(o->arg);
	}
}

int
bk_outlet_finish(struct bk_outlet *o)
{
	struct pollfd p = {o->fd, POLLOUT, 0};

	while (o->error == 0 && !bk_outlet_empty(o)) {
		write_some(o);
		if (o->error == 0 && !bk_outlet_empty(o) &&
		    poll(&p, 1, -1) == -1 && errno != EINTR)
			fail(o, errno);
	}
	return (o->error);
}

int64_t
bk_outlet_written(const struct bk_outlet *o)
{
	return (o->written);
}

/* Closing a Unix socket discards its unread data, which then looks as if it had
 * been read. The kernel sets ECONNRESET before it discards anything, so the error
 * must be checked after the queue length. */
int64_t
bk_outlet_consumed(struct bk_outlet *o)
{
	int unread = 0, error = 0;
	socklen_t len = sizeof(error);

	if (S_ISFIFO(o->mode) && ioctl(o->fd, FIONREAD, &unread) == -1)
		return (-1);
	if (S_ISSOCK(o->mode) &&
	    (ioctl(o->fd, SIOCOUTQ, &unread) == -1 ||
		getsockopt(o->fd, SOL_SOCKET, SO_ERROR, &error, &len) == -1))
		return (-1);
	o->reset |= error == ECONNRESET;
	if (!o->reset && o->written - unread > o->consumed)
		o->consumed = o->written - unread;
	return (o->consumed);
}

bool
bk_outlet_was_reset(const struct bk_outlet *o)
{
	return (o->reset);
}

int
bk_outlet_sync(struct bk_outlet *o)
{
	if (S_ISREG(o->mode) && o->synced < o->written &&
	    fdatasync(o->fd) == -1)
		return (-1);
	o->synced = o->written;
	return (0);
}

void
bk_end_by_signal(int signo)
{
	sigset_t set;

	(void)signal(signo, SIG_DFL);
	(void)sigemptyset(&set);
	(void)sigaddset(&set, signo);
	(void)sigprocmask(SIG_UNBLOCK, &set, NULL);
	(void)raise(signo);
	_exit(128 + signo);
}

void
bk_outlet_reader_left(void)
{
	bk_end_by_signal(SIGPIPE);
}
