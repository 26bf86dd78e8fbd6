/*
 * hub_client.c - the client of hubs against hubs that die, refuse, keep silent
 * and change owners: what is published is stored once and in order.
 */
#include "t/lib/fixtures/fakehub_client.h"

#include <limits.h>

static void
publishes_to_owners(void)
{
	struct bk_hub_config config = {0};

	begin(false, &config);
	publish(1, 5000, 10);
	ok(until(all_answered, NULL) && by_status[BK_OK] == 5000,
	    "messages to ten topics are answered");
	is_stored(5000, "over three hubs");
	ok(hubs[0].nguests == 1 && hubs[1].nguests <= 1 && hubs[2].nguests <= 1,
	    "one connection to each hub is enough");
	end();
}

/* Losses, refusals, silence. */

static void
keeps_order_over_losses(void)
{
	struct bk_hub_config config = {0};

	begin(false, &config);
	publish(1, 1000, 10);
	(void)until(all_answered, NULL);
	hubs[0].close_after = 50;
	hubs[1].close_after = 1;
	hubs[2].close_after = 120;
	publish(1001, 4000, 10);
	ok(until(all_answered, NULL) && by_status[BK_OK] == 4000,
	    "connections end before the answers: all are answered");
	is_stored(4000, "sent again after a loss");
	hubs[0].refuse = 3;
	hubs[1].refuse = 1;
	hubs[2].refuse = 20;
	publish(4001, 6000, 10);
	ok(until(all_answered, NULL) && by_status[BK_OK] == 6000,
	    "hubs refuse some of many in flight: all are answered");
	is_stored(6000, "sent again after a refusal");
	end();
}

/* More than this often for the map. */
static bool
is_asked(const void *arg)
{
	const unsigned *before = arg;

	return (hubs[0].questions + hubs[1].questions + hubs[2].questions >
	    *before + 1);
}

static void
follows_owners(void)
{
	struct bk_hub_config config = {0};
	unsigned questions;

	begin(false, &config);
	publish(1, 500, 10);
	(void)until(all_answered, NULL);
	for (int i = 0; i < SHARDS; i++)
		owners[i] = (uint16_t)((owners[i] + 1) % HUBS);
	map_version++;
	publish(501, 1500, 10);
	ok(until(all_answered, NULL) && by_status[BK_OK] == 1500,
	    "all shards change owners: all are answered");
	is_stored(1500, "over a change of owners");

	hubs[2].silent = true;
	for (int i = 0; i < SHARDS; i++)
		owners[i] = owners[i] == 2 ? 0 : owners[i];
	map_version++;
	publish(1501, 2500, 10);
	ok(until(all_answered, NULL) && by_status[BK_OK] == 2500,
	    "a hub is stopped and others have its shards: all are answered");
	is_stored(2500, "over a silent hub");
	hubs[2].silent = false;

	/* Nobody has the shards for a moment. */
	for (int i = 0; i < SHARDS; i++)
		owners[i] = NOBODY;
	map_version++;
	questions = hubs[0].questions + hubs[1].questions + hubs[2].questions;
	drop_guests(&hubs[0]);
	drop_guests(&hubs[1]);
	drop_guests(&hubs[2]);
	publish(2501, 3000, 10);
	(void)until(is_asked, &questions);
	for (int i = 0; i < SHARDS; i++)
		owners[i] = 1;
	map_version++;
	ok(until(all_answered, NULL) && by_status[BK_OK] == 3000,
	    "shards without an owner get one: all are answered");
	is_stored(3000, "over a time without owners");
	end();
}

/* Nobody there. */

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
waits_for_hubs(void)
{
	struct bk_hub_config config = {0};
	const char *address = hubs[1].address;

	begin(false, &config);
	for (int i = 0; i < HUBS; i++)
		hub_stop(&hubs[i]);
	publish(1, 100, 10);
	ok(until(is_needed, NULL), "nobody answers: help is called for");
	ok(until(is_troubled, NULL) && troubles == 1,
	    "and the trouble is told once");
	for (int i = 0; i < SHARDS; i++)
		owners[i] = 1;
	hub_start(&hubs[1]);
	bk_hub_addresses(hub, &address, 1);
	ok(until(all_answered, NULL) && by_status[BK_OK] == 100,
	    "a hub at a new address takes what waited");
	ok(until(is_relieved, NULL) && reliefs == 1,
	    "the end of the trouble is told once");
	end();
}

static void
says_why(void)
{
	struct bk_hub_config config = {0};

	begin(false, &config);
	for (int i = 0; i < HUBS; i++)
		hubs[i].refuse = UINT_MAX;
	publish(1, 100, 10);
	ok(until(is_troubled, NULL) && strstr(trouble, ": no log") != NULL,
	    "what is told is why the first message is refused, not the rest");
	end();
}

static void
gives_up(void)
{
	struct bk_hub_config config = {.patience = BK_SECOND};

	begin(false, &config);
	for (int i = 0; i < HUBS; i++)
		hub_stop(&hubs[i]);
	publish(1, 100, 10);
	ok(until(all_answered, NULL) && by_status[BK_EUNREACHABLE] == 100,
	    "what nobody takes in time fails as not stored");
	ok(in_order == 100, "all are told, in order by topic");
	end();
}

static void
keeps_its_window(void)
{
	struct bk_hub_config config = {.window_messages = 8};

	begin(false, &config);
	publish(1, 8, 1);
	ok(bk_hub_publish(hub, text("t0"), text("9"),
	       (struct bk_bytes){NULL, 0}, NULL) == -1 &&
		errno == EAGAIN && answered == 0,
	    "a full window takes no more");
	ok(until(all_answered, NULL) && rooms == 1, "room is told once");
	ok(bk_hub_publish(hub, text(""), text("9"), (struct bk_bytes){NULL, 0},
	       NULL) == -1 &&
		errno == EMSGSIZE,
	    "a topic without a name is refused");
	end();
}

/* Apache's hubs. */

static void
follows_redirects(void)
{
	struct bk_hub_config config = {0};

	begin(true, &config);
	for (int i = 0; i < 10; i++) {
		(void)snprintf(topics[i].name, sizeof(topics[i].name), "t%d",
		    i);
		topics[i].java_owner = i % HUBS;
	}
	ntopics = 10;
	publish(1, 1000, 10);
	ok(until(all_answered, NULL) && by_status[BK_OK] == 1000,
	    "a Java hub's redirects are followed");
	is_stored(1000, "by topic");
	ok(hubs[0].questions == 1 && hubs[1].last.claim &&
		hubs[1].last.ntried == 1 &&
		strcmp(hubs[1].last_tried, hubs[0].address + 6) == 0,
	    "the hub is told that it was named, and by whom");
	hubs[1].close_after = 10;
	publish(1001, 1100, 10);
	ok(until(all_answered, NULL) &&
		by_status[BK_OK] + by_status[BK_EOUTCOME] == 1100 &&
		by_status[BK_EOUTCOME] >= 10,
	    "what a Java hub did not answer is told as uncertain, not repeated");
	end();
}

int
main(void)
{
	publishes_to_owners();
	keeps_order_over_losses();
	follows_owners();
	waits_for_hubs();
	says_why();
	gives_up();
	keeps_its_window();
	follows_redirects();
	return (tap_done());
}
