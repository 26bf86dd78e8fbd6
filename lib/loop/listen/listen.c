/*
 * listen.c - binds listening sockets and formats their addresses.
 *
 * An address without a host gets one dual-stack socket if IPv6 is available. A
 * host name gets one socket for each of its addresses. Addresses that this
 * machine does not support are skipped, provided that at least one address can
 * be bound.
 *
 * With port 0 and several addresses, all sockets use the port that the kernel
 * chose for the first socket. If that port is in use on another address, all
 * sockets are closed and a new port is tried.
 */
#include "loop/listen/listen.h"

#include "base/file/own_file.h"
#include "base/file/shared_dir.h"
#include "loop/core/addr.h"

#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#define BACKLOG 1024
#define HOST_MAX 256
#define PORT_TRIES 16

/* The arguments and results of one bk_listen_bind() call. */
struct binding {
	const char *text;
	int type;
	int *fds;
	size_t *n;
	char *why;
	size_t whylen;
};

static void report_error(const struct binding *b, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

/* Store the error message "ADDRESS: ..." in b->why. Preserves errno. */
static void
report_error(const struct binding *b, const char *fmt, ...)
{
	char text[256];
	int saved = errno;
	va_list ap;

	va_start(ap, fmt);
	(void)vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	(void)snprintf(b->why, b->whylen, "%s: %s", b->text, text);
	errno = saved;
}

static void
report_in_use(const struct binding *b, pid_t owner)
{
	if (owner > 0)
		report_error(b, "address in use by process %ld", (long)owner);
	else
		report_error(b, "address in use");
}

static int
close_all(const struct binding *b)
{
	int saved = errno;

	while (*b->n > 0)
		(void)close(b->fds[--*b->n]);
	errno = saved;
	return (-1);
}

/* The functions below bind Unix sockets. */

/* Return whether a process listens on path. *owner is set to its pid, or to 0
 * if that is unknown. */
static bool
is_alive(const char *path, pid_t *owner)
{
	struct ucred peer;
	socklen_t len = sizeof(peer);
	bool alive;
	int fd;

	*owner = 0;
	fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (fd == -1)
		return (true);
	alive = bk_unix_connect(fd, path) == 0;
	if (alive) {
		if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &len) == 0)
			*owner = peer.pid;
	} else {
		alive = errno != ECONNREFUSED && errno != ENOENT;
	}
	(void)close(fd);
	return (alive);
}

/* Bind fd to path, replacing a stale socket file that has no listener. */
static int
bind_path(const struct binding *b, int fd, const char *path)
{
	struct stat st;
	pid_t owner;
	int old;

	if (bk_unix_bind(fd, path) == 0)
		return (0);
	if (errno == EADDRINUSE && lstat(path, &st) == 0 &&
	    S_ISSOCK(st.st_mode)) {
		/* Another process may replace the stale file during the test. */
		old = open(path, O_PATH | O_CLOEXEC);
		if (is_alive(path, &owner)) {
			if (old != -1)
				(void)close(old);
			errno = EADDRINUSE;
			report_in_use(b, owner);
			return (-1);
		}
		bk_own_file_remove(old, AT_FDCWD, path);
		if (bk_unix_bind(fd, path) == 0)
			return (0);
	}
	report_error(b, "%s", strerror(errno));
	return (-1);
}

