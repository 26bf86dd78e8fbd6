/* hub_unique.h - publishes messages that a topic stores only once for each id. */
#ifndef BK_HUB_UNIQUE_H
#define BK_HUB_UNIQUE_H

#include "client/hub/hub.h"

/* The explanation of EBADREQ for such a message. */
#define BK_HUB_NO_UNIQUE "the hub does not support unique ids; use hub-relay"

/* Return the key of an id, which is never 0. Any thread may call this. */
uint64_t bk_hub_unique_key(const char *id);
/* Like bk_hub_publish(), but the message joins its topic when it is due. Unless that is
 * BK_DUE_NOW, published() gets its delay id (see hub_delayed.h), or EBADREQ while a hub
 * without delays is running. If the topic has stored a message with this key within the
 * last ten minutes, published() gets that message's id, and nothing is stored. A `key` of 0
 * publishes an ordinary message. Do not call bk_hub_publish_more() next. */
int bk_hub_publish_unique(struct bk_hub *h, struct bk_bytes topic,
    struct bk_bytes body, struct bk_bytes header, struct bk_hub_due due,
    uint64_t key, void *tag);

#endif
