/* parking.c - the course of the runs that parking.h describes. */
#include "t/sim/life/parking.h"

#include "bk-ledger/common/ledger/restored.h"
#include "client/core/lost.h"
#include "client/ledger/parked.h"
#include "client/ledger/recovery/recover.h"
#include "client/name/named_log.h"
#include "t/sim/image.h"
#include "t/sim/life/disks.h"

#include <stdlib.h>

#define ROUNDS 6

enum rollback { ROLLBACK_SILENT, ROLLBACK_LOAD, ROLLBACK_RESTORE, ROLLBACKS };

struct parking {
	struct disks d;
	struct parking_writer writers[2];
	int64_t run_time; /* How long an undisturbed writer takes. */
	/* The metadata to which a ledger is rolled back. */
	int64_t saved_id;
	struct bk_ledger_meta saved;
	enum rollback rollback;
};

static int64_t
newest_ledger(const struct log *g)
{
	int64_t id = -1;

	for (int i = 0; i < g->n; i++)
		id = MAX(id, g->entries[i].ledger_id);
	return (id);
}

static struct parking_writer *
start_writer(struct parking *k, int i)
{
	struct parking_writer *w = &k->writers[i];

	program_kill(w->program);
	*w = (struct parking_writer){.program = w->program,
	    .reuses = true,
	    .fences = true,
	    .unsent = (int)sim_between(k->d.life->sim, 0, 4)};
	w->program->is_wanted = true;
	return (w);
}

static void
kill_program(struct program *p)
{
	p->is_wanted = false;
	program_kill(p);
}

static void
await_end(struct program *p)
{
	struct life *l = p->machine->life;

	for (int64_t step = BK_MS; p->is_wanted && step < MINUTE;
	     step += step / 4)
		life_pass(l, step);
	if (p->is_wanted)
		life_fail(l, "progress: the %s is stuck", p->name);
	kill_program(p);
}

static void
await_success(const struct parking_writer *w)
{
	await_end(w->program);
	if (w->status != BK_OK)
		life_fail(w->program->machine->life,
		    "progress: a lone writer fails: %s",
		    bk_status_text(w->status));
}

static void
pass_some_steps(const struct parking *k)
{
	life_pass(k->d.life, sim_between(k->d.life->sim, 1, k->run_time));
}

/* The operator's commands. */

static void
run_recovery(struct program *p)
{
	struct bk_runtime *r = program_connect(p);
	const struct parking *k = p->arg;

	if (r != NULL && k->d.log->n > 0)
		(void)bk_recover(&r->client, newest_ledger(k->d.log), NULL,
		    NULL, NULL);
	p->is_wanted = false;
	bk_runtime_close(r);
}

/* A killed writer can leave a ledger outside the log, which only the operator closes. */
static void
run_finish_load(struct program *p)
{
	struct bk_runtime *r = program_connect(p);
	struct bk_ledger_meta m;

	for (int id = 0; r != NULL && id < LIFE_LEDGER_IDS; id++) {
		if (!life_metadata(p->machine->life, id, &m))
			continue;
		if (bk_is_restored_open(&m))
			(void)bk_recover(&r->client, id, NULL, NULL, NULL);
		bk_ledger_meta_fini(&m);
	}
	p->is_wanted = false;
	bk_runtime_close(r);
}

/* A store that forgets a change of bookies loses entries with any writer. */
static enum bk_update
use_saved(void *arg, struct bk_ledger_meta *m, enum bk_status *status)
{
	const struct parking *k = arg;

	*status = BK_OK;
	if (!bk_ledger_meta_same_ensembles(m, &k->saved))
		return (BK_UPDATE_DONE);
	life_trace(k->d.life, "ledger %" PRId64 " is rolled back, kind %d",
	    k->saved_id, k->rollback);
	bk_ledger_meta_fini(m);
	if (bk_ledger_meta_copy(m, &k->saved) != 0 ||
	    (k->rollback == ROLLBACK_RESTORE &&
		bk_ledger_meta_set_custom(m, BK_COPIED_KEY, "1", 1) != 0))
		abort();
	return (BK_UPDATE_WRITE);
}

/* So does one that forgets a later ledger, so only the log's last one is rolled back. */
static void
run_rollback(struct program *p)
{
	struct bk_runtime *r = program_connect(p);
	struct bk_chain_snapshot at;
	struct bk_ledger_meta m = {0};
	struct parking *k = p->arg;
	int32_t version = -1;

	if (r == NULL)
		return;
	if (bk_chain_open(&r->tree,
		bk_ledger_meta_number(&k->saved, BK_CHAIN_KEY), &at) == BK_OK &&
	    bk_chain_last_ledger(&at) == k->saved_id)
		(void)bk_ledger_update(&r->tree, k->saved_id, use_saved, k, &m,
		    &version);
	p->is_wanted =
	    k->rollback == ROLLBACK_LOAD && restored_mark_all(r) != 0;
	bk_ledger_meta_fini(&m);
	bk_runtime_close(r);
}

static void
start_command(struct parking *k, void (*command)(struct program *))
{
	k->d.command->main = command;
	k->d.command->arg = k;
	k->d.command->is_wanted = true;
}

/* The faults. The first five begin while a writer runs. */

static void
kill_writer(struct parking *k)
{
	kill_program(k->writers[0].program);
}

