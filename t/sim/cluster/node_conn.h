/*
 * node_conn.h - the client connections of a node. There is one connection for
 * each client process, and it carries whole frames.
 */
#ifndef T_NODE_CONN_H
#define T_NODE_CONN_H

#include "base/buf.h"
#include "t/sim/cluster/node_loop.h"

struct links;

/* Callbacks, both called on the node's loop. accept passes the descriptor of a
 * new connection to the server. send transmits one response frame. */
struct links_events {
	void (*accept)(void *arg, int fd);
	void (*send)(void *arg, uint64_t process, const uint8_t *frame,
	    size_t len);
};

struct links *links_new(struct bk_loop *loop, const struct links_events *events,
    void *arg);
/* Free the connections to all client processes. The server must have been freed
 * first. */
void links_free(struct links *ls);
/* Queue the payload of a frame from a client process for the server. */
void links_receive(struct links *ls, uint64_t process, struct bk_bytes payload);

#endif
