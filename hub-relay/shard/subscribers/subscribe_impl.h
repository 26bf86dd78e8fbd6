/* subscribe_impl.h - a request about one subscription, and the steps of a SUBSCRIBE. */
#ifndef HUB_SUBSCRIBE_IMPL_H
#define HUB_SUBSCRIBE_IMPL_H

#include "hub-relay/shard/state/shard_state.h"
#include "hub-relay/shard/subscribers/shard_subscribers.h"
#include "hub-relay/shard/topics/shard_topics.h"

struct request {
	struct shard *s;
	struct client *c;
	const struct bk_hub_request *r;
	const struct deferral *deferral;
	uint32_t topic; /* TOPIC_NONE if the topic does not exist yet */
	/* Interned subscriber name, or 0 if the hub does not know the name. */
	uint32_t subscriber;
	/* The stored subscription, or NULL. Adding or removing any subscription
	 * invalidates the pointer. */
	struct sub *sub;
	bool is_transient, quiet, is_native, is_worker;
	uint64_t consumed; /* consume position at which delivery starts */
	/* The request seeks to a time, and some messages since that time may
	 * already have been deleted. The response tells the client so. */
	bool incomplete;
};

static inline void
refuse(const struct request *q, enum bk_hub_code code, const char *text)
{
	respond_code(q->s, q->c, q->r->txn_id, code, text);
}

/* Return true if a SUBSCRIBE only asks for a subscription's position. */
static inline bool
is_position_query(const struct bk_hub_request *r)
{
	const struct bk_hub_prefs *p = &r->prefs;

	return ((r->sub_flags & (BK_SUB_QUIET | BK_SUB_LIVE)) == BK_SUB_QUIET &&
	    r->mode == BK_HUB_ATTACH && r->seek == BK_SEEK_NONE &&
	    !p->has_options && !p->has_bound && !p->has_filter &&
	    !p->has_window && !p->has_per_topic && !p->sets_encrypted);
}

static inline struct request
lookup(struct shard *s, struct client *c, const struct bk_hub_request *r)
{
	struct request q = {
	    .s = s,
	    .c = c,
	    .r = r,
	    .topic = topics_find(s->topics, r->topic),
	    .subscriber = intern_find(s->hub->names, r->subscriber),
	    .is_transient = (r->sub_flags & BK_SUB_LIVE) != 0,
	    .quiet = (r->sub_flags & BK_SUB_QUIET) != 0,
	    .is_native = (r->sub_flags & BK_SUB_EXTENDED) != 0,
	    .is_worker = is_worker_request(r),
	};

	if (q.topic != TOPIC_NONE && q.subscriber != 0 && !q.is_transient)
		q.sub = topics_sub_find(s->topics, q.topic, q.subscriber);
	return (q);
}

static inline struct attachment *
current_attachment(const struct request *q)
{
	if (q->topic == TOPIC_NONE || q->subscriber == 0)
		return (NULL);
	return (deliver_find(q->s->deliver, q->topic, q->subscriber));
}

/* Return true if deleted messages may follow the position `consumed`. */
static inline bool
has_holes(const struct request *q, uint64_t consumed)
{
	return (watermark_has_holes(q->s, q->topic, consumed,
	    q->deferral != NULL ? q->deferral->first_ledger : 0));
}

static inline void
send_event(const struct request *q, struct client *c, enum bk_hub_code code,
    enum bk_hub_event event)
{
	respond_when_stored(q->s, c,
	    &(struct bk_hub_response){.code = code,
		.topic = q->r->topic,
		.subscriber = q->r->subscriber,
		.event = event});
}

/* subscribe_check.c */

/*
 * Check a SUBSCRIBE against the existing subscription. If the check fails, send
 * the error and return false.
 *
 * A request in CREATE mode normally fails if the subscription exists. However,
 * Apache's client repeats its CREATE after a lost connection. If the
 * subscription was never closed, the request therefore attaches to it. The
 * request still fails if this connection is already attached, or if the request
 * starts no delivery (BK_SUB_QUIET).
 */
bool subscribe_validate(const struct request *q);
/* Set q->consumed to the starting position. Return the search of the log that
 * must come first, if any. */
enum search_need subscribe_choose_position(struct request *q);
/* Make sure that no other attachment is attached to the subscription. Evict
 * such an attachment if the request has the force flag. Return false if the
 * request was deferred or refused. A BK_SUB_QUIET request starts no delivery,
 * so it leaves the other attachment alone unless it also seeks. */
bool subscribe_ensure_exclusive(const struct request *q);

/* subscribe_apply.c */

/* Return true if the request needs a log write. Attaching to an unchanged
 * subscription does not. */
bool subscribe_needs_write(const struct request *q);
/* Send the success response, with the effective consume position and the topic's
 * last id. `jobs` has the ids of the jobs that a worker keeps, and is freed. A
 * position query also gets the finished jobs, and the number of the subscriber's
 * patterns that cover the topic. A query for the oldest message gets the ids that may
 * have been deleted after it. Unless `now` is true, the response waits for the
 * log. */
void subscribe_respond(const struct request *q,
    const struct bk_hub_prefs *prefs, struct bk_buf *jobs, bool now);
/* Add a worker to the workers of the attachment `a`. The response must precede
 * the worker's first message. It is therefore sent at once if the attachment
 * has started, and otherwise the start waits for it. Return false when out of
 * memory. */
bool subscribe_join(struct request *q, struct attachment *a);
/* Carry out a SUBSCRIBE that has passed all checks. Return false when out of
 * memory. */
bool subscribe_apply(struct request *q);

#endif
