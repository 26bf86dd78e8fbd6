/*
 * hedwig_consumer.h - extensions of the hub protocol for subscribers:
 * heartbeats, waiting as a standby for a subscription that is in use, and
 * sharing a subscription among workers. See bk-wire(7).
 */
#ifndef BK_HEDWIG_CONSUMER_H
#define BK_HEDWIG_CONSUMER_H

#include "wire/hedwig/hedwig.h"

/*
 * A client that has sent BK_QUERY_HEARTBEAT on a connection repeats it at this
 * interval, in seconds. The `grant` field of each heartbeat limits how many
 * unacknowledged messages the hub may assign to the connection. The limit
 * applies to all of the connection's shared subscriptions together.
 */
#define BK_HUB_HEARTBEAT_INTERVAL 2
/*
 * If a client that sends heartbeats is silent for this many seconds, the hub
 * may close its connection.
 */
#define BK_HUB_SILENCE_MAX 20

/* Flags for bk_hub_request.role, which say whether a subscriber waits for a
 * subscription or shares it. */
enum {
	/*
	 * In a SUBSCRIBE: the client wants to wait if the subscription is in
	 * use or does not exist. The hub sends BK_STANDBY_RETRY when the
	 * subscription may have become available.
	 */
	BK_ROLE_STANDBY = 1,
	/* In a SUBSCRIBE: share the subscription with other clients (workers),
	 * which each get some of its messages. In a CONSUME: the request lists
	 * individual messages in `outcomes` instead of giving a consumed
	 * position. */
	BK_ROLE_WORKER = 2,
};

/* Values of bk_hub_response.standby, which the hub sends to a client that waits
 * for a subscription to become available. */
enum {
	/*
	 * In a BK_HUB_BUSY response: the hub will send BK_STANDBY_RETRY when
	 * the subscription may have become available.
	 */
	BK_STANDBY_WAIT = 1,
	/*
	 * In an unsolicited response: the client should repeat the SUBSCRIBE
	 * requests that the hub refused.
	 */
	BK_STANDBY_RETRY = 2,
};

/*
 * Append a worker's outcome for one message to bk_hub_request.outcomes. If
 * `returned` is false, the worker acknowledges the message. Otherwise it gives
 * the message back without having tried to process it. Return 0, or -1 when out
 * of memory.
 */
static inline int
bk_hub_outcome_put(struct bk_buf *outcomes, uint64_t id, bool returned)
{
	return (bk_buf_put_varint(outcomes, id << 1 | returned));
}

/* Decode the next item that bk_hub_outcome_put() wrote: a message id, and
 * whether that message was handed back instead of acknowledged. Return false at
 * the end of the list or at a malformed item. */
static inline bool
bk_hub_outcome_next(struct bk_cursor *outcomes, uint64_t *id, bool *returned)
{
	uint64_t v = bk_cursor_varint(outcomes);

	*id = v >> 1;
	*returned = (v & 1) != 0;
	return (*id != 0);
}

#endif
