/* episodes.c - the course of a run, and what the hubs must achieve in each part of it. */
#include "t/sim/hubs/world.h"

#include <signal.h>

/* The time in which the hubs must adapt to a partition, or to the end of all faults. */
#define ADAPT (30 * BK_SECOND)
#define ORPHAN_SCAN (620 * BK_SECOND) /* See hub-relay/ownership/orphans.c. */
#define SETTLE (90 * BK_SECOND)

static bool
has_failed(const struct world *w)
{
	return (w->life->fault[0] != '\0');
}

static void
advance(struct world *w, int64_t ns)
{
	const bool never = false;

	if (has_failed(w))
		return;
	FOREACH(s, w->sites, w->nsites)
		FOREACH(p, s->life.programs, s->life.nprograms)
			program_supervise(p);
	(void)sim_run(w->sim, &never, sim_now(w->sim) + ns);
	FOREACH(s, w->sites, w->nsites) {
		costs_observe(s);
		FOREACH(h, s->hubs, s->nhubs)
			host_check_rules(h);
	}
	(void)messages_check_progress(w);
}

static struct site *
any_site(struct world *w)
{
	return (&w->sites[sim_between(w->sim, 0, w->nsites - 1)]);
}

static void
feed(struct world *w, int topic, int most)
{
	struct site *s = any_site(w);
	struct user *u =
	    &s->publishers[sim_between(w->sim, 0, s->npublishers - 1)];

	publisher_feed(u, topic, (int)sim_between(w->sim, 1, most));
}

/* Let time pass, with a message every two seconds on average. */
static void
pass(struct world *w, int64_t ns)
{
	while (ns > 0) {
		int64_t step = sim_between(w->sim, 1, 4 * BK_SECOND);

		feed(w, (int)sim_random(w->sim, TOPICS), 1);
		advance(w, MIN(step, ns));
		ns -= step;
	}
}

/* Let the next fault meet messages in transit. */
static void
burst(struct world *w)
{
	for (int t = 0; t < TOPICS; t++)
		if (sim_chance(w->sim, 500))
			feed(w, t, 3);
	advance(w, sim_magnitude(w->sim, BK_MS / 10, 20 * BK_MS));
}

/* Return whether the hubs other than `except` are ready. If `must` is set, also fail if not. */
static bool
are_ready(const struct world *w, const struct hub_host *except, bool must)
{
	FOREACH(s, w->sites, w->nsites)
		FOREACH(h, s->hubs, s->nhubs) {
			if (h == except || host_problem(h) == NULL)
				continue;
			if (must)
				life_fail(w->life,
				    "false alarm: %s is not ready: %s",
				    h->machine.name, host_problem(h));
			return (false);
		}
	return (true);
}

/* Wait until every hub is ready and every message is complete. */
static void
settle(struct world *w)
{
	int64_t deadline = sim_now(w->sim) + SETTLE;

	do
		advance(w, BK_SECOND);
	while (!has_failed(w) &&
	    (!are_ready(w, NULL, sim_now(w->sim) > deadline) ||
		!messages_check_progress(w)));
	life_trace(w->life, "the hubs have settled");
}

static void
recover(struct world *w)
{
	faults_heal(w);
	w->serves_from = sim_now(w->sim) + ADAPT;
	advance(w, BK_SECOND);
	FOREACH(s, w->sites, w->nsites) {
		FOREACH(h, s->hubs, s->nhubs)
			if (host_is_drained(h))
				host_signal(h, SIGUSR2);
		for (int t = 0; t < TOPICS; t++)
			publisher_feed(s->publishers, t, 1);
	}
	settle(w);
	costs_check_moves(w, HUBS, "during the recovery");
}

static void
storm(struct world *w)
{
	int steps = (int)sim_magnitude(w->sim, 2, 14);

	life_trace(w->life, "EPISODE: a storm of %d faults", steps);
	w->serves_from = BK_FOREVER;
	for (int i = 0; i < steps; i++) {
		burst(w);
		faults_disturb(w);
		pass(w,
		    sim_magnitude(w->sim, 10 * BK_MS,
			sim_chance(w->sim, 200) ? 80 * BK_SECOND :
						  20 * BK_SECOND));
	}
	costs_check_moves(w, 1 + 2 * steps, "during a storm");
}

