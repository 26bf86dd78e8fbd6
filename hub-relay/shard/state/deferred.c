/*
 * deferred.c - keeps requests that a shard cannot decide yet. retry.c serves them
 * again.
 *
 * A request is deferred for one of three reasons:
 *
 * - Another connection is using the subscription. That may be the client's own
 *   old connection, whose end the hub has not noticed yet, so the shard waits
 *   briefly before it refuses the request.
 * - The topic's oldest message id, or other data, must first be read from the
 *   log.
 * - The subscription is reserved for its previous subscriber, which lost its
 *   connection or its hub and has priority while it reconnects. All
 *   subscriptions of a shard that has just moved are reserved. At other times,
 *   a subscription is reserved only if a second client has requested it. A sole
 *   subscriber can therefore be restarted without delay.
 */
#include "hub-relay/shard/deferred_impl.h"
#include "hub-relay/shard/state/shard_state.h"

#include "base/xalloc.h"
#include "wire/hedwig/hedwig_consumer.h"

#include <assert.h>
#include <stdlib.h>

#define BUSY_TIMEOUT (500 * BK_MS)
#define DEFERRED_MAX 1000 /* maximum number of deferred requests per shard */
#define RESERVED_TIMEOUT (1 * BK_SECOND)

void
deferred_free(struct deferred *h)
{
	assert(h->s->ndeferred > 0);
	LIST_REMOVE(h, link);
	h->s->ndeferred--;
	index_walk_free(h->walk);
	if (h->job != NULL)
		h->free_job(h->job);
	client_unref(h->client);
	bk_buf_fini(&h->frame);
	free(h);
}

void
deferred_refuse(struct deferred *h, const char *why)
{
	client_respond_code(h->client, h->deferral.txn_id, BK_HUB_DOWN, why);
	deferred_free(h);
}

struct deferred *
deferred_new(struct shard *s, struct client *c, const struct bk_hub_request *r)
{
	struct deferred *h;

	if (s->ndeferred >= DEFERRED_MAX)
		return (NULL);
	h = xcalloc(1, sizeof(*h));
	if (bk_hub_request_encode(r, &h->frame) == -1) {
		free(h);
		return (NULL);
	}
	h->s = s;
	h->deferral.txn_id = r->txn_id;
	h->client = c;
	client_ref(c);
	LIST_INSERT_HEAD(&s->deferred, h, link);
	s->ndeferred++;
	return (h);
}

void
deferred_retry_in(struct shard *s, int64_t delay)
{
	s->hub->runtime->env->ops->timer_set(s->retry_timer, delay);
}

/* Schedule a retry of the request. Return false if it cannot be deferred. */
static bool
defer(struct shard *s, struct client *c, const struct bk_hub_request *r,
    const struct deferral *deferral)
{
	struct deferred *h = deferred_new(s, c, r);

	if (h == NULL)
		return (false);
	if (deferral != NULL)
		h->deferral = *deferral;
	else
		h->deferral.since = bk_now(s->hub->runtime->env);
	deferred_retry_in(s, RETRY_EVERY);
	return (true);
}

static int64_t
time_deferred(const struct shard *s, const struct deferral *deferral)
{
	return (deferral == NULL ?
		0 :
		bk_now(s->hub->runtime->env) - deferral->since);
}

void
defer_busy(struct shard *s, struct client *c, const struct bk_hub_request *r,
    const struct deferral *deferral)
{
	/* A standby is a client that waits to be notified when the subscription
	 * becomes free. Send its refusal at once, without waiting for pending
	 * log writes. Otherwise the notification that the subscription is free
	 * could overtake the refusal. */
	if ((r->role & BK_ROLE_STANDBY) != 0 && r->mode != BK_HUB_CREATE)
		client_respond(c,
		    &(struct bk_hub_response){.code = BK_HUB_BUSY,
			.txn_id = r->txn_id,
			.standby = BK_STANDBY_WAIT});
	else if (time_deferred(s, deferral) >= BUSY_TIMEOUT ||
	    !defer(s, c, r, deferral))
		respond_code(s, c, r->txn_id,
		    r->mode == BK_HUB_CREATE ? BK_HUB_SUBSCRIBED : BK_HUB_BUSY,
		    "the subscription is in use by another connection");
}

/* Return a subscription's key in the table s->reservations, which requires
 * unique, nonzero keys. The hash is invertible, so keys are unique. Subscriber
 * numbers are never 0, so neither is the key. */
static uint64_t
reservation_key(uint32_t topic, uint32_t subscriber)
{
	uint64_t key =
	    ((uint64_t)topic << 32 | subscriber) * UINT64_C(0x9e3779b97f4a7c15);

	return (key ^ key >> 32);
}

void
reserve_subscription(struct shard *s, uint32_t topic, uint32_t subscriber)
{
	uint64_t key = reservation_key(topic, subscriber);
	int64_t now = bk_now(s->hub->runtime->env);
	struct bk_hash_slot *slot;

	if (now >= s->reserved_until)
		bk_hash_table_fini(&s->reservations);
	s->reserved_until = now + RECONNECT_TIME;
	if ((slot = bk_hash_table_find(&s->reservations, key, NULL)) == NULL)
		slot = xnonnull(bk_hash_table_add(&s->reservations, key));
	slot->value = (uint64_t)s->reserved_until;
}

bool
is_reserved(const struct shard *s, uint32_t topic, uint32_t subscriber)
{
	const struct bk_hash_slot *slot = bk_hash_table_find(&s->reservations,
	    reservation_key(topic, subscriber), NULL);
	int64_t now = bk_now(s->hub->runtime->env);

	return (now < s->served_since + RECONNECT_TIME ||
	    now < s->hub->reconnects_until ||
	    (slot != NULL && now < (int64_t)slot->value));
}

/* Clients of this toolkit, recognized by a nonzero r->producer, print a warning
 * if a request gets no response for two seconds. A subscription can stay
 * reserved for its previous subscriber for longer than that. Such a client
 * therefore gets BK_HUB_BUSY after RESERVED_TIMEOUT, and then repeats its
 * request until the reservation has expired. */
void
defer_reserved(struct shard *s, struct client *c,
    const struct bk_hub_request *r, const struct deferral *deferral)
{
	if (r->producer != 0 && time_deferred(s, deferral) >= RESERVED_TIMEOUT)
		client_respond_code(c, r->txn_id, BK_HUB_BUSY,
		    "the subscription is in use by another connection");
	else if (!defer(s, c, r, deferral))
		client_respond_code(c, r->txn_id, BK_HUB_DOWN, TOO_MANY);
}

struct deferred *
defer_for_job(struct shard *s, struct client *c, const struct bk_hub_request *r,
    void (*free_job)(void *job), void *job)
{
	struct deferred *h = deferred_new(s, c, r);

	if (h == NULL) {
		client_respond_code(c, r->txn_id, BK_HUB_DOWN, TOO_MANY);
		free_job(job);
		return (NULL);
	}
	h->job = job;
	h->free_job = free_job;
	return (h);
}

void
deferred_wake(void *arg)
{
	struct shard *s = arg;

	if (s->ndeferred > 0)
		deferred_retry_in(s, 0);
}

void
deferred_fail(struct shard *s)
{
	struct deferred *h;

	while ((h = LIST_FIRST(&s->deferred)) != NULL)
		deferred_refuse(h, shard_end_text(s));
}

void
deferred_fini(struct shard *s)
{
	while (!LIST_EMPTY(&s->deferred))
		deferred_free(LIST_FIRST(&s->deferred));
	bk_hash_table_fini(&s->reservations);
}
