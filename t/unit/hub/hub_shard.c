/*
 * hub_shard.c - tests the response to each operation on a shard, and the state
 * that a new owner of the shard finds.
 */
#include "t/lib/fixtures/hub_world.h"

static void
publishing(void)
{
	struct world w;
	struct client *c;
	struct rig_frame *f;

	world_begin(&w);
	is_int(publish_to(w.pub, "t", "first"), 1, "the first message is 1");
	c = rig_connect(&w.hub);
	(void)rig_send(c, make_request(BK_HUB_SUBSCRIBE, "t", "s"));
	(void)send_publish(w.pub, "t", "second");
	f = rig_next(c);
	ok(f != NULL && !f->r.has_message && f->r.has_prefs && f->r.last == 1,
	    "SUCCESS, with preferences, comes before any delivery");
	free(f);
	f = rig_next(c);
	ok(f != NULL && f->r.has_message && f->r.message.id == 2,
	    "who subscribes gets what is published later");
	is_mem(f->r.message.body.data, f->r.message.body.len, "second", 6,
	    "with its body");
	is_mem(f->r.message.region.data, f->r.message.region.len, "here", 4,
	    "and the region");
	is_mem(f->r.topic.data, f->r.topic.len, "t", 1, "and the topic");
	is_int(f->r.delivery, 1, "for the first time");
	free(f);
	rig_close(c);
	world_end(&w, "publishing");
}

static void
modes(void)
{
	struct world w;
	struct client *c, *d;
	struct bk_hub_request cut = make_request(BK_HUB_SUBSCRIBE, "t", "s");

	world_begin(&w);
	c = rig_connect(&w.hub);
	d = rig_connect(&w.hub);
	cut.mode = BK_HUB_CREATE;
	is_int(subscribe_as(c, "t", "s", BK_HUB_ATTACH), BK_HUB_NOT_SUBSCRIBED,
	    "what is not there cannot be attached to");
	is_int(subscribe_as(c, "t", "s", BK_HUB_CREATE), BK_HUB_OK, "created");
	is_int(subscribe_as(d, "t", "s", BK_HUB_CREATE), BK_HUB_SUBSCRIBED,
	    "not twice");
	(void)rig_send(d, cut);
	rig_advance(&w.hub, 50 * BK_MS);
	rig_close(c);
	is_int(next_code(d), BK_HUB_OK,
	    "but after a lost connection CREATE attaches");
	is_int(request_code(d, make_request(BK_HUB_CLOSE, "t", "s")), BK_HUB_OK,
	    "closed");
	is_int(subscribe_as(d, "t", "s", BK_HUB_CREATE), BK_HUB_SUBSCRIBED,
	    "a closed one exists");
	is_int(subscribe_as(d, "t", "s", BK_HUB_ATTACH), BK_HUB_OK,
	    "and can be attached to");
	is_int(request_code(w.pub, make_request(BK_HUB_UNSUBSCRIBE, "t", "s")),
	    BK_HUB_OK, "ended, from another connection");
	is_int(request_code(w.pub, make_request(BK_HUB_UNSUBSCRIBE, "t", "s")),
	    BK_HUB_NOT_SUBSCRIBED, "once");
	(void)publish_to(w.pub, "t", "x");
	ok(rig_silent(d), "its connection gets nothing more");
	is_int(subscribe_to(w.pub, "t", "__hub"), BK_HUB_OK,
	    "names of hubs are accepted");
	rig_close(d);
	world_end(&w, "modes");
}

