/* hub_idle_impl.h - the record of a parked subscription; see state/hub_idle.c. */
#ifndef BK_HUB_IDLE_IMPL_H
#define BK_HUB_IDLE_IMPL_H

#include "client/hub/hub_state_impl.h"

enum record_state {
	RECORD_UNUSED,
	RECORD_ATTACHED,
	RECORD_LOST, /* detached; must subscribe again */
	/* resubscribing through the bulk SUBSCRIBE that is in flight */
	RECORD_REQUESTED,
};

struct __attribute__((packed)) record {
	uint64_t seen; /* id of the last message received */
	uint16_t topic_len;
	/* `state` is an enum record_state, and `mode` an enum bk_hub_mode. */
	unsigned state : 2, mode : 2;
	/* The id of the last acknowledged message, reduced to one bit: 1 means
	 * that it equals `seen`, and 0 that nothing has been acknowledged. A
	 * subscription with any other value cannot be parked. */
	unsigned consumed : 1;
	unsigned lacks_mark : 1; /* as in struct bk_hub_sub */
	uint8_t topic[];
};

static inline struct record *
record_at(const struct bk_hub_idle_set *set, uint32_t offset)
{
	return ((struct record *)(set->records + offset));
}

static inline struct bk_bytes
record_topic(const struct record *p)
{
	return ((struct bk_bytes){p->topic, p->topic_len});
}

static inline uint32_t
next_offset(const struct bk_hub_idle_set *set, uint32_t offset)
{
	return (offset + (uint32_t)sizeof(struct record) +
	    record_at(set, offset)->topic_len);
}

/* Recreate the struct bk_hub_sub of the parked subscription in record `p`. If
 * the subscription is not attached, queue its SUBSCRIBE but do not send it yet.
 * Return NULL if out of memory. */
struct bk_hub_sub *bk_hub_idle_unpark(struct bk_hub_route *r, struct record *p);

#endif
