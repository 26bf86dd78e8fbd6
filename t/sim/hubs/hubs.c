/* hubs.c - draws the regions from a seed, runs them and frees them. */
#include "t/sim/hubs/hubs.h"

#include "base/log/log.h"
#include "config/opt/common.h"
#include "t/sim/hubs/world.h"
#include "t/sim/image.h"

#include <stdio.h>
#include <stdlib.h>

/* No fault destroys data, so a report of a loss is always false. The region that starts
 * first rightly reports that the other one is not running. */
static bool
is_false_alarm(const struct world *w, const char *warning)
{
	static const char *const losses[] = {"may be missing",
	    "lost ledger entries", "lost or discarded", "will not be sent",
	    "--restored", "--lose-entries"};

	FOREACH(text, losses, sizeof(losses) / sizeof(*losses))
		if (strstr(warning, *text) != NULL)
			return (true);
	return (w->nfaults == 0 &&
	    (w->has_started || strstr(warning, "Connection refused") == NULL));
}

static void
on_log(void *arg, enum bk_severity severity, const char *line)
{
	const struct program *p = program_current();
	const struct world *w = arg;

	if (p == NULL || p->node->dead)
		return;
	if (w->life->verbose)
		printf("# %12.3f   %s: %s\n", (double)sim_now(w->sim) / 1e9,
		    p->machine->name, line);
	if (severity <= BK_LOG_WARNING && is_false_alarm(w, line))
		life_fail(w->life, "false alarm: %s: %s", p->machine->name,
		    line);
}

static void
add_machine(struct site *s, struct machine *m, const char *role, int i)
{
	(void)snprintf(m->name, sizeof(m->name), "%.4s-%.9s%c", s->name, role,
	    '0' + i);
	life_add_machine(&s->life, m, false);
	m->port.host->has_socket_options = true;
	m->port.host->latency =
	    sim_magnitude(s->life.sim, BK_MS / 50, s->life.store_delay);
}

/* The program does not start until it is wanted. */
static struct program *
add_program(struct machine *m, const char *name, void (*run)(struct program *),
    void *arg)
{
	struct program *p = life_add_program(m, name, run, NULL);

	p->arg = arg;
	p->is_wanted = false;
	return (p);
}

static void
add_hub(struct site *s)
{
	struct hub_host *h = &s->hubs[s->nhubs];

	h->site = s;
	add_machine(s, &h->machine, "hub", s->nhubs++);
	(void)snprintf(h->address, sizeof(h->address), "tcp://%.16s:4080",
	    h->machine.port.host->name);
	h->program = add_program(&h->machine, "hub", host_main, h);
}

static void
add_user(struct site *s, struct user *u, const char *role, int i,
    void (*run)(struct program *))
{
	u->site = s;
	add_machine(s, &u->machine, role, i);
	u->program = add_program(&u->machine, "client", run, u);
	for (int t = 0; t < TOPICS; t++)
		u->readings[t] = (struct reading){.user = u, .topic = t};
}

/* To save time, the second site is smaller. */
static void
set_up(struct site *s)
{
	struct life *l = &s->life;
	bool is_first = s->number == 0;

	(void)snprintf(s->name, sizeof(s->name), is_first ? "east" : "west");
	life_init_store(l);
	l->store_delay = sim_magnitude(l->sim, BK_MS / 8,
	    sim_chance(l->sim, 150) ? 30 * BK_MS : 2 * BK_MS);
	l->nbookies = 3 + (is_first && sim_chance(l->sim, 400));
	for (int i = 0; i < l->nbookies; i++) {
		add_machine(s, &l->machines[i], "bookie", i);
		life_add_bookie(&l->machines[i]);
	}
	l->store_machine = &l->machines[l->nbookies];
	add_machine(s, l->store_machine, "store", 0);
	mem_store_clock(l->store, machine_wall_ms, l->store_machine);
	for (int n = 1 + is_first + sim_chance(l->sim, 500); n > 0; n--)
		add_hub(s);
	s->npublishers = 1 + (is_first && sim_chance(l->sim, 500));
	s->nsubscribers = 1 + (is_first && sim_chance(l->sim, 500));
	s->has_workers = (s->nsubscribers > 1 || s->world->has_queues) &&
	    sim_chance(l->sim, 500);
	s->has_workers |= s->world->has_order;
	for (int i = 0; i < s->npublishers; i++)
		add_user(s, &s->publishers[i], "pub", i, publisher_main);
	for (int i = 0; i < s->nsubscribers; i++)
		add_user(s, &s->subscribers[i], "sub", i, subscriber_main);
	add_user(s, &s->historian, "historian", 0, subscriber_main);
	if (s->world->has_turnover && is_first)
		add_user(s, &s->operator, "operator", 0, operator_main);
	if (sim_chance(l->sim, 200)) {
		add_machine(s, &l->machines[l->nbookies + 1], "repair", 0);
		(void)add_program(&l->machines[l->nbookies + 1],
		    "repair service", life_repairer, NULL);
	}
}

