/*
 * subscriber.h - keeps a durable subscriber attached to one topic, or to all present
 * and future topics of a pattern, however long the hubs are down.
 *
 * The hubs release a pattern only when its connections close, so a subscriber to a
 * pattern needs a hub client of its own. No callback may free the subscriber.
 */
#ifndef BK_SUBSCRIBER_H
#define BK_SUBSCRIBER_H

#include "client/hub/hub.h"

#include <bsd/sys/queue.h>

struct bk_subscriber;

/* Identifies a durable subscription. */
struct bk_sub_name {
	struct bk_bytes topic, subscriber;
	bool is_pattern; /* `topic` is a pattern. */
};

/* One topic. The owner's struct for a topic begins with this one. */
struct bk_sub_topic {
	void *owner; /* The `arg` of bk_subscriber_new(). */
	struct bk_hub_sub *sub;
	struct bk_bytes name; /* A NUL byte follows it. */
	/* For bk_hub_sub_close_at(). It is UINT64_MAX unless the owner sets it. */
	uint64_t seen;
	bool is_paused; /* The owner sets it while it refuses messages. */
	/* The other members are private. */
	struct bk_subscriber *subscriber;
	LIST_ENTRY(bk_sub_topic) link;
	bool is_awaited, is_open;
};

struct bk_subscriber_params {
	struct bk_sub_name name; /* The names are copied. */
	bool is_shared;          /* The hub client has BK_ROLE_WORKER. */
	bool force;
	uint32_t window; /* It replaces the stored one; 0 means no limit. */
	/* The size of the owner's struct, which is zeroed. */
	size_t topic_size;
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
 * `must_store` is true, remove the topics that are not attached now. done() gets
 * BK_OK or the first error, possibly before this function returns. */
void bk_subscriber_close(struct bk_subscriber *s, bool must_store,
    void (*done)(void *arg, enum bk_status status), void *arg);
/* Call removed() for each topic, and free `s`, which may be NULL. */
void bk_subscriber_free(struct bk_subscriber *s);

#endif
