/* disks.c - the course and the checks of the runs that disks.h describes. */
#include "t/sim/life/disks.h"

#include "bk-bookied/store/store.h"
#include "meta/ledger/ledger_tree.h"
#include "t/sim/image.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* More ledgers than a bookie examines before it serves. */
#define FOREIGN_LEDGERS 600
#define FIRST_FOREIGN_ID 5000
/* The time after which the metadata store has recorded the acknowledged entries. */
#define RECORD_TIME (3 * BK_SECOND)

/* The checks. */

/* A closed ledger needs an entry only on the bookies of the entry's fragment. */
static bool
lists_victim(const struct disks *d, const struct entry *e)
{
	const struct bk_fragment *f;
	struct bk_ledger_meta m;
	bool is_listed;

	if (!life_metadata(d->life, e->ledger_id, &m))
		return (false);
	f = &m.fragments[bk_ledger_meta_find_fragment(&m, e->entry_id)];
	if (m.state == BK_LEDGER_CLOSED)
		is_listed = bk_fragment_has_bookie(&m, f, d->victim->name) ||
		    bk_fragment_has_bookie(&m, f, d->old_id);
	else
		is_listed = bk_ledger_meta_needs_bookie(&m, d->victim->name) ||
		    bk_ledger_meta_needs_bookie(&m, d->old_id);
	bk_ledger_meta_fini(&m);
	return (is_listed);
}

static void
note_held(struct disks *d)
{
	struct store_ledger l;

	for (int i = 0; i < d->log->n; i++) {
		const struct entry *e = &d->log->entries[i];

		store_ledger(d->victim->store, e->ledger_id, &l);
		d->was_held[i] = e->is_acked && l.last_entry >= e->entry_id;
	}
}

/* After a dump was loaded, older files that still have a generation cannot be told from
 * intact ones. The recovery then waits for all bookies instead. */
static void
check_limbo(const struct disks *d)
{
	struct store_ledger l;

	if (d->victim->store == NULL ||
	    (d->records == RECORDS_DUMP &&
		(d->disk == DISK_OLDER || d->disk == DISK_DIR_OLDER)))
		return;
	for (int i = 0; i < d->log->n; i++) {
		const struct entry *e = &d->log->entries[i];

		store_ledger(d->victim->store, e->ledger_id, &l);
		if (d->was_held[i] && l.last_entry < e->entry_id &&
		    !l.in_limbo && lists_victim(d, e))
			life_fail(d->life,
			    "safety: %s denies the lost entry %" PRId64
			    ":%" PRId64,
			    d->victim->name, e->ledger_id, e->entry_id);
	}
}

static bool
is_trusted(const struct disks *d, const struct machine *m)
{
	return (m != d->victim ||
	    (d->disk == DISK_INTACT &&
		(d->records == RECORDS_KEPT || d->records == RECORDS_DUMP ||
		    d->records == RECORDS_RENAMED)));
}

static void
check_no_limbo(const struct disks *d, const struct machine *m)
{
	struct store_ledger l;

	for (int i = 0; i < d->log->n && m->store != NULL; i++) {
		int64_t id = d->log->entries[i].ledger_id;

		store_ledger(m->store, id, &l);
		if (l.in_limbo && !l.fenced)
			life_fail(d->life,
			    "false alarm: %s has ledger %" PRId64 " in limbo",
			    m->name, id);
	}
}

/* Let time pass in growing steps, check the victim, and accept any damage. */
static void
watch(struct disks *d, int64_t ns)
{
	struct life *l = d->life;

	for (int64_t step = BK_MS; ns > 0; ns -= step, step += step / 4) {
		life_pass(l, MIN(step, ns));
		check_limbo(d);
		for (struct sim_identity *id = d->identities;
		     id < d->identities + DISKS_BOOKIES; id++) {
			if (id->is_refused && is_trusted(d, id->machine))
				life_fail(l, "false alarm: %s is refused",
				    id->machine->name);
			id->accepts_damage |= id->is_refused;
			id->is_refused = false;
		}
	}
}