static void
start_rival(struct parking *k)
{
	struct parking_writer *w = start_writer(k, 1);

	w->reuses = sim_chance(k->d.life->sim, 800);
	w->fences = sim_chance(k->d.life->sim, 800);
}

static void
overtake_writer(struct parking *k)
{
	struct node *slow = k->writers[0].program->node;

	if (slow != NULL)
		node_pause(slow,
		    sim_now(k->d.life->sim) +
			sim_between(k->d.life->sim, 1, 2 * k->run_time));
	start_rival(k);
}

static void
recover_ledger(struct parking *k)
{
	start_command(k, run_recovery);
}

static void
cut_power(struct parking *k)
{
	machine_set(k->d.victim, OFF);
	life_pass(k->d.life,
	    sim_magnitude(k->d.life->sim, BK_MS, 20 * BK_SECOND));
	machine_set(k->d.victim, RUNNING);
	life_settle(k->d.life);
}

static void
change_disk(struct parking *k)
{
	struct disks *d = &k->d;

	life_settle(d->life);
	life_pass(d->life, 3 * BK_SECOND);
	machine_set(d->victim, OFF);
	life_pass(d->life, 15 * BK_SECOND);
	d->disk = sim_chance(d->life->sim, 500) ? DISK_EMPTY : DISK_OLDER;
	disks_apply(d);
	d->victim->identity->accepts_damage = true;
	machine_set(d->victim, RUNNING);
	life_pass(d->life, 5 * BK_SECOND);
}

static void
disturb_writer(struct parking *k)
{
	static void (*const faults[])(struct parking *) = {kill_writer,
	    start_rival, overtake_writer, recover_ledger, cut_power};
	struct life *l = k->d.life;

	l->store_losses = sim_chance(l->sim, 300) ? 200 : 0;
	(void)start_writer(k, 0);
	pass_some_steps(k);
	if (sim_chance(l->sim, 750))
		faults[sim_random(l->sim, sizeof(faults) / sizeof(*faults))](k);
	await_end(k->writers[0].program);
	await_end(k->writers[1].program);
	await_end(k->d.command);
	l->store_losses = 0;
}

static void
play_round(struct parking *k)
{
	struct life *l = k->d.life;
	bool loses_disk = sim_chance(l->sim, 100);
	bool rolls_back = sim_chance(l->sim, 400);

	life_trace(l, "a round begins");
	k->saved_id = newest_ledger(k->d.log);
	rolls_back &= life_metadata(l, k->saved_id, &k->saved) &&
	    bk_parked_get(&k->saved, NULL);
	if (loses_disk)
		disks_back_up(&k->d);
	disturb_writer(k);
	if (rolls_back) {
		/* A loaded ledger cannot be recovered while a bookie has it in limbo. */
		k->rollback = loses_disk ?
		    ROLLBACK_SILENT :
		    (enum rollback)sim_random(l->sim, ROLLBACKS);
		start_command(k, run_rollback);
		await_end(k->d.command);
	}
	bk_ledger_meta_fini(&k->saved);
	if (loses_disk)
		change_disk(k);
	await_success(start_writer(k, 0));
	if (rolls_back && k->rollback == ROLLBACK_LOAD) {
		start_command(k, run_finish_load);
		await_end(k->d.command);
	}
	if (loses_disk)
		life_settle(l);
}

/* Return the number of ledgers. */
static int
check_ledgers(struct life *l)
{
	struct bk_ledger_meta m;
	int n = 0;

	for (int id = 0; id < LIFE_LEDGER_IDS; id++) {
		if (!life_metadata(l, id, &m))
			continue;
		n++;
		if (m.state == BK_LEDGER_CLOSED &&
		    m.length != (m.last_entry + 1) * PARKING_ENTRY_SIZE)
			life_fail(l, "safety: ledger %d has a wrong length",
			    id);
		bk_ledger_meta_fini(&m);
	}
	return (n);
}

static void
set_up(struct parking *k)
{
	static const char *const names[] = {"writer", "rival"};
	struct disks *d = &k->d;
	struct life *l = d->life;

	disks_set_up(d);
	machine_set(d->newcomer, RUNNING);
	d->repairer->is_wanted = true;
	life_settle(l);
	d->log->is_striped = sim_chance(l->sim, 300);
	for (int i = 0; i < 2; i++) {
		k->writers[i].program = life_add_program(d->client, names[i],
		    parking_write, d->log);
		k->writers[i].program->arg = &k->writers[i];
	}
	k->run_time = sim_now(l->sim);
	await_success(start_writer(k, 0));
	k->run_time = sim_now(l->sim) - k->run_time;
}

uint64_t
parking_run(uint64_t seed, bool verbose, char fault[200])
{
	struct life *l = life_new(seed, verbose, fault);
	struct parking k = {.d.life = l};

	set_up(&k);
	for (int i = 0; i < 2; i++)
		await_success(start_writer(&k, 0));
	if (check_ledgers(l) != 1)
		life_fail(l, "cost: undisturbed writers share no ledger");
	l->nfaults++;
	for (int i = 0; i < ROUNDS && fault[0] == '\0'; i++)
		play_round(&k);
	start_writer(&k, 0)->reuses = false;
	await_success(&k.writers[0]);
	k.d.log->reader->is_wanted = true;
	life_settle(l);
	(void)check_ledgers(l);
	life_stop(l);
	if (k.d.backup != NULL)
		image_free(k.d.backup);
	return (life_free(l));
}