/* Clients must be able to reach each hub that has a session, so only a hub without
 * the store is also cut off from them. */
static void
isolate_hub(struct world *w, struct site *s)
{
	static const unsigned cuts[] = {FROM_BOOKIES, FROM_BOOKIES, FROM_HUBS,
	    FROM_HUBS, FROM_BOOKIES | FROM_HUBS, FROM_STORE, FROM_STORE};
	struct hub_host *h = &s->hubs[sim_between(w->sim, 0, s->nhubs - 1)];
	unsigned from = cuts[sim_random(w->sim, sizeof(cuts) / sizeof(*cuts))];
	int spared = sim_chance(w->sim, 500) ?
	    0 :
	    (int)sim_between(w->sim, 1, s->life.nbookies - 1);

	if (from == FROM_STORE)
		from |= (unsigned)sim_between(w->sim, 0, 2 * FROM_REMOTE - 1);
	life_trace(w->life, "EPISODE: %s is cut off", h->machine.name);
	burst(w);
	faults_partition(h, from, spared);
	w->serves_from = sim_now(w->sim) + ADAPT;
	pass(w, ADAPT + 10 * BK_SECOND);
	/* Each of the two batches of a rebalancing may offer the shard to that hub, and so
	 * may a third hub that receives it in between. */
	costs_check_moves(w, s->nhubs > 2 ? 6 : 4,
	    "at the start of a partition");
	for (int64_t n = sim_magnitude(w->sim, 1, 10); n > 0; n--) {
		if ((from & FROM_BOOKIES) != 0 && spared < 2 &&
		    host_shards(h) > 0)
			life_fail(w->life,
			    "progress: %s owns shards without bookies",
			    h->machine.name);
		(void)are_ready(w, h, true);
		pass(w, 10 * BK_SECOND);
	}
	/* One rebalancing may still have been due. */
	costs_check_moves(w, 1, "during a lasting partition");
}

static void
isolate_bookies(struct world *w, struct site *s)
{
	life_trace(w->life, "EPISODE: no hub of %s reaches the bookies",
	    s->name);
	burst(w);
	w->serves_from = BK_FOREVER;
	FOREACH(h, s->hubs, s->nhubs)
		faults_partition(h, FROM_BOOKIES, 0);
	pass(w, sim_between(w->sim, 5 * BK_SECOND, 100 * BK_SECOND));
	/* Each hub may try a shard that was moving, before it notices the outage. */
	costs_check_moves(w, HUBS, "during an outage of the bookies");
}

static void
run_episode(struct world *w)
{
	struct site *s = any_site(w);
	int64_t began = sim_now(w->sim);

	if (s->nhubs > 1 && sim_chance(w->sim, 400))
		isolate_hub(w, s);
	else if (sim_chance(w->sim, 120))
		isolate_bookies(w, s);
	else
		storm(w);
	w->faulty_time += sim_now(w->sim) - began;
	recover(w);
}

static bool
are_users_ready(const struct site *s)
{
	FOREACH(u, s->subscribers, s->nsubscribers)
		FOREACH(r, u->readings, TOPICS)
			if (!r->exists)
				return (false);
	return (s->nrules == RETAINED);
}

/* Start the bookies, then the hubs, and then the users. */
static void
start(struct world *w)
{
	advance(w, 10 * BK_SECOND);
	FOREACH(s, w->sites, w->nsites)
		FOREACH(h, s->hubs, s->nhubs)
			h->program->is_wanted = true;
	settle(w);
	w->has_started = true;
	faults_heal(w);
	advance(w, 3 * BK_SECOND);
	FOREACH(s, w->sites, w->nsites)
		while (!has_failed(w) && !are_users_ready(s)) {
			if (sim_now(w->sim) > w->began + ADAPT)
				life_fail(w->life,
				    "progress: the users of %s cannot start",
				    s->name);
			advance(w, BK_SECOND);
		}
	costs_check_moves(w, 1, "at the start");
}

/* Kill a hub that has yet to store the latest outcomes. Then replace the consumers,
 * whose successors check that the unfinished jobs still exist. */
