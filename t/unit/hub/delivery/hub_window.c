/*
 * hub_window.c - tests the window that a subscriber adapts in its CONSUME
 * requests, and how many messages a crash of the hub repeats.
 */
#include "t/lib/fixtures/hub_world.h"

#include "hub-relay/delivery/deliver.h"
#include "t/lib/hub_rules.h"
#include "wire/hedwig/hedwig_consumer.h"
#include "wire/hedwig/hedwig_publish.h"

#define BATCH 1000 /* messages in a PUBLISH */

static void
publish_batches(struct world *w, int batches)
{
	struct bk_hub_request r = make_request(BK_HUB_REQ_PUBLISH, "t", "");
	struct bk_buf more = {0};

	r.message.body = rig_text("x");
	for (int i = 1; i < BATCH; i++)
		(void)bk_hub_item_put(&more, r.message.body,
		    (struct bk_bytes){0});
	r.more = bk_buf_content(&more);
	while (batches-- > 0)
		if (request_code(w->pub, r) != BK_HUB_OK)
			abort();
	bk_buf_fini(&more);
}

/* Connect and subscribe. Set *position to the last consumed id. */
static struct client *
attach(struct world *w, uint32_t window, unsigned role, uint64_t *position)
{
	struct bk_hub_request r = make_request(BK_HUB_REQ_SUBSCRIBE, "t", "s");
	struct client *c = rig_connect(&w->hub);
	struct rig_frame *f;

	client_streams(c)->level = BK_HUB_FEATURES;
	deliver_client_credit(c, UINT64_C(1) << 40);
	r.prefs = (struct bk_hub_prefs){.has_window = true, .window = window};
	r.sub_flags = BK_SUB_EXTENDED;
	r.role = role;
	r.force = true;
	(void)rig_send(c, r);
	if ((f = rig_next(c)) == NULL || f->r.code != BK_HUB_OK)
		abort();
	*position = f->r.consumed;
	free(f);
	return (c);
}

/* Acknowledge the messages up to `id` and request `window`. Return how many
 * messages the hub has delivered in total after another `wait` ns. */
static uint64_t
acknowledge(struct client *c, uint64_t id, uint64_t window, int64_t wait)
{
	struct bk_hub_request r = make_request(BK_HUB_REQ_CONSUME, "t", "s");

	r.consumed = id;
	r.window = window;
	(void)rig_send(c, r);
	rig_advance(c->rig, wait);
	for (rig_read(c); c->first != NULL;)
		free(rig_next(c));
	rig_check_rules(c->rig);
	return (c->rig->hub.counters.delivered);
}

static void
test_resizing(void)
{
	struct world w;
	struct client *c;
	uint64_t position;

	tap_case("a subscriber widens and narrows its window");
	world_begin(&w);
	c = attach(&w, 10, 0, &position);
	publish_batches(&w, 1);
	is_int(acknowledge(c, 5, 0, BK_SECOND), 15,
	    "a plain CONSUME keeps the window");
	is_int(acknowledge(c, 10, 100, BK_SECOND), 110, "the window grows");
	is_int(acknowledge(c, 20, 30, BK_SECOND), 110,
	    "a narrower window stops delivery");
	is_int(acknowledge(c, 100, 30, BK_SECOND), 130,
	    "delivery continues within the narrower window");
	is_int(acknowledge(c, 130, 1, BK_SECOND), 140,
	    "the window of the preferences is the minimum");
	is_int(acknowledge(c, 140, 5000, BK_SECOND), 1000, "the rest arrives");
	(void)acknowledge(c, 1000, 5000, 5 * BK_SECOND);
	publish_batches(&w, BK_HUB_GROWN_WINDOW_MAX / 1000 + 50);
	is_int(w.hub.hub.counters.delivered, 1010,
	    "an idle subscription returns to the minimum");
	is_int(acknowledge(c, 1010, UINT64_MAX, 5 * BK_SECOND),
	    1010 + BK_HUB_GROWN_WINDOW_MAX, "the window has a maximum");
	rig_close(c);
	world_end(&w);
}

static void
test_fixed(void)
{
	struct client *old, *c;
	uint64_t position;
	struct world w;

	tap_case("only a sole consumer without jobs can widen its own window");
	world_begin(&w);
	old = attach(&w, 10, 0, &position);
	c = attach(&w, 3, 0, &position);
	publish_batches(&w, 1);
	is_int(acknowledge(old, 1, 100, BK_SECOND), 4,
	    "a previous consumer cannot widen the window of its successor");
	rig_close(old);
	rig_close(c);
	c = attach(&w, 3, BK_ROLE_INDIVIDUAL, &position);
	is_int(acknowledge(c, 2, 100, BK_SECOND), 4 + 4,
	    "a consumer of jobs keeps its window");
	rig_close(c);
	world_end(&w);
}

/* During one slow sync, consume as fast as the hub delivers, and then kill the hub
 * and the bookies. The subscriber has the window `fixed` and requests `adapted`. At
 * least `least` messages must arrive, and at most `most` may be repeated. */
static void
test_crash(uint32_t fixed, uint64_t adapted, uint64_t least, uint64_t most)
{
	uint64_t position, received = 0;
	struct client *c;
	struct world w;

	tap_case("a window of %u that %s bounds the repeats after a crash",
	    fixed, adapted != 0 ? "adapts" : "is fixed");
	world_begin(&w);
	c = attach(&w, fixed, 0, &position);
	publish_batches(&w, (int)(most / BATCH * 5 / 4));
	set_sync_time(&w, 5 * BK_SECOND);
	for (int i = 0; i < 50; i++)
		received = acknowledge(c, received, adapted, 10 * BK_MS);
	ok(received >= least, "%d messages arrive without a sync",
	    (int)received);
	rig_close(c);
	rig_close(w.pub);
	rig_kill(&w.hub);
	set_sync_time(&w, BK_MS);
	for (int i = 0; i < 3; i++) {
		sim_cluster_kill(w.c, i, false, true);
		sim_cluster_start(w.c, i);
	}
	memset(&w.hub, 0, sizeof(w.hub));
	is_int(rig_open(&w.hub, w.c, "b"), BK_OK, "another hub takes over");
	w.pub = rig_connect(&w.hub);
	c = attach(&w, fixed, 0, &position);
	ok(position <= received && received - position <= most,
	    "%d messages are repeated", (int)(received - position));
	rig_close(c);
	world_end(&w);
}

int
main(void)
{
	test_resizing();
	test_fixed();
	/* The upper limits are those of bk-queues(7). */
	test_crash(4096, 0, 10000, 10000 + 4096);
	test_crash(30000, 0, 30000, 30000 + 30000);
	test_crash(4096, UINT64_MAX, 750000, 1750000);
	return (tap_done());
}
