/*
 * share_dispatch.c - assigns the messages of a shared subscription to workers.
 *
 * The hub keeps a copy of each message until it is acknowledged. The copy is
 * either in the subscription's `ready` queue or held by exactly one worker. A
 * subscription's workers are served round-robin, one message at a time.
 *
 * A connection has one worker for each topic. The credit of the connection
 * limits the unacknowledged messages of all those workers together. A worker
 * whose connection cannot accept a message moves to the `stalled` queue of that
 * connection. When the connection can accept messages again, its stalled
 * workers are served in turn, so that no topic starves.
 */
#include "hub-relay/network/share_impl.h"

#include "base/ring.h"
#include "hub-relay/delivery/deliver.h"

#include <stdlib.h>
#include <string.h>

/*
 * A shared subscription queues up to READY_MAX bytes of messages for its
 * workers. The limit drops to READY_MIN bytes while all shared subscriptions
 * together queue more than READY_ALL bytes.
 */
#define READY_MAX ((size_t)256 * 1024)
#define READY_MIN ((size_t)2048)
#define READY_ALL ((size_t)32 << 20)
/* A connection with this many unacknowledged bytes gets no further message. */
#define HELD_MAX ((size_t)16 << 20)
/*
 * When a connection can accept messages again, each of its waiting workers gets
 * at most this many before the next worker is served.
 */
#define TURN_MAX 64
#define RING_FIRST 4

struct shared_message {
	TAILQ_ENTRY(shared_message) next;
	/* The worker that has the message, or NULL while the message is
	 * unassigned. */
	struct worker *holder;
	/*
	 * How often the message was sent to a worker, not counting the times
	 * that the worker gave it back unprocessed.
	 */
	uint32_t deliveries;
	uint32_t len;
	uint8_t encoded[];
};

struct share_slot {
	uint64_t id;
	struct shared_message *message; /* NULL once it is acknowledged */
};

static size_t
size_of(const struct shared_message *m)
{
	return (sizeof(*m) + m->len);
}

static struct share_slot *
slot_at(const struct share *g, size_t i)
{
	return (&g->ring[(g->first + i) & (g->size - 1)]);
}

/* Return the element of g->ring for the message `id`, or NULL if that message
 * is unknown or already acknowledged. */
static struct share_slot *
find_slot(const struct share *g, uint64_t id)
{
	size_t low = 0, high = g->n;

	while (low < high) {
		size_t middle = low + (high - low) / 2;
		struct share_slot *slot = slot_at(g, middle);

		if (slot->id == id)
			return (slot->message != NULL ? slot : NULL);
		if (slot->id < id)
			low = middle + 1;
		else
			high = middle;
	}
	return (NULL);
}

/*
 * Add a message to the `ready` queue. A message that was assigned before goes
 * to the front, because the consume position cannot advance until it is
 * acknowledged.
 */
static void
enqueue(struct share *g, struct shared_message *m)
{
	if (m->holder != NULL)
		TAILQ_INSERT_HEAD(&g->ready, m, next);
	else
		TAILQ_INSERT_TAIL(&g->ready, m, next);
	m->holder = NULL;
	g->ready_bytes += size_of(m);
	g->all->ready_bytes += size_of(m);
}

/* Unlink a message from the list that holds it: either its worker's
 * unacknowledged messages, or the queue of unassigned messages (g->ready). */
static void
unlist(struct share *g, struct shared_message *m)
{
	if (m->holder != NULL) {
		TAILQ_REMOVE(&m->holder->held, m, next);
		m->holder->client->consumer.nheld--;
		m->holder->client->consumer.held_bytes -= size_of(m);
	} else {
		TAILQ_REMOVE(&g->ready, m, next);
		g->ready_bytes -= size_of(m);
		g->all->ready_bytes -= size_of(m);
	}
}

int
dispatch_add(struct share *g, const struct bk_hub_response *delivery)
{
	struct bk_buf *encoded = &g->all->scratch;
	struct shared_message *m;

	if (g->n == g->size) {
		struct share_slot *ring = bk_ring_grow(g->ring, sizeof(*ring),
		    &g->first, &g->size, RING_FIRST);

		if (ring == NULL)
			return (-1);
		g->ring = ring;
	}
	bk_buf_consume(encoded, bk_buf_len(encoded));
	if (bk_hub_message_put(&delivery->message, encoded) == -1 ||
	    (m = malloc(sizeof(*m) + bk_buf_len(encoded))) == NULL)
		return (-1);
	m->holder = NULL;
	m->deliveries = delivery->delivery > 0 ? delivery->delivery - 1 : 0;
	m->len = (uint32_t)bk_buf_len(encoded);
	memcpy(m->encoded, bk_buf_head(encoded), m->len);
	*slot_at(g, g->n++) = (struct share_slot){delivery->message.id, m};
	enqueue(g, m);
	return (0);
}

/*
 * Return true if the shard should pause delivery to a shared subscription.
 * Delivery pauses when the queued messages reach the size limit, and resumes
 * only once they are down to half of it. The shard thus delivers in large
 * batches. That is cheaper, because each read from the log may need an index
 * lookup.
 */
