/*
 * store_scrub.c - schedules scrub passes, which verify all files in small
 * steps.
 *
 * A pass covers the files that exist when it starts; newer files are left to
 * the next pass. Steps are sized so that a periodic pass takes half of the
 * scrub period. A pass that an operator requested uses the largest step size.
 */
#include "bk-bookied/store/maintenance/store_tasks.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "bk-bookied/jobs/scrub.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define KIB UINT64_C(1024)
#define STEP_INTERVAL BK_SECOND
#define PART_MIN (256 * KIB)
#define PART_MAX (8 * 1024 * KIB)
#define REQUESTED_STEP_INTERVAL (50 * BK_MS)
#define RETRY_AFTER (60 * BK_SECOND)

/* The number of damaged places that one step has found in a log. */
struct finding {
	uint32_t log;
	uint64_t ndamaged;
};

struct store_scrub {
	struct bk_thread_job job; /* This member must be the first. */
	struct store *s;
	struct bk_timer *timer;
	/* The index files that existed when the current scrub pass began, or
	 * NULL if no pass is running. */
	struct fileset *set;
	/* Ledgers that were deleted before this scrub pass began. */
	struct tombstones tombstones;
	struct log_info *logs;
	/* `at` is the index of the file being scrubbed. Indexes below `nlogs`
	 * select an entry log in `logs`, and higher ones an index file in
	 * `set`. */
	size_t nlogs, at;
	struct scrub part;
	uint64_t bytes; /* Bytes to verify in the current step. */
	int result, error;
	bool is_busy; /* A step is running on the writer thread. */
	bool is_requested;
	/* An operator requested a scrub, so abandon the current pass and start
	 * again. */
	bool must_restart;
	/* Log number of the memtable that must be flushed before the pass
	 * starts, or 0. */
	uint32_t awaited;
	struct store_scrubbing stats;
	struct finding *findings; /* Those of the current or last pass. */
	size_t nfindings, findings_cap;
};

static void
scrub_run(struct bk_thread_job *job)
{
	struct store_scrub *c = (struct store_scrub *)(void *)job;

	c->result = scrub_part(&c->part, c->bytes);
	c->error = errno;
}

/* Functions that run a scrub pass, which verifies every file once. */

static void
select_file(struct store_scrub *c)
{
	c->part = (struct scrub){.set = c->set,
	    .logs = c->s->logs,
	    .tombstones = &c->tombstones,
	    .pause = c->s->pause};
	if (c->at < c->nlogs) {
		c->part.log = c->logs[c->at].number;
		c->part.is_preserved = c->logs[c->at].is_preserved;
	} else if (c->at < c->nlogs + c->set->n)
		c->part.file = c->set->files[c->at - c->nlogs];
}

/* Flush the memtables before a scrub pass, and return whether the pass may
 * start. A scrub reads only files, so it would report a damaged entry as lost
 * if the repaired copy were still in a memtable. If the disks are full, the
 * pass starts without a flush. */
static bool
flush_first(struct store_scrub *c)
{
	struct store *s = c->s;

	if (space_readonly(s->space) || store_flush_is_stuck(s))
		return (true);
	if (c->awaited == 0)
		c->awaited = memtable_number(s->active);
	if (s->frozen != NULL)
		return (memtable_number(s->frozen) > c->awaited);
	if (memtable_number(s->active) > c->awaited ||
	    memtable_count(s->active) == 0)
		return (true);
	store_freeze(s);
	return (false);
}

static int
begin_pass(struct store_scrub *c)
{
	struct store *s = c->s;

	if (task_list_tombstones(s, &c->tombstones) == -1)
		return (-1);
	logs_list(s->logs, &c->logs, &c->nlogs);
	c->set = fileset_ref(s->set);
	c->at = 0;
	c->awaited = 0;
	c->stats.done = c->stats.total = 0;
	c->stats.damaged = c->nfindings = 0;
	for (size_t i = 0; i < c->nlogs; i++)
		c->stats.total += c->logs[i].bytes;
	for (size_t i = 0; i < c->set->n; i++)
		c->stats.total +=
		    (uint64_t)index_pages(c->set->files[i]) * 4096;
	c->stats.is_running = true;
	select_file(c);
	return (0);
}

static void
end_pass(struct store_scrub *c)
{
	fileset_unref(c->set);
	tombstones_fini(&c->tombstones);
	free(c->logs);
	c->set = NULL;
	c->logs = NULL;
	c->nlogs = 0;
	c->is_requested = false;
	c->stats.is_running = false;
}

