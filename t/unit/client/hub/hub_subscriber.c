/*
 * hub_subscriber.c - tests that a subscriber gets each message once and in
 * order while hubs disconnect, refuse requests and change ownership.
 */
#include "client/hub/hub_consumer.h"
#include "client/hub/hub_impl.h"
#include "t/lib/fixtures/fakehub_client.h"

struct reader {
	struct bk_hub_sub *sub;
	bool ready, ended;
	enum bk_status status;
	long last; /* the number in the body of the last message */
	size_t count;
	size_t in_bulk;     /* messages that on_bodies() has accepted */
	size_t wrong;       /* messages that arrived out of sequence */
	size_t pause_after; /* pause after this many messages; 0 never does */
	unsigned pauses;
	bool consumes;
	bool leaves; /* free the subscription at the first message */
};

static void
on_ready(void *arg, enum bk_status status,
    const struct bk_hub_response *response)
{
	struct reader *r = arg;

	(void)response;
	r->ready = true;
	r->status = status;
}

static bool
on_message(void *arg, const struct bk_hub_response *d)
{
	struct reader *r = arg;
	char body[12] = "";
	long n;

	memcpy(body, d->message.body.data, d->message.body.len);
	n = atol(body);
	r->wrong += n != r->last + 1;
	r->last = n;
	r->count++;
	if (r->consumes)
		bk_hub_consume(r->sub, d->message.id);
	if (r->leaves) {
		bk_hub_sub_free(r->sub);
		r->sub = NULL;
	}
	if (r->pause_after == 0 || r->count % r->pause_after != 0)
		return (true);
	r->pauses++;
	return (false);
}

/* Accept the bodies up to the one at which the reader must pause. */
static size_t
on_bodies(void *arg, uint64_t first, const struct bk_bytes *bodies, size_t n)
{
	struct reader *r = arg;
	char body[24];
	size_t i;

	for (i = 0; i < n && r->pause_after != 0 &&
	     (r->count + 1) % r->pause_after != 0;
	     i++) {
		(void)snprintf(body, sizeof(body), "%ld", ++r->last);
		r->wrong +=
		    !is_text(bodies[i], body) || first + i != (uint64_t)r->last;
		r->count++;
	}
	r->in_bulk += i;
	return (i);
}

static void
on_ended(void *arg, enum bk_status status)
{
	struct reader *r = arg;

	r->ended = true;
	r->status = status;
}

static void
subscribe(struct reader *r, const struct bk_hub_sub_params *params)
{
	static const struct bk_hub_sub_events events = {
	    .ready = on_ready,
	    .message = on_message,
	    .bodies = on_bodies,
	    .ended = on_ended,
	};

	r->sub = bk_hub_subscribe(hub, params, &events, r);
	if (r->sub == NULL)
		err(1, "subscribe");
}

static bool
is_ready(const void *arg)
{
	return (((const struct reader *)arg)->ready);
}

static bool
is_ended(const void *arg)
{
	return (((const struct reader *)arg)->ended);
}

/* Return whether the subscriber has received the last published message. */
static bool
has_all(const void *arg)
{
	const struct reader *r = arg;

	return (r->last == (long)completed && completed == published);
}

static struct bk_hub_sub_params
named(const char *name)
{
	return ((struct bk_hub_sub_params){
	    .topic = text("t0"),
	    .subscriber = text(name),
	    .mode = BK_HUB_CREATE_OR_ATTACH,
	});
}

static bool
is_consumed(const void *arg)
{
	const struct fake_sub *s = fake_sub(&topics[0], text("r"));

	(void)arg;
	return (s->consumed == topics[0].last);
}

static bool
is_served(const void *arg)
{
	(void)arg;
	return (fake_sub(&topics[0], text("r"))->peer != NULL);
}

/* Drop hub connections repeatedly while messages are published. If `java` is
 * true, the hubs behave like Apache Hedwig's, to which the client does not
 * resend a publish after a disconnect. To avoid a gap, the test then waits for
 * the client to reconnect before it publishes again. */
