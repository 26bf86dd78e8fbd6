/*
 * links_impl.h - the private state shared by links.c, which manages the
 * streams, and link.c, which manages one connection.
 */
#ifndef HUB_LINKS_IMPL_H
#define HUB_LINKS_IMPL_H

#include "client/hub/hub_codec.h"
#include "env/log_ratelimit.h"
#include "hub-relay/core/remote.h"
#include "hub-relay/region/hedwig_bridge.h"
#include "hub-relay/region/links.h"
#include "hub-relay/region/repl_receiver.h"
#include "loop/conn/dialer.h"

/* A connection to one hub of a remote region. */
struct link {
	TAILQ_ENTRY(link) next;
	struct region_links *rl;
	char *address;
	struct bk_dialer dialer;
	int64_t progressed; /* when data was last transferred */
	/* The state of the input and the output at the last tick. */
	uint64_t input_mark;
	size_t unsent;
	int64_t queried; /* when the list of shard owners was last requested */
	unsigned shards; /* local shards that replicate from this hub */
	/* The remote hub is unusable: it reports an unexpected region name, or
	 * maps topics to shards differently. */
	bool is_wrong;
	bool is_stale;   /* see bk_hub_owners.is_stale */
	bool is_refused; /* the remote hub denied access */
	/* Reading is paused because a local shard is overloaded. */
	bool is_paused;
};
TAILQ_HEAD(link_list, link);

/* The replication of one local shard from one remote region. */
struct stream {
	struct region_links *rl;
	/* Link to the remote hub that owns the shard, or NULL if unknown. */
	struct link *owner;
	struct link *link; /* the connection that replication uses now */
	struct repl_receiver *receiver; /* NULL while not replicating */
	uint64_t txn_id;
	/* Earliest time to restart replication after an error, in monotonic
	 * ns. */
	int64_t due;
};

/* The connections to one remote region's hubs, and the replication streams from
 * that region. */
struct region_links {
	LIST_ENTRY(region_links) next;
	struct links *links;
	struct remote *remote;
	/* Copy of remote->addresses, to detect a configuration change. */
	char *addresses;
	struct link_list hubs;
	struct hedwig_bridge *bridge; /* set if the region runs Apache Hedwig */
	struct stream *streams;       /* one per shard */
	/* Version of the last accepted list of shard owners. */
	uint64_t version;
	/* How many lists of shard owners in a row were ignored as older than
	 * `version`. */
	unsigned older;
	int64_t up_at; /* when all shards last received, in monotonic ns */
	char why[200]; /* the last problem, for --list regions */
	struct bk_log_ratelimit refused, unreachable;
	/* The last logged reason why the region is unreachable. */
	char unreachable_reason[200];
};

struct links {
	struct hub *hub;
	struct bk_hub_codec codec;
	LIST_HEAD(, region_links) regions;
	struct bk_timer *timer;
	/* Id of the next replication stream. Each stream derives a unique
	 * transaction id from it. */
	uint64_t next_stream_id;
};

/* link.c */

/* Return the link to an address, creating it if needed, or NULL if the address is too
 * short. */
struct link *link_get(struct region_links *rl, struct bk_bytes address);
void link_free(struct link *k);
/* Connect if `wanted` is true, and disconnect otherwise. While connected,
 * regularly ask which hub owns each shard, and disconnect if the peer stays
 * silent. Call this several times a second. */
void link_tick(struct link *k, int64_t now, bool wanted);
/* Send a request on a connected link. */
void link_send(struct link *k, const struct bk_hub_request *r);

/* link_reason.c */

/* Return the text to log for the link problem `why`, which is the text that
 * --list regions prints. Return `why` itself if it needs no explanation. */
const char *link_explain(const char *why);

/* links.c */

/* Handle a response from a link. Return false if the connection should be
 * closed. */
bool links_receive(struct link *k, const struct bk_hub_response *r);
/* End the replication streams of a link that has closed. `why` is the error, or
 * NULL if this hub closed the link because it was not needed. */
void links_down(struct link *k, const char *why);

#endif
