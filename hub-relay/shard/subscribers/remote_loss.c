/*
 * remote_loss.c - tells subscribers that messages of a remote region were lost. A
 * subscription without a consumer gets a mark, which its next consumer clears.
 */
#include "hub-relay/shard/state/shard_state.h"
#include "hub-relay/shard/subscribers/shard_subscribers.h"

static bool
set_mark(struct shard *s, uint32_t topic, struct sub *sub, bool value)
{
	struct bk_hub_prefs prefs = topics_decode_prefs(s->topics, sub->prefs);

	prefs.has_remote_loss = value;
	return (prefs_store(s, topic, sub, &prefs));
}

void
shard_report_remote_loss(struct shard *s, const char *text)
{
	deliver_notice_all(s->deliver, text);
	for (uint32_t t = topics_next(s->topics, 0); t != TOPIC_NONE;
	     t = topics_next(s->topics, t + 1))
		for (uint32_t i = 0; i < topics_at(s->topics, t)->nsubs; i++) {
			struct sub *sub = &topics_subs(s->topics, t)[i];

			if (!deliver_is_connected(s->deliver, t, sub) &&
			    !set_mark(s, t, sub, true)) {
				shard_fail(s, BK_ENOMEM);
				return;
			}
		}
}

bool
remote_loss_notify(struct shard *s, struct client *c, uint32_t topic,
    struct sub *sub)
{
	if (!topics_decode_prefs(s->topics, sub->prefs).has_remote_loss)
		return (true);
	respond_when_stored(s, c,
	    &(struct bk_hub_response){.code = BK_HUB_UNEXPECTED,
		.text = bk_text_bytes(
		    "a linked region lost or discarded messages before they were replicated; some messages published there may never arrive here"),
		.topic = topics_name(s->topics, topic),
		.subscriber = intern_text(s->hub->names, sub->name)});
	return (set_mark(s, topic, sub, false));
}
