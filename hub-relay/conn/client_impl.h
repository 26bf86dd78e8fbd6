/*
 * client_impl.h - the state of the server and its connections, shared by
 * sharing/standby.c and the files in conn/ and network/.
 */
#ifndef HUB_CLIENT_IMPL_H
#define HUB_CLIENT_IMPL_H

#include "client/hub/hub_codec.h"
#include "daemon/conn/conn_set.h"
#include "daemon/conn/server_conn.h"
#include "hub-relay/conn/client.h"

struct handover_queue;
struct standbys;

/* Flags for the reasons why reading from a connection is paused. */
enum {
	PAUSED_OUTPUT = 1 << 0, /* the peer is not reading its responses */
	/* Too much of a shard's data is waiting for the bookies. */
	PAUSED_BACKPRESSURE = 1 << 1,
	/* Too many of the client's requests wait for a shard to change
	 * owner. */
	PAUSED_HANDOVER = 1 << 2,
};

/* What the hub knows about a connection as a consumer of durable subscriptions.
 * A standby is a connection that waits for a subscription that is in use
 * (sharing/standby.c). */
struct consumer {
	/* Hash of the connection's subscriber name. It is 0 before the first
	 * name is seen, and ANY_NAME if the connection has used several. */
	uint64_t name;
	/* True if another client has requested one of this connection's
	 * subscriptions, or the connection is a worker of a shared
	 * subscription. The hub closes such a connection if its heartbeats
	 * stop. */
	bool contested;
	bool beats;        /* the client sends heartbeats */
	unsigned silence;  /* seconds since the client last sent anything */
	uint64_t received; /* bytes of input at the last heartbeat check */
	/* Unread bytes in the socket at the last heartbeat check. While reading
	 * is paused, an increase shows that the client is alive. */
	int unread;
	bool is_standby;
	/*
	 * True if the client, while waiting for a subscription, has only sent
	 * SUBSCRIBE requests in mode BK_HUB_ATTACH. It therefore cannot create
	 * a missing subscription, and must wait for another client to do so.
	 */
	bool attaches;
	/*
	 * When to tell this waiting client (a standby) to subscribe again
	 * because a subscription may have become free, in monotonic time; 0 if
	 * unset. `soon` is set with a short delay. `later` is set with a longer
	 * one, which lets a disconnected consumer reconnect first.
	 */
	int64_t soon, later;
	LIST_ENTRY(client) waiting;
};

struct client {
	struct server *server;
	struct bk_server_conn server_conn;
	struct client_group *group; /* NULL for a real connection */
	struct client_streams attached;
	struct consumer consumer;
	/* References: one for the server, and one per pending response. */
	unsigned refs;
	/* Bytes of this client's requests that wait for a shard to change
	 * owner. */
	size_t queued;
	/* True once client_end() has begun to close the connection. No more
	 * output is accepted. */
	bool is_ended;
	/*
	 * The peer has closed its side of the connection, but may still be
	 * waiting for responses.
	 */
	bool input_closed;
	bool is_hub; /* the peer is another hub */
	/* The client has sent a producer id, so it belongs to this toolkit. */
	bool is_native;
	/* The client has queried the owner map, and is not in another region. */
	bool reads_owner_map;
	enum bk_hub_compression compression; /* the mode of the connection */
	/* The frames in the output buffer that will be compressed together. */
	struct {
		size_t start, len;
	} bundle;
	/* When client_explain_delay() last sent a notice. */
	int64_t explained_at;
	TAILQ_ENTRY(client) all;
};
TAILQ_HEAD(client_list, client);

struct server {
	struct hub *hub;
	struct handover_queue *handover;
	struct standbys *standbys;
	/* The open connections. conns.config.out_high limits the unsent output
	 * of each one, and shrinks as their number grows. A connection above
	 * the limit gets no more messages. Above twice the limit, the hub also
	 * stops reading its requests. */
	struct bk_conn_set conns;
	struct client_list all;
	struct bk_hub_codec codec;
	uintptr_t
	    last_recipient; /* the last client to get compressed messages */
	size_t nhubs;       /* connections from other hubs */
	struct server_counters counters;
	/* The version of the peers file (the access rules) that the server
	 * applied last. It is compared after a reload to detect a change. */
	uint64_t peers_generation;
};

/* Mark the connection as coming from another hub rather than from a client. */
void client_mark_hub(struct client *c);
/* Compress the client's bundle. This must precede any removal from its output buffer. */
void client_end_bundle(void *arg);

#endif
