/*
 * region_wire.h - the protocol between hubs of two regions; see bk-wire(7).
 *
 * The owner of a shard (the receiver) replicates from the owner of the same
 * shard in another region (the source). The receiver sends three kinds of
 * request:
 *
 * - FOLLOW identifies the receiver's region, its topic-to-shard mapping and how
 *   far it has stored the source's log. The response gives the position where
 *   the stream starts. Stream frames then use the same transaction id. They
 *   carry each topic's messages in log order, and the position up to which the
 *   stream is complete.
 * - INTEREST adds and removes topics that the receiver wants. These requests
 *   are numbered. The stream starts once the first list of topics is complete.
 *   Each later INTEREST includes a log position, and the source first sends the
 *   added topics' messages from after that position.
 * - CONFIRM reports that the receiver has stored everything up to a position.
 *
 * INTEREST and CONFIRM have no response. Every message is a struct region_msg,
 * carried in the relay field of a request or the result field of a response.
 * Decoded structs point into the input. The put functions append to a buffer.
 */
#ifndef HUB_REGION_WIRE_H
#define HUB_REGION_WIRE_H

#include "wire/hedwig/hedwig.h"

struct region_msg {
	/* Name of the sender's region. It is set in a FOLLOW request, in the
	 * response to FOLLOW, and in a request for the list of shard owners
	 * (BK_HUB_REQ_OWNERS). */
	struct bk_bytes region;
	/* The sending region's instance id: 32 hex digits that change when the
	 * region is restored from a backup. */
	struct bk_bytes instance;
	/* In a FOLLOW request: the key that hashes topics to shards. */
	struct bk_bytes key;
	uint32_t nshards;
	/* In a FOLLOW request: the epoch of the requester's shard, a number
	 * that grows whenever a hub acquires that shard. */
	uint64_t epoch;
	/* In a FOLLOW request: the instance id of the source region, as last
	 * seen by the requester. The id changes when that region is restored
	 * from a backup. */
	struct bk_bytes source;
	/* A position in the log that is being replicated. Ledger 0 means no
	 * position, or the start of the log. */
	uint32_t ledger, entry;
	/* `term` is the epoch of the shard that is being replicated, a number
	 * that grows whenever a hub acquires that shard. `owner` identifies the
	 * hub that owns it. Both are 0 if unknown. The response to a FOLLOW
	 * request reports the current values. The requester repeats them in its
	 * next FOLLOW request, so that the source can detect that it was
	 * restored from a backup. */
	uint64_t term, owner;
	/* In the response to FOLLOW: the responding hub's feature level. */
	uint32_t features;
	/* In a FOLLOW request and its response: the sender's restore id, or 0. */
	uint64_t restore_id;
	/* In an INTEREST request: its sequence number. In a stream frame: the
	 * number of the last INTEREST request that the frame's sender has
	 * applied. */
	uint64_t number;
	/* This flag has two meanings. In an INTEREST request, it says that the
	 * list of topics continues in the next request. In a response, it says
	 * that messages may be missing from the stream at this point. */
	bool more;
	/* In a stream frame: the batch of messages continues in the next frame. */
	bool is_partial;
	struct bk_bytes items; /* concatenated encoded items */
};
void region_msg_put(const struct region_msg *r, struct bk_buf *out);
enum bk_status region_msg_decode(struct bk_bytes bytes, struct region_msg *r);

struct region_item {
	struct bk_bytes topic;
	struct bk_bytes message; /* in a stream frame: an encoded Message */
	/* In an INTEREST request: the id of the newest message of this topic
	 * that the requester has received from the source region. The id is the
	 * one that the source region assigned. */
	uint64_t last;
	bool removed; /* in an INTEREST: stop sending this topic */
	/* In an INTEREST request: the item is a pattern instead of a topic.
	 * `topic` then holds the subscriber's glob, and `grant` the glob of the
	 * topics that the subscriber may read; see pattern.h. A pattern that is
	 * added twice must be removed twice. */
	bool is_pattern;
	struct bk_bytes grant;
};
/* Append or decode one item. region_item_next() returns false after the last
 * item, and also sets items->failed if the input is malformed. */
void region_item_put(const struct region_item *item, struct bk_buf *items);
bool region_item_next(struct bk_cursor *items, struct region_item *item);

#endif
