/* machine.c - the clocks, identity and power state of a simulated machine. */
#include "t/sim/life/life.h"

#include "base/os/clock.h"
#include "base/os/proc.h"
#include "t/sim/image.h"
#include "t/sim/sim_env.h"

#include <stdio.h>

int64_t __real_bk_wall_ms(void);
int64_t __wrap_bk_wall_ms(void);
int64_t __wrap_bk_host_ms(void);
int64_t __wrap_bk_uptime_ms(void);
bool __wrap_bk_boot_id(char id[BK_BOOT_ID_LEN + 1]);
int __wrap_gethostname(char *name, size_t size);
pid_t __wrap_getpid(void);

int64_t
life_true_time(const struct life *l)
{
	return (sim_now(l->sim) + l->slept);
}

int64_t
machine_wall_ms(void *machine)
{
	const struct machine *m = machine;

	return (
	    SIM_EPOCH_MS + (life_true_time(m->life) + m->clock_error) / BK_MS);
}

int64_t
__wrap_bk_wall_ms(void)
{
	const struct program *p = program_current();

	return (p != NULL ? machine_wall_ms(p->machine) : __real_bk_wall_ms());
}

int64_t
__wrap_bk_host_ms(void)
{
	return (__wrap_bk_wall_ms());
}

int64_t
__wrap_bk_uptime_ms(void)
{
	const struct program *p = program_current();

	return (
	    (bk_clock_now() - (p != NULL ? p->machine->booted : 0)) / BK_MS);
}

bool
__wrap_bk_boot_id(char id[BK_BOOT_ID_LEN + 1])
{
	const struct program *p = program_current();

	(void)snprintf(id, BK_BOOT_ID_LEN + 1, "%0*u", BK_BOOT_ID_LEN,
	    p != NULL ? p->machine->boot_id : 0);
	return (true);
}

int
__wrap_gethostname(char *name, size_t size)
{
	const struct program *p = program_current();

	(void)snprintf(name, size, "%s", p != NULL ? p->machine->name : "sim");
	return (0);
}

/* The length of a real process id would change the course of a seed. */
pid_t
__wrap_getpid(void)
{
	const struct program *p = program_current();

	return (INT32_MAX -
	    (p != NULL ? (pid_t)(p - p->machine->life->programs) : 0));
}

void
machine_boot(struct machine *m)
{
	m->boot_id = ++m->life->boots;
	m->booted = sim_now(m->life->sim) - 10 * BK_SECOND;
}

static bool
has_running_bookie(const struct life *l)
{
	for (int i = 0; i < l->nbookies; i++)
		if (l->machines[i].state == RUNNING &&
		    l->machines[i].store != NULL)
			return (true);
	return (false);
}

static void
resume(struct machine *m)
{
	struct life *l = m->life;
	int64_t now = sim_now(l->sim);

	if (m->state == OFF)
		machine_boot(m);
	/* Unlike a suspended machine, a paused one does not count the time. */
	if (m->state == PAUSED && sim_chance(l->sim, 500))
		m->booted += now - m->since;
	if (m->state == PAUSED || !has_running_bookie(l))
		l->ages_from = MAX(l->ages_from, now);
}

void
machine_set(struct machine *m, enum machine_state state)
{
	static const char *const names[] = {"runs again", "loses power",
	    "is paused", "is unplugged", "is destroyed"};
	struct life *l = m->life;

	life_trace(l, "%s %s", m->name, names[state]);
	if (state == RUNNING)
		resume(m);
	m->state = state;
	m->since = sim_now(l->sim);
	tcp_unplug(m->port.host, state != RUNNING);
	for (struct program *p = l->programs; p < l->programs + l->nprograms;
	     p++) {
		if (p->machine != m || p->node == NULL)
			continue;
		if (state == OFF || state == DESTROYED)
			program_kill(p);
		else
			node_pause(p->node, state == PAUSED ? INT64_MAX : 0);
		program_update_session(p);
	}
	if (state == OFF && m->disk != NULL)
		image_cut(m->disk, IMAGE_LOSE_SOME);
}
