/*
 * hub_worker.c - tests that hub-sub --shared processes each assigned message once,
 * and acknowledges only those that its destination has finished.
 *
 * The modules of hub-sub are in no library, so the test includes their sources. It
 * takes the place of the hub client and of the destination.
 */
#include "hub-sub/subscribe/worker.c"
#include "t/lib/tap.h"

#include <err.h>

struct bk_hub_sub {
	uint32_t attachment;
	/* The ids of the acknowledged messages, as the digits of a number. */
	uint64_t acknowledged;
};

struct bk_hub_attachment
bk_hub_attachment(const struct bk_hub_sub *s)
{
	return ((
	    struct bk_hub_attachment){.active = true, .number = s->attachment});
}

int
bk_hub_report(struct bk_hub_sub *s, const struct bk_hub_outcome *o)
{
	is_int(o->kind, BK_OUTCOME_DONE, "no message is returned to the hub");
	s->acknowledged = s->acknowledged * 10 + o->id;
	return (0);
}

void
bk_hub_set_demand(struct bk_hub *h, uint32_t window,
    struct bk_hub_choice choice)
{
	(void)h;
	(void)window;
	(void)choice;
}

void
bk_hub_suspend(struct bk_hub_sub *s)
{
	(void)s;
	errx(1, "delivery is suspended");
}

bool
bk_hub_has_suspended(const struct bk_hub *h)
{
	(void)h;
	return (false);
}

void
bk_hub_unsuspend_next(struct bk_hub *h)
{
	(void)h;
	errx(1, "delivery is resumed");
}

bool
receive_message(void *arg, const struct bk_hub_response *delivery)
{
	(void)delivery;
	((struct topic *)arg)->session->taken++;
	return (true);
}

void
session_end(struct session *s, int status)
{
	(void)s;
	errx(1, "the session ends with status %d", status);
}

void
session_out_of_memory(struct session *s)
{
	(void)s;
	errx(1, "out of memory");
}

static void
deliver(struct topic *t, uint64_t id)
{
	(void)worker_receive(t,
	    &(struct bk_hub_response){.has_message = true,
		.message = {.has_id = true, .id = id}});
}

int
main(void)
{
	static const struct options o = {.prefs.window = 3};
	static const struct destination_ops ops;
	static struct destination d = {.ops = &ops};
	static struct bk_hubs hubs;
	static struct session s = {.o = &o,
	    .hubs = &hubs,
	    .destination = &d,
	    .left = -1};
	static struct bk_hub_sub first, second;
	static struct topic a = {.session = &s, .base.sub = &first};
	static struct topic b = {.session = &s, .base.sub = &second};

	if ((hubs.loop = bk_loop_new()) == NULL)
		err(1, "worker");
	worker_start(&s);

	tap_case(
	    "a message that arrives again after a reconnect is taken once");
	deliver(&a, 1);
	first.attachment++;
	ok(!worker_holds(&a, 1), "the reconnect ends the assignment");
	deliver(&a, 1);
	ok(worker_holds(&a, 1), "the second delivery renews it");
	is_int(s.taken, 1, "the destination gets the message once");

	tap_case("an unknown or queued message acknowledges nothing");
	deliver(&b, 2);
	deliver(&a, 3);
	deliver(&a, 4);
	is_int(s.taken, 3, "the fourth message is queued");
	worker_acknowledge(&a, 4, 1);
	worker_acknowledge(&a, 5, 1);
	is_int(first.acknowledged, 0, "the hub gets no acknowledgement");

	tap_case(
	    "an acknowledgement covers earlier messages of its topic only");
	worker_acknowledge(&a, 3, 2);
	is_int(first.acknowledged, 13, "each is acknowledged once, in order");
	is_int(second.acknowledged, 0, "the other topic's message is not");
	ok(worker_holds(&b, 2), "the worker still has that message");
	worker_free(s.worker);
	bk_loop_free(hubs.loop);
	return (tap_done());
}
