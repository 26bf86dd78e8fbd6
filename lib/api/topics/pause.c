/*
 * pause.c - keeps the messages of a paused subscription from the application.
 *
 * A pause only marks the inbox, because the application takes items without a lock. Its
 * next call removes the paused topics' messages, which the hub delivers again later.
 */
#include "api/topics/subscription_impl.h"

#include "client/hub/hub_consumer.h"

/* The functions below run on the connection's thread. */

void
bk_api_topic_steered(void *topic, enum bk_hub_steer action, struct bk_bytes ids)
{
	struct bk_subscription *s = ((struct bk_sub_topic *)topic)->owner;

	(void)ids;
	if (action == BK_STEER_PAUSE)
		s->inbox.is_current = false;
}

/* Give a message back to the hub if its topic is paused. Return true if it stays in the
 * inbox instead. */
static bool
keep_or_return(void *subscription, const struct bk_item *item)
{
	struct bk_subscription *s = subscription;
	struct bk_api_topic *t;

	if (s->subscriber == NULL)
		return (true);
	t = bk_hub_sub_arg(s->hubs->hub, bk_text_bytes(item->details->topic),
	    bk_subscriber_name(s->subscriber)->subscriber);
	if (t == NULL || !bk_hub_is_halted(t->base.sub))
		return (true);
	if (item->id <= t->queued) {
		t->queued = item->id - 1;
		t->returned_id = item->id;
		t->returned_tries = (uint32_t)item->details->tries;
		bk_receipts_forget(&s->receipts, &t->base, item->receipt);
		bk_api_window_forget(&s->window, &t->unacknowledged);
		bk_hub_redeliver(t->base.sub, t->queued);
	}
	return (false);
}

int
bk_api_subscription_revise(struct bk_api_call *call)
{
	bk_inbox_filter(call->arg, keep_or_return);
	return (BK_OK);
}

/* The functions below run on application threads. */

int
bk_batch_guard(struct bk_subscription *s, const volatile int **is_current)
{
	if (!bk_api_is_usable(s != NULL ? s->inbox.c : NULL))
		return (BK_INVALID);
	*is_current = (const volatile int *)&s->inbox.is_current;
	return (BK_OK);
}

int
bk_batch_shorten(struct bk_subscription *s, size_t count)
{
	const struct bk_item *last;

	if (!bk_api_is_usable(s != NULL ? s->inbox.c : NULL))
		return (BK_INVALID);
	if (count >= s->inbox.batch_count)
		return (BK_OK);
	last = bk_inbox_shorten(&s->inbox, count);
	s->received = last != NULL ? last->receipt : s->before_batch;
	return (BK_OK);
}
