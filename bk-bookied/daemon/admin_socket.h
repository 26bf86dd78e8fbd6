/*
 * admin_socket.h - the control socket of a running bookie, DIR/admin in its
 * first data directory.
 *
 * It accepts one-byte datagrams from root and from the bookie's own user. A
 * datagram either passes a client connection from inetd, or asks the bookie to
 * exit together with the rest of an idle local cluster.
 */
#ifndef BOOKIE_ADMIN_SOCKET_H
#define BOOKIE_ADMIN_SOCKET_H

#include "loop/core/loop.h"

#include <stddef.h>

struct admin_socket;

struct admin_socket_events {
	/* Serve a client connection. The callee takes ownership of fd. */
	void (*connection)(void *arg, int fd);
	/* Another bookie has found the local cluster idle, and asks this bookie
	 * to exit. */
	void (*leave)(void *arg);
};

/* Bind dir/admin. The caller must hold the directory's lock. Return NULL with
 * errno set on failure. */
struct admin_socket *admin_socket_new(struct bk_loop *loop, const char *dir,
    const struct admin_socket_events *events, void *arg);
/* Close and remove the socket. a may be NULL. */
void admin_socket_free(struct admin_socket *a);

/* Send a message to the bookie that runs on dir. Return 0, or -1 with errno
 * set; ECONNREFUSED and ENOENT mean that no bookie is running. */
int admin_send_connection(const char *dir, int fd);
int admin_send_exit(const char *dir);

#endif
