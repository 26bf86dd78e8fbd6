/*
 * links_impl.h - the inside of links.h, for links.c (which shard follows where) and
 * link.c (one connection).
 */
#ifndef HUB_LINKS_IMPL_H
#define HUB_LINKS_IMPL_H

#include "hub-relay/core/remote.h"
#include "hub-relay/region/hedwig_bridge.h"
#include "hub-relay/region/links.h"
#include "hub-relay/region/repl_sink.h"
#include "loop/conn/conn.h"
#include "loop/conn/secure.h"
#include "tool/report/complain.h"

struct bk_dial;

/* A connection to one hub over there. */
struct link {
	TAILQ_ENTRY(link) next;
	struct region_links *rl;
	char *address;
	struct bk_dial *dial;
	struct bk_conn *conn;
	struct bk_security security;
	int64_t due;     /* not to be dialed before */
	int64_t heard;   /* when something came last */
	int64_t queried; /* when OWNERS was sent last */
	unsigned failures;
	unsigned shards; /* that it has, by the last map */
	bool is_wrong;   /* who answers is not of that region, or of no use */
	bool is_refused; /* who answers does not let us in */
	bool is_paused;  /* since a shard of ours is full */
};
TAILQ_HEAD(link_list, link);

/* One of our shards, and where it is followed. */
struct stream {
	struct region_links *rl;
	struct link *owner;     /* who has it, by the last map; or NULL */
	struct link *link;      /* where follow is */
	struct repl_sink *sink; /* or NULL */
	uint64_t txn_id;
	int64_t due; /* not to be tried before */
};

/* Another region. */
struct region_links {
	LIST_ENTRY(region_links) next;
	struct links *links;
	struct remote *remote;
	char *addresses; /* as the operator named them when we began */
	struct link_list hubs;
	struct hedwig_bridge *bridge; /* it is one of Apache's; or NULL */
	struct stream *streams;       /* one for each shard */
	uint64_t version;             /* of the map of owners */
	unsigned older;               /* maps in a row that were older */
	char why[200];                /* what is wrong, for people; "" */
	struct bk_complaint refused, unreachable;
	char unreachable_reason[200]; /* the reason that was told last */
};

struct links {
	struct hub *hub;
	LIST_HEAD(, region_links) regions;
	struct bk_timer *timer;
	uint64_t next_stream_id; /* of txn ids: none comes twice */
};

/* link.c */

/* The one of that address, made if there is none; NULL when out of memory. */
struct link *link_get(struct region_links *rl, struct bk_bytes address);
void link_free(struct link *k);
/* Dial, ask who owns what, notice that nobody answers: some times a second. */
void link_tick(struct link *k, int64_t now, bool wanted);
/* Send a request. */
void link_send(struct link *k, const struct bk_hub_request *r);

/* links.c */

/* What came on a link: false when it makes no sense. */
bool links_receive(struct link *k, const struct bk_hub_response *r);
/* Its connection has gone; why NULL: it was of no use. */
void links_down(struct link *k, const char *why);

#endif
