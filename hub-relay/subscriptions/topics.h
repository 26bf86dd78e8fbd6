/*
 * topics.h - the topics of one shard and their subscriptions.
 *
 * The structures are compact, so that 10^6 topics with 10 subscriptions each
 * fit into about 240 MB. A topic is identified by its number, which is an array
 * index. The subscriptions of a topic are contiguous. Pointers to topics and
 * subscriptions are valid only until the next addition or removal.
 *
 * This module only stores data. It does no I/O, and the shard is responsible
 * for logging each change.
 */
#ifndef HUB_TOPICS_H
#define HUB_TOPICS_H

#include "base/id_set.h"
#include "hub-relay/core/intern.h"
#include "wire/hedwig/hedwig.h"

#include <stddef.h>
#include <stdint.h>

#define TOPIC_NONE UINT32_MAX
#define TOPICS_MAX (1 << 24) /* maximum topics per shard */

struct topic {
	uint64_t last; /* id of the last message appended to the log */
	uint64_t base; /* message id that each sub.consumed is relative to */
	union {
		uint32_t name; /* offset of the name in topics_part.text */
		/* For a removed topic (`used` is false): its number must not be
		 * reused until topics_age_holds() has been called this many
		 * more times. */
		uint32_t hold;
	};
	/* Index of the topic's first subscription in the array
	 * topics_part.subs, which several topics share. */
	uint32_t subs;
	uint32_t nsubs : 26;
	/* The topic may have a connected subscriber that is idle and whose
	 * attachment was freed; see sub.idle. */
	bool has_idle : 1;
	bool used : 1;
	bool has_policy : 1; /* has a retention policy */
	bool idle : 1;       /* unused for long enough to be removed */
	bool active : 1;     /* used since the last check for unused topics */
	/* A message was appended since this hub opened the shard. */
	bool written : 1;
	/* Number of the newest finished segment of the message index that lists
	 * a message of this topic, or 0 if there is none. */
	uint32_t segment;
	/* 1 plus the position of the topic's newest element in index.items, the
	 * in-memory part of the message index; 0 if the topic has no element
	 * there. */
	uint32_t recent;
	/* Number of the first attachment in the topic's list of connected
	 * subscribers, or 0 if the list is empty. */
	uint32_t attached;
};

struct sub {
	uint32_t name; /* interned subscriber name */
	/* Consume position minus topic.base; use topics_consumed(). */
	uint32_t consumed;
	/* A number that identifies the subscription's preferences, which are
	 * stored once per distinct value. topics_prefs() returns them. */
	uint16_t prefs;
	/* How many times delivery of the first unconsumed message was
	 * attempted; stops at 255. */
	uint8_t tries;
	uint8_t flags;
	/* To save memory, an idle connected subscriber has no attachment
	 * and joins a group in delivery/idle.c instead. This field is the
	 * number of that group, or 0. */
	uint32_t idle;
};
enum {
	/* A client attached and has not closed the subscription. */
	SUB_OPEN = 1,
	/* The consume position has changed since it was last appended to the
	 * shard's log. */
	SUB_DIRTY = 2,
};

struct job_table;
struct topics;

/* Return an empty set of topics. key is a random hash key, which prevents clients from
 * choosing names that collide. */
struct topics *topics_new(struct intern_table *names, const uint8_t key[16]);
void topics_free(struct topics *t);
struct intern_table *topics_names(const struct topics *t);
/* Return the subscriptions' job lists. Removing a subscription frees its list. */
struct job_table *topics_jobs(struct topics *t);

/* The sizes of the arrays in a set of topics. topics_used() returns the current
 * sizes. topics_reserve() preallocates the arrays of an empty set, to speed up
 * loading a snapshot. It returns 0, or -1 when out of memory. */
struct topics_capacity {
	uint32_t numbers; /* length of the array of topics */
	uint32_t subs;
	uint32_t text; /* total size of the topic names, in bytes */
};
struct topics_capacity topics_used(const struct topics *t);
int topics_reserve(struct topics *t, const struct topics_capacity *capacity);
size_t topics_count(const struct topics *t);
/* Return the lowest topic number in use that is at least `number`, or
 * TOPIC_NONE. */
uint32_t topics_next(const struct topics *t, uint32_t number);
bool topics_has(const struct topics *t, uint32_t number);
uint32_t topics_find(const struct topics *t, struct bk_bytes name);
/* Add a topic with the lowest free topic number. Its first message will have the id `last`
 * + 1. Return the topic number, or TOPIC_NONE if the table is full. */
uint32_t topics_add(struct topics *t, struct bk_bytes name, uint64_t last);
/* Like topics_add(), but with the number that a log record specifies. Return 0,
 * or -1 with errno set to ENOMEM, or to EINVAL if the number or name is in use
 * or the number is not below TOPICS_MAX. */
