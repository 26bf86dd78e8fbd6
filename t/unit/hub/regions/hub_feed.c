/*
 * hub_feed.c - tests the replication source: which messages a remote region
 * receives, and how long the log is retained for it.
 */
#include "config/opt/opt.h"
#include "hub-relay/core/remote.h"
#include "hub-relay/region/replication.h"
#include "hub-relay/subscriptions/pattern.h"
#include "t/lib/fixtures/hub_remote_ops.h"

#define KEEP_MS 60000
#define LEDGER 3000 /* ledger size in bytes */

static struct sim_cluster *cluster;
static struct remotes remotes;

static void
test_refusals(struct rig *r)
{
	struct client *c = rig_connect(r);
	struct region_msg who = us(), result;

	tap_case("unknown and incompatible regions cannot replicate");
	who.region = rig_text("rom");
	ok(!is_followed(c, 1, &who, &result),
	    "an unconfigured region is refused");
	who = us();
	who.nshards = 2;
	ok(!is_followed(c, 2, &who, &result),
	    "a region with a different shard count is refused");
	rig_close(c);
}

static void
test_stream(struct rig *r)
{
	struct client *here = rig_connect(r), *c = rig_connect(r);
	struct client *other = rig_connect(r);
	struct region_msg who = us(), pos;

	tap_case("a remote region receives the topics that it wants");
	(void)publish_to(here, "a", "1");
	(void)publish_to(here, "b", "2");
	ok(is_followed(c, 1, &who, &pos), "FOLLOW is accepted");
	want(c, 1, "a", 0, 1);
	is_int(count(c, &pos), 1,
	    "the earlier message on the wanted topic arrives");
	(void)publish_to(here, "a", "3");
	is_int(count(c, &pos), 1, "a new message arrives");
	want(c, 1, "b", 0, 2);
	is_int(count(c, &pos), 1,
	    "a newly wanted topic's skipped message arrives");

	who.epoch = 3;
	ok(is_followed(other, 1, &who, &pos),
	    "a new owner of the remote shard is accepted");
	is_int(next_code(c), BK_HUB_DOWN, "the previous owner's stream ends");
	who.epoch = 2;
	ok(!is_followed(c, 2, &who, &pos),
	    "an owner with an older epoch is refused");
	rig_close(other);
	rig_close(c);
	rig_close(here);
}

/* This test continues from the earlier tests, which leave three messages that
 * the remote region has not confirmed. */
static void
test_time_limit(struct rig *r)
{
	struct client *here = rig_connect(r), *c = rig_connect(r);
	struct remote *remote = LIST_FIRST(&remotes.all);
	struct region_msg who = us(), pos;
	struct rig_frame *f;

	tap_case(
	    "messages are retained for a remote region for a limited time");
	rig_advance(r, KEEP_MS / 2 * BK_MS);
	is_int(remote->lost, 0, "nothing is dropped within the time limit");
	remotes.is_keep_default = true;
	rig_advance(r, KEEP_MS * BK_MS);
	ok(remote->lost == 0 && remotes.needs_space_check,
	    "by default, free space keeps the backlog");
	remotes.is_short_of_space = true;
	rig_advance(r, 2 * BK_SECOND);
	remotes.is_keep_default = remotes.is_short_of_space = false;
	is_int(remote->lost, 3,
	    "three messages are dropped after the time limit");
	(void)publish_to(here, "a", "4");
	who.epoch = 4;
	ok(is_followed(c, 1, &who, &pos), "FOLLOW is accepted afterwards");
	ok(next(c, &pos, &f) && pos.more, "the region is told of the loss");
	free(f);
	want(c, 1, "a", 0, 1);
	is_int(count(c, &pos), 1,
	    "only the message published since then arrives");
	send_query(c, 1, BK_HUB_REQ_CONFIRM, &pos);
	rig_advance(r, 2 * KEEP_MS * BK_MS);
	is_int(remote->lost, 3, "a confirmed message does not count as lost");
	rig_close(c);
	rig_close(here);
}

