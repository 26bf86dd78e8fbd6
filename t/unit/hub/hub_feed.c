/*
 * hub_feed.c - tests the replication source: which messages a remote region
 * receives, and how long the log is retained for it.
 */
#include "hub-relay/core/region_wire.h"
#include "hub-relay/core/remote.h"
#include "t/lib/fixtures/hub_client_ops.h"
#include "tool/opt/opt.h"

#define KEEP_MS 60000
#define LEDGER 3000 /* ledger size in bytes */

static struct sim_cluster *cluster;
static struct remotes remotes;
static const uint8_t key[16];

static struct region_msg
us(void)
{
	return ((struct region_msg){.region = rig_text("fra"),
	    .instance = rig_text("0123456789abcdef0123456789abcdef"),
	    .key = {key, sizeof(key)},
	    .nshards = 1,
	    .epoch = 1});
}

/* Send a replication request with the given transaction id. */
static void
ask(struct client *c, uint64_t txn_id, enum bk_hub_ask what,
    const struct region_msg *relay)
{
	struct bk_buf out;

	bk_buf_init(&out);
	if (region_msg_put(relay, &out) == -1)
		abort();
	c->txn_id = txn_id - 1;
	(void)rig_send(c,
	    (struct bk_hub_request){.op = BK_HUB_PUBLISH,
		.ask = what,
		.relay = {bk_buf_head(&out), bk_buf_len(&out)}});
	bk_buf_fini(&out);
}

/*
 * Send an INTEREST for a topic whose messages up to id last are already
 * replicated.
 */
static void
want(struct client *c, uint64_t txn_id, const char *topic, uint64_t last,
    uint64_t number)
{
	const struct region_item item = {.topic = rig_text(topic),
	    .last = last};
	struct region_msg relay = {.number = number};
	struct bk_buf items;

	bk_buf_init(&items);
	if (region_item_put(&item, &items) == -1)
		abort();
	relay.items =
	    (struct bk_bytes){bk_buf_head(&items), bk_buf_len(&items)};
	ask(c, txn_id, BK_ASK_INTEREST, &relay);
	bk_buf_fini(&items);
}

/*
 * Decode the next frame of the stream. Return false if it is missing or is a
 * refusal.
 */
static bool
next(struct client *c, struct region_msg *relay, struct rig_frame **f)
{
	*f = rig_next(c);
	return (*f != NULL && (*f)->r.code == BK_HUB_OK &&
	    region_msg_decode((*f)->r.answer, relay) == BK_OK);
}

static bool
is_followed(struct client *c, uint64_t txn_id, const struct region_msg *who,
    struct region_msg *answer)
{
	struct rig_frame *f;
	bool good;

	ask(c, txn_id, BK_ASK_FOLLOW, who);
	good = next(c, answer, &f);
	answer->region = answer->instance = answer->items = rig_text("");
	free(f);
	return (good);
}

/*
 * Count the messages up to the next frame that reports a position, and store
 * that frame in *place. Return -1 if the stream ends first.
 */
static int
count(struct client *c, struct region_msg *place)
{
	struct region_item item;
	struct bk_cursor items;
	struct rig_frame *f;
	int n = 0;

	do {
		if (!next(c, place, &f)) {
			free(f);
			return (-1);
		}
		bk_cursor_init(&items, place->items.data, place->items.len);
		while (region_item_next(&items, &item))
			n++;
		free(f);
	} while (place->number == 0);
	place->items = rig_text("");
	return (n);
}

static void
who_may(struct rig *r)
{
	struct client *c = rig_connect(r);
	struct region_msg who = us(), answer;

	who.region = rig_text("rom");
	ok(!is_followed(c, 1, &who, &answer), "a region that is not named");
	who = us();
	who.nshards = 2;
	ok(!is_followed(c, 2, &who, &answer),
	    "and one with other shards are refused");
	rig_close(c);
}

static void
what_comes(struct rig *r)
{
	struct client *here = rig_connect(r), *c = rig_connect(r);
	struct client *other = rig_connect(r);
	struct region_msg who = us(), place;

	(void)publish_to(here, "a", "1");
	(void)publish_to(here, "b", "2");
	ok(is_followed(c, 1, &who, &place), "a region follows");
	want(c, 1, "a", 0, 1);
	is_int(count(c, &place), 1,
	    "what was published since it was named, on topics that it wants");
	(void)publish_to(here, "a", "3");
	is_int(count(c, &place), 1, "and what is published now");
	want(c, 1, "b", 0, 2);
	is_int(count(c, &place), 1, "and all of a topic since it was wanted");

	who.epoch = 3;
	ok(is_followed(other, 1, &who, &place),
	    "the shard there changes hands");
	is_int(next_code(c), BK_HUB_DOWN, "its former owner is told");
	who.epoch = 2;
	ok(!is_followed(c, 2, &who, &place), "and does not get it back");
	rig_close(other);
	rig_close(c);
	rig_close(here);
}

/* The remote region has not confirmed anything in the earlier tests. */
static void
what_is_kept(struct rig *r)
{
	struct client *here = rig_connect(r), *c = rig_connect(r);
	struct remote *remote = LIST_FIRST(&remotes.all);
	struct region_msg who = us(), place;

	rig_advance(r, KEEP_MS / 2 * BK_MS);
	is_int(remote->lost, 0, "a region is away, and nothing is given up");
	rig_advance(r, KEEP_MS * BK_MS);
	is_int(remote->lost, 3, "after the time for that three messages are");
	(void)publish_to(here, "a", "4");
	who.epoch = 4;
	ok(is_followed(c, 1, &who, &place), "then it comes back");
	want(c, 1, "a", 0, 1);
	is_int(count(c, &place), 1, "and gets what was published since");
	ask(c, 1, BK_ASK_CONFIRM, &place);
	rig_advance(r, 2 * KEEP_MS * BK_MS);
	is_int(remote->lost, 3, "what it has confirmed is not missed");
	rig_close(c);
	rig_close(here);
}

