/*
 * hub_jobs.c - tests shared subscriptions and individual outcomes with random
 * consumers that come and go, while hubs take the shard from each other.
 *
 * The hub's rules must hold after each step, and in the end one consumer must be
 * able to finish every subscription. With an even seed, the consumers report
 * only on messages that they have, so each message must also be finished by some
 * consumer. With an odd seed, they also send arbitrary reports, seek and
 * unsubscribe. Some jobs fail until the end, while the hub frees the space around
 * them. With a faultless seed, one hub serves all the time and no job fails.
 * "hub_jobs SEED" runs one history.
 *
 * The run may send twice the bytes that t/lib/run_costs.h allows for its jobs.
 *
 * suite: slow
 * limit: 300 s
 */
#include "hub-relay/sharing/sharing.h"
#include "t/lib/fixtures/hub_client_ops.h"
#include "t/lib/hub_rules.h"
#include "t/lib/run_costs.h"
#include "t/lib/stride.h"

#define CONSUMERS 5
#define TOPICS 2
#define STEPS 3000
#define HELD_MAX 64    /* a consumer forgets any further messages */
#define BIG 40000      /* a few such messages fill a queue */
#define LARGEST 400000 /* a few such messages fill a segment of the index */
#define STUBBORN 23    /* a job whose id is a multiple of this keeps failing */
#define LEDGER (256 << 10)
#define HISTORIES 30

static const char *const topics[TOPICS] = {"a", "b"};

struct consumer {
	struct client *c;
	uint32_t id;
	unsigned role;
	struct {
		uint64_t ids[HELD_MAX];
		size_t n;
	} held[TOPICS];
};

struct run {
	struct sim_cluster *c;
	struct rig hub;
	struct client *admin; /* publishes and queries */
	struct consumer consumers[CONSUMERS];
	uint32_t last_id;
	bool is_wild, is_faultless;
	uint64_t published; /* bytes */
	bool finished[TOPICS][STEPS + 1];
};

static uint64_t
chance(const struct run *r, uint64_t n)
{
	return (sim_random(r->c->sim, n));
}

static void
put_outcome(struct bk_buf *list, struct bk_hub_outcome o)
{
	if (bk_hub_outcome_put(list, &o) == -1)
		abort();
}

/* Send a consumer's request with a list of outcomes, and free the list. */
static void
send_with(const struct consumer *k, struct bk_hub_request q,
    struct bk_buf *list)
{
	q.producer = k->id;
	q.outcomes = bk_buf_content(list);
	(void)rig_send(k->c, q);
	bk_buf_fini(list);
}

static void
join(const struct run *r, const struct consumer *k, int topic, bool force)
{
	struct bk_hub_request q =
	    make_request(BK_HUB_REQ_SUBSCRIBE, topics[topic], "s");
	struct bk_buf list = {0};

	q.sub_flags = BK_SUB_EXTENDED;
	q.role = k->role;
	q.force = force;
	q.prefs.has_window = true;
	q.prefs.window = 1 + (uint32_t)chance(r, 10);
	for (size_t i = 0; k->role == BK_ROLE_WORKER && i < k->held[topic].n;
	     i++)
		put_outcome(&list,
		    (struct bk_hub_outcome){.id = k->held[topic].ids[i],
			.kind = BK_OUTCOME_HELD});
	if (r->is_wild && chance(r, 8) == 0) {
		q.seek = BK_SEEK_ID;
		q.seek_to = chance(r, STEPS / 8);
	}
	send_with(k, q, &list);
}

static void
report(const struct consumer *k, int topic, struct bk_hub_outcome o)
{
	struct bk_buf list = {0};

	put_outcome(&list, o);
	send_with(k, make_request(BK_HUB_REQ_OUTCOMES, topics[topic], "s"),
	    &list);
}

static struct bk_hub_outcome
any_outcome(const struct run *r, uint64_t id)
{
	return ((struct bk_hub_outcome){.id = id,
	    .kind = chance(r, 2) == 0 ?
		BK_OUTCOME_DONE :
		(enum bk_hub_outcome_kind)chance(r, BK_OUTCOME_HELD),
	    .tries = (uint32_t)chance(r, 4),
	    .delay_ms = (uint32_t)chance(r, 300),
	    .is_chosen = chance(r, 2) == 0});
}

