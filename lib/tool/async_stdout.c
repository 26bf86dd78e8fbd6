/*
 * async_stdout.c - writes buffered output from the event loop without blocking.
 */
#include "tool/async_stdout.h"

#include "base/os/blocking.h"
#include "tool/pipe_recall.h"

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
#include <sys/param.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

struct bk_async_stdout {
	struct bk_loop *loop;
	int fd;
	/* The output pipe, reopened in non-blocking mode for this process
	 * alone, or -1. */
	int own;
	mode_t mode; /* file type of fd */
	/* An epoll descriptor that becomes readable when the process reading
	 * our output closes its end of the pipe or socket. -1 if unused. */
	int hangup;
	struct bk_fd *hangup_watch;
	struct bk_fd *writable; /* Waits until fd is writable. */
	struct bk_timer *flush_timer;
	struct bk_buf buf;
	struct bk_pipe_history *history; /* NULL unless a recall is allowed */
	size_t high;
	/* Byte counts of the output. `written` bytes were written to fd,
	 * `consumed` bytes are known to have been read by the receiving
	 * process, and `synced` bytes were synced to disk. */
	int64_t written, consumed, synced;
	bool is_crowded; /* see bk_async_stdout_is_crowded() */
	bool reset;      /* see bk_async_stdout_was_reset() */
	bool flush_scheduled;
	bool was_full;
	int error;
	struct bk_async_stdout_events events;
	void *arg;
};

static void
fail(struct bk_async_stdout *o, int error)
{
	if (o->error != 0)
		return;
	o->error = error;
	o->reset |= error == ECONNRESET;
	bk_fd_want(o->writable, 0);
	bk_timer_stop(o->flush_timer);
	if (o->events.failed != NULL)
		o->events.failed(o->arg, error);
}

static void
on_hangup(void *arg, int fd, int what)
{
	struct bk_async_stdout *o = arg;

	(void)fd;
	(void)what;
	bk_fd_want(o->hangup_watch, 0);
	fail(o, EPIPE);
}

static void
on_writable(void *arg, int fd, int what)
{
	struct bk_async_stdout *o = arg;

	(void)fd;
	(void)what;
	bk_async_stdout_flush(o);
	if (o->error == 0 && o->events.progressed != NULL)
		o->events.progressed(o->arg);
}

static void
on_iteration_end(void *arg)
{
	struct bk_async_stdout *o = arg;

	o->flush_scheduled = false;
	bk_async_stdout_flush(o);
}

/* Watch for the reader of standard output to close its end of the pipe or
 * socket. epoll always reports errors and hang-ups, so an empty event mask
 * selects only those. Regular files have no reader and are not watched. */
static void
watch_reader(struct bk_async_stdout *o)
{
	struct epoll_event none = {0, {0}};

	o->hangup = epoll_create1(EPOLL_CLOEXEC);
	if (o->hangup == -1)
		return;
	if (epoll_ctl(o->hangup, EPOLL_CTL_ADD, o->fd, &none) == 0)
		o->hangup_watch =
		    bk_fd_new(o->loop, o->hangup, BK_READABLE, on_hangup, o);
	if (o->hangup_watch == NULL) {
		(void)close(o->hangup);
		o->hangup = -1;
	}
}

/* Reopen a pipe to get a private open file description. Setting O_NONBLOCK on
 * the inherited one would affect other processes. */
static void
reopen_pipe(struct bk_async_stdout *o)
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

struct bk_async_stdout *
bk_async_stdout_new(struct bk_loop *loop, int fd, size_t high,
    const struct bk_async_stdout_events *events, void *arg)
{
	struct bk_async_stdout *o = calloc(1, sizeof(*o));

	if (o == NULL)
		return (NULL);
	o->loop = loop;
	o->fd = fd;
	o->own = o->hangup = -1;
	o->high = high;
	o->events = *events;
	o->arg = arg;
	reopen_pipe(o);
	o->flush_timer = bk_timer_new(loop, on_iteration_end, o);
	o->writable = bk_fd_new(loop, o->fd, 0, on_writable, o);
	if (o->flush_timer == NULL || o->writable == NULL) {
		bk_async_stdout_free(o);
		return (NULL);
	}
	watch_reader(o);
	return (o);
}

