/*
 * hub_reconnect.c - tests how a shard's new owner waits for the subscribers without a
 * stored subscription.
 */
#include "t/lib/fixtures/hub_client_ops.h"

#define MESSAGES 200

static struct sim_cluster *cluster;
static struct rig hub;
static struct client *pub, *sub;

static void
start(const char *id)
{
	hub = (struct rig){0};
	is_int(rig_open(&hub, cluster, id), BK_OK, "hub %s opens the shard",
	    id);
	pub = rig_connect(&hub);
	sub = rig_connect(&hub);
}

static void
stop(void)
{
	rig_close(pub);
	rig_close(sub);
	rig_kill(&hub);
}

static void
begin(const char *name)
{
	tap_case("%s", name);
	cluster = sim_cluster_new(1, 3);
	start("a");
}

static void
end(void)
{
	stop();
	rig_finish(cluster);
}

static void
subscribe_from_start(void)
{
	struct bk_hub_request r = make_request(BK_HUB_REQ_SUBSCRIBE, "t", "s");

	r.sub_flags = BK_SUB_LIVE;
	r.seek = BK_SEEK_ID;
	r.seek_to = 1;
	is_int(request_code(sub, r), BK_HUB_OK, "the subscriber attaches");
}

/* Return the code of the response to a message that must be kept. */
static int
offer(const char *topic)
{
	struct bk_hub_request r = make_request(BK_HUB_REQ_PUBLISH, topic, "");

	r.message.body = rig_text("m");
	r.publish_flags = BK_PUB_MUST_KEEP;
	return (request_code(pub, r));
}

static void
publish_big(const char *topic, int n)
{
	static char body[10000];

	memset(body, 'x', sizeof(body) - 1);
	while (n > 0 && publish_to(pub, topic, body) != 0)
		n--;
	is_int(n, 0, "%s gets its messages", topic);
}

static void
test_delay(void)
{
	begin("a new owner delays its refusals for ten seconds");
	subscribe_from_start();
	rig_advance(&hub, 60 * BK_SECOND);
	is_int(offer("other"), BK_HUB_MALFORMED, "the first owner refuses");
	stop();
	start("b");
	rig_advance(&hub, 5 * BK_SECOND);
	stop();
	start("c");
	rig_advance(&hub, 9500 * BK_MS);
	is_int(offer("t"), BK_HUB_DOWN, "the publisher must retry");
	subscribe_from_start();
	is_int(offer("t"), BK_HUB_OK, "the retry succeeds");
	rig_advance(&hub, 500 * BK_MS);
	is_int(offer("other"), BK_HUB_MALFORMED, "the delay ends");
	end();
}

static void
test_no_delay(void)
{
	begin("a new owner refuses at once if there was no subscriber");
	is_int(offer("t"), BK_HUB_MALFORMED, "a new shard refuses");
	is_int(subscribe_to(sub, "durable", "s"), BK_HUB_OK,
	    "a stored subscription is opened");
	stop();
	start("b");
	is_int(offer("t"), BK_HUB_MALFORMED, "it refuses after a crash");
	subscribe_from_start();
	rig_close(sub);
	sub = rig_connect(&hub);
	rig_advance(&hub, 15 * BK_SECOND);
	stop();
	start("c");
	is_int(offer("t"), BK_HUB_MALFORMED,
	    "an ended subscriber is forgotten");
	end();
}

static void
test_retention(void)
{
	begin(
	    "a new owner keeps the messages for a subscriber that reconnects");
	subscribe_from_start();
	sub->output_limit = 1;
	publish_big("t", MESSAGES);
	stop();
	start("b");
	/* These cause several snapshots, which remove unused topics. */
	publish_big("other", 2 * MESSAGES);
	shard_reclaim(hub.shard);
	rig_advance(&hub, 5 * BK_SECOND);
	subscribe_from_start();
	is_int(count_from(sub, 1), MESSAGES,
	    "the subscriber gets all messages");
	end();
}

int
main(void)
{
	test_delay();
	test_no_delay();
	test_retention();
	return (tap_done());
}
