/*
 * hub_sub.c - creates, finds and frees subscriptions, and tracks their state.
 *
 * A subscription is QUEUED until its SUBSCRIBE is sent, and REQUESTED until the
 * response arrives. Success makes it ATTACHED. It is queued again after a
 * refusal, a lost connection or a change of owner. If another connection is
 * using it, it is BUSY for a short delay and then queued again.
 */
#include "client/hub/hub_impl.h"

#include "base/log/log.h"
#include "client/hub/hub_consumer.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* The functions below find a subscription by topic and subscriber name. */

bool
bk_hub_names_fit(struct bk_bytes topic, struct bk_bytes subscriber)
{
	return (topic.len > 0 && topic.len <= BK_TOPIC_MAX &&
	    subscriber.len > 0 && subscriber.len <= BK_SUBSCRIBER_MAX);
}

static uint64_t
hash_of(const struct bk_hub *h, struct bk_bytes topic,
    struct bk_bytes subscriber)
{
	uint8_t both[BK_TOPIC_MAX + 1 + BK_SUBSCRIBER_MAX];

	memcpy(both, topic.data, topic.len);
	both[topic.len] = (uint8_t)subscriber.len;
	memcpy(both + topic.len + 1, subscriber.data, subscriber.len);
	return (bk_hash_keyed(h->key,
	    (struct bk_bytes){both, topic.len + 1 + subscriber.len}));
}

static struct bk_hash_slot *
slot_of(const struct bk_hub *h, struct bk_bytes topic,
    struct bk_bytes subscriber, uint64_t hash)
{
	struct bk_hash_slot *slot = NULL;
	const struct bk_hub_sub *s;

	while ((slot = bk_hash_table_find(&h->subs, hash, slot)) != NULL) {
		s = slot->item;
		if (bk_bytes_equal(bk_hub_sub_topic(s), topic) &&
		    bk_bytes_equal(bk_hub_sub_name(s), subscriber))
			break;
	}
	return (slot);
}

struct bk_hub_sub *
bk_hub_sub_lookup(const struct bk_hub *h, struct bk_bytes topic,
    struct bk_bytes subscriber)
{
	const struct bk_hash_slot *slot =
	    slot_of(h, topic, subscriber, hash_of(h, topic, subscriber));

	return (slot != NULL ? slot->item : NULL);
}

/* The functions below change a subscription's state. A QUEUED subscription is
 * in its route's `queued` list, an ENDED one is in no list, and all others are
 * in the route's `active` list. */

static void
unlist(struct bk_hub_sub *s)
{
	if (s->state == BK_SUB_ENDED)
		return;
	assert(s->state != BK_SUB_BUSY || s->hub->nbusy > 0);
	if (s->state == BK_SUB_BUSY)
		s->hub->nbusy--;
	TAILQ_REMOVE(s->state == BK_SUB_QUEUED ? &s->route->queued :
						 &s->route->active,
	    s, next);
	s->state = BK_SUB_ENDED;
}

/* Change a subscription's state. Entering BK_SUB_QUEUED normally starts the
 * request timeout. The timeout is not restarted when a SUBSCRIBE is retried, so
 * that repeated refusals eventually time out. */
void
bk_hub_sub_set_state(struct bk_hub_sub *s, enum bk_sub_state state)
{
	bool waits = s->state == BK_SUB_REQUESTED;

	assert(state != BK_SUB_REQUESTED || s->call != NULL);
	unlist(s);
	if (state == BK_SUB_QUEUED && !waits)
		bk_hub_route_start_timeout(s->route);
	s->state = (uint8_t)state;
	if (state == BK_SUB_BUSY)
		s->hub->nbusy++;
	if (state != BK_SUB_ENDED)
		TAILQ_INSERT_TAIL(state == BK_SUB_QUEUED ? &s->route->queued :
							   &s->route->active,
		    s, next);
}

void
bk_hub_sub_drop_call(struct bk_hub_sub *s)
{
	if (s->call == NULL || s->call->kind != BK_CALL_SUBSCRIBE)
		return;
	assert(s->call->sub == s && s->hub->requested > 0);
	bk_hub_call_free(s->hub, s->call);
	s->call = NULL;
	s->hub->requested--;
}

void
bk_hub_sub_requeue(struct bk_hub_sub *s)
{
	if ((s->state == BK_SUB_ATTACHED || s->state == BK_SUB_SUSPENDED) &&
	    s->events->detached != NULL)
		s->events->detached(s->arg);
	bk_hub_sub_drop_call(s);
	bk_hub_sub_set_state(s, BK_SUB_QUEUED);
}

