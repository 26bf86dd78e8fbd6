/*
 * hub_regions.c - tests cross-region replication under random faults.
 *
 * A source region, named "there", replicates to a receiving region, named
 * "here". Once a topic has a subscriber in the receiving region, every later
 * message of the source must arrive once and in order, whatever happens to the
 * hubs and the connection. A restore of the source from a backup must be
 * detected.
 *
 * "hub_regions SEED" runs the single random simulation that SEED selects. Any
 * second argument turns on the event trace.
 *
 * limit: 600 s
 *
 * suite: slow
 */
#include "config/opt/opt.h"
#include "hub-relay/core/region_wire.h"
#include "hub-relay/core/remote.h"
#include "hub-relay/region/link_reason.h"
#include "hub-relay/region/repl_receiver.h"
#include "hub-relay/region/repl_state.h"
#include "t/lib/fixtures/hub_client_ops.h"
#include "t/lib/hub_rules.h"
#include "t/lib/run_costs.h"
#include "t/lib/stride.h"

#include <inttypes.h>
#include <stdio.h>

#define TOPICS 4
#define HUBS 12
#define STEPS 2000
#define HISTORIES 60
#define STEP (5 * BK_MS)
/* Ledger size in bytes. It is small, so that ledgers are reclaimed often. */
#define LEDGER 3000
#define BULK 30000       /* size of a large message */
#define BULK_MESSAGES 45 /* per short-lived topic */
#define LINK_BYTES 100   /* the most that replication may send per message */
#define MESSAGES 2000    /* maximum per topic */

static const char *const topics[TOPICS] = {"a", "b", "c", "d"};

/* A region and its successive hubs. */
struct side {
	/* The extra element is for a hub that retries opening the shard. */
	struct rig hubs[HUBS + 1];
	int n;
	struct remotes remotes;
	struct client *c; /* connection that publishes and subscribes */
};

/* The messages published on one topic in the source region. */
struct told {
	uint32_t n;
	bool acked[MESSAGES + 1];
	/* Number of messages published before the receiving region subscribed
	 * to the topic, or UINT32_MAX if it is not subscribed. */
	uint32_t before;
};

struct run {
	struct sim_cluster *cluster;
	struct side there, here;
	struct told topics[TOPICS];
	/* The connection between the regions. */
	struct client *far; /* the source hub's end of the connection */
	struct repl_receiver *receiver;
	struct bk_buf up; /* requests in transit */
	uint64_t txn_id;
	unsigned cuts, takeovers, days;
	bool is_faultless, compresses;
	uint64_t link_bytes; /* the size of the source's frames */
	/* The source was restored from a backup, so it is expected to refuse
	 * replication requests. */
	bool is_restored;
	unsigned refused;
};

static struct rig *
hub(struct side *s)
{
	return (&s->hubs[s->n - 1]);
}

/* Functions that simulate the connection between the two regions. */

static void
on_send(void *arg, struct bk_hub_request *r)
{
	struct run *run = arg;

	r->txn_id = run->txn_id;
	if (bk_hub_request_encode(r, &run->up) == -1)
		abort();
}

static void
on_ended(void *arg, enum bk_hub_code code, const char *why)
{
	struct run *run = arg;

	run->receiver = NULL;
	if (run->is_restored && strstr(why, "restored") != NULL)
		run->refused++;
	else if (code == BK_HUB_UNEXPECTED)
		sim_fail(run->cluster, "refused: %s", why);
}

static void
cut(struct run *run)
{
	repl_receiver_free(run->receiver);
	run->receiver = NULL;
	if (run->far != NULL)
		rig_close(run->far);
	run->far = NULL;
	bk_buf_consume(&run->up, bk_buf_len(&run->up));
}

static void
link_up(struct run *run)
{
	static const struct repl_receiver_events events = {on_send, on_ended};

	if (run->receiver != NULL)
		return;
	cut(run);
	run->far = rig_connect(hub(&run->there));
	run->far->compresses = run->compresses;
	run->txn_id++;
	run->receiver = repl_receiver_new(hub(&run->here)->shard,
	    LIST_FIRST(&run->here.remotes.all), &events, run);
}