/* The remote region claims to have messages that the source lacks, as happens
 * after the source is restored from a backup. */
static void
test_remote_ahead(struct rig *r)
{
	struct client *here = rig_connect(r), *c = rig_connect(r);
	struct region_msg who = us(), pos;

	tap_case("a region that has messages unknown to the source is refused");
	who.epoch = 100;
	ok(is_followed(c, 1, &who, &pos), "FOLLOW is accepted");
	want(c, 1, "a", 20, 1);
	is_int(next_code(c), BK_HUB_UNEXPECTED,
	    "an INTEREST with an unknown message id is refused");
	publish_many(here, "a", 30);
	ok(!is_followed(c, 2, &who, &pos),
	    "the region stays refused after the topic grows past that id");
	rig_close(c);
	rig_close(here);
}

static void
test_interest_limit(struct rig *r)
{
	struct client *c = rig_connect(r);
	struct remote *remote = LIST_FIRST(&remotes.all);
	struct region_msg who = us(), pos;
	size_t before = remote->interest_bytes;

	tap_case("a region that wants too many topics is refused");
	who.epoch = 6;
	remote->interest_bytes = REMOTE_INTEREST_MAX - 70;
	ok(is_followed(c, 1, &who, &pos), "FOLLOW is accepted");
	want(c, 1, "a", 0, 1);
	ok(count(c, &pos) >= 0, "a topic within the limit is accepted");
	want(c, 1, "b", 0, 2);
	is_int(next_code(c), BK_HUB_UNEXPECTED,
	    "a topic beyond the limit is refused");
	is_int(remote->interest_bytes, REMOTE_INTEREST_MAX - 70,
	    "the refused stream's memory is released");
	remote->interest_bytes = before;
	rig_close(c);
}

/* Send an INTEREST request that asks the source to replicate `n` more topic
 * patterns. */
static void
want_patterns(struct client *c, uint64_t txn_id, int n, uint64_t number)
{
	const struct region_item item = {.topic = rig_text("p*"),
	    .is_pattern = true};
	struct bk_buf items = {0};

	while (n-- > 0)
		region_item_put(&item, &items);
	send_query(c, txn_id, BK_HUB_REQ_INTEREST,
	    &(struct region_msg){.number = number,
		.items = bk_buf_content(&items),
		.more = true});
	bk_buf_fini(&items);
}

static void
test_pattern_limit(struct rig *r)
{
	struct client *c = rig_connect(r);
	struct region_msg who = us(), pos;
	struct rig_frame *f;

	tap_case("a region that wants too many patterns is told so");
	who.epoch = 7;
	ok(is_followed(c, 1, &who, &pos), "FOLLOW is accepted");
	for (int i = 0; i < 16; i++)
		want_patterns(c, 1, PATTERNS_MAX, 1);
	ok(rig_silent(c), "patterns within the limit are accepted");
	want_patterns(c, 1, 1, 1);
	f = rig_next(c);
	ok(f != NULL && f->r.code == BK_HUB_UNEXPECTED &&
		memmem(f->r.text.data, f->r.text.len, "65536 patterns", 14) !=
		    NULL,
	    "the refusal names the limit on patterns");
	free(f);
	rig_close(c);
}

static void
test_removed_region(struct rig *r, const struct bk_opt_list *peers)
{
	const struct bk_opt_list none = {.n = 0};
	struct client *c = rig_connect(r);
	struct region_msg who = us(), pos;
	const char *why;

	tap_case("removing a region from the configuration ends its stream");
	who.epoch = 5;
	ok(is_followed(c, 1, &who, &pos), "FOLLOW is accepted");
	(void)remotes_set(&remotes, &none, "here", &why);
	is_int(next_code(c), BK_HUB_UNEXPECTED,
	    "the stream ends when the region is removed");
	(void)remotes_set(&remotes, peers, "here", &why);
	rig_close(c);
}

