/*
 * topics.h - the topics of one shard and their subscriptions, as small as can
 * be: 10^6 topics with 10 subscriptions each are to fit into some 200 MB.
 *
 * A topic is known by its number, an index; subscriptions of a topic lie side
 * by side. Pointers are valid until the next add or remove. Pure data: what
 * the records of the log say is done by shard.c, and nothing here waits.
 */
#ifndef HUB_TOPICS_H
#define HUB_TOPICS_H

#include "hub-relay/core/intern.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define TOPIC_NONE UINT32_MAX
#define TOPICS_MAX (1 << 24) /* of a shard */

struct topic {
	uint64_t last; /* id of the last message put into the log */
	uint64_t base; /* positions of subscriptions count from here */
	uint32_t name; /* where in the shard's names */
	uint32_t subs; /* where its subscriptions lie */
	uint32_t nsubs : 28;
	bool used : 1;
	bool has_policy : 1; /* has a keep rule */
	bool idle : 1;       /* not used since the last snapshot */
	bool written : 1;    /* this owner of the shard has logged a message */
	uint32_t segment;  /* index.c: the newest finished stretch with messages
	                        of it; 0: none */
	uint32_t recent;   /* index.c: the newest message since; 0: none */
	uint32_t attached; /* deliver.c: its first connected subscriber; 0 */
};

struct sub {
	uint32_t name; /* intern.h */
	uint32_t
	    consumed;   /* offset to the topic's base, see topics_consumed() */
	uint16_t prefs; /* of few kinds: topics_prefs() */
	uint8_t tries; /* attaches that may have had the next message; or 255 */
	uint8_t flags;
};
enum {
	SUB_OPEN = 1, /* attached, and neither closed nor ended by its client */
	SUB_DIRTY = 2, /* its position has moved since it was logged */
};

struct topics;

/* key: 16 random bytes of the process, so that hostile names do no harm. */
struct topics *topics_new(struct intern_table *names, const uint8_t key[16]);
void topics_free(struct topics *t);
struct intern_table *topics_names(const struct topics *t);

/* What there is room for; to have that at once in a table that is empty makes adding
 * cheaper. reserve(): 0, or -1 when out of memory. */
struct topics_capacity {
	uint32_t numbers; /* of topics */
	uint32_t subs;
	uint32_t text; /* of names, bytes */
};
struct topics_capacity topics_used(const struct topics *t);
int topics_reserve(struct topics *t, const struct topics_capacity *capacity);
size_t topics_count(const struct topics *t);
/* The lowest number from this on that is in use, or TOPIC_NONE. */
uint32_t topics_next(const struct topics *t, uint32_t number);
bool topics_has(const struct topics *t, uint32_t number);
uint32_t topics_find(const struct topics *t, struct bk_bytes name);
/* A new topic; its number is the lowest that is free. last: where its ids go
 * on. TOPIC_NONE when out of memory. */
uint32_t topics_add(struct topics *t, struct bk_bytes name, uint64_t last);
/* The same with a number that a record gives. 0, or -1: ENOMEM; EINVAL: number or
 * name are in use, or the number is TOPICS_MAX or more. */
int topics_put(struct topics *t, uint32_t number, struct bk_bytes name,
    uint64_t last);
/* Gone with its subscriptions. Its last id counts for topics_floor(). */
void topics_forget(struct topics *t, uint32_t number);
struct topic *topics_at(const struct topics *t, uint32_t number);
struct bk_bytes topics_name(const struct topics *t, uint32_t number);
/* The highest last id of the topics that were forgotten: a new topic begins
 * above it, so that no id comes twice under one name. */
uint64_t topics_floor(const struct topics *t);
void topics_raise_floor(struct topics *t, uint64_t id);

/* Subscriptions, sorted by intern.h's number. topics_sub_find() goes by that; NULL if
 * there is none. */
struct sub *topics_subs(const struct topics *t, uint32_t number);
struct sub *topics_sub_find(const struct topics *t, uint32_t number,
    uint32_t name);
/* A new one, or one that is there with other position and preferences. prefs: an
 * encoded SubscriptionPreferences, kept once for all that have the same. NULL when
 * out of memory (or over 65535 kinds of preferences); then nothing has changed. */
struct sub *topics_sub_add(struct topics *t, uint32_t number,
    struct bk_bytes name, uint64_t consumed, struct bk_bytes prefs);
void topics_sub_remove(struct topics *t, uint32_t number, uint32_t name);
int topics_set_prefs(struct topics *t, struct sub *s, struct bk_bytes prefs);
struct bk_bytes topics_prefs(const struct topics *t, const struct sub *s);

/* The same for snapshots, which know strings by numbers. topics_prefs_intern() gives
 * what sub.prefs holds, one use more, or -1 when out of memory. topics_sub_put() is
 * topics_sub_add() of a new one by such a number and one of intern.h's; a use of both
 * goes over to it, also when it fails. */
int32_t topics_prefs_intern(struct topics *t, struct bk_bytes prefs);
void topics_prefs_ref(struct topics *t, uint16_t prefs);
void topics_prefs_unref(struct topics *t, uint16_t prefs);
struct sub *topics_sub_put(struct topics *t, uint32_t number, uint32_t name,
    uint64_t consumed, uint16_t prefs);

uint64_t topics_consumed(const struct topics *t, uint32_t number,
    const struct sub *s);
/* Move a position to any id; 0, or -1 when out of memory. Tries and flags are the
 * caller's. */
int topics_set_consumed(struct topics *t, uint32_t number, struct sub *s,
    uint64_t id);

/* Keep rules, of the few topics that have one; all 0: none. */
struct retention_policy {
	int64_t age_ms, bytes, count;
};
struct retention_policy topics_policy(const struct topics *t, uint32_t number);
int topics_set_policy(struct topics *t, uint32_t number,
    const struct retention_policy *k);

/* The ids that a topic skipped after a loss; first is 0 if there are none. */
struct id_range {
	uint64_t first, last;
};
struct id_range topics_skipped(const struct topics *t, uint32_t number);
/* Record skipped ids. A topic has one range, which a second loss extends, so counts
 * can only err towards keeping more. Returns 0, or -1 when out of memory. */
int topics_skip(struct topics *t, uint32_t number, struct id_range range);
/* Remove id from and all higher ones from the skipped range. */
void topics_unskip(struct topics *t, uint32_t number, uint64_t from);
/* Return the first of the topic's newest count ids that were not skipped, or 0 if
 * it has no more than count. */
uint64_t topics_count_back(const struct topics *t, uint32_t number,
    uint64_t count);

/* Bytes in use, for figures; intern.h's are not in it. */
size_t topics_bytes(const struct topics *t);

#endif
