/*
 * snapshot_format.h - the encoding of snapshot pieces; see bk-disk(5).
 *
 * A piece is a sequence of items. Each item is a u8 kind followed by its
 * fields, which are varints or length-prefixed bytes. An item never spans
 * pieces, but it may refer to an item in an earlier piece.
 *
 * A string that many subscriptions share is written once, with a slot number.
 * Later items refer to it by that number until another string takes the slot.
 */
#ifndef HUB_SNAPSHOT_FORMAT_H
#define HUB_SNAPSHOT_FORMAT_H

enum snapshot_item {
	/* Id floor for new topics; then size hints: topics, subscriptions,
	 * bytes of topic names. */
	ITEM_HEAD = 1,
	ITEM_NAME,  /* slot, subscriber name */
	ITEM_PREFS, /* slot (0 is reserved for none), encoded preferences */
	ITEM_TOPIC, /* number, last id, newest finished segment, name */
	/* Age, bytes and count of the preceding topic's retention policy. */
	ITEM_KEEP,
	/* Subscription to the preceding topic: name slot, last id minus consume
	 * position, preferences slot, tries * 2 plus 1 if open. */
	ITEM_SUB,
	ITEM_PRODUCER, /* topic, producer id, encoded state (see producers.h) */
	ITEM_EXTRA,    /* a part of the caller's extra data */
	ITEM_SKIPPED,  /* first and last id that the preceding topic skipped */
};

#define NAME_SLOT_BITS 14
#define NAME_SLOTS (1 << NAME_SLOT_BITS)
#define PREFS_SLOTS 1024 /* slot 0 is not used */

#endif