static void
work(struct run *r, struct consumer *k, int topic)
{
	struct bk_hub_outcome o;
	uint64_t *id;

	if (k->held[topic].n == 0)
		return;
	id = &k->held[topic].ids[chance(r, k->held[topic].n)];
	o = any_outcome(r, *id);
	if (r->is_faultless)
		o = (struct bk_hub_outcome){.id = *id, .kind = BK_OUTCOME_DONE};
	else if (o.kind == BK_OUTCOME_DONE && *id % STUBBORN == 0)
		o = (struct bk_hub_outcome){.id = *id,
		    .kind = BK_OUTCOME_FAILED,
		    .tries = 1,
		    .delay_ms = 5000};
	report(k, topic, o);
	r->finished[topic][*id] |= o.kind == BK_OUTCOME_DONE;
	if (o.kind == BK_OUTCOME_DONE || o.kind == BK_OUTCOME_RETURNED ||
	    o.kind == BK_OUTCOME_FAILED)
		*id = k->held[topic].ids[--k->held[topic].n];
}

static void
misbehave(const struct run *r, const struct consumer *k, int topic)
{
	uint64_t id = 1 + chance(r, STEPS / 8), what = chance(r, 10);

	if (what == 0)
		(void)rig_send(k->c,
		    make_request(BK_HUB_REQ_UNSUBSCRIBE, topics[topic], "s"));
	else if (what == 1)
		send_consume(k->c, topics[topic], "s", id);
	else
		report(k, topic, any_outcome(r, id));
}

static void
receive(struct consumer *k)
{
	struct rig_frame *f;

	for (rig_read(k->c); k->c->first != NULL; free(f)) {
		int topic;

		f = rig_next(k->c);
		if (!f->r.has_message)
			continue;
		topic = f->r.topic.data[0] - 'a';
		if (k->held[topic].n < HELD_MAX)
			k->held[topic].ids[k->held[topic].n++] =
			    f->r.message.id;
	}
}

static void
hang_up(struct consumer *k)
{
	if (k->c != NULL)
		rig_close(k->c);
	k->c = NULL;
}

/* Connect a consumer. It either keeps its id and its messages, or is a new
 * process. */
static void
reconnect(struct run *r, struct consumer *k)
{
	hang_up(k);
	if (k->id == 0 || chance(r, 2) == 0)
		*k = (struct consumer){.id = ++r->last_id,
		    .role = chance(r, 6) == 0 ? BK_ROLE_INDIVIDUAL :
						BK_ROLE_WORKER};
	k->c = rig_connect(&r->hub);
	k->c->output_limit = chance(r, 2) * 300;
	worker_set_choice(k->c,
	    (struct bk_hub_choice){chance(r, 3) == 0, (uint32_t)chance(r, 6)});
	worker_set_credit(k->c, chance(r, 8));
}

static void
discard_frames(struct client *c)
{
	for (rig_read(c); c->first != NULL;)
		free(rig_next(c));
}

static void
publish(struct run *r, int topic)
{
	static const uint8_t body[LARGEST];
	uint64_t what = chance(r, 40);
	size_t len = what == 0 ? LARGEST : what < 5 ? BIG : 10;

	r->published += len;
	(void)rig_send(r->admin,
	    (struct bk_hub_request){.type = BK_HUB_REQ_PUBLISH,
		.topic = rig_text(topics[topic]),
		.message.body = {body, len}});
	discard_frames(r->admin);
}

static void
open_hub(struct run *r)
{
	char id[16];

	(void)snprintf(id, sizeof(id), "%x", ++r->last_id);
	memset(&r->hub, 0, sizeof(r->hub));
	r->hub.hub.ledger_size = LEDGER;
	/* The hub then has memory for all messages, only for small ones, or for none. */
	if (!r->is_faultless)
		r->hub.loaded_elsewhere = (size_t)chance(r, 3) * (32 << 20);
	if (rig_open(&r->hub, r->c, id) != BK_OK)
		abort();
	r->admin = rig_connect(&r->hub);
}

static void
kill_hub(struct run *r)
{
	for (int i = 0; i < CONSUMERS; i++)
		hang_up(&r->consumers[i]);
	rig_close(r->admin);
	rig_kill(&r->hub);
}

static void
act(struct run *r)
{
	struct consumer *k = &r->consumers[chance(r, CONSUMERS)];
	int topic = (int)chance(r, TOPICS);
	uint64_t what = chance(r, 100);

	if (k->c == NULL || k->c->gone || what < 2)
		reconnect(r, k);
	else if (what < 3)
		client_end(k->c, NULL);
	else if (what < 5)
		(void)rig_send(k->c,
		    make_request(BK_HUB_REQ_CLOSE, topics[topic], "s"));
	else if (what < 13)
		join(r, k, topic, chance(r, 8) == 0);
	else if (what < 16)
		worker_set_credit(k->c, chance(r, 8));
	else if (what < 30)
		publish(r, topic);
	else if (what < 31)
		shard_reclaim(r->hub.shard);
	else if (what < 45)
		rig_advance(&r->hub, (int64_t)chance(r, 100) * BK_MS);
	else if (what < 60)
		receive(k);
	else if (what < 95 || !r->is_wild)
		work(r, k, topic);
	else
		misbehave(r, k, topic);
	rig_check_rules(&r->hub);
}

