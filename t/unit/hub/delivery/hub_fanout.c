/*
 * hub_fanout.c - tests the delivery of several messages per frame, flow control
 * by byte credit that subscribers grant, and the number of log reads that a
 * subscriber with a large backlog causes.
 *
 * limit: 300 s
 */
#include "base/varint.h"
#include "hub-relay/delivery/deliver_impl.h"
#include "hub-relay/persistence/log_impl.h"
#include "t/lib/fixtures/hub_world.h"
#include "wire/hedwig/hedwig_delivery.h"

#define PLENTY (UINT64_C(1) << 40)

/* What a subscriber has received. */
struct tally {
	uint64_t next; /* the id that the next message must have */
	size_t frames, messages, cost;
	int wrong;
};

static void
count_message(struct tally *t, const struct bk_hub_message *m)
{
	t->wrong += m->id != t->next++;
	t->messages++;
	t->cost += m->body.len;
}

/* Read frames and count them in `t` until the hub sends no more. */
static void
receive(struct client *c, struct tally *t)
{
	struct bk_hub_message m;
	struct bk_bytes encoded;
	struct bk_cursor batch;
	struct rig_frame *f;

	for (; (f = rig_next(c)) != NULL; free(f)) {
		t->frames++;
		t->cost += bk_hub_delivery_cost(0);
		if (f->r.has_message)
			count_message(t, &f->r.message);
		bk_cursor_init(&batch, f->r.deliveries.data,
		    f->r.deliveries.len);
		while (!bk_cursor_done(&batch) &&
		    bk_hub_deliveries_next(&batch, &encoded, &m))
			count_message(t, &m);
		t->wrong += !bk_cursor_done(&batch);
	}
}

/* Open a connection and subscribe to topic "t". If `credit` is not 0, turn on
 * flow control and allow the hub to send that many bytes. */
static struct client *
attach(struct world *w, const char *name, uint32_t window, uint64_t credit)
{
	struct bk_hub_request r = make_request(BK_HUB_REQ_SUBSCRIBE, "t", name);
	struct client *c = rig_connect(&w->hub);

	if (credit != 0)
		deliver_client_credit(c, credit);
	r.prefs = (struct bk_hub_prefs){.has_window = true, .window = window};
	r.sub_flags = BK_SUB_EXTENDED;
	if (request_code(c, r) != BK_HUB_OK)
		abort();
	return (c);
}

static void
test_batches(void)
{
	struct tally ours = {.next = 1}, old = {.next = 1};
	struct client *c, *d;
	struct world w;

	tap_case("only a client that grants credit gets batches");
	world_begin(&w);
	c = attach(&w, "ours", 700, PLENTY);
	d = attach(&w, "old", 0, 0);
	publish_many(w.pub, "t", 1000);
	receive(c, &ours);
	receive(d, &old);
	is_int(ours.messages, 700, "a batch ends where the window does");
	ok(ours.frames < 70, "the messages share %zu frames", ours.frames);
	is_int(old.frames, 1000, "another client gets one frame per message");
	send_consume(c, "t", "ours", 700);
	receive(c, &ours);
	is_int(ours.messages, 1000, "the rest is read from the log");
	ok(ours.frames < 100, "that takes few frames too");
	is_int(ours.wrong + old.wrong, 0, "all ids are in order");
	rig_close(c);
	rig_close(d);
	world_end(&w);
}

static void
test_credit(void)
{
	struct tally t = {.next = 1};
	struct client *c;
	struct world w;

	tap_case("delivery stops while a connection has no credit");
	world_begin(&w);
	c = attach(&w, "s", 0, 1);
	publish_many(w.pub, "t", 2000);
	receive(c, &t);
	is_int(t.frames, 1, "the last byte of credit buys one frame");
	is_int(request_code(c, make_request(BK_HUB_REQ_CLOSE, "other", "s")),
	    BK_HUB_OK, "requests still get responses");
	deliver_client_credit(c, UINT64_MAX);
	receive(c, &t);
	is_int(t.messages, 2000, "more credit resumes delivery");
	is_int(t.wrong, 0, "all ids are in order");
	rig_close(c);
	world_end(&w);
}

/* Return how many log reads the hub makes to deliver 100 messages from a
 * backlog of `megabytes`, when at most 2 messages may be unconsumed at a
 * time. */
