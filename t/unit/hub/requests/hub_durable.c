/*
 * hub_durable.c - holds back the bookies' syncs, and checks that a shard confirms and
 * delivers nothing that a crash could still undo.
 */
#include "hub-relay/persistence/log.h"
#include "t/lib/fixtures/hub_world.h"
#include "wire/hedwig/hedwig_consumer.h"
#include "wire/hedwig/hedwig_jobs.h"
#include "wire/hedwig/hedwig_match.h"

#define SYNC BK_SECOND
#define PRODUCER 77
#define JOB_KEY 55
#define DAY_MS 86400000

static const struct example {
	const char *name;
	struct bk_hub_request request;
} examples[] = {
    {"a publish", {.type = BK_HUB_REQ_PUBLISH, .number = 1}},
    {"a publish that nothing keeps",
	{.type = BK_HUB_REQ_PUBLISH, .number = 1, .asks_kept = true}},
    {"a delayed publish",
	{.type = BK_HUB_REQ_PUBLISH,
	    .number = 1,
	    .due = {BK_DUE_AFTER, DAY_MS}}},
    {"a cancellation", {.type = BK_HUB_REQ_CANCEL, .number = 1}},
    {"a subscription",
	{.type = BK_HUB_REQ_SUBSCRIBE, .sub_flags = BK_SUB_QUIET}},
    {"a worker's subscription",
	{.type = BK_HUB_REQ_SUBSCRIBE,
	    .sub_flags = BK_SUB_EXTENDED,
	    .role = BK_ROLE_WORKER}},
    {"a subscription to a pattern", {.type = BK_HUB_REQ_MATCH}},
    {"an unsubscription", {.type = BK_HUB_REQ_UNSUBSCRIBE}},
    {"a close", {.type = BK_HUB_REQ_CLOSE}},
    {"a flush of acknowledgements", {.type = BK_HUB_REQ_FLUSH}},
    {"a report of a try", {.type = BK_HUB_REQ_OUTCOMES}},
    {"a skipped job", {.type = BK_HUB_REQ_STEER}},
    {"a requeued job", {.type = BK_HUB_REQ_REQUEUE}},
    {"a check for a subscription", {.type = BK_HUB_REQ_CHECK}},
    {"a query of a topic", {.type = BK_HUB_REQ_TOPIC, .omits_first = true}},
    {"a retention policy", {.type = BK_HUB_REQ_SET_RETENTION, .keep.count = 5}},
    {"a deletion", {.type = BK_HUB_REQ_DELETE}},
};

static bool
has_frame(struct client *c)
{
	rig_read(c);
	return (c->first != NULL);
}

/* The topic "t" gets the subscription "s", three messages and a delayed one. */
static void
begin(struct world *w)
{
	struct bk_hub_request r = make_request(BK_HUB_REQ_SUBSCRIBE, "t", "s");

	world_begin(w);
	r.sub_flags = BK_SUB_QUIET;
	is_int(request_code(w->pub, r), BK_HUB_OK, "the subscription exists");
	publish_many(w->pub, "t", 3);
	r = make_request(BK_HUB_REQ_PUBLISH, "t", "");
	r.due = (struct bk_hub_due){BK_DUE_AFTER, DAY_MS};
	is_int(request_code(w->pub, r), BK_HUB_OK, "a message is delayed");
}

static void
send_example(struct client *c, struct bk_hub_request r, enum bk_hub_mode mode)
{
	const struct bk_hub_outcome tried = {.id = 1,
	    .kind = BK_OUTCOME_TRIED,
	    .tries = 1};
	const struct bk_hub_jobs_query job = {.subscriber = rig_text("s"),
	    .ids = rig_text("\2\2"),
	    .within = {2, 2},
	    .action = BK_STEER_SKIP,
	    .key = JOB_KEY};
	const struct bk_hub_match_request pattern = {.id = 1,
	    .mode = mode,
	    .subscriber = rig_text("matcher")};
	struct bk_buf part = {0};
	int result = 0;

	r.topic = rig_text(r.asks_kept ? "unused" : "t");
	r.subscriber = rig_text("s");
	r.mode = mode;
	r.producer += PRODUCER;
	if (r.type == BK_HUB_REQ_OUTCOMES) {
		result = bk_hub_outcome_put(&part, &tried);
		r.outcomes = bk_buf_content(&part);
	} else if (r.type == BK_HUB_REQ_MATCH) {
		result = bk_hub_match_request_put(&pattern, &part);
		r.match = bk_buf_content(&part);
	} else if (r.type == BK_HUB_REQ_STEER || r.type == BK_HUB_REQ_REQUEUE) {
		result = bk_hub_jobs_query_put(&job, &part);
		r.relay = bk_buf_content(&part);
	}
	if (result == -1)
		abort();
	(void)rig_send(c, r);
	bk_buf_fini(&part);
}

