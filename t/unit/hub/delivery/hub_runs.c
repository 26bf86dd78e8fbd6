/*
 * hub_runs.c - tests the delivery of packed log entries to clients with and without
 * support for runs, with random requests, windows and acknowledgements. Entries are
 * unpacked for some clients while others are reading them.
 */
#include "t/lib/fixtures/hub_world.h"

#include "hub-relay/persistence/record.h"
#include "hub-relay/shard/shard_impl.h"
#include "wire/hedwig/hedwig_delivery.h"
#include "wire/hedwig/hedwig_publish.h"

#include <sys/param.h>

#define SEEDS 10
#define STEPS 150
#define READERS 6

static const char *const topics[] = {"t", "u"};
static uint8_t noise[80000];

struct reader {
	struct client *client;
	char name[2];
	size_t topic;
	uint32_t level, window;
	uint64_t received, consumed;
	bool adapts;      /* it requests a random window in each CONSUME */
	uint64_t allowed; /* the last id that any of its windows has admitted */
	size_t in_runs, wrong;
};

static uint32_t
below(uint32_t n)
{
	return ((uint32_t)lrand48() % n);
}

/* Return the body that a message must have. A few are empty or exceed an entry. */
static struct bk_bytes
body_of(size_t topic, uint64_t id)
{
	uint64_t hash = (id * 2 + topic) * UINT64_C(0x9e3779b97f4a7c15) >> 32;

	return ((struct bk_bytes){noise + hash % 997,
	    (size_t)(hash % 1999 == 0 ? 70000 : hash % 200)});
}

/* Publish a request of random length, and advance *last past its messages. */
static void
publish_some(struct client *pub, size_t topic, uint64_t *last)
{
	struct bk_hub_request r =
	    make_request(BK_HUB_REQ_PUBLISH, topics[topic], "");
	struct bk_buf more = {0};

	r.message.body = body_of(topic, ++*last);
	for (uint32_t n = below(below(2) == 0 ? 4 : 900); n > 0; n--)
		(void)bk_hub_item_put(&more, body_of(topic, ++*last),
		    (struct bk_bytes){0});
	r.more = bk_buf_content(&more);
	if (request_code(pub, r) != BK_HUB_OK)
		abort();
	bk_buf_fini(&more);
}

/* Connect a reader, which resumes after the last message that it has consumed. */
static void
attach(struct world *w, struct reader *r)
{
	struct bk_hub_request request =
	    make_request(BK_HUB_REQ_SUBSCRIBE, topics[r->topic], r->name);

	r->client = rig_connect(&w->hub);
	r->received = r->consumed;
	r->allowed = r->consumed + r->window;
	client_streams(r->client)->level = r->level;
	deliver_client_credit(r->client, UINT64_C(1) << 40);
	request.prefs =
	    (struct bk_hub_prefs){.has_window = true, .window = r->window};
	request.sub_flags = BK_SUB_EXTENDED;
	if (request_code(r->client, request) != BK_HUB_OK)
		abort();
}

static void
check_message(struct reader *r, uint64_t id, struct bk_bytes body)
{
	r->wrong += id != ++r->received || id > r->allowed ||
	    !bk_bytes_equal(body, body_of(r->topic, id));
}

static void
check_frame(struct reader *r, const struct bk_hub_response *f)
{
	struct bk_bytes bodies[BK_HUB_RUN_MAX], encoded;
	struct bk_hub_message m;
	struct bk_cursor c;
	size_t n;

	if (f->has_message)
		check_message(r, f->message.id, f->message.body);
	bk_cursor_init(&c, f->run.data, f->run.len);
	r->in_runs += n = bk_hub_bodies_take(&c, bodies, BK_HUB_RUN_MAX);
	for (size_t i = 0; i < n; i++)
		check_message(r, f->message.id + 1 + i, bodies[i]);
	bk_cursor_init(&c, f->deliveries.data, f->deliveries.len);
	while (!bk_cursor_done(&c) && bk_hub_deliveries_next(&c, &encoded, &m))
		check_message(r, m.id, m.body);
}

/* Check the frames that have arrived, and acknowledge all but up to `keep` messages.
 * Return true if any is acknowledged. */
static bool
receive(struct reader *r, uint32_t keep)
{
	struct bk_hub_request request =
	    make_request(BK_HUB_REQ_CONSUME, topics[r->topic], r->name);
	struct rig_frame *f;

	for (; (f = rig_next(r->client)) != NULL; free(f))
		check_frame(r, &f->r);
	if (r->received <= r->consumed + keep)
		return (false);
	request.consumed = r->consumed = r->received - keep;
	request.window = r->adapts ? 1 + below(2000) : 0;
	r->allowed =
	    MAX(r->allowed, r->consumed + MAX(r->window, request.window));
	(void)rig_send(r->client, request);
	return (true);
}

