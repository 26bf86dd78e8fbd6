/*
 * deferred.c - requests that cannot be decided yet, kept as they came and served
 * again:
 *   busy   another connection serves the subscription. Its end may be on its way
 *          (a client that closes and subscribes anew is often faster than that),
 *          so the refusal waits a little.
 *   first  the oldest message of the topic has to be looked up in the index.
 *   reserved  the consumer lost its connection or its hub and has priority while it
 *          reconnects. All subscriptions of a shard that has just moved are
 *          reserved. Otherwise only contested ones are, so that a consumer
 *          without a standby can be restarted without delay.
 */
#include "hub-relay/shard/shard_impl.h"

#include <stdlib.h>

#define BUSY_PATIENCE (500 * BK_MS)
#define RETRY_EVERY (20 * BK_MS)
#define HELD_MAX 1000                /* requests of a shard */
#define RESERVE_TIME (3 * BK_SECOND) /* twice a client's longest backoff */
#define RESERVED_HOLD (1 * BK_SECOND)

struct held {
	LIST_ENTRY(held) link;
	struct shard *s;
	struct client *client;
	struct bk_buf frame; /* the request */
	struct again again;
	bool for_first;
	uint32_t topic;
	uint64_t ticket, last; /* of the log and the topic when it came */
	struct index_walk *walk;
};

static void
held_free(struct held *h)
{
	LIST_REMOVE(h, link);
	h->s->nheld--;
	index_walk_free(h->walk);
	client_unref(h->client);
	bk_buf_fini(&h->frame);
	free(h);
}

static struct held *
hold(struct shard *s, struct client *c, const struct bk_hub_request *r)
{
	struct held *h;

	if (s->nheld >= HELD_MAX || (h = calloc(1, sizeof(*h))) == NULL)
		return (NULL);
	bk_buf_init(&h->frame);
	if (bk_hub_request_encode(r, &h->frame) == -1) {
		free(h);
		return (NULL);
	}
	h->s = s;
	h->again.txn_id = r->txn_id;
	h->client = c;
	client_ref(c);
	LIST_INSERT_HEAD(&s->held, h, link);
	s->nheld++;
	return (h);
}

/* Serve it now; it may be held anew. */
static void
serve(struct held *h)
{
	struct bk_hub_request r;

	if (client_out(h->client) != NULL &&
	    bk_hub_request_decode(bk_buf_head(&h->frame) + sizeof(uint32_t),
		bk_buf_len(&h->frame) - sizeof(uint32_t), &r) == BK_OK)
		shard_serve(h->s, h->client, &r, &h->again);
	held_free(h);
}

static void
retry_in(struct shard *s, int64_t delay)
{
	s->hub->session->env->ops->timer_set(s->hold_timer, delay);
}

/* Serve the request again shortly. Returns false if it cannot be held. */
static bool
defer(struct shard *s, struct client *c, const struct bk_hub_request *r,
    const struct again *again)
{
	struct held *h = hold(s, c, r);

	if (h == NULL)
		return (false);
	if (again != NULL)
		h->again = *again;
	else
		h->again.since = bk_now(s->hub->session->env);
	retry_in(s, RETRY_EVERY);
	return (true);
}

static int64_t
time_held(const struct shard *s, const struct again *again)
{
	return (
	    again == NULL ? 0 : bk_now(s->hub->session->env) - again->since);
}

void
hold_busy(struct shard *s, struct client *c, const struct bk_hub_request *r,
    const struct again *again)
{
	if (time_held(s, again) >= BUSY_PATIENCE || !defer(s, c, r, again))
		answer_code(s, c, r->txn_id,
		    r->mode == BK_HUB_CREATE ? BK_HUB_SUBSCRIBED : BK_HUB_BUSY,
		    "the subscription is in use by another connection");
}

/* Both steps are invertible, so keys are unique. No subscriber has number 0, so
 * no key is 0. */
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
	int64_t now = bk_now(s->hub->session->env);
	struct bk_hub_slot *slot;

	if (now >= s->reserved_until)
		bk_hub_table_fini(&s->reservations);
	s->reserved_until = now + RESERVE_TIME;
	if ((slot = bk_hub_table_find(&s->reservations, key, NULL)) != NULL ||
	    (slot = bk_hub_table_add(&s->reservations, key)) != NULL)
		slot->value = (uint64_t)s->reserved_until;
}

