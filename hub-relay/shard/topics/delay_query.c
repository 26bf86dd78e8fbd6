/* delay_query.c - serves the requests that list and cancel delayed messages. */
#include "hub-relay/shard/state/shard_state.h"

#include "base/xalloc.h"
#include "hub-relay/delays/fetch.h"
#include "wire/hedwig/hedwig_delay.h"

#include <stdlib.h>

/* A request for one page of the list, which waits for the messages to be read. */
struct listing {
	struct shard *s;
	struct client *client;
	uint64_t txn_id;
	struct deferred *request;
	struct fetch *fetch;
};

static void
listing_free(void *arg)
{
	struct listing *l = arg;

	fetch_free(l->fetch);
	free(l);
}

/* Encode as many of the fetched messages as fit into a response, and set *last to the
 * id after which the next page starts. */
static void
put_page(const struct listing *l, struct bk_buf *page, uint64_t *last)
{
	for (size_t i = 0; i < fetch_count(l->fetch);
	     *last = fetch_id(l->fetch, i++)) {
		const struct delayed *d =
		    delays_find(&l->s->delays, fetch_id(l->fetch, i));
		struct bk_hub_delayed row = {0};

		if (d == NULL || d->has_ended)
			continue;
		if (fetch_message(l->fetch, i, &row.message) != BK_OK)
			row = (struct bk_hub_delayed){.is_unreadable = true};
		if (bk_buf_len(page) + row.message.body.len > BK_HUB_BODY_MAX)
			break;
		row.due_ms = d->due_ms;
		row.message.has_id = true;
		row.message.id = d->id;
		xcheck(bk_hub_delayed_put(&row, page));
	}
}

static void
on_fetched(void *arg)
{
	struct listing *l = arg;
	struct bk_hub_response response = {.txn_id = l->txn_id};
	struct bk_buf page = {0};

	put_page(l, &page, &response.last);
	response.result = bk_buf_content(&page);
	respond_when_stored(l->s, l->client, &response);
	bk_buf_fini(&page);
	deferred_free(l->request);
}

/* Return the index of a topic's first stored and waiting message from the index `i` on.
 * The result is at least t->nplaced if there is none. */
static size_t
next_of_topic(const struct delays *t, uint32_t topic, size_t i)
{
	while (i < t->nplaced &&
	    (t->items[i].has_ended || t->items[i].topic != topic))
		i++;
	return (i);
}

/* Start reading the page that begins at the index `i`. Return NULL when out of memory. */
static struct listing *
listing_new(struct shard *s, size_t i)
{
	const struct delays *t = &s->delays;
	struct listing *l = xcalloc(1, sizeof(*l));

	l->s = s;
	l->fetch = fetch_new(s->log, on_fetched, l);
	while (i < t->nplaced && fetch_add(l->fetch, &t->items[i]))
		i = next_of_topic(t, t->items[i].topic, i + 1);
	if (fetch_count(l->fetch) > 0)
		return (l);
	listing_free(l);
	return (NULL);
}

void
list_delayed(struct shard *s, struct client *c, const struct bk_hub_request *r)
{
	const struct delays *t = &s->delays;
	uint32_t topic = topics_find(s->topics, r->topic);
	struct deferred *request;
	struct listing *l;
	size_t first;

	if (topic == TOPIC_NONE) {
		respond_code(s, c, r->txn_id, BK_HUB_NO_TOPIC, "no such topic");
		return;
	}
	if (delays_count(t, topic) == 0 ||
	    (first = next_of_topic(t, topic, delays_seek(t, r->cursor))) >=
		t->nplaced) {
		respond_when_stored(s, c,
		    &(struct bk_hub_response){.txn_id = r->txn_id,
			.finished = delays_count(t, topic)});
		return;
	}
	l = listing_new(s, first);
	if ((request = defer_for_job(s, c, r, listing_free, l)) == NULL ||
	    l == NULL)
		return;
	l->client = c;
	l->txn_id = r->txn_id;
	l->request = request;
}

void
cancel_delayed(struct shard *s, struct client *c,
    const struct bk_hub_request *r)
{
	const struct record record = {.type = REC_CANCEL,
	    .topic = topics_find(s->topics, r->topic),
	    .id = r->cursor,
	    .number = r->number,
	    .producer = r->producer,
	    .time_ms = shard_clock_ms(s)};
	struct bk_hub_response response = {.txn_id = r->txn_id};
	uint64_t *n = &response.finished;

	if (record.topic == TOPIC_NONE) {
		respond_code(s, c, r->txn_id, BK_HUB_NO_TOPIC, "no such topic");
	} else if (producers_seen(s->producers, record.topic, r->producer, 1,
		       n)) {
		respond_when_stored(s, c, &response);
	} else if (s->is_read_only) {
		client_respond_code(c, r->txn_id, BK_HUB_DOWN, NOT_WRITABLE);
	} else {
		delay_log_cancel(s, &record, n);
		if (*n > 0)
			(void)shard_put(s, &record);
		s->hub->counters.cancelled += *n;
		respond_when_stored(s, c, &response);
	}
}
