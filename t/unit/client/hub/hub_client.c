/*
 * hub_client.c - tests that the hub client stores each message once and in
 * order while hubs disconnect, refuse requests, hang and change ownership.
 */
#include "t/lib/fixtures/fakehub_client.h"

#include "client/hub/hub_impl.h"
#include "wire/hedwig/hedwig_publish.h"

#include <limits.h>

static void
test_publish(void)
{
	struct bk_hub_config config = {0};

	tap_case("messages are published to the hubs that own their topics");
	begin(false, &config);
	publish(1, 5000, 10);
	ok(until(all_completed, NULL) && by_status[BK_OK] == 5000,
	    "all messages to ten topics are acknowledged");
	is_stored(5000, "with three hubs");
	ok(hubs[0].nconns == 1 && hubs[1].nconns <= 1 && hubs[2].nconns <= 1,
	    "the client opens at most one connection per hub");
	end();
}

/* Lost connections, refusals and hung hubs. */

static void
test_resend(void)
{
	struct bk_hub_config config = {0};

	tap_case("messages are resent in order after a lost connection");
	begin(false, &config);
	publish(1, 1000, 10);
	(void)until(all_completed, NULL);
	hubs[0].close_after = 50;
	hubs[1].close_after = 1;
	hubs[2].close_after = 120;
	publish(1001, 4000, 10);
	ok(until(all_completed, NULL) && by_status[BK_OK] == 4000,
	    "all messages are acknowledged although connections close");
	is_stored(4000, "after lost connections");

	tap_case("messages are resent in order after a refusal");
	hubs[0].refuse = 3;
	hubs[1].refuse = 1;
	hubs[2].refuse = 20;
	publish(4001, 6000, 10);
	ok(until(all_completed, NULL) && by_status[BK_OK] == 6000,
	    "all messages are acknowledged although hubs refuse some");
	is_stored(6000, "after refusals");
	end();
}

/* Return whether the hubs have received at least two more queries for the shard
 * owners since their total was *arg. */
static bool
was_queried(const void *arg)
{
	const unsigned *before = arg;

	return (hubs[0].owner_queries + hubs[1].owner_queries +
		hubs[2].owner_queries >
	    *before + 1);
}

static void
test_owner_changes(void)
{
	struct bk_hub_config config = {0};
	unsigned owner_queries;

	tap_case("publishing follows a change of owners");
	begin(false, &config);
	publish(1, 500, 10);
	(void)until(all_completed, NULL);
	for (int i = 0; i < SHARDS; i++)
		owners[i] = (uint16_t)((owners[i] + 1) % HUBS);
	map_version++;
	publish(501, 1500, 10);
	ok(until(all_completed, NULL) && by_status[BK_OK] == 1500,
	    "all messages are acknowledged after every shard moves");
	is_stored(1500, "after a change of owners");

	tap_case("publishing moves away from a hung hub");
	hubs[2].silent = true;
	for (int i = 0; i < SHARDS; i++)
		owners[i] = owners[i] == 2 ? 0 : owners[i];
	map_version++;
	publish(1501, 2500, 10);
	ok(until(all_completed, NULL) && by_status[BK_OK] == 2500,
	    "all messages are acknowledged after a hung hub loses its "
	    "shards");
	is_stored(2500, "after a hub hangs");
	hubs[2].silent = false;

	tap_case("publishing waits for shards to get an owner");
	/* Leave all shards without an owner for a while. */
	for (int i = 0; i < SHARDS; i++)
		owners[i] = NOBODY;
	map_version++;
	owner_queries = hubs[0].owner_queries + hubs[1].owner_queries +
	    hubs[2].owner_queries;
	drop_conns(&hubs[0]);
	drop_conns(&hubs[1]);
	drop_conns(&hubs[2]);
	publish(2501, 3000, 10);
	(void)until(was_queried, &owner_queries);
	for (int i = 0; i < SHARDS; i++)
		owners[i] = 1;
	map_version++;
	ok(until(all_completed, NULL) && by_status[BK_OK] == 3000,
	    "all messages are acknowledged once the shards have an owner "
	    "again");
	is_stored(3000, "after a period without owners");
	end();
}

/* Outages. */