void
bk_async_stdout_free(struct bk_async_stdout *o)
{
	if (o == NULL)
		return;
	bk_fd_free(o->writable);
	bk_fd_free(o->hangup_watch);
	if (o->own != -1)
		(void)close(o->own);
	if (o->hangup != -1)
		(void)close(o->hangup);
	bk_loop_later_cancel(o->loop, on_iteration_end, o);
	bk_timer_free(o->flush_timer);
	bk_buf_fini(&o->buf);
	free(o->history);
	free(o);
}

struct bk_buf *
bk_async_stdout_buf(struct bk_async_stdout *o)
{
	return (&o->buf);
}

void
bk_async_stdout_schedule(struct bk_async_stdout *o)
{
	o->was_full |= bk_async_stdout_full(o);
	if (o->flush_scheduled || o->error != 0)
		return;
	o->flush_scheduled = true;
	bk_timer_set(o->flush_timer, 0);
}

void
bk_async_stdout_schedule_now(struct bk_async_stdout *o)
{
	if (!o->flush_scheduled &&
	    bk_loop_later(o->loop, on_iteration_end, o) == 0)
		o->flush_scheduled = true;
	bk_async_stdout_schedule(o);
}

bool
bk_async_stdout_full(const struct bk_async_stdout *o)
{
	return (bk_buf_len(&o->buf) >= o->high);
}

bool
bk_async_stdout_empty(const struct bk_async_stdout *o)
{
	return (bk_buf_len(&o->buf) == 0);
}

/* Return the number of buffered bytes that may be written now. */
static size_t
count_ready(const struct bk_async_stdout *o)
{
	size_t len = bk_buf_len(&o->buf), allowed;

	if (len == 0 || o->events.allowance == NULL)
		return (len);
	allowed = o->events.allowance(o->arg);
	return (MIN(len, allowed));
}

/* Write up to `len` bytes once, without blocking if the file type allows that. */
static ssize_t
write_buf(const struct bk_async_stdout *o, size_t len)
{
	const uint8_t *head = bk_buf_head(&o->buf);

	if (S_ISSOCK(o->mode))
		return (send(o->fd, head, len, MSG_DONTWAIT | MSG_NOSIGNAL));
	if (!S_ISFIFO(o->mode) || o->own != -1)
		return (write(o->fd, head, len));
	/* The pipe could not be reopened in non-blocking mode. To avoid
	 * blocking, write only when poll() reports space, and write at most
	 * PIPE_BUF bytes. */
	if (poll(&(struct pollfd){o->fd, POLLOUT, 0}, 1, 0) == 1)
		return (write(o->fd, head, len < PIPE_BUF ? len : PIPE_BUF));
	errno = EAGAIN;
	return (-1);
}

/* Remove `n` written bytes from the buffer. If that empties the buffer, keep
 * its memory for the next output; bk_buf_consume() might free it. Do not keep
 * memory that exceeds twice the high-water mark. */
static void
drop_written(struct bk_async_stdout *o, size_t n)
{
	if (o->history != NULL)
		bk_pipe_history_add(o->history,
		    (struct bk_bytes){bk_buf_head(&o->buf), n});
	if (n == bk_buf_len(&o->buf) && o->buf.cap / 2 <= o->high)
		o->buf.start = o->buf.end = 0;
	else
		bk_buf_consume(&o->buf, n);
}

