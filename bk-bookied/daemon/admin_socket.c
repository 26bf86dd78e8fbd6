/* admin_socket.c - sends and receives the datagrams of the admin socket. */
#include "bk-bookied/daemon/admin_socket.h"
#include "base/file/own_file.h"
#include "base/log/log.h"
#include "base/xalloc.h"
#include "loop/core/addr.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <unistd.h>

enum { CONNECTION = 'c', LEAVE = 'l' };

/* How long a sender waits if the bookie's receive queue is full. */
#define SEND_SECONDS 5

struct admin_socket {
	struct bk_fd *watch;
	int fd;
	int file; /* A descriptor of the socket file, or -1. */
	char path[PATH_MAX];
	const struct admin_socket_events *events;
	void *arg;
};

/* Control message space for one descriptor and the sender's credentials. */
union control {
	struct cmsghdr align;
	char bytes[CMSG_SPACE(sizeof(int)) + CMSG_SPACE(sizeof(struct ucred))];
};

static int
path_of(const char *dir, char path[PATH_MAX])
{
	int n = snprintf(path, PATH_MAX, "%s/admin", dir);

	if (n >= 0 && n < PATH_MAX)
		return (0);
	errno = ENAMETOOLONG;
	return (-1);
}

/* Get the sender's credentials, and return the passed descriptor or -1. */
static int
parse_control(struct msghdr *msg, struct ucred *sender)
{
	struct cmsghdr *c;
	int fd = -1;

	/* NOLINTNEXTLINE(*-sign-compare): the comparison is in musl's macro. */
	for (c = CMSG_FIRSTHDR(msg); c != NULL; c = CMSG_NXTHDR(msg, c)) {
		if (c->cmsg_level != SOL_SOCKET)
			continue;
		if (c->cmsg_type == SCM_RIGHTS)
			memcpy(&fd, CMSG_DATA(c), sizeof(fd));
		else if (c->cmsg_type == SCM_CREDENTIALS)
			memcpy(sender, CMSG_DATA(c), sizeof(*sender));
	}
	return (fd);
}

static void
dispatch(struct admin_socket *a, char command, int fd)
{
	if (command == CONNECTION && fd != -1) {
		a->events->connection(a->arg, fd);
		return;
	}
	if (fd != -1)
		(void)close(fd);
	if (command == LEAVE)
		a->events->leave(a->arg);
}

static void
on_message(void *arg, int fd, int what)
{
	struct admin_socket *a = arg;
	union control control;
	struct ucred sender = {.uid = (uid_t)-1};
	char command = '\0';
	struct iovec iov = {&command, sizeof(command)};
	struct msghdr msg = {
	    .msg_iov = &iov,
	    .msg_iovlen = 1,
	    .msg_control = control.bytes,
	    .msg_controllen = sizeof(control.bytes),
	};
	int passed;

	(void)what;
	if (recvmsg(fd, &msg, MSG_CMSG_CLOEXEC) == -1)
		return;
	passed = parse_control(&msg, &sender);
	if (sender.uid == 0 || sender.uid == geteuid()) {
		dispatch(a, command, passed);
		return;
	}
	bk_log(BK_LOG_WARNING,
	    "admin socket: ignored a message from uid %u; only root and "
	    "the bookie's user are permitted",
	    (unsigned)sender.uid);
	if (passed != -1)
		(void)close(passed);
}

static int
bind_to(const char *path)
{
	int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	int on = 1;
	int saved;

	if (fd == -1)
		return (-1);
	/* Remove any old socket. This process holds the directory's lock, so no
	 * other bookie can be using that socket. */
	if (unlink(path) == -1 && errno != ENOENT)
		goto fail;
	if (setsockopt(fd, SOL_SOCKET, SO_PASSCRED, &on, sizeof(on)) == -1 ||
	    bk_unix_bind(fd, path) == -1 || chmod(path, 0600) == -1)
		goto fail;
	return (fd);
fail:
	saved = errno;
	(void)close(fd);
	errno = saved;
	return (-1);
}

struct admin_socket *
admin_socket_new(struct bk_loop *loop, const char *dir,
    const struct admin_socket_events *events, void *arg)
{
	struct admin_socket *a = xcalloc(1, sizeof(*a));

	a->events = events;
	a->arg = arg;
	if (path_of(dir, a->path) == -1 || (a->fd = bind_to(a->path)) == -1) {
		free(a);
		return (NULL);
	}
	a->file = open(a->path, O_PATH | O_CLOEXEC);
	a->watch = bk_fd_new(loop, a->fd, BK_READABLE, on_message, a);
	if (a->watch == NULL) {
		admin_socket_free(a);
		return (NULL);
	}
	return (a);
}

void
admin_socket_free(struct admin_socket *a)
{
	if (a == NULL)
		return;
	bk_fd_free(a->watch);
	bk_own_file_remove(a->file, AT_FDCWD, a->path);
	(void)close(a->fd);
	free(a);
}

static void
attach(struct msghdr *msg, union control *control, int fd)
{
	struct cmsghdr *c;

	msg->msg_control = control->bytes;
	msg->msg_controllen = CMSG_SPACE(sizeof(fd));
	c = CMSG_FIRSTHDR(msg);
	c->cmsg_level = SOL_SOCKET;
	c->cmsg_type = SCM_RIGHTS;
	c->cmsg_len = CMSG_LEN(sizeof(fd));
	memcpy(CMSG_DATA(c), &fd, sizeof(fd));
}

static int
send_to(const char *dir, char command, int passed)
{
	struct timeval limit = {.tv_sec = SEND_SECONDS};
	struct iovec iov = {&command, sizeof(command)};
	struct msghdr msg = {.msg_iov = &iov, .msg_iovlen = 1};
	union control control;
	char path[PATH_MAX];
	int fd, saved, r;

	if (path_of(dir, path) == -1 ||
	    (fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0)) == -1)
		return (-1);
	memset(&control, 0, sizeof(control));
	if (passed != -1)
		attach(&msg, &control, passed);
	r = setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit));
	if (r == 0)
		r = bk_unix_connect(fd, path);
	if (r == 0 && sendmsg(fd, &msg, MSG_NOSIGNAL) == -1)
		r = -1;
	saved = errno;
	(void)close(fd);
	errno = saved;
	return (r);
}

int
admin_send_connection(const char *dir, int fd)
{
	return (send_to(dir, CONNECTION, fd));
}

int
admin_send_exit(const char *dir)
{
	return (send_to(dir, LEAVE, -1));
}
