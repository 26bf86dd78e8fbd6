/*
 * hub_mixed.c - mixes all features of a shard at random, and compares the shard with a
 * model after each step. "hub_mixed SEED" runs one history, and a further argument prints
 * its steps.
 *
 * Few names are in use, so subscriptions with different positions, limits and pauses share
 * topics, and deleted names and topic numbers soon return. Between the requests, the shard
 * frees space, moves, crashes and meets unreadable entries.
 *
 * The model is t/lib/fixtures/hub_model.h. Give each new feature of a shard a step in
 * t/lib/fixtures/hub_steps_*.h.
 */
#include "t/lib/fixtures/hub_steps_fault.h"
#include "t/lib/fixtures/hub_steps_operate.h"
#include "t/lib/fixtures/hub_steps_publish.h"
#include "t/lib/fixtures/hub_steps_subscribe.h"
#include "t/lib/stride.h"

#define HISTORIES 100
#define STEPS 300

int64_t
bk_uptime_ms(void)
{
	return (now() / BK_MS);
}

int64_t
bk_wall_ms(void)
{
	return (SIM_EPOCH_MS + bk_uptime_ms());
}

int64_t
bk_host_ms(void)
{
	return (bk_wall_ms());
}

static int64_t
store_ms(void *arg)
{
	(void)arg;
	return (bk_wall_ms());
}

#define STEP(function, weight) \
	{ \
#function, function, weight \
	}
static const struct step {
	const char *name;
	void (*run)(struct operands o);
	int weight;
} steps[] = {STEP(publish_some, 14), STEP(publish_resent, 4),
    STEP(publish_unique, 6), STEP(publish_delayed, 5), STEP(cancel_some, 2),
    STEP(attach, 12), STEP(detach, 4), STEP(set_limit, 5), STEP(remove_sub, 4),
    STEP(acknowledge, 24), STEP(read_back, 4), STEP(pause_one, 6),
    STEP(skip_job, 3), STEP(requeue, 2), STEP(set_policy, 4),
    STEP(remove_topic, 4), STEP(store_pattern, 3), STEP(remove_pattern, 3),
    STEP(pause_matching, 3), STEP(wait_long, 4), STEP(free_space, 4),
    STEP(take_snapshot, 5), STEP(restart, 6), STEP(damage_entry, 3),
    STEP(reopen, 6), STEP(publish_refusable, 6)};
#define KINDS ((int)(sizeof(steps) / sizeof(*steps)))

/* Each history omits some kinds of step, so that rare states can last. */
static const struct step *
draw_step(uint64_t omitted)
{
	for (;;) {
		int kind = draw(KINDS);

		if ((omitted & BIT(kind)) == 0 && draw(24) < steps[kind].weight)
			return (&steps[kind]);
	}
}

static bool
run_history(uint64_t seed, bool verbose)
{
	const struct step *step = steps;
	uint64_t omitted = 0;
	bool is_good;

	dice = sim_new(seed);
	cluster = sim_cluster_new(seed, 3);
	cluster->verbose = verbose;
	mem_store_clock(cluster->store, store_ms, NULL);
	model = (struct model){0};
	nhubs = 0;
	last_serial = 0;
	for (int n = draw(10); n > 0; n--)
		omitted |= BIT(draw(KINDS));
	expect(start_hub(), "the first hub cannot open the shard");
	for (int i = 0; i < STEPS && !has_failed(); i++) {
		const int topic = draw(TOPICS);
		const struct operands o =
		    operands_for(topic, draw(SUBSCRIBERS));

		pass_time(0);
		check_everything();
		if (has_failed())
			break;
		step = draw_step(omitted);
		sim_trace(cluster, "STEP %s: %s, %s, %s", step->name,
		    topic_names[topic], subscriber_names[o.subscriber],
		    globs[o.glob]);
		step->run(o);
		if (!has_failed())
			check_everything();
	}
	is_good = ok(!has_failed(), "seed %" PRIu64 ", after %s: %s", seed,
	    step->name, cluster->fault);
	kill_hub();
	rig_finish(cluster);
	cluster = NULL;
	sim_free(dice);
	return (is_good);
}

int
main(int argc, char **argv)
{
	tap_case("a shard matches its model while all features are mixed");
	if (argc > 1) {
		(void)run_history(strtoull(argv[1], NULL, 10), argc > 2);
		return (tap_done());
	}
	for (uint64_t seed = 1; seed <= HISTORIES / test_stride(); seed++)
		if (!run_history(seed, false))
			break;
	/* With these seeds, a topic is removed between two hubs. */
	(void)run_history(1916765200, false);
	(void)run_history(286989631, false);
	/* With these, a search by time and a delayed message meet an unreadable entry. */
	(void)run_history(169, false);
	(void)run_history(402, false);
	return (tap_done());
}
