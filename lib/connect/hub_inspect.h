/*
 * hub_inspect.h - blocking calls that examine a topic without changing it. The
 * programs use them to count what an option would discard.
 */
#ifndef BK_HUB_INSPECT_H
#define BK_HUB_INSPECT_H

#include "connect/hubs.h"

/* How long a program may read messages before it asks with an upper bound. */
#define BK_INSPECT_TIME (20 * BK_SECOND)

struct bk_hubs_position {
	/* The response, whose byte fields point into `frame`. */
	struct bk_hub_response at;
	struct bk_buf frame; /* The caller frees it, even after a failure. */
};

/* Get the position and preferences of a subscription, or BK_ENOENTRY. */
enum bk_status bk_hubs_subscription(struct bk_hubs *h, struct bk_bytes topic,
    struct bk_bytes subscriber, struct bk_hubs_position *p);
/* Get the position to which a seek would lead, or BK_ENOENTRY. */
enum bk_status bk_hubs_locate(struct bk_hubs *h, struct bk_bytes topic,
    enum bk_hub_seek seek, uint64_t seek_to, struct bk_hubs_position *p);

struct bk_hubs_scan {
	struct bk_bytes topic;
	/* The ids above `after`, up to and including `last`, remain to be read. */
	uint64_t after, last;
	int64_t deadline; /* in monotonic ns */
	/* Receives each message, and returns false to end the scan. */
	bool (*visit)(void *arg, const struct bk_hub_message *m);
	void *arg;
};

/* Read stored messages, advancing scan->after. Return BK_ETIMEOUT at the deadline. */
enum bk_status bk_hubs_scan(struct bk_hubs *h, struct bk_hubs_scan *scan);

#endif
