/*
 * links.h - the connections to the hubs of remote regions.
 *
 * This module tracks which remote hub owns each shard, and keeps one connection
 * to each hub that it needs. All replication streams from that hub share the
 * connection.
 */
#ifndef HUB_LINKS_H
#define HUB_LINKS_H

#include "hub-relay/core/hub.h"

struct links;

/* Start replicating from the regions in hub->remotes, including any that are added
 * later. hub->ownership must be set. */
struct links *links_new(struct hub *hub);
/* Close all links. Call this before the shards are freed. l may be NULL. */
void links_free(struct links *l);
/* Resume reading from the connections that were paused because a local shard
 * was overloaded. */
void links_resume(struct links *l);
/* Append the response to BK_HUB_REQ_REGIONS to out. */
void links_put_status(const struct links *l, struct bk_buf *out);

#endif