static bool
is_needed(const void *arg)
{
	(void)arg;
	return (needs > 0);
}

static bool
is_troubled(const void *arg)
{
	(void)arg;
	return (troubles > 0);
}

static bool
is_relieved(const void *arg)
{
	(void)arg;
	return (reliefs > 0);
}

static void
test_outage(void)
{
	struct bk_hub_config config = {0};
	const char *address = hubs[1].address;

	tap_case("an outage is reported once and ends when a hub appears");
	begin(false, &config);
	for (int i = 0; i < HUBS; i++)
		hub_stop(&hubs[i]);
	publish(1, 100, 10);
	ok(until(is_needed, NULL), "need() is called when no hub responds");
	ok(until(is_troubled, NULL) && troubles == 1,
	    "the outage is reported once");
	for (int i = 0; i < SHARDS; i++)
		owners[i] = 1;
	hub_start(&hubs[1]);
	bk_hub_addresses(hub, &address, 1);
	ok(until(all_completed, NULL) && by_status[BK_OK] == 100,
	    "a hub at a new address receives the queued messages");
	ok(until(is_relieved, NULL) && reliefs == 1,
	    "the end of the outage is reported once");
	end();
}

static void
test_refusal_reason(void)
{
	struct bk_hub_config config = {0};

	tap_case("an outage report includes the hub's reason");
	begin(false, &config);
	for (int i = 0; i < HUBS; i++)
		hubs[i].refuse = UINT_MAX;
	publish(1, 100, 10);
	ok(until(is_troubled, NULL) && strstr(outage_text, ": no log") != NULL,
	    "the report gives the reason for the first refusal");
	end();
}

static void
test_timeout(void)
{
	struct bk_hub_config config = {.timeout = BK_SECOND};

	tap_case("publishes time out when no hub is reachable");
	begin(false, &config);
	for (int i = 0; i < HUBS; i++)
		hub_stop(&hubs[i]);
	publish(1, 100, 10);
	ok(until(all_completed, NULL) && by_status[BK_EUNREACHABLE] == 100,
	    "all publishes fail with EUNREACHABLE");
	ok(in_order == 100,
	    "the failures are reported in order for each topic");
	end();
}

static bool
asks_to_be_remembered(int64_t timeout)
{
	uint64_t bits = 0;

	begin(false, &(struct bk_hub_config){.timeout = timeout});
	publish(1, 100, 10);
	ok(until(all_completed, NULL), "the messages are published");
	for (int i = 0; i < HUBS; i++)
		bits |= hubs[i].producer;
	end();
	return ((bits & BK_HUB_PRODUCER_WAITS) != 0);
}

static void
test_long_timeout(void)
{
	tap_case("the producer id announces a long timeout");
	ok(!asks_to_be_remembered(0), "the default is not long");
	ok(asks_to_be_remembered(600 * BK_SECOND), "ten minutes are long");
	ok(asks_to_be_remembered(BK_FOREVER), "an unlimited wait is long");
}

static void
test_window(void)
{
	struct bk_hub_config config = {.window_messages = 8};

	tap_case("a publish respects the window and the size limits");
	begin(false, &config);
	publish(1, 8, 1);
	ok(bk_hub_publish(hub, text("t0"), text("9"),
	       (struct bk_bytes){NULL, 0}, NULL) == -1 &&
		errno == EAGAIN && completed == 0,
	    "a publish into a full window gives EAGAIN");
	ok(until(all_completed, NULL) && rooms == 1, "room() is called once");
	ok(bk_hub_publish(hub, text(""), text("9"), (struct bk_bytes){NULL, 0},
	       NULL) == -1 &&
		errno == EMSGSIZE,
	    "an empty topic name is refused");
	end();
}

/* Large batches, which a connection sends from the memory of their requests. */

#define LARGE_COUNT 12000
#define LARGE_BODY 1000

static size_t received, wrong_bodies;
static struct fake_conn *stalled;

static struct bk_bytes
large_body(uint64_t number)
{
	static uint8_t body[LARGE_BODY];

	memset(body, (uint8_t)number, sizeof(body));
	return ((struct bk_bytes){body, sizeof(body)});
}

/* Check the messages of a request. Hub 1 stops reading after its first request and
 * never responds, and the other hubs confirm every request. */
