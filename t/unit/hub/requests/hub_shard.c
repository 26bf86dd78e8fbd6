/*
 * hub_shard.c - tests the response to each operation on a shard, and the state
 * that a new owner of the shard finds.
 */
#include "hub-relay/shard/shard_impl.h"
#include "t/lib/fixtures/hub_world.h"
#include "wire/hedwig/hedwig_publish.h"

static void
test_publish(void)
{
	struct world w;
	struct client *c;
	struct rig_frame *f;

	tap_case("a subscriber receives a message published after it "
		 "subscribed");
	world_begin(&w);
	is_int(publish_to(w.pub, "t", "first"), 1,
	    "the first message has id 1");
	c = rig_connect(&w.hub);
	(void)rig_send(c, make_request(BK_HUB_REQ_SUBSCRIBE, "t", "s"));
	(void)send_publish(w.pub, "t", "second");
	f = rig_next(c);
	ok(f != NULL && !f->r.has_message && f->r.has_prefs && f->r.last == 1,
	    "the response with the preferences precedes any delivery");
	free(f);
	f = rig_next(c);
	ok(f != NULL && f->r.has_message && f->r.message.id == 2,
	    "the subscriber gets the later message");
	is_mem(f->r.message.body.data, f->r.message.body.len, "second", 6,
	    "the delivery has the body");
	is_mem(f->r.message.region.data, f->r.message.region.len, "here", 4,
	    "the delivery has the region");
	is_mem(f->r.topic.data, f->r.topic.len, "t", 1,
	    "the delivery has the topic");
	is_int(f->r.delivery, 1, "the delivery count is 1");
	free(f);
	rig_close(c);
	world_end(&w);
}

static void
test_modes(void)
{
	struct world w;
	struct client *c, *d;
	struct bk_hub_request cut =
	    make_request(BK_HUB_REQ_SUBSCRIBE, "t", "s");

	tap_case("CREATE and ATTACH depend on whether the subscription exists "
		 "and is open");
	world_begin(&w);
	c = rig_connect(&w.hub);
	d = rig_connect(&w.hub);
	cut.mode = BK_HUB_CREATE;
	is_int(subscribe_as(c, "t", "s", BK_HUB_ATTACH), BK_HUB_NOT_SUBSCRIBED,
	    "ATTACH to a missing subscription fails");
	is_int(subscribe_as(c, "t", "s", BK_HUB_CREATE), BK_HUB_OK,
	    "CREATE succeeds");
	is_int(subscribe_as(d, "t", "s", BK_HUB_CREATE), BK_HUB_SUBSCRIBED,
	    "a second CREATE fails");
	(void)rig_send(d, cut);
	rig_advance(&w.hub, 50 * BK_MS);
	rig_close(c);
	is_int(next_code(d), BK_HUB_OK,
	    "CREATE attaches after the first connection is lost");
	is_int(request_code(d, make_request(BK_HUB_REQ_CLOSE, "t", "s")),
	    BK_HUB_OK, "the subscription is closed");
	is_int(subscribe_as(d, "t", "s", BK_HUB_CREATE), BK_HUB_SUBSCRIBED,
	    "CREATE of a closed subscription fails");
	is_int(subscribe_as(d, "t", "s", BK_HUB_ATTACH), BK_HUB_OK,
	    "ATTACH to a closed subscription succeeds");
	is_int(request_code(w.pub,
		   make_request(BK_HUB_REQ_UNSUBSCRIBE, "t", "s")),
	    BK_HUB_OK, "another connection can unsubscribe");
	is_int(request_code(w.pub,
		   make_request(BK_HUB_REQ_UNSUBSCRIBE, "t", "s")),
	    BK_HUB_NOT_SUBSCRIBED, "a second UNSUBSCRIBE fails");
	(void)publish_to(w.pub, "t", "x");
	ok(rig_silent(d), "the old connection receives nothing more");
	is_int(subscribe_to(w.pub, "t", "__hub"), BK_HUB_OK,
	    "a subscriber name of a remote hub is accepted");
	rig_close(d);
	world_end(&w);
}

