/*
 * subscriber.h - keeps a subscriber attached to named topics, and to all present and
 * future topics of its patterns, however long the hubs are down.
 *
 * The hubs release a pattern only when its connections close, so a subscriber to a
 * pattern needs a hub client of its own. No callback may free the subscriber.
 */
#ifndef BK_SUBSCRIBER_H
#define BK_SUBSCRIBER_H

#include "client/hub/hub_match.h"

#include <bsd/sys/queue.h>

struct bk_subscriber;

/* Identifies a durable subscription. */
struct bk_sub_name {
	struct bk_bytes topic, subscriber;
	bool is_pattern; /* `topic` is a pattern. */
};

enum bk_sub_origin {
	BK_TOPIC_NAMED,
	BK_TOPIC_MATCHED,
	BK_TOPIC_CREATED, /* It matches, and is newer than the subscriber. */
};

/* One topic. The owner's struct for a topic begins with this one. */
struct bk_sub_topic {
	void *owner; /* The `arg` of bk_subscriber_new(). */
	struct bk_hub_sub *sub;
	struct bk_bytes name; /* A NUL byte follows it. */
	uint64_t seen;        /* The owner sets it for bk_hub_sub_close_at(). */
	bool is_paused;       /* The owner sets it while it refuses messages. */
	/* The owner only reads the other members. */
	bool is_awaited, is_open;
	uint8_t origin; /* enum bk_sub_origin */
	struct bk_subscriber *subscriber;
	TAILQ_ENTRY(bk_sub_topic) link;
};

/*
 * By default, a subscriber attaches each topic at once, and fails with its first topic or
 * pattern that fails. An owner with a driver makes these decisions itself, and also adds
 * and removes the topics. Only the callbacks for the features in use are needed.
 */
struct bk_subscriber_driver {
	/* A topic has been allocated, possibly after it was parked. */
	void (*added)(struct bk_sub_topic *t);
	/* A topic was refused or, if it was open, has ended. `response` may be NULL. The
	 * status is BK_OK if the hubs have released the topic. */
	void (*ended)(struct bk_sub_topic *t, enum bk_status status,
	    bool was_open, const struct bk_hub_response *response);
	/* bk_subscriber_next_match() has more topics. */
	void (*matched)(void *arg);
	/* These two are as in bk_hub_match_events. */
	void (*pattern_ended)(void *arg, struct bk_bytes pattern,
	    enum bk_status status, const char *why);
	void (*pattern_waits)(void *arg, struct bk_bytes pattern,
	    enum bk_status status);
	/* A topic has been closed. At most `closing_max` topics close at a time. */
	void (*closed)(struct bk_sub_topic *t, enum bk_status status);
	size_t closing_max;
};

struct bk_subscriber_params {
	struct bk_sub_name name; /* The names are copied. */
	/* These topics replace name.topic, unless the list is empty; see hedwig_priority.h. */
	struct bk_bytes order;
	bool is_shared; /* The hub client has BK_ROLE_WORKER. */
	bool force;
	uint32_t window;    /* It replaces the stored one; 0 means no limit. */
	bool has_per_topic; /* These two are as in bk_hub_prefs. */
	uint32_t per_topic;
	bool is_encrypted; /* as in bk_hub_prefs */
	/* The size of the owner's struct, which is zeroed. */
	size_t topic_size;
	/* If this is not NULL, `name`, the preferences and ready() are unused. */
	const struct bk_subscriber_driver *driver;
};

struct bk_subscriber_events {
	/* All topics that existed at the start are attached. Messages may come
	 * earlier. */
	void (*ready)(void *arg);
	/* The subscriber has failed, before or after ready(). `why` may be NULL.
	 * Other topics may still deliver, and can be closed as usual. */
	void (*failed)(void *arg, enum bk_status status, const char *why);
	/* Return whether to attach to a topic of the pattern. May be NULL. */
	bool (*wants)(void *arg, struct bk_bytes topic);
	/* A topic is attached for the first time. */
	void (*attached)(struct bk_sub_topic *t,
	    const struct bk_hub_response *response);
	/* A topic is about to be freed, whether or not it was ever attached. */
	void (*removed)(struct bk_sub_topic *t);
	/* These get the topic as `arg`. ready(), ended() and unparked() are unused. */
	struct bk_hub_sub_events delivery;
};

/* Create the subscription if necessary, and attach to it. Return NULL with errno
 * as bk_hub_subscribe() does. */
struct bk_subscriber *bk_subscriber_new(struct bk_hub *h,
    const struct bk_subscriber_params *params,
    const struct bk_subscriber_events *events, void *arg);
const struct bk_sub_name *bk_subscriber_name(const struct bk_subscriber *s);
/* Stop all deliveries, and have the hubs store the acknowledgements. Unless
 * `must_store` is true, omit the topics that are not attached now. done() gets
 * BK_OK or the first error, possibly before this function returns. */
void bk_subscriber_close(struct bk_subscriber *s, bool must_store,
    void (*done)(void *arg, enum bk_status status), void *arg);
/* Call removed() for each topic, and free `s`, which may be NULL. */
void bk_subscriber_free(struct bk_subscriber *s);

/* Return true if `status` ends a topic without an error. The hubs remove a pattern's idle
 * topics, and announce them again when they are used. */
static inline bool
bk_sub_is_released(enum bk_status status, bool is_matched)
{
	return (status == BK_ENOENTRY && is_matched);
}

/* The functions below are for an owner with a driver. */

/* Before the first topic, add `size` bytes to each topic. Return their offset. */
size_t bk_subscriber_reserve(struct bk_subscriber *s, size_t size);
/* Search for the topics of `n` patterns, which must outlive `s`. Call this at most
 * once. Return 0, or -1 if out of memory. */
int bk_subscriber_match(struct bk_subscriber *s, const char *const *patterns,
    size_t n, struct bk_hub_match_params p);
/* Return true if all topics that the hubs have announced have been added. */
bool bk_subscriber_is_current(const struct bk_subscriber *s);
/* Add a topic without attaching it, and return the owner's struct. Return NULL if the
 * patterns have no further topic now, or after failed() has reported a lack of memory. */
void *bk_subscriber_add(struct bk_subscriber *s, struct bk_bytes name);
void *bk_subscriber_next_match(struct bk_subscriber *s);
/* Return the topic after `t`, or the first if `t` is NULL. Parked topics are omitted. */
void *bk_subscriber_next(const struct bk_subscriber *s, const void *t);
/* Replace t->sub with a new subscription. Return 0, or -1 as bk_hub_subscribe() fails. */
int bk_sub_topic_attach(struct bk_sub_topic *t, struct bk_hub_sub_params p);
/* Free t->sub, but keep the topic. */
void bk_sub_topic_detach(struct bk_sub_topic *t);
void bk_sub_topic_remove(struct bk_sub_topic *t);
/* If a topic is idle, remove it but stay subscribed; see bk_hub_sub_park(). */
void bk_sub_topic_park(struct bk_sub_topic *t);

#endif
