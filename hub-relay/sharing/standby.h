/*
 * standby.h - notifies standbys, which are clients that wait for a subscription
 * in use, when the subscription may have become available. This module also
 * closes the connections of consumers whose heartbeats have stopped.
 */
#ifndef HUB_STANDBY_H
#define HUB_STANDBY_H

#include "hub-relay/conn/client.h"

struct server;
struct standbys;

/* Create a server's list of standby clients. drop() must close the connection of a
 * frozen consumer at once. */
struct standbys *standbys_new(struct server *s, void (*drop)(struct client *c));
/*
 * Free the list of standby clients, which may be NULL. All connections must
 * have been closed.
 */
void standbys_free(struct standbys *all);

/* Handle BK_HUB_REQ_HEARTBEAT, which has no response. */
void standby_heartbeat(struct client *c);
/*
 * Call this before a shard serves a request. It records whether the client is a
 * standby, which waits for a subscription that another client is using. If the
 * request may free or create a subscription, it also tells the standbys to
 * subscribe again.
 */
void standby_observe(struct client *c, const struct bk_hub_request *r);
/* Report that a connection has ended. Unless it was closed in an orderly way,
 * its consumer gets time to reconnect before the standbys are told. */
void standby_client_closed(struct client *c, bool orderly);

#endif
