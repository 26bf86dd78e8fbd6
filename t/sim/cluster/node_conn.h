/*
 * node_conn.h - connections of a node: one a client process, over which whole
 * frames come and go.
 */
#ifndef T_NODE_CONN_H
#define T_NODE_CONN_H

#include "base/buf.h"
#include "t/sim/cluster/node_loop.h"

struct links;

/* accept gives a new connection's descriptor to the server, send takes a frame
 * of an answer. Both are called on the loop. */
struct links_events {
	void (*accept)(void *arg, int fd);
	void (*send)(void *arg, uint64_t process, const uint8_t *frame,
	    size_t len);
};

struct links *links_new(struct bk_loop *loop, const struct links_events *events,
    void *arg);
/* The server must be gone. */
void links_free(struct links *ls);
/* A frame's payload came from a process. */
void links_take(struct links *ls, uint64_t process, struct bk_bytes payload);

#endif
