/*
 * hub_new_owner.c - tests what the hub client concludes from a hub's responses about
 * acknowledgements, and that it does not apply this to the next connection.
 */
#include "client/hub/hub_consumer.h"
#include "client/hub/hub_impl.h"
#include "t/lib/fixtures/fakehub_client.h"

#define WINDOW 7

static struct bk_hub_sub *quiet, *busy;
static bool drops_flush, holds_subscribes;

static void
on_ready(void *arg, enum bk_status status, const struct bk_hub_response *r)
{
	(void)arg;
	(void)r;
	if (status != BK_OK)
		errx(1, "cannot subscribe: %s", bk_status_name(status));
}

static bool
on_message(void *arg, const struct bk_hub_response *r)
{
	(void)arg;
	(void)r;
	return (true);
}

static void
on_ended(void *arg, enum bk_status status)
{
	(void)arg;
	errx(1, "the subscription has ended: %s", bk_status_name(status));
}

static bool
serve_consumer(struct fake_conn *g, const struct bk_hub_request *q)
{
	if (q->type == BK_HUB_REQ_SUBSCRIBE)
		return (holds_subscribes);
	if (q->type != BK_HUB_REQ_FLUSH)
		return (q->type != BK_HUB_REQ_OWNERS);
	if (drops_flush)
		bk_conn_finish(g->conn);
	else
		respond(g,
		    &(struct bk_hub_response){.txn_id = q->txn_id,
			.shard = q->shard + 1,
			.ack_serial = q->ack_serial});
	drops_flush = false;
	return (true);
}

static bool
has_messages(const void *sub)
{
	return (((const struct bk_hub_sub *)sub)->seen >= WINDOW);
}

static struct bk_hub_sub *
subscribe(const char *name)
{
	static const struct bk_hub_sub_events events = {.ready = on_ready,
	    .message = on_message,
	    .ended = on_ended};
	struct bk_hub_sub *s = bk_hub_subscribe(hub,
	    &(struct bk_hub_sub_params){.topic = text("t"),
		.subscriber = text(name),
		.mode = BK_HUB_CREATE_OR_ATTACH,
		.seek = BK_SEEK_ID,
		.seek_to = 1,
		.prefs = {.has_window = true, .window = WINDOW}},
	    &events, NULL);

	if (s == NULL)
		err(1, "subscription");
	fake_topic(text("t"))->last = WINDOW;
	if (!until(has_messages, s))
		errx(1, "the messages have not arrived");
	return (s);
}

static bool
is_answered(const void *route)
{
	return (!bk_hub_route_has_work(route));
}

/* Acknowledge on the busy subscription, act as the client's timer, and wait for the
 * response to any FLUSH. Return whether there was one. */
static bool
busy_tick(void)
{
	bool has_flushed;

	bk_hub_consume(busy, busy->consumed + 1);
	bk_hub_acks_confirm(hub);
	has_flushed = !is_answered(busy->route);
	if (!until(is_answered, busy->route))
		errx(1, "the hub has not responded");
	return (has_flushed);
}

static void
test_acknowledgements(void)
{
	tap_case("a quiet subscription is confirmed beside a busy one");
	begin(false, &(struct bk_hub_config){0});
	bk_hub_set_precision(hub, BK_SECOND);
	if (bk_hub_set_consumer(hub, 0, NULL, NULL) == -1)
		err(1, "consumer");
	/* The client's own tick never comes. */
	hub->tick_due = BK_FOREVER - 1;
	quiet = subscribe("quiet");
	busy = subscribe("busy");
	bk_hub_consume(quiet, 1);
	ok(!busy_tick(), "the first tick sends no FLUSH");
	ok(!bk_hub_consumes_stored(quiet), "it confirms nothing");
	ok(busy_tick(), "the second tick sends a FLUSH");
	ok(bk_hub_consumes_stored(quiet), "the quiet one is confirmed");
	ok(!bk_hub_consumes_stored(busy), "the busy one is not");
	ok(!bk_hub_acks_stored(hub), "nor is the whole client");
	ok(!busy_tick(), "the busy one alone causes no FLUSH");

	tap_case("a new connection confirms no CONSUME of the old one");
	drops_flush = holds_subscribes = true;
	bk_hub_consume(quiet, 2);
	(void)busy_tick();
	ok(busy_tick(), "a FLUSH is sent, and repeated after a reconnect");
	ok(!bk_hub_consumes_stored(quiet), "its response confirms nothing");
	for (int i = 0; i < 2; i++)
		bk_hub_acks_confirm(hub);
	ok(is_answered(quiet->route), "no FLUSH precedes the repeated CONSUME");
	bk_hub_sub_free(quiet);
	bk_hub_sub_free(busy);
	end();
}

int
main(void)
{
	intercept = serve_consumer;
	test_acknowledgements();
	return (tap_done());
}
