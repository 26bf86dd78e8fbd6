/*
 * share.h - divides the messages of a subscription among several workers.
 *
 * The shard sees a shared subscription as having one ordinary consumer, and
 * stores nothing about the workers. The consume position stays before the
 * oldest message that no worker has acknowledged.
 */
#ifndef HUB_SHARE_H
#define HUB_SHARE_H

#include "hub-relay/conn/client.h"

struct server;
struct shares;

/*
 * Create a server's table of shared subscriptions. Return NULL when out of
 * memory.
 */
struct shares *shares_new(struct server *s);
/*
 * Free the table of shared subscriptions, which may be NULL. All connections
 * must have been closed.
 */
void shares_free(struct shares *all);

/* Examine a request for a shard that this hub owns. Return true if it came from
 * a worker and has been served; otherwise the shard must serve it. */
bool share_serve(struct client *c, const struct bk_hub_request *r);
/* Set the maximum number of unacknowledged messages for all of a connection's
 * workers together. */
void share_set_credit(struct client *c, uint64_t credit);
/* Assign waiting messages to a connection's workers while it can accept
 * them. */
void share_client_resume(struct client *c);
/* Remove the workers of a connection that has closed. */
void share_client_closed(struct client *c);

#endif
