/*
 * topics_impl.h - what the files of topics.h share.
 */
#ifndef HUB_TOPICS_IMPL_H
#define HUB_TOPICS_IMPL_H

#include "hub-relay/core/table.h"
#include "hub-relay/subscriptions/topics.h"

#define PREFS_MAX 65536

struct prefs_kind {
	uint32_t name; /* intern.h; of a free one: the next free one, or 0 */
	uint32_t uses;
};

struct far_position;
struct policy_entry;
struct skipped_ids;

/*
 * What PART_TOPICS topics with consecutive numbers have: an array of their names
 * and one of their subscriptions. What grows is appended anew and leaves a hole; a
 * full array is copied without its holes to one that has an eighth more. So there
 * are no sizes to fit, an add costs a few copies, and none takes long.
 */
#define PART_TOPICS 4096

struct topics_part {
	uint8_t *text; /* names: varint length, bytes */
	uint32_t text_len, text_cap, text_live;
	uint32_t subs_len, subs_cap, subs_live;
	struct sub *subs;
};

struct topics {
	struct intern_table *names;
	struct topic *items;
	uint32_t n, cap; /* numbers given so far, and room */
	uint32_t count;
	uint32_t lowest; /* none below it is free */
	uint64_t floor;
	struct topics_part *parts;
	uint32_t nparts;
	struct table table; /* topics by name */

	struct prefs_kind *kinds;
	uint32_t nkinds, free_kind;
	struct table kinds_table;

	/* Of few topics only. */
	struct far_position *far; /* out of reach of topic.base */
	struct policy_entry *has_policy;
	struct skipped_ids *skipped;
};

static inline struct topics_part *
topics_part_of(const struct topics *t, uint32_t number)
{
	return (&t->parts[number / PART_TOPICS]);
}

/* Room for an array of which live items are in use and need more are wanted; 0:
 * more than 32 bits can number. */
uint32_t topics_next_capacity(uint32_t live, uint32_t need);

/* Keep a name, and tell where; or have room in a part for so many bytes more; 0, or
 * -1. And let go of it, while it is there still. */
int topics_put_text(struct topics *t, uint32_t number, struct bk_bytes name,
    uint32_t *at);
int topics_reserve_text(struct topics *t, uint32_t part, uint32_t need);
void topics_drop_text(struct topics *t, uint32_t number, size_t len);

/* Room in a part for so many subscriptions more; 0, or -1. */
int topics_reserve_subs(struct topics *t, uint32_t part, uint32_t need);
/* Forget all subscriptions of a topic. */
void topics_drop_subs(struct topics *t, uint32_t number);
void topics_free_prefs(struct topics *t);
int topics_init_prefs(struct topics *t, const uint8_t key[16]);

/* Forget what a subscription has out of reach, and all of that at the end. */
void topics_drop_position(struct topics *t, uint32_t number, struct sub *s);
void topics_free_sparse(struct topics *t);
size_t topics_sparse_bytes(const struct topics *t);

#endif