static void
test_one_connection(void)
{
	struct world w;
	struct client *c, *d;
	struct bk_hub_request r = make_request(BK_HUB_REQ_SUBSCRIBE, "t", "s");
	struct rig_frame *f;

	tap_case("only one connection at a time has a subscription");
	world_begin(&w);
	c = rig_connect(&w.hub);
	d = rig_connect(&w.hub);
	is_int(subscribe_to(c, "t", "s"), BK_HUB_OK,
	    "the first connection subscribes");
	is_int(subscribe_to(d, "t", "s"), BK_HUB_BUSY,
	    "a second connection is refused");
	(void)rig_send(d, r);
	rig_advance(&w.hub, 50 * BK_MS);
	rig_close(c);
	is_int(next_code(d), BK_HUB_OK,
	    "the second succeeds if the first closes meanwhile");

	c = rig_connect(&w.hub);
	r.force = true;
	is_int(request_code(c, r), BK_HUB_OK,
	    "a forced attach takes the subscription");
	f = rig_next(d);
	ok(f != NULL && f->r.event == BK_HUB_FORCED_CLOSED,
	    "the old connection gets FORCED_CLOSED");
	free(f);
	ok(rig_silent(d), "the old connection gets that event only once");
	(void)publish_to(w.pub, "t", "x");
	is_int(next_id(c), 1, "the new connection gets the next message");
	ok(rig_silent(d), "the old connection gets no message");
	is_int(request_code(d, r), BK_HUB_BUSY,
	    "the old connection cannot force its way back");
	rig_advance(&w.hub, BK_MS);
	ok(d->gone, "the old connection is closed");
	rig_close(d);
	d = rig_connect(&w.hub);
	c->vanished = true;
	is_int(subscribe_to(d, "t", "s"), BK_HUB_BUSY,
	    "a vanished client still has the subscription at first");
	rig_advance(&w.hub, 3 * BK_SECOND);
	is_int(subscribe_to(d, "t", "s"), BK_HUB_OK,
	    "the subscription is free once the probe fails");
	rig_close(c);
	rig_close(d);
	world_end(&w);
}

static void
test_preferences(void)
{
	struct world w;
	struct client *c;
	struct bk_hub_request r = make_request(BK_HUB_REQ_SUBSCRIBE, "t", "s");
	struct rig_frame *f;
	struct bk_buf map;

	tap_case("preferences are merged and survive a takeover");
	world_begin(&w);
	c = rig_connect(&w.hub);
	r.prefs.has_filter = true;
	r.prefs.filter = rig_text("org.apache.Filter");
	is_int(request_code(c, r), BK_HUB_BAD_FILTER,
	    "an unknown filter is refused");
	is_int(subscribe_as(c, "t", "s", BK_HUB_ATTACH), BK_HUB_NOT_SUBSCRIBED,
	    "the refused request creates no subscription");
	bk_buf_init(&map);
	(void)bk_hub_map_put(&map, rig_text("a"), rig_text("1"));
	r.prefs = (struct bk_hub_prefs){.has_options = true,
	    .options = {bk_buf_head(&map), bk_buf_len(&map)},
	    .has_window = true,
	    .window = 50};
	is_int(request_code(c, r), BK_HUB_OK,
	    "subscribing with preferences succeeds");
	bk_buf_consume(&map, bk_buf_len(&map));
	(void)bk_hub_map_put(&map, rig_text("b"), rig_text("2"));
	r.prefs = (struct bk_hub_prefs){.has_options = true,
	    .options = {bk_buf_head(&map), bk_buf_len(&map)},
	    .has_bound = true,
	    .bound = 100};
	is_int(request_code(c, r), BK_HUB_OK,
	    "subscribing with other preferences succeeds");
	rig_close(c);
	take_over(&w);
	c = rig_connect(&w.hub);
	(void)rig_send(c, make_request(BK_HUB_REQ_SUBSCRIBE, "t", "s"));
	f = rig_next(c);
	ok(f != NULL && f->r.prefs.window == 50 && f->r.prefs.bound == 100,
	    "the merged preferences survive a takeover");
	bk_buf_consume(&map, bk_buf_len(&map));
	(void)bk_hub_map_put(&map, rig_text("a"), rig_text("1"));
	(void)bk_hub_map_put(&map, rig_text("b"), rig_text("2"));
	is_mem(f->r.prefs.options.data, f->r.prefs.options.len,
	    bk_buf_head(&map), bk_buf_len(&map),
	    "options are merged key by key");
	free(f);
	bk_buf_fini(&map);
	rig_close(c);
	world_end(&w);
}

