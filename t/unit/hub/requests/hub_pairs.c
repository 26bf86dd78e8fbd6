/*
 * hub_pairs.c - the rules of a shard that involve two things at once, and whose conditions
 * are too rare for hub_mixed.c.
 */
#include "hub-relay/persistence/claim.h"
#include "hub-relay/persistence/copy_table.h"
#include "hub-relay/shard/state/shard_state.h"
#include "hub-relay/shard/upkeep/shard_upkeep.h"
#include "hub-relay/sharing/sharing.h"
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

/* `colour` is the value that the filter wants, or NULL for no filter. */
static void
attach_with(struct client *c, const char *topic, const char *colour,
    uint32_t window)
{
	struct bk_hub_request r =
	    make_request(BK_HUB_REQ_SUBSCRIBE, topic, "s");
	struct bk_buf options = {0};

	r.sub_flags = BK_SUB_EXTENDED;
	r.prefs = (struct bk_hub_prefs){.has_window = true, .window = window};
	if (colour != NULL) {
		if (bk_hub_map_put(&options, rig_text("colour"),
			rig_text(colour)) == -1)
			abort();
		r.prefs.has_filter = r.prefs.has_options = true;
		r.prefs.filter = rig_text(BK_HUB_FILTER);
		r.prefs.options = bk_buf_content(&options);
	}
	is_int(request_code(c, r), BK_HUB_OK, "the subscriber attaches");
	bk_buf_fini(&options);
}

static void
publish_red(const char *topic, int n)
{
	struct bk_hub_request r = make_request(BK_HUB_REQ_PUBLISH, topic, "");
	struct bk_buf map = {0}, header = {0};

	if (bk_hub_map_put(&map, rig_text("colour"), rig_text("red")) == -1 ||
	    bk_hub_header_put(&header, bk_buf_content(&map)) == -1)
		abort();
	r.message.body = rig_text("m");
	r.message.header = bk_buf_content(&header);
	while (n-- > 0)
		is_int(request_code(w.pub, r), BK_HUB_OK,
		    "a message is published");
	bk_buf_fini(&map);
	bk_buf_fini(&header);
}

/* The hub describes the idle subscriptions of one connection by shared groups. */
static void
test_idle_settings(void)
{
	static const struct {
		const char *topic, *colour;
		uint32_t window;
		int delivered;
	} subs[] = {{"a", "blue", 9, 0}, {"b", NULL, 9, 3}, {"c", "red", 9, 3},
	    {"d", "green", 9, 0}, {"e", NULL, 2, 2}};
	const size_t n = sizeof(subs) / sizeof(*subs);
	struct client *c;

	tap_case("each idle subscription keeps its own filter and window");
	world_begin(&w);
	c = rig_connect(&w.hub);
	for (size_t i = 0; i < n; i++)
		attach_with(c, subs[i].topic, subs[i].colour, subs[i].window);
	rig_advance(&w.hub, 3 * BK_SECOND);
	for (size_t i = 0; i < n; i++) {
		publish_red(subs[i].topic, 3);
		is_int(count_from(c, 1), subs[i].delivered,
		    "the subscription's own settings apply to %s",
		    subs[i].topic);
	}
	rig_close(c);
	world_end(&w);
}

