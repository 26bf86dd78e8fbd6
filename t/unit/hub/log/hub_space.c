/*
 * hub_space.c - tests that a shard retains the messages that subscriptions and
 * retention policies need, and reclaims the rest.
 *
 * limit: 300 s
 */
#include "hub-relay/subscriptions/retention.h"
#include "t/lib/fixtures/hub_client_ops.h"

#define SIZE 20000 /* message size in bytes */

static const uint8_t key[16];

static struct bk_age
age_at(const void *now_ms, int64_t time_ms)
{
	static const struct bk_timeline steady;

	return (
	    bk_timeline_age(&steady, *(const int64_t *)now_ms, time_ms, true));
}

static uint64_t
first_id_at(struct retention *k, uint32_t topic, int64_t now_ms)
{
	return (retention_first_id(k, topic,
	    (struct retention_clock){age_at, &now_ms}));
}

/* Record 1000 messages of 100 bytes, one per second. Return the id of the
 * oldest message that `rule` retains at time now_s. If `again` is true, save
 * and reload the retention state before the query. */
static uint64_t
first_kept(const struct retention_policy *rule, int64_t now_s, bool again)
{
	struct intern_table *names = intern_new();
	struct topics *topics = topics_new(names, key);
	uint32_t t = topics_add(topics, rig_text("t"), 0);
	struct retention *k = retention_new(topics), *other;
	struct bk_buf saved;
	struct bk_cursor at;
	uint64_t id, first;

	topics_set_policy(topics, t, rule);
	retention_record(k, t, 0, 0, 0);
	for (id = 1; id <= 1000; id++) {
		topics_at(topics, t)->last = id;
		retention_record(k, t, id, (int64_t)id * 1000, 100);
	}
	if (again) {
		bk_buf_init(&saved);
		retention_save(k, &saved);
		bk_cursor_init(&at, bk_buf_head(&saved), bk_buf_len(&saved));
		other = retention_new(topics);
		is_int(retention_load(other, &at), BK_OK,
		    "the saved marks are loaded");
		ok(bk_cursor_done(&at), "loading uses all saved bytes");
		retention_free(k);
		k = other;
		bk_buf_fini(&saved);
	}
	first = first_id_at(k, t, now_s * 1000);
	retention_free(k);
	topics_free(topics);
	intern_free(names);
	return (first);
}

static enum bk_status
load_marks(struct topics *topics, const struct bk_buf *saved, size_t len)
{
	struct retention *k = retention_new(topics);
	enum bk_status status;
	struct bk_cursor at;

	bk_cursor_init(&at, bk_buf_head(saved), len);
	status = retention_load(k, &at);
	retention_free(k);
	return (status);
}

static void
test_damaged_marks(void)
{
	/* The offsets of the topic's number and of its count of marks. */
	static const size_t fields[] = {4, 24};
	struct intern_table *names = intern_new();
	struct topics *topics = topics_new(names, key);
	uint32_t t = topics_add(topics, rig_text("t"), 0);
	struct retention *k = retention_new(topics);
	struct bk_buf saved = {0};

	tap_case(
	    "damaged retention marks are refused, and missing ones expire nothing");
	topics_set_policy(topics, t, &(struct retention_policy){.age_ms = 1});
	topics_at(topics, t)->last = 1;
	ok(first_id_at(k, t, 1000000) <= 1, "an undated message is kept");
	retention_record(k, t, 0, 0, 0);
	retention_record(k, t, 1, 1000, 100);
	retention_save(k, &saved);
	is_int(load_marks(topics, &saved, saved.end), BK_OK, "intact marks");
	for (size_t len = 0; len < saved.end; len++)
		is_int(load_marks(topics, &saved, len), BK_EBADMETA,
		    "only %zu bytes", len);
	for (size_t i = 0; i < 2; i++) {
		saved.data[fields[i]] ^= 1;
		is_int(load_marks(topics, &saved, saved.end), BK_EBADMETA,
		    "a huge number at offset %zu", fields[i]);
		saved.data[fields[i]] ^= 1;
	}
	bk_buf_fini(&saved);
	retention_free(k);
	topics_free(topics);
	intern_free(names);
}

static void
test_policies(void)
{
	uint64_t first;

	tap_case("retention policies keep messages by count, age and size");
	is_int(first_kept(&(struct retention_policy){.count = 10}, 1000, false),
	    991, "a count of 10 keeps the last 10 messages");
	first = first_kept(&(struct retention_policy){.age_ms = 100000}, 1000,
	    false);
	ok(first > 880 && first <= 901,
	    "an age of 100 s keeps about the last 100 messages (from %d)",
	    (int)first);
	is_int(first_kept(&(struct retention_policy){.age_ms = 100000}, 2000,
		   false),
	    1001, "nothing is kept when all messages are too old");
	first =
	    first_kept(&(struct retention_policy){.bytes = 20000}, 1000, true);
	ok(first > 780 && first <= 801,
	    "a size of 20 kB keeps about the last 200 messages (from %d)",
	    (int)first);
	first =
	    first_kept(&(struct retention_policy){.bytes = 20000, .count = 5},
		1000, false);
	is_int(first, 996, "the strictest limit applies");
}

