/* disk_procedures.c - what an operator does to a bookie's disk and to its records. */
#include "t/sim/life/disks.h"

#include "bk-ledger/bookies/rename.h"
#include "bk-ledger/bookies/retire.h"
#include "bk-ledger/common/ledger/restored.h"
#include "bk-ledger/integrity/accept_loss.h"
#include "t/sim/image.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Functions that copy and empty directories. */

static void
empty_dir(struct image *disk, const char *dir)
{
	const char *name;
	char path[64];

	while ((name = image_next(disk, dir, NULL)) != NULL) {
		(void)snprintf(path, sizeof(path), "%s/%s", dir, name);
		if (image_unlink(disk, path) == -1)
			abort();
	}
	image_sync_dir(disk, dir, UINT64_MAX);
}

static void
copy_file(struct image *from, struct image *to, const char *path)
{
	static const uint8_t hole[4096];
	struct file *in = image_open(from, path, false, false);
	struct file *out = image_open(to, path, true, true);
	uint8_t block[sizeof(hole)];
	ssize_t n;

	(void)image_allocate(to, out, image_size(in));
	for (uint64_t at = 0;
	     (n = image_read(in, block, sizeof(block), at)) > 0;
	     at += (uint64_t)n)
		if (memcmp(block, hole, (size_t)n) != 0)
			(void)image_write(to, out, block, (size_t)n, at);
	image_sync(out, UINT64_MAX);
	image_close(to, out);
	image_close(from, in);
}

static void
copy_dir(struct image *from, struct image *to, const char *dir)
{
	char path[64];

	empty_dir(to, dir);
	for (const char *name = NULL;
	     (name = image_next(from, dir, name)) != NULL;) {
		(void)snprintf(path, sizeof(path), "%s/%s", dir, name);
		copy_file(from, to, path);
	}
	image_sync_dir(to, dir, UINT64_MAX);
}

void
disks_back_up(struct disks *d)
{
	life_trace(d->life, "the disk of %s is backed up", d->victim->name);
	if (d->backup != NULL)
		image_free(d->backup);
	d->backup = image_new(d->life->sim, UINT64_MAX);
	for (int i = 0; i < SIM_IDENTITY_DIRS; i++) {
		(void)image_make_dir(d->backup, sim_identity_dirs[i]);
		copy_dir(d->victim->disk, d->backup, sim_identity_dirs[i]);
	}
}

static void
change_disk(struct disks *d)
{
	bool is_whole = d->disk == DISK_EMPTY || d->disk == DISK_OLDER;
	bool is_empty = d->disk == DISK_EMPTY || d->disk == DISK_DIR_EMPTY;
	int one = (int)sim_random(d->life->sim, SIM_IDENTITY_DIRS);

	for (int i = 0; i < SIM_IDENTITY_DIRS && d->disk != DISK_INTACT; i++) {
		const char *dir = sim_identity_dirs[i];

		if (!is_whole && i != one)
			continue;
		life_trace(d->life, "%s of %s is %s", dir, d->victim->name,
		    is_empty ? "emptied" : "restored");
		if (is_empty)
			empty_dir(d->victim->disk, dir);
		else
			copy_dir(d->backup, d->victim->disk, dir);
	}
}

/* The operator's commands. */

bool
disks_operate(struct disks *d, void (*command)(struct program *), int64_t ns)
{
	struct program *p = d->command;
	int64_t end = sim_now(d->life->sim) + ns;
	bool has_finished;

	p->main = command;
	p->is_wanted = true;
	while (p->is_wanted && sim_now(d->life->sim) < end)
		life_pass(d->life, MIN(ns / 8 + 1, BK_SECOND));
	has_finished = !p->is_wanted;
	p->is_wanted = false;
	program_kill(p);
	return (has_finished);
}

static void
complete(struct disks *d, void (*command)(struct program *))
{
	if (!disks_operate(d, command, 5 * MINUTE))
		life_fail(d->life, "progress: the operator's command fails");
}

static void
run_rename(struct program *p)
{
	const struct disks *d = p->arg;
	struct bk_runtime *r = program_connect(p);

	if (r != NULL &&
	    rename_bookie(r, d->old_id, d->victim->name, false) == 0)
		p->is_wanted = false;
	bk_runtime_close(r);
}

static void
run_retire(struct program *p)
{
	const struct disks *d = p->arg;
	struct bk_runtime *r = program_connect(p);

	if (r != NULL &&
	    retire_bookie(r, d->victim->name,
		&(struct retire_options){.wait = true}) == 0)
		p->is_wanted = false;
	bk_runtime_close(r);
}

static void
run_cancel_retirement(struct program *p)
{
	const struct disks *d = p->arg;
	struct bk_runtime *r = program_connect(p);

	if (r != NULL && retire_cancel(r, d->victim->name) == BK_OK)
		p->is_wanted = false;
	bk_runtime_close(r);
}

static void
run_mark_restored(struct program *p)
{
	struct bk_runtime *r = program_connect(p);

	if (r != NULL && restored_mark_all(r) == 0)
		p->is_wanted = false;
	bk_runtime_close(r);
}

