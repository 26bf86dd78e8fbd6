/*
 * hub_resumption.c - checks where the stream to a remote region starts after a restore.
 * The test plays the remote region.
 */
#include "base/restore_id.h"
#include "config/opt/opt.h"
#include "hub-relay/core/remote.h"
#include "hub-relay/region/replication_impl.h"
#include "t/lib/fixtures/hub_remote_ops.h"
#include "t/lib/fixtures/hub_world.h"

static struct remotes remotes;

static void
open_hub(struct world *w, const char *id)
{
	w->hub = (struct rig){.hub.remotes = &remotes};
	is_int(rig_open(&w->hub, w->c, id), BK_OK, "a hub opens the shard");
	w->pub = rig_connect(&w->hub);
	rig_advance(&w->hub, 2 * BK_SECOND);
}

static void
begin(struct world *w)
{
	w->c = sim_cluster_new(7, 3);
	open_hub(w, "a");
}

static void
crash(struct world *w)
{
	rig_close(w->pub);
	rig_kill(&w->hub);
	open_hub(w, "b");
}

struct start {
	uint32_t ledger, entry;
	bool has_gap;
};

static struct start
follow(struct world *w, struct region_msg request)
{
	struct client *c = rig_connect(&w->hub);
	struct region_msg m = {0};

	ok(is_followed(c, 1, &request, &m), "the stream starts");
	rig_close(c);
	return ((struct start){m.ledger, m.entry, m.more});
}

static void
confirm(struct world *w, uint32_t ledger, uint32_t entry)
{
	struct client *c = rig_connect(&w->hub);
	struct region_msg m = us(), response;

	ok(is_followed(c, 1, &m, &response), "the first stream starts");
	send_query(c, 1, BK_HUB_REQ_CONFIRM,
	    &(struct region_msg){.ledger = ledger, .entry = entry});
	rig_close(c);
}

#define NEW 1
#define RESTORED BK_RESTORE_ID_NEW_END
#define OTHER_INSTANCE "ffffffffffffffffffffffffffffffff"

/* Hub 0xa wrote the entries 0 to 3 of ledger 1, and hub 0xb those of ledger 2.
 * The remote region has confirmed the position {2, 2}. */
static const struct resumption {
	const char *name;
	uint64_t remote_id, local_id; /* restore ids */
	const char *source;           /* NULL for the local instance id */
	uint64_t term, owner;
	struct bk_shard_position from;
	struct start want;
} resumptions[] = {
    {"a region restored to the start of the log gets all of it", RESTORED, NEW,
	NULL, 1, 0xa, {0, 0}, {0, 0, false}},
    {"a region that was never restored gets nothing twice", NEW, NEW, NULL, 1,
	0xa, {0, 0}, {2, 2, false}},
    {"a restored region gets no old messages at its first contact", RESTORED,
	RESTORED, "", 0, 0, {0, 0}, {2, 2, false}},
    {"of two restored regions, the older one resumes at its position", RESTORED,
	RESTORED, OTHER_INSTANCE, 1, 0xa, {1, 1}, {1, 1, false}},
    {"a position beyond the restored part of its term counts as the term's end",
	RESTORED, RESTORED, OTHER_INSTANCE, 1, 0xa, {2, 1}, {1, 3, false}},
    {"a position from another history is reported as a gap", RESTORED, RESTORED,
	OTHER_INSTANCE, 1, 0xc, {1, 1}, {2, 2, true}},
    {"of two restored regions, the newer one skips nothing", RESTORED, RESTORED,
	OTHER_INSTANCE, 3, 0xc, {2, 3}, {2, 2, false}},
    {"a restore of only the source repeats nothing", NEW, RESTORED,
	OTHER_INSTANCE, 1, 0xa, {1, 1}, {2, 2, false}},
    {"a position in the log of a wiped region is ignored", RESTORED, NEW,
	OTHER_INSTANCE, 1, 0xc, {1, 1}, {2, 2, false}},
};

static void
test_resumption(const struct resumption *t)
{
	struct region_msg m = us();
	struct start start;
	struct world w;

	tap_case("%s", t->name);
	begin(&w);
	for (int i = 0; i < 8; i++) {
		if (i == 4)
			crash(&w);
		(void)publish_to(w.pub, "t", "m");
	}
	w.hub.hub.region.restore_id = t->local_id;
	confirm(&w, 2, 2);
	m.restore_id = t->remote_id;
	m.source =
	    rig_text(t->source != NULL ? t->source : w.hub.hub.region.instance);
	m.term = t->term;
	m.owner = t->owner;
	m.ledger = t->from.ledger;
	m.entry = t->from.entry;
	start = follow(&w, m);
	ok(start.ledger == t->want.ledger && start.entry == t->want.entry,
	    "the stream starts at the right position (%u, %u)", start.ledger,
	    start.entry);
	is_int(start.has_gap, t->want.has_gap,
	    "a gap is reported if there may be one");
	world_end(&w);
}

static void
delete_topic(struct world *w)
{
	/* The first request may have to wait for a sync. */
	int code = request_deletion(w->pub, "t");

	if (code == BK_HUB_BUSY)
		code = request_deletion(w->pub, "t");
	is_int(code, BK_HUB_OK, "the topic is deleted");
}

/* An orderly release writes a snapshot. */
static void
hand_over(struct world *w)
{
	rig_close(w->pub);
	is_int(rig_release(&w->hub), BK_OK, "the shard is released");
	rig_kill(&w->hub);
	open_hub(w, "b");
}

/* After `event`, the topic numbers in earlier messages may belong to other topics. */
static void
test_stale_numbers(const char *name, void (*event)(struct world *),
    bool has_message)
{
	struct region_msg m = us();
	struct bk_shard_position head;
	struct client *c;
	struct world w;

	tap_case("a restored region resumes %s", name);
	begin(&w);
	c = rig_connect(&w.hub);
	is_int(subscribe_to(c, "t", "s"), BK_HUB_OK, "the topic exists");
	rig_close(c);
	if (has_message)
		(void)publish_to(w.pub, "t", "m");
	rig_advance(&w.hub, 2 * BK_SECOND);
	head = ((struct replication *)shard_observer_state(w.hub.shard))
		   ->marks->head;
	confirm(&w, head.ledger, head.entry);
	event(&w);
	m.restore_id = RESTORED;
	m.source = rig_text(w.hub.hub.region.instance);
	is_int(follow(&w, m).has_gap, has_message,
	    "only a message causes a gap");
	world_end(&w);
}

int
main(void)
{
	const char *peer = "fra=unix:x", *why;

	if (remotes_set(&remotes, &(struct bk_opt_list){&peer, 1}, "here",
		&why) != 0)
		abort();
	for (size_t i = 0; i < sizeof(resumptions) / sizeof(*resumptions); i++)
		test_resumption(&resumptions[i]);
	test_stale_numbers("after a deleted topic's messages", delete_topic,
	    true);
	test_stale_numbers("before an empty topic's deletion", delete_topic,
	    false);
	test_stale_numbers("after a snapshot with messages", hand_over, true);
	test_stale_numbers("before a snapshot without messages", hand_over,
	    false);
	remotes_fini(&remotes);
	return (tap_done());
}
