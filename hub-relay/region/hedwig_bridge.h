/*
 * hedwig_bridge.h - replication from a region that runs Apache Hedwig.
 *
 * Apache's hubs cannot stream a log. The bridge instead subscribes to each
 * wanted topic there, under the name "__" followed by the local region's name,
 * with one connection per remote hub. To the local shards it looks like any
 * other source (see region_wire.h), with a message counter in place of the log
 * position.
 */
#ifndef HUB_HEDWIG_BRIDGE_H
#define HUB_HEDWIG_BRIDGE_H

#include "hub-relay/core/hub.h"

struct hedwig_bridge;
struct remote;

/* Create a bridge to a remote region. */
struct hedwig_bridge *bridge_new(struct hub *hub, struct remote *remote);
/* Free a bridge, which may be NULL. Its subscriptions in the remote region
 * remain, so that the next owners of this hub's shards can continue them. */
void bridge_free(struct hedwig_bridge *j);
/* Start replication for the shards that this hub has newly acquired, and retry
 * failed streams and subscriptions. Call this several times a second. */
void bridge_tick(struct hedwig_bridge *j);
/* Return a description of the current connection problem, or "" if there is
 * none. */
const char *bridge_problem(const struct hedwig_bridge *j);
/* Return true if the remote region has switched from Apache Hedwig to
 * hub-relay, so that its log can be replicated directly. */
bool bridge_is_obsolete(const struct hedwig_bridge *j);
/* Return true if a shard is currently replicating through the bridge. */
bool bridge_is_receiving(const struct hedwig_bridge *j, uint32_t shard);

#endif
