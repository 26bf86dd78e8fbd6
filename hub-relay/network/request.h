/* request.h - serves the request frames that arrive on a connection. */
#ifndef HUB_REQUEST_H
#define HUB_REQUEST_H

#include "hub-relay/conn/client.h"

/* Serve one frame. Return false if it cannot be decoded as a request. */
bool request_serve(struct client *c, const uint8_t *payload, size_t len);
/* Serve a request frame that was queued while its shard changed owner. Do
 * nothing if its connection has ended. */
void request_serve_queued(struct client *c, const uint8_t *payload, size_t len);
/* Send another hub this hub's id and whether it accepts shards. */
void request_send_hub_state(struct client *c, uint64_t txn_id);

#endif