static bool
check_bodies(struct fake_conn *g, const struct bk_hub_request *q)
{
	static uint64_t
	    unnumbered; /* Requests to Apache's hubs have no numbers. */
	struct bk_hub_message m = q->message;
	struct bk_bytes rest = q->more;

	if (q->type != BK_HUB_REQ_PUBLISH)
		return (false);
	for (uint32_t i = 0; i <= q->nmore; i++, received++) {
		if (i > 0)
			bk_hub_item_take(&rest, &m);
		wrong_bodies += !bk_bytes_equal(m.body,
		    large_body(g->hub->java && g != stalled ? ++unnumbered :
							      q->number + i));
	}
	if (g->hub != &hubs[1]) {
		respond(g,
		    &(struct bk_hub_response){.txn_id = q->txn_id,
			.has_id = true,
			.id = q->number});
	} else if (stalled == NULL) {
		stalled = g;
		bk_conn_pause(g->conn, true);
	}
	return (true);
}

static bool
is_stalled(const void *arg)
{
	(void)arg;
	return (stalled != NULL);
}

static bool
is_received_twice(const void *arg)
{
	(void)arg;
	return (received == 2 * LARGE_COUNT);
}

/* Leave batches in the queue of a connection while another hub confirms them. */
static void
test_large_batches(const char *name, bool is_next_java)
{
	struct bk_hub_config config = {0};

	tap_case("%s", name);
	begin(false, &config);
	intercept = check_bodies;
	received = wrong_bodies = 0;
	stalled = NULL;
	for (int i = 0; i < SHARDS; i++)
		owners[i] = 1;
	for (published = 0; published < LARGE_COUNT; published++)
		if (bk_hub_publish(hub, text("t0"), large_body(published + 1),
			(struct bk_bytes){NULL, 0}, NULL) == -1)
			err(1, "publish");
	ok(until(is_stalled, NULL), "the first hub stops reading");
	for (int i = 0; i < HUBS; i++)
		hubs[i].java = is_next_java;
	for (int i = 0; i < SHARDS; i++)
		owners[i] = 2;
	map_version++;
	bk_hub_owners_schedule(hub);
	ok(until(all_completed, NULL) && by_status[BK_OK] == LARGE_COUNT,
	    "the next owner confirms all messages");
	bk_conn_pause(stalled->conn, false);
	ok(until(is_received_twice, NULL), "both hubs receive all messages");
	is_int(wrong_bodies, 0, "no message is changed");
	intercept = NULL;
	end();
}

/* Apache's hubs. */

static void
test_java_hubs(void)
{
	struct bk_hub_config config = {0};

	tap_case("redirects from Java hubs are followed");
	begin(true, &config);
	for (int i = 0; i < 10; i++) {
		(void)snprintf(topics[i].name, sizeof(topics[i].name), "t%d",
		    i);
		topics[i].java_owner = i % HUBS;
	}
	ntopics = 10;
	publish(1, 1000, 10);
	ok(until(all_completed, NULL) && by_status[BK_OK] == 1000,
	    "a Java hub's redirects are followed");
	is_stored(1000, "after redirects");
	ok(hubs[0].owner_queries == 1 && hubs[1].last.take_ownership &&
		hubs[1].last.ntried == 1 &&
		strcmp(hubs[1].last_tried, hubs[0].address + 6) == 0,
	    "a redirected request names the hub that redirected it");

	tap_case("a publish to a Java hub is not resent");
	hubs[1].close_after = 10;
	publish(1001, 1100, 10);
	ok(until(all_completed, NULL) &&
		by_status[BK_OK] + by_status[BK_EOUTCOME] == 1100 &&
		by_status[BK_EOUTCOME] >= 10,
	    "a publish without a response fails with EOUTCOME and is not "
	    "resent");
	end();
}

int
main(void)
{
	test_publish();
	test_resend();
	test_owner_changes();
	test_outage();
	test_refusal_reason();
	test_timeout();
	test_long_timeout();
	test_window();
	test_large_batches("a queued batch outlives its request", false);
	test_large_batches(
	    "a queued batch stays intact when its request is split", true);
	test_java_hubs();
	return (tap_done());
}
