/*
 * hub_deliver.c - delivers messages to subscribers and sends their
 * acknowledgements (CONSUME) to the hubs.
 *
 * Messages for a paused subscriber are buffered up to a limit. Then the hub is
 * asked to pause delivery, so that the rest of the connection is not blocked; a
 * hub that does not know BK_SUB_PAUSE closes the subscription instead. Either
 * way, a new SUBSCRIBE resumes delivery. The hub then restarts at the consumed
 * position, as it does after a reconnect, and the client drops the messages it
 * has already seen.
 */
#include "client/hub/hub_impl.h"

#include "wire/hedwig/hedwig_delivery.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* limit on the bytes buffered for one paused subscription if the hub has no
 * flow control */
#define BUFFERED_MAX ((size_t)1 << 20)
/* limit on the bytes buffered for all paused subscriptions */
#define BUFFERED_TOTAL_MAX ((size_t)32 << 20)

#define PREFIX_SIZE 4 /* size of the length prefix of a buffered frame */

static void run_deferred(void *arg);

/* Schedule run_deferred() for the end of this event loop iteration. If that
 * fails for lack of memory, the next call tries again. */
void
bk_hub_schedule_deferred(struct bk_hub *h)
{
	if (!h->deferred_scheduled &&
	    bk_loop_later(h->loop, run_deferred, h) == 0)
		h->deferred_scheduled = true;
}

/* Queue a subscription, so that run_deferred() sends its CONSUME or delivers
 * its buffered messages at the end of this event loop iteration. */
static void
defer(struct bk_hub_sub *s)
{
	struct bk_hub *h = s->hub;

	if (s->is_deferred)
		return;
	s->is_deferred = true;
	TAILQ_INSERT_TAIL(&h->deferred, s, deferred_entry);
	h->ndeferred++;
	bk_hub_schedule_deferred(h);
}

void
bk_hub_sub_cancel_deferred(struct bk_hub_sub *s)
{
	if (s->is_deferred) {
		assert(s->hub->ndeferred > 0);
		TAILQ_REMOVE(&s->hub->deferred, s, deferred_entry);
		s->hub->ndeferred--;
	}
	s->is_deferred = s->consume_due = s->resumed = false;
}

/* The outcome of passing a message to the application's callback. */

enum result { CONTINUE, PAUSED, FREED };

static enum result
deliver_message(struct bk_hub_sub *s, const struct bk_hub_response *r)
{
	struct bk_hub *h = s->hub;
	bool more;

	h->delivering = s;
	more = s->events->message(s->arg, r);
	if (h->delivering != s)
		return (FREED);
	h->delivering = NULL;
	s->paused = !more;
	if (s->state == BK_SUB_ENDED)
		return (FREED);
	return (more ? CONTINUE : PAUSED);
}

static void
suspend(struct bk_hub_sub *s)
{
	bk_hub_sub_stop(s, BK_SUB_PAUSE);
	bk_hub_sub_set_state(s, BK_SUB_SUSPENDED);
}

/* Return the buffer in which a paused subscription holds its messages, creating
 * it if necessary. Return NULL if a limit on buffered bytes has been reached or
 * memory runs out. If the hub has flow control, the limit leaves space for the
 * deliveries that are in flight when the client stops granting credit. */
static struct bk_buf *
buffer_of(struct bk_hub_sub *s)
{
	size_t max = bk_hub_link_has_features(s->route->link) ?
	    BK_HUB_CREDIT + s->route->link->credit_peak :
	    BUFFERED_MAX;

	if (s->buffered == NULL)
		s->buffered = calloc(1, sizeof(*s->buffered));
	if (s->buffered == NULL || bk_buf_len(s->buffered) >= max ||
	    s->hub->buffered >= BUFFERED_TOTAL_MAX)
		return (NULL);
	return (s->buffered);
}

static int
put_frame(struct bk_bytes frame, struct bk_buf *out)
{
	uint8_t *p = bk_buf_reserve(out, PREFIX_SIZE + frame.len);

	if (p == NULL)
		return (-1);
	bk_be32_put(p, (uint32_t)frame.len);
	memcpy(p + PREFIX_SIZE, frame.data, frame.len);
	bk_buf_commit(out, PREFIX_SIZE + frame.len);
	return (0);
}

static uint64_t
monotonic_ms(void)
{
	return ((uint64_t)(bk_clock_now() / BK_MS));
}