static int
listen_path(const struct binding *b, const char *path)
{
	int fd;

	fd = socket(AF_UNIX, b->type | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (fd == -1) {
		report_error(b, "%s", strerror(errno));
		return (-1);
	}
	b->fds[(*b->n)++] = fd;
	if (bind_path(b, fd, path) == -1)
		return (close_all(b));
	if ((bk_shared_dir_contains(path) && chmod(path, 0660) == -1) ||
	    (b->type == SOCK_STREAM && listen(fd, BACKLOG) == -1)) {
		report_error(b, "%s", strerror(errno));
		return (close_all(b));
	}
	return (0);
}

/* The code below binds TCP and UDP sockets. */

union address {
	struct sockaddr sa;
	struct sockaddr_in sin;
	struct sockaddr_in6 sin6;
};

static in_port_t *
port_of(union address *a)
{
	if (a->sa.sa_family == AF_INET6)
		return (&a->sin6.sin6_port);
	return (&a->sin.sin_port);
}

/* Return a listening socket for one address, or -1. If `only6` is true, an IPv6
 * wildcard socket does not also accept IPv4. */
static int
bind_address(int type, const struct sockaddr *sa, socklen_t len, bool only6)
{
	int v6only = only6;
	int on = 1;
	int fd;
	int saved;

	fd = socket(sa->sa_family, type | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (fd == -1)
		return (-1);
	/* With UDP, this option would let two processes bind the same port. */
	if (type == SOCK_STREAM)
		(void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
	if (sa->sa_family == AF_INET6)
		(void)setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &v6only,
		    sizeof(v6only));
	if (bind(fd, sa, len) == 0 &&
	    (type != SOCK_STREAM || listen(fd, BACKLOG) == 0))
		return (fd);
	saved = errno;
	(void)close(fd);
	errno = saved;
	return (-1);
}

static bool
is_absent_family(int error)
{
	return (error == EAFNOSUPPORT || error == EADDRNOTAVAIL);
}

static int
bind_any(const struct binding *b, uint16_t port)
{
	const struct sockaddr_in6 any6 = {.sin6_family = AF_INET6,
	    .sin6_port = htons(port),
	    .sin6_addr = IN6ADDR_ANY_INIT};
	const struct sockaddr_in any = {.sin_family = AF_INET,
	    .sin_port = htons(port)};
	int fd;

	fd = bind_address(b->type, (const struct sockaddr *)&any6, sizeof(any6),
	    false);
	if (fd == -1 && is_absent_family(errno))
		fd = bind_address(b->type, (const struct sockaddr *)&any,
		    sizeof(any), true);
	if (fd == -1)
		return (-1);
	b->fds[(*b->n)++] = fd;
	return (0);
}

static bool
seen_before(const struct addrinfo *list, const struct addrinfo *ai)
{
	for (; list != ai; list = list->ai_next) {
		if (list->ai_addrlen == ai->ai_addrlen &&
		    memcmp(list->ai_addr, ai->ai_addr, ai->ai_addrlen) == 0)
			return (true);
	}
	return (false);
}

/* Return the port that fd is bound to, in network byte order, or 0 on
 * failure. */
static in_port_t
chosen_port(int fd)
{
	union address a = {.sin6 = {0}};
	socklen_t len = sizeof(a);

	if (getsockname(fd, &a.sa, &len) == -1)
		return (0);
	return (*port_of(&a));
}

/* Bind every address in the list. With port 0, all sockets use the port that
 * the kernel chose for the first socket. */
static int
bind_list(const struct binding *b, const struct addrinfo *list)
{
	bool single = list->ai_next == NULL;
	union address a;
	int fd;

	for (const struct addrinfo *ai = list; ai != NULL; ai = ai->ai_next) {
		if (seen_before(list, ai) || *b->n == BK_LISTEN_MAX ||
		    ai->ai_addrlen > sizeof(a))
			continue;
		memcpy(&a, ai->ai_addr, ai->ai_addrlen);
		if (*port_of(&a) == 0 && *b->n > 0)
			*port_of(&a) = chosen_port(b->fds[0]);
		fd = bind_address(b->type, &a.sa, ai->ai_addrlen, true);
		if (fd != -1)
			b->fds[(*b->n)++] = fd;
		else if (single || !is_absent_family(errno))
			return (close_all(b));
	}
	return (*b->n > 0 ? 0 : -1);
}

static int
bind_host(const struct binding *b, const char *host, uint16_t port)
{
	const struct addrinfo hints = {.ai_family = AF_UNSPEC,
	    .ai_socktype = b->type,
	    .ai_flags = AI_PASSIVE | AI_NUMERICSERV};
	struct addrinfo *list;
	char service[8];
	int r;

	(void)snprintf(service, sizeof(service), "%u", port);
	r = getaddrinfo(host, service, &hints, &list);
	if (r != 0) {
		report_error(b, "%s", gai_strerror(r));
		errno = EADDRNOTAVAIL;
		return (-1);
	}
	r = -1;
	for (int i = 0; r == -1 && i < (port == 0 ? PORT_TRIES : 1); i++) {
		r = bind_list(b, list);
		if (r == -1 && errno != EADDRINUSE)
			break;
	}
	freeaddrinfo(list);
	return (r);
}

bool
bk_listen_is_address(const char *text)
{
	char host[HOST_MAX];
	uint16_t port;

	return (bk_addr_unix_path(text) != NULL ||
	    bk_addr_split(text, host, sizeof(host), &port) == 0);
}

int
bk_listen_bind(const char *text, int fds[BK_LISTEN_MAX], size_t *n, char *why,
    size_t whylen)
{
	return (bk_listen_bind_type(text, SOCK_STREAM, fds, n, why, whylen));
}

int
bk_listen_bind_type(const char *text, int type, int fds[BK_LISTEN_MAX],
    size_t *n, char *why, size_t whylen)
{
	const struct binding b = {text, type, fds, n, why, whylen};
	char host[HOST_MAX];
	uint16_t port;
	int r;

	*n = 0;
	*why = '\0';
	if (bk_addr_unix_path(text) != NULL)
		return (listen_path(&b, bk_addr_unix_path(text)));
	if (bk_addr_split(text, host, sizeof(host), &port) == -1) {
		report_error(&b,
		    "invalid address; expected PORT, HOST:PORT or "
		    "unix:PATH");
		errno = EINVAL;
		return (-1);
	}
	r = *host == '\0' ? bind_any(&b, port) : bind_host(&b, host, port);
	if (r == -1 && errno == EADDRINUSE) {
		report_error(&b, "address in use; 'ss -l%cnp' shows the owner",
		    type == SOCK_STREAM ? 't' : 'u');
		errno = EADDRINUSE;
	} else if (r == -1 && *why == '\0') {
		report_error(&b, "%s", strerror(errno));
	}
	return (r);
}

int
bk_listen_name(int fd, char *out, size_t len)
{
	union {
		struct sockaddr sa;
		struct sockaddr_un sun;
		struct sockaddr_storage ss;
	} u;
	socklen_t ulen = sizeof(u);
	char host[INET6_ADDRSTRLEN + 16];
	char port[8];
	int n;

	memset(&u, 0, sizeof(u));
	if (getsockname(fd, &u.sa, &ulen) == -1)
		return (-1);
	if (u.sa.sa_family == AF_UNIX) {
		n = snprintf(out, len, "unix:%.*s", (int)sizeof(u.sun.sun_path),
		    u.sun.sun_path);
	} else {
		if (getnameinfo(&u.sa, ulen, host, sizeof(host), port,
			sizeof(port), NI_NUMERICHOST | NI_NUMERICSERV) != 0) {
			errno = EAFNOSUPPORT;
			return (-1);
		}
		n = snprintf(out, len,
		    u.sa.sa_family == AF_INET6 ? "[%s]:%s" : "%s:%s", host,
		    port);
	}
	if (n < 0 || (size_t)n >= len) {
		errno = ENAMETOOLONG;
		return (-1);
	}
	return (0);
}
