/*
 * hedwig_bridge.h - a region of Apache's hubs, which follow no log: each topic is subscribed
 * to there, as "__" and our region's name, all on one connection for each hub. To
 * our shards it looks like any other region (relay.h): a place in its log counts the
 * messages that came.
 */
#ifndef HUB_JAVA_H
#define HUB_JAVA_H

#include "hub-relay/core/hub.h"

struct java;
struct remote;

/* NULL when out of memory. */
struct java *java_new(struct hub *hub, struct remote *remote);
/* Subscriptions there stay, for the next owners of our shards. NULL is fine. */
void java_free(struct java *j);
/* Some times a second: shards that are new begin, what failed is tried again. */
void java_tick(struct java *j);
/* What is wrong, for people; "": nothing. */
const char *java_trouble(const struct java *j);
/* Whether hubs of ours have come in their place. */
bool java_is_over(const struct java *j);
/* Whether this shard hears it. */
bool java_is_heard(const struct java *j, uint32_t shard);

#endif
