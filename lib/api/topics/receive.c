/* receive.c - receives and acknowledges the messages of a subscription. */
#include "api/topics/subscription_impl.h"

#include "client/hub/hub_consumer.h"
#include "client/hub/hub_encrypt.h"

#include <endian.h>
#include <inttypes.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/param.h>

/* Acknowledgements from the middle of a batch are sent at most this often. */
#define ACK_INTERVAL BK_MS

/* The arguments for "%s%s" that name the topic if the subscription has several. */
#define TOPIC_PREFIX(s, t) \
	(s)->is_pattern ? (const char *)(t)->base.name.data : "", \
	    (s)->is_pattern ? ": " : ""

/* The functions below run on the connection's thread. */

static void
queue_gap(struct bk_api_topic *t, uint64_t last)
{
	struct bk_subscription *s = t->base.owner;
	char why[BK_API_TEXT];

	if (last <= t->queued)
		return;
	t->queued = last;
	(void)snprintf(why, sizeof(why),
	    "%s%sthe hub has lost messages; delivery continues after id %" PRIu64,
	    TOPIC_PREFIX(s, t), last);
	bk_inbox_put_gap(&s->inbox, why);
}

/* A notice overtakes the messages that the hub client buffers during a pause, so
 * bk_api_topic_message() may have to queue the gap. */
void
bk_api_topic_skipped(void *topic, uint64_t received, uint64_t last)
{
	struct bk_api_topic *t = topic;

	t->before_lost = received;
	t->last_lost = last;
	if (received <= t->queued)
		queue_gap(t, last);
}

/* Return the receipt of a topic's next message, or 0 if out of memory. */
static uint64_t
issue_receipt(struct bk_subscription *s, struct bk_api_topic *t, uint64_t id)
{
	if (!s->is_pattern)
		return (id);
	/* The ids start again after a restore of the hubs' data. */
	if (id <= t->queued)
		bk_receipts_forget(&s->receipts, &t->base, 0);
	return (bk_receipts_add(&s->receipts, &t->base, id));
}

/* Each topic delivers a message before it pauses, so a pattern with many topics
 * must also make the hubs stop. */
static void
pause_topic(struct bk_subscription *s, struct bk_api_topic *t, size_t size)
{
	if (!t->base.is_paused)
		TAILQ_INSERT_TAIL(&s->paused, t, link);
	t->base.is_paused = true;
	s->excess += size;
	if (s->is_pattern)
		bk_hub_set_queued(s->hubs->hub, s->excess);
}

bool
bk_api_topic_message(void *topic, const struct bk_hub_response *delivery)
{
	struct bk_api_topic *t = topic;
	struct bk_subscription *s = t->base.owner;
	struct bk_hub_message m = delivery->message;
	enum bk_status status =
	    bk_hub_decrypt(s->inbox.settings.keyring, t->base.name, &m);
	struct bk_item item = {m.body.data, m.body.len, m.time_ms, {-1, -1},
	    m.id, NULL, issue_receipt(s, t, m.id)};
	struct bk_hub_response again;
	char why[BK_API_TEXT];
	bool has_room;

	if (status == BK_OK && s->inbox.settings.keyring != NULL)
		bk_hub_sub_decrypted(t->base.sub);
	/* The hub also counts the delivery that the application has not seen. */
	if (m.id == t->returned_id) {
		again = *delivery;
		again.delivery = t->returned_tries;
		delivery = &again;
		t->returned_id = 0;
	}
	queue_gap(t, MIN(t->last_lost, m.id - 1));
	if (s->is_pattern && item.receipt == 0)
		status = BK_ENOMEM;
	if (status != BK_OK)
		bk_inbox_end(&s->inbox,
		    bk_api_fail(why, bk_api_result(status),
			"%s%smessage %" PRIu64 ": %s", TOPIC_PREFIX(s, t), m.id,
			bk_inbox_status_text(&s->inbox, status)),
		    why);
	atomic_store_explicit(&s->arrived, item.receipt, memory_order_release);
	bk_api_window_add(&s->window, &t->unacknowledged, item.receipt);
	if (bk_hub_is_halted(t->base.sub))
		s->inbox.is_current = false;
	has_room = bk_inbox_put_message(&s->inbox, &item, delivery);
	t->queued = m.id;
	if (m.id == t->before_lost)
		queue_gap(t, t->last_lost);
	if (!has_room)
		pause_topic(s, t, m.body.len + m.header.len);
	return (has_room);
}

void
bk_api_topic_removed(struct bk_sub_topic *topic)
{
	struct bk_api_topic *t = (struct bk_api_topic *)topic;
	struct bk_subscription *s = topic->owner;

	if (t->base.is_paused)
		TAILQ_REMOVE(&s->paused, t, link);
	bk_receipts_forget(&s->receipts, topic, 0);
	bk_buf_fini(&t->unacknowledged);
	s->topic = NULL;
}

void
bk_api_subscription_resume(void *subscription)
{
	struct bk_subscription *s = subscription;
	struct bk_api_topic *t = TAILQ_FIRST(&s->paused);

	if (s->inbox.end != BK_OK)
		return;
	/* One topic can fill the inbox, so the topics take turns to be first. */
	if (t != NULL) {
		TAILQ_REMOVE(&s->paused, t, link);
		TAILQ_INSERT_TAIL(&s->paused, t, link);
	}
	TAILQ_FOREACH(t, &s->paused, link) {
		t->base.is_paused = false;
		bk_hub_sub_resume(t->base.sub);
	}
	TAILQ_INIT(&s->paused);
	s->excess = 0;
	if (s->is_pattern)
		bk_hub_set_queued(s->hubs->hub, 0);
}