static void
one_connection(void)
{
	struct world w;
	struct client *c, *d;
	struct bk_hub_request r = make_request(BK_HUB_SUBSCRIBE, "t", "s");
	struct rig_frame *f;

	world_begin(&w);
	c = rig_connect(&w.hub);
	d = rig_connect(&w.hub);
	is_int(subscribe_to(c, "t", "s"), BK_HUB_OK, "one connection has it");
	is_int(subscribe_to(d, "t", "s"), BK_HUB_BUSY, "a second is refused");
	(void)rig_send(d, r);
	rig_advance(&w.hub, 50 * BK_MS);
	rig_close(c);
	is_int(next_code(d), BK_HUB_OK, "not when the first is just ending");

	c = rig_connect(&w.hub);
	r.force = true;
	is_int(request_code(c, r), BK_HUB_OK, "force takes it");
	f = rig_next(d);
	ok(f != NULL && f->r.event == BK_HUB_FORCED_CLOSED,
	    "the old connection is told");
	free(f);
	ok(rig_silent(d), "once");
	(void)publish_to(w.pub, "t", "x");
	is_int(next_id(c), 1, "the new one gets what comes");
	ok(rig_silent(d), "the old one does not");
	is_int(request_code(d, r), BK_HUB_BUSY, "nor can it take it back");
	rig_advance(&w.hub, BK_MS);
	ok(d->gone, "over a connection that its client would close");
	rig_close(d);
	d = rig_connect(&w.hub);
	c->vanished = true;
	is_int(subscribe_to(d, "t", "s"), BK_HUB_BUSY, "one that has vanished");
	rig_advance(&w.hub, 3 * BK_SECOND);
	is_int(subscribe_to(d, "t", "s"), BK_HUB_OK, "is soon out of the way");
	rig_close(c);
	rig_close(d);
	world_end(&w, "one connection");
}

static void
preferences(void)
{
	struct world w;
	struct client *c;
	struct bk_hub_request r = make_request(BK_HUB_SUBSCRIBE, "t", "s");
	struct rig_frame *f;
	struct bk_buf map;

	world_begin(&w);
	c = rig_connect(&w.hub);
	r.prefs.has_filter = true;
	r.prefs.filter = rig_text("org.apache.Filter");
	is_int(request_code(c, r), BK_HUB_BAD_FILTER,
	    "an unknown filter is no");
	is_int(subscribe_as(c, "t", "s", BK_HUB_ATTACH), BK_HUB_NOT_SUBSCRIBED,
	    "and nothing was stored");
	bk_buf_init(&map);
	(void)bk_hub_map_put(&map, rig_text("a"), rig_text("1"));
	r.prefs = (struct bk_hub_prefs){.has_options = true,
	    .options = {bk_buf_head(&map), bk_buf_len(&map)},
	    .has_window = true,
	    .window = 50};
	is_int(request_code(c, r), BK_HUB_OK,
	    "a subscription with preferences");
	bk_buf_consume(&map, bk_buf_len(&map));
	(void)bk_hub_map_put(&map, rig_text("b"), rig_text("2"));
	r.prefs = (struct bk_hub_prefs){.has_options = true,
	    .options = {bk_buf_head(&map), bk_buf_len(&map)},
	    .has_bound = true,
	    .bound = 100};
	is_int(request_code(c, r), BK_HUB_OK, "and others");
	rig_close(c);
	take_over(&w);
	c = rig_connect(&w.hub);
	(void)rig_send(c, make_request(BK_HUB_SUBSCRIBE, "t", "s"));
	f = rig_next(c);
	ok(f != NULL && f->r.prefs.window == 50 && f->r.prefs.bound == 100,
	    "are merged, and outlast the hub");
	bk_buf_consume(&map, bk_buf_len(&map));
	(void)bk_hub_map_put(&map, rig_text("a"), rig_text("1"));
	(void)bk_hub_map_put(&map, rig_text("b"), rig_text("2"));
	is_mem(f->r.prefs.options.data, f->r.prefs.options.len,
	    bk_buf_head(&map), bk_buf_len(&map), "options key by key");
	free(f);
	bk_buf_fini(&map);
	rig_close(c);
	world_end(&w, "preferences");
}

static void
many_preferences(void)
{
	static const uint8_t value[30000];
	struct world w;
	struct bk_hub_request r = make_request(BK_HUB_SUBSCRIBE, "t", "s");
	struct bk_buf map;
	int codes[3];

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
	    "a subscription may have some options");
	is_int(codes[2], BK_HUB_MALFORMED, "but not more and more");
	is_int(subscribe_to(w.pub, "t", "s"), BK_HUB_OK, "it is still there");
	world_end(&w, "many preferences");
}

