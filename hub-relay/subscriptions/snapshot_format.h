/*
 * snapshot_format.h - what the pieces of a snapshot hold (bk-disk(5)).
 *
 * A piece is a row of items, each a u8 kind and its fields, varints unless said
 * otherwise; bytes have their length before them. No item is cut. What an item is
 * about may stand in an earlier piece.
 *
 * A string that many subscriptions have is written when it is first needed, with
 * the number of a slot, and known by that as long as no other takes the slot.
 */
#ifndef HUB_SNAPSHOT_FORMAT_H
#define HUB_SNAPSHOT_FORMAT_H

enum snapshot_item {
	ITEM_HEAD =
	    1,      /* id above which new topics begin; how much will come, as a
	                  hint: topics, subscriptions, bytes of topics' names */
	ITEM_NAME,  /* slot, bytes: a subscriber's name */
	ITEM_PREFS, /* slot, bytes: preferences; slot 0 stands for none */
	ITEM_TOPIC, /* number; last id; newest finished stretch; bytes: name */
	ITEM_KEEP,  /* age, bytes, count: of the topic before */
	ITEM_SUB,   /* name's slot; last id less position; preferences' slot;
	               tries * 2, + 1 if open: of the topic before */
	ITEM_PRODUCER, /* topic, producer, bytes: producers.h */
	ITEM_EXTRA,    /* bytes: a part of what else the shard has */
	ITEM_SKIPPED,  /* first id, last id: skipped by the topic before */
};

#define NAME_SLOT_BITS 14
#define NAME_SLOTS (1 << NAME_SLOT_BITS)
#define PREFS_SLOTS 1024 /* slot 0 is not used */

#endif
