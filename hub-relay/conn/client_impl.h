/* client_impl.h - the inside of the server and its connections, for server.c,
 * client.c, request.c and handover_queue.c. */
#ifndef HUB_CLIENT_IMPL_H
#define HUB_CLIENT_IMPL_H

#include "daemon/guest.h"
#include "daemon/guests.h"
#include "hub-relay/conn/client.h"

struct handover_queue;

/* Why a connection is not read for now; bits. */
enum {
	PAUSED_OUTPUT = 1 << 0, /* its peer takes no answers */
	PAUSED_BACKPRESSURE = 1
	    << 1,                 /* a shard has more to store than it should */
	PAUSED_HANDOVER = 1 << 2, /* enough of its requests are held */
};

struct client {
	struct server *server;
	struct bk_guest server_conn;
	struct client_streams attached;
	unsigned refs; /* the server's, and one for each answer on its way */
	size_t queued; /* bytes of its requests that are held */
	bool is_ended; /* its last answers are on their way */
	bool input_closed; /* its peer sends no more, and waits for answers */
	bool is_hub;       /* another hub */
	TAILQ_ENTRY(client) all;
};
TAILQ_HEAD(client_list, client);

struct server {
	struct hub *hub;
	struct handover_queue *handover;
	/* Its config.out_high is how much a connection may leave untaken: from
	 * there on it gets no more messages, and from twice as much its requests
	 * are not read. It is less with many connections. */
	struct bk_guests conns;
	struct client_list all;
	size_t nhubs; /* those that are other hubs */
	struct server_counters counters;
	uint64_t peers_generation; /* of the file of known peers */
};

/* It has shown to be a hub. */
void client_mark_hub(struct client *c);

#endif