/* Record messages 1 to 3 with the timestamps in `seconds`. Return the id of the
 * oldest message that an age limit of 100 s retains at time now_s. */
static uint64_t
first_with_times(const int64_t seconds[3], int64_t now_s)
{
	struct intern_table *names = intern_new();
	struct topics *topics = topics_new(names, key);
	uint32_t t = topics_add(topics, rig_text("t"), 0);
	struct retention *k = retention_new(topics);
	uint64_t first;

	topics_set_policy(topics, t,
	    &(struct retention_policy){.age_ms = 100000});
	for (uint64_t id = 1; id <= 3; id++) {
		topics_at(topics, t)->last = id;
		retention_record(k, t, id, seconds[id - 1] * 1000, 100);
	}
	first = first_id_at(k, t, now_s * 1000);
	retention_free(k);
	topics_free(topics);
	intern_free(names);
	return (first);
}

static void
test_wrong_clocks(void)
{
	static const int64_t slow[] = {1000, 1005, 1},
			     fast[] = {1000, 9000, 1005};

	tap_case("wrong timestamps do not expire messages early");
	is_int(first_with_times(slow, 1010), 0,
	    "a timestamp in the past does not expire earlier messages");
	is_int(first_with_times(slow, 1103), 2,
	    "each message keeps its own age");
	is_int(first_with_times(slow, 1200), 4, "all messages expire in time");
	is_int(first_with_times(fast, 1010), 0,
	    "a timestamp in the future expires nothing");
	is_int(first_with_times(fast, 1200), 4,
	    "a timestamp in the future does not block expiry");

	tap_case("a message after a silence does not keep the earlier ones");
	is_int(first_with_times((int64_t[]){1000, 1001, 1090}, 1102), 3,
	    "the oldest id");

	tap_case("messages that were held back for ten limits expire evenly");
	for (int64_t now_s = 200; now_s <= 1000; now_s += 100) {
		int64_t first =
		    (int64_t)first_kept(&(struct retention_policy){.age_ms =
								       100000},
			now_s, false);

		ok(first <= now_s - 100 && first > now_s - 100 - 1000 / 8,
		    "at %" PRId64 " s", now_s);
	}
}

static void
publish_big(struct client *c, const char *topic, int n)
{
	static const char body[SIZE];
	int i;

	for (i = 0; i < n; i++) {
		(void)rig_send(c,
		    (struct bk_hub_request){.type = BK_HUB_REQ_PUBLISH,
			.topic = rig_text(topic),
			.message.body = {(const uint8_t *)body, SIZE}});
		if (i % 10 == 9)
			rig_advance(c->rig, 5 * BK_MS);
	}
	for (i = 0; i < n; i++)
		free(rig_next(c));
}

/* Return the number of ledgers that the shard's metadata node lists. */
static size_t
ledgers(const struct rig *r)
{
	struct bk_shard s;
	struct bk_node_stat stat;
	struct bk_bytes text;
	char path[BK_PATH_MAX + 1];
	size_t n = 0;

	(void)bk_shard_path(&r->runtime->tree, 0, path);
	if (mem_get(r->c->store, path, &text, &stat) &&
	    bk_shard_decode(text, &s) == BK_OK) {
		n = s.nledgers;
		bk_shard_fini(&s);
	}
	return (n);
}

static void
test_reclaim_consumed(void)
{
	struct sim_cluster *c = sim_cluster_new(9, 3);
	struct rig hub = {0};
	struct client *pub, *sub;
	struct bk_hub_request r = make_request(BK_HUB_REQ_SUBSCRIBE, "t", "s");
	size_t before;

	tap_case("ledgers are deleted once their messages are consumed");
	is_int(rig_open(&hub, c, "a"), BK_OK, "the hub opens the shard");
	pub = rig_connect(&hub);
	sub = rig_connect(&hub);
	r.sub_flags = BK_SUB_QUIET;
	is_int(request_code(pub, r), BK_HUB_OK, "the subscription is created");
	publish_big(pub, "t", 7000);
	before = ledgers(&hub);
	ok(before >= 4, "140 MB fill several ledgers (%zu)", before);
	rig_advance(&hub, 200 * BK_SECOND);
	ok(ledgers(&hub) >= before, "unconsumed ledgers are retained");
	(void)subscribe_to(sub, "t", "s");
	is_int(count_from(sub, 1), 7000,
	    "the subscriber gets the whole backlog");
	send_consume(sub, "t", "s", 7000);
	publish_big(pub, "t", 300);
	rig_advance(&hub, 200 * BK_SECOND);
	ok(ledgers(&hub) <= 2, "consumed ledgers are deleted (%zu remain)",
	    ledgers(&hub));
	is_int(count_from(sub, 7001), 300,
	    "the unconsumed messages are delivered");
	is_str(c->fault, "", "the simulator found no fault");
	rig_close(pub);
	rig_close(sub);
	rig_kill(&hub);

	hub = (struct rig){0};
	is_int(rig_open(&hub, c, "b"), BK_OK, "a new hub opens the shard");
	sub = rig_connect(&hub);
	(void)subscribe_to(sub, "t", "s");
	is_int(count_from(sub, 7001), 300,
	    "the new hub delivers the unconsumed messages");
	rig_close(sub);
	rig_kill(&hub);
	rig_finish(c);
}

