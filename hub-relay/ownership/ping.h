/*
 * ping.h - asks a hub through the metadata store whether it is running.
 *
 * A hub that cannot connect to another creates that hub's ping node, and the other hub
 * responds by deleting it. From then on, the other hub also shows in the store whether
 * it accepts shards, which its heartbeats would otherwise report.
 */
#ifndef HUB_PING_H
#define HUB_PING_H

#include "meta/hub/hub_tree.h"
#include "meta/store/node.h"

enum ping_state {
	PING_WAITING, /* this is also the state before ping_start() */
	PING_OVERDUE, /* a response may still arrive */
	PING_ACCEPTS, /* the hub has responded, and accepts shards */
	PING_DECLINES,
};

/* The owner sets the first four members, and zeroes the others. */
struct ping {
	const struct bk_tree *tree;
	const struct bk_hub_info *hub;
	void (*changed)(void *arg); /* reports a new `state` */
	void *arg;

	enum ping_state state;
	struct bk_fiber *fiber;
	struct bk_event event;
	bool has_node; /* the node may exist */
};

/* Start the ping, unless it has started. */
void ping_start(struct ping *p);
/* End the ping and forget its result, without a callback. */
void ping_stop(struct ping *p);
/* Like ping_stop(), but also delete the node. The hub must no longer be registered,
 * because other hubs would take the deletion for its response. */
void ping_withdraw(struct ping *p);

static inline bool
ping_is_answered(const struct ping *p)
{
	return (p->state == PING_ACCEPTS || p->state == PING_DECLINES);
}

/* The owner sets the first two members, and zeroes the others. */
struct ping_responder {
	const struct bk_tree *tree;
	const char *id;

	struct bk_fiber *fiber;
	struct bk_event event;
	bool accepts, was_pinged;
};

enum bk_status ping_responder_start(struct ping_responder *r);
/* Set whether this hub accepts shards. */
void ping_responder_set(struct ping_responder *r, bool accepts);
void ping_responder_stop(struct ping_responder *r);

#endif