static void
note_seen(struct bk_sub_topic *t, uint64_t id)
{
	t->seen = id;
}

static void
consume(struct bk_sub_topic *t, uint64_t id)
{
	bk_hub_consume(t->sub, id);
}

/* Pass each topic's last id up to `receipt` to visit(). */
static void
redeem(struct bk_subscription *s, uint64_t receipt,
    void (*visit)(struct bk_sub_topic *t, uint64_t id))
{
	if (s->is_pattern)
		bk_receipts_take(&s->receipts, receipt, visit);
	else if (s->topic != NULL)
		visit(s->topic, receipt);
}

void
bk_api_subscription_acknowledge(void *subscription)
{
	struct bk_subscription *s = subscription;
	struct bk_connection *c = s->inbox.c;
	uint64_t receipt;

	(void)pthread_mutex_lock(&c->lock);
	receipt = s->acknowledged;
	/* After a restore of the hubs' data, it may denote a new message. */
	s->acknowledged = 0;
	bk_api_withdraw(c, &s->acknowledge);
	bk_api_window_acknowledge(&s->window, receipt);
	s->is_ack_timer_set = receipt != 0 && receipt < s->received;
	(void)pthread_mutex_unlock(&c->lock);
	if (s->is_ack_timer_set)
		bk_timer_set(s->ack_timer, ACK_INTERVAL);
	redeem(s, receipt, consume);
}

void
bk_api_subscription_conclude(struct bk_subscription *s)
{
	bk_api_subscription_acknowledge(s);
	redeem(s, s->received, note_seen);
	bk_receipts_fini(&s->receipts);
}

/* The functions below run on application threads. */

int
bk_receive(struct bk_subscription *s, int timeout_ms,
    const struct bk_item **item)
{
	int result = bk_inbox_take((struct bk_inbox *)s, timeout_ms, item);

	if (result == BK_OK)
		atomic_store_explicit(&s->received, (*item)->receipt,
		    memory_order_release);
	return (result);
}

int
bk_receive_many(struct bk_subscription *s, int timeout_ms, size_t max,
    struct bk_item_batch *batch)
{
	int result =
	    bk_inbox_take_many((struct bk_inbox *)s, timeout_ms, max, batch);

	if (result != BK_OK)
		return (result);
	s->before_batch = s->received;
	s->received = batch->items[batch->count - 1].id +
	    s->inbox.runs[s->inbox.nruns - 1].receipt_offset;
	return (BK_OK);
}

static bool
pack_number(struct bk_buf *out, uint64_t number)
{
	number = htole64(number);
	return (bk_buf_put(out, &number, sizeof(number)) == 0);
}

static bool
pack_text(struct bk_buf *out, const char *text)
{
	return (bk_buf_put(out, text, strlen(text) + 1) == 0);
}

/* Append details in the format of bk_publish(3). Return false if out of memory. */
static bool
pack_details(struct bk_buf *out, const struct bk_details *d)
{
	if (!pack_number(out, d->tries) || !pack_text(out, d->topic) ||
	    !pack_text(out, d->region))
		return (false);
	for (size_t i = 0; i < d->header_count; i++) {
		const struct bk_header *h = &d->headers[i];

		if (!pack_text(out, h->name) || !pack_number(out, h->size) ||
		    bk_buf_put(out, h->value, h->size) == -1)
			return (false);
	}
	return (true);
}

static int
pack_runs(struct bk_inbox *in, const void **packed)
{
	struct bk_buf *out = &in->batch_details;

	*packed = "";
	bk_buf_consume(out, bk_buf_len(out));
	for (size_t i = 0; i < in->nruns; i++) {
		size_t start = bk_buf_len(out);

		if (!pack_details(out, in->runs[i].details))
			return (bk_api_fail(bk_api_why(), BK_SYSTEM,
			    "out of memory"));
		in->runs[i].packed_size = bk_buf_len(out) - start;
	}
	if (in->nruns > 0)
		*packed = bk_buf_head(out);
	return (BK_OK);
}

int
bk_batch_runs(struct bk_subscription *s, const struct bk_item_run **runs,
    size_t *count, const void **packed)
{
	if (!bk_api_is_usable(s != NULL ? s->inbox.c : NULL))
		return (BK_INVALID);
	*runs = s->inbox.runs;
	if (count != NULL)
		*count = s->inbox.nruns;
	return (packed != NULL ? pack_runs(&s->inbox, packed) : BK_OK);
}

int
bk_acknowledge(struct bk_subscription *s, uint64_t receipt)
{
	struct bk_connection *c = s != NULL ? s->inbox.c : NULL;

	if (!bk_api_is_usable(c))
		return (BK_INVALID);
	if (s->is_pattern && receipt != 0 &&
	    (receipt <= s->receipts.base || receipt > s->received))
		return (bk_api_fail(bk_api_why(), BK_INVALID,
		    "a pattern needs the receipt, not the id, of a message that this handle has received"));
	/* The hub client would also accept the ids that wait in the inbox. */
	if (receipt > s->received)
		return (bk_api_fail(bk_api_why(), BK_INVALID,
		    "message %" PRIu64 " has not been received", receipt));
	(void)pthread_mutex_lock(&c->lock);
	s->acknowledged = MAX(receipt, s->acknowledged);
	if (!s->is_ack_timer_set || receipt == s->received)
		bk_api_post(c, &s->acknowledge);
	(void)pthread_mutex_unlock(&c->lock);
	return (BK_OK);
}

int
bk_subscription_fd(struct bk_subscription *s, int *fd)
{
	return (bk_inbox_fd((struct bk_inbox *)s, fd));
}
