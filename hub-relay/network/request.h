/* request.h - dispatch. */
#ifndef HUB_REQUEST_H
#define HUB_REQUEST_H

#include "hub-relay/conn/client.h"

/* Serve one frame; false: it is no request. */
bool request_serve(struct client *c, const uint8_t *payload, size_t len);
/* The same for one that was held. */
void request_serve_queued(struct client *c, const uint8_t *payload, size_t len);
/* Say to another hub who we are, and whether we take shards. */
void request_send_hub_state(struct client *c, uint64_t txn_id);

#endif
