/*
 * hub_promise.c - tests the delivery guarantee under random faults.
 *
 * Every acknowledged message must reach every existing subscription in order,
 * whatever happens to hubs, bookies and connections. "hub_promise SEED" runs
 * the single random simulation that SEED selects. Any second argument turns on
 * the event trace.
 *
 * After the faults, the work must be complete within 60 s of simulated time. Each fault
 * may replace two bookies and leave one more ledger. t/lib/run_costs.h has the other
 * bounds, and t/lib/alarms.h the seeds without faults.
 *
 * suite: slow
 * limit: 600 s
 */
#include "t/lib/fixtures/hub_client_ops.h"
#include "t/lib/hub_rules.h"
#include "t/lib/run_costs.h"
#include "t/lib/stride.h"

#include <inttypes.h>

#define TOPICS 3
#define PUBLISHERS 2
#define SUBSCRIBERS 3
#define HUBS 24
#define MESSAGES 300 /* per publisher and topic */
#define WINDOW 5
/* Maximum message size in bytes for the runs that use large messages, which is
 * every fourth run. */
#define BIG 30000
#define STEP (5 * BK_MS)
#define HISTORIES 100

static const char *const topics[TOPICS] = {"a", "b", "c"};

/* The messages that one publisher sends to one topic. */
struct stream {
	uint64_t acked, sent; /* sequence numbers */
	/* Transaction id of the request that published message acked + 1. */
	uint64_t first_txn;
	unsigned responses; /* responses still outstanding */
	bool refused;
};

struct publisher {
	uint64_t id;
	struct client *c;
	struct stream to[TOPICS];
	struct {
		uint8_t topic;
		uint64_t number;
	} requested[1 << 16]; /* indexed by transaction id */
};

struct subscriber {
	char name[16];
	int topic;
	struct client *c;
	bool stands, requested;
	uint32_t window; /* 0 for no limit */
	bool adapts;
	/* `seen` is the highest message id ever received, and `last` is the
	 * latest id received on the current connection. */
	uint64_t seen, last;
	unsigned repeats;
	int64_t again; /* earliest time to reconnect */
};

struct message {
	uint64_t number; /* 0 if the message has not been seen */
	int publisher;
	bool acked;
};

struct run {
	struct sim_cluster *c;
	struct rig hubs[HUBS];
	/*
	 * The number of hubs started, and the index of the newest hub that has
	 * opened the shard, or -1 while no hub is serving.
	 */
	int nhubs, serving;
	struct publisher pubs[PUBLISHERS];
	struct subscriber subs[TOPICS * SUBSCRIBERS];
	struct message got[TOPICS][PUBLISHERS * MESSAGES + 1];
	uint64_t ids[TOPICS][PUBLISHERS][MESSAGES + 1];
	bool calm, is_faultless;
	size_t size; /* maximum message size */
	unsigned repeats, takeovers, kills;
};

/* Record the id that the hub gave to a publisher's message. Check that no id is
 * given to two messages, and that no message gets two ids. */
static void
learn(struct run *r, int topic, uint64_t id, int publisher, uint64_t number)
{
	struct message *m = &r->got[topic][id];

	if (id == 0 || id > PUBLISHERS * MESSAGES) {
		sim_fail(r->c, "topic %s: id %" PRIu64, topics[topic], id);
		return;
	}
	if (m->number != 0 &&
	    (m->number != number || m->publisher != publisher))
		sim_fail(r->c, "topic %s: two messages are %" PRIu64,
		    topics[topic], id);
	if (r->ids[topic][publisher][number] != 0 &&
	    r->ids[topic][publisher][number] != id)
		sim_fail(r->c,
		    "topic %s: message %" PRIu64 " of %d is stored "
		    "twice",
		    topics[topic], number, publisher);
	r->ids[topic][publisher][number] = id;
	m->number = number;
	m->publisher = publisher;
}

/* Publishers behave like lib/client: they pipeline a few messages, and resend
 * from the first one that is refused. */