/* A job's delay continues to elapse in the buffer, so the frame holds its end. */
static int
put_waiting(const struct bk_hub_response *r, struct bk_buf *out)
{
	struct bk_hub_response timed = *r;

	timed.wait_ms += monotonic_ms();
	return (bk_hub_response_encode(&timed, out));
}

/* Append a message to the buffer of a paused subscription, as a separate frame.
 * `encoded` is the whole frame or, for a message of a batch, the encoded
 * Message. Return false if the buffer is full or memory runs out. */
static bool
buffer_message(struct bk_hub_sub *s, const struct bk_hub_response *r,
    struct bk_bytes encoded)
{
	struct bk_buf *out = buffer_of(s);
	size_t before;
	int result;

	if (out == NULL)
		return (false);
	before = bk_buf_len(out);
	if (r->wait_ms > 0)
		result = put_waiting(r, out);
	else if (r->deliveries.data == NULL)
		result = put_frame(encoded, out);
	else
		result = bk_hub_delivery_put(encoded, r->topic, r->subscriber,
		    r->delivery, out);
	s->hub->buffered += bk_buf_len(out) - before;
	return (result == 0);
}

/* Like buffer_message(), for the message in `r` and the `n` bodies that follow it
 * in a run. */
static bool
buffer_run(struct bk_hub_sub *s, const struct bk_hub_response *r,
    const struct bk_bytes *bodies, size_t n)
{
	struct bk_buf *out = buffer_of(s);
	size_t before;

	if (out == NULL)
		return (false);
	before = bk_buf_len(out);
	if (bk_hub_run_put(&r->message, bodies, n, r->topic, r->subscriber,
		r->delivery, out) == -1)
		return (false);
	s->hub->buffered += bk_buf_len(out) - before;
	return (true);
}

static void
free_buffer(struct bk_hub *h, struct bk_buf *buffered)
{
	if (buffered == NULL)
		return;
	assert(h->buffered >= bk_buf_len(buffered));
	h->buffered -= bk_buf_len(buffered);
	if (h->credit_withheld)
		bk_hub_schedule_deferred(h);
	bk_buf_fini(buffered);
	free(buffered);
}

void
bk_hub_sub_drop_buffered(struct bk_hub_sub *s)
{
	free_buffer(s->hub, s->buffered);
	s->buffered = NULL;
	s->replayed = 0;
}

void
bk_hub_sub_rewind(struct bk_hub_sub *s)
{
	struct bk_hub_response first;
	const uint8_t *p;

	if (s->buffered == NULL || bk_buf_len(s->buffered) == 0)
		return;
	p = bk_buf_head(s->buffered);
	if (bk_hub_response_decode(p + PREFIX_SIZE, bk_be32_get(p), &first) !=
		BK_OK ||
	    first.message.id == 0)
		return;
	s->seen = first.message.id + s->replayed - 1;
	bk_hub_sub_drop_buffered(s);
}

/* Deliver or buffer one message, unless it is a duplicate. `encoded` is passed to
 * buffer_message(). Return false if the subscription is no longer attached, in
 * which case it may have been freed. */
static bool
receive(struct bk_hub_sub *s, const struct bk_hub_response *r,
    struct bk_bytes encoded)
{
	if (r->message.has_id && r->message.id <= s->seen)
		return (true);
	if (!s->paused && s->buffered == NULL) {
		s->seen = r->message.id;
		if (deliver_message(s, r) == FREED)
			return (false);
	} else if (buffer_message(s, r, encoded)) {
		s->seen = r->message.id;
	} else {
		suspend(s);
	}
	return (s->state == BK_SUB_ATTACHED);
}

/* Offer the bodies of `n` messages, whose ids start at `first`, to the bodies()
 * callback. Return how many it accepted. */
static size_t
offer_bodies(struct bk_hub_sub *s, uint64_t first,
    const struct bk_bytes *bodies, size_t n)
{
	if (n == 0 || s->events->bodies == NULL || s->paused ||
	    s->buffered != NULL || first <= s->seen)
		return (0);
	if ((n = s->events->bodies(s->arg, first, bodies, n)) > 0)
		s->seen = first + n - 1;
	return (n);
}

/* Offer the next messages of a batch to the bodies() callback, and advance
 * `batch` past the messages that it accepts. Return true if it accepted all
 * that were offered. */
static bool
offer_batch(struct bk_hub_sub *s, struct bk_cursor *batch)
{
	struct bk_hub_run run;
	size_t n;

	bk_hub_run_peek(*batch, &run);
	if (run.n == 0)
		return (false);
	n = offer_bodies(s, run.first, run.bodies, run.n);
	bk_hub_run_skip(batch, &run, n);
	return (n == run.n);
}

