/*
 * handover_queue.h - requests for shards that are changing hands: they are held for some
 * seconds and served, in order, when it is known by whom; to their clients that
 * is a slow answer, not an error.
 */
#ifndef HUB_MOVING_H
#define HUB_MOVING_H

#include "hub-relay/conn/client.h"

struct moving;

/* NULL when out of memory. */
struct moving *moving_new(struct hub *hub);
void moving_free(struct moving *m);

/* Whether some are held for this shard: later ones go behind them. */
bool moving_has(const struct moving *m, uint32_t shard);
/* Keep the frame of a request; unless it is a CONSUME, it is answered DOWN at once
 * where there is no room, or later when its time is up. */
void moving_hold(struct moving *m, uint32_t shard, struct client *c,
    const struct bk_hub_request *r, struct bk_bytes frame);
/* Serve what was held for a shard, unless it still moves. */
void moving_settled(struct moving *m, uint32_t shard);

#endif