/* Leave one entry in the middle of its sync, and start the next with `body`. */
static void
start_two_entries(struct world *w, const char *body)
{
	set_sync_time(w, SYNC);
	(void)send_publish(w->pub, "other", "first");
	rig_advance(&w->hub, SYNC / 2);
	(void)send_publish(w->pub, "other", body);
}

static void
test_response(const struct example *e)
{
	struct client *c, *again;
	struct world w;

	tap_case("the response to %s waits for the sync", e->name);
	begin(&w);
	c = rig_connect(&w.hub);
	again = rig_connect(&w.hub);
	start_two_entries(&w, "second");
	send_example(c, e->request, BK_HUB_CREATE_OR_ATTACH);
	send_example(again, e->request, BK_HUB_CREATE_OR_ATTACH);
	rig_advance(&w.hub, SYNC);
	is_int(next_code(w.pub), -2, "the earlier entry is confirmed");
	ok(!has_frame(c), "the request is not confirmed yet");
	ok(!has_frame(again), "its repetition is not confirmed yet");
	is_int(next_code(c), BK_HUB_OK, "the request is confirmed later");
	ok(next_code(again) >= 0, "so is its repetition");
	rig_close(again);
	rig_close(c);
	world_end(&w);
}

/* The second message fills an entry, which is therefore sent at once. */
static void
test_delivery(void)
{
	static char body[2 * LOG_ENTRY_SIZE];
	struct client *c;
	struct world w;

	tap_case("a message is delivered only after its own entry is synced");
	memset(body, 'x', sizeof(body) - 1);
	begin(&w);
	c = rig_connect(&w.hub);
	is_int(subscribe_to(c, "other", "s"), BK_HUB_OK, "a consumer attaches");
	start_two_entries(&w, body);
	ok(!has_frame(c), "nothing is delivered before the first sync");
	rig_advance(&w.hub, SYNC * 3 / 4);
	is_int(next_id(c), 1, "the first message is delivered");
	ok(!has_frame(c), "the second message is not delivered yet");
	is_int(next_id(c), 2, "the second message follows its sync");
	rig_close(c);
	world_end(&w);
}

static void
test_delivery_start(void)
{
	struct client *c;
	struct world w;

	tap_case("a backlog is delivered only after the attachment is synced");
	begin(&w);
	c = rig_connect(&w.hub);
	start_two_entries(&w, "second");
	(void)rig_send(c, make_request(BK_HUB_REQ_SUBSCRIBE, "t", "s"));
	rig_advance(&w.hub, SYNC);
	ok(!has_frame(c), "nothing is delivered yet");
	is_int(next_code(c), BK_HUB_OK, "the response comes first");
	is_int(count_from(c, 1), 3, "the backlog follows");
	rig_close(c);
	world_end(&w);
}

static void
test_failure(void)
{
	struct world w;

	tap_case("a publish is refused if its entry cannot be stored");
	begin(&w);
	for (int i = 0; i < w.c->nbookies; i++)
		sim_bookie_faults(w.c->bookies[i])->broken = 1000;
	(void)send_publish(w.pub, "t", "lost");
	ok(sim_cluster_run(w.c, &w.hub.lost, 600 * BK_SECOND),
	    "the hub gives up the shard");
	is_int(next_code(w.pub), BK_HUB_DOWN, "the publisher must send again");
	world_end(&w);
}

/* Return the id of the first message that the subscription "s" still has. */
static uint64_t
first_unconsumed(struct world *w)
{
	struct client *c = rig_connect(&w->hub);
	uint64_t id = 0;

	if (subscribe_as(c, "t", "s", BK_HUB_ATTACH) == BK_HUB_OK)
		id = next_id(c);
	rig_close(c);
	return (id);
}

static void
test_position(const char *name, enum bk_hub_type type)
{
	struct world w;

	tap_case("the acknowledgements before %s survive a crash", name);
	begin(&w);
	send_consume(w.pub, "t", "s", 2);
	is_int(request_code(w.pub, make_request(type, "t", "s")), BK_HUB_OK,
	    "the request is confirmed");
	take_over(&w);
	is_int(first_unconsumed(&w), 3, "delivery continues after them");
	world_end(&w);
}

static void
test_removal(const char *name, enum bk_hub_type type)
{
	struct world w;

	tap_case("%s survives a crash", name);
	begin(&w);
	is_int(request_code(w.pub, make_request(type, "t", "s")), BK_HUB_OK,
	    "the request is confirmed");
	take_over(&w);
	is_int(first_unconsumed(&w), 0, "the subscription stays removed");
	world_end(&w);
}

/* Return the response without its byte strings. */
static struct bk_hub_response
call(struct world *w, struct bk_hub_request r, enum bk_hub_mode mode)
{
	struct bk_hub_response result = {.code = BK_HUB_DOWN};
	struct rig_frame *f;

	send_example(w->pub, r, mode);
	if ((f = rig_next(w->pub)) != NULL)
		result = (struct bk_hub_response){.code = f->r.code,
		    .id = f->r.id,
		    .finished = f->r.finished};
	free(f);
	return (result);
}

