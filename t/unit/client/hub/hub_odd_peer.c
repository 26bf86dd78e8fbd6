/*
 * hub_odd_peer.c - tests the hub client with malformed frames and with hubs of an
 * older level. It must deliver no damaged message, and take no acknowledgement for
 * stored without proof.
 */
#include "client/hub/hub_consumer.h"
#include "client/hub/hub_impl.h"
#include "t/lib/fixtures/fakehub_client.h"
#include "wire/hedwig/hedwig_delivery.h"

static struct bk_hub_sub *sub;
static bool is_ready, leaves;
static int delivered, reports;

static void
on_ready(void *arg, enum bk_status status, const struct bk_hub_response *r)
{
	(void)arg;
	(void)r;
	is_ready = status == BK_OK;
}

static bool
on_message(void *arg, const struct bk_hub_response *r)
{
	(void)arg;
	(void)r;
	delivered++;
	if (leaves)
		bk_hub_sub_free(sub);
	return (true);
}

static void
on_ended(void *arg, enum bk_status status)
{
	(void)arg;
	errx(1, "the subscription has ended: %s", bk_status_name(status));
}

static int
on_holding(void *arg, struct bk_buf *list)
{
	(void)arg;
	return (bk_hub_outcome_put(list,
	    &(struct bk_hub_outcome){.id = 2, .kind = BK_OUTCOME_HELD}));
}

static bool
is_set(const void *flag)
{
	return (*(const bool *)flag);
}

static bool
has_reports(const void *arg)
{
	(void)arg;
	return (reports > 0);
}

/* Count the reports, and answer a batch of messages with only the first id. */
static bool
serve_consumer(struct fake_conn *g, const struct bk_hub_request *q)
{
	static const uint8_t id[8] = {[7] = 1};

	reports += q->type == BK_HUB_REQ_OUTCOMES;
	if (q->type == BK_HUB_REQ_PUBLISH)
		respond(g,
		    &(struct bk_hub_response){.txn_id = q->txn_id,
			.has_id = true,
			.id = 1,
			.ids = {id, sizeof(id)}});
	return (
	    q->type != BK_HUB_REQ_OWNERS && q->type != BK_HUB_REQ_SUBSCRIBE);
}

static void
subscribe(const char *name, unsigned role)
{
	static const struct bk_hub_sub_events events = {.ready = on_ready,
	    .message = on_message,
	    .holding = on_holding,
	    .ended = on_ended};

	tap_case("%s", name);
	begin(false, &(struct bk_hub_config){0});
	is_ready = false;
	delivered = reports = 0;
	if (role != 0 && bk_hub_set_consumer(hub, role, NULL, NULL) == -1)
		err(1, "consumer");
	sub = bk_hub_subscribe(hub,
	    &(struct bk_hub_sub_params){.topic = text("t0"),
		.subscriber = text("s"),
		.mode = BK_HUB_CREATE_OR_ATTACH},
	    &events, NULL);
	if (sub == NULL || !until(is_set, &is_ready))
		errx(1, "cannot subscribe");
}

static void
test_deliveries(void)
{
	const struct bk_bytes bodies[] = {text("second"), text("third")};
	struct bk_hub_response r, bad;
	struct bk_buf frame = {0};
	struct bk_hub_link *link;

	subscribe("a malformed batch or run delivers nothing", 0);
	link = sub->route->link;
	if (bk_hub_run_put(&(struct bk_hub_message){.has_id = true, .id = 1},
		bodies, 2, text("t0"), text("s"), 0, &frame) == -1 ||
	    bk_hub_response_decode(bk_buf_head(&frame) + 4,
		bk_buf_len(&frame) - 4, &r) != BK_OK)
		errx(1, "cannot prepare a run");
	bad = r;
	bad.run.len--;
	ok(!bk_hub_deliver(link, &bad, text("")), "a truncated run is refused");
	bad.run = (struct bk_bytes){0};
	bad.deliveries = text("\xff");
	ok(!bk_hub_deliver(link, &bad, text("")), "so is a truncated batch");
	is_int(delivered, 0, "no message is delivered");

	tap_case("a run ends when the subscriber leaves at its first message");
	leaves = true;
	ok(bk_hub_deliver(link, &r, text("")), "the run is accepted");
	is_int(delivered, 1, "the later messages are not delivered");
	leaves = false;
	bk_buf_fini(&frame);
	end();
}