static void
test_options_limit(void)
{
	static const uint8_t value[30000];
	struct world w;
	struct bk_hub_request r = make_request(BK_HUB_REQ_SUBSCRIBE, "t", "s");
	struct bk_buf map;
	int codes[3];

	tap_case(
	    "repeated SUBSCRIBE requests cannot add options without limit");
	world_begin(&w);
	for (int i = 0; i < 3; i++) {
		bk_buf_init(&map);
		(void)bk_hub_map_put(&map,
		    (struct bk_bytes){(const uint8_t *)"abc" + i, 1},
		    (struct bk_bytes){value, sizeof(value)});
		r.prefs = (struct bk_hub_prefs){.has_options = true,
		    .options = {bk_buf_head(&map), bk_buf_len(&map)}};
		codes[i] = request_code(w.pub, r);
		bk_buf_fini(&map);
	}
	ok(codes[0] == BK_HUB_OK && codes[1] == BK_HUB_OK,
	    "two large options are accepted");
	is_int(codes[2], BK_HUB_MALFORMED, "a third large option is refused");
	is_int(subscribe_to(w.pub, "t", "s"), BK_HUB_OK,
	    "the subscription is still usable");
	world_end(&w);
}

static void
test_positions(void)
{
	struct world w;
	struct client *c;

	tap_case("CONSUME moves the position forwards, and it survives a "
		 "takeover");
	world_begin(&w);
	c = rig_connect(&w.hub);
	(void)subscribe_to(c, "t", "s");
	publish_many(w.pub, "t", 10);
	is_int(count_from(c, 1), 10, "ten messages are delivered");
	send_consume(c, "t", "s", 6);
	send_consume(c, "t", "s", 4);
	send_consume(c, "t", "nobody", 4);
	send_consume(c, "nothing", "s", 4);
	ok(rig_silent(c), "CONSUME has no response");
	rig_close(c);
	c = rig_connect(&w.hub);
	is_int(subscribe_to(c, "t", "s"), BK_HUB_OK,
	    "the subscriber attaches again");
	is_int(next_id(c), 7, "delivery resumes after the highest consumed id");
	is_int(count_from(c, 8), 3, "the remaining messages follow");
	send_consume(c, "t", "s", 1000000);
	is_int(publish_to(w.pub, "t", "x"), 11, "another message is published");
	is_int(next_id(c), 11,
	    "a CONSUME beyond the end does not skip later messages");
	rig_close(c);
	rig_advance(&w.hub, 3 * BK_SECOND);
	take_over(&w);
	c = rig_connect(&w.hub);
	(void)subscribe_to(c, "t", "s");
	is_int(count_from(c, 11), 1, "the position survives a takeover");
	rig_close(c);
	world_end(&w);
}

static uint64_t
seek(struct client *c, enum bk_hub_seek how, uint64_t to)
{
	struct bk_hub_request r = make_request(BK_HUB_REQ_SUBSCRIBE, "t", "s");
	struct rig_frame *f;
	uint64_t consumed = UINT64_MAX;

	r.seek = how;
	r.seek_to = to;
	r.sub_flags = BK_SUB_QUIET | BK_SUB_EXTENDED;
	(void)rig_send(c, r);
	f = rig_next(c);
	if (f != NULL && f->r.code == BK_HUB_OK)
		consumed = f->r.consumed;
	free(f);
	return (consumed);
}