static void
test_size_limit(void)
{
	static char text[LEDGER];
	struct rig r = {.hub.remotes = &remotes, .hub.ledger_size = LEDGER};
	struct remote *remote = LIST_FIRST(&remotes.all);
	uint64_t before = remote->lost;
	struct client *here;

	tap_case("the log retained for a remote region is limited by size");
	memset(text, 'x', sizeof(text) - 1);
	remotes.keep_bytes = 5 * LEDGER;
	is_int(rig_open(&r, cluster, "3"), BK_OK, "a new hub opens the shard");
	here = rig_connect(&r);
	(void)publish_to(here, "much", text);
	rig_advance(&r, 2 * BK_SECOND);
	is_int(remote->lost, before,
	    "nothing is dropped within the size limit");
	for (int i = 0; i < 10; i++) {
		(void)publish_to(here, "much", text);
		rig_advance(&r, BK_SECOND);
	}
	ok(remote->lost > before, "messages are dropped beyond the size limit");
	remotes.keep_bytes = 0;
	rig_close(here);
	rig_kill(&r);
}

static void
test_concurrent_deletions(void)
{
	struct rig r = {.hub.remotes = &remotes};
	struct region_msg who = us(), pos;
	struct client *here, *c;

	tap_case("deletions in one shard do not wait for each other");
	is_int(rig_open(&r, cluster, "4"), BK_OK, "a new hub opens the shard");
	here = rig_connect(&r);
	c = rig_connect(&r);
	(void)publish_to(here, "one", "x");
	(void)publish_to(here, "two", "x");
	is_int(request_deletion(here, "one"), BK_HUB_BUSY,
	    "the first deletion waits for the remote region");
	is_int(request_deletion(here, "two"), BK_HUB_BUSY,
	    "the second deletion waits for the remote region");
	(void)publish_to(here, "one", "x");
	ok(is_followed(c, 1, &who, &pos), "FOLLOW is accepted");
	want(c, 1, "one", 0, 1);
	confirm_next(c);
	is_int(request_deletion(here, "one"), BK_HUB_BUSY,
	    "the first deletion waits again, as its topic has grown");
	is_int(publish_to(here, "one", "x"), 0, "that topic refuses messages");
	is_int(request_deletion(here, "two"), BK_HUB_OK,
	    "the second deletion completes meanwhile");
	is_int(publish_to(here, "one", "x"), 0,
	    "the first topic still refuses messages");
	rig_advance(&r, 3 * BK_SECOND);
	ok(publish_to(here, "one", "x") != 0,
	    "it accepts messages once its deletion is abandoned");
	rig_close(c);
	rig_close(here);
	rig_kill(&r);
}

/* When a remote region confirms a whole ledger, the hub normally appends a
 * record to its log. While the disks are full, the hub must postpone that write
 * instead of failing the shard. */
static void
test_confirm_on_full_disks(void)
{
	static char text[LEDGER];
	struct rig r = {.hub.remotes = &remotes, .hub.ledger_size = LEDGER};
	struct client *here, *c;
	struct region_msg who = us(), pos;
	uint32_t first;

	tap_case("a CONFIRM does not fail a read-only shard");
	memset(text, 'x', sizeof(text) - 1);
	is_int(rig_open(&r, cluster, "2"), BK_OK, "a new hub opens the shard");
	here = rig_connect(&r);
	c = rig_connect(&r);
	(void)publish_to(here, "full", text);
	ok(is_followed(c, 1, &who, &pos), "FOLLOW is accepted");
	want(c, 1, "full", 0, 1);
	(void)count(c, &pos);
	send_query(c, 1, BK_HUB_REQ_CONFIRM, &pos);
	first = pos.ledger;
	for (int i = 0; i < 100 && pos.ledger == first; i++) {
		(void)publish_to(here, "full", text);
		rig_advance(&r, BK_SECOND);
		(void)count(c, &pos);
	}
	ok(pos.ledger > first, "the stream reaches a later ledger");
	for (int i = 0; i < cluster->nbookies; i++)
		sim_bookie_faults(cluster->bookies[i])->readonly = true;
	rig_advance(&r, 3 * BK_SECOND);
	ok(shard_is_read_only(r.shard), "the shard becomes read-only");
	send_query(c, 1, BK_HUB_REQ_CONFIRM, &pos);
	rig_advance(&r, 10 * BK_SECOND);
	ok(!r.lost, "the shard survives the CONFIRM");
	rig_close(c);
	rig_close(here);
	rig_kill(&r);
}