/* The steps of a round. */

static void
switch_off(struct machine *m)
{
	struct life *l = m->life;

	while (l->programs[m - l->machines].is_connecting)
		life_pass(l, BK_MS);
	if (m->state == RUNNING)
		machine_set(m, OFF);
}

static void
switch_on(struct machine *m)
{
	if (m->state == OFF)
		machine_set(m, RUNNING);
}

static void
write_entries(struct disks *d, bool must_close)
{
	struct log *g = d->log;

	life_feed(g, (int)sim_between(d->life->sim, 1, 20), must_close);
	for (int i = 0; g->unsent + g->unacked > 0; i++) {
		if (i == 300) {
			life_fail(d->life, "progress: the writer is stuck");
			return;
		}
		life_pass(d->life, BK_SECOND);
	}
}

/* Leave the newest entries on the victim and the holder, and cut all power. */
static void
cause_outage(struct disks *d)
{
	struct life *l = d->life;

	write_entries(d, sim_chance(l->sim, 300));
	if (d->backup == NULL ||
	    (d->plot != PLOT_OLD_DISK_RETURNS && sim_chance(l->sim, 300)))
		disks_back_up(d);
	switch_off(d->laggard);
	write_entries(d, false);
	life_pass(l, RECORD_TIME);
	if (d->victim->store != NULL)
		note_held(d);
	d->log->writer->is_wanted = false;
	switch_off(d->victim);
	switch_off(d->holder);
	switch_off(d->newcomer);
	program_kill(d->log->writer);
	program_kill(d->repairer);
	life_pass(l, 15 * BK_SECOND);
}

static void
start_victim(struct disks *d)
{
	struct life *l = d->life;
	struct machine *m = d->victim;

	m->clock_error = sim_chance(l->sim, 300) ?
	    -sim_magnitude(l->sim, HOUR, 1000 * DAY) :
	    0;
	switch_on(m);
	while (sim_chance(l->sim, 500)) {
		watch(d, sim_magnitude(l->sim, BK_MS, BK_SECOND));
		switch_off(m);
		watch(d, 15 * BK_SECOND);
		switch_on(m);
	}
	watch(d, 30 * BK_SECOND);
	if (d->old_id[0] == '\0')
		return;
	switch_off(m);
	watch(d, 15 * BK_SECOND);
	disks_finish_rename(d);
	switch_on(m);
	watch(d, 30 * BK_SECOND);
}

/* Start all bookies and the repair service, wait for them, and read the log. */
static void
heal(struct disks *d)
{
	struct life *l = d->life;

	switch_on(d->holder);
	d->repairer->is_wanted = true;
	watch(d, 30 * BK_SECOND);
	if (d->records == RECORDS_DUMP && !is_trusted(d, d->victim))
		disks_finish_restore(d);
	life_settle(l);
	d->log->reader->is_wanted = true;
	life_settle(l);
	d->repairer->is_wanted = false;
}

static void
choose_fates(struct disks *d)
{
	struct life *l = d->life;

	d->disk = sim_chance(l->sim, 200) ?
	    DISK_EMPTY :
	    (enum disk_fate)sim_random(l->sim, DISK_FATES);
	d->records = (enum record_fate)sim_random(l->sim, RECORD_FATES);
	if (d->plot == PLOT_OLD_DISK_RETURNS) {
		d->disk = d->round == 0 ? DISK_EMPTY : DISK_OLDER;
		d->records = d->round == 0 ? RECORDS_RENAMED : RECORDS_KEPT;
	} else if (d->plot == PLOT_EARLIER_DISK && d->round == 0) {
		d->disk = DISK_OLDER;
		d->records = RECORDS_RENAMED;
	}
}