static void
test_reconnect(bool java)
{
	struct bk_hub_config config = {0};
	struct bk_hub_sub_params params = named("r");
	struct reader r = {.consumes = true};
	const char *kind = java ? "Java hubs" : "hub-relay";

	tap_case("%s: delivery survives lost connections", kind);
	begin(java, &config);
	subscribe(&r, &params);
	ok(until(is_ready, &r) && r.status == BK_OK, "%s: subscribed", kind);
	for (size_t i = 0; i < 10; i++) {
		publish(i * 100 + 1, i * 100 + 100, 1);
		(void)until(i % 2 == 0 ? has_all : all_completed, &r);
		drop_conns(&hubs[i % HUBS]);
		if (java)
			(void)until(is_served, NULL);
	}
	ok(until(has_all, &r) && r.count == 1000 && r.wrong == 0,
	    "%s: each message arrives once and in order", kind);
	ok(until(is_consumed, NULL), "%s: the hub has the consumed position",
	    kind);
	bk_hub_sub_free(r.sub);
	end();
}

static bool
has_no_owner(const void *arg)
{
	return (((const struct reader *)arg)->sub->route->link == NULL);
}

/* The consumer of a pipe goes on reading while a restarted hub opens its shards. */
static void
test_no_owner(void)
{
	struct bk_hub_config config = {0};
	struct bk_hub_sub_params params = named("r");
	struct reader r = {.consumes = true};
	uint16_t owner;

	tap_case("the window can grow while the shard has no owner");
	begin(false, &config);
	subscribe(&r, &params);
	ok(until(is_ready, &r), "subscribed");
	bk_hub_adapt_window(r.sub, 1);
	owner = owners[shard_of(topics[0].name)];
	owners[shard_of(topics[0].name)] = NOBODY;
	map_version++;
	drop_conns(&hubs[owner]);
	ok(until(has_no_owner, &r), "the client finds no owner");
	bk_hub_extend_window(r.sub, 10, 1);
	owners[shard_of(topics[0].name)] = owner;
	map_version++;
	publish(1, 100, 1);
	ok(until(has_all, &r) && r.wrong == 0, "delivery continues afterwards");
	bk_hub_sub_free(r.sub);
	end();
}

static void
send_event(enum bk_hub_event event, int code)
{
	struct fake_sub *s = fake_sub(&topics[0], text("r"));
	const struct bk_hub_response r = {
	    .code = (enum bk_hub_code)code,
	    .event = event,
	    .topic = text("t0"),
	    .subscriber = text("r"),
	};

	respond(s->peer, &r);
	s->peer = NULL;
}

static void
test_events(void)
{
	struct bk_hub_config config = {0};
	struct bk_hub_sub_params params = named("r");
	struct reader r = {.consumes = true};

	tap_case("a subscriber handles moves, takeovers and deletion");
	begin(false, &config);
	subscribe(&r, &params);
	(void)until(is_ready, &r);
	publish(1, 10, 1);
	(void)until(has_all, &r);
	owners[shard_of("t0")] = 2;
	map_version++;
	send_event(BK_HUB_TOPIC_MOVED, BK_HUB_OK);
	publish(11, 20, 1);
	ok(until(has_all, &r) && r.count == 20 && r.wrong == 0,
	    "delivery continues at the topic's new owner");
	send_event(BK_HUB_FORCED_CLOSED, BK_HUB_OK);
	ok(until(is_ended, &r) && r.status == BK_EFENCED,
	    "a takeover ends the subscription with EFENCED");
	bk_hub_sub_free(r.sub);

	r = (struct reader){.last = 20};
	subscribe(&r, &params);
	(void)until(is_ready, &r);
	send_event(BK_HUB_NO_EVENT, BK_HUB_NOT_SUBSCRIBED);
	ok(until(is_ended, &r) && r.status == BK_ENOENTRY,
	    "a deleted subscription ends with ENOENTRY");
	bk_hub_sub_free(r.sub);
	end();
}

static void
is_refused(struct bk_hub_sub_params params, enum bk_status status,
    const char *claim)
{
	struct reader r = {0};

	subscribe(&r, &params);
	ok(until(is_ready, &r) && r.status == status, "%s", claim);
	bk_hub_sub_free(r.sub);
}

