/*
 * hub_worker.c - tests that hub-sub --shared processes each assigned message once,
 * and acknowledges only those that its destination has finished.
 *
 * The modules of hub-sub are in no library, so the test includes their sources. It
 * takes the place of the hub client and of the destination.
 */
#include "hub-sub/slowdown.c"
#include "hub-sub/worker.c"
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
bk_hub_set_credit(struct bk_hub *h, uint32_t window)
{
	(void)h;
	(void)window;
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
	((struct topic *)arg)->run->taken++;
	return (true);
}

void
run_wake_worker(struct run *r)
{
	r->worker_woken = true;
}

void
run_end(struct run *r, int status)
{
	(void)r;
	errx(1, "the run ends with status %d", status);
}

void
run_out_of_memory(struct run *r)
{
	(void)r;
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
	static struct bk_hubs hubs;
	static struct run r = {.o = &o, .hubs = &hubs, .left = -1};
	static struct bk_hub_sub first, second;
	static struct topic a = {.run = &r, .sub = &first};
	static struct topic b = {.run = &r, .sub = &second};

	if ((hubs.loop = bk_loop_new()) == NULL || worker_start(&r) == -1)
		err(1, "worker");

	tap_case(
	    "a message that arrives again after a reconnect is taken once");
	deliver(&a, 1);
	first.attachment++;
	ok(!worker_holds(&a, 1), "the reconnect ends the assignment");
	deliver(&a, 1);
	ok(worker_holds(&a, 1), "the second delivery renews it");
	is_int(r.taken, 1, "the destination gets the message once");

	tap_case("an unknown or queued message acknowledges nothing");
	deliver(&b, 2);
	deliver(&a, 3);
	deliver(&a, 4);
	is_int(r.taken, 3, "the fourth message is queued");
	worker_acknowledge(&a, 4);
	worker_acknowledge(&a, 5);
	is_int(first.acknowledged, 0, "the hub gets no acknowledgement");

	tap_case(
	    "an acknowledgement covers earlier messages of its topic only");
	worker_acknowledge(&a, 3);
	is_int(first.acknowledged, 13, "each is acknowledged once, in order");
	is_int(second.acknowledged, 0, "the other topic's message is not");
	ok(worker_holds(&b, 2), "the worker still has that message");
	worker_free(r.worker);
	bk_loop_free(hubs.loop);
	return (tap_done());
}
