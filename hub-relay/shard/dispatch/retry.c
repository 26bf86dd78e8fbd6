/*
 * retry.c - serves deferred requests again: when the retry timer fires, when a job
 * ends, or when a topic's oldest message id has been found in the log.
 */
#include "hub-relay/shard/deferred_impl.h"
#include "hub-relay/shard/dispatch/shard_dispatch.h"
#include "hub-relay/shard/state/shard_state.h"
#include "hub-relay/shard/topics/shard_topics.h"

#include <assert.h>

/* Retry a deferred request and free `h`. If the request still cannot be served,
 * the retry defers a new copy of it. */
static void
serve_again(struct deferred *h)
{
	struct bk_hub_request r;

	if (!topics_has(h->s->topics, h->deferral.topic)) {
		/* The topic was deleted while the request waited, so discard
		 * the results of searching its messages. */
		h->deferral.has_first = false;
		h->deferral.first_ledger = 0;
		h->deferral.search = SINCE_NEW;
	}
	if (client_out(h->client) != NULL &&
	    bk_hub_request_decode(bk_buf_head(&h->frame) + sizeof(uint32_t),
		bk_buf_len(&h->frame) - sizeof(uint32_t), &r) == BK_OK)
		shard_serve(h->s, h->client, &r, &h->deferral);
	deferred_free(h);
}

void
deferred_resume(struct deferred *h, const struct deferral *result)
{
	assert(h->job != NULL);
	h->deferral = *result;
	h->deferral.since = bk_now(h->s->hub->runtime->env);
	serve_again(h);
}

static void
on_first_id(void *arg, enum bk_status status, const struct index_hit *hits,
    size_t n)
{
	struct deferred *h = arg;

	if (status == BK_OK && n > 0) {
		h->deferral.first =
		    watermark_first_stored(h->s, h->deferral.topic, hits, n);
		h->deferral.first_ledger = hits[0].pos.ledger;
	} else if (status != BK_ENOENTRY) {
		deferred_refuse(h, bk_status_text(status));
		return;
	} else if (log_stored(h->s->log) < h->ticket) {
		index_walk_free(h->walk);
		h->walk = NULL;
		deferred_retry_in(h->s, RETRY_EVERY);
		return;
	} else {
		h->deferral.first = h->last + 1;
	}
	h->deferral.has_first = true;
	serve_again(h);
}

static void
find_first_id(struct deferred *h)
{
	assert(h->for_first && h->walk == NULL);
	h->walk = index_walk_new(h->s->index, h->deferral.topic, 0);
	if (topics_has(h->s->topics, h->deferral.topic))
		index_walk_limit(h->walk,
		    watermark_oldest_id(h->s, h->deferral.topic,
			topics_floor(h->s->topics) + 1));
	index_walk_next(h->walk, on_first_id, h);
}

void
defer_for_first_id(struct shard *s, struct client *c,
    const struct bk_hub_request *r, uint32_t topic)
{
	struct deferred *h = deferred_new(s, c, r);

	if (h == NULL) {
		client_respond_code(c, r->txn_id, BK_HUB_DOWN, TOO_MANY);
		return;
	}
	h->deferral.since = bk_now(s->hub->runtime->env);
	h->for_first = true;
	h->deferral.topic = topic;
	h->ticket = log_tickets(s->log);
	h->last = topics_at(s->topics, topic)->last;
	topics_at(s->topics, topic)->idle = false;
	topics_at(s->topics, topic)->active = true;
	find_first_id(h);
}

void
deferred_retry(void *arg)
{
	struct shard *s = arg;
	struct deferred *h, *next;
	struct deferred_list all;

	/* Move the requests to a private list first, because a request that
	 * must still wait is added to s->deferred again. */
	LIST_INIT(&all);
	LIST_SWAP(&all, &s->deferred, deferred, link);
	for (h = LIST_FIRST(&all); h != NULL; h = next) {
		next = LIST_NEXT(h, link);
		if (!h->for_first && h->job == NULL) {
			serve_again(h);
			continue;
		}
		LIST_REMOVE(h, link);
		LIST_INSERT_HEAD(&s->deferred, h, link);
		if (h->for_first && h->walk == NULL)
			find_first_id(h);
	}
}
