/*
 * hub_tries.h - lets a consumer keep, in the hub, how often it has tried to
 * process each unacknowledged message. Unlike the delivery count, the try count
 * changes only when a consumer sets it.
 */
#ifndef BK_HUB_TRIES_H
#define BK_HUB_TRIES_H

#include "client/hub/hub.h"

/* The result of bk_hub_tries_query(). */
struct bk_hub_tries {
	uint32_t count;
	/* The hub has recorded no processing attempts for the messages with
	 * this id or a higher one. */
	uint64_t end;
};

/* Return whether the subscription's hub is too old to store how often each
 * message has been tried. */
bool bk_hub_tries_unsupported(const struct bk_hub_sub *s);
/* Ask the hub how many attempts to process the message `id` it has recorded.
 * Return 0, or -1 with errno. */
int bk_hub_tries_query(struct bk_hub_sub *s, uint64_t id, bk_hub_done_cb *cb,
    void *arg);
/* Decode a successful response to bk_hub_tries_query(). Return false if it came
 * from a hub that does not keep try counts. */
bool bk_hub_tries_decode(const struct bk_hub_response *r,
    struct bk_hub_tries *tries);
/* Tell the hub that there have been `count` attempts to process the message
 * `id`. If `now` is true, write the request to the socket before returning.
 * Without a connection, nothing is sent. */
void bk_hub_tries_set(struct bk_hub_sub *s, uint64_t id, uint32_t count,
    bool now);

#endif
