/*
 * handover_queue.h - queues the requests for shards that are changing owner.
 *
 * Requests wait for up to ten seconds, and are served or redirected in order
 * once the owner is known. A client therefore sees a handover as a slow
 * response rather than an error.
 */
#ifndef HUB_HANDOVER_QUEUE_H
#define HUB_HANDOVER_QUEUE_H

#include "hub-relay/conn/client.h"

struct handover_queue;

/* Create an empty queue. */
struct handover_queue *handover_new(struct hub *hub);
void handover_free(struct handover_queue *m);

/* Return true if a shard has queued requests. The caller must then queue later
 * requests too, to keep them in order. */
bool handover_has(const struct handover_queue *m, uint32_t shard);
/* Queue a copy of a request's frame. The client gets BK_HUB_DOWN if the queue
 * is full or the request times out, except that a CONSUME is dropped
 * silently. */
void handover_enqueue(struct handover_queue *m, uint32_t shard,
    struct client *c, const struct bk_hub_request *r, struct bk_bytes frame);
/* Serve a shard's queued requests, unless its owner is still unknown. */
void handover_flush(struct handover_queue *m, uint32_t shard);

#endif
