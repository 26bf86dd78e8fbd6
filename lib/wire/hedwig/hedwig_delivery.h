/*
 * hedwig_delivery.h - extensions of the hub protocol: deliveries of batches and
 * runs, and flow control by credit. See bk-wire(7).
 *
 * A batch is one frame with several messages for one subscription. Credit is
 * the number of bytes that a client allows the hub to deliver on a connection,
 * over all of its subscriptions. A hub sends batches only to a client that has
 * granted credit.
 */
#ifndef BK_HEDWIG_DELIVERY_H
#define BK_HEDWIG_DELIVERY_H

#include "wire/hedwig/hedwig.h"

/* The most bytes of encoded messages in a batch. */
#define BK_HUB_DELIVERY_BYTES ((size_t)64 << 10)

/*
 * Return the flow-control credit, in bytes, that a delivery frame with
 * `payload` bytes uses up. Each frame is charged 512 extra bytes, because the
 * client may have to allocate the state of a subscription to handle it.
 */
static inline size_t
bk_hub_delivery_cost(size_t payload)
{
	return (payload + 512);
}

/* Return the further credit that the `n` bodies in a frame's `run` field use up. It
 * estimates the other fields, which a paused client buffers with each body. */
static inline size_t
bk_hub_run_cost(size_t n)
{
	return (32 * n);
}

/*
 * Append a frame that delivers the `n` encoded Messages in `messages`. A single
 * message gets an ordinary Hedwig frame. `delivery` is 1 if the first message
 * is being delivered for the first time, 2 for the second time, and so on, or 0
 * to omit that count. Return 0, or -1 with errno ENOMEM or EMSGSIZE.
 */
int bk_hub_deliveries_put(const struct bk_bytes *messages, size_t n,
    struct bk_bytes topic, struct bk_bytes subscriber, uint32_t delivery,
    struct bk_buf *out);

/* Like bk_hub_message_decode(), but faster for a Message that a hub has stored.
 * The buffer that holds it ends at `limit`. Return false if it is malformed. */
bool bk_hub_stored_decode(struct bk_bytes encoded, const uint8_t *limit,
    struct bk_hub_message *m);

/* Return the encoded size of a Message that a hub has delivered. */
size_t bk_hub_message_size(const struct bk_hub_message *m);

/* Decode the next message of a batch into `m`, and set *encoded to its bytes.
 * Return false if the batch is malformed. */
bool bk_hub_deliveries_next(struct bk_cursor *batch, struct bk_bytes *encoded,
    struct bk_hub_message *m);

/*
 * A run is a sequence of at most BK_HUB_RUN_MAX consecutive messages that differ
 * only in their bodies and ids. It is either part of a batch, or a frame of its own.
 */
#define BK_HUB_RUN_MAX 128
struct bk_hub_run {
	uint64_t first; /* id of the first message */
	size_t n;
	/* size of the encoded fields that follow the body in each message */
	size_t trailer;
	struct bk_bytes bodies[BK_HUB_RUN_MAX];
};

/*
 * Decode consecutive messages at the start of `batch` that differ only in their
 * bodies and ids (a run). This is several times as fast as calling
 * bk_hub_deliveries_next() for each message. Only messages without a header and
 * without ids from other regions qualify. run->n is 0 if the first message does
 * not qualify or is malformed. The function may stop early, even though the
 * next message would qualify.
 */
void bk_hub_run_peek(struct bk_cursor batch, struct bk_hub_run *run);
/*
 * Advance `batch` past the first `n` messages of `run`, which bk_hub_run_peek()
 * decoded from it.
 */
void bk_hub_run_skip(struct bk_cursor *batch, const struct bk_hub_run *run,
    size_t n);

/*
 * Packed bodies are their count in one byte, their lengths as varints, and then
 * the bodies. Write `n` bodies in that form at `p`, and return the end. `n` must be
 * from 1 to BK_HUB_RUN_MAX - 1.
 */
uint8_t *bk_hub_bodies_pack(const struct bk_bytes *bodies, size_t n,
    uint8_t *p);
/* Take at most `max` packed bodies from `c`, and return their count. Return 0 and
 * leave `c` unchanged if they are malformed. */
size_t bk_hub_bodies_take(struct bk_cursor *c, struct bk_bytes *bodies,
    size_t max);

/*
 * Append a frame that delivers the message `first`, and after it `n` messages that
 * have the given bodies and the next ids. The client must have a feature level unless
 * `n` is 0. The other arguments and the result are those of bk_hub_deliveries_put().
 */
int bk_hub_run_put(const struct bk_hub_message *first,
    const struct bk_bytes *bodies, size_t n, struct bk_bytes topic,
    struct bk_bytes subscriber, uint32_t delivery, struct bk_buf *out);

#endif
