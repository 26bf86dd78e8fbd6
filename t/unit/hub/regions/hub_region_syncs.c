/*
 * hub_region_syncs.c - checks that replication loses and repeats nothing if a sync is
 * slow, a hub crashes or a region is restored. The test plays the remote region.
 */
#include "config/opt/opt.h"
#include "hub-relay/core/region_wire.h"
#include "hub-relay/core/remote.h"
#include "hub-relay/region/link_reason.h"
#include "hub-relay/region/repl_receiver.h"
#include "t/lib/fixtures/hub_world.h"

#define SYNC (2 * BK_SECOND)

static struct remotes remotes;
static uint64_t interest_number;
static unsigned nconfirmations;
static struct bk_shard_position followed_from;

static struct region_msg
remote_hub(void)
{
	static const uint8_t key[16];

	return ((struct region_msg){.region = rig_text("fra"),
	    .instance = rig_text("0123456789abcdef0123456789abcdef"),
	    .key = {key, sizeof(key)},
	    .nshards = 1,
	    .features = BK_HUB_FEATURES,
	    .epoch = 1});
}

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

/* The local region receives. */

static void
on_request(void *arg, struct bk_hub_request *r)
{
	struct region_msg m;

	(void)arg;
	r->txn_id = 1;
	nconfirmations += r->type == BK_HUB_REQ_CONFIRM;
	if (region_msg_decode(r->relay, &m) != BK_OK)
		abort();
	if (r->type == BK_HUB_REQ_INTEREST)
		interest_number = m.number;
	if (r->type == BK_HUB_REQ_FOLLOW)
		followed_from = (struct bk_shard_position){m.ledger, m.entry};
}

static void
on_ended(void *arg, enum bk_hub_code code, const char *why)
{
	(void)arg;
	ok(false, "replication ends with code %d: %s", (int)code, why);
}

static void
respond(struct repl_receiver *f, struct region_msg m)
{
	struct bk_buf out = {0};

	region_msg_put(&m, &out);
	if (!repl_receiver_receive(f,
		&(struct bk_hub_response){.result = bk_buf_content(&out)}))
		abort();
	bk_buf_fini(&out);
}

static void
replicate_first_message(struct repl_receiver *f)
{
	const struct bk_hub_message m = {.body = rig_text("m"),
	    .region = rig_text("fra"),
	    .has_id = true,
	    .id = 1};
	struct bk_buf message = {0}, items = {0};

	if (bk_hub_message_put(&m, &message) == -1)
		abort();
	region_item_put(&(struct region_item){.topic = rig_text("t"),
			    .message = bk_buf_content(&message)},
	    &items);
	respond(f,
	    (struct region_msg){.items = bk_buf_content(&items),
		.number = interest_number,
		.ledger = 1,
		.entry = 1});
	bk_buf_fini(&message);
	bk_buf_fini(&items);
}

static struct repl_receiver *
new_receiver(struct world *w)
{
	static const struct repl_receiver_events events = {on_request,
	    on_ended};

	return (sim_checked(repl_receiver_new(w->hub.shard,
	    LIST_FIRST(&remotes.all), &events, NULL)));
}

static void
test_receiver(void)
{
	struct repl_receiver *f;
	struct client *c;
	struct world w;

	tap_case(
	    "a remote message is stored once, and confirmed after its sync");
	begin(&w);
	c = rig_connect(&w.hub);
	is_int(subscribe_to(c, "t", "s"), BK_HUB_OK, "a consumer attaches");
	f = new_receiver(&w);
	respond(f, remote_hub());
	rig_advance(&w.hub, 2 * BK_SECOND);
	set_sync_time(&w, SYNC);
	(void)send_publish(w.pub, "other", "m");
	rig_advance(&w.hub, SYNC / 4);
	replicate_first_message(f);
	replicate_first_message(f);
	rig_advance(&w.hub, SYNC * 5 / 4);
	is_int(nconfirmations, 0, "the message is not confirmed yet");
	rig_advance(&w.hub, 2 * SYNC);
	is_int(nconfirmations, 1, "it is confirmed later");
	is_int(count_from(c, 1), 1, "it is delivered once");
	repl_receiver_free(f);
	rig_close(c);
	world_end(&w);
}

static void
test_first_position(void)
{
	struct region_msg accept = remote_hub();
	struct repl_receiver *f;
	struct world w;

	tap_case("the first contact is recorded with its position");
	begin(&w);
	accept.ledger = 3;
	f = new_receiver(&w);
	respond(f, accept);
	/* This waits for the record's sync, but not for the next tick. */
	(void)publish_to(w.pub, "t", "m");
	repl_receiver_free(f);
	crash(&w);
	repl_receiver_free(new_receiver(&w));
	is_int(followed_from.ledger, 3,
	    "the next owner requests that position");
	world_end(&w);
}

/* The local region sends. */

static int
deletion_code(struct world *w)
{
	struct client *c = rig_connect(&w->hub);
	int code = request_code(c, make_request(BK_HUB_REQ_DELETE, "t", ""));

	rig_close(c);
	return (code);
}

static void
test_deletion(void)
{
	struct world w;

	tap_case("a topic stays for another region, before the sync and after "
		 "a crash");
	begin(&w);
	(void)send_publish(w.pub, "t", "m");
	is_int(deletion_code(&w), BK_HUB_BUSY, "an unsynced message counts");
	crash(&w);
	is_int(deletion_code(&w), BK_HUB_BUSY, "a replayed message counts");
	world_end(&w);
}

/* The remote hub has read the log up to `entry`, in the first term of `owner`. */
static void
test_follow(const char *name, uint32_t entry, uint64_t owner,
    enum bk_hub_code want)
{
	struct region_msg m = remote_hub();
	struct bk_buf out = {0};
	struct world w;

	tap_case("a region that has read %s", name);
	begin(&w);
	(void)publish_to(w.pub, "t", "m");
	m.source = rig_text(w.hub.hub.region.instance);
	m.ledger = 1;
	m.entry = entry;
	m.term = 1;
	m.owner = owner;
	region_msg_put(&m, &out);
	is_int(request_code(w.pub,
		   (struct bk_hub_request){.type = BK_HUB_REQ_FOLLOW,
		       .relay = bk_buf_content(&out)}),
	    want, "FOLLOW gets the right response");
	bk_buf_fini(&out);
	world_end(&w);
}

int
main(void)
{
	const char *peer = "fra=unix:x", *why;

	if (remotes_set(&remotes, &(struct bk_opt_list){&peer, 1}, "here",
		&why) != 0)
		abort();
	test_receiver();
	test_first_position();
	test_deletion();
	test_follow("this log may continue", 0, 0xa, BK_HUB_OK);
	test_follow("beyond the end of the log is refused", 100, 0xa,
	    BK_HUB_UNEXPECTED);
	test_follow("from an unknown owner is refused", 0, 0xb,
	    BK_HUB_UNEXPECTED);
	remotes_fini(&remotes);
	return (tap_done());
}
