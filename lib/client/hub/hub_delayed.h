/*
 * hub_delayed.h - lists and cancels the published messages that are not due yet.
 *
 * These functions block (see env/fiber.h). A request cannot be withdrawn, so nothing may
 * cancel or limit the wait. They return BK_ENOENTRY if the topic does not exist, and
 * BK_EBADREQ if its hub does not support delays.
 */
#ifndef BK_HUB_DELAYED_H
#define BK_HUB_DELAYED_H

#include "client/hub/hub.h"
#include "wire/hedwig/hedwig_delay.h"

/* The explanation of BK_EBADREQ for a delayed message. */
#define BK_HUB_NO_DELAYS \
	"the hub does not support delayed messages; use hub-relay"

/* Pass a topic's waiting messages to visit(), in the order of their delay ids, until it
 * returns false. A message is valid only during that call. */
typedef bool bk_hub_delayed_fn(void *arg, const struct bk_hub_delayed *d);
enum bk_status bk_hub_list_delayed(struct bk_hub *h, struct bk_bytes topic,
    bk_hub_delayed_fn *visit, void *arg);

/* Set *n to the number of a topic's waiting messages. */
enum bk_status bk_hub_count_delayed(struct bk_hub *h, struct bk_bytes topic,
    uint64_t *n);

/* Cancel a topic's waiting messages with the delay ids from `first` to `last`, and set
 * *n to their number. That number is exact even if the request had to be resent. */
enum bk_status bk_hub_cancel_delayed(struct bk_hub *h, struct bk_bytes topic,
    uint64_t first, uint64_t last, uint64_t *n);

#endif
