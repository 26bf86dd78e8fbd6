/*
 * check.c - serves BK_HUB_REQ_CHECK, with which a publisher asks whether a topic
 * keeps its messages. A positive response sets `not_kept` if the topic lacks the
 * subscription that the request names. With BK_SUB_PREDICT, the response is instead the
 * refusal that a message would get.
 */
#include "hub-relay/shard/recovery/shard_recovery.h"
#include "hub-relay/shard/state/shard_state.h"
#include "hub-relay/shard/subscribers/shard_subscribers.h"
#include "hub-relay/shard/topics/shard_topics.h"

/* Return true if a message published to the topic would be kept. That requires a
 * subscription from this region with neither a filter nor a backlog limit (message
 * bound). A pattern's subscription counts only under the requested name, because its
 * subscriber may not expect the topic. For a client that is not permitted to
 * subscribe, a retention policy on the topic is also enough. */
static bool
is_retained(const struct shard *s, struct client *c,
    const struct bk_hub_request *r, uint32_t topic)
{
	uint32_t subscriber = intern_find(s->hub->names, r->subscriber);
	const struct topic *t = topics_at(s->topics, topic);
	const struct sub *subs = topics_subs(s->topics, topic);
	struct bk_hub_prefs p;

	for (uint32_t i = 0; i < t->nsubs; i++) {
		if (is_remote_subscriber(
			intern_text(s->hub->names, subs[i].name)) ||
		    (subs[i].name != subscriber &&
			match_covers(s, subs[i].name, r->topic)) ||
		    bk_hub_prefs_decode(topics_prefs(s->topics, &subs[i]),
			&p) != BK_OK)
			continue;
		if ((!p.has_bound || p.bound == 0) &&
		    (!p.has_filter || p.filter.len == 0))
			return (true);
	}
	return (t->has_policy && !client_may_subscribe(c, r->topic));
}

static void
predict(struct shard *s, struct client *c, const struct bk_hub_request *r)
{
	const enum bk_hub_refusal refusal =
	    refusal_predict(s, r->topic, r->prefs.is_encrypted);

	if (refusal == BK_REFUSAL_NONE)
		client_respond_code(c, r->txn_id, BK_HUB_OK, NULL);
	else
		refusal_respond(s, c, r->txn_id, refusal, (struct bk_bytes){0});
}

void
check_retained(struct shard *s, struct client *c,
    const struct bk_hub_request *r)
{
	uint32_t topic = topics_find(s->topics, r->topic);

	/* A check with a list of topics gets the response to a bulk SUBSCRIBE that
	 * has attached to none of them. */
	if (r->resume.len > 0) {
		resume_subscriptions(s, c, r);
		return;
	}
	if ((r->sub_flags & BK_SUB_PREDICT) != 0) {
		predict(s, c, r);
		return;
	}
	salvage_warn(s, c, r);
	if (topic != TOPIC_NONE && is_retained(s, c, r, topic))
		respond_when_stored(s, c,
		    &(struct bk_hub_response){.txn_id = r->txn_id,
			.not_kept = topics_sub_find(s->topics, topic,
					intern_find(s->hub->names,
					    r->subscriber)) == NULL});
	else
		respond_code(s, c, r->txn_id, BK_HUB_NOT_SUBSCRIBED,
		    "no such subscription");
}
