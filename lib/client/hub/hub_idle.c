/*
 * hub_idle.c - stores parked subscriptions, and resubscribes them in bulk.
 *
 * An application parks an idle subscription to save memory. Its struct
 * bk_hub_sub is then replaced by a packed record in its shard's route, with
 * only the topic, the mode and the last message id. All parked subscriptions of
 * a client share their other parameters. When a subscription gets a struct
 * bk_hub_sub again, its record stays unused until it is parked again or the
 * table is full.
 */
#include "client/hub/hub_impl.h"

#include "wire/hedwig/hedwig_consumer.h"
#include "wire/hedwig/hedwig_resume.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define SLOTS_MIN 64

enum record_state {
	RECORD_UNUSED,
	RECORD_ATTACHED,
	RECORD_LOST, /* detached; must subscribe again */
	/* resubscribing through the bulk SUBSCRIBE that is in flight */
	RECORD_REQUESTED,
};

struct __attribute__((packed)) record {
	uint64_t seen; /* id of the last message received */
	uint16_t topic_len;
	/* `state` is an enum record_state, and `mode` an enum bk_hub_mode. */
	unsigned state : 2, mode : 2;
	/* The id of the last acknowledged message, reduced to one bit: 1 means
	 * that it equals `seen`, and 0 that nothing has been acknowledged. A
	 * subscription with any other value cannot be parked. */
	unsigned consumed : 1;
	uint8_t topic[];
};

/* The functions below find and add the records that store idle (parked)
 * subscriptions in compact form. */

static struct record *
record_at(const struct bk_hub_idle_set *set, uint32_t offset)
{
	return ((struct record *)(set->records + offset));
}

static struct bk_bytes
record_topic(const struct record *p)
{
	return ((struct bk_bytes){p->topic, p->topic_len});
}

static uint32_t
next_offset(const struct bk_hub_idle_set *set, uint32_t offset)
{
	return (offset + (uint32_t)sizeof(struct record) +
	    record_at(set, offset)->topic_len);
}

/* Return the hash table slot that holds the topic or, if there is none, the
 * free slot where it belongs. The low bits of the hash are ignored, because
 * they select the shard and are the same for all topics in this table. */
static uint32_t *
slot_of(const struct bk_hub_idle_set *set, struct bk_bytes topic, uint64_t hash)
{
	uint32_t *slot;

	for (uint32_t i = (uint32_t)(hash >> 32);; i++) {
		slot = &set->slots[i & (set->nslots - 1)];
		if (*slot == 0 ||
		    bk_bytes_equal(record_topic(record_at(set, *slot - 1)),
			topic))
			return (slot);
	}
}

static void
drop_unused(struct bk_hub_idle_set *set)
{
	uint32_t len = 0;

	for (uint32_t at = 0, next; at < set->len; at = next) {
		next = next_offset(set, at);
		if (record_at(set, at)->state == RECORD_UNUSED)
			continue;
		memmove(set->records + len, set->records + at, next - at);
		len += next - at;
	}
	set->len = len;
	set->nrecords = set->count;
	set->first_parked = set->first_lost = 0;
}

/* Make space in the hash table, by dropping the unused records if there are
 * many, or else by doubling the table. Records cannot move while a bulk request
 * refers to them. Return 0, or -1 if out of memory. */
static int
rebuild_slots(const struct bk_hub *h, struct bk_hub_idle_set *set)
{
	bool drops = set->call == NULL && set->count < set->nrecords / 2;
	uint32_t n =
	    set->nslots == 0 ? SLOTS_MIN : set->nslots * (drops ? 1 : 2);
	uint32_t *slots = calloc(n, sizeof(*slots));
	struct bk_bytes topic;

	if (slots == NULL)
		return (-1);
	if (drops)
		drop_unused(set);
	free(set->slots);
	set->slots = slots;
	set->nslots = n;
	for (uint32_t at = 0; at < set->len; at = next_offset(set, at)) {
		topic = record_topic(record_at(set, at));
		*slot_of(set, topic, bk_hub_hash(h->region_key, topic)) =
		    at + 1;
	}
	return (0);
}

static int
reserve_bytes(struct bk_hub_idle_set *set, size_t need)
{
	uint64_t size = (uint64_t)set->len + set->len / 4 + need;
	uint8_t *records;

	if (need <= set->size - set->len)
		return (0);
	if (size >= UINT32_MAX ||
	    (records = realloc(set->records, (size_t)size)) == NULL)
		return (-1);
	set->records = records;
	set->size = (uint32_t)size;
	return (0);
}

/* Find or add the record that stores a parked (idle) subscription to `topic`.
 * Return NULL if out of memory. */
