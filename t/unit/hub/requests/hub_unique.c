/* hub_unique.c - tests that a topic stores one message for each unique id. */
#include "hub-relay/subscriptions/producers.h"
#include "t/lib/fixtures/hub_client_ops.h"
#include "wire/hedwig/hedwig_unique.h"

#define MINUTE (60 * BK_SECOND)
#define KEY 0xfeed

struct outcome {
	uint64_t id;
	bool is_repeat;
};

static struct sim_cluster *cluster;
static struct rig rig;
static struct client *client;

static void
open_hub(void)
{
	rig = (struct rig){0};
	if (rig_open(&rig, cluster, "a1") != BK_OK)
		abort();
	client = rig_connect(&rig);
}

static void
begin(const char *name)
{
	tap_case("%s", name);
	cluster = sim_cluster_new(1, 3);
	open_hub();
}

/* An orderly release writes a snapshot. After a kill, the next hub replays the log. */
static void
change_hub(bool is_orderly)
{
	rig_close(client);
	if (is_orderly)
		is_int(rig_release(&rig), BK_OK, "the shard is released");
	rig_kill(&rig);
	open_hub();
}

static void
end(void)
{
	rig_close(client);
	rig_kill(&rig);
	rig_finish(cluster);
}

/* `attempt` stands for the random bits, in which two publishers of one id differ. */
static struct bk_hub_request
unique(const char *topic, uint64_t key, uint64_t attempt)
{
	return ((struct bk_hub_request){.type = BK_HUB_REQ_PUBLISH,
	    .topic = rig_text(topic),
	    .message.body = rig_text("m"),
	    .producer = key,
	    .number = BK_HUB_UNIQUE | attempt});
}

static struct outcome
next_outcome(struct client *c)
{
	struct rig_frame *f = rig_next(c);
	struct outcome o = {0};

	if (f != NULL && f->r.code == BK_HUB_OK)
		o = (struct outcome){f->r.id, f->r.is_repeat};
	free(f);
	return (o);
}

static void
expect(struct bk_hub_request r, uint64_t id, bool is_repeat, const char *what)
{
	struct outcome o;

	(void)rig_send(client, r);
	o = next_outcome(client);
	ok(o.id == id && o.is_repeat == is_repeat,
	    "%s (id %" PRIu64 ", repeat %d)", what, o.id, o.is_repeat);
}

static void
keep_topic(void)
{
	struct bk_hub_request r =
	    make_request(BK_HUB_REQ_SET_RETENTION, "t", "");

	r.keep.count = 1000;
	is_int(request_code(client, r), BK_HUB_OK,
	    "the topic gets a retention rule");
}

static void
test_window(void)
{
	begin(
	    "an id is taken for ten minutes from its first message, on every hub");
	keep_topic();
	expect(unique("t", KEY, 9), 1, false, "the first message is stored");
	expect(unique("t", KEY, 9), 1, false, "a resent request is no repeat");
	expect(unique("t", KEY + 1, 9), 2, false, "another id is stored");
	expect(unique("u", KEY, 8), 1, false, "another topic has its own ids");
	for (int i = 0; i < 3; i++) {
		change_hub(i == 1);
		expect(unique("t", KEY, 10), 1, true, "a new hub knows the id");
	}
	rig_advance(&rig, 9 * MINUTE + 50 * BK_SECOND);
	expect(unique("t", KEY, 10), 1, true, "a late repeat stores nothing");
	rig_advance(&rig, 12 * BK_SECOND);
	expect(unique("t", KEY, 1), 3, false, "the id is free again");
	change_hub(false);
	expect(unique("t", KEY, 2), 3, true,
	    "a replay keeps the newer message's id");
	end();
}

static void
test_waiting(void)
{
	const uint64_t waits = BK_HUB_UNIQUE_WAITS | 5;

	begin(
	    "a waiting publisher may resend for long, but keeps the id from nobody");
	keep_topic();
	expect(unique("t", KEY, waits), 1, false,
	    "the first message is stored");
	rig_advance(&rig, 15 * MINUTE);
	expect(unique("t", KEY, waits), 1, false, "its request is still known");
	expect(unique("t", KEY, waits + 1), 2, false,
	    "another publisher gets the id");
	end();
}

static void
test_repeat_waits(void)
{
	struct client *second;

	begin("a repeat is confirmed only when the first message is stored");
	second = rig_connect(&rig);
	(void)rig_send(client, unique("t", KEY, 1));
	(void)rig_send(second, unique("t", KEY, 2));
	/* No simulated time has passed, so no bookie has seen the message. */
	rig_read(second);
	ok(second->first == NULL, "the repeat has no response yet");
	is_int(next_outcome(second).id, 1, "the response follows");
	rig_close(second);
	end();
}

static void
test_delayed(void)
{
	struct bk_hub_request r = unique("t", KEY, 1);

	begin("an id covers a delayed message, before and after it is due");
	keep_topic();
	r.due = (struct bk_hub_due){BK_DUE_AFTER, 60000};
	expect(r, 1, false, "the first message gets a delay id");
	r.number++;
	change_hub(false);
	expect(r, 1, true, "the repeat gets the same");
	rig_advance(&rig, 3 * MINUTE);
	expect(r, 1, true, "so does a repeat after the delay");
	is_int(publish_to(client, "t", "next"), 2, "the topic has one message");
	end();
}

static void
test_unused_topic(void)
{
	static char body[1 << 19];

	begin("snapshots do not remove a topic whose ids are taken");
	memset(body, 'x', sizeof(body) - 1);
	expect(unique("t", KEY, 1), 1, false, "the first message is stored");
	for (int i = 0; i < 160; i++) {
		(void)publish_to(client, "busy", body);
		rig_advance(&rig, BK_SECOND / 2);
	}
	expect(unique("t", KEY, 2), 1, true, "the id is still taken");
	end();
}

static void
test_malformed(void)
{
	static const uint8_t empty_item[8];
	struct bk_hub_request r = unique("t", KEY, 1);

	begin("a unique request needs a key and a single message");
	r.more = (struct bk_bytes){empty_item, sizeof(empty_item)};
	is_int(request_code(client, r), BK_HUB_MALFORMED, "a batch is refused");
	is_int(request_code(client, unique("t", 0, 1)), BK_HUB_MALFORMED,
	    "the key 0 is refused");
	end();
}

/* Record one more id than a shard can hold, with `per_second` ids in each second. */
static uint64_t
forgotten_at(uint64_t per_second)
{
	struct producers *p = producers_new();
	uint64_t id, forgotten;

	producers_record(p, 0, 7, 1, 1, 0);
	for (uint64_t i = 1; i <= PRODUCERS_MAX + PRODUCERS_PER_TOPIC + 1; i++)
		producers_record(p, 0, i << 8, BK_HUB_UNIQUE, i,
		    (int64_t)(1000 + i * 1000 / per_second));
	ok(producers_seen(p, 0, 7, 1, &id),
	    "the oldest ordinary publisher is remembered");
	forgotten = producers_forgotten(p);
	producers_free(p);
	return (forgotten);
}

static void
test_flood(void)
{
	tap_case(
	    "a flood of ids evicts only ids, and only early evictions count");
	is_int(forgotten_at(350), 0, "expired ids make room");
	is_int(forgotten_at(10000), (PRODUCERS_MAX + PRODUCERS_PER_TOPIC) / 8,
	    "an eighth is forgotten early");
}

int
main(void)
{
	test_window();
	test_waiting();
	test_repeat_waits();
	test_delayed();
	test_unused_topic();
	test_malformed();
	test_flood();
	return (tap_done());
}
