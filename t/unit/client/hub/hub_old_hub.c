/*
 * hub_old_hub.c - tests that the hub client refuses the hubs whose feature level is too
 * low, and no others.
 */
#include "client/hub/hub_impl.h"
#include "t/lib/fixtures/fakehub_client.h"

/* The tests wait for less than this, so a failure cannot come from the timeout. */
#define LONG_TIMEOUT (3600 * BK_SECOND)
#define COUNT 100

static bool is_ready;
static enum bk_status result;

static void
on_ready(void *arg, enum bk_status status, const struct bk_hub_response *r)
{
	(void)arg;
	(void)r;
	result = status;
	is_ready = true;
}

static bool
is_set(const void *flag)
{
	return (*(const bool *)flag);
}

static bool
has_queried_twice(const void *h)
{
	return (((const struct fake_hub *)h)->owner_queries >= 2);
}

static void
set_level(uint32_t level)
{
	for (int i = 0; i < HUBS; i++)
		hubs[i].features = level;
}

static void
test_refusal(uint32_t level)
{
	static const struct bk_hub_sub_events events = {.ready = on_ready};
	struct bk_hub_sub *s;
	unsigned requests = 0;

	begin(false, &(struct bk_hub_config){.timeout = LONG_TIMEOUT});
	set_level(level);
	is_ready = false;
	publish(1, COUNT, 10);
	s = bk_hub_subscribe(hub,
	    &(struct bk_hub_sub_params){.topic = text("t0"),
		.subscriber = text("s"),
		.mode = BK_HUB_CREATE_OR_ATTACH},
	    &events, NULL);
	ok(until(all_completed, NULL) && by_status[BK_EOLDHUB] == COUNT,
	    "level %u: all messages fail before the timeout", level);
	ok(until(is_set, &is_ready) && result == BK_EOLDHUB,
	    "level %u: the subscription fails", level);
	ok(strstr(outage_text, "upgrade") != NULL,
	    "level %u: the report names the upgrade", level);
	for (int i = 0; i < HUBS; i++)
		requests += hubs[i].publishes + hubs[i].subscribes;
	is_int(requests, 0, "level %u: the hubs receive nothing", level);
	bk_hub_sub_free(s);

	set_level(BK_HUB_FEATURES);
	publish(COUNT + 1, 2 * COUNT, 10);
	ok(until(all_completed, NULL) && by_status[BK_OK] == COUNT,
	    "level %u: the same client works after the upgrade", level);
	end();
}

static void
test_accepted(bool is_java, uint32_t level)
{
	begin(is_java, &(struct bk_hub_config){0});
	set_level(level);
	publish(1, COUNT, 10);
	ok(until(all_completed, NULL) && by_status[BK_OK] == COUNT,
	    "level %u: all messages are stored", level);
	end();
}

static void
test_stray_hub(void)
{
	tap_case("an old hub does not keep a client from a slow current hub");
	begin(false, &(struct bk_hub_config){.timeout = LONG_TIMEOUT});
	hubs[0].features = BK_HUB_LEVEL_MIN - 1;
	hubs[1].silent = true;
	for (int i = 0; i < SHARDS; i++)
		owners[i] = 1;
	if (bk_hub_link_get(hub, text(hubs[1].address)) == NULL)
		err(1, "link");
	publish(1, COUNT, 10);
	ok(until(is_set, &hub->troubled), "the client reports an outage");
	is_int(completed, 0, "no message fails");
	hubs[1].silent = false;
	drop_conns(&hubs[1]);
	ok(until(all_completed, NULL) && by_status[BK_OK] == COUNT,
	    "the current hub confirms the messages");
	is_stored(COUNT, "beside an old hub");
	end();
}

static void
test_old_owner(void)
{
	tap_case("an old owner gets nothing, even if a current hub names it");
	begin(false, &(struct bk_hub_config){.timeout = 3 * BK_SECOND});
	hubs[1].features = BK_HUB_LEVEL_MIN - 1;
	for (int i = 0; i < SHARDS; i++)
		owners[i] = 1;
	publish(1, COUNT, 1);
	ok(until(all_completed, NULL) && by_status[BK_EOLDHUB] == COUNT,
	    "the messages fail with the reason");
	is_int(hubs[1].publishes, 0, "the old hub receives none");

	tap_case("messages wait while a current hub takes the shard back");
	hub->timeout = LONG_TIMEOUT;
	hubs[1].owner_queries = 0;
	publish(COUNT + 1, 2 * COUNT, 1);
	ok(until(has_queried_twice, &hubs[1]), "the client keeps trying");
	for (int i = 0; i < SHARDS; i++)
		owners[i] = 0;
	map_version++;
	ok(until(all_completed, NULL) && by_status[BK_OK] == COUNT,
	    "the new owner confirms the messages");
	end();
}

int
main(void)
{
	tap_case("a hub-relay whose level is too low is refused");
	for (uint32_t level = 0; level < BK_HUB_LEVEL_MIN; level++)
		test_refusal(level);
	tap_case("Apache's hubs, and hubs from level 4 on, are accepted");
	test_accepted(true, 0);
	test_accepted(false, 4);
	test_accepted(false, BK_HUB_FEATURES + 1);
	test_stray_hub();
	test_old_owner();
	return (tap_done());
}