static void
pass_requests(struct run *run)
{
	struct bk_hub_request r;
	size_t len;

	/* Delay requests at random, so that publishes and faults can occur
	 * while a request is in transit. */
	while (bk_buf_len(&run->up) > 0 && sim_chance(run->cluster->sim, 50)) {
		len = bk_be32_get(bk_buf_head(&run->up));
		if (bk_hub_request_decode(bk_buf_head(&run->up) + 4, len, &r) !=
		    BK_OK)
			abort();
		shard_request(hub(&run->there)->shard, run->far, &r);
		bk_buf_consume(&run->up, 4 + len);
	}
}

static void
pass(struct run *run)
{
	struct rig_frame *f;

	if (run->far == NULL)
		return;
	pass_requests(run);
	run->link_bytes += bk_buf_len(&run->far->out);
	rig_read(run->far);
	while (run->far->first != NULL) {
		f = rig_next(run->far);
		if (run->receiver != NULL && f->r.txn_id == run->txn_id)
			(void)repl_receiver_receive(run->receiver, &f->r);
		free(f);
	}
}

static void
rest(struct run *run, int64_t ns)
{
	for (; ns > 0; ns -= STEP) {
		pass(run);
		rig_advance(hub(&run->here), STEP);
	}
}

/* Hubs. */

/* Open a new hub for a region. Retry if that fails with a version conflict,
 * which a late write of the old hub to the shard's metadata node can cause. */
static void
open_hub(struct run *run, struct side *s, const char *name, uint32_t number)
{
	enum bk_status status = BK_EVERSION;
	struct rig *r = NULL;
	char id[4];

	while (status == BK_EVERSION && s->n < HUBS + 1) {
		if (r != NULL)
			rig_kill(r);
		r = &s->hubs[s->n++];
		r->region = name;
		r->number = number;
		r->hub.remotes = &s->remotes;
		r->hub.ledger_size = LEDGER;
		(void)snprintf(id, sizeof(id), "%x%x", number + 1,
		    (unsigned)s->n);
		status = rig_open(r, run->cluster, id);
	}
	if (status != BK_OK)
		sim_fail(run->cluster, "hub %d of %s does not open: %s", s->n,
		    name, bk_status_text(status));
	s->c = rig_connect(r);
}

/* Replace a region's hub, after a crash or an orderly release. */
static void
replace_hub(struct run *run, struct side *s, bool in_order)
{
	struct rig *r = hub(s);

	if (s->n >= HUBS)
		return;
	run->takeovers++;
	if (in_order)
		(void)rig_release(r);
	cut(run);
	rig_close(s->c);
	rig_kill(r);
	open_hub(run, s, r->region, r->number);
}

/* Functions that perform the actions that a run chooses at random. */

static void
publish_there(struct run *run, int topic, bool wait)
{
	struct told *t = &run->topics[topic];
	char text[16];

	if (t->n == MESSAGES)
		return;
	(void)snprintf(text, sizeof(text), "%" PRIu32, ++t->n);
	if (wait)
		t->acked[t->n] =
		    publish_to(run->there.c, topics[topic], text) != 0;
	else
		(void)send_publish(run->there.c, topics[topic], text);
}

static void
publish_some(struct run *run, int topic)
{
	struct told *t = &run->topics[topic];
	uint32_t first = t->n + 1;
	struct rig_frame *f;

	for (int i = 0; i < 5; i++)
		publish_there(run, topic, false);
	for (; first <= t->n; first++) {
		f = rig_next(run->there.c);
		t->acked[first] = f != NULL && f->r.code == BK_HUB_OK;
		free(f);
	}
}

/* Cut the connection between the regions. Then publish so many messages on
 * short-lived topics that the source writes snapshots, reclaims ledgers and
 * reuses topic numbers. */
static void
be_apart(struct run *run)
{
	static char body[BULK + 1];
	char topic[16];

	cut(run);
	memset(body, 'b', BULK);
	for (int day = 0; day < 2; day++) {
		(void)snprintf(topic, sizeof(topic), "day%u", run->days++);
		for (int i = 0; i < BULK_MESSAGES; i++)
			(void)publish_to(run->there.c, topic, body);
		rig_advance(hub(&run->there), 12 * BK_SECOND);
	}
}