static void
tear_down(struct life *l)
{
	for (int i = l->nprograms; i-- > 0;)
		program_kill(&l->programs[i]);
	FOREACH(m, l->machines, l->nbookies)
		image_free(m->disk);
	mem_store_free(l->store);
}

enum {
	WITH_DELAYS = 1,
	WITH_QUEUES = 2,
	WITH_UNIQUE = 4,
	WITH_ORDER = 8,
	WITH_TURNOVER = 16
};

static uint64_t
run_world(uint64_t seed, unsigned features, bool verbose, char fault[200])
{
	struct world *w = sim_checked(calloc(1, sizeof(*w)));
	struct bk_env *env;
	uint64_t history;

	fault[0] = '\0';
	w->sim = sim_new(seed);
	w->net = sim_net_new(w->sim);
	env = sim_env_new(w->net, 3);
	w->life = &w->sites[0].life;
	w->began = sim_now(w->sim);
	w->nsites = 1 + sim_chance(w->sim, 300);
	w->nshards = (int)sim_between(w->sim, 1, SHARDS);
	w->ledger_size = sim_magnitude(w->sim, 2 << 10, 1 << 20);
	w->has_delays = features & WITH_DELAYS;
	w->has_queues = features & WITH_QUEUES;
	w->has_unique = features & WITH_UNIQUE;
	w->has_order = features & WITH_ORDER;
	w->has_turnover = features & WITH_TURNOVER;
	bk_common.cluster = LIFE_CLUSTER;
	bk_log_to(on_log, w);
	bk_log_level(verbose ? BK_LOG_DEBUG : BK_LOG_WARNING);
	FOREACH(s, w->sites, w->nsites) {
		s->world = w;
		s->number = (int)(s - w->sites);
		s->life = (struct life){.sim = w->sim,
		    .net = w->net,
		    .store = mem_store_new(env),
		    .verbose = verbose,
		    .fault = fault};
		set_up(s);
	}
	faults_choose(w);
	episodes_run(w);
	FOREACH(s, w->sites, w->nsites) {
		messages_check_order(s);
		delays_check_end(s);
		costs_check(s);
	}
	/* This comes last, so that its faults do not widen the bounds of the costs. */
	if (w->nfaults > 0 && fault[0] == '\0') {
		episodes_crash_before_sync(w);
		FOREACH(s, w->sites, w->nsites)
			messages_check_order(s);
	}
	history = sim_history(w->sim);
	FOREACH(s, w->sites, w->nsites)
		tear_down(&s->life);
	bk_log_to(NULL, NULL);
	bk_log_level(BK_LOG_WARNING);
	bk_common.cluster = NULL;
	sim_env_free(env);
	sim_net_free(w->net);
	sim_free(w->sim);
	free(w);
	return (history);
}

uint64_t
hubs_run(uint64_t seed, bool verbose, char fault[200])
{
	return (
	    run_world(seed, seed % 4 != 0 ? WITH_DELAYS : 0, verbose, fault));
}

uint64_t
hubs_run_undelayed(uint64_t seed, bool verbose, char fault[200])
{
	return (run_world(seed, 0, verbose, fault));
}

uint64_t
hubs_run_queues(uint64_t seed, bool verbose, char fault[200])
{
	return (run_world(seed, WITH_QUEUES, verbose, fault));
}

uint64_t
hubs_run_unique(uint64_t seed, bool verbose, char fault[200])
{
	return (run_world(seed, WITH_UNIQUE | WITH_DELAYS, verbose, fault));
}

uint64_t
hubs_run_order(uint64_t seed, bool verbose, char fault[200])
{
	return (run_world(seed, WITH_ORDER, verbose, fault));
}

uint64_t
hubs_run_mixed(uint64_t seed, bool verbose, char fault[200])
{
	return (run_world(seed,
	    WITH_DELAYS | WITH_QUEUES | WITH_UNIQUE | WITH_ORDER |
		WITH_TURNOVER,
	    verbose, fault));
}