static void
test_seek(void)
{
	struct world w;
	struct client *c;
	struct bk_hub_request r =
	    make_request(BK_HUB_REQ_SUBSCRIBE, "t", "live");

	tap_case("a seek moves the position within the topic's messages");
	world_begin(&w);
	c = rig_connect(&w.hub);
	is_int(seek(c, BK_SEEK_NONE, 0), 0, "a quiet subscription is created");
	publish_many(w.pub, "t", 20);
	ok(rig_silent(c), "a quiet subscription gets no delivery");
	is_int(seek(c, BK_SEEK_NONE, 0), 0,
	    "a quiet request reports the position");
	is_int(seek(c, BK_SEEK_ID, 8), 7, "seeking to an id works");
	is_int(seek(c, BK_SEEK_SKIP, 5), 12, "skipping messages works");
	is_int(seek(c, BK_SEEK_SKIP, 500), 20, "skipping stops at the end");
	is_int(seek(c, BK_SEEK_START, 0), 0, "seeking to the start works");
	is_int(seek(c, BK_SEEK_END, 0), 20, "seeking to the end works");
	is_int(seek(c, BK_SEEK_ID, 15), 14, "seeking backwards works");
	is_int(subscribe_to(c, "t", "s"), BK_HUB_OK, "the subscriber attaches");
	is_int(count_from(c, 15), 6, "delivery starts at the sought id");
	r.sub_flags = BK_SUB_LIVE | BK_SUB_EXTENDED;
	is_int(request_code(w.pub, r), BK_HUB_OK,
	    "a transient subscriber attaches");
	is_int(request_code(c,
		   make_request(BK_HUB_REQ_UNSUBSCRIBE, "t", "live")),
	    BK_HUB_NOT_SUBSCRIBED,
	    "the transient subscriber has no subscription");
	(void)send_publish(c, "t", "x");
	is_int(next_id(w.pub), 21,
	    "the transient subscriber gets a new message");
	rig_close(c);
	world_end(&w);
}

static void
test_deduplication(void)
{
	struct world w;
	struct bk_hub_request r = {.type = BK_HUB_REQ_PUBLISH,
	    .topic = rig_text("t"),
	    .message.body = rig_text("x"),
	    .producer = 99,
	    .number = 1};
	struct rig_frame *f;

	tap_case("a resent message is stored only once");
	world_begin(&w);
	(void)rig_send(w.pub, r);
	(void)rig_send(w.pub, r);
	free(rig_next(w.pub));
	f = rig_next(w.pub);
	ok(f != NULL && f->r.id == 1, "a message sent twice has one id");
	free(f);
	take_over(&w);
	(void)rig_send(w.pub, r);
	f = rig_next(w.pub);
	ok(f != NULL && f->r.id == 1, "a new hub returns the same id");
	free(f);
	r.number = 3;
	r.follows = true;
	is_int(request_code(w.pub, r), BK_HUB_DOWN,
	    "a message whose predecessor is missing is refused");
	r.number = 2;
	is_int(request_code(w.pub, r), BK_HUB_OK,
	    "the next number in sequence is accepted");
	is_int(publish_to(w.pub, "t", "y"), 3, "no message was stored twice");
	world_end(&w);
}

static void
test_deduplication_after_outage(void)
{
	struct world w;
	struct bk_hub_request r = {.type = BK_HUB_REQ_PUBLISH,
	    .topic = rig_text("t"),
	    .message.body = rig_text("x"),
	    .producer = 99,
	    .number = 1};
	struct bk_hub_request other = r;
	int stored = 0;

	tap_case("new producers do not evict one that has yet to reconnect");
	world_begin(&w);
	is_int(request_code(w.pub, r), BK_HUB_OK, "a message is stored");
	take_over(&w);
	/*
	 * Advance the shard's wall clock, as if the takeover had taken an hour.
	 */
	w.hub.shard->epoch_ms += 3600 * 1000;
	rig_advance(&w.hub, 5 * BK_SECOND);
	for (other.producer = 1; other.producer <= 20; other.producer++)
		stored += request_code(w.pub, other) == BK_HUB_OK;
	is_int(stored, 20, "20 other producers reach the new hub first");
	is_int(request_code(w.pub, r), BK_HUB_OK, "the message is resent");
	is_int(publish_to(w.pub, "t", "y"), 22, "it was not stored twice");
	world_end(&w);
}

/* Return whether a message that is resent after `minutes` is recognized. Other
 * publishers come and go meanwhile, and another hub takes over. */