static void
subscribe_here(struct run *run, int topic)
{
	struct told *t = &run->topics[topic];
	struct bk_hub_request r =
	    make_request(BK_HUB_REQ_SUBSCRIBE, topics[topic], "x");

	if (t->before != UINT32_MAX)
		return;
	r.sub_flags = BK_SUB_QUIET;
	if (request_code(run->here.c, r) != BK_HUB_OK)
		sim_fail(run->cluster, "no subscription");
	t->before = t->n;
}

/* Remove the receiving region's only subscription to a topic, if it has one. */
static void
unsubscribe_here(struct run *run, int topic)
{
	struct told *t = &run->topics[topic];

	if (t->before == UINT32_MAX)
		return;
	if (request_code(run->here.c,
		make_request(BK_HUB_REQ_UNSUBSCRIBE, topics[topic], "x")) !=
	    BK_HUB_OK)
		sim_fail(run->cluster, "no end of a subscription");
	t->before = UINT32_MAX;
}

static void
step(struct run *run, struct sim *sim)
{
	int topic = (int)sim_random(sim, TOPICS);
	uint64_t what = sim_random(sim, 1000);

	if (what < 500)
		publish_there(run, topic, true);
	else if (what < 700)
		publish_some(run, topic);
	else if (what < 800)
		(void)publish_to(run->here.c, topics[topic], "local");
	else if (what < 815)
		subscribe_here(run, topic);
	else if (what < 820)
		unsubscribe_here(run, topic);
	else if (run->is_faultless && (what < 840 || what >= 996))
		link_up(run);
	else if (what < 826)
		replace_hub(run, &run->here, what % 2 == 0);
	else if (what < 832)
		replace_hub(run, &run->there, what % 2 == 0);
	else if (what < 840) {
		run->cuts++;
		cut(run);
	} else if (what < 900)
		link_up(run);
	else if (what < 996)
		rest(run, (int64_t)sim_random(sim, 300) * BK_MS);
	else
		be_apart(run);
	if (what % 3 != 0)
		pass(run);
	rig_check_rules(hub(&run->here));
	rig_check_rules(hub(&run->there));
}

/* Read a replicated topic, and check that no message is missing or out of
 * order. */
static void
check(struct run *run, int topic)
{
	struct told *t = &run->topics[topic];
	struct bk_hub_request r =
	    make_request(BK_HUB_REQ_SUBSCRIBE, topics[topic], "x");
	uint32_t last = 0, number, i;
	struct rig_frame *f;
	char text[16];

	if (t->before == UINT32_MAX)
		return;
	free((rig_send(run->here.c, r), rig_next(run->here.c)));
	while ((f = rig_next(run->here.c)) != NULL) {
		struct bk_hub_message *m = &f->r.message;

		(void)snprintf(text, sizeof(text), "%.*s", (int)m->body.len,
		    (const char *)m->body.data);
		number = (uint32_t)strtoul(text, NULL, 10);
		if (m->region.len == 5 && number <= last)
			sim_fail(run->cluster, "%s: %u after %u", topics[topic],
			    number, last);
		for (i = last + 1; m->region.len == 5 && i < number; i++)
			if (t->acked[i] && i > t->before)
				sim_fail(run->cluster, "%s: %u is lost",
				    topics[topic], i);
		if (m->region.len == 5)
			last = number;
		send_consume(run->here.c, topics[topic], "x", m->id);
		free(f);
	}
	for (i = last + 1; i <= t->n; i++)
		if (t->acked[i] && i > t->before)
			sim_fail(run->cluster, "%s: %u never came",
			    topics[topic], i);
}

static void
name_other(struct side *s, const char *self, const char *peer)
{
	const struct bk_opt_list peers = {.values = &peer, .n = 1};
	const char *why;

	if (remotes_set(&s->remotes, &peers, self, &why) == -1)
		abort();
}

