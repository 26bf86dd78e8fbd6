/*
 * client_impl.h - the state of the server and its connections, shared by
 * client.c and the files in network/.
 */
#ifndef HUB_CLIENT_IMPL_H
#define HUB_CLIENT_IMPL_H

#include "daemon/conn_set.h"
#include "daemon/server_conn.h"
#include "hub-relay/conn/client.h"

struct handover_queue;

/* Flags for the reasons why reading from a connection is paused. */
enum {
	PAUSED_OUTPUT = 1 << 0, /* the peer is not reading its responses */
	PAUSED_BACKPRESSURE = 1 << 1, /* a shard has too much unstored data */
	/* Too many of its requests wait for a shard handover. */
	PAUSED_HANDOVER = 1 << 2,
};

struct client {
	struct server *server;
	struct bk_server_conn server_conn;
	struct client_streams attached;
	unsigned refs;     /* one for the server and one per pending response */
	size_t queued;     /* bytes of its requests in the handover queue */
	bool is_ended;     /* client_end() has been called */
	bool input_closed; /* the peer closed its side and awaits responses */
	bool is_hub;       /* the peer is another hub */
	TAILQ_ENTRY(client) all;
};
TAILQ_HEAD(client_list, client);

struct server {
	struct hub *hub;
	struct handover_queue *handover;
	/* conns.config.out_high limits the unsent output of each connection.
	 * Above it, a connection gets no more messages, and above twice that
	 * its requests are not read. The limit shrinks as the number of
	 * connections grows. */
	struct bk_conn_set conns;
	struct client_list all;
	size_t nhubs; /* connections from other hubs */
	struct server_counters counters;
	/* Version of the peers file that was applied last. */
	uint64_t peers_generation;
};

/* Mark the connection as coming from another hub rather than from a client. */
void client_mark_hub(struct client *c);

#endif
