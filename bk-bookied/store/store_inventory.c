/*
 * store_inventory.c - schedules the passes that check that the files are still
 * in place, and puts the ledgers of lost entry logs in limbo.
 *
 * The steps of a pass are short, and run as urgent jobs so that a long merge
 * cannot delay them. The search for the affected ledgers reads the whole index,
 * so it is an ordinary job.
 */
#include "bk-bookied/store/maintenance/store_tasks.h"

#include "base/xalloc.h"
#include "bk-bookied/jobs/inventory.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>

#define PERIOD (10 * BK_SECOND)
/* A listing can rely on the last pass for FRESH_SHARE times as long as that pass
 * took. This limits the time that a stream of listings spends on passes. */
#define FRESH_SHARE 20
/* The longest time that a listing waits for a pass, which a flush can delay. */
#define WAIT_MAX (BK_SECOND / 2)

/* A listing that waits for a pass. */
struct waiter {
	STAILQ_ENTRY(waiter) link;
	int64_t ledger_id;
	store_list_cb *cb;
	void *arg;
};

struct store_inventory {
	struct task task; /* This member must be the first. */
	struct inventory *inventory;
	struct bk_timer *next_pass, *wait_limit;
	bool is_running, is_complete;
	bool is_overdue; /* The running pass has exceeded WAIT_MAX. */
	int64_t began, fresh_until;
	struct inventory_faults faults;
	struct inventory_ledgers affected;
	STAILQ_HEAD(, waiter) waiters;
};

static void
release_waiters(struct store_inventory *c)
{
	struct waiter *w;

	while ((w = STAILQ_FIRST(&c->waiters)) != NULL) {
		STAILQ_REMOVE_HEAD(&c->waiters, link);
		if (c->task.s->is_closing)
			w->cb(w->arg, BK_EIO, NULL, 0);
		else
			store_list(c->task.s, w->ledger_id, w->cb, w->arg);
		free(w);
	}
}

static void
stop_waiting(void *arg)
{
	struct store_inventory *c = arg;

	c->is_overdue = true;
	release_waiters(c);
}

static void
end_pass(struct store_inventory *c)
{
	int64_t now = bk_clock_now();

	c->is_running = false;
	c->fresh_until = now + MIN((now - c->began) * FRESH_SHARE, PERIOD);
	bk_timer_stop(c->wait_limit);
	bk_timer_set(c->next_pass, PERIOD);
	release_waiters(c);
}

/* Functions that find the ledgers of lost entry logs. */

static void
assess_run(struct bk_thread_job *job)
{
	struct store_inventory *c = (struct store_inventory *)(void *)job;
	struct task *t = &c->task;

	t->error = 0;
	if (inventory_assess(c->inventory, t->set, &t->tombstones, t->s->pause,
		&c->affected) == -1)
		t->error = errno;
}

static void
assess_done(struct bk_thread_job *job)
{
	struct store_inventory *c = (struct store_inventory *)(void *)job;
	struct store *s = c->task.s;
	const int64_t *ids = c->affected.ids;

	if (!s->is_closing && lookup_is_damage(c->task.error))
		store_limbo_range(s, 0, INT64_MAX);
	for (size_t i = 0; !s->is_closing && i < c->affected.n; i++)
		store_limbo_range(s, ids[i], ids[i]);
	free(c->affected.ids);
	c->affected = (struct inventory_ledgers){0};
	task_fini(&c->task);
	end_pass(c);
}

/* Start the search. If that fails, the next pass tries again. */
static bool
start_assessment(struct store_inventory *c)
{
	struct store *s = c->task.s;

	c->task = (struct task){.s = s};
	if (task_init(&c->task, s, assess_run, assess_done) == -1)
		return (false);
	if (bk_worker_thread_submit(s->writer, &c->task.job, false) == 0)
		return (true);
	task_fini(&c->task);
	return (false);
}

/* Functions that run a pass. */

static void next_step(struct store_inventory *c);

static void
step_run(struct bk_thread_job *job)
{
	struct store_inventory *c = (struct store_inventory *)(void *)job;

	c->is_complete = inventory_step(c->inventory, c->task.set);
}

static void
step_done(struct bk_thread_job *job)
{
	struct store_inventory *c = (struct store_inventory *)(void *)job;

	fileset_unref(c->task.set);
	if (c->task.s->is_closing) {
		end_pass(c);
	} else if (!c->is_complete) {
		next_step(c);
	} else {
		c->faults = inventory_faults(c->inventory);
		/* Cached extents would hide a damaged index from reads. */
		if (c->faults.overwritten > 0)
			cache_clear(c->task.s->cache);
		if (!inventory_has_losses(c->inventory) || !start_assessment(c))
			end_pass(c);
	}
}

static void
next_step(struct store_inventory *c)
{
	struct store *s = c->task.s;

	c->task = (struct task){.job = {.run = step_run, .done = step_done},
	    .s = s,
	    .set = fileset_ref(s->set)};
	if (bk_worker_thread_submit(s->writer, &c->task.job, true) == 0)
		return;
	fileset_unref(c->task.set);
	end_pass(c);
}

static void
begin_pass(void *arg)
{
	struct store_inventory *c = arg;

	if (c->is_running)
		return;
	c->is_running = true;
	c->is_overdue = false;
	c->began = bk_clock_now();
	bk_timer_set(c->wait_limit, WAIT_MAX);
	next_step(c);
}

void
store_list_checked(struct store *s, int64_t ledger_id, store_list_cb *cb,
    void *arg)
{
	struct store_inventory *c = s->inventory;
	struct waiter *w;

	if (c == NULL || (c->is_running && c->is_overdue) ||
	    bk_clock_now() < c->fresh_until) {
		store_list(s, ledger_id, cb, arg);
		return;
	}
	w = xmalloc(sizeof(*w));
	*w = (struct waiter){.ledger_id = ledger_id, .cb = cb, .arg = arg};
	STAILQ_INSERT_TAIL(&c->waiters, w, link);
	begin_pass(c);
}

void
store_file_faults(const struct store *s, size_t *unrestored,
    size_t *overwritten)
{
	const struct store_inventory *c = s->inventory;

	*unrestored = c != NULL ? c->faults.unrestored : 0;
	*overwritten = c != NULL ? c->faults.overwritten : 0;
}

int
store_watch_files(struct store *s)
{
	struct store_inventory *c = xcalloc(1, sizeof(*c));

	s->inventory = c;
	c->task.s = s;
	STAILQ_INIT(&c->waiters);
	c->next_pass = xnonnull(bk_timer_new(s->loop, begin_pass, c));
	c->wait_limit = xnonnull(bk_timer_new(s->loop, stop_waiting, c));
	c->inventory = inventory_new(s->dirs, s->ndirs, s->manifest, s->logs);
	if (c->inventory == NULL)
		return (-1);
	bk_timer_set(c->next_pass, PERIOD);
	return (0);
}

void
store_inventory_free(struct store_inventory *c)
{
	if (c == NULL)
		return;
	bk_timer_free(c->next_pass);
	bk_timer_free(c->wait_limit);
	inventory_free(c->inventory);
	free(c);
}
