/*
 * links.h - other regions' hubs: which of them has which shard, and one connection
 * to each of them, on which all our shards follow theirs.
 */
#ifndef HUB_LINKS_H
#define HUB_LINKS_H

#include "hub-relay/core/hub.h"

struct links;

/* Follow the regions that hub->remotes names, also later ones; hub->own must be
 * there. NULL when out of memory. */
struct links *links_new(struct hub *hub);
/* Before the shards. NULL is fine. */
void links_free(struct links *l);
/* Shards take more records. */
void links_resume(struct links *l);
/* The answer to BK_ASK_REGIONS, appended; 0, or -1 when out of memory. */
int links_put_status(const struct links *l, struct bk_buf *out);

#endif
