/*
 * region_wire.h - what hubs of two regions say to each other (bk-wire(7)).
 *
 * The owner of a shard follows the owner of the same shard in another region:
 *
 *   FOLLOW     who asks, how its topics are spread, and up to where it has the
 *              other's log. The answer says where the stream begins. What comes
 *              then has the same txn id: messages in the order of the log, and
 *              up to which place of it all has been said.
 *   INTEREST   topics that are wanted, and that are not any more; numbered. The
 *              stream begins when the first is whole. Later ones say since which
 *              place: what was passed over from there on is sent first.
 *   CONFIRM    all up to a place is stored: neither is answered.
 *
 * All are a struct region_msg: in a request's relay, in a response's answer.
 */
#ifndef HUB_REGION_WIRE_H
#define HUB_REGION_WIRE_H

#include "wire/hedwig.h"

struct region_msg {
	struct bk_bytes region; /* OWNERS, FOLLOW and its answer: who says it */
	struct bk_bytes instance; /* and which of that name, 32 hex digits */
	struct bk_bytes key;      /* FOLLOW: as in struct bk_hub_owners */
	uint32_t nshards;
	uint64_t epoch;         /* FOLLOW: of the shard's owner who asks */
	struct bk_bytes source; /* FOLLOW: the instance whose log it has */
	/* A place in the log of who is followed; ledger 0: none. */
	uint32_t ledger, entry;
	/* FOLLOW and its answer: in whose term of the shard that was the log; 0: not
	 * known. */
	uint64_t term, owner;
	uint64_t number; /* INTEREST; the stream: the last one counted */
	/* INTEREST: goes on in the next one; the stream: entries were lost here. */
	bool more;
	struct bk_bytes items; /* encoded items, one behind the other */
};
int region_msg_put(const struct region_msg *r, struct bk_buf *out);
enum bk_status region_msg_decode(struct bk_bytes bytes, struct region_msg *r);

struct region_item {
	struct bk_bytes topic;
	struct bk_bytes message; /* the stream: an encoded Message */
	uint64_t last; /* INTEREST: id there of the last message stored here */
	bool gone;     /* INTEREST: not wanted any more */
};
/* Append one; 0, or -1 ENOMEM. next(): false at the end, items->failed tells
 * whether that is one. */
int region_item_put(const struct region_item *item, struct bk_buf *items);
bool region_item_next(struct bk_cursor *items, struct region_item *item);

/* The answer to BK_ASK_REGIONS: one behind the other. */
struct region_status {
	struct bk_bytes name;
	struct bk_bytes state; /* for people: "up", or what is wrong */
	uint32_t shards;       /* of this hub */
	uint32_t followed;     /* of those, shards that hear the region */
	uint64_t received;     /* its messages that were stored here */
	uint64_t repeated;     /* those that were here already */
	uint64_t sent;         /* messages sent there */
	int64_t lag_ms;        /* for how long it has not had all of ours */
	uint64_t lost; /* messages it was away for too long to get, at most */
};
int region_status_put(const struct region_status *s, struct bk_buf *out);
bool region_status_next(struct bk_cursor *all, struct region_status *s);

#endif