static void
test_seed(long seed)
{
	struct reader readers[READERS], *r;
	uint64_t last[2] = {0};
	struct world w;

	srand48(seed);
	world_begin(&w);
	for (size_t i = 0; i < READERS; i++) {
		readers[i] = (struct reader){.name = {(char)('a' + i)},
		    .topic = i % 2,
		    .adapts = i % 3 == 0,
		    .level = i < 2 ? 0 : BK_HUB_FEATURES,
		    .window = 20 + below(i < 4 ? 200 : 5000)};
		attach(&w, &readers[i]);
	}
	for (int step = 0; step < STEPS; step++) {
		size_t topic = below(2);

		if (below(3) == 0)
			publish_some(w.pub, topic, &last[topic]);
		r = &readers[below(READERS)];
		(void)receive(r, below(20));
		if (below(10) == 0) {
			rig_close(r->client);
			attach(&w, r);
		}
	}
	for (r = readers; r < readers + READERS; r++) {
		while (receive(r, 0))
			continue;
		ok(r->wrong == 0 && r->received == last[r->topic],
		    "seed %ld: %s gets every message in order, within its window",
		    seed, r->name);
		ok((r->in_runs > 0) == (r->level == BK_HUB_FEATURES),
		    "seed %ld: %s gets runs only if it supports them", seed,
		    r->name);
		rig_close(r->client);
	}
	world_end(&w);
}

static void
test_malformed(void)
{
	struct reader r = {.name = "a", .level = BK_HUB_FEATURES, .window = 1};
	const struct log_entry *entry;
	uint64_t last = 0;
	struct world w;

	tap_case("a subscriber is not moved past a malformed packed entry");
	srand48(1);
	world_begin(&w);
	attach(&w, &r);
	while (last < 3000)
		publish_some(w.pub, 0, &last);
	for (uint32_t i = 0; i < 20; i++) {
		entry = log_cached(w.hub.shard->log,
		    (struct bk_shard_position){1, i});
		if (entry != NULL && entry->payload.len > 10000 &&
		    entry->payload.data[0] == ENTRY_VERSION_NEWEST)
			((uint8_t *)(uintptr_t)
				entry->payload.data)[ENTRY_HEAD] = 0x7f;
	}
	while (receive(&r, 0))
		continue;
	ok(r.received < last, "delivery stops");
	is_int(r.wrong, 0, "no later message is delivered");
	rig_close(r.client);
	world_end(&w);
}

/* Return the size of the largest entry from the entry *next on, and advance *next to
 * the end of the log. */
static size_t
largest_entry(const struct world *w, uint32_t *next)
{
	const struct log_entry *entry;
	size_t largest = 0;

	for (; (entry = log_cached(w->hub.shard->log,
		    (struct bk_shard_position){1, *next})) != NULL;
	     ++*next)
		largest = MAX(largest, entry->payload.len);
	return (largest);
}

/* Publish one request with 900 messages. Every `step`th has a header, which ends a run. */
static void
publish_runs(struct client *pub, int step)
{
	struct bk_hub_request r = make_request(BK_HUB_REQ_PUBLISH, "t", "");
	struct bk_buf more = {0};

	r.message.body = (struct bk_bytes){noise, 400};
	for (int i = 1; i < 900; i++)
		(void)bk_hub_item_put(&more, r.message.body,
		    (struct bk_bytes){(const uint8_t *)"\x12\x01x",
			i % step == 0 ? 3 : 0});
	r.more = bk_buf_content(&more);
	if (request_code(pub, r) != BK_HUB_OK)
		abort();
	bk_buf_fini(&more);
}

static void
test_entry_sizes(void)
{
	uint32_t next = 0;
	struct world w;

	tap_case("only long runs are stored in larger entries");
	world_begin(&w);
	publish_runs(w.pub, 8);
	is_int(largest_entry(&w, &next) / 1024, LOG_ENTRY_SIZE / 1024,
	    "short runs");
	publish_runs(w.pub, 1000);
	is_int(largest_entry(&w, &next) / 1024, LOG_BULK_ENTRY_SIZE / 1024,
	    "long runs");
	/* The first entry after long runs may still be large. */
	publish_runs(w.pub, 8);
	(void)largest_entry(&w, &next);
	publish_runs(w.pub, 8);
	is_int(largest_entry(&w, &next) / 1024, LOG_ENTRY_SIZE / 1024,
	    "short runs again");
	world_end(&w);
}

int
main(void)
{
	for (size_t i = 0; i < sizeof(noise); i++)
		noise[i] = (uint8_t)below(256);
	tap_case("runs reach live and lagging subscribers of each level");
	for (long seed = 0; seed < SEEDS; seed++)
		test_seed(seed);
	test_malformed();
	test_entry_sizes();
	return (tap_done());
}
