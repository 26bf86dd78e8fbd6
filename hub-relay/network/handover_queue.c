/*
 * handover_queue.c - keeps one queue of requests per shard, and a list of all
 * requests in order of expiry.
 */
#include "hub-relay/network/handover_queue.h"

#include "base/xalloc.h"
#include "hub-relay/conn/client_impl.h"
#include "hub-relay/network/request.h"
#include "hub-relay/ownership/ownership.h"

#include <stdlib.h>
#include <string.h>

#define QUEUE_TIMEOUT (10 * BK_SECOND)
#define QUEUED_MAX ((size_t)64 << 20) /* limit on all queued bytes */
/* Queued bytes at which reading from a client pauses. */
#define CLIENT_QUEUED_MAX ((size_t)4 << 20)

struct queued_request {
	TAILQ_ENTRY(queued_request) of_shard;
	TAILQ_ENTRY(queued_request) by_time;
	struct client *client;
	uint64_t txn_id;
	uint32_t shard;
	bool wants_response;
	int64_t until;
	size_t len;
	uint8_t payload[];
};
TAILQ_HEAD(request_list, queued_request);

struct handover_queue {
	struct hub *hub;
	struct request_list *shards;
	struct request_list all;
	size_t bytes;
	struct bk_timer *timer;
};

static void
set_timer(struct handover_queue *m)
{
	struct queued_request *h = TAILQ_FIRST(&m->all);

	if (h != NULL)
		bk_timer_set(m->timer, h->until - bk_clock_now());
}

/* Remove a request from the queues. The caller must still drop its client
 * reference. */
static void
dequeue(struct handover_queue *m, struct queued_request *h)
{
	struct client *c = h->client;

	TAILQ_REMOVE(&m->shards[h->shard], h, of_shard);
	TAILQ_REMOVE(&m->all, h, by_time);
	m->bytes -= h->len;
	c->queued -= h->len;
	if (c->queued < CLIENT_QUEUED_MAX)
		bk_server_conn_pause(&c->server_conn, PAUSED_HANDOVER, false);
}

static void
fail_request(struct handover_queue *m, struct queued_request *h,
    const char *error)
{
	dequeue(m, h);
	if (h->wants_response && error != NULL)
		client_respond_code(h->client, h->txn_id, BK_HUB_UNEXPECTED,
		    error);
	else if (h->wants_response)
		client_respond_code(h->client, h->txn_id, BK_HUB_DOWN,
		    "no hub is serving the topic at the moment");
	client_unref(h->client);
	free(h);
}

static void
on_timeout(void *arg)
{
	struct handover_queue *m = arg;
	const char *why = ownership_outage(m->hub->ownership);
	struct queued_request *h;

	while (
	    (h = TAILQ_FIRST(&m->all)) != NULL && h->until <= bk_clock_now()) {
		if (why != NULL)
			client_explain_delay(h->client, why);
		fail_request(m, h, NULL);
	}
	set_timer(m);
}

struct handover_queue *
handover_new(struct hub *hub)
{
	struct handover_queue *m = xcalloc(1, sizeof(*m));
	uint32_t i;

	m->hub = hub;
	TAILQ_INIT(&m->all);
	m->shards = xcalloc(hub->region.nshards, sizeof(*m->shards));
	m->timer = xnonnull(bk_timer_new(hub->runtime->loop, on_timeout, m));
	for (i = 0; i < hub->region.nshards; i++)
		TAILQ_INIT(&m->shards[i]);
	return (m);
}

void
handover_free(struct handover_queue *m)
{
	struct queued_request *h;

	if (m == NULL)
		return;
	while ((h = TAILQ_FIRST(&m->all)) != NULL)
		fail_request(m, h, NULL);
	bk_timer_free(m->timer);
	free(m->shards);
	free(m);
}

bool
handover_has(const struct handover_queue *m, uint32_t shard)
{
	return (!TAILQ_EMPTY(&m->shards[shard]));
}

/* If the shard's log is damaged, no hub can open the shard. Fail its queued
 * requests at once instead of letting them time out. */
static void
refuse_if_damaged(struct handover_queue *m, uint32_t shard)
{
	const char *error = ownership_error(m->hub->ownership, shard);
	struct queued_request *h;

	while (error != NULL && (h = TAILQ_FIRST(&m->shards[shard])) != NULL)
		fail_request(m, h, error);
}

void
handover_enqueue(struct handover_queue *m, uint32_t shard, struct client *c,
    const struct bk_hub_request *r, struct bk_bytes frame)
{
	bool wants_response = !bk_hub_types[r->type].is_silent;
	struct queued_request *h = m->bytes + frame.len > QUEUED_MAX ?
	    NULL :
	    xmalloc(sizeof(*h) + frame.len);

	if (h == NULL) {
		if (wants_response)
			client_respond_code(c, r->txn_id, BK_HUB_DOWN,
			    "too many requests are waiting for topics "
			    "that are changing owner; try again later");
		return;
	}
	*h = (struct queued_request){.client = c,
	    .txn_id = r->txn_id,
	    .shard = shard,
	    .wants_response = wants_response,
	    .until = bk_clock_now() + QUEUE_TIMEOUT,
	    .len = frame.len};
	memcpy(h->payload, frame.data, frame.len);
	client_ref(c);
	if (TAILQ_EMPTY(&m->all))
		bk_timer_set(m->timer, QUEUE_TIMEOUT);
	TAILQ_INSERT_TAIL(&m->shards[shard], h, of_shard);
	TAILQ_INSERT_TAIL(&m->all, h, by_time);
	m->bytes += frame.len;
	c->queued += frame.len;
	c->server->counters.queued++;
	if (c->queued >= CLIENT_QUEUED_MAX)
		bk_server_conn_pause(&c->server_conn, PAUSED_HANDOVER, true);
	refuse_if_damaged(m, shard);
}

void
handover_flush(struct handover_queue *m, uint32_t shard)
{
	struct request_list *list = &m->shards[shard];
	struct request_list ready = TAILQ_HEAD_INITIALIZER(ready);
	struct shard *ours;
	const char *address;
	struct queued_request *h;

	if (TAILQ_EMPTY(list) ||
	    ownership_find(m->hub->ownership, shard, &ours, &address) ==
		OWNER_CHANGING) {
		refuse_if_damaged(m, shard);
		return;
	}
	/* Move all requests to a local list before serving them. While the
	 * shard's queue is not empty, every request for the shard is appended
	 * to it, so serving directly from the queue would requeue each
	 * request. */
	while ((h = TAILQ_FIRST(list)) != NULL) {
		dequeue(m, h);
		TAILQ_INSERT_TAIL(&ready, h, of_shard);
	}
	while ((h = TAILQ_FIRST(&ready)) != NULL) {
		TAILQ_REMOVE(&ready, h, of_shard);
		request_serve_queued(h->client, h->payload, h->len);
		client_unref(h->client);
		free(h);
	}
}
