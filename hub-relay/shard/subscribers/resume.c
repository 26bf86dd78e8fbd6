/*
 * resume.c - serves a bulk SUBSCRIBE, with which a reconnecting client attaches
 * to many idle subscriptions of one shard.
 *
 * Only the common case is handled here: the subscription was never closed, has
 * no connected subscriber and no unconsumed message, and the request does not
 * change it. Attaching to it needs neither an attachment nor a log record, so
 * the response does not wait for the log. The client sends an ordinary
 * SUBSCRIBE for every other topic.
 */
#include "hub-relay/shard/state/shard_state.h"
#include "hub-relay/shard/subscribers/shard_subscribers.h"

#include "wire/hedwig/hedwig_resume.h"

struct resume {
	struct shard *s;
	const struct bk_hub_request *r;
	struct attachment_params params;
	/* The preferences (a value of sub.prefs) that use_prefs() examined
	 * last, or -1. Consecutive subscriptions with the same preferences
	 * reuse `params` and `same_prefs`. */
	int32_t prefs;
	/* True if the request would leave the preferences identified by `prefs`
	 * unchanged. */
	bool same_prefs;
	/* The topic number to try first for the next name in the request: the
	 * previous topic's number plus 1. */
	uint32_t guess;
};

/* Look up a topic. Clients mostly list topics in the order in which they were
 * created, so trying the next topic number usually avoids the hash table. */
static uint32_t
find_topic(struct resume *q, struct bk_bytes name)
{
	const struct topics *t = q->s->topics;
	uint32_t topic = q->guess;

	if (!topics_has(t, topic) ||
	    !bk_bytes_equal(topics_name(t, topic), name))
		topic = topics_find(t, name);
	q->guess = topic + 1;
	return (topic);
}

/* Set the attachment settings in q->params from a subscription's stored
 * preferences. Return false if the request asks for different preferences. */
static bool
use_prefs(struct resume *q, const struct sub *sub)
{
	struct bk_hub_prefs merged, stored;
	struct bk_bytes old;

	if (q->prefs == sub->prefs)
		return (q->same_prefs);
	q->prefs = sub->prefs;
	old = topics_prefs(q->s->topics, sub);
	prefs_merge(q->s, old, &q->r->prefs, false, &merged);
	q->same_prefs = bk_bytes_equal(bk_buf_content(&q->s->scratch), old) &&
	    bk_hub_prefs_decode(old, &stored) == BK_OK &&
	    /* Only SUBSCRIBE reports a pause or a loss. */
	    stored.pause_ms == 0 && !stored.has_remote_loss;
	if (q->same_prefs)
		prefs_apply(&stored, &q->r->prefs, &q->params);
	return (q->same_prefs);
}

/* Attach to one subscription, whose subscriber has received the messages up to
 * `seen`. Return false if the client must send an ordinary SUBSCRIBE
 * instead. */
static bool
resume_topic(struct resume *q, struct bk_bytes name, uint64_t seen)
{
	struct shard *s = q->s;
	struct attachment_params *p = &q->params;
	struct sub *sub;
	uint64_t last;

	if (!client_may_subscribe(p->client, name) ||
	    (p->topic = find_topic(q, name)) == TOPIC_NONE)
		return (false);
	sub = topics_sub_find(s->topics, p->topic, p->subscriber);
	last = topics_at(s->topics, p->topic)->last;
	if (sub == NULL || (sub->flags & SUB_OPEN) == 0 || seen > last ||
	    topics_consumed(s->topics, p->topic, sub) != last ||
	    !use_prefs(q, sub) ||
	    deliver_is_connected(s->deliver, p->topic, sub) ||
	    deliver_attach_idle(s->deliver, p, sub) == -1)
		return (false);
	sub->tries = 1;
	return (true);
}

void
resume_subscriptions(struct shard *s, struct client *c,
    const struct bk_hub_request *r)
{
	struct resume q = {.s = s,
	    .r = r,
	    .prefs = -1,
	    .params = {.client = c,
		.client_id = (uint32_t)r->producer,
		.subscriber = intern_find(s->hub->names, r->subscriber),
		.is_native = true,
		.individual = (r->role & BK_ROLE_INDIVIDUAL) != 0}};
	bool eligible = q.params.subscriber != 0 &&
	    !is_remote_subscriber(r->subscriber) && !is_worker_request(r) &&
	    r->sub_flags == (BK_SUB_EXTENDED | BK_SUB_RESUME);
	uint8_t attached[BK_HUB_RESUME_MAX];
	struct bk_cursor list;
	struct bk_bytes name;
	uint64_t seen;
	size_t n = 0;

	bk_cursor_init(&list, r->resume.data, r->resume.len);
	while (n < sizeof(attached) && bk_hub_resume_next(&list, &name, &seen))
		attached[n++] = eligible && resume_topic(&q, name, seen);
	client_respond(c,
	    &(struct bk_hub_response){.txn_id = r->txn_id,
		.result = {attached, n}});
}
