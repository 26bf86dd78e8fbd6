/* unsubscribe.c - serves UNSUBSCRIBE and CLOSESUBSCRIPTION. */
#include "hub-relay/shard/jobs/shard_jobs.h"
#include "hub-relay/shard/subscribers/subscribe_impl.h"
#include "hub-relay/sharing/sharing.h"

void
unsubscribe(struct shard *s, struct client *c, const struct bk_hub_request *r)
{
	struct request q = lookup(s, c, r);
	struct attachment *a = current_attachment(&q);

	if (q.sub == NULL) {
		refuse(&q, BK_HUB_NOT_SUBSCRIBED, "no such subscription");
		return;
	}
	if (match_covers(s, q.subscriber, r->topic)) {
		refuse(&q, BK_HUB_MALFORMED, BK_HUB_IN_PATTERN);
		return;
	}
	if (s->is_read_only) {
		client_respond_code(c, r->txn_id, BK_HUB_DOWN, NOT_WRITABLE);
		return;
	}
	if (a != NULL && !attachment_is_transient(a)) {
		if (attachment_is_native(a) && attachment_client(a) != c)
			send_event(&q, attachment_client(a),
			    BK_HUB_NOT_SUBSCRIBED, BK_HUB_NO_EVENT);
		deliver_detach(a);
	}
	(void)shard_put(s,
	    &(struct record){.type = REC_UNSUB,
		.topic = q.topic,
		.name = r->subscriber});
	topics_sub_remove(s->topics, q.topic, q.subscriber);
	s->subscriptions--;
	s->hub->counters.unsubscribed++;
	if (!shard_has_local_subscribers(s, q.topic))
		s->observer->interest_changed(s->observer_arg, q.topic, false);
	respond_code(s, c, r->txn_id, BK_HUB_OK, NULL);
}

/* Serve a CLOSESUBSCRIPTION. If another connection has taken over the
 * subscription, the request must not stop delivery to that connection. */
void
close_subscription(struct shard *s, struct client *c,
    const struct bk_hub_request *r)
{
	struct request q = lookup(s, c, r);
	struct attachment *a = current_attachment(&q);

	if ((r->sub_flags & BK_SUB_PAUSE) != 0) {
		if (a != NULL && attachment_client(a) == c)
			deliver_pause(a, true);
	} else if (a != NULL && attachment_client(a) != c &&
	    !worker_leave(c, a)) {
		position_flush(s, q.topic, q.subscriber);
	} else {
		if (q.sub != NULL)
			position_flush(s, q.topic, q.subscriber);
		if (a != NULL && (r->sub_flags & BK_SUB_UNSEEN) != 0)
			deliver_detach_unseen(a);
		else if (a != NULL)
			deliver_detach(a);
		if (!s->is_read_only && q.sub != NULL &&
		    (q.sub->flags & SUB_OPEN) != 0) {
			q.sub->flags &= (uint8_t)~SUB_OPEN;
			(void)shard_put(s,
			    &(struct record){.type = REC_OPEN,
				.topic = q.topic,
				.name = r->subscriber,
				.tries = q.sub->tries});
		}
	}
	if (s->is_read_only && q.sub != NULL && (q.sub->flags & SUB_DIRTY) != 0)
		client_respond_code(c, r->txn_id, BK_HUB_DOWN, NOT_WRITABLE);
	else
		respond_code(s, c, r->txn_id, BK_HUB_OK, NULL);
}