bool
dispatch_is_full(void *arg)
{
	const struct share *g = arg;
	size_t limit = g->all->ready_bytes < READY_ALL ? READY_MAX : READY_MIN;

	return (g->ready_bytes > limit / 2 ||
	    g->ready_bytes + bk_buf_len(&g->internal.out) >= limit);
}

static bool
can_accept(struct client *c)
{
	return (c->consumer.nheld < c->consumer.credit &&
	    c->consumer.held_bytes < HELD_MAX && client_out(c) != NULL &&
	    !client_full(c));
}

/* Move a worker to the end of `queue`, or out of any queue if that is NULL. */
static void
set_queue(struct worker *w, struct workers *queue)
{
	if (w->queue != NULL)
		TAILQ_REMOVE(w->queue, w, in_queue);
	if (queue != NULL)
		TAILQ_INSERT_TAIL(queue, w, in_queue);
	w->queue = queue;
}

void
dispatch_start(struct worker *w)
{
	set_queue(w, &w->share->turns);
}

/* Send the first unassigned message to a worker. Return false if there is no
 * such message, or if the worker's connection cannot accept it. */
static bool
assign(struct worker *w)
{
	struct share *g = w->share;
	struct shared_message *m = TAILQ_FIRST(&g->ready);
	struct client *c = w->client;

	if (m == NULL || !can_accept(c))
		return (false);
	if (bk_hub_delivery_put((struct bk_bytes){m->encoded, m->len}, g->topic,
		g->subscriber, m->deliveries + 1, client_out(c)) == -1) {
		client_end(c, "out of memory");
		return (false);
	}
	client_flush(c);
	unlist(g, m);
	m->deliveries++;
	m->holder = w;
	TAILQ_INSERT_TAIL(&w->held, m, next);
	c->consumer.nheld++;
	c->consumer.held_bytes += size_of(m);
	return (true);
}

void
dispatch_run(struct share *g)
{
	struct worker *w;

	while (!TAILQ_EMPTY(&g->ready) && (w = TAILQ_FIRST(&g->turns)) != NULL)
		set_queue(w,
		    assign(w) ? &g->turns : &w->client->consumer.stalled);
	deliver_client_drained(g->cursor);
}

void
share_client_resume(struct client *c)
{
	struct workers *stalled = &c->consumer.stalled;
	struct worker *w;

	while ((w = TAILQ_FIRST(stalled)) != NULL && can_accept(c)) {
		struct share *g = w->share;

		for (int n = 0; n < TURN_MAX && assign(w); n++)
			share_schedule(g);
		set_queue(w, TAILQ_EMPTY(&g->ready) ? &g->turns : stalled);
	}
}

/* Remove the acknowledged messages from the start of g->ring, which lists the
 * messages in id order. Return the id of the last removed message, or 0 if none
 * was removed. */
static uint64_t
advance(struct share *g)
{
	uint64_t position = 0;

	for (; g->n > 0 && slot_at(g, 0)->message == NULL; g->n--) {
		position = slot_at(g, 0)->id;
		g->first = (g->first + 1) & (g->size - 1);
	}
	if (g->n == 0) {
		free(g->ring);
		g->ring = NULL;
		g->first = g->size = 0;
	}
	return (position);
}

/*
 * For each message in `outcomes`, record the worker's acknowledgement, or
 * requeue the message if the worker returned it unprocessed. A worker that has
 * reconnected may acknowledge a message that it received on its old connection.
 * Accept that acknowledgement unless the message is now assigned to another
 * worker.
 */
uint64_t
dispatch_outcomes(struct worker *w, struct bk_bytes outcomes)
{
	struct share *g = w->share;
	struct bk_cursor c;
	uint64_t id;
	bool returned;

	bk_cursor_init(&c, outcomes.data, outcomes.len);
	while (bk_hub_outcome_next(&c, &id, &returned)) {
		struct share_slot *slot = find_slot(g, id);
		struct shared_message *m = slot != NULL ? slot->message : NULL;

		if (m == NULL ||
		    (m->holder != w && (returned || m->holder != NULL)))
			continue;
		unlist(g, m);
		if (returned) {
			m->deliveries--;
			enqueue(g, m);
		} else {
			free(m);
			slot->message = NULL;
		}
	}
	return (advance(g));
}

void
dispatch_revoke(struct worker *w)
{
	struct shared_message *m;

	set_queue(w, NULL);
	while ((m = TAILQ_LAST(&w->held, shared_messages)) != NULL) {
		unlist(w->share, m);
		enqueue(w->share, m);
	}
}

uint32_t
dispatch_oldest_deliveries(const struct share *g)
{
	return (slot_at(g, 0)->message->deliveries);
}

void
dispatch_fini(struct share *g)
{
	for (size_t i = 0; i < g->n; i++)
		free(slot_at(g, i)->message);
	free(g->ring);
	g->all->ready_bytes -= g->ready_bytes;
}