/* Deliver a batch of messages. The first message always goes to the message()
 * callback, because only that callback can report how often the message has
 * been delivered. Later messages are offered to the faster bodies() callback.
 * Once bodies() declines a message, the rest of the batch goes to message(). */
static bool
receive_batch(struct bk_hub_sub *s, const struct bk_hub_response *frame)
{
	struct bk_hub_response r = *frame;
	struct bk_cursor batch;
	struct bk_bytes encoded;
	bool in_runs = s->events->bodies != NULL;

	r.has_message = true;
	bk_cursor_init(&batch, r.deliveries.data, r.deliveries.len);
	for (; batch.p < batch.end; r.delivery = 0) {
		if (!bk_hub_deliveries_next(&batch, &encoded, &r.message))
			return (false);
		if (!receive(s, &r, encoded))
			break;
		while (in_runs && batch.p < batch.end)
			in_runs = offer_batch(s, &batch);
	}
	return (true);
}

/* Set `bodies` to those of the message in `r` and of the run that follows it, if
 * any. Return their number, or 0 if the run is malformed. */
static size_t
take_run(const struct bk_hub_response *r, struct bk_bytes *bodies)
{
	struct bk_cursor c;
	size_t n;

	bodies[0] = r->message.body;
	if (r->run.data == NULL)
		return (1);
	bk_cursor_init(&c, r->run.data, r->run.len);
	n = bk_hub_bodies_take(&c, bodies + 1, BK_HUB_RUN_MAX - 1);
	return (n > 0 && bk_cursor_done(&c) && r->message.has_id ? n + 1 : 0);
}

/* Return true if the bodies() callback may get messages like this one. */
static bool
is_plain(const struct bk_hub_message *m)
{
	return (m->header.data == NULL && m->vector.len == 0);
}

/* Like receive_batch(), but for a message and the run that follows it. */
static bool
receive_run(struct bk_hub_sub *s, const struct bk_hub_response *frame)
{
	const struct bk_bytes unused = {0};
	struct bk_bytes bodies[BK_HUB_RUN_MAX];
	struct bk_hub_response r = *frame;
	size_t i, n = take_run(frame, bodies);

	for (i = 0; i < n; i++, r.delivery = 0) {
		r.message.id = frame->message.id + i;
		r.message.body = bodies[i];
		if (r.message.id > s->seen &&
		    (s->paused || s->buffered != NULL))
			break;
		if (!receive(s, &r, unused))
			return (true);
		if (i == 0 && is_plain(&r.message))
			i = offer_bodies(s, r.message.id + 1, bodies + 1,
			    n - 1);
	}
	if (i == n)
		return (n > 0);
	if (buffer_run(s, &r, bodies + i + 1, n - i - 1))
		s->seen = frame->message.id + n - 1;
	else
		suspend(s);
	return (true);
}

bool
bk_hub_deliver(struct bk_hub_link *link, const struct bk_hub_response *r,
    struct bk_bytes frame)
{
	struct bk_hub_sub *s =
	    bk_hub_sub_find(link->hub, r->topic, r->subscriber);
	struct bk_cursor run;

	/* A run starts with its count. An empty cursor yields 0. */
	bk_cursor_init(&run, r->run.data, r->run.len);
	bk_hub_credit_use(link,
	    frame.len + bk_hub_run_cost(bk_cursor_u8(&run)));
	/* Drop the messages of a subscription that is not attached. */
	if (s == NULL || s->state != BK_SUB_ATTACHED || s->route->link != link)
		return (true);
	if (r->run.data != NULL)
		return (receive_run(s, r));
	if (r->deliveries.data != NULL)
		return (receive_batch(s, r));
	(void)receive(s, r, frame);
	return (true);
}

/* The functions below run at the end of an event loop iteration. */

/* Deliver the messages of a buffered frame, except for the first *replayed. Set
 * *replayed to 0 if none is left, and otherwise to the number now delivered. */
