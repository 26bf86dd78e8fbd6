/*
 * hub_resume.c - resubscribes the parked subscriptions after a reconnect, many in
 * one bulk request. The `content` buffer of such a request holds the offsets of the
 * records that it covers.
 */
#include "client/hub/hub_impl.h"

#include "client/hub/hub_idle_impl.h"
#include "wire/hedwig/hedwig_consumer.h"
#include "wire/hedwig/hedwig_resume.h"

#include <assert.h>

static size_t
call_count(const struct bk_hub_call *c)
{
	return (bk_buf_len(&c->content) / sizeof(uint32_t));
}

static struct record *
call_record(const struct bk_hub_call *c, size_t i)
{
	return (record_at(&c->route->idle,
	    bk_be32_get(bk_buf_head(&c->content) + i * sizeof(uint32_t))));
}

void
bk_hub_resume_end(struct bk_hub_call *c)
{
	struct bk_hub_route *r = c->route;

	assert(r->idle.call == c && r->hub->requested >= call_count(c));
	for (size_t i = 0; i < call_count(c); i++)
		if (call_record(c, i)->state == RECORD_REQUESTED) {
			call_record(c, i)->state = RECORD_LOST;
			r->idle.first_lost = 0;
		}
	r->hub->requested -= (unsigned)call_count(c);
	r->idle.call = NULL;
	bk_hub_call_free(r->hub, c);
}

void
bk_hub_idle_lost(struct bk_hub_route *r)
{
	struct bk_hub_idle_set *set = &r->idle;

	if (set->call != NULL)
		bk_hub_resume_end(set->call);
	if (set->unattached == set->count)
		return;
	bk_hub_route_start_timeout(r);
	for (uint32_t at = 0; at < set->len; at = next_offset(set, at))
		if (record_at(set, at)->state == RECORD_ATTACHED)
			record_at(set, at)->state = RECORD_LOST;
	set->unattached = set->count;
	set->first_lost = 0;
}

/* Return the first parked subscription that has yet to resubscribe (state
 * RECORD_LOST), or NULL. */
static struct record *
first_lost(struct bk_hub_idle_set *set)
{
	for (; set->first_lost < set->len;
	     set->first_lost = next_offset(set, set->first_lost))
		if (record_at(set, set->first_lost)->state == RECORD_LOST)
			return (record_at(set, set->first_lost));
	return (NULL);
}

/* Add parked subscriptions that must resubscribe to the bulk request `c` and to
 * the encoded `list`. Return 0, or -1 if out of memory. */
static int
fill_call(struct bk_hub_call *c, struct bk_buf *list)
{
	struct bk_hub_idle_set *set = &c->route->idle;
	uint8_t offset[sizeof(uint32_t)];
	struct record *p;

	bk_buf_consume(list, bk_buf_len(list));
	while (call_count(c) < BK_HUB_RESUME_MAX &&
	    (p = first_lost(set)) != NULL) {
		bk_be32_put(offset, set->first_lost);
		if (bk_hub_resume_put(list, record_topic(p), p->seen) == -1 ||
		    bk_buf_put(&c->content, offset, sizeof(offset)) == -1)
			return (-1);
		p->state = RECORD_REQUESTED;
		c->route->hub->requested++;
	}
	return (0);
}

static int
send_bulk(struct bk_hub_route *r)
{
	struct bk_hub *h = r->hub;
	struct bk_hub_call *c = bk_hub_call_alloc(h, BK_CALL_RESUME);
	struct bk_hub_request request = {.type = BK_HUB_REQ_RESUME,
	    .subscriber = h->idle.params.subscriber,
	    .mode = BK_HUB_ATTACH,
	    .prefs = h->idle.params.prefs,
	    .sub_flags = h->idle.params.flags | BK_SUB_RESUME,
	    .role = h->consumer.role & BK_ROLE_INDIVIDUAL,
	    .producer = h->id};

	if (c == NULL)
		return (-1);
	c->route = r;
	c->link = r->link;
	r->idle.call = c;
	if (fill_call(c, &h->scratch) == 0) {
		request.txn_id = c->txn;
		request.topic = record_topic(call_record(c, 0));
		request.resume = bk_buf_content(&h->scratch);
		if (bk_hub_request_encode(&request, bk_hub_link_out(r->link)) ==
		    0)
			return (0);
	}
	bk_hub_resume_end(c);
	return (-1);
}

int
bk_hub_idle_send(struct bk_hub_route *r)
{
	if (bk_hub_link_has_features(r->link) &&
	    (r->hub->idle.params.flags & BK_SUB_LIVE) == 0)
		return (send_bulk(r));
	return (bk_hub_idle_unpark(r, first_lost(&r->idle)) != NULL ? 0 : -1);
}

void
bk_hub_resume_apply(const struct bk_hub_call *c, struct bk_bytes attached)
{
	struct record *p;

	for (size_t i = 0; i < call_count(c); i++) {
		if ((p = call_record(c, i))->state != RECORD_REQUESTED)
			continue;
		if (i < attached.len && attached.data[i] == 1) {
			p->state = RECORD_ATTACHED;
			assert(c->route->idle.unattached > 0);
			c->route->idle.unattached--;
		} else {
			(void)bk_hub_idle_unpark(c->route, p);
		}
	}
}