static void
test_state(bool has_snapshot)
{
	const struct bk_hub_request publish = {.type = BK_HUB_REQ_PUBLISH,
	    .number = 1};
	const struct bk_hub_request pattern = {.type = BK_HUB_REQ_MATCH};
	const struct bk_hub_request requeue = {.type = BK_HUB_REQ_REQUEUE};
	struct bk_hub_request cancel = {.type = BK_HUB_REQ_CANCEL,
	    .number = 1,
	    .producer = 1};
	struct bk_hub_request keep =
	    make_request(BK_HUB_REQ_SET_RETENTION, "kept", "");
	struct world w;

	tap_case("all confirmed changes survive a %s",
	    has_snapshot ? "snapshot" : "crash");
	begin(&w);
	keep.keep.count = 5;
	(void)request_code(w.pub, keep);
	(void)call(&w, (struct bk_hub_request){.type = BK_HUB_REQ_STEER},
	    BK_HUB_ATTACH);
	(void)call(&w, requeue, BK_HUB_ATTACH);
	(void)call(&w, pattern, BK_HUB_CREATE);
	is_int(call(&w, publish, BK_HUB_ATTACH).id, 5, "a message is stored");
	is_int(call(&w, cancel, BK_HUB_ATTACH).finished, 1,
	    "the delayed message is cancelled");
	if (has_snapshot)
		is_int(rig_release(&w.hub), BK_OK, "the shard is released");
	take_over(&w);

	cancel.producer++;
	is_int(call(&w, cancel, BK_HUB_ATTACH).finished, 0,
	    "the delayed message stays cancelled");
	is_int(call(&w, publish, BK_HUB_ATTACH).id, 5,
	    "a repeated message keeps its id");
	(void)call(&w, requeue, BK_HUB_ATTACH);
	is_int(call(&w, pattern, BK_HUB_ATTACH).code, BK_HUB_OK,
	    "the pattern exists");
	w.pub->only_topic = "t";
	is_int(request_code(w.pub, make_request(BK_HUB_REQ_CHECK, "kept", "s")),
	    BK_HUB_OK, "the retention policy exists");
	is_int(subscribe_as(w.pub, "t", "s", BK_HUB_ATTACH), BK_HUB_OK,
	    "the subscription exists");
	is_int(next_id(w.pub), 1, "the first job is delivered");
	is_int(count_from(w.pub, 3), 3,
	    "the skipped job is gone, and the requeued one exists once");
	world_end(&w);
}

static void
test_delayed(void)
{
	const struct bk_hub_request cancel = {.type = BK_HUB_REQ_CANCEL,
	    .number = 1};
	struct world w;

	tap_case("a delayed message survives a crash");
	begin(&w);
	take_over(&w);
	is_int(call(&w, cancel, BK_HUB_ATTACH).finished, 1, "it still waits");
	world_end(&w);
}

static void
test_flush_on_full_disks(void)
{
	struct rig_frame *f;
	struct world w;

	tap_case(
	    "a read-only shard does not report acknowledgements as stored");
	begin(&w);
	for (int i = 0; i < w.c->nbookies; i++)
		sim_bookie_faults(w.c->bookies[i])->readonly = true;
	rig_advance(&w.hub, 5 * BK_SECOND);
	send_consume(w.pub, "t", "s", 2);
	(void)rig_send(w.pub,
	    (struct bk_hub_request){.type = BK_HUB_REQ_FLUSH, .ack_serial = 1});
	f = rig_next(w.pub);
	ok(f != NULL && f->r.ack_serial == 0, "the flush confirms nothing");
	free(f);
	world_end(&w);
}

static void
test_bounded_backlog(void)
{
	struct bk_hub_request r = make_request(BK_HUB_REQ_SUBSCRIBE, "u", "s");
	struct world w;

	tap_case(
	    "a subscription with a bound does not promise to keep a message");
	world_begin(&w);
	r.prefs = (struct bk_hub_prefs){.has_bound = true, .bound = 5};
	is_int(request_code(w.pub, r), BK_HUB_OK, "the subscription exists");
	is_int(request_code(w.pub, make_request(BK_HUB_REQ_CHECK, "u", "s")),
	    BK_HUB_NOT_SUBSCRIBED, "the check fails");
	world_end(&w);
}

int
main(void)
{
	for (size_t i = 0; i < sizeof(examples) / sizeof(*examples); i++)
		test_response(&examples[i]);
	test_delivery();
	test_delivery_start();
	test_failure();
	test_position("a flush", BK_HUB_REQ_FLUSH);
	test_position("a close", BK_HUB_REQ_CLOSE);
	test_removal("an unsubscription", BK_HUB_REQ_UNSUBSCRIBE);
	test_removal("a deletion", BK_HUB_REQ_DELETE);
	test_state(false);
	test_state(true);
	test_delayed();
	test_flush_on_full_disks();
	test_bounded_backlog();
	return (tap_done());
}