static enum result
replay_frame(struct bk_hub_sub *s, struct bk_bytes frame, size_t *replayed)
{
	struct bk_bytes bodies[BK_HUB_RUN_MAX];
	enum result result = CONTINUE;
	struct bk_hub_response r;
	size_t i = *replayed, n;
	uint64_t first;

	/* Decoding cannot fail: it succeeded when the frame arrived. */
	(void)bk_hub_response_decode(frame.data, frame.len, &r);
	if (r.wait_ms > 0) {
		uint64_t now_ms = monotonic_ms();

		r.wait_ms -= MIN(r.wait_ms, now_ms);
	}
	n = take_run(&r, bodies);
	first = r.message.id;
	while (result == CONTINUE && i < n) {
		r.message.id = first + i;
		r.message.body = bodies[i];
		if (i > 0)
			r.delivery = 0;
		result = deliver_message(s, &r);
		if (++i < n && i == *replayed + 1 && result == CONTINUE &&
		    s->events->bodies != NULL && is_plain(&r.message))
			i += s->events->bodies(s->arg, first + i, bodies + i,
			    n - i);
	}
	*replayed = i < n ? i : 0;
	return (result);
}

/* Deliver the messages that were buffered during a pause. The buffer is first
 * taken out of the subscription, because the callback may free the
 * subscription. */
static void
deliver_buffered(struct bk_hub_sub *s)
{
	struct bk_hub *h = s->hub;
	struct bk_buf *buffered = s->buffered;
	enum result result = CONTINUE;
	size_t replayed = s->replayed;

	s->buffered = NULL;
	s->replayed = 0;
	s->paused = false;
	while (result == CONTINUE && buffered != NULL &&
	    bk_buf_len(buffered) > 0) {
		const uint8_t *p = bk_buf_head(buffered);
		size_t len = bk_be32_get(p);

		result = replay_frame(s,
		    (struct bk_bytes){p + PREFIX_SIZE, len}, &replayed);
		if (replayed > 0)
			break;
		h->buffered -= PREFIX_SIZE + len;
		bk_buf_consume(buffered, PREFIX_SIZE + len);
	}
	if (result == PAUSED && bk_buf_len(buffered) > 0) {
		s->buffered = buffered;
		s->replayed = (uint8_t)replayed;
		return;
	}
	free_buffer(h, buffered);
	if (result == CONTINUE && s->state == BK_SUB_SUSPENDED)
		bk_hub_sub_retry(s);
}

void
bk_hub_sub_consume_now(struct bk_hub_sub *s)
{
	struct bk_hub_request *r = &s->hub->consume;

	/* Without a connection, do nothing now. The CONSUME is sent after the
	 * next successful SUBSCRIBE. */
	if (s->state != BK_SUB_ATTACHED && s->state != BK_SUB_SUSPENDED)
		return;
	r->topic = bk_hub_sub_topic(s);
	r->subscriber = bk_hub_sub_name(s);
	r->consumed = s->consumed;
	r->window = bk_hub_credit_window(s);
	if (bk_hub_request_encode(r, bk_hub_link_out(s->route->link)) == -1)
		bk_hub_sub_schedule_consume(s);
	else
		s->route->link->consumes++;
}

/* For each subscription in h->deferred, send its pending CONSUME request and
 * deliver its buffered messages. A subscription that joins the list meanwhile
 * waits for the next event loop iteration. */
static void
run_deferred(void *arg)
{
	struct bk_hub *h = arg;
	struct bk_hub_sub *s;
	bool consume_due;
	bool resumed;

	h->deferred_scheduled = false;
	bk_hub_outcomes_send(h);
	for (size_t n = h->ndeferred;
	     n > 0 && (s = TAILQ_FIRST(&h->deferred)) != NULL; n--) {
		consume_due = s->consume_due;
		resumed = s->resumed;
		bk_hub_sub_cancel_deferred(s);
		if (consume_due)
			bk_hub_sub_consume_now(s);
		if (resumed)
			deliver_buffered(s);
	}
	bk_hub_credit_grant(h);
}

void
bk_hub_deliver_fini(struct bk_hub *h)
{
	if (h->deferred_scheduled)
		bk_loop_later_cancel(h->loop, run_deferred, h);
}

void
bk_hub_sub_schedule_consume(struct bk_hub_sub *s)
{
	s->consume_due = true;
	if ((s->flags & BK_SUB_LIVE) == 0)
		bk_hub_route_acknowledged(s->route);
	defer(s);
}

void
bk_hub_consume(struct bk_hub_sub *s, uint64_t id)
{
	/* Ignore an id that is already acknowledged. Also ignore an id above
	 * the last one received. Such an id dates from before the hubs' data
	 * was restored or erased, and may now belong to a new message. */
	if (id <= s->consumed || id > s->seen || s->state == BK_SUB_ENDED)
		return;
	s->consumed = id;
	bk_hub_sub_schedule_consume(s);
}

void
bk_hub_sub_resume(struct bk_hub_sub *s)
{
	if (!s->paused)
		return;
	s->resumed = true;
	defer(s);
}
