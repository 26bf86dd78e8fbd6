/*
 * publish.c - serves PUBLISH requests.
 *
 * A message gets the topic's next id, the region name and a timestamp. It is
 * logged as the encoded Message that subscribers will receive. A duplicate from
 * a producer that numbers its messages is acknowledged but not stored again.
 */
#include "hub-relay/shard/shard_impl.h"

#include <string.h>

static bool
respond_if_duplicate(struct shard *s, struct client *c,
    const struct bk_hub_request *r, uint32_t topic)
{
	uint64_t id;

	if (r->producer == 0 ||
	    !producers_seen(s->producers, topic, r->producer, r->number, &id))
		return (false);
	s->hub->counters.duplicates++;
	respond_published(s, c, r->txn_id, id);
	return (true);
}

/* Return true if storing this message would put the producer's messages out of
 * order. That happens if the producer sent it while the previous message was
 * still unacknowledged, and the previous message was not stored. */
static bool
overtakes(const struct shard *s, const struct bk_hub_request *r, uint32_t topic)
{
	uint64_t id;

	return (r->follows && r->producer != 0 && r->number > 1 &&
	    !producers_seen(s->producers, topic, r->producer, r->number - 1,
		&id));
}

/* Encode a message into s->scratch, together with its vector clock. The vector
 * clock lists the topic's newest message id from each remote region. */
static int
encode(struct shard *s, uint32_t topic, struct bk_hub_message *m)
{
	bk_buf_consume(&s->scratch, bk_buf_len(&s->scratch));
	bk_buf_consume(&s->scratch2, bk_buf_len(&s->scratch2));
	if (s->observer->put_vector(s->observer_arg, topic, &s->scratch2) == -1)
		return (-1);
	m->vector = bk_buf_content(&s->scratch2);
	return (bk_hub_message_put(m, &s->scratch));
}

int
shard_put_message(struct shard *s, struct record *r, struct bk_hub_message *m)
{
	struct topic *t = topics_at(s->topics, r->topic);

	m->has_id = true;
	m->id = r->id = t->last + 1;
	r->time_ms = shard_clock_ms(s);
	if (encode(s, r->topic, m) == -1)
		return (-1);
	r->body = bk_buf_content(&s->scratch);
	if (shard_put(s, r) == 0)
		return (-1);
	t->last = r->id;
	t->written = true;
	if (t->has_policy &&
	    retention_record(s->retention, r->topic, r->id, r->time_ms,
		r->body.len) == -1) {
		shard_fail(s, BK_ENOMEM);
		return (-1);
	}
	return (0);
}

/* Append a locally published message to the log, and remember its sequence
 * number to detect duplicates. */
static int
put_local(struct shard *s, const struct bk_hub_request *q, struct record *r)
{
	const char *region = s->hub->region.name;
	struct bk_hub_message m = {
	    .body = q->message.body,
	    .region = bk_text_bytes(region),
	    .header = q->message.header,
	    .time_ms = shard_clock_ms(s),
	};

	s->observer->publishing(s->observer_arg);
	if (shard_put_message(s, r, &m) == -1)
		return (-1);
	if (r->producer != 0 &&
	    producers_record(s->producers, r->topic, r->producer, r->number,
		r->id, r->time_ms) == -1) {
		shard_fail(s, BK_ENOMEM);
		return (-1);
	}
	return (0);
}

void
publish(struct shard *s, struct client *c, const struct bk_hub_request *r)
{
	struct record m = {.type = REC_MSG,
	    .producer = r->producer,
	    .number = r->number};

	if (s->is_read_only) {
		/* A read-only shard cannot store a new message. It can still
		 * acknowledge a duplicate, which needs no write. */
		m.topic = topics_find(s->topics, r->topic);
		if (m.topic == TOPIC_NONE ||
		    !respond_if_duplicate(s, c, r, m.topic))
			client_respond_code(c, r->txn_id, BK_HUB_DOWN,
			    NOT_WRITABLE);
		return;
	}
	m.topic = shard_topic(s, r->topic);
	if (s->observer->reserves_producer(s->observer_arg, r->producer)) {
		client_respond_code(c, r->txn_id, BK_HUB_MALFORMED,
		    "the producer id is reserved for a remote region");
		return;
	}
	if (m.topic != TOPIC_NONE) {
		if (respond_if_duplicate(s, c, r, m.topic))
			return;
		if (overtakes(s, r, m.topic)) {
			respond_code(s, c, r->txn_id, BK_HUB_DOWN,
			    "the producer's previous message was not "
			    "stored; resend it first");
			return;
		}
	}
	if (m.topic == TOPIC_NONE || put_local(s, r, &m) == -1) {
		client_respond_code(c, r->txn_id, BK_HUB_DOWN,
		    "the hub is out of memory");
		return;
	}
	s->hub->counters.published++;
	s->hub->counters.publish_bytes += r->message.body.len;
	respond_published(s, c, r->txn_id, m.id);
}
