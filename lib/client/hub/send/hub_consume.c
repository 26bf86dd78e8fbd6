/* hub_consume.c - sends a subscriber's acknowledgements (CONSUME) to the hubs. */
#include "client/hub/hub_impl.h"

void
bk_hub_sub_schedule_consume(struct bk_hub_sub *s)
{
	s->consume_due = true;
	if ((s->flags & BK_SUB_LIVE) == 0) {
		bk_hub_route_acknowledged(s->route);
		s->ack_serial = s->route->acks.latest;
	}
	bk_hub_sub_defer(s);
}

void
bk_hub_sub_consume_now(struct bk_hub_sub *s)
{
	struct bk_hub_request *r = &s->hub->consume;

	/* Without a connection, do nothing now. The CONSUME is sent after the
	 * next successful SUBSCRIBE. */
	if (s->state != BK_SUB_ATTACHED && s->state != BK_SUB_SUSPENDED)
		return;
	r->topic = bk_hub_sub_topic(s);
	r->subscriber = bk_hub_sub_name(s);
	r->consumed = s->consumed;
	r->window = bk_hub_credit_window(s);
	if (bk_hub_request_encode(r, bk_hub_link_out(s->route->link)) == -1)
		bk_hub_sub_schedule_consume(s);
	else
		s->route->link->consumes++;
}

void
bk_hub_consume(struct bk_hub_sub *s, uint64_t id)
{
	/* Ignore an id that is already acknowledged. Also ignore an id above
	 * the last one received. Such an id dates from before the hubs' data
	 * was restored or erased, and may now belong to a new message. */
	if (id <= s->consumed || id > s->seen || s->state == BK_SUB_ENDED)
		return;
	s->consumed = id;
	bk_hub_unfinished_trim(s, id);
	bk_hub_sub_schedule_consume(s);
}
