/*
 * hub_pairs.c - the rules of a shard that involve two things at once, and whose conditions
 * are too rare for hub_mixed.c.
 */
#include "hub-relay/persistence/claim.h"
#include "hub-relay/persistence/copy_table.h"
#include "hub-relay/shard/shard_impl.h"
#include "t/lib/fixtures/hub_world.h"
#include "wire/hedwig/hedwig_match.h"

#include <sys/param.h>

#define PATTERNS 8
/* So many messages of this size fill three segments of the index. */
#define LARGE_MESSAGES 52
#define LARGE_SIZE 60000

static struct world w;
static char large[LARGE_SIZE];

static void
create_subscription(const char *topic, const char *name, uint32_t bound)
{
	struct bk_hub_request r =
	    make_request(BK_HUB_REQ_SUBSCRIBE, topic, name);

	r.sub_flags = BK_SUB_QUIET;
	r.prefs =
	    (struct bk_hub_prefs){.has_bound = bound != 0, .bound = bound};
	is_int(request_code(w.pub, r), BK_HUB_OK, "%s subscribes", name);
}

/* Both orders are tried, because the hub keeps a topic's subscriptions sorted. */
static void
test_bounds(uint32_t first, uint32_t second)
{
	const uint32_t most =
	    first == 0 || second == 0 ? 10 : MAX(first, second);
	struct client *c;

	world_begin(&w);
	create_subscription("t", "first", first);
	create_subscription("t", "second", second);
	publish_many(w.pub, "t", 10);
	c = rig_connect(&w.hub);
	is_int(subscribe_to(c, "t",
		   first == 0 || first == most ? "first" : "second"),
	    BK_HUB_OK, "the subscriber attaches");
	is_int(count_from(c, 11 - most), most,
	    "the other bound drops no message, with the bounds %u and %u",
	    first, second);
	rig_close(c);
	world_end(&w);
}

/* Delete the topic "old", and return its number. */
static uint32_t
delete_old_topic(void)
{
	uint32_t number;

	create_subscription("old", "s", 0);
	number = topics_find(w.hub.shard->topics, rig_text("old"));
	is_int(request_code(w.pub, make_request(BK_HUB_REQ_DELETE, "old", "")),
	    BK_HUB_OK, "a topic is deleted");
	return (number);
}

/* Pending reads and the recovery from lost entries know a topic only by its number. */
static void
test_held_number(bool is_replayed)
{
	uint32_t old;

	world_begin(&w);
	old = delete_old_topic();
	if (is_replayed)
		take_over(&w);
	create_subscription("new", "s", 0);
	ok(topics_find(w.hub.shard->topics, rig_text("new")) != old,
	    "the next topic gets another number%s",
	    is_replayed ? " after a replay" : "");
	world_end(&w);
}

static int
store_pattern(int i, enum bk_hub_mode mode)
{
	struct bk_hub_match_request m = {.id = 1, .mode = mode};
	struct bk_hub_request r = make_request(BK_HUB_REQ_MATCH, "none*", "");
	struct bk_buf options = {0}, query = {0};
	const uint8_t name = (uint8_t)('a' + i);
	int code;

	if (bk_hub_map_put(&options, rig_text("key"), rig_text(large)) == -1)
		abort();
	m.subscriber = (struct bk_bytes){&name, 1};
	m.prefs = (struct bk_hub_prefs){.has_options = true,
	    .options = bk_buf_content(&options)};
	if (bk_hub_match_request_put(&m, &query) == -1)
		abort();
	r.match = bk_buf_content(&query);
	code = request_code(w.pub, r);
	bk_buf_fini(&options);
	bk_buf_fini(&query);
	return (code);
}