static struct record *
record_get(struct bk_hub_route *r, struct bk_bytes topic)
{
	struct bk_hub_idle_set *set = &r->idle;
	struct record *p;
	uint32_t *slot;

	if (set->nrecords >= set->nslots / 4 * 3 &&
	    rebuild_slots(r->hub, set) == -1)
		return (NULL);
	slot = slot_of(set, topic, bk_hub_hash(r->hub->region_key, topic));
	if (*slot != 0)
		return (record_at(set, *slot - 1));
	if (reserve_bytes(set, sizeof(*p) + topic.len) == -1)
		return (NULL);
	p = record_at(set, set->len);
	*p = (struct record){.topic_len = (uint16_t)topic.len};
	memcpy(p->topic, topic.data, topic.len);
	*slot = set->len + 1;
	set->len = next_offset(set, set->len);
	set->nrecords++;
	return (p);
}

/* Return the record of a parked subscription and set *r to its route. Return
 * NULL if there is no such subscription. */
static struct record *
record_find(struct bk_hub *h, struct bk_bytes topic, struct bk_bytes subscriber,
    struct bk_hub_route **r)
{
	struct record *p;
	uint64_t hash;
	uint32_t slot;

	if (h->idle.count == 0 || h->region != BK_REGION_NATIVE ||
	    !bk_bytes_equal(subscriber, h->idle.params.subscriber))
		return (NULL);
	*r = bk_hub_route_of(h, topic, &hash);
	if ((*r)->idle.count == 0 ||
	    (slot = *slot_of(&(*r)->idle, topic, hash)) == 0)
		return (NULL);
	p = record_at(&(*r)->idle, slot - 1);
	return (p->state != RECORD_UNUSED ? p : NULL);
}

/* The functions below convert an idle subscription to a compact record (park
 * it) and back to a struct bk_hub_sub (unpark it). */

/* Return whether a subscription can be replaced by a compact record (parked).
 * It must be attached to a hub-relay and have no pending work. The application
 * must have acknowledged either all of its messages or none. */
static bool
can_park(const struct bk_hub_sub *s)
{
	return (s->hub->region == BK_REGION_NATIVE && s->route != s->hub->any &&
	    s->state == BK_SUB_ATTACHED && !s->paused && !s->is_deferred &&
	    s->hub->consumer.reporting != s && s->buffered == NULL &&
	    s->reported <= s->seen &&
	    (s->consumed == s->seen || s->consumed == 0));
}

/* Return whether the parameters of `s`, apart from its topic, equal those of
 * the parked subscriptions. All parked subscriptions share one set of
 * parameters, taken from the first to be parked. */
static bool
shares_params(const struct bk_hub_sub *s, void *owner)
{
	struct bk_hub_idle *idle = &s->hub->idle;
	const struct bk_bytes tail = {s->content + s->topic_len,
	    (size_t)s->subscriber_len + s->prefs_len};
	const uint8_t *copy;

	if (idle->events == NULL) {
		if (bk_buf_put(&idle->content, tail.data, tail.len) == -1)
			return (false);
		copy = bk_buf_head(&idle->content);
		idle->params =
		    (struct bk_hub_sub_params){.subscriber = {copy,
						   s->subscriber_len},
			.flags = s->flags};
		/* Decoding cannot fail, because this client encoded the
		 * preferences. */
		(void)bk_hub_prefs_decode((struct bk_bytes){copy +
						  s->subscriber_len,
					      s->prefs_len},
		    &idle->params.prefs);
		idle->events = s->events;
		idle->owner = owner;
	}
	return (idle->events == s->events && idle->owner == owner &&
	    idle->params.flags == s->flags &&
	    idle->params.subscriber.len == s->subscriber_len &&
	    bk_bytes_equal(bk_buf_content(&idle->content), tail));
}

bool
bk_hub_sub_park(struct bk_hub_sub *s, void *owner)
{
	struct bk_hub_idle_set *set = &s->route->idle;
	struct record *p;

	if (!can_park(s) || !shares_params(s, owner) ||
	    (p = record_get(s->route, bk_hub_sub_topic(s))) == NULL)
		return (false);
	p->seen = s->seen;
	p->mode = s->mode & 3U;
	p->consumed = s->consumed != 0;
	p->state = RECORD_ATTACHED;
	set->first_parked = 0;
	set->count++;
	s->hub->idle.count++;
	/* Mark the subscription as ended first, so that freeing it sends no
	 * CLOSE request. */
	bk_hub_sub_set_state(s, BK_SUB_ENDED);
	bk_hub_sub_free(s);
	return (true);
}

/* Recreate the struct bk_hub_sub of the parked subscription in record `p`. If
 * the subscription is not attached, queue its SUBSCRIBE but do not send it yet.
 * Return NULL if out of memory. */
