/*
 * hedwig_delay.h - the list of a topic's delayed messages, which is the result of
 * BK_HUB_REQ_DELAYED.
 *
 * A delayed message has no message id until it is due. Meanwhile it is known by a delay
 * id, which is unique in its shard.
 */
#ifndef BK_HEDWIG_DELAY_H
#define BK_HEDWIG_DELAY_H

#include "wire/hedwig/hedwig.h"

struct bk_hub_delayed {
	int64_t due_ms; /* Unix time */
	/* The hub could not read the message, of which only the id is then set. */
	bool is_unreadable;
	/* `id` is the delay id, and `time_ms` says when the hub accepted the message. */
	struct bk_hub_message message;
};

/* Append one message to a list. Return 0, or -1 when out of memory. */
int bk_hub_delayed_put(const struct bk_hub_delayed *d, struct bk_buf *list);
/* Decode the next message. Return false at the end of the list, or if it is malformed,
 * which fails the cursor. */
bool bk_hub_delayed_next(struct bk_cursor *list, struct bk_hub_delayed *d);

#endif
