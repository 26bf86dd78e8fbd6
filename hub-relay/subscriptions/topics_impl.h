/* topics_impl.h - the private state shared by the files topics*.c. */
#ifndef HUB_TOPICS_IMPL_H
#define HUB_TOPICS_IMPL_H

#include "hub-relay/core/table.h"
#include "hub-relay/subscriptions/jobs.h"
#include "hub-relay/subscriptions/topics.h"

#define PREFS_MAX 65536

struct prefs_kind {
	/* The encoded preferences, as the number of an interned string. In an
	 * unused element, this is instead the index of the next element on the
	 * free list, or 0. */
	uint32_t name;
	uint32_t uses;
};

struct far_position;
struct policy_entry;
struct skipped_ids;

/*
 * Topics are grouped into parts of PART_TOPICS consecutive numbers. Each part
 * has one array of names and one of subscriptions. When a topic's data grows,
 * it moves to the end of the array and leaves a hole. A full array is compacted
 * into a new one with 1/8 spare capacity. Adding a topic or subscription is
 * thus cheap on average, and never copies more than one part.
 */
#define PART_TOPICS 4096

struct topics_part {
	uint8_t *text; /* names, each a varint length and bytes */
	uint32_t text_len, text_cap, text_live;
	uint32_t subs_len, subs_cap, subs_live;
	struct sub *subs;
};

struct topics {
	struct intern_table *names;
	struct topic *items;
	uint32_t n, cap; /* used length and capacity of `items` */
	uint32_t count;
	uint32_t lowest; /* no topic number below this is free */
	uint64_t floor;
	struct topics_part *parts;
	uint32_t nparts;
	struct table table; /* topics by name */

	struct prefs_kind *kinds;
	uint32_t nkinds, free_kind;
	struct table kinds_table;
	struct job_table jobs;

	/* The next three fields are hash tables for data that few topics or
	 * subscriptions have. */
	/* Consume positions that do not fit into sub.consumed. */
	struct far_position *far;
	struct policy_entry *policies;
	struct skipped_ids *skipped;
};

static inline struct topics_part *
topics_part_of(const struct topics *t, uint32_t number)
{
	return (&t->parts[number / PART_TOPICS]);
}

/* Return the new capacity for an array that holds `live` elements and needs
 * space for `need` more. Return 0 if the capacity does not fit into 32 bits. */
uint32_t topics_next_capacity(uint32_t live, uint32_t need);

/* topics_put_text() stores a topic's name and sets *at to its offset.
 * topics_reserve_text() compacts the names in t->parts[part] and leaves space
 * for `need` more bytes. Both return 0, or -1 when out of memory.
 * topics_drop_text() counts the bytes of a removed name as unused. */
int topics_put_text(struct topics *t, uint32_t number, struct bk_bytes name,
    uint32_t *at);
int topics_reserve_text(struct topics *t, uint32_t part, uint32_t need);
void topics_drop_text(struct topics *t, uint32_t number, size_t len);

/* Compact the subscriptions in t->parts[part] and leave space for `need` more.
 * Return 0, or -1 when out of memory. */
int topics_reserve_subs(struct topics *t, uint32_t part, uint32_t need);
/* Remove all subscriptions of a topic. */
void topics_drop_subs(struct topics *t, uint32_t number);
void topics_free_prefs(struct topics *t);
void topics_init_prefs(struct topics *t, const uint8_t key[16]);

/* If a subscription's consume position was too large an offset for
 * sub.consumed, free the entry that holds it in the hash table t->far. */
void topics_drop_position(struct topics *t, uint32_t number, struct sub *s);
void topics_free_sparse(struct topics *t);
size_t topics_sparse_bytes(const struct topics *t);

#endif