static void
take_responses(struct run *r, int i)
{
	struct publisher *p = &r->pubs[i];
	struct stream *s;
	struct rig_frame *f;
	uint64_t number;
	int topic;

	for (rig_read(p->c); p->c->first != NULL; free(f)) {
		f = rig_next(p->c);
		topic = p->requested[f->r.txn_id].topic;
		number = p->requested[f->r.txn_id].number;
		s = &p->to[topic];
		s->responses--;
		if (f->r.code != BK_HUB_OK) {
			s->refused = true;
			continue;
		}
		learn(r, topic, f->r.id, i, number);
		r->got[topic][f->r.id].acked = true;
		if (number == s->acked + 1)
			s->acked++;
	}
}

/* Return a message body that names its publisher and number, padded with
 * zeros. */
static struct bk_bytes
compose(struct run *r, const struct publisher *p, uint64_t number)
{
	static char body[BIG + 64];
	int len = snprintf(body, 64, "%" PRIu64 " %" PRIu64, p->id, number);

	return ((struct bk_bytes){(const uint8_t *)body,
	    (size_t)len + 1 + sim_random(r->c->sim, r->size)});
}

static void
publish_more(struct run *r, struct publisher *p, int topic)
{
	struct stream *s = &p->to[topic];

	if (s->refused) {
		if (s->responses > 0)
			return;
		s->refused = false;
		s->sent = s->acked;
	}
	while (s->sent < MESSAGES && s->sent < s->acked + WINDOW) {
		s->sent++;
		p->requested[p->c->txn_id + 1].topic = (uint8_t)topic;
		p->requested[p->c->txn_id + 1].number = s->sent;
		s->responses++;
		(void)rig_send(p->c,
		    (struct bk_hub_request){.type = BK_HUB_REQ_PUBLISH,
			.topic = rig_text(topics[topic]),
			.message.body = compose(r, p, s->sent),
			.producer = p->id + 1,
			.number = s->sent,
			.follows = s->sent > s->acked + 1});
	}
}

static void
hang_up(struct client **c)
{
	if (*c != NULL)
		rig_close(*c);
	*c = NULL;
}

static void
publisher_acts(struct run *r, int i)
{
	struct publisher *p = &r->pubs[i];
	int t;

	if (p->c != NULL)
		take_responses(r, i);
	if (p->c != NULL && (p->c->gone || p->c->rig->lost))
		hang_up(&p->c);
	if (p->c == NULL) {
		if (r->serving < 0)
			return;
		p->c = rig_connect(&r->hubs[r->serving]);
		for (t = 0; t < TOPICS; t++) {
			p->to[t].sent = p->to[t].acked;
			p->to[t].responses = 0;
			p->to[t].refused = false;
		}
	}
	for (t = 0; t < TOPICS; t++)
		if (r->calm || sim_chance(r->c->sim, 40))
			publish_more(r, p, t);
}

/* Subscribers. */

/* Acknowledge a message. Two thirds of the subscribers have a small window, and
 * half of those adapt it. They always acknowledge, so that it cannot stay full. */
static void
acknowledge(struct run *r, struct subscriber *s, uint64_t id)
{
	struct bk_hub_request q =
	    make_request(BK_HUB_REQ_CONSUME, topics[s->topic], s->name);

	q.consumed = id;
	if (s->adapts)
		q.window = 1 + sim_random(r->c->sim, 4 * s->window);
	if (r->calm || s->window != 0 || sim_chance(r->c->sim, 500))
		(void)rig_send(s->c, q);
}

static void
take_message(struct run *r, struct subscriber *s, const struct rig_frame *f)
{
	uint64_t id = f->r.message.id, number = 0, publisher = 0;
	const char *body = (const char *)f->r.message.body.data;

	if (sscanf(body, "%" SCNu64 " %" SCNu64, &publisher, &number) != 2)
		sim_fail(r->c, "a message that nobody sent: %s", body);
	else
		learn(r, s->topic, id, (int)publisher, number);
	if (!s->stands)
		sim_fail(r->c, "%s: a delivery before the answer", s->name);
	if (s->last != 0 && id != s->last + 1)
		sim_fail(r->c, "%s: %" PRIu64 " after %" PRIu64, s->name, id,
		    s->last);
	if (id > s->seen + 1)
		sim_fail(r->c, "%s: lost %" PRIu64, s->name, s->seen + 1);
	s->last = id;
	if (id > s->seen)
		s->seen = id;
	else
		s->repeats++;
	acknowledge(r, s, id);
}