static void
test_refusals(void)
{
	struct bk_hub_config config = {0};
	struct bk_hub_sub_params params = named("r");
	struct reader r = {0};

	tap_case("a refused subscription reports the reason");
	begin(false, &config);
	params.mode = BK_HUB_ATTACH;
	is_refused(params, BK_ENOENTRY,
	    "attaching to a missing subscription fails");
	params.mode = BK_HUB_CREATE;
	subscribe(&r, &params);
	(void)until(is_ready, &r);
	ok(bk_hub_subscribe(hub, &params, NULL, NULL) == NULL &&
		errno == EEXIST,
	    "one client cannot open the same subscription twice");
	bk_hub_sub_free(r.sub);
	is_refused(params, BK_EEXIST,
	    "creating an existing subscription fails");
	params.mode = BK_HUB_ATTACH;
	for (int i = 0; i < HUBS; i++)
		hubs[i].busy = 2;
	is_refused(params, BK_OK, "a briefly busy subscription is retried");
	for (int i = 0; i < HUBS; i++)
		hubs[i].busy = 100;
	is_refused(params, BK_EHELD,
	    "a subscription that stays busy fails with EHELD");
	end();
}

/* Pauses. */

struct progress {
	const struct reader *reader;
	unsigned pauses;
};

static bool
has_progressed(const void *arg)
{
	const struct progress *g = arg;

	return (g->reader->pauses > g->pauses || g->reader->last == 20000);
}

/* One subscriber pauses after every 3000 messages, and another never pauses. */
static void
test_pause(void)
{
	struct bk_hub_config config = {0};
	struct bk_hub_sub_params slow = named("slow");
	struct bk_hub_sub_params fast = named("fast");
	struct reader s = {.pause_after = 3000, .consumes = true};
	struct reader f = {.consumes = true};
	const struct fake_hub *owner = &hubs[shard_of("t0") % HUBS];
	struct progress progress = {.reader = &s};

	tap_case("a paused subscriber loses nothing and blocks no other");
	begin(false, &config);
	subscribe(&s, &slow);
	subscribe(&f, &fast);
	(void)until(is_ready, &s);
	(void)until(is_ready, &f);
	publish(1, 5000, 1);
	ok(until(has_all, &f) && s.last == 3000 && owner->closes == 0,
	    "a short pause is buffered without a request to the hub");
	bulk = 1000; /* The messages exceed twice the credit. */
	publish(5001, 20000, 1);
	ok(until(has_all, &f) && f.wrong == 0 && s.last == 3000,
	    "a paused subscriber does not block the other");
	ok(owner->closes == 1, "a full buffer pauses delivery at the hub");
	while (s.last < 20000 && s.pauses > progress.pauses) {
		progress.pauses = s.pauses;
		bk_hub_sub_resume(s.sub);
		(void)until(has_progressed, &progress);
	}
	ok(s.last == 20000 && s.count == 20000 && s.wrong == 0,
	    "after resuming, every message arrives once and in order");
	bk_hub_sub_free(s.sub);
	bk_hub_sub_free(f.sub);
	bulk = 0;
	end();
}

/* The subscriber pauses after every `step` messages, which is usually within a run.
 * It loses its connection during some of the pauses. */
static void
test_paused_runs(size_t step)
{
	struct bk_hub_config config = {0};
	struct bk_hub_sub_params params = named("r");
	struct reader r = {.pause_after = step, .consumes = true};
	struct progress progress = {.reader = &r};

	tap_case("runs survive a pause after every %zu messages", step);
	begin(false, &config);
	for (size_t i = 0; i < 20000; i += 10000) {
		publish(i + 1, i + 10000, 1);
		(void)until(all_completed, NULL);
	}
	in_runs = true;
	params.seek = BK_SEEK_ID;
	params.seek_to = 1;
	subscribe(&r, &params);
	while (until(has_progressed, &progress) && r.last < 20000) {
		progress.pauses = r.pauses;
		if (r.pauses % 20 == 1 && r.pauses < 80) {
			drop_conns(&hubs[shard_of("t0") % HUBS]);
			(void)until(is_served, NULL);
		}
		bk_hub_sub_resume(r.sub);
	}
	ok(r.count == 20000 && r.wrong == 0,
	    "every message arrives once and in order");
	ok(r.in_bulk > 15000, "%zu messages arrive in bulk", r.in_bulk);
	bk_hub_sub_free(r.sub);
	in_runs = false;
	end();
}