void
bk_hub_sub_lost(struct bk_hub_sub *s)
{
	/* Drop the buffered messages of a durable subscription. Another
	 * consumer may attach and process them before this client
	 * reconnects. */
	if ((s->flags & BK_SUB_LIVE) == 0)
		bk_hub_sub_rewind(s);
	bk_hub_sub_requeue(s);
}

void
bk_hub_sub_move(struct bk_hub_sub *s, struct bk_hub_route *to)
{
	enum bk_sub_state state = s->state;

	unlist(s);
	s->route = to;
	bk_hub_sub_set_state(s, state);
}

void
bk_hub_sub_end(struct bk_hub_sub *s, enum bk_status status,
    const struct bk_hub_response *response)
{
	bool was_ready = s->ready;

	bk_hub_sub_drop_call(s);
	bk_hub_sub_set_state(s, BK_SUB_ENDED);
	bk_hub_sub_cancel_deferred(s);
	s->ready = true;
	if (was_ready)
		s->events->ended(s->arg, status);
	else
		s->events->ready(s->arg, status, response);
}

/* The functions below create and free a subscription. */

/* Allocate a subscription, its names and its encoded preferences in one
 * block. */
static struct bk_hub_sub *
sub_new(struct bk_hub *h, const struct bk_hub_sub_params *params)
{
	struct bk_buf *prefs = &h->scratch;
	struct bk_hub_sub *s;
	uint8_t *p;

	bk_buf_consume(prefs, bk_buf_len(prefs));
	if (bk_hub_prefs_put(&params->prefs, prefs) == -1)
		return (NULL);
	s = malloc(sizeof(*s) + params->topic.len + params->subscriber.len +
	    bk_buf_len(prefs));
	if (s == NULL)
		return (NULL);
	*s = (struct bk_hub_sub){
	    .hub = h,
	    .state = BK_SUB_ENDED,
	    .mode = (uint8_t)params->mode,
	    .force = params->force,
	    .seek = (uint8_t)params->seek,
	    .seek_to = params->seek_to,
	    .flags = (uint8_t)(params->flags | BK_SUB_EXTENDED),
	    .topic_len = (uint16_t)params->topic.len,
	    .subscriber_len = (uint8_t)params->subscriber.len,
	    .prefs_len = (uint32_t)bk_buf_len(prefs),
	};
	p = s->content;
	memcpy(p, params->topic.data, params->topic.len);
	p += params->topic.len;
	memcpy(p, params->subscriber.data, params->subscriber.len);
	p += params->subscriber.len;
	if (s->prefs_len > 0)
		memcpy(p, bk_buf_head(prefs), s->prefs_len);
	return (s);
}

struct bk_hub_sub *
bk_hub_sub_create(struct bk_hub *h, const struct bk_hub_sub_params *params,
    const struct bk_hub_sub_events *events, void *arg)
{
	struct bk_hub_sub *s = sub_new(h, params);
	struct bk_hash_slot *slot = NULL;
	uint64_t unused;

	if (s == NULL)
		return (NULL);
	s->events = events;
	s->arg = arg;
	s->route = bk_hub_route_of(h, params->topic, &unused);
	if (s->route != NULL)
		slot = bk_hash_table_add(&h->subs,
		    hash_of(h, params->topic, params->subscriber));
	if (slot == NULL) {
		free(s);
		return (NULL);
	}
	slot->item = s;
	return (s);
}

void
bk_hub_sub_destroy(struct bk_hub_sub *s)
{
	struct bk_bytes topic = bk_hub_sub_topic(s);
	struct bk_bytes name = bk_hub_sub_name(s);
	struct bk_hub *h = s->hub;

	bk_hub_sub_drop_call(s);
	if (s->call != NULL)
		s->call->other.cb = NULL;
	bk_hub_sub_set_state(s, BK_SUB_ENDED);
	bk_hub_sub_drop_buffered(s);
	bk_hub_unfinished_trim(s, INT64_MAX);
	bk_hub_sub_cancel_deferred(s);
	if (h->delivering == s)
		h->delivering = NULL;
	bk_hash_table_remove(&h->subs,
	    slot_of(h, topic, name, hash_of(h, topic, name)));
	free(s);
}

bool
bk_hub_is_halted(const struct bk_hub_sub *s)
{
	return (s != NULL && s->is_halted);
}

void
bk_hub_sub_set_halted(struct bk_hub_sub *s, bool is_halted)
{
	const struct bk_bytes topic = bk_hub_sub_topic(s),
			      name = bk_hub_sub_name(s);

	if (is_halted && !s->hub->has_logged_pause)
		bk_log(BK_LOG_WARNING,
		    "%.*s: %.*s: the subscription is paused; waiting until the pause ends or hub-sub --resume is run",
		    (int)topic.len, (const char *)topic.data, (int)name.len,
		    (const char *)name.data);
	s->hub->has_logged_pause = s->is_halted = is_halted;
}
