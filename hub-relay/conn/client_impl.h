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
	/* Too much of a shard's data is waiting for the bookies. */
	PAUSED_BACKPRESSURE = 1 << 1,
	/* Too many of the client's requests wait for a shard to change
	 * owner. */
	PAUSED_HANDOVER = 1 << 2,
};

struct client {
	struct server *server;
	struct bk_server_conn server_conn;
	struct client_streams attached;
	/* References: one for the server, and one per pending response. */
	unsigned refs;
	/* Bytes of this client's requests that wait for a shard to change
	 * owner. */
	size_t queued;
	bool is_ended;     /* client_end() has been called */
	bool input_closed; /* the peer closed its side and awaits responses */
	bool is_hub;       /* the peer is another hub */
	TAILQ_ENTRY(client) all;
};
TAILQ_HEAD(client_list, client);

struct server {
	struct hub *hub;
	struct handover_queue *handover;
	/* The open connections. conns.config.out_high limits the unsent output
	 * of each one, and shrinks as their number grows. A connection above
	 * the limit gets no more messages. Above twice the limit, the hub also
	 * stops reading its requests. */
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
