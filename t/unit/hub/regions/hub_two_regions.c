/*
 * hub_two_regions.c - tests a shard that two remote regions read at different speeds, and
 * whose log or topics fail or change meanwhile.
 */
#include "config/opt/opt.h"
#include "hub-relay/core/remote.h"
#include "hub-relay/persistence/claim.h"
#include "hub-relay/persistence/copy_table.h"
#include "hub-relay/region/replication_impl.h"
#include "t/lib/fixtures/hub_remote_ops.h"
#include "t/lib/fixtures/hub_world.h"
#include "wire/hedwig/hedwig_jobs.h"

static struct remotes remotes;
static struct world w;

static void
open_hub(void)
{
	w.hub = (struct rig){.hub.remotes = &remotes};
	if (rig_open(&w.hub, w.c, "a") != BK_OK)
		abort();
	w.pub = rig_connect(&w.hub);
}

/* The topic "t" begins with one message. */
static void
begin(void)
{
	w.c = sim_cluster_new(1, 3);
	open_hub();
	is_int(publish_to(w.pub, "t", "m"), 1, "a message is published");
}

static struct client *
follow(const char *region, uint64_t epoch)
{
	struct client *c = rig_connect(&w.hub);
	struct region_msg who = us(), pos;

	who.region = rig_text(region);
	who.epoch = epoch;
	ok(is_followed(c, 1, &who, &pos), "the stream to %s begins", region);
	return (c);
}

static void
test_slowest(const char *fast, const char *slow)
{
	struct client *first, *second;

	begin();
	first = follow(fast, 9);
	second = follow(slow, 1);
	(void)request_deletion(w.pub, "t");
	want(first, 1, "t", 0, 1);
	confirm_next(first);
	is_int(request_deletion(w.pub, "t"), BK_HUB_BUSY,
	    "the deletion waits for the slower region, %s", slow);
	want(second, 1, "t", 0, 1);
	confirm_next(second);
	is_int(request_deletion(w.pub, "t"), BK_HUB_OK, "it then completes");
	rig_close(first);
	rig_close(second);
	world_end(&w);
}

/* The floor is the lowest position, so each region must lag, and by another amount. */
static void
test_floor(const char *fast, const char *slow)
{
	struct client *c;
	struct replication *rp;

	begin();
	rp = shard_observer_state(w.hub.shard);
	c = follow(fast, 1);
	want(c, 1, "t", 0, 1);
	confirm_next(c);
	rig_close(c);
	(void)publish_to(w.pub, "t", "m");
	is_int(pos_compare(repl_retention_floor(rp),
		   regions_find(&rp->regions, rig_text(slow))->confirmed),
	    0, "the log is kept for the slower region, %s", slow);
	world_end(&w);
}

static void
toggle_first_entries(int64_t ledger_id)
{
	for (int i = 0; i < w.c->nbookies; i++)
		for (int64_t entry = 0; entry < 2; entry++)
			(void)sim_bookie_corrupt(w.c->bookies[i], ledger_id,
			    entry);
}

static void
fail_reads(bool is_damage, bool fails)
{
	if (is_damage)
		toggle_first_entries(
		    claim_at(shard_claim(w.hub.shard))->ledgers[0].ledger_id);
	for (int i = 0; i < w.c->nbookies && !is_damage; i++)
		sim_bookie_faults(w.c->bookies[i])->drop_response =
		    fails ? 1000 : 0;
}

/* After the fault, the stream must have ended, or must deliver the message. */
static void
test_read_error(bool is_damage)
{
	struct region_msg pos;
	struct client *c;

	begin();
	rig_close(w.pub);
	is_int(rig_release(&w.hub), BK_OK, "the shard moves");
	rig_kill(&w.hub);
	open_hub();
	c = follow("fra", 1);
	rig_advance(&w.hub, 3 * BK_SECOND);
	fail_reads(is_damage, true);
	want(c, 1, "t", 0, 1);
	rig_advance(&w.hub, 90 * BK_SECOND);
	fail_reads(is_damage, false);
	rig_advance(&w.hub, 90 * BK_SECOND);
	if (is_damage) {
		/* The last position before the error is reported first. */
		while (count(c, &pos) == 0)
			send_query(c, 1, BK_HUB_REQ_CONFIRM, &pos);
		rig_close(c);
		c = follow("fra", 1);
		want(c, 1, "t", 0, 1);
	}
	is_int(count(c, &pos), 1, "the message arrives after %s",
	    is_damage ? "a repair" : "an outage");
	rig_close(c);
	world_end(&w);
}

static void
test_requeued_job(void)
{
	const struct bk_hub_jobs_query q = {.subscriber = rig_text("s"),
	    .body = rig_text("job"),
	    .key = 1};
	struct bk_hub_request r = make_request(BK_HUB_REQ_SUBSCRIBE, "t", "s");
	struct bk_buf query = {0};
	struct region_msg pos;
	struct client *c;

	tap_case("a requeued job stays in its region");
	begin();
	r.sub_flags = BK_SUB_QUIET;
	is_int(request_code(w.pub, r), BK_HUB_OK, "a subscription is created");
	if (bk_hub_jobs_query_put(&q, &query) == -1)
		abort();
	r = make_request(BK_HUB_REQ_REQUEUE, "t", "s");
	r.relay = bk_buf_content(&query);
	is_int(request_code(w.pub, r), BK_HUB_OK, "a job is requeued");
	c = follow("fra", 1);
	want(c, 1, "t", 0, 1);
	is_int(count(c, &pos), 1, "only the published message is sent");
	bk_buf_fini(&query);
	rig_close(c);
	world_end(&w);
}

/* The next topic with the number would drop a region's messages up to these ids. */
static void
test_deleted_ids(void)
{
	struct client *regions[2];
	struct region_state *region;
	struct replication *rp;
	uint32_t topic;

	tap_case("a deleted topic leaves no id of a remote region behind");
	begin();
	rp = shard_observer_state(w.hub.shard);
	topic = topics_find(rp->topics, rig_text("t"));
	LIST_FOREACH(region, &rp->regions.all, next)
		region_record(region, topic, 7);
	(void)request_deletion(w.pub, "t");
	for (int i = 0; i < 2; i++) {
		regions[i] = follow(i == 0 ? "fra" : "ams", 1);
		want(regions[i], 1, "t", 0, 1);
		confirm_next(regions[i]);
	}
	is_int(request_deletion(w.pub, "t"), BK_HUB_OK, "the topic is deleted");
	LIST_FOREACH(region, &rp->regions.all, next)
		is_int(region_last(region, topic), 0, "the id is forgotten");
	rig_close(regions[0]);
	rig_close(regions[1]);
	world_end(&w);
}

int
main(void)
{
	const char *names[] = {"fra=unix:x", "ams=unix:y"}, *why;

	if (remotes_set(&remotes,
		&(struct bk_opt_list){.values = names, .n = 2}, "here",
		&why) != 0)
		abort();
	tap_case("each region has its own stream, and the slower one counts");
	test_slowest("fra", "ams");
	test_slowest("ams", "fra");
	test_floor("fra", "ams");
	test_floor("ams", "fra");
	tap_case("a stream does not pass over an entry that cannot be read");
	test_read_error(false);
	test_read_error(true);
	test_requeued_job();
	test_deleted_ids();
	remotes_fini(&remotes);
	return (tap_done());
}