static bool
is_recognized_after(uint64_t producer, int minutes)
{
	struct world w;
	struct bk_hub_request r = {.type = BK_HUB_REQ_PUBLISH,
	    .topic = rig_text("t"),
	    .message.body = rig_text("x"),
	    .producer = producer,
	    .number = 1};
	struct bk_hub_request other = r,
			      keep = make_request(BK_HUB_REQ_SET_RETENTION, "t",
				  "");
	bool is_recognized;
	int stored = 0;

	world_begin(&w);
	keep.keep.count = 5;
	is_int(request_code(w.pub, keep), BK_HUB_OK, "the topic is kept");
	is_int(request_code(w.pub, r), BK_HUB_OK, "a message is stored");
	rig_advance(&w.hub, 30 * BK_SECOND);
	for (other.producer = 100; other.producer < 1300; other.producer++)
		stored += request_code(w.pub, other) == BK_HUB_OK;
	is_int(stored, 1200, "1200 other producers publish");
	is_int(rig_release(&w.hub), BK_OK, "the hub writes a snapshot");
	take_over(&w);
	rig_advance(&w.hub, 60 * BK_SECOND * minutes);
	is_int(request_code(w.pub, other), BK_HUB_OK, "one more publishes");
	is_int(request_code(w.pub, r), BK_HUB_OK, "the message is resent");
	is_recognized = w.hub.hub.counters.duplicates == 1;
	world_end(&w);
	return (is_recognized);
}

static void
test_deduplication_in_crowd(void)
{
	tap_case(
	    "a busy topic remembers a publisher for as long as it may wait");
	ok(is_recognized_after(1, 5),
	    "an ordinary one is known after 5 minutes");
	ok(!is_recognized_after(1, 60), "it is forgotten after an hour");
	ok(is_recognized_after(BK_HUB_PRODUCER_WAITS, 60),
	    "a waiting one is not");
}

static void
test_queries(void)
{
	struct world w;
	struct bk_hub_request r = {
	    .type = BK_HUB_REQ_TOPIC,
	    .topic = rig_text("t"),
	};
	struct bk_hub_topic_state t = {0};
	struct bk_hub_topics_page page = {0};
	struct bk_hub_sub_state s = {0};
	struct bk_cursor subs;
	struct rig_frame *f;

	tap_case("admin requests report topics and set a retention policy");
	world_begin(&w);
	is_int(request_code(w.pub, r), BK_HUB_NO_TOPIC,
	    "a query for an unknown topic fails");
	r.type = BK_HUB_REQ_SET_RETENTION;
	r.keep.count = 5;
	is_int(request_code(w.pub, r), BK_HUB_OK,
	    "setting a retention policy creates the topic");
	(void)subscribe_to(w.pub, "t", "s");
	(void)subscribe_to(w.pub, "u", "s");
	r.type = BK_HUB_REQ_TOPIC;
	(void)rig_send(w.pub, r);
	f = rig_next(w.pub);
	ok(f != NULL && bk_hub_topic_state_decode(f->r.result, &t) == BK_OK,
	    "the topic's state is returned");
	ok(t.first == 1 && t.last == 0 && t.keep.count == 5,
	    "the state has the id range and the policy");
	bk_cursor_init(&subs, t.subs.data, t.subs.len);
	ok(bk_hub_sub_state_next(&subs, &s) && s.connected && s.name.len == 1,
	    "the state lists the connected subscriber");
	free(f);
	r.type = BK_HUB_REQ_TOPICS;
	(void)rig_send(w.pub, r);
	f = rig_next(w.pub);
	ok(f != NULL &&
		bk_hub_topics_page_decode(f->r.result, &page) == BK_OK &&
		page.next == 0,
	    "the list of topics fits on one page");
	is_mem(page.names.data, page.names.len, "\0\1t\0\1u", 6,
	    "the page has both topic names");
	free(f);
	world_end(&w);
}