static void
subscriber_acts(struct run *r, struct subscriber *s)
{
	struct bk_hub_request q =
	    make_request(BK_HUB_REQ_SUBSCRIBE, topics[s->topic], s->name);
	struct rig_frame *f;
	int64_t now = sim_now(r->c->sim);

	if (s->c != NULL && (r->calm || sim_chance(r->c->sim, 700)))
		for (rig_read(s->c); s->c->first != NULL; free(f)) {
			f = rig_next(s->c);
			if (f->r.has_message) {
				take_message(r, s, f);
			} else if (f->r.code == BK_HUB_OK) {
				if (!s->stands)
					s->seen = f->r.consumed;
				s->stands = true;
				s->last = f->r.consumed;
				if (f->r.consumed > s->seen)
					sim_fail(r->c, "%s: skips", s->name);
			} else {
				s->again = now + 50 * BK_MS;
			}
		}
	if (s->c != NULL &&
	    (s->c->gone || s->c->rig->lost || s->again > now ||
		(!r->calm && !r->is_faultless && sim_chance(r->c->sim, 5))))
		hang_up(&s->c);
	if (s->c != NULL || r->serving < 0 || now < s->again)
		return;
	s->c = rig_connect(&r->hubs[r->serving]);
	if (sim_chance(r->c->sim, 300))
		s->c->output_limit = 500;
	q.prefs.has_window = s->window != 0;
	q.prefs.window = s->window;
	(void)rig_send(s->c, q);
}

/* Hubs. */

static void
kill_hub(struct run *r, int hub)
{
	int i;

	for (i = 0; i < PUBLISHERS; i++)
		if (r->pubs[i].c != NULL && r->pubs[i].c->rig == &r->hubs[hub])
			hang_up(&r->pubs[i].c);
	for (i = 0; i < TOPICS * SUBSCRIBERS; i++)
		if (r->subs[i].c != NULL && r->subs[i].c->rig == &r->hubs[hub])
			hang_up(&r->subs[i].c);
	rig_kill(&r->hubs[hub]);
	r->hubs[hub].c = NULL;
	if (r->serving == hub)
		r->serving = -1;
}

static void
start_hub(struct run *r)
{
	char id[16];

	if (r->nhubs == HUBS)
		return;
	(void)snprintf(id, sizeof(id), "%x", r->nhubs + 1);
	sim_trace(r->c, "hub%d begins", r->nhubs);
	rig_begin(&r->hubs[r->nhubs++], r->c, id);
	r->takeovers++;
}

static void
hubs_act(struct run *r)
{
	int i, living = 0;
	struct rig *h;

	for (i = 0; i < r->nhubs; i++) {
		h = &r->hubs[i];
		if (h->c == NULL)
			continue;
		if (h->lost || (h->told && h->status != BK_OK)) {
			sim_trace(r->c, "hub%d is over: %s", i,
			    bk_status_name(h->lost ? h->why : h->status));
			kill_hub(r, i);
			continue;
		}
		living++;
		if (h->told && i > r->serving) {
			sim_trace(r->c, "hub%d serves", i);
			r->serving = i;
		}
	}
	if (living == 0)
		start_hub(r);
	if (r->calm || r->is_faultless || r->nhubs > HUBS - 4)
		return;
	if (r->serving >= 0 && sim_chance(r->c->sim, 2)) {
		sim_trace(r->c, "hub%d dies", r->serving);
		kill_hub(r, r->serving);
	} else if (sim_chance(r->c->sim, 2)) {
		start_hub(r);
	}
}

static void
cluster_acts(struct run *r)
{
	struct sim_cluster *c = r->c;
	int i;

	for (i = 0; i < c->nbookies; i++)
		if (!sim_bookie_running(c->bookies[i])) {
			if (r->calm || sim_chance(c->sim, 20))
				sim_cluster_start(c, i);
			return;
		}
	if (r->calm || r->is_faultless) {
		c->meta_down = false;
		return;
	}
	if (sim_chance(c->sim, 5)) {
		r->kills++;
		sim_cluster_kill(c,
		    (int)sim_random(c->sim, (uint64_t)c->nbookies), false,
		    sim_chance(c->sim, 500));
	}
	if (sim_chance(c->sim, c->meta_down ? 30 : 2))
		c->meta_down = !c->meta_down;
}