/* Write until no more output is ready, or the write would block. */
static void
write_some(struct bk_async_stdout *o)
{
	size_t len;
	ssize_t n;

	while (o->error == 0 && (len = count_ready(o)) > 0) {
		bk_blocking_begin();
		n = write_buf(o, len);
		bk_blocking_end();
		o->written += n > 0 ? n : 0;
		if (n >= 0)
			drop_written(o, (size_t)n);
		else if (errno == EAGAIN)
			return;
		else if (errno != EINTR)
			fail(o, errno);
		/* After a write to the non-blocking pipe, either no output is
		 * ready or the pipe is full. */
		if (n > 0 && o->own != -1)
			return;
	}
}

void
bk_async_stdout_flush(struct bk_async_stdout *o)
{
	write_some(o);
	if (o->error != 0)
		return;
	bk_fd_want(o->writable, count_ready(o) == 0 ? 0 : BK_WRITABLE);
	if (o->was_full && bk_buf_len(&o->buf) < o->high / 2) {
		o->was_full = false;
		if (o->events.drained != NULL)
			o->events.drained(o->arg);
	}
}

int
bk_async_stdout_finish(struct bk_async_stdout *o)
{
	struct pollfd p = {o->fd, POLLOUT, 0};

	while (o->error == 0 && !bk_async_stdout_empty(o)) {
		write_some(o);
		if (o->error == 0 && !bk_async_stdout_empty(o) &&
		    poll(&p, 1, -1) == -1 && errno != EINTR)
			fail(o, errno);
	}
	return (o->error);
}

bool
bk_async_stdout_allow_recall(struct bk_async_stdout *o)
{
	if (o->own != -1)
		o->history = bk_pipe_history_new();
	return (o->history != NULL);
}

void
bk_async_stdout_recall(struct bk_async_stdout *o)
{
	if (o->history != NULL && o->error == 0)
		o->written -=
		    (int64_t)bk_pipe_recall(o->history, o->fd, &o->buf);
}

void
bk_async_stdout_end_recall(struct bk_async_stdout *o)
{
	size_t len;
	ssize_t n;

	/* If the reader has gone, a write would raise SIGPIPE. */
	if (o->history == NULL || (len = count_ready(o)) == 0 ||
	    !bk_async_stdout_has_reader(o) || (n = write_buf(o, len)) == -1)
		return;
	o->written += n;
	drop_written(o, (size_t)n);
}

int
bk_async_stdout_own_pipe(const struct bk_async_stdout *o)
{
	return (o->own);
}

int64_t
bk_async_stdout_written(const struct bk_async_stdout *o)
{
	return (o->written);
}

/* SIOCOUTQ gives the number of unread bytes in a socket. It also gives 0 if the
 * reader has closed a Unix socket and the kernel has discarded the unread data.
 * In that case the kernel first sets ECONNRESET on the socket. Check for that
 * error after SIOCOUTQ, so that discarded data is not counted as read. */
int64_t
bk_async_stdout_consumed(struct bk_async_stdout *o)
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
	o->is_crowded = unread - (o->written - o->consumed) >= PIPE_BUF;
	if (!o->reset && o->written - unread > o->consumed)
		o->consumed = o->written - unread;
	return (o->consumed);
}

bool
bk_async_stdout_is_crowded(const struct bk_async_stdout *o)
{
	return (o->is_crowded);
}

bool
bk_async_stdout_holds_own_output(const struct bk_async_stdout *o)
{
	return (o->history == NULL || bk_pipe_holds_history(o->history, o->fd));
}

bool
bk_async_stdout_has_reader(const struct bk_async_stdout *o)
{
	return (o->error == 0 && !o->reset &&
	    poll(&(struct pollfd){.fd = o->fd}, 1, 0) != 1);
}

bool
bk_async_stdout_was_reset(const struct bk_async_stdout *o)
{
	return (o->reset);
}

int
bk_async_stdout_sync(struct bk_async_stdout *o)
{
	int r = 0;

	bk_blocking_begin();
	if (S_ISREG(o->mode) && o->synced < o->written)
		r = fdatasync(o->fd);
	bk_blocking_end();
	if (r == 0)
		o->synced = o->written;
	return (r);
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
bk_end_by_sigpipe(void)
{
	bk_end_by_signal(SIGPIPE);
}
