/*
 * store_reclaim.c - background tasks that count the live data in each entry log
 * and remove the unused logs.
 */
#include "bk-bookied/store/maintenance/store_tasks.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "bk-bookied/io/disk.h"
#include "bk-bookied/io/disk_hint.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* After counting the live data in the entry logs, wait at least COUNT_SHARE
 * times as long as the count took before counting again. This limits the time
 * spent on counting. */
#define COUNT_SHARE 20
/* The space of a removed log is freed this many bytes at a time. */
#define FREE_STEP (UINT64_C(1) << 20)

struct counting {
	struct task task; /* This member must be the first. */
	struct usage usage;
	size_t removed;
	/* Total size of the logs that this task removed. Logs that compaction
	 * replaced are excluded, because compaction has already counted them as
	 * freed. */
	uint64_t freed;
	int64_t took;
};

/*
 * Remove an entry log. Freeing a whole log at once can block the disk, and thus
 * the journal, for tens of milliseconds, above all if the file system discards
 * the blocks. The space is therefore freed in steps, unless it is needed now.
 */
static int
remove_log(struct task *task, uint32_t number)
{
	uint64_t size;
	int fd;

	if (logs_remove(task->s->logs, number, &fd) == -1)
		return (-1);
	size = fd == -1 || task->is_space_tight ? 0 : disk_orphan_size(fd);
	task->s->tasks->unfreed_bytes = size;
	while (size > FREE_STEP && pause_now(&task->s->pause) == 0 &&
	    disk_shrink(fd, size -= FREE_STEP))
		task->s->tasks->unfreed_bytes = size;
	disk_close(fd);
	task->s->tasks->unfreed_bytes = 0;
	return (0);
}

static int
remove_unused_logs(struct counting *c)
{
	struct store *s = c->task.s;

	for (size_t i = 0; i < c->usage.n; i++) {
		if (!log_usage_is_unused(&c->usage.logs[i]))
			continue;
		if (pause_now(&s->pause) == -1 ||
		    remove_log(&c->task, c->usage.logs[i].number) == -1)
			return (-1);
		c->removed++;
		if (!c->usage.logs[i].is_replaced)
			c->freed += c->usage.logs[i].bytes;
	}
	return (0);
}

static void
count_run(struct bk_thread_job *job)
{
	struct counting *c = (struct counting *)(void *)job;
	struct task *task = &c->task;
	int64_t began = bk_clock_now();
	int r = usage_count(&c->usage, task->set, task->s->logs,
	    &task->tombstones, task->s->pause);

	c->took = bk_clock_now() - began;
	if (r == -1 || remove_unused_logs(c) == -1)
		task->error = errno;
}

static void
store_usage_result(struct store *s, struct counting *c)
{
	struct store_tasks *t = s->tasks;

	s->stats.live_bytes = c->usage.live;
	usage_fini(&t->usage);
	t->usage = c->usage;
	t->count_error = 0;
	t->stats.freed += c->freed;
	c->usage = (struct usage){0};
	if (c->removed == 0)
		return;
	bk_log(BK_LOG_INFO, "removed %zu entry logs that hold no live data",
	    c->removed);
	space_freed(s->space);
}

/* Log that the search for unused logs failed. Every ledger deletion triggers
 * another search, so a repeated error is logged only once. */
static void
count_failed(struct store_tasks *t, int error)
{
	if (error == ECANCELED || error == t->count_error)
		return;
	t->count_error = error;
	bk_log(BK_LOG_WARNING, "cannot remove unused entry logs: %s",
	    error == EBADMSG ? "an index file is damaged" : strerror(error));
}

static void
count_done(struct bk_thread_job *job)
{
	struct counting *c = (struct counting *)(void *)job;
	struct store *s = c->task.s;
	struct store_tasks *t = s->tasks;

	task_end(&c->task);
	if (job->was_run && c->task.error == 0)
		store_usage_result(s, c);
	else if (job->was_run)
		count_failed(t, c->task.error);
	/* Set the delay before the entry logs are next scanned for their amount
	 * of live data. Compaction uses those amounts, so keep the delay short
	 * while an operator is waiting for a compaction. */
	t->count_pause =
	    (t->is_requested ? 20 * BK_MS : BK_SECOND) + c->took * COUNT_SHARE;
	if (t->count_requested && !s->is_closing)
		bk_timer_set(t->count, t->count_pause);
	usage_fini(&c->usage);
	task_fini(&c->task);
	free(c);
	task_start_next(s);
}

bool
task_start_count(struct store *s)
{
	struct store_tasks *t = s->tasks;
	struct counting *c;

	if (!t->count_due)
		return (false);
	t->count_due = false;
	c = xcalloc(1, sizeof(*c));
	if (task_init(&c->task, s, count_run, count_done) == 0) {
		if (task_submit(&c->task) == 0) {
			t->count_requested = c->task.is_partial;
			return (true);
		}
		task_fini(&c->task);
	}
	free(c);
	bk_timer_set(t->count, t->count_pause);
	return (false);
}

/* The task that removes the entry logs that compaction has replaced. */

struct dropping {
	struct task task; /* This member must be the first. */
	size_t n;
	uint32_t logs[];
};

static void
drop_run(struct bk_thread_job *job)
{
	struct dropping *d = (struct dropping *)(void *)job;

	for (size_t i = 0; i < d->n && pause_now(&d->task.s->pause) == 0; i++)
		if (remove_log(&d->task, d->logs[i]) == -1)
			d->task.error = errno;
}

static void
drop_done(struct bk_thread_job *job)
{
	struct dropping *d = (struct dropping *)(void *)job;
	struct store *s = d->task.s;

	task_end(&d->task);
	if (d->task.error != 0)
		bk_log(BK_LOG_WARNING, "cannot remove unused entry logs: %s",
		    strerror(d->task.error));
	space_freed(s->space);
	task_fini(&d->task);
	free(d);
	task_start_next(s);
}

bool
task_start_removal(struct store *s, const uint32_t *logs, size_t n)
{
	struct dropping *d = xcalloc(1, sizeof(*d) + n * sizeof(*logs));

	d->task.job =
	    (struct bk_thread_job){.run = drop_run, .done = drop_done};
	d->task.s = s;
	d->n = n;
	memcpy(d->logs, logs, n * sizeof(*logs));
	if (task_submit(&d->task) == 0)
		return (true);
	free(d);
	return (false);
}

uint64_t
store_ledger_bytes(struct store *s, int64_t ledger_id)
{
	const struct ledger *l = ledgers_find(s->ledgers, ledger_id);
	const struct memtable *tables[] = {s->active, s->frozen};
	struct index_entries found = {0};
	struct index_damage damage;
	uint64_t bytes = 0;
	uint32_t ref;

	if (l == NULL || l->deleted)
		return (0);
	ref = l->newest;
	for (size_t i = 0; i < 2 && tables[i] != NULL; i++)
		for (; memtable_holds(tables[i], ref);
		     ref = memtable_previous(tables[i], ref))
			bytes += memtable_at(tables[i], ref).len;
	/* Ignore errors. The result then covers only the extents that were
	 * found. */
	(void)fileset_find(s->set, ledger_id, 0, INT64_MAX, store_min_log(s, l),
	    true, &found, &damage);
	for (size_t i = 0; i < found.n; i++)
		if (!logs_is_replaced(s->logs, found.items[i].log))
			bytes += found.items[i].length;
	index_entries_fini(&found);
	return (bytes);
}