static void
finish_pass(struct store_scrub *c)
{
	c->stats.passes++;
	bk_log(c->stats.damaged > 0 ? BK_LOG_WARNING : BK_LOG_INFO,
	    "scrub: finished: %" PRIu64 " bytes read, %" PRIu64 " damaged "
	    "locations",
	    c->stats.done, c->stats.damaged);
	end_pass(c);
	store_retry_damaged(c->s);
	if (c->stats.every > 0)
		bk_timer_set(c->timer, c->stats.every / 2);
}

static uint64_t
part_bytes(const struct store_scrub *c)
{
	uint64_t parts, bytes;

	if (c->is_requested)
		return (PART_MAX);
	parts = (uint64_t)(c->stats.every / 2 / STEP_INTERVAL) + 1;
	bytes = c->stats.total / parts;
	if (bytes < PART_MIN)
		bytes = PART_MIN;
	return (bytes < PART_MAX ? bytes : PART_MAX);
}

static void
next_step(void *arg)
{
	struct store_scrub *c = arg;
	struct store *s = c->s;

	if (c->is_busy || s->is_closing || s->has_failed)
		return;
	if (c->must_restart) {
		end_pass(c);
		c->must_restart = false;
		c->awaited = 0;
		c->is_requested = c->stats.is_running = true;
	}
	if (c->set == NULL && !flush_first(c)) {
		bk_timer_set(c->timer, REQUESTED_STEP_INTERVAL);
		return;
	}
	if (c->set == NULL && begin_pass(c) == -1) {
		bk_timer_set(c->timer, RETRY_AFTER);
		return;
	}
	if (c->at == c->nlogs + c->set->n) {
		finish_pass(c);
		return;
	}
	c->bytes = part_bytes(c);
	c->is_busy = bk_worker_thread_submit(s->writer, &c->job, false) == 0;
	if (!c->is_busy)
		bk_timer_set(c->timer, RETRY_AFTER);
}

static void
scrub_done(struct bk_thread_job *job)
{
	struct store_scrub *c = (struct store_scrub *)(void *)job;
	struct scrub *part = &c->part;

	c->is_busy = false;
	if (!job->was_run || c->s->is_closing)
		return;
	c->stats.done += part->bytes;
	c->stats.damaged += part->ndamaged;
	if (part->file == NULL && part->ndamaged > 0) {
		XARRAY_RESERVE(c->findings, c->findings_cap, c->nfindings + 1);
		c->findings[c->nfindings++] =
		    (struct finding){part->log, part->ndamaged};
	}
	for (size_t i = 0; i < part->nfound; i++)
		store_limbo_range(c->s, part->found[i].low,
		    part->found[i].high);
	if (c->result == -1) {
		bk_log(BK_LOG_WARNING, "scrub: interrupted: %s; retrying later",
		    strerror(c->error));
		bk_timer_set(c->timer, RETRY_AFTER);
		return;
	}
	if (c->result == 0) {
		c->at++;
		select_file(c);
	}
	bk_timer_set(c->timer,
	    c->is_requested ? REQUESTED_STEP_INTERVAL : STEP_INTERVAL);
}

struct store_scrub *
store_scrub_new(struct store *s)
{
	struct store_scrub *c = xcalloc(1, sizeof(*c));

	c->s = s;
	c->job = (struct bk_thread_job){.run = scrub_run, .done = scrub_done};
	c->timer = xnonnull(bk_timer_new(s->loop, next_step, c));
	return (c);
}

void
store_scrub_free(struct store_scrub *c)
{
	if (c == NULL)
		return;
	if (c->set != NULL)
		end_pass(c);
	bk_timer_free(c->timer);
	free(c->findings);
	free(c);
}

void
store_scrub_every(struct store *s, int64_t ns)
{
	struct store_scrub *c = s->scrub;
	bool was = c->stats.every > 0;

	c->stats.every = ns;
	if (ns > 0 && c->set == NULL)
		bk_timer_set(c->timer, ns / 2);
	else if (ns == 0 && was && !c->is_requested) {
		bk_timer_stop(c->timer);
		if (c->set != NULL && !c->is_busy)
			end_pass(c);
	}
}

void
store_scrub(struct store *s)
{
	if (!s->scrub->is_requested)
		s->scrub->must_restart = true;
	s->scrub->is_requested = true;
	s->scrub->stats.is_running = true;
	bk_timer_set(s->scrub->timer, 0);
}

void
store_scrubbing(const struct store *s, struct store_scrubbing *f)
{
	const struct store_scrub *c = s->scrub;

	*f = c->stats;
	f->remaining = f->damaged;
	for (size_t i = 0; i < c->nfindings; i++)
		if (logs_dir(s->logs, c->findings[i].log) == NULL)
			f->remaining -= c->findings[i].ndamaged;
}