static void
test_transient_with_same_name(void)
{
	struct world w;
	struct client *c;
	struct bk_hub_request r = make_request(BK_HUB_REQ_SUBSCRIBE, "t", "s");

	tap_case("a transient subscriber does not affect a subscription of "
		 "the same name");
	world_begin(&w);
	(void)seek(w.pub, BK_SEEK_NONE, 0);
	c = rig_connect(&w.hub);
	r.sub_flags = BK_SUB_LIVE | BK_SUB_EXTENDED;
	is_int(request_code(c, r), BK_HUB_OK,
	    "a transient subscriber may use a subscription's name");
	publish_many(w.pub, "t", 5);
	is_int(count_from(c, 1), 5,
	    "the transient subscriber gets new messages");
	send_consume(c, "t", "s", 5);
	rig_advance(&w.hub, 2 * BK_SECOND);
	rig_close(c);
	c = rig_connect(&w.hub);
	(void)subscribe_to(c, "t", "s");
	is_int(count_from(c, 1), 5, "the subscription still gets all messages");
	rig_close(c);
	world_end(&w);
}

static void
test_response_backpressure(void)
{
	struct world w;
	int i;

	tap_case("responses that wait for the log cause backpressure");
	world_begin(&w);
	is_int(publish_to(w.pub, "t", "x"), 1, "the first message is stored");
	for (i = 0; i < 3; i++)
		sim_cluster_kill(w.c, i, false, true);
	(void)send_publish(w.pub, "t", "y");
	for (i = 0; i < 200000 && !shard_full(w.hub.shard); i++)
		(void)rig_send(w.pub,
		    make_request(BK_HUB_REQ_UNSUBSCRIBE, "t", "s"));
	ok(i < 200000, "the shard becomes full while the bookies are down");
	ok(!w.hub.was_drained, "drained() is not called yet");
	for (i = 0; i < 3; i++)
		sim_cluster_start(w.c, i);
	ok(sim_cluster_run(w.c, &w.hub.was_drained, 60 * BK_SECOND) &&
		!shard_full(w.hub.shard),
	    "the shard drains after the bookies restart");
	world_end(&w);
}

/* Return true if the hub refuses the request, and names its limit on preferences. */
static bool
names_prefs_limit(struct client *c, struct bk_hub_request r)
{
	static const char limit[] = "limit of 65535 different sets";
	struct rig_frame *f;
	bool named;

	(void)rig_send(c, r);
	f = rig_next(c);
	named = f != NULL && f->r.code == BK_HUB_DOWN &&
	    memmem(f->r.text.data, f->r.text.len, limit, strlen(limit)) != NULL;
	free(f);
	return (named);
}

static void
test_prefs_limit(void)
{
	struct bk_hub_request r = make_request(BK_HUB_REQ_SUBSCRIBE, "t", "s");
	struct bk_hub_request pause =
	    make_request(BK_HUB_REQ_PAUSE, "t", "old");
	struct bk_buf query = {0};
	struct topics *topics;
	struct world w;
	int32_t last = 0, prefs;

	tap_case("a refusal names the limit on distinct preferences");
	world_begin(&w);
	is_int(subscribe_to(w.pub, "t", "old"), BK_HUB_OK, "subscribe");
	topics = w.hub.shard->topics;
	for (uint32_t i = 0;
	     (prefs = topics_prefs_intern(topics,
		  (struct bk_bytes){(const uint8_t *)&i, sizeof(i)})) != -1;
	     i++)
		last = prefs;
	r.prefs.has_bound = true;
	r.prefs.bound = 7;
	ok(names_prefs_limit(w.pub, r), "a new subscription is refused");
	(void)bk_hub_jobs_query_put(&(struct bk_hub_jobs_query){.subscriber =
								    rig_text(
									"old"),
					.pause_ms = 1000},
	    &query);
	pause.relay = bk_buf_content(&query);
	ok(names_prefs_limit(w.pub, pause), "a pause is refused");
	topics_prefs_unref(topics, (uint16_t)last);
	is_int(request_code(w.pub, r), BK_HUB_OK,
	    "the subscription succeeds below the limit");
	bk_buf_fini(&query);
	world_end(&w);
}

int
main(void)
{
	test_publish();
	test_modes();
	test_one_connection();
	test_preferences();
	test_options_limit();
	test_prefs_limit();
	test_positions();
	test_seek();
	test_deduplication();
	test_deduplication_after_outage();
	test_deduplication_in_crowd();
	test_queries();
	test_response_backpressure();
	test_transient_with_same_name();
	return (tap_done());
}
