/*
 * hedwig_delivery.h - batched deliveries and delivery credit, which are
 * extensions; see bk-wire(7).
 *
 * A batch is one frame with several messages for one subscription. Credit
 * limits the bytes that a hub delivers on a connection, over all of its
 * subscriptions. A hub sends batches only to a client that has granted credit.
 */
#ifndef BK_HEDWIG_DELIVERY_H
#define BK_HEDWIG_DELIVERY_H

#include "wire/hedwig.h"

/* The most bytes of encoded messages in a batch. */
#define BK_HUB_DELIVERY_BYTES ((size_t)64 << 10)

/* Return the credit that a delivery frame with `payload` bytes uses. The fixed
 * part covers the state that a client keeps for a subscription in use. */
static inline size_t
bk_hub_delivery_cost(size_t payload)
{
	return (payload + 512);
}

/*
 * Append a frame that delivers the `n` encoded Messages in `messages`. A single
 * message gets an ordinary Hedwig frame. `delivery` is the delivery count of
 * the first message, or 0. Return 0, or -1 with errno ENOMEM or EMSGSIZE.
 */
int bk_hub_deliveries_put(const struct bk_bytes *messages, size_t n,
    struct bk_bytes topic, struct bk_bytes subscriber, uint32_t delivery,
    struct bk_buf *out);

/* Decode the next message of a batch into `m`, and set *encoded to its bytes.
 * Return false if the batch is malformed. */
bool bk_hub_deliveries_next(struct bk_cursor *batch, struct bk_bytes *encoded,
    struct bk_hub_message *m);

/* Consecutive messages of a batch that differ only in their bodies and ids. */
#define BK_HUB_RUN_MAX 128
struct bk_hub_run {
	uint64_t first; /* id of the first message */
	size_t n;
	size_t trailer; /* encoded bytes after each body */
	struct bk_bytes bodies[BK_HUB_RUN_MAX];
};

/*
 * Decode a run of messages at the start of `batch`, which is several times as
 * fast as bk_hub_deliveries_next(). The messages have no header and no vector
 * clock. The run is empty if the first message does not qualify or is
 * malformed, and it need not be as long as possible.
 */
void bk_hub_run_peek(struct bk_cursor batch, struct bk_hub_run *run);
/* Move `batch` past the first `n` messages of its run. */
void bk_hub_run_skip(struct bk_cursor *batch, const struct bk_hub_run *run,
    size_t n);

#endif