/* Return the number of a topic's unfinished messages, and set *last to its last
 * id. */
static uint64_t
lag(struct run *r, int topic, uint64_t *last)
{
	struct client *c = rig_connect(&r->hub);
	struct rig_frame *f;
	uint64_t n;

	(void)rig_send(c,
	    make_request(BK_HUB_REQ_OUTCOMES, topics[topic], "s"));
	f = sim_checked(rig_next(c));
	*last = f->r.last;
	n = f->r.last - f->r.consumed - f->r.finished;
	free(f);
	rig_close(c);
	return (n);
}

/* Let one new worker finish whatever the hub delivers of a topic. */
static void
finish_topic(struct run *r, int topic)
{
	struct consumer k = {.c = rig_connect(&r->hub),
	    .id = ++r->last_id,
	    .role = BK_ROLE_WORKER};
	uint64_t last;

	worker_set_credit(k.c, HELD_MAX);
	join(r, &k, topic, true);
	for (int i = 0; i == 0 || (i < 600 && lag(r, topic, &last) > 0); i++) {
		rig_advance(&r->hub, 100 * BK_MS);
		for (receive(&k); k.held[topic].n > 0;) {
			uint64_t id = k.held[topic].ids[--k.held[topic].n];

			report(&k, topic, (struct bk_hub_outcome){.id = id});
			r->finished[topic][id] = true;
		}
		rig_check_rules(&r->hub);
	}
	hang_up(&k);
	if (lag(r, topic, &last) > 0 || last == 0)
		sim_fail(r->c, "topic %s cannot be finished", topics[topic]);
	for (uint64_t id = 1; !r->is_wild && id <= last; id++)
		if (!r->finished[topic][id])
			sim_fail(r->c,
			    "no consumer finished message %d of topic %s",
			    (int)id, topics[topic]);
}

static bool
run_history(uint64_t seed)
{
	struct run *r = sim_checked(calloc(1, sizeof(*r)));
	bool good;

	tap_case(
	    "random consumers keep the rules and finish every job (seed %d)",
	    (int)seed);
	r->c = sim_cluster_new(seed, 3);
	if ((r->is_faultless = seed_is_faultless(seed)))
		alarms_begin();
	r->is_wild = seed % 2 != 0 && !r->is_faultless;
	open_hub(r);
	for (int topic = 0; topic < TOPICS; topic++) {
		struct bk_hub_request q =
		    make_request(BK_HUB_REQ_SUBSCRIBE, topics[topic], "s");

		q.sub_flags = BK_SUB_EXTENDED | BK_SUB_QUIET;
		if (request_code(r->admin, q) != BK_HUB_OK)
			abort();
	}
	for (int i = 1; i <= STEPS && r->c->fault[0] == '\0'; i++) {
		if (i % (STEPS / 3 + 1) == 0 && !r->is_faultless) {
			kill_hub(r);
			open_hub(r);
		}
		act(r);
	}
	for (int i = 0; i < CONSUMERS; i++)
		hang_up(&r->consumers[i]);
	rig_advance(&r->hub, 20 * BK_SECOND);
	for (int topic = 0; topic < TOPICS; topic++)
		finish_topic(r, topic);
	rig_advance(&r->hub, RUN_CLEANUP);
	rig_delete_orphans(&r->hub);
	/* The hub copies the stubborn jobs to free the space around them. */
	run_check(r->c,
	    (struct run_costs){.bytes = run_bytes_for(STEPS, 2 * r->published),
		.ledgers = RUN_LEDGERS_MAX,
		.nodes = RUN_NODES_MAX});
	good = r->c->fault[0] == '\0';
	ok(good, "seed %d%s%s", (int)seed, good ? "" : ": ", r->c->fault);
	kill_hub(r);
	rig_finish(r->c);
	free(r);
	return (good);
}

int
main(int argc, char **argv)
{
	if (argc > 1) {
		(void)run_history(strtoull(argv[1], NULL, 10));
		return (tap_done());
	}
	/* These seeds once exceeded the bound on ledgers, because a hub died between
	 * unlisting several ledgers and deleting them. */
	(void)run_history(246535416);
	(void)run_history(1367539924);
	for (uint64_t seed = 1; seed <= HISTORIES / test_stride(); seed++)
		if (!run_history(seed))
			break;
	return (tap_done());
}
