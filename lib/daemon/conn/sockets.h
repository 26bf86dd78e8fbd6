/*
 * sockets.h - the set of sockets on which a daemon listens, with their
 * addresses. The sockets are either inherited or bound by the daemon. If any
 * socket cannot be opened, all of them are closed.
 */
#ifndef BK_SOCKETS_H
#define BK_SOCKETS_H

#include "config/opt/opt.h"
#include "loop/listen/listen.h"

struct bk_sockets {
	int fds[BK_LISTEN_MAX];
	/* The address of each socket, such as "127.0.0.1:3181" or
	 * "unix:/path". */
	char *names[BK_LISTEN_MAX];
	/* For each Unix socket that the daemon bound itself, a descriptor of the
	 * socket file. The other elements are -1. */
	int files[BK_LISTEN_MAX];
	size_t n;
};

/* Open the sockets for clients. Use the inherited sockets if there are any.
 * Otherwise bind the addresses in `requested`, or `fallback` if that list is
 * empty. Returns 0, or an exit status after logging an error and closing all
 * sockets. */
int bk_sockets_open(struct bk_sockets *s, const struct bk_opt_list *requested,
    const struct bk_inherited *in, const char *fallback);
/* Open the sockets for the HTTP server (web.h). Use the inherited sockets named
 * "metrics" if there are any. Otherwise bind the address `requested`, unless it
 * is NULL. The return value is as for bk_sockets_open(). */
int bk_sockets_open_web(struct bk_sockets *s, const char *requested,
    const struct bk_inherited *in);
/* Close the sockets, and remove the Unix socket files that the daemon created
 * unless they have been replaced. */
void bk_sockets_close(struct bk_sockets *s);
/* Atomically write the addresses to a file, one per line. Returns 0, or an exit
 * status after logging an error. */
int bk_sockets_write_file(const struct bk_sockets *s, const char *path);

#endif