static uint64_t
reads_with_backlog(int megabytes)
{
	static const uint8_t body[16 << 10];
	struct bk_hub_request r = {.type = BK_HUB_REQ_PUBLISH,
	    .topic = rig_text("t"),
	    .message.body = {body, sizeof(body)}};
	const struct log *log;
	struct client *c;
	struct world w;
	uint64_t reads, id;

	world_begin(&w);
	c = attach(&w, "s", 2, 0);
	for (int i = 0; i < megabytes * 64; i++)
		(void)request_code(w.pub, r);
	log = TAILQ_FIRST(&c->attached.served)->deliver->log;
	reads = log->nreads;
	for (id = 1; id <= 100 && next_id(c) == id; id++)
		send_consume(c, "t", "s", id);
	is_int(id, 101, "100 messages arrive in order");
	reads = log->nreads - reads;
	rig_close(c);
	world_end(&w);
	return (reads);
}

static void
test_deep_backlog(void)
{
	uint64_t shallow, deep;

	tap_case("the reads for a message do not grow with the backlog");
	shallow = reads_with_backlog(3);
	deep = reads_with_backlog(60);
	ok(deep < shallow + 25, "%d reads with 3 MB waiting, and %d with 60 MB",
	    (int)shallow, (int)deep);
}

/* Return how many log reads a subscriber starts while it catches up on 6 MB,
 * beside a stalled subscriber of `ntopics` other topics. Read-ahead adds reads. */
static uint64_t
reads_beside(int ntopics)
{
	static const uint8_t body[16 << 10];
	struct bk_hub_request r = {.type = BK_HUB_REQ_PUBLISH,
	    .topic = rig_text("t"),
	    .message.body = {body, sizeof(body)}};
	struct tally t = {.next = 1};
	struct client *slow, *c;
	const struct log *log;
	struct world w;
	uint64_t reads;
	char name[32];

	world_begin(&w);
	slow = rig_connect(&w.hub);
	rig_close(attach(&w, "s", 0, 0));
	for (int i = 0; i < 6 * 64; i++)
		(void)request_code(w.pub, r);
	r.message.body.len = 1;
	for (int i = 0; i <= ntopics; i++) {
		struct bk_hub_request s;

		(void)snprintf(name, sizeof(name), "other%d", i);
		s = make_request(BK_HUB_REQ_SUBSCRIBE, name, "slow");
		s.prefs =
		    (struct bk_hub_prefs){.has_window = true, .window = 1};
		s.sub_flags = BK_SUB_EXTENDED | BK_SUB_QUIET;
		(void)request_code(w.pub, s);
		r.topic = s.topic;
		(void)request_code(w.pub, r);
		(void)request_code(w.pub, r);
		s.sub_flags = BK_SUB_EXTENDED;
		(void)rig_send(slow, s);
	}
	rig_advance(&w.hub, 3 * BK_SECOND);
	log = TAILQ_FIRST(&slow->attached.served)->deliver->log;
	reads = log->nreads;
	c = attach(&w, "s", 0, 0);
	receive(c, &t);
	is_int(t.messages, 6 * 64, "the whole backlog arrives");
	reads = log->nreads - reads;
	rig_close(c);
	rig_close(slow);
	world_end(&w);
	return (reads);
}

static void
test_stalled_neighbour(void)
{
	uint64_t alone, beside;

	tap_case("stalled subscriptions do not turn off another's read-ahead");
	alone = reads_beside(0);
	beside = reads_beside(150);
	ok(beside > alone * 9 / 10, "%d reads alone, and %d beside 150 topics",
	    (int)alone, (int)beside);
}

#define RESTORE_ID UINT64_C(0xfedcba987654)

static bool
same_message(const struct bk_hub_message *a, const struct bk_hub_message *b)
{
	return (bk_bytes_equal(a->body, b->body) &&
	    bk_bytes_equal(a->region, b->region) && a->has_id == b->has_id &&
	    a->id == b->id && bk_bytes_equal(a->vector, b->vector) &&
	    bk_bytes_equal(a->header, b->header) && a->time_ms == b->time_ms &&
	    a->restore_id == b->restore_id);
}

/* Return whether the batch decoder and bk_hub_message_decode() agree on the
 * message in `element`, which starts with a one-byte length. */
static bool
decoders_agree(const uint8_t *element)
{
	struct bk_bytes encoded = {element + 1, element[0]};
	struct bk_hub_message fast, general;
	bool valid = bk_hub_message_decode(encoded, &general) == BK_OK;
	struct bk_cursor batch;

	bk_cursor_init(&batch, element, 1 + encoded.len);
	return (bk_hub_deliveries_next(&batch, &encoded, &fast) == valid &&
	    (!valid || same_message(&fast, &general)));
}