static void
play_round(struct disks *d)
{
	struct life *l = d->life;

	choose_fates(d);
	life_trace(l, "a round begins: disk %d, records %d", d->disk,
	    d->records);
	cause_outage(d);
	/* A later round may bring back the disk that this one replaces. */
	if (d->disk == DISK_EMPTY && sim_chance(l->sim, 500))
		disks_back_up(d);
	disks_apply(d);
	switch_on(d->laggard);
	switch_on(d->newcomer);
	start_victim(d);
	for (int i = 0; i < DISKS_BOOKIES; i++)
		if (is_trusted(d, &l->machines[i]))
			check_no_limbo(d, &l->machines[i]);
	life_trace(l, "a new writer recovers the log");
	life_feed(d->log, 1, true);
	watch(d, sim_magnitude(l->sim, 5 * BK_SECOND, 40 * BK_SECOND));
	heal(d);
}

/* The setup. */

static void
create_foreign_ledgers(struct program *p)
{
	static const char *const bookies[] = {"elsewhere"};
	struct bk_runtime *r = program_connect(p);
	struct bk_ledger_meta m;
	int64_t id;

	bk_ledger_meta_init(&m);
	m.ensemble_size = m.write_quorum = m.ack_quorum = 1;
	m.state = BK_LEDGER_CLOSED;
	m.last_entry = -1;
	if (bk_ledger_meta_append(&m, 0, bookies) != 0)
		abort();
	for (int i = 0; r != NULL && i < FOREIGN_LEDGERS; i++)
		(void)bk_ledger_create_node(&r->tree, FIRST_FOREIGN_ID + i, &m,
		    &id);
	bk_ledger_meta_fini(&m);
	bk_runtime_close(r);
	p->is_wanted = false;
}

static struct program *
add_idle_program(struct disks *d, const char *name,
    void (*run)(struct program *), struct log *g)
{
	struct program *p = life_add_program(d->client, name, run, g);

	p->arg = d;
	p->is_wanted = false;
	return (p);
}

void
disks_set_up(struct disks *d)
{
	struct life *l = d->life;

	life_init_store(l);
	l->nbookies = DISKS_BOOKIES;
	for (int i = 0; i <= DISKS_BOOKIES; i++) {
		struct machine *m = &l->machines[i];

		(void)snprintf(m->name, sizeof(m->name), "m%d", i);
		life_add_machine(l, m, false);
		if (i == DISKS_BOOKIES)
			break;
		life_format(m);
		(void)life_add_program(m, "bookie", life_bookie, NULL);
		sim_identity_init(&d->identities[i], m);
	}
	d->victim = &l->machines[0];
	d->holder = &l->machines[1];
	d->laggard = &l->machines[2];
	d->newcomer = &l->machines[3];
	d->client = l->store_machine = &l->machines[DISKS_BOOKIES];
	l->store_delay = sim_magnitude(l->sim, BK_MS / 8, 10 * BK_MS);
	mem_store_clock(l->store, machine_wall_ms, l->store_machine);
	d->log = &l->logs[l->nlogs++];
	(void)snprintf(d->log->name, sizeof(d->log->name), "log");
	d->log->writer = add_idle_program(d, "writer", life_writer, d->log);
	d->log->reader = add_idle_program(d, "reader", life_reader, d->log);
	d->repairer =
	    add_idle_program(d, "repair service", life_repairer, NULL);
	d->command = add_idle_program(d, "operator", NULL, NULL);
	switch_off(d->newcomer);
	life_settle(l);
}

uint64_t
disks_run(uint64_t seed, bool verbose, char fault[200])
{
	struct disks d = {.life = life_new(seed, verbose, fault),
	    .plot = (int)(seed % 10),
	    .reuses_ids = seed % 2 == 1};
	int rounds;

	disks_set_up(&d);
	if (sim_chance(d.life->sim, 60))
		(void)disks_operate(&d, create_foreign_ledgers, MINUTE);
	d.life->nfaults++;
	rounds = 1 +
	    (d.plot == PLOT_OLD_DISK_RETURNS || sim_chance(d.life->sim, 500));
	for (; d.round < rounds && fault[0] == '\0'; d.round++)
		play_round(&d);
	life_stop(d.life);
	if (d.backup != NULL)
		image_free(d.backup);
	return (life_free(d.life));
}