/*
 * The remote region has messages that this one lacks, as after a restore from a
 * backup.
 */
static void
it_is_ahead(struct rig *r)
{
	struct client *here = rig_connect(r), *c = rig_connect(r);
	struct region_msg who = us(), place;

	who.epoch = 100;
	ok(is_followed(c, 1, &who, &place), "a region follows");
	want(c, 1, "a", 20, 1);
	is_int(next_code(c), BK_HUB_UNEXPECTED,
	    "and is sent away, since it has messages that are not here");
	publish_many(here, "a", 30);
	ok(!is_followed(c, 2, &who, &place),
	    "also when there are as many again, which are others");
	rig_close(c);
	rig_close(here);
}

static void
too_many_topics(struct rig *r)
{
	struct client *c = rig_connect(r);
	struct remote *remote = LIST_FIRST(&remotes.all);
	struct region_msg who = us(), place;
	size_t before = remote->interest_bytes;

	who.epoch = 6;
	remote->interest_bytes = REMOTE_INTEREST_MAX - 70;
	ok(is_followed(c, 1, &who, &place), "a region follows");
	want(c, 1, "a", 0, 1);
	ok(count(c, &place) >= 0, "as long as its topics are not too many");
	want(c, 1, "b", 0, 2);
	is_int(next_code(c), BK_HUB_UNEXPECTED, "and then is refused");
	is_int(remote->interest_bytes, REMOTE_INTEREST_MAX - 70,
	    "which gives back what they took");
	remote->interest_bytes = before;
	rig_close(c);
}

static void
not_named(struct rig *r, const struct bk_opt_list *peers)
{
	const struct bk_opt_list none = {.n = 0};
	struct client *c = rig_connect(r);
	struct region_msg who = us(), place;
	const char *why;

	who.epoch = 5;
	ok(is_followed(c, 1, &who, &place), "a region follows");
	(void)remotes_set(&remotes, &none, "here", &why);
	is_int(next_code(c), BK_HUB_UNEXPECTED,
	    "and is sent away once it is not named any more");
	(void)remotes_set(&remotes, peers, "here", &why);
	rig_close(c);
}

static void
too_much_is_kept(void)
{
	static char text[LEDGER];
	struct rig r = {.hub.remotes = &remotes, .hub.ledger_size = LEDGER};
	struct remote *remote = LIST_FIRST(&remotes.all);
	uint64_t before = remote->lost;
	struct client *here;

	memset(text, 'x', sizeof(text) - 1);
	remotes.keep_bytes = 5 * LEDGER;
	is_int(rig_open(&r, cluster, "3"), BK_OK, "another hub");
	here = rig_connect(&r);
	(void)publish_to(here, "much", text);
	rig_advance(&r, 2 * BK_SECOND);
	is_int(remote->lost, before, "a region is away, and has some kept");
	for (int i = 0; i < 10; i++) {
		(void)publish_to(here, "much", text);
		rig_advance(&r, BK_SECOND);
	}
	ok(remote->lost > before, "what takes more than it may is given up");
	remotes.keep_bytes = 0;
	rig_close(here);
	rig_kill(&r);
}

/*
 * Confirming a whole ledger normally writes a record, which must wait while
 * disks are full.
 */
static void
full_disks(void)
{
	static char text[LEDGER];
	struct rig r = {.hub.remotes = &remotes, .hub.ledger_size = LEDGER};
	struct client *here, *c;
	struct region_msg who = us(), place;
	uint32_t first;

	memset(text, 'x', sizeof(text) - 1);
	is_int(rig_open(&r, cluster, "2"), BK_OK, "another hub");
	here = rig_connect(&r);
	c = rig_connect(&r);
	(void)publish_to(here, "full", text);
	ok(is_followed(c, 1, &who, &place), "is followed");
	want(c, 1, "full", 0, 1);
	(void)count(c, &place);
	ask(c, 1, BK_ASK_CONFIRM, &place);
	first = place.ledger;
	for (int i = 0; i < 100 && place.ledger == first; i++) {
		(void)publish_to(here, "full", text);
		rig_advance(&r, BK_SECOND);
		(void)count(c, &place);
	}
	ok(place.ledger > first, "through several ledgers");
	for (int i = 0; i < cluster->nbookies; i++)
		sim_bookie_mood(cluster->bookies[i])->readonly = true;
	rig_advance(&r, 3 * BK_SECOND);
	ok(shard_is_read_only(r.shard), "until the disks are full");
	ask(c, 1, BK_ASK_CONFIRM, &place);
	rig_advance(&r, 10 * BK_SECOND);
	ok(!r.lost, "what it confirms then does not end the shard");
	rig_close(c);
	rig_close(here);
	rig_kill(&r);
}

int
main(void)
{
	const char *peer = "fra=unix:x", *why;
	const struct bk_opt_list peers = {.values = &peer, .n = 1};
	struct rig r = {.hub.remotes = &remotes};

	cluster = sim_cluster_new(1, 3);
	remotes.keep_ms = KEEP_MS;
	ok(remotes_set(&remotes, &peers, "here", &why) == 0, "a region");
	is_int(rig_open(&r, cluster, "1"), BK_OK, "a hub");
	who_may(&r);
	what_comes(&r);
	what_is_kept(&r);
	not_named(&r, &peers);
	too_many_topics(&r);
	it_is_ahead(&r);
	rig_kill(&r);
	too_much_is_kept();
	full_disks();
	rig_finish(cluster);
	remotes_fini(&remotes);
	return (tap_done());
}
