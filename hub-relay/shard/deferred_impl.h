/* deferred_impl.h - a deferred request, which deferred.c keeps for retry.c. */
#ifndef HUB_DEFERRED_IMPL_H
#define HUB_DEFERRED_IMPL_H

#include "hub-relay/shard/shard_impl.h"

#define RETRY_EVERY (20 * BK_MS)
#define TOO_MANY "too many requests are waiting for this shard; try again later"

struct deferred {
	LIST_ENTRY(deferred) link;
	struct shard *s;
	struct client *client;
	struct bk_buf frame; /* the encoded request */
	struct deferral deferral;
	bool for_first;
	/* The newest log record's sequence number (`ticket`) and the topic's
	 * last message id (`last`) when the search for the topic's oldest
	 * message began. If the search finds nothing although record `ticket`
	 * is stored, its result is `last` + 1. */
	uint64_t ticket, last;
	struct index_walk *walk;
	void *job; /* see defer_for_job() */
	void (*free_job)(void *job);
};

/* Keep a copy of a request. Return NULL if too many requests are deferred, or when
 * out of memory. */
struct deferred *deferred_new(struct shard *s, struct client *c,
    const struct bk_hub_request *r);
/* Tell the client to retry its request, and free `h`. */
void deferred_refuse(struct deferred *h, const char *why);
/* Schedule the next retry of all deferred requests. */
void deferred_retry_in(struct shard *s, int64_t delay);

#endif