bool
is_reserved(const struct shard *s, uint32_t topic, uint32_t subscriber)
{
	const struct bk_hub_slot *slot = bk_hub_table_find(&s->reservations,
	    reservation_key(topic, subscriber), NULL);
	int64_t now = bk_now(s->hub->session->env);

	return (now < s->served_since + RESERVE_TIME ||
	    (slot != NULL && now < (int64_t)slot->value));
}

/* A client warns about a hub that is silent for two seconds. Clients that send an
 * id repeat a busy request for longer than a reservation lasts, so they get that
 * response meanwhile. */
void
hold_reserved(struct shard *s, struct client *c, const struct bk_hub_request *r,
    const struct again *again)
{
	if (r->producer != 0 && time_held(s, again) >= RESERVED_HOLD)
		client_answer(c, r->txn_id, BK_HUB_BUSY,
		    "the subscription is in use by another connection");
	else if (!defer(s, c, r, again))
		client_answer(c, r->txn_id, BK_HUB_DOWN,
		    "too many requests are waiting for this shard; try "
		    "again later");
}

static void
found(void *arg, enum bk_status status, const struct index_hit *hits, size_t n)
{
	struct held *h = arg;

	if (status == BK_OK && n > 0) {
		h->again.first = hits[0].first;
	} else if (status != BK_ENOENTRY) {
		client_answer(h->client, h->again.txn_id, BK_HUB_DOWN,
		    bk_status_text(status));
		held_free(h);
		return;
	} else if (log_stored(h->s->log) < h->ticket) {
		index_walk_free(h->walk);
		h->walk = NULL;
		retry_in(h->s, RETRY_EVERY);
		return;
	} else {
		h->again.first = h->last + 1;
	}
	h->again.has_first = true;
	serve(h);
}

static void
look(struct held *h)
{
	h->walk = index_walk_new(h->s->index, h->topic, 0);
	if (h->walk == NULL) {
		found(h, BK_ENOMEM, NULL, 0);
		return;
	}
	if (topics_has(h->s->topics, h->topic))
		index_walk_limit(h->walk,
		    wanted_oldest(h->s, h->topic,
			topics_floor(h->s->topics) + 1));
	index_walk_next(h->walk, found, h);
}

void
hold_for_first(struct shard *s, struct client *c,
    const struct bk_hub_request *r, uint32_t topic)
{
	struct held *h = hold(s, c, r);

	if (h == NULL) {
		client_answer(c, r->txn_id, BK_HUB_DOWN,
		    "too many requests are waiting for this shard; try "
		    "again later");
		return;
	}
	h->again.since = bk_now(s->hub->session->env);
	h->for_first = true;
	h->topic = topic;
	h->ticket = log_tickets(s->log);
	h->last = topics_at(s->topics, topic)->last;
	topics_at(s->topics, topic)->idle = false;
	look(h);
}

void
held_gone(void *arg)
{
	struct shard *s = arg;

	if (s->nheld > 0)
		retry_in(s, 0);
}

void
held_retry(void *arg)
{
	struct shard *s = arg;
	struct held *h, *next;
	struct held_list all;

	/* Those held again are put into the list anew. */
	LIST_INIT(&all);
	LIST_SWAP(&all, &s->held, held, link);
	for (h = LIST_FIRST(&all); h != NULL; h = next) {
		next = LIST_NEXT(h, link);
		if (!h->for_first) {
			serve(h);
			continue;
		}
		LIST_REMOVE(h, link);
		LIST_INSERT_HEAD(&s->held, h, link);
		if (h->walk == NULL)
			look(h);
	}
}

void
held_fail(struct shard *s)
{
	struct held *h;

	while ((h = LIST_FIRST(&s->held)) != NULL) {
		client_answer(h->client, h->again.txn_id, BK_HUB_DOWN,
		    shard_end_text(s));
		held_free(h);
	}
}

void
held_fini(struct shard *s)
{
	while (!LIST_EMPTY(&s->held))
		held_free(LIST_FIRST(&s->held));
	bk_hub_table_fini(&s->reservations);
}