static struct bk_hub_sub *
unpark(struct bk_hub_route *r, struct record *p)
{
	struct bk_hub_idle *idle = &r->hub->idle;
	struct bk_hub_sub_params params = idle->params;
	bool attached = p->state == RECORD_ATTACHED;
	struct bk_hub_sub *s;
	void *arg;

	params.topic = record_topic(p);
	params.mode = (enum bk_hub_mode)p->mode;
	s = bk_hub_sub_create(r->hub, &params, idle->events, NULL);
	arg = idle->events->unparked(idle->owner, s, params.topic);
	if (s != NULL && arg != NULL) {
		s->arg = arg;
		s->requested = s->ready = true;
		s->keeps_jobs = attached && r->link->features >= BK_HUB_LEVEL_2;
		s->seen = p->seen;
		s->consumed = p->consumed ? p->seen : 0;
		bk_hub_sub_set_state(s,
		    attached ? BK_SUB_ATTACHED : BK_SUB_QUEUED);
	} else {
		bk_hub_sub_free(s);
		s = NULL;
	}
	p->state = RECORD_UNUSED;
	assert(r->idle.count > 0 && idle->count >= r->idle.count);
	assert(attached || r->idle.unattached > 0);
	r->idle.unattached -= !attached;
	r->idle.count--;
	idle->count--;
	return (s);
}

bool
bk_hub_idle_has(struct bk_hub *h, struct bk_bytes topic,
    struct bk_bytes subscriber)
{
	struct bk_hub_route *r;

	return (record_find(h, topic, subscriber, &r) != NULL);
}

struct bk_hub_sub *
bk_hub_idle_unpark(struct bk_hub *h, struct bk_bytes topic,
    struct bk_bytes subscriber)
{
	struct bk_hub_route *r;
	struct record *p = record_find(h, topic, subscriber, &r);

	return (p != NULL ? unpark(r, p) : NULL);
}

struct bk_hub_sub *
bk_hub_idle_unpark_first(struct bk_hub_route *r)
{
	struct bk_hub_idle_set *set = &r->idle;

	while (record_at(set, set->first_parked)->state == RECORD_UNUSED)
		set->first_parked = next_offset(set, set->first_parked);
	return (unpark(r, record_at(set, set->first_parked)));
}

bool
bk_hub_unpark_next(struct bk_hub *h)
{
	struct bk_hub_idle *idle = &h->idle;

	if (idle->count == 0)
		return (false);
	/* Pick the shards round-robin. The caller closes each subscription that
	 * it gets, and this order spreads those requests over all hubs. */
	do
		idle->shard = (idle->shard + 1) % h->nshards;
	while (h->shards[idle->shard]->idle.count == 0);
	(void)bk_hub_idle_unpark_first(h->shards[idle->shard]);
	return (true);
}

/* The functions below resubscribe the parked subscriptions after a reconnect,
 * many in one bulk request. The `content` buffer of such a request holds the
 * offsets of the records that it covers. */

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

/* Free a bulk SUBSCRIBE request. Its subscriptions that got no response are
 * marked to be requested again. */
static void
end_call(struct bk_hub_call *c)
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
		end_call(set->call);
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
	end_call(c);
	return (-1);
}

int
bk_hub_idle_send(struct bk_hub_route *r)
{
	if (bk_hub_link_has_features(r->link) &&
	    (r->hub->idle.params.flags & BK_SUB_LIVE) == 0)
		return (send_bulk(r));
	return (unpark(r, first_lost(&r->idle)) != NULL ? 0 : -1);
}

/* Apply the response to a bulk SUBSCRIBE. Mark the subscriptions that the hub
 * attached, and queue an individual SUBSCRIBE for each remaining one.
 * `attached` has one byte per requested subscription, which is 1 if the hub
 * attached it. After an error, `attached` is empty. */
static void
apply_result(const struct bk_hub_call *c, struct bk_bytes attached)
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
			(void)unpark(c->route, p);
		}
	}
}

void
bk_hub_idle_handle_response(struct bk_hub_call *c,
    const struct bk_hub_response *response)
{
	struct bk_hub_route *r = c->route;
	struct bk_hub_link *link = c->link;
	enum bk_status status;

	if (bk_hub_is_final(response, &status)) {
		bk_hub_route_progressed(r);
		apply_result(c, response->result);
		end_call(c);
		bk_hub_route_send(r);
	} else {
		end_call(c);
		if (response->code == BK_HUB_REDIRECT)
			bk_hub_redirected(r, link, response);
		else
			bk_hub_set_response_error(link, response);
		bk_hub_route_refused(r, NULL);
	}
	bk_hub_route_unthrottle(r->hub);
}
