/* growth.c - draws the history of a growing cluster from a seed, and runs it. */
#include "t/sim/life/growth.h"

#include "base/log/log.h"

#include <stdio.h>
#include <stdlib.h>

#define LOGS 2
#define BURST_MAX 24
/* Two passes of garbage collection, which free a copy that no lock protects. */
#define COLLECTION_TIME (11 * MINUTE)

static void
run_shell(struct program *p)
{
	struct growth_shell *sh = p->arg;
	struct bk_runtime *r = program_connect(p);
	int code = r != NULL ? sh->command->run(sh->growth, r) : 1;

	bk_runtime_close(r);
	bk_log(BK_LOG_INFO, "exits %d", code);
	if (!p->node->dead)
		sh->exit_status = code;
	p->is_wanted = false;
}

static void
add_log(struct growth *g, struct machine *m, int copies)
{
	struct life *l = g->life;
	struct log *log = &l->logs[l->nlogs];

	(void)snprintf(log->name, sizeof(log->name), "log%d", l->nlogs++);
	log->copies = copies;
	if (sim_chance(l->sim, 250))
		log->keep_bytes = sim_magnitude(l->sim, 1000, 20000);
	log->writer = life_add_program(m, "writer", life_writer, log);
	log->setter = life_add_program(m, "setter", life_setter, log);
	log->reader = life_add_program(m, "reader", life_reader, log);
}

static void
add_programs(struct growth *g)
{
	struct life *l = g->life;
	struct machine *client = &l->machines[l->nbookies];

	(void)life_add_program(&l->machines[1], "repair service", life_repairer,
	    NULL);
	for (int n = (int)sim_between(l->sim, 1, LOGS); n > 0; n--)
		add_log(g, sim_chance(l->sim, 500) ? client : l->store_machine,
		    (int)sim_between(l->sim, 1, MIN(g->nold, g->copies - 1)));
	g->reader = life_add_program(l->store_machine, "lasting reader",
	    growth_reader, NULL);
	g->reader->arg = g;
	for (int i = 0; i < GROWTH_SHELLS; i++) {
		struct growth_shell *sh = &g->shells[i];

		sh->growth = g;
		sh->program =
		    life_add_program(i < 2 ? client : l->store_machine, "shell",
			run_shell, NULL);
		sh->program->arg = sh;
		sh->program->is_wanted = false;
	}
}

static void
set_up(struct growth *g, bool starts_on_one_kernel)
{
	struct life *l = g->life;
	bool is_slow = sim_chance(l->sim, 150);

	life_init_store(l);
	growth_watch(g);
	l->has_admin_commands = true;
	/* The commands rightly report what they cannot do yet. */
	l->nfaults = 1;
	l->nbookies = (int)sim_between(l->sim, 4, LIFE_BOOKIES);
	g->nold = (int)sim_between(l->sim, 1, 3);
	g->copies = sim_chance(l->sim, 750) ? 3 : 2;
	for (int i = 0; i < l->nbookies + 2; i++) {
		struct machine *m = &l->machines[i];

		(void)snprintf(m->name, sizeof(m->name), "m%d", i);
		life_add_machine(l, m, is_slow);
		m->shares_kernel = starts_on_one_kernel && i < g->nold;
		if (i < l->nbookies)
			life_add_bookie(m);
		if (i >= g->nold && i < l->nbookies)
			machine_set(m, OFF);
	}
	l->store_machine = &l->machines[l->nbookies + 1];
	l->store_delay =
	    sim_magnitude(l->sim, BK_MS / 8, is_slow ? 40 * BK_MS : 2 * BK_MS);
	mem_store_clock(l->store, machine_wall_ms, l->store_machine);
	life_settle(l);
	add_programs(g);
}

static void
write_some(struct growth *g)
{
	struct life *l = g->life;
	struct log *log = &l->logs[sim_between(l->sim, 0, l->nlogs - 1)];

	life_feed(log, (int)sim_magnitude(l->sim, 1, BURST_MAX),
	    sim_chance(l->sim, 400));
	if (log->exists && log->keep_bytes > 0 && !log->has_limits)
		log->setter->is_wanted = true;
}

static void
wake_reader(struct growth *g)
{
	bk_event_signal(&g->reader_wake);
	if (g->reader->node != NULL)
		node_loop_wake(g->reader->loop);
}

/* A bookie that crashes under a writer gives the ledger another fragment. */
static void
write_early_data(struct growth *g)
{
	struct life *l = g->life;

	for (int64_t n = sim_between(l->sim, 2, 8); n > 0; n--) {
		struct program *bookie =
		    &l->programs[sim_between(l->sim, 0, g->nold - 1)];
		bool crashes =
		    sim_chance(l->sim, 300) && !bookie->is_connecting;

		if (crashes) {
			life_trace(l, "the bookie on %s is killed",
			    bookie->machine->name);
			program_kill(bookie);
			bookie->is_wanted = false;
		}
		write_some(g);
		growth_pass(g,
		    sim_magnitude(l->sim, 100 * BK_MS, 3 * BK_SECOND));
		bookie->is_wanted = true;
	}
	growth_pass(g, 5 * BK_SECOND);
	wake_reader(g);
	growth_pass(g, BK_SECOND);
}

static void
start_command(struct growth_shell *sh, const struct growth_command *command)
{
	sh->command = command;
	sh->exit_status = -1;
	sh->program->name = command->name;
	sh->program->is_wanted = true;
}

static const struct growth_command *
draw_command(struct sim *s)
{
	int64_t n = 0;

	while (growth_commands[n].name != NULL)
		n++;
	return (&growth_commands[sim_between(s, 0, n - 1)]);
}

