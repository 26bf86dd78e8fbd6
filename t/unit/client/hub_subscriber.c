/*
 * hub_subscriber.c - a subscriber against hubs that die, refuse and change owners:
 * each message comes once and in order, at its own speed.
 */
#include "t/lib/fixtures/fakehub_client.h"

struct reader {
	struct bk_hub_sub *sub;
	bool ready, ended;
	enum bk_status status;
	long last; /* message */
	size_t count;
	size_t wrong;       /* not the one behind the last */
	size_t pause_after; /* messages; 0: never */
	unsigned pauses;
	bool consumes;
	bool leaves; /* frees itself at the first message */
};

static void
on_ready(void *arg, enum bk_status status, const struct bk_hub_response *answer)
{
	struct reader *r = arg;

	(void)answer;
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

/* It has the last of the messages that were published. */
static bool
has_all(const void *arg)
{
	const struct reader *r = arg;

	return (r->last == (long)answered && answered == published);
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
	return (fake_sub(&topics[0], text("r"))->guest != NULL);
}

/* A publish that meets a dead connection is uncertain with Java's hubs, and so
 * would leave a gap here: there the loss has to be noticed first. */
static void
delivers_over_losses(bool java)
{
	struct bk_hub_config config = {0};
	struct bk_hub_sub_params params = named("r");
	struct reader r = {.consumes = true};
	const char *kind = java ? "Java's hubs" : "our hubs";

	begin(java, &config);
	subscribe(&r, &params);
	ok(until(is_ready, &r) && r.status == BK_OK, "%s: subscribed", kind);
	for (size_t i = 0; i < 10; i++) {
		publish(i * 100 + 1, i * 100 + 100, 1);
		(void)until(i % 2 == 0 ? has_all : all_answered, &r);
		drop_guests(&hubs[i % HUBS]);
		if (java)
			(void)until(is_served, NULL);
	}
	ok(until(has_all, &r) && r.count == 1000 && r.wrong == 0,
	    "%s: each message comes once, in order, whatever is lost", kind);
	ok(until(is_consumed, NULL), "%s: what was consumed is known there",
	    kind);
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

	respond(s->guest, &r);
	s->guest = NULL;
}

static void
takes_events(void)
{
	struct bk_hub_config config = {0};
	struct bk_hub_sub_params params = named("r");
	struct reader r = {.consumes = true};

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
	    "a topic that moved goes on at its new owner");
	send_event(BK_HUB_FORCED_CLOSED, BK_HUB_OK);
	ok(until(is_ended, &r) && r.status == BK_EFENCED,
	    "a subscription taken with force ends");
	bk_hub_sub_free(r.sub);

	r = (struct reader){.last = 20};
	subscribe(&r, &params);
	(void)until(is_ready, &r);
	send_event(BK_HUB_NO_EVENT, BK_HUB_NOT_SUBSCRIBED);
	ok(until(is_ended, &r) && r.status == BK_ENOENTRY,
	    "one that somebody removed ends");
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
tells_why_not(void)
{
	struct bk_hub_config config = {0};
	struct bk_hub_sub_params params = named("r");
	struct reader r = {0};

	begin(false, &config);
	params.mode = BK_HUB_ATTACH;
	is_refused(params, BK_ENOENTRY, "nothing to attach to");
	params.mode = BK_HUB_CREATE;
	subscribe(&r, &params);
	(void)until(is_ready, &r);
	ok(bk_hub_subscribe(hub, &params, NULL, NULL) == NULL &&
		errno == EEXIST,
	    "one client subscribes once");
	bk_hub_sub_free(r.sub);
	is_refused(params, BK_EEXIST, "created twice");
	params.mode = BK_HUB_ATTACH;
	for (int i = 0; i < HUBS; i++)
		hubs[i].busy = 2;
	is_refused(params, BK_OK, "busy for a moment is waited for");
	for (int i = 0; i < HUBS; i++)
		hubs[i].busy = 100;
	is_refused(params, BK_EHELD, "busy for long is told");
	end();
}

/* Pauses. */

struct going {
	const struct reader *reader;
	unsigned pauses;
};

static bool
went_on(const void *arg)
{
	const struct going *g = arg;

	return (g->reader->pauses > g->pauses || g->reader->last == 20000);
}

/* A subscriber who takes 3000 messages at a time, and one who takes all. */
static void
pauses(void)
{
	struct bk_hub_config config = {0};
	struct bk_hub_sub_params slow = named("slow");
	struct bk_hub_sub_params fast = named("fast");
	struct reader s = {.pause_after = 3000, .consumes = true};
	struct reader f = {.consumes = true};
	const struct fake_hub *owner = &hubs[shard_of("t0") % HUBS];
	struct going going = {.reader = &s};

	begin(false, &config);
	subscribe(&s, &slow);
	subscribe(&f, &fast);
	(void)until(is_ready, &s);
	(void)until(is_ready, &f);
	publish(1, 5000, 1);
	ok(until(has_all, &f) && s.last == 3000 && owner->closes == 0,
	    "a short pause is none of the hub's business");
	bulk = 200;
	publish(5001, 20000, 1);
	ok(until(has_all, &f) && f.wrong == 0 && s.last == 3000,
	    "who pauses holds up nobody else");
	ok(owner->closes == 1, "after a while the hub is told to stop");
	while (s.last < 20000 && s.pauses > going.pauses) {
		going.pauses = s.pauses;
		bk_hub_sub_resume(s.sub);
		(void)until(went_on, &going);
	}
	ok(s.last == 20000 && s.count == 20000 && s.wrong == 0,
	    "who goes on gets all that came meanwhile, once and in order");
	bk_hub_sub_free(s.sub);
	bk_hub_sub_free(f.sub);
	bulk = 0;
	end();
}

/* Ends. */

static bool
has_left(const void *arg)
{
	return (((const struct reader *)arg)->sub == NULL);
}

struct outcome {
	bool told;
	enum bk_status status;
};

static void
on_done(void *arg, enum bk_status status, const struct bk_hub_response *answer)
{
	struct outcome *o = arg;

	(void)answer;
	o->told = true;
	o->status = status;
}

static bool
is_told(const void *arg)
{
	return (((const struct outcome *)arg)->told);
}

static void
ends(void)
{
	struct bk_hub_config config = {0};
	struct bk_hub_sub_params params = named("r");
	struct reader r = {.leaves = true};
	struct outcome closed = {0};
	struct outcome gone = {0};

	begin(false, &config);
	subscribe(&r, &params);
	(void)until(is_ready, &r);
	publish(1, 10, 1);
	ok(until(has_left, &r) && r.count == 1,
	    "a subscription may be freed by its own message");

	r = (struct reader){.consumes = true};
	params.mode = BK_HUB_ATTACH;
	subscribe(&r, &params);
	(void)until(has_all, &r);
	drop_guests(&hubs[owners[shard_of("t0")]]);
	ok(bk_hub_sub_close(r.sub, on_done, &closed) == 0 &&
		until(is_told, &closed) && closed.status == BK_OK &&
		fake_sub(&topics[0], text("r"))->consumed == 10,
	    "a close over a loss has stored what was consumed");
	bk_hub_sub_free(r.sub);

	r = (struct reader){.last = 10, .consumes = true};
	closed.told = false;
	subscribe(&r, &params);
	(void)until(is_ready, &r);
	publish(11, 20, 1);
	(void)until(has_all, &r);
	owners[shard_of("t0")] =
	    (uint16_t)((owners[shard_of("t0")] + 1) % HUBS);
	map_version++;
	fake_sub(&topics[0], text("r"))->consumed = 10;
	ok(bk_hub_sub_close(r.sub, on_done, &closed) == 0 &&
		until(is_told, &closed) && closed.status == BK_OK &&
		fake_sub(&topics[0], text("r"))->consumed == 20,
	    "a close where the topic was has stored it where it is");
	bk_hub_sub_free(r.sub);
	ok(bk_hub_unsubscribe(hub, text("t0"), text("r"), on_done, &gone) ==
		    0 &&
		until(is_told, &gone) && gone.status == BK_OK &&
		topics[0].nsubs == 0,
	    "unsubscribed");
	gone.told = false;
	ok(bk_hub_unsubscribe(hub, text("t0"), text("r"), on_done, &gone) ==
		    0 &&
		until(is_told, &gone) && gone.status == BK_ENOENTRY,
	    "there is nothing to unsubscribe");
	end();
}

/* Skipping twice must not skip twice as far. */
static void
seeks(void)
{
	struct bk_hub_config config = {0};
	struct bk_hub_sub_params params = named("r");
	struct reader r = {.last = 7};

	begin(false, &config);
	publish(1, 20, 1);
	(void)until(all_answered, NULL);
	params.seek = BK_SEEK_ID;
	params.seek_to = 8;
	subscribe(&r, &params);
	ok(until(has_all, &r) && r.count == 13 && r.wrong == 0,
	    "begins where it is told");
	bk_hub_consume(r.sub, 10);
	bk_hub_sub_free(r.sub);
	r = (struct reader){.last = 15};
	params.seek = BK_SEEK_SKIP;
	params.seek_to = 5;
	subscribe(&r, &params);
	ok(until(has_all, &r) && r.count == 5 && r.wrong == 0,
	    "skips from where it had consumed to");
	bk_hub_sub_free(r.sub);
	end();
}

int
main(void)
{
	delivers_over_losses(false);
	delivers_over_losses(true);
	takes_events();
	tells_why_not();
	pauses();
	ends();
	seeks();
	return (tap_done());
}