static bool
finished(const struct run *r)
{
	int i, t;

	for (i = 0; i < PUBLISHERS; i++)
		for (t = 0; t < TOPICS; t++)
			if (r->pubs[i].to[t].acked < MESSAGES)
				return (false);
	for (i = 0; i < TOPICS * SUBSCRIBERS; i++)
		if (r->subs[i].seen < PUBLISHERS * MESSAGES)
			return (false);
	return (true);
}

static void
act(struct run *r)
{
	int i;

	sim_cluster_advance(r->c, STEP);
	cluster_acts(r);
	hubs_act(r);
	for (i = 0; i < PUBLISHERS; i++)
		publisher_acts(r, i);
	for (i = 0; i < TOPICS * SUBSCRIBERS; i++)
		subscriber_acts(r, &r->subs[i]);
	for (i = 0; i < r->nhubs; i++)
		if (r->hubs[i].c != NULL)
			rig_check_rules(&r->hubs[i]);
}

static void
check_costs(struct run *r)
{
	uint64_t n = PUBLISHERS * TOPICS * MESSAGES;
	/* A takeover may leave an orphan, and these hubs do not search for them. */
	const struct run_costs limits = {.bytes =
					     run_bytes_for(n, n * r->size / 2),
	    .replaced = 2 * r->kills,
	    .ledgers = RUN_LEDGERS_MAX + r->takeovers,
	    .nodes = RUN_NODES_MAX};

	if (r->is_faultless) {
		run_check_cost(r->c, "hubs started", r->takeovers, 1);
		run_check_cost(r->c, "repeated deliveries", r->repeats, 0);
	}
	/* The cleanup deletes the evidence of replacements. */
	run_check_cost(r->c, "bookies replaced", run_measure(r->c).replaced,
	    limits.replaced);
	for (int i = 0; i < RUN_CLEANUP / (10 * BK_SECOND); i++) {
		act(r);
		sim_cluster_advance(r->c, 10 * BK_SECOND);
	}
	run_check(r->c, limits);
}

static bool
run_history(uint64_t seed, bool verbose)
{
	struct run *r = sim_checked(calloc(1, sizeof(*r)));
	bool good;
	int i;

	tap_case("acknowledged messages reach every subscriber in order (seed "
		 "%" PRIu64 ")",
	    seed);
	r->c = sim_cluster_new(seed, 4);
	r->c->verbose = verbose;
	r->c->registration_lag = 100 * BK_MS;
	if ((r->is_faultless = seed_is_faultless(seed)))
		alarms_begin();
	r->serving = -1;
	r->size = seed % 4 == 0 ? BIG : 100;
	for (i = 0; i < PUBLISHERS; i++)
		r->pubs[i].id = (uint64_t)i;
	for (i = 0; i < TOPICS * SUBSCRIBERS; i++) {
		r->subs[i].topic = i % TOPICS;
		r->subs[i].window = i < TOPICS ? 0 : 2 * WINDOW;
		r->subs[i].adapts = i >= 2 * TOPICS;
		(void)snprintf(r->subs[i].name, sizeof(r->subs[i].name), "s%d",
		    i);
	}
	for (i = 0; i < 4000 && r->c->fault[0] == '\0'; i++)
		act(r);
	r->calm = true;
	for (i = 0; i < 60 * BK_SECOND / STEP && r->c->fault[0] == '\0' &&
	     !finished(r);
	     i++)
		act(r);
	for (i = 0; i < TOPICS * SUBSCRIBERS; i++)
		r->repeats += r->subs[i].repeats;
	if (!finished(r))
		sim_fail(r->c,
		    "messages are missing a minute after the faults");
	if (r->c->fault[0] == '\0')
		check_costs(r);
	good = r->c->fault[0] == '\0';
	ok(good, "seed %" PRIu64 ": %u take-overs, %u repeats", seed,
	    r->takeovers, r->repeats);
	if (!good)
		printf("# %s\n", r->c->fault);
	for (i = 0; i < r->nhubs; i++)
		if (r->hubs[i].c != NULL)
			kill_hub(r, i);
	rig_finish(r->c);
	free(r);
	return (good);
}

int
main(int argc, char **argv)
{
	uint64_t seed;

	if (argc > 1) {
		(void)run_history(strtoull(argv[1], NULL, 10), argc > 2);
		return (tap_done());
	}
	for (seed = 1; seed <= HISTORIES / test_stride(); seed++)
		if (!run_history(seed, false))
			break;
	return (tap_done());
}