int topics_put(struct topics *t, uint32_t number, struct bk_bytes name,
    uint64_t last);
/* Remove a topic and its subscriptions, and raise topics_floor() to its last
 * id. */
void topics_forget(struct topics *t, uint32_t number);
/* topics_hold() stops topics_add() from reusing a removed topic's number until
 * topics_age_holds() has been called twice. The shard calls topics_age_holds()
 * before a snapshot. Calls made while an attachment still refers to the
 * number are not counted. */
void topics_hold(struct topics *t, uint32_t number);
void topics_age_holds(struct topics *t);
struct topic *topics_at(const struct topics *t, uint32_t number);
struct bk_bytes topics_name(const struct topics *t, uint32_t number);
/* The floor is the highest message id of any removed topic. The ids of a new
 * topic start above the floor, so that a recreated topic never reuses an id. */
uint64_t topics_floor(const struct topics *t);
void topics_raise_floor(struct topics *t, uint64_t id);

/* topics_subs() returns a topic's subscriptions, sorted by the number of the
 * interned subscriber name. topics_sub_find() looks a subscription up by that
 * number, and returns NULL if it does not exist. */
struct sub *topics_subs(const struct topics *t, uint32_t number);
struct sub *topics_sub_find(const struct topics *t, uint32_t number,
    uint32_t name);
/* Add a subscription, or update the position and preferences of an existing
 * one. prefs is an encoded SubscriptionPreferences; equal values are stored
 * once. Return NULL and change nothing if the topic has too many subscriptions,
 * or if the shard would have more than 65535 distinct preferences. */
struct sub *topics_sub_add(struct topics *t, uint32_t number,
    struct bk_bytes name, uint64_t consumed, struct bk_bytes prefs);
void topics_sub_remove(struct topics *t, uint32_t number, uint32_t name);
int topics_set_prefs(struct topics *t, struct sub *s, struct bk_bytes prefs);
struct bk_bytes topics_prefs(const struct topics *t, const struct sub *s);
/* Decode the preferences with the number `prefs`. They are valid until they change. */
struct bk_hub_prefs topics_decode_prefs(const struct topics *t, uint16_t prefs);
/* Advance *prefs, which is 0 at first, to the next preferences that are in use. Return
 * the number of their subscriptions and patterns, or 0 at the end. */
uint32_t topics_next_prefs(const struct topics *t, uint16_t *prefs);

/*
 * Functions for loading snapshots, which pass interned numbers instead of
 * strings. topics_prefs_intern() takes a reference and returns the value for
 * sub.prefs, or -1 at their limit. topics_sub_put() adds a new
 * subscription. It takes over one reference to `name` and one to `prefs`, even
 * if it fails.
 */
int32_t topics_prefs_intern(struct topics *t, struct bk_bytes prefs);
void topics_prefs_ref(struct topics *t, uint16_t prefs);
void topics_prefs_unref(struct topics *t, uint16_t prefs);
struct sub *topics_sub_put(struct topics *t, uint32_t number, uint32_t name,
    uint64_t consumed, uint16_t prefs);

uint64_t topics_consumed(const struct topics *t, uint32_t number,
    const struct sub *s);
/* Set a subscription's consume position, without changing its `tries` or `flags` field. */
void topics_set_consumed(struct topics *t, uint32_t number, struct sub *s,
    uint64_t id);

/* A topic's retention policy. A limit of 0 is unset; all zeros mean no
 * policy. */
struct retention_policy {
	int64_t age_ms, bytes, count;
};
struct retention_policy topics_policy(const struct topics *t, uint32_t number);
void topics_set_policy(struct topics *t, uint32_t number,
    const struct retention_policy *k);

/* The message ids that a topic skipped because lost log entries may have used
 * them. `first` is 0 if there are none. */
struct bk_id_range topics_skipped(const struct topics *t, uint32_t number);
/*
 * Record that a topic skipped a range of message ids because log entries were
 * lost.
 *
 * A topic has only one such range. A second call extends it, so the real
 * messages between the two losses count as skipped too. A limit on the number
 * of retained messages ignores skipped ids, so it may then keep too many
 * messages, but never too few.
 */
void topics_skip(struct topics *t, uint32_t number, struct bk_id_range range);
/* Call this when message `from` turns out to exist, although its id was skipped
 * because log entries were lost. The ids from `from` onwards then no longer
 * count as skipped. */
void topics_unskip(struct topics *t, uint32_t number, uint64_t from);
/* Count back `count` messages from the topic's end, and return the id of the
 * message reached. Ids that were skipped because of lost log entries do not
 * count. Return 0 if the topic has at most `count` messages. */
uint64_t topics_count_back(const struct topics *t, uint32_t number,
    uint64_t count);

/* Return the memory use in bytes, not counting interned strings. */
size_t topics_bytes(const struct topics *t);

#endif
