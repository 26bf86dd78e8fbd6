/* handover_queue.c - a queue a shard, and one of all by their time. */
#include "hub-relay/network/handover_queue.h"

#include "hub-relay/conn/client_impl.h"
#include "hub-relay/network/request.h"
#include "hub-relay/ownership/ownership.h"

#include <stdlib.h>
#include <string.h>

#define PATIENCE (10 * BK_SECOND)
#define HELD_MAX ((size_t)64 << 20)      /* bytes, of all */
#define HELD_OF_CLIENT ((size_t)4 << 20) /* then it is not read */

struct held {
	TAILQ_ENTRY(held) of_shard;
	TAILQ_ENTRY(held) by_time;
	struct client *client;
	uint64_t txn_id;
	uint32_t shard;
	bool has_answer; /* it expects one */
	int64_t until;
	size_t len;
	uint8_t payload[];
};
TAILQ_HEAD(held_list, held);

struct moving {
	struct hub *hub;
	struct held_list *shards;
	struct held_list all;
	size_t bytes;
	struct bk_timer *timer;
};

static void
set_timer(struct moving *m)
{
	struct held *h = TAILQ_FIRST(&m->all);

	if (h != NULL)
		bk_timer_set(m->timer, h->until - bk_clock_now());
}

/* Out of the queues; its client reference is still the caller's. */
static void
take_out(struct moving *m, struct held *h)
{
	struct client *c = h->client;

	TAILQ_REMOVE(&m->shards[h->shard], h, of_shard);
	TAILQ_REMOVE(&m->all, h, by_time);
	m->bytes -= h->len;
	c->held -= h->len;
	if (c->held < HELD_OF_CLIENT)
		bk_guest_pause(&c->guest, PAUSED_HELD, false);
}

static void
give_up(struct moving *m, struct held *h, const char *error)
{
	take_out(m, h);
	if (h->has_answer && error != NULL)
		client_answer(h->client, h->txn_id, BK_HUB_UNEXPECTED, error);
	else if (h->has_answer)
		client_answer(h->client, h->txn_id, BK_HUB_DOWN,
		    "no hub is serving the topic at the moment");
	client_unref(h->client);
	free(h);
}

static void
time_is_up(void *arg)
{
	struct moving *m = arg;
	struct held *h;

	while ((h = TAILQ_FIRST(&m->all)) != NULL && h->until <= bk_clock_now())
		give_up(m, h, NULL);
	set_timer(m);
}

struct moving *
moving_new(struct hub *hub)
{
	struct moving *m = calloc(1, sizeof(*m));
	uint32_t i;

	if (m == NULL)
		return (NULL);
	m->hub = hub;
	TAILQ_INIT(&m->all);
	m->shards = calloc(hub->region.nshards, sizeof(*m->shards));
	m->timer = bk_timer_new(hub->session->loop, time_is_up, m);
	if (m->shards == NULL || m->timer == NULL) {
		moving_free(m);
		return (NULL);
	}
	for (i = 0; i < hub->region.nshards; i++)
		TAILQ_INIT(&m->shards[i]);
	return (m);
}

void
moving_free(struct moving *m)
{
	struct held *h;

	if (m == NULL)
		return;
	while ((h = TAILQ_FIRST(&m->all)) != NULL)
		give_up(m, h, NULL);
	bk_timer_free(m->timer);
	free(m->shards);
	free(m);
}

bool
moving_has(const struct moving *m, uint32_t shard)
{
	return (!TAILQ_EMPTY(&m->shards[shard]));
}

/* Waiting does not help the requests for a damaged shard. */
static void
refuse_if_damaged(struct moving *m, uint32_t shard)
{
	const char *error = own_error(m->hub->own, shard);
	struct held *h;

	while (error != NULL && (h = TAILQ_FIRST(&m->shards[shard])) != NULL)
		give_up(m, h, error);
}

void
moving_hold(struct moving *m, uint32_t shard, struct client *c,
    const struct bk_hub_request *r, struct bk_bytes frame)
{
	bool has_answer = r->op != BK_HUB_CONSUME;
	struct held *h = m->bytes + frame.len > HELD_MAX ?
	    NULL :
	    malloc(sizeof(*h) + frame.len);

	if (h == NULL) {
		if (has_answer)
			client_answer(c, r->txn_id, BK_HUB_DOWN,
			    "too many requests are waiting for topics "
			    "that are changing owner; try again later");
		return;
	}
	h->client = c;
	h->txn_id = r->txn_id;
	h->shard = shard;
	h->has_answer = has_answer;
	h->until = bk_clock_now() + PATIENCE;
	h->len = frame.len;
	memcpy(h->payload, frame.data, frame.len);
	client_ref(c);
	if (TAILQ_EMPTY(&m->all))
		bk_timer_set(m->timer, PATIENCE);
	TAILQ_INSERT_TAIL(&m->shards[shard], h, of_shard);
	TAILQ_INSERT_TAIL(&m->all, h, by_time);
	m->bytes += frame.len;
	c->held += frame.len;
	c->server->counts.held++;
	if (c->held >= HELD_OF_CLIENT)
		bk_guest_pause(&c->guest, PAUSED_HELD, true);
	refuse_if_damaged(m, shard);
}

void
moving_settled(struct moving *m, uint32_t shard)
{
	struct held_list *list = &m->shards[shard];
	struct held_list ready = TAILQ_HEAD_INITIALIZER(ready);
	struct shard *ours;
	const char *address;
	struct held *h;

	if (TAILQ_EMPTY(list) ||
	    own_find(m->hub->own, shard, &ours, &address) == OWN_MOVING) {
		refuse_if_damaged(m, shard);
		return;
	}
	/* First all out of the queue: those served must not go behind it. */
	while ((h = TAILQ_FIRST(list)) != NULL) {
		take_out(m, h);
		TAILQ_INSERT_TAIL(&ready, h, of_shard);
	}
	while ((h = TAILQ_FIRST(&ready)) != NULL) {
		TAILQ_REMOVE(&ready, h, of_shard);
		request_again(h->client, h->payload, h->len);
		client_unref(h->client);
		free(h);
	}
}
