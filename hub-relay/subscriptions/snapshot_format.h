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
	/* The first item of a snapshot. Fields: the message id above which new
	 * topics start, and then three hints for preallocation. The hints are
	 * the numbers of topics, of subscriptions and of bytes in topic
	 * names. */
	ITEM_HEAD = 1,
	/* Gives a subscriber name a number (a slot), by which later
	 * subscriptions refer to it. Fields: the slot and the name. */
	ITEM_NAME,
	/* Gives encoded preferences a number (a slot), by which later
	 * subscriptions refer to them. Fields: the slot and the preferences.
	 * Slot 0 always means no preferences. */
	ITEM_PREFS,
	/* A topic. Fields: its number, its last message id, the newest finished
	 * index segment that lists one of its messages, and its name. */
	ITEM_TOPIC,
	/* Fields: the age, byte and count limits of the preceding topic's
	 * retention policy. */
	ITEM_KEEP,
	/*
	 * A subscription to the topic of the last ITEM_TOPIC. Its four fields
	 * are:
	 *
	 * - the number that an ITEM_NAME gave to the subscriber name
	 * - the topic's last message id minus the consume position
	 * - the number that an ITEM_PREFS gave to the preferences
	 * - twice the number of delivery attempts, plus 1 if the subscription
	 *   is open
	 */
	ITEM_SUB,
	/* A publisher's deduplication state. Fields: the topic number, the
	 * producer id and the encoded state (see producers.h). */
	ITEM_PRODUCER,
	ITEM_EXTRA, /* a part of the opaque data in snapshot.extra */
	/* The message ids that the preceding topic skipped because log entries
	 * were lost. Fields: the first and the last skipped id. */
	ITEM_SKIPPED,
};

#define NAME_SLOT_BITS 14
#define NAME_SLOTS (1 << NAME_SLOT_BITS)
/* Preferences are numbered from 1; slot 0 means no preferences. */
#define PREFS_SLOTS 1024

#endif