/* Closing and unsubscribing. */

static bool
has_left(const void *arg)
{
	return (((const struct reader *)arg)->sub == NULL);
}

struct outcome {
	bool reported;
	enum bk_status status;
};

static void
on_done(void *arg, enum bk_status status,
    const struct bk_hub_response *response)
{
	struct outcome *o = arg;

	(void)response;
	o->reported = true;
	o->status = status;
}

static bool
is_reported(const void *arg)
{
	return (((const struct outcome *)arg)->reported);
}

static void
test_close(void)
{
	struct bk_hub_config config = {0};
	struct bk_hub_sub_params params = named("r");
	struct reader r = {.leaves = true};
	struct outcome closed = {0};
	struct outcome gone = {0};

	tap_case("a subscription can be freed, closed and deleted");
	begin(false, &config);
	subscribe(&r, &params);
	(void)until(is_ready, &r);
	publish(1, 10, 1);
	ok(until(has_left, &r) && r.count == 1,
	    "a subscription can be freed from its message callback");

	r = (struct reader){.consumes = true};
	params.mode = BK_HUB_ATTACH;
	subscribe(&r, &params);
	(void)until(has_all, &r);
	drop_conns(&hubs[owners[shard_of("t0")]]);
	ok(bk_hub_sub_close(r.sub, on_done, &closed) == 0 &&
		until(is_reported, &closed) && closed.status == BK_OK &&
		fake_sub(&topics[0], text("r"))->consumed == 10,
	    "a close stores the position although the connection was lost");
	bk_hub_sub_free(r.sub);

	r = (struct reader){.last = 10, .consumes = true};
	closed.reported = false;
	subscribe(&r, &params);
	(void)until(is_ready, &r);
	publish(11, 20, 1);
	(void)until(has_all, &r);
	owners[shard_of("t0")] =
	    (uint16_t)((owners[shard_of("t0")] + 1) % HUBS);
	map_version++;
	fake_sub(&topics[0], text("r"))->consumed = 10;
	ok(bk_hub_sub_close(r.sub, on_done, &closed) == 0 &&
		until(is_reported, &closed) && closed.status == BK_OK &&
		fake_sub(&topics[0], text("r"))->consumed == 20,
	    "a close stores the position at the topic's new owner");
	bk_hub_sub_free(r.sub);
	ok(bk_hub_unsubscribe(hub, text("t0"), text("r"), on_done, &gone) ==
		    0 &&
		until(is_reported, &gone) && gone.status == BK_OK &&
		topics[0].nsubs == 0,
	    "unsubscribing deletes the subscription");
	gone.reported = false;
	ok(bk_hub_unsubscribe(hub, text("t0"), text("r"), on_done, &gone) ==
		    0 &&
		until(is_reported, &gone) && gone.status == BK_ENOENTRY,
	    "unsubscribing again gives ENOENTRY");
	end();
}

static void
test_seek(void)
{
	struct bk_hub_config config = {0};
	struct bk_hub_sub_params params = named("r");
	struct reader r = {.last = 7};

	tap_case("absolute and relative seeks set the first message");
	begin(false, &config);
	publish(1, 20, 1);
	(void)until(all_completed, NULL);
	params.seek = BK_SEEK_ID;
	params.seek_to = 8;
	subscribe(&r, &params);
	ok(until(has_all, &r) && r.count == 13 && r.wrong == 0,
	    "delivery starts at the requested id");
	bk_hub_consume(r.sub, 10);
	bk_hub_sub_free(r.sub);
	r = (struct reader){.last = 15};
	params.seek = BK_SEEK_SKIP;
	params.seek_to = 5;
	subscribe(&r, &params);
	ok(until(has_all, &r) && r.count == 5 && r.wrong == 0,
	    "a relative seek counts from the consumed position");
	bk_hub_sub_free(r.sub);
	end();
}

int
main(void)
{
	test_reconnect(false);
	test_reconnect(true);
	test_no_owner();
	test_events();
	test_refusals();
	test_pause();
	test_paused_runs(50);
	test_paused_runs(128);
	test_paused_runs(1000);
	test_close();
	test_seek();
	return (tap_done());
}
