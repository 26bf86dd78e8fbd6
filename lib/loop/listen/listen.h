/*
 * listen.h - listening sockets: binding them, inheriting them from inetd or
 * systemd, accepting connections, and reporting readiness to a supervisor.
 */
#ifndef BK_LISTEN_H
#define BK_LISTEN_H

#include "loop/core/loop.h"

#include <stddef.h>

#define BK_LISTEN_MAX 16

/* The sockets inherited from the process that started this program. */
struct bk_inherited {
	enum {
		BK_START_PLAIN,        /* No sockets were inherited. */
		BK_START_INETD_WAIT,   /* fd 0 is a listening socket */
		BK_START_INETD_NOWAIT, /* fd 0 is one connection */
		BK_START_SYSTEMD,      /* Sockets passed with LISTEN_FDS. */
	} how;
	size_t n;
	int fds[BK_LISTEN_MAX];
	/* The name of each socket, from systemd's setting FileDescriptorName,
	 * or "". */
	char names[BK_LISTEN_MAX][64];
};

/* Find inherited sockets by examining descriptor 0 and the variables
 * LISTEN_FDS, LISTEN_PID and LISTEN_FDNAMES. Sets close-on-exec on listening
 * sockets and unsets the variables. Returns 0, or -1 with a message in *why. */
int bk_inherited_find(struct bk_inherited *in, const char **why);
/* Like bk_inherited_find(), but count bound datagram sockets as listening. */
int bk_inherited_find_any(struct bk_inherited *in, const char **why);

/*
 * Listen on an address such as "3181", ":3181", "127.0.0.1:0", "[::1]:3181" or
 * "unix:/path". Stores *n sockets in fds; a host name can produce several. A
 * Unix socket in a shared directory (base/file/shared_dir.h) gets the mode 0660.
 *
 * Returns 0, or -1 with errno, no socket open and a message in `why`. If the
 * address is in use, the message includes the pid of the process that uses it,
 * if known.
 */
int bk_listen_bind(const char *text, int fds[BK_LISTEN_MAX], size_t *n,
    char *why, size_t whylen);
/* Like bk_listen_bind(), for the socket type SOCK_STREAM or SOCK_DGRAM. */
int bk_listen_bind_type(const char *text, int type, int fds[BK_LISTEN_MAX],
    size_t *n, char *why, size_t whylen);
/* Return whether text is a syntactically valid address for bk_listen_bind(). */
bool bk_listen_is_address(const char *text);
/* Format the address of a socket as "127.0.0.1:41234", "[::1]:41234" or
 * "unix:/path". A Unix socket path longer than 107 bytes is shown as
 * /proc/self/fd/N/NAME, because that is how it was bound. Returns 0, or -1 with
 * errno. */
int bk_listen_name(int fd, char *out, size_t len);

/*
 * A listener accepts connections and passes each to accepted(arg, fd) as a
 * non-blocking, close-on-exec socket with TCP_NODELAY. The callback must not
 * free the listener. When descriptors run out, the listener retries every 100
 * ms and logs a warning at most once a minute. bk_listener_new() returns NULL
 * with errno on failure.
 */
struct bk_listener;
struct bk_listener *bk_listener_new(struct bk_loop *loop, int fd,
    void (*accepted)(void *arg, int fd), void *arg);
void bk_listener_free(struct bk_listener *l); /* does not close fd */
/* Immediately accept all waiting connections, for example before an idle daemon
 * exits. */
void bk_listener_drain(struct bk_listener *l);
/* Pause or resume accepting, to enforce a connection limit. */
void bk_listener_pause(struct bk_listener *l, bool pause);

/*
 * Report that the daemon is ready. If ready_fd is not -1, write a newline to it
 * and close it. Also send "READY=1" to NOTIFY_SOCKET. Only the first call has
 * an effect.
 */
void bk_notify_ready(int ready_fd);
/* Send a state such as "STOPPING=1" to systemd, if NOTIFY_SOCKET is set. */
void bk_notify(const char *state);

#endif