static void
run_accept_loss(struct program *p)
{
	const struct log *g = ((const struct disks *)p->arg)->log;
	struct bk_runtime *r = program_connect(p);
	int code = r == NULL;

	for (int i = 0; i < g->n && code == 0; i++)
		if (g->entries[i].entry_id == 0)
			code = accept_loss(r, g->entries[i].ledger_id, true);
	p->is_wanted = code != 0;
	bk_runtime_close(r);
}

void
disks_finish_restore(struct disks *d)
{
	complete(d, run_accept_loss);
}

/* Functions that change the records in the metadata store. */

static bool
has_node(const struct life *l, const char *path)
{
	struct bk_node_stat stat;
	struct bk_bytes data;

	return (mem_get(l->store, path, &data, &stat));
}

static void
remove_node(const struct machine *m, const char *parent)
{
	char path[64];

	(void)snprintf(path, sizeof(path), "%s/%s", parent, m->name);
	if (!has_node(m->life, path))
		return;
	life_trace(m->life, "%s is deleted", path);
	mem_remove(m->life->store, path);
}

/* A dump has the cookies and the ledgers, but not the bookies' other records. */
static void
load_dump(struct disks *d)
{
	for (int i = 0; i < DISKS_BOOKIES; i++) {
		remove_node(&d->life->machines[i], "/ledgers-bk/generations");
		remove_node(&d->life->machines[i], "/ledgers-bk/history");
	}
	complete(d, run_mark_restored);
}

/* Create what an earlier bookie with the victim's new id has left behind. An older disk of
 * the victim serves as that bookie's disk. */
static void
add_earlier_bookie(struct disks *d)
{
	struct life *l = d->life;
	bool has_disk = d->plot == PLOT_EARLIER_DISK && d->round == 0;
	char path[64];

	life_trace(l, "an earlier bookie had the id %s", d->victim->name);
	(void)snprintf(path, sizeof(path), "/ledgers-bk/generations/%s",
	    d->victim->name);
	/* Its clock may have been far ahead. */
	mem_put(l->store, path,
	    has_disk || sim_chance(l->sim, 500) ? "2" : "9000000000000");
	if (!has_disk)
		return;
	(void)snprintf(path, sizeof(path), "/ledgers-bk/history/%s",
	    d->victim->name);
	mem_put(l->store, path, "");
	sim_identity_label_disk(d->victim);
}

/* The command may be killed once it has moved the cookie. */
static void
rename_victim(struct disks *d)
{
	struct life *l = d->life;
	char cookie[64];

	memcpy(d->old_id, d->victim->name, sizeof(d->old_id));
	d->victim->name[strlen(d->victim->name)] = 'r';
	life_trace(l, "%s is renamed to %s", d->old_id, d->victim->name);
	if (d->reuses_ids)
		add_earlier_bookie(d);
	(void)snprintf(cookie, sizeof(cookie), "/ledgers/cookies/%s",
	    d->old_id);
	if (sim_chance(l->sim, 500)) {
		disks_finish_rename(d);
		return;
	}
	d->command->main = run_rename;
	d->command->is_wanted = true;
	for (int i = 0; i < 100000 && has_node(l, cookie); i++)
		life_pass(l, l->store_delay);
	d->command->is_wanted = false;
	program_kill(d->command);
}

void
disks_finish_rename(struct disks *d)
{
	if (d->old_id[0] != '\0')
		complete(d, run_rename);
	d->old_id[0] = '\0';
}

/* The command needs the other bookies, and is usually killed. */
static void
retire_victim(struct disks *d)
{
	struct life *l = d->life;

	for (struct machine *m = l->machines; m < l->machines + DISKS_BOOKIES;
	     m++)
		if (m != d->victim && m->state == OFF)
			machine_set(m, RUNNING);
	life_pass(l, 5 * BK_SECOND);
	life_trace(l, "%s is retired", d->victim->name);
	if (!disks_operate(d, run_retire,
		sim_magnitude(l->sim, 10 * BK_MS, 2 * MINUTE)))
		complete(d, run_cancel_retirement);
}

void
disks_apply(struct disks *d)
{
	enum record_fate fate = d->records;

	change_disk(d);
	if (fate == RECORDS_NO_COOKIE || fate == RECORDS_NEITHER ||
	    fate == RECORDS_APACHE)
		remove_node(d->victim, "/ledgers/cookies");
	if (fate == RECORDS_NO_GENERATION || fate == RECORDS_NEITHER ||
	    fate == RECORDS_APACHE)
		remove_node(d->victim, "/ledgers-bk/generations");
	if (fate == RECORDS_APACHE)
		remove_node(d->victim, "/ledgers-bk/history");
	if (fate == RECORDS_DUMP)
		load_dump(d);
	if (fate == RECORDS_RENAMED)
		rename_victim(d);
	if (fate == RECORDS_RETIRED)
		retire_victim(d);
}
