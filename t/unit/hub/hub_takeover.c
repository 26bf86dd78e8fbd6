/*
 * hub_takeover.c - tests how a shard moves between hubs when it is released,
 * lost or cut off from the bookies, and that subscribers keep their
 * subscriptions.
 */
#include "t/lib/fixtures/hub_world.h"

static void
open_ones(void)
{
	struct world w;
	struct client *c;

	world_begin(&w);
	c = rig_connect(&w.hub);
	is_int(subscribe_as(c, "t", "s", BK_HUB_CREATE), BK_HUB_OK, "created");
	is_int(subscribe_as(c, "t", "r", BK_HUB_CREATE), BK_HUB_OK, "another");
	is_int(request_code(c, make_request(BK_HUB_CLOSE, "t", "r")), BK_HUB_OK,
	    "which is closed");
	rig_close(c);
	take_over(&w);
	c = rig_connect(&w.hub);
	is_int(subscribe_as(c, "t", "s", BK_HUB_CREATE), BK_HUB_OK,
	    "a CREATE cut by a hub's death attaches");
	is_int(subscribe_as(c, "t", "r", BK_HUB_CREATE), BK_HUB_SUBSCRIBED,
	    "one of a closed subscription does not");
	rig_close(c);
	world_end(&w, "open ones");
}

static void
heirs(void)
{
	struct world w;
	struct client *had, *wants;
	struct bk_hub_request r = make_request(BK_HUB_SUBSCRIBE, "t", "s");

	world_begin(&w);
	r.sub_flags = BK_SUB_OURS;
	had = rig_connect(&w.hub);
	wants = rig_connect(&w.hub);
	is_int(request_code(had, r), BK_HUB_OK, "one has it");
	is_int(request_code(wants, r), BK_HUB_BUSY, "another does not get it");
	rig_close(had);
	rig_close(wants);
	take_over(&w);
	had = rig_connect(&w.hub);
	wants = rig_connect(&w.hub);
	(void)rig_send(wants, r);
	rig_advance(&w.hub, BK_SECOND);
	r.mode = BK_HUB_ATTACH;
	is_int(request_code(had, r), BK_HUB_OK,
	    "nor when it is first at a new hub");
	is_int(next_code(wants), BK_HUB_BUSY, "where it is refused again");
	rig_close(had);
	rig_close(wants);
	take_over(&w);
	wants = rig_connect(&w.hub);
	r.mode = BK_HUB_CREATE_OR_ATTACH;
	is_int(request_code(wants, r), BK_HUB_OK,
	    "unless the first never comes");
	rig_close(wants);
	world_end(&w, "heirs");
}

static void
releasing(void)
{
	struct world w;
	struct client *c;

	world_begin(&w);
	c = rig_connect(&w.hub);
	(void)subscribe_to(c, "t", "s");
	publish_many(w.pub, "t", 10);
	is_int(count_from(c, 1), 10, "ten messages");
	send_consume(c, "t", "s", 10);
	is_int(rig_release(&w.hub), BK_OK, "a hub gives its shard up");
	ok(c->gone, "which ends its subscribers' connections");
	is_int(publish_to(w.pub, "t", "x"), 0, "and takes nothing more");
	rig_close(c);
	take_over(&w);
	c = rig_connect(&w.hub);
	(void)subscribe_as(c, "t", "s", BK_HUB_ATTACH);
	ok(rig_silent(c), "no message is delivered again");
	is_int(publish_to(w.pub, "t", "x"), 11, "and ids go on");
	is_int(next_id(c), 11, "as do deliveries");
	rig_close(c);
	world_end(&w, "releasing");
}