/* While the disks are full, the hub cannot store the subscribers' positions. It
 * must still delete the ledgers whose messages have been consumed. */
static void
test_reclaim_on_full_disks(void)
{
	struct sim_cluster *c = sim_cluster_new(11, 3);
	struct rig hub = {.hub.ledger_size = 1 << 20};
	struct client *pub, *sub;
	struct bk_hub_request r = make_request(BK_HUB_REQ_SUBSCRIBE, "t", "s");
	size_t before;

	tap_case("consumed ledgers are deleted while the disks are full");
	is_int(rig_open(&hub, c, "a"), BK_OK, "the hub opens the shard");
	pub = rig_connect(&hub);
	sub = rig_connect(&hub);
	r.sub_flags = BK_SUB_QUIET;
	is_int(request_code(pub, r), BK_HUB_OK, "the subscription is created");
	publish_big(pub, "t", 500);
	rig_advance(&hub, 5 * BK_SECOND);
	before = ledgers(&hub);
	for (int i = 0; i < c->nbookies; i++)
		sim_bookie_faults(c->bookies[i])->readonly = true;
	rig_advance(&hub, 60 * BK_SECOND);
	ok(before > 8 && ledgers(&hub) == before,
	    "all %zu unconsumed ledgers stay on full disks", before);
	(void)subscribe_to(sub, "t", "s");
	is_int(count_from(sub, 1), 500,
	    "the subscriber gets the whole backlog");
	send_consume(sub, "t", "s", 500);
	rig_advance(&hub, 60 * BK_SECOND);
	ok(ledgers(&hub) < before / 2,
	    "consumed ledgers are deleted (%zu remain)", ledgers(&hub));
	is_str(c->fault, "", "the simulator found no fault");
	rig_close(pub);
	rig_close(sub);
	rig_kill(&hub);

	hub = (struct rig){0};
	is_int(rig_open(&hub, c, "b"), BK_OK, "a new hub opens the shard");
	sub = rig_connect(&hub);
	is_int(subscribe_to(sub, "t", "s"), BK_HUB_OK,
	    "the subscriber attaches");
	before = next_id(sub);
	ok(before > 250, "only unreclaimed messages are redelivered (from %zu)",
	    before);
	is_int(count_from(sub, before + 1), 500 - (int)before,
	    "redelivery continues to the last message");
	rig_close(sub);
	rig_kill(&hub);
	rig_finish(c);
}

static void
test_reclaim_idle(void)
{
	struct sim_cluster *c = sim_cluster_new(10, 3);
	struct rig hub = {.hub.ledger_size = 1 << 20};
	struct client *pub;
	size_t before;

	tap_case("an idle shard deletes ledgers that expire by age");
	is_int(rig_open(&hub, c, "a"), BK_OK, "the hub opens the shard");
	pub = rig_connect(&hub);
	is_int(request_code(pub,
		   (struct bk_hub_request){.type = BK_HUB_REQ_SET_RETENTION,
		       .topic = rig_text("t"),
		       .keep.age_ms = 100000}),
	    BK_HUB_OK, "a retention of 100 s is set");
	publish_big(pub, "t", 500);
	rig_advance(&hub, 5 * BK_SECOND);
	rig_close(pub);
	rig_kill(&hub);

	hub = (struct rig){.hub.ledger_size = 1 << 20};
	is_int(rig_open(&hub, c, "b"), BK_OK, "a new hub opens the shard");
	before = ledgers(&hub);
	rig_advance(&hub, 300 * BK_SECOND);
	ok(before > 8 && ledgers(&hub) < before / 2,
	    "expired ledgers are deleted (%zu of %zu remain)", ledgers(&hub),
	    before);
	rig_kill(&hub);
	rig_finish(c);
}

static void
test_no_marks(void)
{
	struct intern_table *names = intern_new();
	struct topics *topics = topics_new(names, key);
	struct retention *k = retention_new(topics);

	tap_case(
	    "the messages of a topic without marks are not known to be old");
	ok(!retention_all_older(k, topics_add(topics, rig_text("t"), 0), 2,
	       INT64_MAX),
	    "not even for the latest time");
	retention_free(k);
	topics_free(topics);
	intern_free(names);
}

int
main(void)
{
	test_policies();
	test_damaged_marks();
	test_no_marks();
	test_wrong_clocks();
	test_reclaim_consumed();
	test_reclaim_on_full_disks();
	test_reclaim_idle();
	return (tap_done());
}
