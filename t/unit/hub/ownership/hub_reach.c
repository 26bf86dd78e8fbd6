/*
 * hub_reach.c - a hub's view of the bookies and of other hubs, under random
 * partitions, delays and pauses in simulated time.
 */
#include "hub-relay/ownership/bookie_probe.h"
#include "hub-relay/ownership/ping.h"
#include "t/lib/tap.h"
#include "t/sim/sim_cluster.h"

#define SEEDS 50
#define ROUNDS 20
#define BOOKIES 4
#define HUB_ID "0123456789abcdef"

static struct sim_cluster *cluster;
static struct sim_process *hub;
static struct bk_registry *registry;
static struct bookie_probe *probe;
static unsigned reached, overdue;

static void
on_reached(void *arg, unsigned outage)
{
	(void)arg;
	(void)outage;
	reached++;
}

static void
begin_probing(uint64_t seed, enum bk_node_kind kind)
{
	struct bk_event listed = {0};
	char path[BK_PATH_MAX + 1];

	cluster = sim_cluster_new(seed, BOOKIES);
	cluster->registration_lag = 86400 * BK_SECOND;
	hub = sim_process_new(cluster, 3);
	hub->client.ack_quorum = (int)sim_between(cluster->sim, 1, 3);
	for (int i = 0; i < BOOKIES; i++) {
		(void)snprintf(path, sizeof(path), "/ledgers/available/%s",
		    sim_bookie_id(cluster->bookies[i]));
		(void)bk_node_remove(hub->tree.meta, path, BK_ANY_VERSION);
		is_int(bk_node_create_path(hub->tree.meta, path,
			   bk_text_bytes(""), kind, NULL),
		    BK_OK, "a bookie is registered");
	}
	registry = sim_checked(
	    bk_registry_new(&hub->tree, bk_event_complete, NULL, &listed));
	is_int(bk_event_wait(hub->env, &listed, BK_FOREVER), BK_OK,
	    "the bookies are listed");
	probe = sim_checked(
	    bookie_probe_new(&hub->client, registry, on_reached, NULL));
	ok(!bookie_probe_has_quorum(probe), "a new hub assumes nothing");
	sim_cluster_advance(cluster, BK_SECOND);
}

static void
end_probing(void)
{
	bookie_probe_free(probe);
	bk_registry_free(registry);
	sim_cluster_free(cluster);
}

static void
tick_for(int seconds, enum write_activity writes)
{
	while (seconds-- > 0) {
		bookie_probe_tick(probe, writes);
		sim_cluster_advance(cluster, BK_SECOND);
	}
}

/* Make random bookies drop or refuse requests, and return how many still respond. */
static int
break_bookies(void)
{
	int working = 0;

	for (int i = 0; i < BOOKIES; i++)
		if (sim_chance(cluster->sim, 2))
			working++;
		else if (sim_chance(cluster->sim, 2))
			sim_env_cut(hub->env,
			    sim_bookie_id(cluster->bookies[i]), true);
		else
			sim_bookie_kill(cluster->bookies[i], false, false);
	return (working);
}

static void
heal_bookies(void)
{
	for (int i = 0; i < BOOKIES; i++) {
		sim_env_cut(hub->env, sim_bookie_id(cluster->bookies[i]),
		    false);
		if (!sim_bookie_running(cluster->bookies[i]))
			sim_bookie_start(cluster->bookies[i]);
	}
}

static void
check_partitions(uint64_t seed)
{
	begin_probing(seed, BK_NODE_EPHEMERAL);
	sim_net_conditions(cluster->net)->delay_max +=
	    sim_magnitude(cluster->sim, 1, BK_SECOND);
	for (int i = 0; i < ROUNDS; i++) {
		int working = break_bookies();
		bool can_write = working >= hub->client.ack_quorum;

		reached = 0;
		tick_for(7, WRITES_NONE);
		is_int(bookie_probe_has_quorum(probe), can_write,
		    "seed %d: the hub knows within 7 seconds", (int)seed);
		tick_for((int)sim_between(cluster->sim, 1, 40), WRITES_NONE);
		is_int(bookie_probe_has_any(probe), working > 0,
		    "the hub knows whether it may read");
		is_int(bookie_probe_outage(probe) == 0, can_write,
		    "only an outage is counted");
		heal_bookies();
		tick_for(15, WRITES_NONE);
		is_int(reached, !can_write,
		    "the end of an outage is reported once");
	}
	end_probing();
}

static size_t
count_probes(enum bk_node_kind kind, enum write_activity writes)
{
	size_t n;

	begin_probing(1, kind);
	n = sim_bookie_requests(cluster->bookies[0], BK_OP_FORCE);
	tick_for(60, writes);
	n = sim_bookie_requests(cluster->bookies[0], BK_OP_FORCE) - n;
	ok(bookie_probe_has_quorum(probe), "the hub has its quorum");
	end_probing();
	return (n);
}