static struct run *
begin(uint64_t seed, bool verbose)
{
	struct run *run = sim_checked(calloc(1, sizeof(*run)));

	run->cluster = sim_cluster_new(seed, 3);
	run->cluster->verbose = verbose;
	bk_buf_init(&run->up);
	name_other(&run->there, "there", "here=unix:x");
	name_other(&run->here, "here", "there=unix:x");
	for (int i = 0; i < TOPICS; i++)
		run->topics[i].before = UINT32_MAX;
	open_hub(run, &run->there, "there", 0);
	open_hub(run, &run->here, "here", 1);
	return (run);
}

static void
finish(struct run *run)
{
	cut(run);
	rig_close(run->there.c);
	rig_close(run->here.c);
	rig_kill(hub(&run->there));
	rig_kill(hub(&run->here));
	rig_finish(run->cluster);
	remotes_fini(&run->there.remotes);
	remotes_fini(&run->here.remotes);
	bk_buf_fini(&run->up);
	free(run);
}

static void
check_costs(struct run *run)
{
	uint64_t n = STEPS, size = (uint64_t)run->days * BULK_MESSAGES * BULK;

	for (int i = 0; i < TOPICS; i++)
		n += run->topics[i].n;
	/* No region subscribes to the large messages, so they may not cross the link. */
	run_check_cost(run->cluster, "bytes between the regions",
	    run->link_bytes, n * LINK_BYTES);
	for (int i = 0; i < RUN_CLEANUP / BK_SECOND; i++) {
		link_up(run);
		rest(run, 10 * STEP);
		rig_advance(hub(&run->here), BK_SECOND - 10 * STEP);
	}
	/* The receiver keeps its whole log, because the source never reads it. */
	run_check(run->cluster,
	    (struct run_costs){.bytes = run_bytes_for(n, size),
		.ledgers = 2 * RUN_LEDGERS_MAX + run->takeovers +
		    n * LINK_BYTES / 2 / LEDGER,
		.nodes = RUN_NODES_MAX});
}

static bool
run_history(uint64_t seed, bool verbose)
{
	struct run *run = begin(seed, verbose);
	const struct remote *came;
	bool good;
	int i;

	tap_case("messages are replicated once and in order (seed %" PRIu64 ")",
	    seed);
	if ((run->is_faultless = seed_is_faultless(seed)))
		alarms_begin();
	for (i = 0; i < STEPS && run->cluster->fault[0] == '\0'; i++)
		step(run, run->cluster->sim);
	for (i = 0; i < 10 && run->cluster->fault[0] == '\0'; i++) {
		link_up(run);
		rest(run, BK_SECOND);
	}
	for (i = 0; i < TOPICS && run->cluster->fault[0] == '\0'; i++)
		check(run, i);
	check_costs(run);
	good = run->cluster->fault[0] == '\0';
	came = LIST_FIRST(&run->here.remotes.all);
	ok(good && came->received > 0,
	    "seed %" PRIu64 ": %u take-overs, %u cuts, %" PRIu64
	    " messages came, %" PRIu64 " again%s%s",
	    seed, run->takeovers, run->cuts, came->received, came->repeated,
	    good ? "" : ": ", run->cluster->fault);
	finish(run);
	return (good);
}

/*
 * Back up the metadata node of the source region's shard. Store the node's path
 * in `path`, and return a copy of its data, which the caller must free.
 */
static char *
backup(struct run *run, char path[BK_PATH_MAX + 1])
{
	struct bk_node_stat stat;
	struct bk_bytes text;

	(void)bk_shard_path(&hub(&run->there)->runtime->tree, 0, path);
	if (!mem_get(run->cluster->store, path, &text, &stat))
		abort();
	return (sim_checked(strndup((const char *)text.data, text.len)));
}

static void
publish_and_rest(struct run *run, int n, int64_t ns)
{
	while (n-- > 0)
		publish_there(run, 0, true);
	for (int i = 0; i < 5; i++) {
		link_up(run);
		rest(run, ns);
	}
}

