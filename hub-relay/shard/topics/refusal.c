/* refusal.c - decides whether a topic refuses the messages of a PUBLISH request. */
#include "hub-relay/shard/state/shard_state.h"
#include "hub-relay/shard/topics/shard_topics.h"

#include "hub-relay/core/remote.h"
#include "wire/hedwig/hedwig_consumer.h"
#include "wire/hedwig/hedwig_publish.h"

bool
refusal_is_kept(const struct shard *s, struct bk_bytes name, uint32_t topic)
{
	const struct topic *t =
	    topic != TOPIC_NONE ? topics_at(s->topics, topic) : NULL;
	const bool is_wanted = t != NULL &&
	    (t->nsubs > 0 || t->has_policy ||
		shard_has_local_subscribers(s, topic));

	return (is_wanted || shard_patterns_match(s, name) ||
	    remotes_any(s->hub->remotes));
}

/* Return true if a topic has subscriptions, and all accept only encrypted messages. The
 * subscription of an Apache region only forwards messages, so it does not count. */
static bool
expects_encryption(const struct shard *s, uint32_t topic)
{
	const struct sub *subs = topics_subs(s->topics, topic);
	bool expects = false;

	for (uint32_t i = 0; i < topics_at(s->topics, topic)->nsubs; i++) {
		if (is_remote_subscriber(
			intern_text(s->hub->names, subs[i].name)))
			continue;
		if (!topics_decode_prefs(s->topics, subs[i].prefs).is_encrypted)
			return (false);
		expects = true;
	}
	return (expects);
}

/* Return true if a message is neither encrypted nor a dead letter. A dead letter is exempt,
 * because its job could otherwise never leave its queue. */
static bool
is_plain(struct bk_bytes header)
{
	return (header.len == 0 ||
	    (!bk_hub_header_encrypted(header) &&
		bk_hub_header_moves(header) == 0));
}

static bool
has_plain_message(const struct bk_hub_request *r)
{
	struct bk_hub_message m = r->message;
	struct bk_bytes rest = r->more;

	for (uint32_t i = 0; i < r->nmore && !is_plain(m.header); i++)
		bk_hub_item_take(&rest, &m);
	return (is_plain(m.header));
}

static enum bk_hub_refusal
decide(const struct shard *s, struct bk_bytes name, uint32_t topic,
    bool must_keep, bool has_plain)
{
	if (must_keep && !refusal_is_kept(s, name, topic))
		return (BK_REFUSAL_NOT_KEPT);
	if (topic != TOPIC_NONE && has_plain && expects_encryption(s, topic))
		return (BK_REFUSAL_UNENCRYPTED);
	return (BK_REFUSAL_NONE);
}

enum bk_hub_refusal
refusal_of(const struct shard *s, const struct bk_hub_request *r,
    uint32_t topic)
{
	return (decide(s, r->topic, topic,
	    (r->publish_flags & BK_PUB_MUST_KEEP) != 0, has_plain_message(r)));
}

enum bk_hub_refusal
refusal_predict(const struct shard *s, struct bk_bytes name, bool is_encrypted)
{
	return (
	    decide(s, name, topics_find(s->topics, name), true, !is_encrypted));
}

void
refusal_respond(struct shard *s, struct client *c, uint64_t txn_id,
    enum bk_hub_refusal refusal, struct bk_bytes stored_ids)
{
	const bool is_forbidden = refusal == BK_REFUSAL_UNENCRYPTED;

	if (refusal == BK_REFUSAL_NOT_KEPT && transients_are_awaited(s)) {
		s->transients.delayed_at = bk_now(s->hub->runtime->env);
		respond_code(s, c, txn_id, BK_HUB_DOWN,
		    "the hub is waiting for the topic's subscribers to reconnect");
		return;
	}
	respond_when_stored(s, c,
	    &(struct bk_hub_response){.code = BK_HUB_MALFORMED,
		.txn_id = txn_id,
		.text = bk_text_bytes(
		    bk_status_text(is_forbidden ? BK_EUNSEALED : BK_ENOTKEPT)),
		.refusal = refusal,
		.forbidden = is_forbidden,
		.ids = stored_ids});
}
