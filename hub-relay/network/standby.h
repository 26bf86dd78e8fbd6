/*
 * standby.h - tells standbys when a subscription may have become available, and
 * closes the connections of frozen consumers.
 */
#ifndef HUB_STANDBY_H
#define HUB_STANDBY_H

#include "hub-relay/conn/client.h"

struct server;
struct standbys;

/* Return NULL when out of memory. */
struct standbys *standbys_new(struct server *s);
/* Free the state, after all connections have closed. Accepts NULL. */
void standbys_free(struct standbys *all);

/* Handle BK_QUERY_HEARTBEAT, which has no response. */
void standby_heartbeat(struct client *c);
/* Examine a request that one of this hub's shards is about to serve. */
void standby_observe(struct client *c, const struct bk_hub_request *r);
/* Report that a connection has ended. Unless it was closed in an orderly way,
 * its consumer gets time to reconnect before the standbys are told. */
void standby_client_closed(struct client *c, bool orderly);

#endif
