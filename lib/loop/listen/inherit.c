/*
 * inherit.c - finds the sockets inherited from inetd or systemd, and sends
 * status notifications to the supervisor.
 */
#include "loop/listen/listen.h"

#include "base/os/env_list.h"

#include <bsd/stdlib.h>
#include <bsd/string.h>
#include <fcntl.h>
#include <signal.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define FIRST_FD 3 /* First descriptor that systemd passes. */

static bool
has_type(int fd, int wanted)
{
	int type;
	socklen_t len = sizeof(type);

	return (getsockopt(fd, SOL_SOCKET, SO_TYPE, &type, &len) == 0 &&
	    type == wanted);
}

static bool
is_listening(int fd)
{
	int on;
	socklen_t len = sizeof(on);

	return (has_type(fd, SOCK_STREAM) &&
	    getsockopt(fd, SOL_SOCKET, SO_ACCEPTCONN, &on, &len) == 0 && on);
}

/* A datagram socket with a peer, such as half of a pair, serves no other senders. */
static bool
is_receiving(int fd)
{
	struct sockaddr_storage ss;
	socklen_t len = sizeof(ss);

	return (is_listening(fd) ||
	    (has_type(fd, SOCK_DGRAM) &&
		getpeername(fd, (struct sockaddr *)&ss, &len) == -1));
}

/* Return whether fd is a connection that a server such as inetd accepted. An
 * unnamed Unix socket does not count: it is half of a socket pair, which ssh
 * and other programs use as ordinary standard input. */
static bool
is_accepted(int fd)
{
	struct sockaddr_storage ss = {0};
	socklen_t len = sizeof(ss);

	if (!has_type(fd, SOCK_STREAM) ||
	    getpeername(fd, (struct sockaddr *)&ss, &len))
		return (false);
	len = sizeof(ss);
	if (getsockname(fd, (struct sockaddr *)&ss, &len) == -1)
		return (false);
	return (ss.ss_family != AF_UNIX ||
	    len > offsetof(struct sockaddr_un, sun_path));
}

static int
close_on_exec(int fd)
{
	int flags = fcntl(fd, F_GETFD);

	if (flags == -1)
		return (-1);
	return (fcntl(fd, F_SETFD, flags | FD_CLOEXEC));
}

static int
inherit_from_systemd(struct bk_inherited *in, const char *count,
    bool (*is_server)(int fd), const char **why)
{
	const char *parse_error;
	size_t n;

	n = (size_t)strtonum(count, 1, BK_LISTEN_MAX, &parse_error);
	if (parse_error != NULL) {
		*why = "LISTEN_FDS must be a number from 1 to 16";
		return (-1);
	}
	in->how = BK_START_SYSTEMD;
	in->n = n;
	for (size_t i = 0; i < n; i++) {
		in->fds[i] = FIRST_FD + (int)i;
		(void)bk_env_item("LISTEN_FDNAMES", i, in->names[i],
		    sizeof(in->names[i]));
		if (close_on_exec(in->fds[i]) == -1) {
			*why = "LISTEN_FDS includes a descriptor that is "
			       "not open";
			return (-1);
		}
		if (is_server(in->fds[i]))
			continue;
		if (n != 1 || !is_accepted(in->fds[i])) {
			*why = "LISTEN_FDS includes a descriptor that is "
			       "not a listening socket";
			return (-1);
		}
		in->how = BK_START_INETD_NOWAIT;
	}
	return (0);
}

static bool
is_for_us(const char *pid)
{
	const char *parse_error;

	return (pid != NULL &&
	    strtonum(pid, 1, INT32_MAX, &parse_error) == getpid() &&
	    parse_error == NULL);
}

static int
find(struct bk_inherited *in, bool (*is_server)(int fd), const char **why)
{
	const char *count = getenv("LISTEN_FDS");
	int r = 0;

	memset(in, 0, sizeof(*in));
	in->how = BK_START_PLAIN;
	if (count != NULL && is_for_us(getenv("LISTEN_PID")))
		r = inherit_from_systemd(in, count, is_server, why);
	(void)unsetenv("LISTEN_PID");
	(void)unsetenv("LISTEN_FDS");
	(void)unsetenv("LISTEN_FDNAMES");
	if (r == -1 || in->how != BK_START_PLAIN)
		return (r);

	if (is_server(STDIN_FILENO))
		in->how = BK_START_INETD_WAIT;
	else if (is_accepted(STDIN_FILENO))
		in->how = BK_START_INETD_NOWAIT;
	if (in->how == BK_START_PLAIN)
		return (0);
	in->n = 1;
	in->fds[0] = STDIN_FILENO;
	if (in->how == BK_START_INETD_WAIT)
		(void)close_on_exec(STDIN_FILENO);
	return (0);
}

int
bk_inherited_find(struct bk_inherited *in, const char **why)
{
	return (find(in, is_listening, why));
}

int
bk_inherited_find_any(struct bk_inherited *in, const char **why)
{
	return (find(in, is_receiving, why));
}

void
bk_notify(const char *state)
{
	struct sockaddr_un sun = {.sun_family = AF_UNIX};
	const char *path = getenv("NOTIFY_SOCKET");
	size_t len;
	int fd;

	if (path == NULL || (path[0] != '/' && path[0] != '@'))
		return;
	len = strlen(path);
	if (len >= sizeof(sun.sun_path))
		return;
	memcpy(sun.sun_path, path, len);
	if (path[0] == '@')
		/* A leading "@" denotes an abstract socket. */
		sun.sun_path[0] = '\0';
	fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (fd == -1)
		return;
	/* Notifications are best effort, so errors are ignored. */
	(void)sendto(fd, state, strlen(state), MSG_NOSIGNAL,
	    (struct sockaddr *)&sun,
	    (socklen_t)(offsetof(struct sockaddr_un, sun_path) + len));
	(void)close(fd);
}

void
bk_notify_ready(int ready_fd)
{
	static bool notified;

	if (notified)
		return;
	notified = true;
	if (ready_fd != -1) {
		struct sigaction ignore = {.sa_handler = SIG_IGN}, previous;

		/* Ignore a write error: the supervisor that reads this
		 * descriptor may have exited. */
		(void)sigaction(SIGPIPE, &ignore, &previous);
		if (write(ready_fd, "\n", 1) == -1)
			(void)ready_fd;
		(void)sigaction(SIGPIPE, &previous, NULL);
		(void)close(ready_fd);
	}
	bk_notify("READY=1");
}