/*
 * Restore the source region from a backup, which loses everything that one
 * owner of the shard wrote. Then publish more messages than were lost, so that
 * the old ids and log positions now refer to other messages.
 *
 * If `after` is true, that owner took the shard after the backup was made, and
 * otherwise before. While it owns the shard, replication runs for five periods
 * of `ns` nanoseconds.
 */
static void
test_restore(bool after, int64_t ns)
{
	struct run *run = begin(1, false);
	struct remote *came = LIST_FIRST(&run->here.remotes.all);
	char path[BK_PATH_MAX + 1], *node = NULL;

	tap_case("a restore of the source is detected (backup %s a takeover, "
		 "%d ms pauses)",
	    after ? "before" : "after", (int)(ns / BK_MS));
	subscribe_here(run, 0);
	publish_and_rest(run, 3, BK_SECOND);
	if (after)
		node = backup(run, path);
	replace_hub(run, &run->there, true);
	if (!after)
		node = backup(run, path);
	publish_and_rest(run, 3, ns);
	is_int(came->received, 6,
	    "six messages are replicated before the restore");

	cut(run);
	rig_close(run->there.c);
	rig_kill(hub(&run->there));
	mem_put(run->cluster->store, path, node);
	free(node);
	open_hub(run, &run->there, "there", 0);
	for (int i = 0; i < 20; i++)
		publish_there(run, 0, true);
	run->is_restored = true;
	link_up(run);
	rest(run, BK_SECOND);
	is_int(run->refused, 1, "the restored source refuses the receiver");
	replace_hub(run, &run->there, false);
	replace_hub(run, &run->here, false);
	link_up(run);
	rest(run, BK_SECOND);
	is_int(run->refused, 2, "later owners of the shard refuse it too");
	ok(run->cluster->fault[0] == '\0', "the simulator found no fault%s",
	    run->cluster->fault);
	finish(run);
}

static void
test_partial_batch(void)
{
	struct run *run = begin(1, false);
	const struct remote *source = LIST_FIRST(&run->here.remotes.all);
	struct rig_frame *f;

	tap_case(
	    "a batch that is grouped by topic is stored whole or not at all");
	run->compresses = true;
	subscribe_here(run, 0);
	subscribe_here(run, 1);
	link_up(run);
	rest(run, 5 * BK_SECOND);
	pass(run);
	for (int i = 0; i < 200; i++)
		publish_there(run, i % 2, false);
	while ((f = rig_next(run->far)) != NULL && f->r.result.len < 512)
		free(f);
	if (ok(f != NULL, "the first group arrives"))
		(void)repl_receiver_receive(run->receiver, &f->r);
	free(f);
	is_int((int64_t)source->received, 0, "it is not stored by itself");
	cut(run);
	link_up(run);
	rest(run, 5 * BK_SECOND);
	is_int((int64_t)source->received, 200,
	    "the next link brings all messages");
	finish(run);
}

static void
test_same_instance(void)
{
	const struct bk_bytes one =
	    rig_text("0123456789abcdef0123456789abcdef");
	struct region_set rs = {.all = LIST_HEAD_INITIALIZER(rs.all)};
	struct region_state *ams = regions_add(&rs, rig_text("ams"));
	struct region_state *fra = regions_add(&rs, rig_text("fra"));

	tap_case(
	    "a region cannot impersonate another by claiming its instance");
	region_renew(ams, one);
	region_renew(fra, one);
	ok(regions_by_producer(&rs, ams->id) == ams &&
		regions_by_producer(&rs, fra->id) == fra,
	    "two regions with one instance id get different producer ids");
	regions_fini(&rs);
}

int
main(int argc, char **argv)
{
	uint64_t seed;

	if (argc > 1) {
		(void)run_history(strtoull(argv[1], NULL, 10), argc > 2);
		return (tap_done());
	}
	test_same_instance();
	test_partial_batch();
	test_restore(true, BK_SECOND);
	test_restore(false, BK_SECOND);
	test_restore(false, 150 * BK_MS);
	for (seed = 1; seed <= HISTORIES / test_stride(); seed++)
		if (!run_history(seed, false))
			break;
	return (tap_done());
}