static void
test_foreign_close(void)
{
	struct client *c;

	tap_case("a CLOSE does not end the delivery to another connection");
	world_begin(&w);
	c = rig_connect(&w.hub);
	attach_with(c, "t", NULL, 9);
	is_int(request_code(w.pub, make_request(BK_HUB_REQ_CLOSE, "t", "s")),
	    BK_HUB_OK, "a former subscriber closes");
	publish_red("t", 1);
	is_int(next_id(c), 1, "the current one gets the next message");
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
	struct bk_hub_request r = make_request(BK_HUB_REQ_MATCH, "p.*", "");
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

static void
start_snapshot(void)
{
	w.hub.shard->checkpoint.logged = UINT32_MAX;
	checkpoint_advance(w.hub.shard);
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
	start_snapshot();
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

struct entry {
	int64_t ledger_id, entry_id;
};

static struct entry
last_entry(void)
{
	const struct bk_shard_position pos = w.hub.shard->marks.head;

	return ((struct entry){bk_shard_find(claim_at(shard_claim(w.hub.shard)),
				   pos.ledger)
				   ->ledger_id,
	    pos.entry});
}

/* Make all copies of an entry unreadable, or readable again. */
static void
toggle_entry(struct entry e)
{
	for (int i = 0; i < w.c->nbookies; i++)
		ok(sim_bookie_corrupt(w.c->bookies[i], e.ledger_id, e.entry_id),
		    "the bookie has the entry");
}

/* A job is read again for its next try, after other messages have filled the cache. */
static void
test_unreadable_job(void)
{
	const struct bk_hub_outcome failure = {.id = 1,
	    .kind = BK_OUTCOME_FAILED,
	    .tries = 1,
	    .delay_ms = 5000};
	struct bk_hub_request r = make_request(BK_HUB_REQ_SUBSCRIBE, "t", "s");
	struct entry entry;
	struct bk_buf list = {0};
	struct client *c;
	uint64_t id;

	tap_case("a job that cannot be read for its next try is kept");
	world_begin(&w);
	c = rig_connect(&w.hub);
	r.producer = 1;
	r.sub_flags = BK_SUB_EXTENDED;
	r.role = BK_ROLE_WORKER;
	worker_set_credit(c, 1);
	is_int(request_code(c, r), BK_HUB_OK, "a worker subscribes");
	(void)publish_to(w.pub, "t", "job");
	entry = last_entry();
	is_int(next_id(c), 1, "it gets the job");
	if (bk_hub_outcome_put(&list, &failure) == -1)
		abort();
	r.type = BK_HUB_REQ_OUTCOMES;
	r.outcomes = bk_buf_content(&list);
	is_int(request_code(c, r), BK_HUB_OK, "the try fails");
	for (int i = 0; i < LARGE_MESSAGES; i++)
		(void)publish_to(w.pub, "other", large);
	toggle_entry(entry);
	rig_advance(&w.hub, 20 * BK_SECOND);
	toggle_entry(entry);
	while ((id = next_id(c)) == UINT64_MAX)
		continue;
	is_int(id, 1, "the job returns once it is readable");
	bk_buf_fini(&list);
	rig_close(c);
	world_end(&w);
}

/* The cache does not keep a message that is due so late. */
static void
test_unreadable_delayed(void)
{
	struct bk_hub_request r = make_request(BK_HUB_REQ_PUBLISH, "t", "");
	struct entry entry;
	struct rig_frame *f;
	struct client *c;

	tap_case("no delayed message overtakes one that cannot be read");
	world_begin(&w);
	c = rig_connect(&w.hub);
	is_int(subscribe_to(c, "t", "s"), BK_HUB_OK, "a subscriber attaches");
	r.due = (struct bk_hub_due){BK_DUE_AFTER, 100000};
	r.message.body = rig_text("first");
	is_int(request_code(w.pub, r), BK_HUB_OK, "a message is delayed");
	entry = last_entry();
	r.message.body = rig_text("second");
	is_int(request_code(w.pub, r), BK_HUB_OK, "another one follows");
	toggle_entry(entry);
	rig_advance(&w.hub, 120 * BK_SECOND);
	toggle_entry(entry);
	f = rig_next(c);
	ok(f != NULL && bk_bytes_equal(f->r.message.body, rig_text("first")),
	    "the first message arrives first");
	free(f);
	rig_close(c);
	world_end(&w);
}

static bool
exists(const char *topic)
{
	return (
	    topics_find(w.hub.shard->topics, rig_text(topic)) != TOPIC_NONE);
}

static void
mark_idle(const char *topic)
{
	struct topics *topics = w.hub.shard->topics;

	topics_at(topics, topics_find(topics, rig_text(topic)))->idle = true;
}

/* A pattern's topics are removed when they are idle, by the next snapshot. */
static void
test_idle_topics(void)
{
	struct bk_hub_request r =
	    make_request(BK_HUB_REQ_SUBSCRIBE, "p.limited", "a");

	tap_case("an idle topic stays if it has gained a limit of its own");
	world_begin(&w);
	is_int(store_pattern(0, BK_HUB_CREATE), BK_HUB_OK,
	    "a pattern is stored");
	create_subscription("p.plain", "a", 0);
	create_subscription("p.limited", "a", 0);
	mark_idle("p.plain");
	mark_idle("p.limited");
	r.sub_flags = BK_SUB_QUIET;
	r.prefs = (struct bk_hub_prefs){.has_per_topic = true, .per_topic = 1};
	is_int(request_code(w.pub, r), BK_HUB_OK, "a limit is set");
	/* The hub will die before the metadata names the snapshot. */
	w.c->meta_delay_min = w.c->meta_delay_max = BK_SECOND;
	w.c->meta_down = true;
	start_snapshot();
	ok(exists("p.limited"), "the limited topic stays");
	ok(!exists("p.plain"), "the other topic is removed");

	tap_case("a replay removes an idle topic before its number is reused");
	create_subscription("new", "s", 0);
	rig_close(w.pub);
	rig_kill(&w.hub);
	rig_advance(&w.hub, 5 * BK_SECOND);
	w.c->meta_down = false;
	w.hub = (struct rig){0};
	if (!is_int(rig_open(&w.hub, w.c, "b"), BK_OK, "the log is replayed"))
		abort();
	w.pub = rig_connect(&w.hub);
	ok(exists("new") && !exists("p.plain"), "the same topics exist");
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
	test_idle_settings();
	test_foreign_close();
	test_snapshot_tail();
	test_idle_topics();
	test_unreadable_index();
	test_unreadable_job();
	test_unreadable_delayed();
	return (tap_done());
}