static void
on_ping(void *arg)
{
	const struct ping *p = arg;

	overdue += p->state == PING_OVERDUE;
}

static void
begin_ping(uint64_t seed, struct ping *p, const struct bk_hub_info *info)
{
	cluster = sim_cluster_new(seed, 1);
	mem_put(cluster->store, "/ledgers-bk/region", "");
	hub = sim_process_new(cluster, 3);
	*p = (struct ping){.tree = &hub->tree,
	    .hub = info,
	    .changed = on_ping,
	    .arg = p};
	overdue = 0;
}

static void
check_running_hub(uint64_t seed)
{
	const struct bk_hub_info info = {.id = HUB_ID};
	struct ping_responder responder = {.id = HUB_ID};
	struct ping ping;

	begin_ping(seed, &ping, &info);
	cluster->meta_delay_min = cluster->meta_delay_max =
	    sim_magnitude(cluster->sim, BK_MS, BK_SECOND);
	responder.tree = &sim_process_new(cluster, 3)->tree;
	is_int(ping_responder_start(&responder), BK_OK, "the other hub starts");
	for (int i = 0; i < ROUNDS; i++) {
		bool accepts = sim_chance(cluster->sim, 2);

		if (sim_chance(cluster->sim, 2))
			ping_stop(&ping);
		ping_responder_set(&responder, accepts);
		ping_start(&ping);
		sim_cluster_advance(cluster,
		    sim_magnitude(cluster->sim, 1, BK_SECOND));
		if (sim_chance(cluster->sim, 2))
			sim_process_pause(hub, 3 * BK_SECOND, 0);
		sim_cluster_advance(cluster, 30 * BK_SECOND);
		if (sim_chance(cluster->sim, 4))
			mem_client_expire(responder.tree->meta);
		sim_cluster_advance(cluster, 30 * BK_SECOND);
		is_int(ping.state, accepts ? PING_ACCEPTS : PING_DECLINES,
		    "seed %d: the other hub's state is known", (int)seed);
	}
	is_int(overdue, 0, "seed %d: the other hub never seemed dead",
	    (int)seed);
	ping_stop(&ping);
	ping_responder_stop(&responder);
	sim_cluster_free(cluster);
}

static void
check_silent_hub(void)
{
	const char *path = "/ledgers-bk/ping-" HUB_ID;
	const struct bk_hub_info info = {.id = HUB_ID};
	struct ping ping;

	begin_ping(1, &ping, &info);
	cluster->meta_down = true;
	ping_start(&ping);
	sim_cluster_advance(cluster, 60 * BK_SECOND);
	is_int(ping.state, PING_WAITING,
	    "an outage of the store proves nothing");
	cluster->meta_down = false;
	sim_cluster_advance(cluster, BK_SECOND);
	is_int(ping.state, PING_OVERDUE, "the response is overdue in a second");
	is_int(bk_node_remove(hub->tree.meta, path, BK_ANY_VERSION), BK_OK,
	    "the hub responds late");
	sim_cluster_advance(cluster, BK_SECOND);
	is_int(ping.state, PING_ACCEPTS, "the late response counts");
	ping_stop(&ping);
	ping_start(&ping);
	sim_cluster_advance(cluster, BK_SECOND);
	ping_withdraw(&ping);
	is_int(bk_node_exists(hub->tree.meta, path, BK_NO_WATCH, NULL),
	    BK_ENONODE, "a withdrawn ping leaves no node");
	sim_cluster_free(cluster);
}

int
main(void)
{
	tap_case("an idle hub is cut off exactly while it lacks an ack quorum");
	for (uint64_t seed = 1; seed <= SEEDS; seed++)
		check_partitions(seed);
	tap_case("a hub that stores entries sends no probes");
	is_int(count_probes(BK_NODE_EPHEMERAL, WRITES_STORED), 0,
	    "no probe arrives");
	tap_case(
	    "a bookie that starts on demand is probed only while writes fail");
	is_int(count_probes(BK_NODE_PERSISTENT, WRITES_NONE), 0,
	    "the bookie can become idle");
	ok(count_probes(BK_NODE_PERSISTENT, WRITES_FAILING) > 0,
	    "failures cause probes");
	tap_case(
	    "a running hub responds to pings despite a slow store or sender");
	for (uint64_t seed = 1; seed <= SEEDS; seed++)
		check_running_hub(seed);
	tap_case("a silent hub misses its ping");
	check_silent_hub();
	return (tap_done());
}
