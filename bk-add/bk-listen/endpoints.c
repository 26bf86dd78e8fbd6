/* endpoints.c - binds the addresses of bk-listen, or takes sockets from systemd or inetd. */
#include "bk-add/bk-listen/endpoints.h"

#include "base/file/own_file.h"
#include "base/log/log.h"
#include "bk-add/bk-listen/sender_prefix.h"
#include "config/opt/opt.h"

#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sysexits.h>
#include <unistd.h>

/* The kernel's buffer absorbs bursts of datagrams while this process is busy. */
#define DATAGRAM_BUFFER (8 << 20)

static int
socket_option(int fd, int name)
{
	int value = 0;
	socklen_t len = sizeof(value);

	(void)getsockopt(fd, SOL_SOCKET, name, &value, &len);
	return (value);
}

/* Only a privileged process may exceed net.core.rmem_max. */
static void
enlarge_buffer(int fd)
{
	int size = DATAGRAM_BUFFER;

	if (socket_option(fd, SO_RCVBUF) < size &&
	    setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &size, sizeof(size)) ==
		-1)
		(void)setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &size,
		    sizeof(size));
}

static void
add(struct endpoints *e, int fd, const char *path, bool is_http)
{
	bool has_datagrams = socket_option(fd, SO_TYPE) == SOCK_DGRAM;
	char name[160];

	if (is_http)
		e->http[e->nhttp++] = fd;
	else
		e->at[e->n++] = (struct endpoint){.fd = fd,
		    .has_datagrams = has_datagrams,
		    .path = path,
		    .file = path != NULL ? open(path, O_PATH | O_CLOEXEC) : -1};
	if (has_datagrams)
		enlarge_buffer(fd);
	else /* After a restart, all senders connect at once. */
		(void)listen(fd, SOMAXCONN);
	if (bk_listen_name(fd, name, sizeof(name)) == 0)
		bk_log(BK_LOG_INFO, "listening for %s on %s",
		    has_datagrams ? "datagrams" :
			is_http   ? "HTTP" :
				    "connections",
		    name);
}

static int
bind_address(struct endpoints *e, const char *text)
{
	char plain[PATH_MAX + 8], why[512];
	struct listen_address a;
	int fds[BK_LISTEN_MAX];
	size_t n;

	if (!listen_address_parse(text, &a)) {
		bk_log(BK_LOG_ERROR,
		    "address %s: no listening socket was passed; use a socket unit "
		    "with Accept=no, inetd's wait mode, or an address",
		    text);
		return (EX_CONFIG);
	}
	(void)snprintf(plain, sizeof(plain), "%s%s", a.is_path ? "unix:" : "",
	    a.rest);
	if (bk_listen_bind_type(plain, a.type, fds, &n, why, sizeof(why)) ==
	    -1) {
		bk_log(BK_LOG_ERROR, "%s", why);
		return (EX_OSERR);
	}
	if (e->n + e->nhttp + n > BK_LISTEN_MAX) {
		bk_log(BK_LOG_ERROR,
		    "%s: too many listening sockets; the limit is %d", text,
		    BK_LISTEN_MAX);
		while (n > 0)
			(void)close(fds[--n]);
		return (EX_CONFIG);
	}
	for (size_t i = 0; i < n; i++)
		add(e, fds[i], a.is_path ? a.rest : NULL, a.is_http);
	return (0);
}

/* Return whether `text` is an http:// address with the port of the TCP socket `fd`. */
static bool
selects_http(const char *text, int fd)
{
	union sender_address own = {.v6 = {0}};
	socklen_t len = sizeof(own);
	struct listen_address a;

	/* IPv4 and IPv6 addresses have the port at the same offset. */
	return (listen_address_parse(text, &a) && a.is_http &&
	    socket_option(fd, SO_PROTOCOL) == IPPROTO_TCP &&
	    getsockname(fd, &own.sa, &len) == 0 &&
	    ntohs(own.v4.sin_port) == a.port);
}

static void
inherit(struct endpoints *e, const struct bk_inherited *in,
    const struct bk_opt_list *addresses)
{
	bool is_http[BK_LISTEN_MAX] = {false};

	for (size_t i = 0; i < addresses->n; i++) {
		const char *text = addresses->values[i];
		bool is_used = strcmp(text, LISTEN_INHERITED) == 0;

		for (size_t k = 0; k < in->n; k++)
			if (selects_http(text, in->fds[k]))
				is_used = is_http[k] = true;
		if (!is_used)
			bk_log(BK_LOG_WARNING,
			    "ignoring the address %s because inetd or systemd passed in sockets",
			    text);
	}
	for (size_t k = 0; k < in->n; k++)
		add(e, in->fds[k], NULL, is_http[k]);
}

int
endpoints_open(struct endpoints *e, const struct listen_options *l)
{
	struct bk_inherited in;
	const char *why;
	int status = 0;

	if (bk_inherited_find_any(&in, &why) != 0) {
		bk_log(BK_LOG_ERROR,
		    "cannot use the sockets passed by systemd or inetd: %s",
		    why);
		return (EX_CONFIG);
	}
	e->are_inherited =
	    in.how == BK_START_SYSTEMD || in.how == BK_START_INETD_WAIT;
	if (e->are_inherited) {
		inherit(e, &in, &l->addresses);
		return (0);
	}
	for (size_t i = 0; i < l->addresses.n && status == 0; i++)
		status = bind_address(e, l->addresses.values[i]);
	return (status);
}

bool
endpoints_have_input(const struct endpoints *e)
{
	for (size_t i = 0; i < e->n && !e->are_inherited; i++)
		if (poll(&(struct pollfd){e->at[i].fd, POLLIN, 0}, 1, 0) == 1)
			return (true);
	return (false);
}

void
endpoints_close(struct endpoints *e)
{
	while (e->nhttp > 0)
		if (e->http[--e->nhttp] != STDIN_FILENO)
			(void)close(e->http[e->nhttp]);
	while (e->n > 0) {
		const struct endpoint *p = &e->at[--e->n];

		bk_own_file_remove(p->file, AT_FDCWD, p->path);
		if (p->fd != STDIN_FILENO)
			(void)close(p->fd);
	}
}
