/*
 * handover_queue.h - requests for shards that are changing hands: they are held for some
 * seconds and served, in order, when it is known by whom; to their clients that
 * is a slow answer, not an error.
 */
#ifndef HUB_HANDOVER_QUEUE_H
#define HUB_HANDOVER_QUEUE_H

#include "hub-relay/conn/client.h"

struct handover_queue;

/* NULL when out of memory. */
struct handover_queue *handover_new(struct hub *hub);
void handover_free(struct handover_queue *m);

/* Whether some are held for this shard: later ones go behind them. */
bool handover_has(const struct handover_queue *m, uint32_t shard);
/* Keep the frame of a request; unless it is a CONSUME, it is answered DOWN at once
 * where there is no room, or later when its time is up. */
void handover_enqueue(struct handover_queue *m, uint32_t shard,
    struct client *c, const struct bk_hub_request *r, struct bk_bytes frame);
/* Serve what was held for a shard, unless it still moves. */
void handover_flush(struct handover_queue *m, uint32_t shard);

#endif
