/*
 * store_tasks.c - picks the next background task, and gives each task a
 * snapshot of the index files and the deleted ledgers.
 */
#include "bk-bookied/store/maintenance/store_tasks.h"

#include "base/xalloc.h"

#include <errno.h>
#include <stdlib.h>

struct listing {
	struct store *s;
	struct tombstones *tombstones;
	uint64_t synced;
	/* A deleted ledger was left out of the list, because its deletion has
	 * not been synced to the journal yet. */
	bool is_partial;
};

/* Add the ledger's tombstone to the snapshot, if its deletion is durable. */
static void
add_tombstone(void *arg, struct ledger *l)
{
	struct listing *t = arg;
	const struct ledger_extra *extra;
	struct tombstone item;

	if (!l->extra ||
	    (extra = ledgers_extra(t->s->ledgers, l))->min_log == 0)
		return;
	if (ledger_changed_at(l, journal_filling(t->s->journal)) > t->synced) {
		t->is_partial = true;
		return;
	}
	item.ledger_id = l->id;
	item.min_log = extra->min_log;
	item.is_expired =
	    l->deleted && extra->fenced_until < store_wall_clock();
	tombstones_add(t->tombstones, &item);
}

int
task_list_tombstones(struct store *s, struct tombstones *list)
{
	struct listing listing = {.s = s,
	    .tombstones = list,
	    .synced = journal_synced(s->journal)};

	ledgers_each(s->ledgers, add_tombstone, &listing);
	tombstones_sort(list);
	return (listing.is_partial);
}

int
task_init(struct task *c, struct store *s,
    void (*run)(struct bk_thread_job *job),
    void (*done)(struct bk_thread_job *job))
{
	int r = task_list_tombstones(s, &c->tombstones);

	if (r == -1)
		return (-1);
	c->job = (struct bk_thread_job){.run = run, .done = done};
	c->s = s;
	c->set = fileset_ref(s->set);
	c->is_partial = r == 1;
	return (0);
}

void
task_fini(struct task *c)
{
	fileset_unref(c->set);
	tombstones_fini(&c->tombstones);
}

int
task_submit(struct task *c)
{
	c->is_space_tight = space_is_tight(c->s->space);
	if (bk_worker_thread_submit(c->s->writer, &c->job, false) == -1)
		return (-1);
	c->s->tasks->is_busy = true;
	return (0);
}

void
task_end(struct task *c)
{
	c->s->tasks->is_busy = false;
}

/* Start the next background task that is due. Only one task runs at a time.
 * Otherwise an index merge could produce a file whose range of log numbers
 * includes the number that a running compaction has reserved for its output
 * log. */
void
task_start_next(struct store *s)
{
	if (s->tasks->is_busy || s->is_closing || s->has_failed ||
	    s->reads == NULL)
		return;
	space_set_copy(s->space, NULL, 0);
	if (!task_start_merge(s) && !task_start_count(s))
		(void)task_start_compact(s);
}

static void
count_is_due(void *arg)
{
	struct store_tasks *t = arg;

	t->count_due = true;
	task_start_next(t->s);
}

void
store_reclaim(struct store *s)
{
	struct store_tasks *t = s->tasks;

	if (!t->count_requested && !s->is_closing)
		bk_timer_set(t->count, t->count_pause);
	t->count_requested = true;
}

struct store_tasks *
store_tasks_new(struct store *s)
{
	struct store_tasks *t = xcalloc(1, sizeof(*t));

	t->s = s;
	marks_init(&t->marks, s->dirs[0]);
	/* Wait a second before recounting the live data, so that several ledger
	 * deletions share one count. */
	t->count_pause = BK_SECOND;
	t->count = xnonnull(bk_timer_new(s->loop, count_is_due, t));
	t->compact = xnonnull(bk_timer_new(s->loop, task_compact_due, t));
	return (t);
}

void
store_tasks_free(struct store_tasks *t)
{
	if (t == NULL)
		return;
	bk_timer_free(t->count);
	bk_timer_free(t->compact);
	usage_fini(&t->usage);
	task_compact_free(t);
	marks_fini(&t->marks);
	free(t);
}
