/*
 * addr.h - parsing of socket addresses, and connecting without blocking the
 * event loop. Unix socket paths may be
 * longer than sun_path.
 */
#ifndef BK_ADDR_H
#define BK_ADDR_H

#include "loop/core/loop.h"

#include <errno.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

/* A dialed TCP connection fails if sent data stays unacknowledged for this long. */
#define BK_DIAL_LOST_AFTER_MS 10000

/* Split "host:port", "[v6]:port", ":port" or "port". A missing host becomes "",
 * and the port must be 0 to 65535. Returns 0, or -1 if the text is invalid. */
int bk_addr_split(const char *text, char *host, size_t hostlen, uint16_t *port);

/* The address of a server. */
struct bk_target {
	enum { BK_TARGET_NONE, BK_TARGET_TCP, BK_TARGET_UNIX } kind;
	const char *host; /* Host name, numeric address or socket path. */
	uint16_t port;
};

/* Parse "tcp://HOST:PORT" or "unix:PATH". target->host points into `address` or
 * to `host`. Returns 0, or -1 with errno EINVAL. */
#define BK_HOST_SIZE 256
int bk_target_parse(const char *address, struct bk_target *target,
    char host[BK_HOST_SIZE]);

/*
 * bk_dial() and bk_dial_unix() start a connection attempt, and return NULL when
 * out of memory. The timeout does not include the lookup of a host name, which
 * has its own limit (lookup.h).
 *
 * The loop later frees the struct bk_dial and calls done(arg, fd, error). On
 * success, `error` is 0 and the callback owns fd, a non-blocking, close-on-exec
 * socket. On failure, fd is -1 and `error` is an errno value or one of the
 * three codes below. Until then, bk_dial_cancel() aborts the attempt without a
 * callback.
 *
 * A TCP connection fails if sent data stays unacknowledged for 10 seconds.
 */
#define BK_ENOHOST ENODATA    /* The host name does not exist. */
#define BK_EDNSSILENT ETIME   /* The lookup has timed out. */
#define BK_EDNSFAIL EREMOTEIO /* The name service has failed. */
struct bk_dial;
typedef void bk_dial_cb(void *arg, int fd, int error);
struct bk_dial *bk_dial(struct bk_loop *loop, const char *host, uint16_t port,
    int64_t timeout_ns, bk_dial_cb *done, void *arg);
struct bk_dial *bk_dial_unix(struct bk_loop *loop, const char *path,
    int64_t timeout_ns, bk_dial_cb *done, void *arg);
/* Call bk_dial() or bk_dial_unix(), as the kind of the target requires. */
struct bk_dial *bk_dial_target(struct bk_loop *loop,
    const struct bk_target *target, int64_t timeout_ns, bk_dial_cb *done,
    void *arg);
void bk_dial_cancel(struct bk_dial *d);
/* Return whether the attempt, which may be NULL, is waiting for a lookup. */
bool bk_dial_is_resolving(const struct bk_dial *d);
/* Return the message for an error passed to a bk_dial_cb. */
const char *bk_dial_strerror(int error);

/* Return whether a bk_dial_cb error is a failure to resolve the host name. */
static inline bool
bk_dial_is_lookup_error(int error)
{
	return (error == BK_ENOHOST || error == BK_EDNSSILENT ||
	    error == BK_EDNSFAIL);
}

/* Return the PATH of an address "unix:PATH", or NULL for any other address. */
static inline const char *
bk_addr_unix_path(const char *text)
{
	return (strncmp(text, "unix:", 5) == 0 ? text + 5 : NULL);
}

/* Return whether fd is a Unix domain socket. */
bool bk_addr_is_unix(int fd);
/* Bind or connect a Unix socket to a path that may be longer than 107 bytes.
 * Return 0, or -1 with errno. */
int bk_unix_bind(int fd, const char *path);
int bk_unix_connect(int fd, const char *path);

/* Return whether `host` stands for all addresses of this machine. */
bool bk_addr_is_wildcard(const char *host);

#endif
