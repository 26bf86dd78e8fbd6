/*
 * hedwig_bridge.h - a region of Apache's hubs, which follow no log: each topic is subscribed
 * to there, as "__" and our region's name, all on one connection for each hub. To
 * our shards it looks like any other region (relay.h): a place in its log counts the
 * messages that came.
 */
#ifndef HUB_HEDWIG_BRIDGE_H
#define HUB_HEDWIG_BRIDGE_H

#include "hub-relay/core/hub.h"

struct hedwig_bridge;
struct remote;

/* NULL when out of memory. */
struct hedwig_bridge *bridge_new(struct hub *hub, struct remote *remote);
/* Subscriptions there stay, for the next owners of our shards. NULL is fine. */
void bridge_free(struct hedwig_bridge *j);
/* Some times a second: shards that are new begin, what failed is tried again. */
void bridge_tick(struct hedwig_bridge *j);
/* What is wrong, for people; "": nothing. */
const char *bridge_problem(const struct hedwig_bridge *j);
/* Whether hubs of ours have come in their place. */
bool bridge_is_obsolete(const struct hedwig_bridge *j);
/* Whether this shard hears it. */
bool bridge_is_receiving(const struct hedwig_bridge *j, uint32_t shard);

#endif