/* The command loses its locks, and wakes up after the bookies have collected garbage. */
static void
suspend(struct growth *g, struct machine *m)
{
	machine_set(m, PAUSED);
	for (int i = 0; i < 3; i++)
		life_pass(g->life, COLLECTION_TIME);
	machine_set(m, RUNNING);
	growth_pass(g, 3 * BK_SECOND);
}

static void
interrupt(struct growth *g, struct program *p)
{
	struct life *l = g->life;

	if (p->node == NULL || p->has_exited)
		return;
	if (sim_chance(l->sim, 400)) {
		life_trace(l, "%s on %s is killed", p->name, p->machine->name);
		program_kill(p);
	} else if (sim_chance(l->sim, 300) && p->machine->state == RUNNING &&
	    p->machine != l->store_machine) {
		suspend(g, p->machine);
	}
}

static void
take_step(struct growth *g)
{
	struct life *l = g->life;
	struct sim *s = l->sim;
	struct growth_shell *sh =
	    &g->shells[sim_between(s, 0, GROWTH_SHELLS - 1)];

	if (sim_chance(s, 400))
		write_some(g);
	if (sim_chance(s, 300))
		wake_reader(g);
	growth_stir_disks(g);
	if (!sh->program->is_wanted)
		start_command(sh, draw_command(s));
	growth_pass(g, sim_magnitude(s, 5 * BK_MS, 3 * BK_SECOND));
	interrupt(g, sh->program);
	l->has_lost_disk = true; /* This rules out the loss of a disk. */
	life_disturb(l);
	if (sim_chance(s, 100))
		life_pass(l, COLLECTION_TIME);
	growth_doubt_copies(g);
	growth_pass(g, sim_magnitude(s, BK_MS, 12 * BK_SECOND));
}

static void
grow(struct growth *g)
{
	struct life *l = g->life;

	for (int i = g->nold; i < l->nbookies; i++)
		machine_set(&l->machines[i], RUNNING);
	/* The other writers keep making ledgers that need to be raised. */
	for (int i = 0; i < l->nlogs; i++)
		if (sim_chance(l->sim, 400))
			l->logs[i].copies = 0;
	if (sim_chance(l->sim, 750))
		life_choose_faults(l);
	growth_pass(g, sim_magnitude(l->sim, 50 * BK_MS, 2 * BK_SECOND));
	for (int64_t n = sim_between(l->sim, 4, 16);
	     n > 0 && l->fault[0] == '\0'; n--)
		take_step(g);
}

static void
await_command(struct growth *g, const struct growth_shell *sh)
{
	struct life *l = g->life;
	int64_t end = sim_now(l->sim) + LIFE_BOUND;

	while (sh->program->is_wanted && l->fault[0] == '\0') {
		if (sim_now(l->sim) > end)
			life_fail(l, "progress: %s does not end",
			    sh->command->name);
		growth_pass(g, BK_SECOND);
	}
}

static void
complete(struct growth *g, const struct growth_command *command)
{
	struct growth_shell *sh = &g->shells[0];
	struct life *l = g->life;
	int changes;

	start_command(sh, command);
	await_command(g, sh);
	growth_doubt_copies(g);
	growth_pass(g, 0);
	if (sh->exit_status == 0 && command->verify != NULL)
		command->verify(g);
	changes = g->changes;
	if (sh->exit_status == 0) {
		start_command(sh, command);
		await_command(g, sh);
	}
	if (sh->exit_status != 0)
		life_fail(l, "progress: %s exits %d", command->name,
		    sh->exit_status);
	if (g->changes != changes)
		life_fail(l, "cost: a second %s changes ledgers",
		    command->name);
}

static void
calm_down(struct growth *g)
{
	struct life *l = g->life;

	life_heal(l);
	for (int i = 0; i < l->nlogs; i++)
		life_feed(&l->logs[i], 0, true);
	growth_pass(g, 3 * BK_SECOND);
	for (int i = 0; i < GROWTH_SHELLS; i++)
		await_command(g, &g->shells[i]);
	life_settle(l);
	/* The sessions of killed writers must end too. */
	growth_pass(g, 11 * BK_SECOND);
}

static void
lose_first_machine(struct growth *g)
{
	struct life *l = g->life;

	machine_set(&l->machines[0], DESTROYED);
	g->must_read = true;
	wake_reader(g);
	for (int i = 0; i < 120 && g->must_read; i++)
		growth_pass(g, BK_SECOND);
	if (g->must_read)
		life_fail(l, "progress: the lasting reader needs m0");
	for (struct log *log = l->logs; log < l->logs + l->nlogs; log++)
		log->reader->is_wanted = log->exists;
	life_settle(l);
	growth_pass(g, 0);
}

uint64_t
growth_run(uint64_t seed, bool verbose, char fault[200])
{
	struct growth *g = sim_checked(calloc(1, sizeof(*g)));
	struct life *l = g->life = life_new(seed, verbose, fault);

	/* A progress line would make the run depend on the terminal. */
	(void)unsetenv("TERM");
	set_up(g, seed % 4 == 1 || seed % 4 == 2);
	write_early_data(g);
	grow(g);
	calm_down(g);
	for (const struct growth_command *c = growth_commands;
	     c->name != NULL && fault[0] == '\0'; c++)
		complete(g, c);
	if (fault[0] == '\0')
		lose_first_machine(g);
	life_stop(l);
	growth_unwatch(g);
	free(g);
	return (life_free(l));
}