static void
test_decoders(uint64_t restore_id)
{
	const struct bk_hub_message m = {.body = rig_text("body"),
	    .region = rig_text("here"),
	    .has_id = true,
	    .id = 300,
	    .restore_id = restore_id,
	    .time_ms = INT64_C(1798252789000)};
	struct bk_buf good = {0};
	uint8_t bytes[64] = {0};
	uint64_t v, got;
	size_t len;
	int wrong = 0;

	tap_case(restore_id == 0 ?
		"the fast decoders agree with the general ones" :
		"the fast decoders agree on a restore id");
	for (v = UINT64_MAX; v > 0; v >>= 1) {
		len = bk_varint_put(bytes, v);
		for (size_t size = 0; size < 12; size++)
			if (size < len)
				wrong += bk_varint_get(bytes, bytes + size,
					     &got) != NULL;
			else
				wrong += bk_varint_get(bytes, bytes + size,
					     &got) != bytes + len ||
				    got != v;
	}
	is_int(wrong, 0, "varints of every length are decoded or rejected");
	(void)bk_hub_message_put(&m, &good);
	len = bk_buf_len(&good);
	is_int(bk_hub_message_size(&m), len, "the size of a message is known");
	for (size_t at = 0; at <= len; at++)
		for (size_t byte = 0; byte < (at == 0 ? len : 256); byte++) {
			bytes[0] = (uint8_t)len;
			memcpy(bytes + 1, bk_buf_head(&good), len);
			bytes[at] = (uint8_t)byte;
			wrong += !decoders_agree(bytes);
		}
	is_int(wrong, 0, "so are messages that are cut short or altered");
	bk_buf_fini(&good);
}

/* Decode the first messages of `bytes` with the fast decoder, which takes a run
 * of consecutive messages at once, and again one message at a time. Return the
 * number of messages in the run, or -1 if the results differ. */
static int
checked_run(struct bk_bytes bytes)
{
	struct bk_cursor fast, general;
	struct bk_hub_message first, m;
	struct bk_bytes encoded;
	struct bk_hub_run run;

	bk_cursor_init(&fast, bytes.data, bytes.len);
	general = fast;
	bk_hub_run_peek(fast, &run);
	for (size_t i = 0; i < run.n; i++) {
		if (!bk_hub_deliveries_next(&general, &encoded, &m))
			return (-1);
		if (i == 0)
			first = m;
		first.id = run.first + i;
		first.body = run.bodies[i];
		if (!same_message(&first, &m) || m.header.len > 0)
			return (-1);
	}
	bk_hub_run_skip(&fast, &run, run.n);
	return (fast.p == general.p ? (int)run.n : -1);
}

/* Fill `batch` with six messages whose ids start at `id`. */
static struct bk_bytes
six_messages(struct bk_buf *batch, const char *region, uint64_t id,
    uint64_t restore_id)
{
	struct bk_hub_message m = {.region = rig_text(region),
	    .has_id = true,
	    .restore_id = restore_id,
	    .time_ms = INT64_C(1798252789000)};
	struct bk_buf one = {0};

	bk_buf_fini(batch);
	for (size_t i = 0; i < 6; i++) {
		m.body = (struct bk_bytes){(const uint8_t *)"abcdef", i + 1};
		m.id = id + i;
		(void)bk_hub_message_put(&m, &one);
		(void)bk_buf_put_varint(batch, bk_buf_len(&one));
		(void)bk_buf_put(batch, bk_buf_head(&one), bk_buf_len(&one));
		bk_buf_fini(&one);
	}
	return (bk_buf_content(batch));
}

static void
test_runs(uint64_t restore_id)
{
	struct bk_buf batch = {0};
	struct bk_bytes all;
	int wrong = 0;

	tap_case(restore_id == 0 ?
		"a run of a batch agrees with its single messages" :
		"messages with a restore id form runs too");
	is_int(checked_run(six_messages(&batch, "r", 1, restore_id)), 6,
	    "similar messages form one run");
	is_int(checked_run(six_messages(&batch, "abc", 254, restore_id)), 2,
	    "a run ends before an id that is a multiple of 128");
	is_int(checked_run(
		   six_messages(&batch, "r", UINT64_C(1) << 60, restore_id)),
	    restore_id == 0 ? 6 : 1,
	    "a very long id together with a restore id ends a run");
	all = six_messages(&batch, "a long region name", 70000, restore_id);
	is_int(checked_run(all), 6, "a long region name does not end a run");
	for (size_t at = 0; at < all.len; at++) {
		wrong += checked_run((struct bk_bytes){all.data, at}) == -1;
		for (int i = 0; i < 256; i++) {
			batch.data[at]++;
			wrong += checked_run(all) == -1;
		}
	}
	is_int(wrong, 0, "a batch that is cut short or altered agrees too");
	bk_buf_fini(&batch);
}

int
main(void)
{
	test_decoders(0);
	test_decoders(RESTORE_ID);
	test_runs(0);
	test_runs(RESTORE_ID);
	test_batches();
	test_credit();
	test_deep_backlog();
	test_stalled_neighbour();
	return (tap_done());
}