/* The patterns follow the snapshot in several entries, which need a second sync. */
static void
test_snapshot_tail(void)
{
	struct bk_shard_position before;
	const struct claim *claim;

	tap_case("a snapshot is used only once the state after it is stored");
	world_begin(&w);
	claim = shard_claim(w.hub.shard);
	for (int i = 0; i < PATTERNS; i++)
		is_int(store_pattern(i, BK_HUB_CREATE), BK_HUB_OK,
		    "a pattern is stored");
	before = claim_at(claim)->snapshot;
	set_sync_time(&w, 100 * BK_MS);
	w.hub.shard->checkpoint.logged = SNAPSHOT_DISTANCE;
	checkpoint_advance(w.hub.shard);
	for (int ms = 0;
	     ms < 1000 && pos_compare(claim_at(claim)->snapshot, before) == 0;
	     ms++)
		rig_advance(&w.hub, BK_MS);
	ok(pos_compare(claim_at(claim)->snapshot, before) > 0,
	    "the metadata names the snapshot");
	ok(!has_unstored_records(w.hub.shard), "no pattern is still in flight");
	for (int i = 0; i < w.c->nbookies; i++) {
		sim_bookie_kill(w.c->bookies[i], true, false);
		sim_bookie_start(w.c->bookies[i]);
	}
	take_over(&w);
	for (int i = 0; i < PATTERNS; i++)
		is_int(store_pattern(i, BK_HUB_ATTACH), BK_HUB_OK,
		    "the pattern survives a power failure");
	world_end(&w);
}

/* Seek a subscription to the start of its topic, and return its position, or -1. */
static int64_t
seek_start(void)
{
	struct bk_hub_request r =
	    make_request(BK_HUB_REQ_SUBSCRIBE, "t", "new");
	struct rig_frame *f;
	int64_t position = -1;

	r.sub_flags = BK_SUB_EXTENDED | BK_SUB_QUIET | BK_SUB_LIVE;
	r.seek = BK_SEEK_START;
	(void)rig_send(w.pub, r);
	if ((f = rig_next(w.pub)) != NULL && f->r.code == BK_HUB_OK)
		position = (int64_t)f->r.consumed;
	free(f);
	return (position);
}

static void
fail_requests(unsigned per_thousand)
{
	for (int i = 0; i < w.c->nbookies; i++)
		sim_bookie_faults(w.c->bookies[i])->broken = per_thousand;
}

/* The older parts of the index are in the log, and the cache is too small for them. */
static void
test_unreadable_index(void)
{
	struct client *c;
	uint64_t first;

	tap_case("an unreadable part of the index hides no message");
	world_begin(&w);
	create_subscription("t", "s", 0);
	for (int i = 0; i < LARGE_MESSAGES; i++)
		(void)publish_to(w.pub, "t", large);
	take_over(&w);
	c = rig_connect(&w.hub);
	is_int(subscribe_to(c, "t", "s"), BK_HUB_OK, "the subscriber attaches");
	fail_requests(1000);
	is_int(seek_start(), -1, "the search for the oldest message fails");
	rig_advance(&w.hub, 5 * BK_SECOND);
	fail_requests(0);
	(void)publish_to(w.pub, "t", "last");
	while ((first = next_id(c)) == UINT64_MAX)
		continue;
	ok(first == 1 || c->ended,
	    "the delivery begins with the first message");
	rig_close(c);
	take_over(&w);
	is_int(seek_start(), 0, "the search succeeds later");
	c = rig_connect(&w.hub);
	is_int(subscribe_to(c, "t", "s"), BK_HUB_OK, "the subscriber returns");
	is_int(count_from(c, 1), LARGE_MESSAGES + 1, "it gets all messages");
	rig_close(c);
	world_end(&w);
}

int
main(void)
{
	memset(large, 'x', sizeof(large) - 1);
	tap_case(
	    "a message bound drops nothing that another subscription keeps");
	test_bounds(2, 0);
	test_bounds(0, 2);
	test_bounds(2, 5);
	test_bounds(5, 2);
	tap_case("the number of a deleted topic is not reused at once");
	test_held_number(false);
	test_held_number(true);
	test_snapshot_tail();
	test_unreadable_index();
	return (tap_done());
}