static struct bk_hub_region_status
status_of(const struct rig *r)
{
	struct bk_hub_region_status status = {0};

	(void)replication_add_status(r->shard, "fra", &status);
	return (status);
}

/* Each message fills a frame and a log entry, and two make a snapshot due. */
static void
test_backlog(void)
{
	enum { MESSAGES = 6 };
	static char text[600 << 10];
	struct rig r = {.hub.remotes = &remotes};
	const struct remote *remote = LIST_FIRST(&remotes.all);
	uint64_t lost = remote->lost;
	struct region_msg who = us(), pos;
	struct client *here, *c;

	tap_case("a backlog has its true count and age, also in a new hub");
	memset(text, 'x', sizeof(text) - 1);
	is_int(rig_open(&r, cluster, "4"), BK_OK, "a new hub opens the shard");
	here = rig_connect(&r);
	for (int i = 0; i < MESSAGES; i++) {
		(void)publish_to(here, "large", text);
		rig_advance(&r, BK_SECOND);
	}
	is_int(status_of(&r).backlog, MESSAGES, "every message is counted");
	rig_close(here);
	rig_kill(&r);
	r = (struct rig){.hub.remotes = &remotes};
	is_int(rig_open(&r, cluster, "5"), BK_OK, "another hub takes over");
	is_int(status_of(&r).backlog, MESSAGES, "the count is unchanged");

	tap_case(
	    "a backlog that is confirmed in parts outlasts the time limit");
	c = rig_connect(&r);
	ok(is_followed(c, 1, &who, &pos), "FOLLOW is accepted");
	want(c, 1, "large", 0, 1);
	for (int left = MESSAGES - 1; left > 0; left--) {
		is_int(count(c, &pos), 1, "a position follows each message");
		send_query(c, 1, BK_HUB_REQ_CONFIRM, &pos);
		rig_advance(&r, KEEP_MS / 2 * BK_MS);
		is_int(status_of(&r).backlog, left, "the count falls");
	}
	ok(status_of(&r).lag_ms > 2 * KEEP_MS,
	    "the age is that of the oldest message");
	is_int(remote->lost, lost, "nothing is dropped");
	rig_advance(&r, 2 * KEEP_MS * BK_MS);
	is_int(remote->lost, lost + 1,
	    "without progress, exactly the rest is dropped");
	rig_close(c);
	rig_kill(&r);
}

int
main(void)
{
	const char *peer = "fra=unix:x", *why;
	const struct bk_opt_list peers = {.values = &peer, .n = 1};
	struct rig r = {.hub.remotes = &remotes};

	tap_case("a shard opens with one remote region configured");
	cluster = sim_cluster_new(1, 3);
	remotes.keep_ms = KEEP_MS;
	ok(remotes_set(&remotes, &peers, "here", &why) == 0,
	    "the remote region is configured");
	is_int(rig_open(&r, cluster, "1"), BK_OK, "the hub opens the shard");
	test_refusals(&r);
	test_stream(&r);
	test_time_limit(&r);
	test_removed_region(&r, &peers);
	test_interest_limit(&r);
	test_pattern_limit(&r);
	test_remote_ahead(&r);
	rig_kill(&r);
	test_concurrent_deletions();
	test_size_limit();
	test_confirm_on_full_disks();
	rig_finish(cluster);
	cluster = sim_cluster_new(2, 3);
	test_backlog();
	rig_finish(cluster);
	remotes_fini(&remotes);
	return (tap_done());
}