static void
test_odd_responses(void)
{
	struct bk_hub_outcome o = {.id = 1, .kind = BK_OUTCOME_DONE};

	intercept = serve_consumer;
	subscribe("a worker reports its jobs", BK_ROLE_WORKER);
	is_int(bk_hub_report(sub, &o), 0, "an acknowledgement is accepted");
	ok(until(has_reports, NULL), "it is sent");

	tap_case("the move of an unknown shard confirms no acknowledgement");
	bk_hub_shard_moved(sub->route->link,
	    &(struct bk_hub_response){.shard = SHARDS + 1,
		.consumes = sub->route->link->consumes + 1});
	ok(!bk_hub_acks_stored(hub), "it is not taken for stored");

	tap_case("a message whose id the hub omits gets none");
	publish(1, 2, 1);
	ok(until(all_completed, NULL), "both messages are confirmed");
	is_int(last_id, 0, "the second has no id");

	tap_case("no further message joins a request once the window is full");
	publish(3, 3, 1);
	hub->window_messages = hub->pending;
	is_int(bk_hub_publish_more(hub, &(struct bk_bytes){0}, 1, text(""), 4),
	    0, "it is not accepted");

	tap_case("a freed client leaves no report in the event loop");
	(void)bk_hub_report(sub, &o);
	ok(hub->deferred_scheduled, "a report is scheduled");
	bk_hub_sub_free(sub);
	bk_hub_free(hub);
	(void)bk_loop_run_until(loop, &leaves, bk_clock_now() + BK_MS);
	region_stop();
}

static void
test_message_without_id(void)
{
	struct bk_hub_response r = {.has_message = true,
	    .topic = text("t0"),
	    .subscriber = text("s"),
	    .message.body = text("m")};
	struct bk_buf frame = {0};

	subscribe("a buffered message without an id is not dropped", 0);
	if (bk_hub_response_encode(&r, &frame) == -1)
		err(1, "message");
	sub->paused = true;
	ok(bk_hub_deliver(sub->route->link, &r,
	       (struct bk_bytes){bk_buf_head(&frame) + 4,
		   bk_buf_len(&frame) - 4}),
	    "it is buffered");
	bk_hub_sub_rewind(sub);
	ok(sub->buffered != NULL,
	    "it stays, because it cannot be asked for again");
	bk_hub_sub_free(sub);
	bk_buf_fini(&frame);
	end();
}

static bool
next_is(struct bk_cursor *c, uint64_t id, enum bk_hub_outcome_kind kind)
{
	struct bk_hub_outcome o;

	return (bk_hub_outcome_next(c, &o) && o.id == id && o.kind == kind);
}

static void
test_unsent_outcomes(void)
{
	const struct bk_hub_outcome done = {.id = 1, .kind = BK_OUTCOME_DONE};
	struct bk_buf list = {0};
	struct bk_cursor c;

	intercept = serve_consumer;
	subscribe("a worker that subscribes again includes its unsent outcomes",
	    BK_ROLE_WORKER);
	is_int(bk_hub_report(sub, &done), 0, "an acknowledgement is accepted");
	is_int(bk_hub_outcomes_of_subscribe(sub, &list), 0,
	    "the outcomes are listed");
	bk_cursor_init(&c, bk_buf_head(&list), bk_buf_len(&list));
	ok(next_is(&c, 1, BK_OUTCOME_DONE), "the acknowledgement comes first");
	ok(next_is(&c, 2, BK_OUTCOME_HELD), "the unfinished message follows");
	bk_buf_fini(&list);
	bk_hub_sub_free(sub);
	end();
}

int
main(void)
{
	test_deliveries();
	test_message_without_id();
	test_odd_responses();
	test_unsent_outcomes();
	return (tap_done());
}
