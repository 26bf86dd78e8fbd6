/*
 * hedwig_consumer.h - the protocol extensions for heartbeats, standbys and
 * shared subscriptions; see bk-wire(7).
 */
#ifndef BK_HEDWIG_CONSUMER_H
#define BK_HEDWIG_CONSUMER_H

#include "wire/hedwig.h"

/* A client that has sent BK_QUERY_HEARTBEAT on a connection repeats it at this
 * interval, in seconds. The `grant` of each heartbeat sets the connection's
 * credit: the most unacknowledged messages that the hub may assign to it, from
 * all shared subscriptions together. */
#define BK_HUB_HEARTBEAT_INTERVAL 2
/* A hub may close such a connection after this many seconds of silence. */
#define BK_HUB_SILENCE_MAX 20

/* Flags for bk_hub_request.role. */
enum {
	/* In a SUBSCRIBE: if the subscription is in use or does not exist, send
	 * BK_STANDBY_RETRY when that may have changed. */
	BK_ROLE_STANDBY = 1,
	/* In a SUBSCRIBE: share the subscription with other workers. In a
	 * CONSUME: the request has `outcomes` instead of a position. */
	BK_ROLE_WORKER = 2,
};

/* Values of bk_hub_response.standby. */
enum {
	/* With BK_HUB_BUSY: BK_STANDBY_RETRY will follow. */
	BK_STANDBY_WAIT = 1,
	/* In an event: repeat the SUBSCRIBE requests that were refused. */
	BK_STANDBY_RETRY = 2,
};

/* Append a worker's outcome for one message to bk_hub_request.outcomes. The
 * worker either acknowledges the message or returns it without an attempt to
 * process it. Return 0, or -1 when out of memory. */
static inline int
bk_hub_outcome_put(struct bk_buf *outcomes, uint64_t id, bool returned)
{
	return (bk_buf_put_varint(outcomes, id << 1 | returned));
}

/* Read the next outcome. Return false at the end, or if it is malformed. */
static inline bool
bk_hub_outcome_next(struct bk_cursor *outcomes, uint64_t *id, bool *returned)
{
	uint64_t v = bk_cursor_varint(outcomes);

	*id = v >> 1;
	*returned = (v & 1) != 0;
	return (*id != 0);
}

#endif