static void
crash_queues(struct world *w, struct site *s)
{
	life_trace(w->life, "EPISODE: a busy hub of %s crashes", s->name);
	for (int t = 0; t < TOPICS; t++)
		publisher_feed(s->publishers, t, 8);
	advance(w, sim_between(w->sim, 1, BK_SECOND));
	w->nfaults += 1 + s->nsubscribers;
	program_kill(s->hubs[sim_between(w->sim, 0, s->nhubs - 1)].program);
	recover(w);
	FOREACH(u, s->subscribers, s->nsubscribers)
		program_kill(u->program);
	recover(w);
}

/* Publish so often that several entries are in transit during each sync. */
static void
stream(struct site *s, int topic, int64_t sync_time)
{
	struct world *w = s->world;

	for (int64_t n = sim_between(w->sim, 4, 12); n > 0; n--) {
		publisher_feed(s->publishers, topic, 1);
		advance(w, sim_between(w->sim, 1, sync_time / 2));
	}
}

static struct hub_host *
any_owner(struct site *s)
{
	int first = (int)sim_between(s->life.sim, 0, s->nhubs - 1);

	for (int i = 0; i < s->nhubs; i++)
		if (host_shards(&s->hubs[(first + i) % s->nhubs]) > 0)
			return (&s->hubs[(first + i) % s->nhubs]);
	return (s->hubs);
}

/* A hub that merely dies loses little, because the bookies still receive and sync what
 * it has sent. So its last entries are dropped, or the bookies lose power with it. */
void
episodes_crash_before_sync(struct world *w)
{
	struct site *s = any_site(w);
	struct hub_host *h = any_owner(s);
	int topic = (int)sim_random(w->sim, TOPICS);
	int64_t sync_time = sim_between(w->sim, 20 * BK_MS, 200 * BK_MS);

	life_trace(w->life, "EPISODE: %s crashes before a sync",
	    h->machine.name);
	w->serves_from = BK_FOREVER;
	faults_delay_syncs(s, sync_time);
	stream(s, topic, sync_time);
	if (sim_chance(w->sim, 300)) {
		faults_cut_power(h);
	} else {
		faults_drop_writes(h);
		stream(s, topic, sync_time);
		program_kill(h->program);
		pass(w, sim_magnitude(w->sim, BK_MS, 20 * BK_SECOND));
	}
	faults_delay_syncs(s, 0);
	recover(w);
}

/* One crash can interrupt the deletion of many ledgers. They stay until the next scan. */
static void
await_orphan_scan(struct world *w, const struct site *s)
{
	int64_t deadline = sim_now(w->sim) + ORPHAN_SCAN;

	while (costs_has_many_orphans(s) && sim_now(w->sim) < deadline &&
	    !has_failed(w))
		advance(w, BK_SECOND);
}

/* Without faults, the operator completes its current round or the next one. */
static void
await_deletion(struct world *w)
{
	const int deletions = w->ndeletions, rounds = w->nrounds;
	const int64_t deadline = sim_now(w->sim) + 10 * MINUTE;

	while (w->ndeletions == deletions && !has_failed(w)) {
		if (w->nrounds > rounds + 2 || sim_now(w->sim) > deadline)
			life_fail(w->life,
			    "progress: the operator deletes no topic");
		advance(w, BK_SECOND);
	}
}

void
episodes_run(struct world *w)
{
	int episodes = sim_chance(w->sim, 100) ? 0 :
	    sim_chance(w->sim, 400)            ? EPISODES :
						 1;

	start(w);
	for (int i = 0; i < episodes && !has_failed(w); i++)
		run_episode(w);
	if ((w->has_queues || w->has_order) && episodes > 0)
		crash_queues(w, any_site(w));
	if (episodes == 0 || sim_chance(w->sim, 150))
		pass(w, sim_between(w->sim, 0, 2 * MINUTE));
	if (w->has_turnover)
		await_deletion(w);
	/* The delayed messages must no longer change while they are listed. */
	w->has_delays = false;
	settle(w);
	FOREACH(s, w->sites, w->nsites)
		s->historian.program->is_wanted = true;
	w->serves_from = MAX(w->serves_from, sim_now(w->sim));
	w->ncomplete = 0;
	settle(w);
	FOREACH(s, w->sites, w->nsites)
		while (!s->has_listed && !has_failed(w))
			advance(w, BK_SECOND);
	FOREACH(s, w->sites, w->nsites)
		await_orphan_scan(w, s);
	costs_check_moves(w, episodes == 0 ? 1 : 2, "without a fault");
}