static void
positions(void)
{
	struct world w;
	struct client *c;

	world_begin(&w);
	c = rig_connect(&w.hub);
	(void)subscribe_to(c, "t", "s");
	publish_many(w.pub, "t", 10);
	is_int(count_from(c, 1), 10, "ten messages");
	send_consume(c, "t", "s", 6);
	send_consume(c, "t", "s", 4);
	send_consume(c, "t", "nobody", 4);
	send_consume(c, "nothing", "s", 4);
	ok(rig_silent(c), "CONSUME has no answer");
	rig_close(c);
	c = rig_connect(&w.hub);
	is_int(subscribe_to(c, "t", "s"), BK_HUB_OK, "attached again");
	is_int(next_id(c), 7, "behind the highest that was consumed");
	is_int(count_from(c, 8), 3, "and so on");
	send_consume(c, "t", "s", 1000000);
	is_int(publish_to(w.pub, "t", "x"), 11, "one more");
	is_int(next_id(c), 11, "nobody consumes what is not there yet");
	rig_close(c);
	rig_advance(&w.hub, 3 * BK_SECOND);
	take_over(&w);
	c = rig_connect(&w.hub);
	(void)subscribe_to(c, "t", "s");
	is_int(count_from(c, 11), 1, "positions outlast the hub");
	rig_close(c);
	world_end(&w, "positions");
}

static uint64_t
seek(struct client *c, enum bk_hub_seek how, uint64_t to)
{
	struct bk_hub_request r = make_request(BK_HUB_SUBSCRIBE, "t", "s");
	struct rig_frame *f;
	uint64_t consumed = UINT64_MAX;

	r.seek = how;
	r.seek_to = to;
	r.sub_flags = BK_SUB_QUIET | BK_SUB_OURS;
	(void)rig_send(c, r);
	f = rig_next(c);
	if (f != NULL && f->r.code == BK_HUB_OK)
		consumed = f->r.consumed;
	free(f);
	return (consumed);
}

static void
seeking(void)
{
	struct world w;
	struct client *c;
	struct bk_hub_request r = make_request(BK_HUB_SUBSCRIBE, "t", "live");

	world_begin(&w);
	c = rig_connect(&w.hub);
	is_int(seek(c, BK_SEEK_NONE, 0), 0, "a quiet subscription is made");
	publish_many(w.pub, "t", 20);
	ok(rig_silent(c), "and not delivered to");
	is_int(seek(c, BK_SEEK_NONE, 0), 0, "it tells where it is");
	is_int(seek(c, BK_SEEK_ID, 8), 7, "moves to a message");
	is_int(seek(c, BK_SEEK_SKIP, 5), 12, "some further");
	is_int(seek(c, BK_SEEK_SKIP, 500), 20, "not beyond the end");
	is_int(seek(c, BK_SEEK_START, 0), 0, "to the start");
	is_int(seek(c, BK_SEEK_END, 0), 20, "to the end");
	is_int(seek(c, BK_SEEK_ID, 15), 14, "and back");
	is_int(subscribe_to(c, "t", "s"), BK_HUB_OK, "who attaches then");
	is_int(count_from(c, 15), 6, "gets what is behind it");
	r.sub_flags = BK_SUB_LIVE | BK_SUB_OURS;
	is_int(request_code(w.pub, r), BK_HUB_OK, "a live one");
	is_int(request_code(c, make_request(BK_HUB_UNSUBSCRIBE, "t", "live")),
	    BK_HUB_NOT_SUBSCRIBED, "leaves no subscription");
	(void)send_publish(c, "t", "x");
	is_int(next_id(w.pub), 21, "and gets what comes");
	rig_close(c);
	world_end(&w, "seeking");
}

static void
once(void)
{
	struct world w;
	struct bk_hub_request r = {.op = BK_HUB_PUBLISH,
	    .topic = rig_text("t"),
	    .message.body = rig_text("x"),
	    .producer = 99,
	    .number = 1};
	struct rig_frame *f;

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
	ok(f != NULL && f->r.id == 1, "also at another hub");
	free(f);
	r.number = 3;
	r.follows = true;
	is_int(request_code(w.pub, r), BK_HUB_DOWN,
	    "one whose forerunner was refused is refused");
	r.number = 2;
	is_int(request_code(w.pub, r), BK_HUB_OK, "the next is taken");
	is_int(publish_to(w.pub, "t", "y"), 3, "and nothing was stored twice");
	world_end(&w, "once");
}