static void
losing(void)
{
	struct world w;
	struct rig other = {0};
	struct client *c;

	world_begin(&w);
	c = rig_connect(&w.hub);
	(void)subscribe_to(c, "t", "s");
	is_int(publish_to(w.pub, "t", "x"), 1, "one hub has it");
	is_int(rig_open(&other, w.c, "b"), BK_OK, "another takes it");
	(void)send_publish(w.pub, "t", "y");
	is_int(next_code(w.pub), BK_HUB_DOWN, "the first cannot publish");
	ok(sim_cluster_run(w.c, &w.hub.lost, 10 * BK_SECOND), "and is told");
	rig_advance(&w.hub, BK_MS);
	ok(c->gone && !w.pub->gone, "it ends its subscribers' connections");
	rig_close(c);
	c = rig_connect(&other);
	(void)subscribe_to(c, "t", "s");
	is_int(count_from(c, 1), 1, "what was acknowledged is there");
	rig_close(c);
	rig_kill(&other);
	world_end(&w, "losing");
}

/* Return true if the shard's node names an owner. */
static bool
is_owned(const struct world *w)
{
	char path[BK_PATH_MAX + 1];
	struct bk_node_stat stat;
	struct bk_bytes text;
	struct bk_shard s;
	bool owned;

	(void)bk_shard_path(&w->hub.session->tree, 0, path);
	if (!mem_get(w->c->store, path, &text, &stat) ||
	    bk_shard_decode(text, &s) != BK_OK)
		return (false);
	owned = s.owner[0] != '\0';
	bk_shard_fini(&s);
	return (owned);
}

/*
 * If left is true, the shard is abandoned before its log times out by itself.
 */
static void
out_of_reach(bool left)
{
	struct world w;
	struct client *c;

	world_begin(&w);
	c = rig_connect(&w.hub);
	(void)subscribe_to(c, "t", "s");
	is_int(publish_to(w.pub, "t", "x"), 1, "a hub has a shard");
	for (int i = 0; i < w.c->nbookies; i++)
		sim_env_cut(w.hub.process->env, sim_bookie_id(w.c->bookies[i]),
		    true);
	(void)send_publish(w.pub, "t", "y");
	if (left) {
		rig_advance(&w.hub, 6 * BK_SECOND);
		ok(shard_stalled_ticks(w.hub.shard) >= 4, "it notices");
		shard_abandon(w.hub.shard);
	}
	ok(sim_cluster_run(w.c, &w.hub.lost, (left ? 1 : 25) * BK_SECOND),
	    "and loses it when it is cut from the bookies");
	ok(!is_owned(&w), "so that another hub can have it at once");
	rig_close(c);
	take_over(&w);
	c = rig_connect(&w.hub);
	(void)subscribe_to(c, "t", "s");
	ok(count_from(c, 1) >= 1, "with what was acknowledged");
	rig_close(c);
	world_end(&w, "out of reach");
}

static void
losing_when_full(void)
{
	struct world w;
	struct rig other = {0};
	char body[100001];

	world_begin(&w);
	(void)memset(body, 'x', sizeof(body) - 1);
	body[sizeof(body) - 1] = '\0';
	rig_begin(&other, w.c, "b");
	while (other.shard == NULL)
		rig_advance(&w.hub, BK_MS / 100);
	for (int i = 0; i < 30; i++)
		(void)send_publish(w.pub, "t", body);
	ok(shard_full(w.hub.shard), "more is published than can be stored");
	ok(sim_cluster_run(w.c, &w.hub.lost, 10 * BK_SECOND),
	    "then another hub has the shard");
	ok(w.hub.was_drained && !shard_full(w.hub.shard),
	    "and publishers are heard again");
	rig_kill(&other);
	world_end(&w, "losing when full");
}

static void
releasing_at_once(void)
{
	struct world w = {.hub.release_at_once = true};

	w.c = sim_cluster_new(7, 3);
	rig_begin(&w.hub, w.c, "a");
	ok(sim_cluster_run(w.c, &w.hub.released, 10 * BK_SECOND),
	    "a shard is given up while it is opened");
	ok(!w.hub.told, "and does not claim to serve");
	w.pub = rig_connect(&w.hub);
	world_end(&w, "releasing at once");
}

int
main(void)
{
	open_ones();
	heirs();
	releasing();
	losing();
	out_of_reach(true);
	out_of_reach(false);
	losing_when_full();
	releasing_at_once();
	return (tap_done());
}