static void
asking(void)
{
	struct world w;
	struct bk_hub_request r = {.op = BK_HUB_PUBLISH,
	    .topic = rig_text("t"),
	    .ask = BK_ASK_TOPIC};
	struct bk_hub_topic_state t = {0};
	struct bk_hub_topics_page page = {0};
	struct bk_hub_sub_state s = {0};
	struct bk_cursor subs;
	struct rig_frame *f;

	world_begin(&w);
	is_int(request_code(w.pub, r), BK_HUB_NO_TOPIC, "an unknown topic");
	r.ask = BK_ASK_KEEP;
	r.keep.count = 5;
	is_int(request_code(w.pub, r), BK_HUB_OK, "a keep rule makes one");
	(void)subscribe_to(w.pub, "t", "s");
	(void)subscribe_to(w.pub, "u", "s");
	r.ask = BK_ASK_TOPIC;
	(void)rig_send(w.pub, r);
	f = rig_next(w.pub);
	ok(f != NULL && bk_hub_topic_state_decode(f->r.answer, &t) == BK_OK,
	    "its state");
	ok(t.first == 1 && t.last == 0 && t.keep.count == 5,
	    "has its messages and its rule");
	bk_cursor_init(&subs, t.subs.data, t.subs.len);
	ok(bk_hub_sub_state_next(&subs, &s) && s.connected && s.name.len == 1,
	    "and who subscribes");
	free(f);
	r.ask = BK_ASK_TOPICS;
	(void)rig_send(w.pub, r);
	f = rig_next(w.pub);
	ok(f != NULL &&
		bk_hub_topics_page_decode(f->r.answer, &page) == BK_OK &&
		page.next == 0,
	    "all topics");
	is_mem(page.names.data, page.names.len, "\0\1t\0\1u", 6, "by name");
	free(f);
	world_end(&w, "asking");
}

static void
namesakes(void)
{
	struct world w;
	struct client *c;
	struct bk_hub_request r = make_request(BK_HUB_SUBSCRIBE, "t", "s");

	world_begin(&w);
	(void)seek(w.pub, BK_SEEK_NONE, 0);
	c = rig_connect(&w.hub);
	r.sub_flags = BK_SUB_LIVE | BK_SUB_OURS;
	is_int(request_code(c, r), BK_HUB_OK, "live, by a name that is taken");
	publish_many(w.pub, "t", 5);
	is_int(count_from(c, 1), 5, "it gets what comes");
	send_consume(c, "t", "s", 5);
	rig_advance(&w.hub, 2 * BK_SECOND);
	rig_close(c);
	c = rig_connect(&w.hub);
	(void)subscribe_to(c, "t", "s");
	is_int(count_from(c, 1), 5, "and the subscription has lost nothing");
	rig_close(c);
	world_end(&w, "namesakes");
}

static void
refusals(void)
{
	struct world w;
	int i;

	world_begin(&w);
	is_int(publish_to(w.pub, "t", "x"), 1, "a topic");
	for (i = 0; i < 3; i++)
		sim_cluster_kill(w.c, i, false, true);
	(void)send_publish(w.pub, "t", "y");
	for (i = 0; i < 200000 && !shard_full(w.hub.shard); i++)
		(void)rig_send(w.pub,
		    make_request(BK_HUB_UNSUBSCRIBE, "t", "s"));
	ok(i < 200000, "no more requests are read while bookies are away");
	ok(!w.hub.was_drained, "for as long");
	for (i = 0; i < 3; i++)
		sim_cluster_start(w.c, i);
	ok(sim_cluster_run(w.c, &w.hub.was_drained, 60 * BK_SECOND) &&
		!shard_full(w.hub.shard),
	    "then they are");
	world_end(&w, "refusals");
}

int
main(void)
{
	publishing();
	modes();
	one_connection();
	preferences();
	many_preferences();
	positions();
	seeking();
	once();
	asking();
	refusals();
	namesakes();
	return (tap_done());
}
