/*
 * store_compact.c - runs compactions at the configured rate.
 *
 * The output log needs a higher number than all existing logs, because it holds
 * the newest copies of its entries. Its number must also be lower than the log
 * number of every unflushed memtable, so that changes made during the
 * compaction take precedence. The active memtable is therefore flushed first,
 * and the next memtable skips one log number.
 */
#include "bk-bookied/store/maintenance/store_compact_choice.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "bk-bookied/io/disk.h"
#include "bk-bookied/jobs/packer.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define STEPS_PER_SECOND 20
#define STEP_UNBOUND (UINT64_C(8) << 20)
/* A step of a recompression handles about one batch, which takes a few ms. */
#define STEP_RECOMPRESS (UINT64_C(16) << 10)
/* A copy of recompressed logs counts as recompressed unless more than 1/ENCODED_SHARE
 * of it was encoded anew, at the usual level. */
#define ENCODED_SHARE 8
#define RETRY_AFTER (60 * BK_SECOND)
/* The delay before compaction is retried after repeated failures on a full
 * disk. The first retry uses RETRY_FULL. */
#define RETRY_FULL_AGAIN (10 * BK_SECOND)

struct compacting {
	struct task task; /* This member must be the first. */
	struct compact_config config;
	/* State of the copying work, or NULL until the first step has run. */
	struct compact *compact;
	struct compacted result;
	uint32_t old[COMPACT_LOGS];
	uint64_t bytes; /* Bytes of I/O in the current step. */
	int64_t began;  /* Start time of the current step. */
	/* Result of the last compact_step(): 1 if work remains, 0 if the
	 * compaction is finished, or -1 after an error. */
	int more;
	bool is_stepping;   /* The writer thread is running a step. */
	bool copies_marked; /* All input logs have been recompressed. */
};

static void
compacting_free(struct compacting *c)
{
	compact_free(c->compact);
	index_unref(c->result.index);
	task_fini(&c->task);
	free(c);
}

/* Functions that reserve a log number for the compaction's output. */

static bool
is_number_usable(const struct store *s)
{
	uint32_t number = s->tasks->number;

	return (number != 0 &&
	    (s->set->n == 0 || index_high(s->set->files[0]) < number) &&
	    (s->frozen == NULL || memtable_number(s->frozen) > number));
}

/* Reserve a log number for the compaction's output. The number becomes usable
 * once all memtables with lower log numbers have been flushed, so start to
 * flush the active memtable. If that memtable is empty, give it a higher number
 * instead. */
static void
reserve_number(struct store *s)
{
	if (s->frozen != NULL)
		/* A flush is still running, so another cannot start. A later
		 * call will reserve the log number. */
		return;
	s->tasks->number = s->next_log++;
	if (memtable_count(s->active) == 0)
		memtable_renumber(s->active, s->next_log++);
	else
		store_freeze(s);
}

/* Functions that run a compaction. */

/* Make the output log part of the storage on disk, and then mark it if it needs no
 * recompression. */
static int
commit_output(struct compacting *c)
{
	struct store *s = c->task.s;
	struct compacted *r = &c->result;

	if (store_commit_log(s, &r->index, r->log_bytes) == -1)
		return (-1);
	if (c->config.recompresses ||
	    (c->copies_marked && r->encoded <= r->log_bytes / ENCODED_SHARE))
		marks_add(&s->tasks->marks, s->logs, c->config.number,
		    r->log_bytes);
	return (0);
}

static void
compact_run(struct bk_thread_job *job)
{
	struct compacting *c = (struct compacting *)(void *)job;

	c->task.error = 0;
	c->more = -1;
	if (c->compact == NULL)
		c->compact = compact_new(&c->config);
	if (c->compact != NULL)
		c->more = compact_step(c->compact, &c->bytes);
	if (c->more == 0) {
		compact_take(c->compact, &c->result);
		if (c->result.index != NULL)
			c->more = commit_output(c);
	}
	if (c->more == -1)
		c->task.error = errno;
}

static void
next_step(struct store *s, struct compacting *c)
{
	uint64_t rate = s->tasks->rate;

	c->bytes = rate == 0 ? STEP_UNBOUND : rate / STEPS_PER_SECOND + 1;
	if (c->config.recompresses)
		c->bytes = MIN(c->bytes, STEP_RECOMPRESS);
	c->began = bk_clock_now();
	c->is_stepping =
	    bk_worker_thread_submit(s->writer, &c->task.job, false) == 0;
	if (!c->is_stepping)
		bk_timer_set(s->tasks->compact, BK_SECOND);
}

/* Free the compaction, and allow other tasks to start. */
static void
end_compaction(struct store *s, struct compacting *c)
{
	s->tasks->compacting = NULL;
	s->tasks->number = 0;
	task_end(&c->task);
	compacting_free(c);
}

static const char *
error_text(int error)
{
	if (error == PACKER_MISMATCH)
		return ("a new batch differs from its source");
	return (
	    error == EBADMSG ? "an index file is damaged" : strerror(error));
}

/* End the request for recompression. Unlike compact_failed(), this neither delays plain
 * compactions nor excludes the input logs from them. */
static void
recompress_failed(struct store *s, struct compacting *c)
{
	int error = c->task.error;

	bk_log(BK_LOG_WARNING,
	    "%s: recompression failed, and the old entry logs are kept: %s",
	    c->config.dir, error_text(error));
	s->tasks->recompression.state =
	    disk_is_full(error) ? RECOMPRESS_NO_SPACE : RECOMPRESS_FAILED;
	end_compaction(s, c);
	task_start_next(s);
}

static void
compact_failed(struct store *s, struct compacting *c)
{
	struct store_tasks *t = s->tasks;
	int64_t now = bk_clock_now(), delay = RETRY_AFTER;
	bool is_repeated = t->retry_at != 0 && now - t->retry_at < RETRY_AFTER;
	int error = c->task.error;

	if (error != ECANCELED)
		bk_log(BK_LOG_WARNING, "%s: compaction failed: %s",
		    c->config.dir, error_text(error));
	if (disk_is_full(error)) {
		space_full(s->space, c->config.dir);
		delay = is_repeated ? RETRY_FULL_AGAIN : RETRY_FULL;
		/* If the disk was full twice in a row, cancel the operator's
		 * compaction request. The operator's command would otherwise
		 * wait indefinitely for free space. */
		t->is_requested = t->is_requested && !is_repeated;
	} else if (!disk_is_exhausted(error))
		mark_bad(t, c->old, c->config.nold);
	t->retry_at = now + delay;
	bk_timer_set(t->compact, delay);
	end_compaction(s, c);
}

/* Atomically switch readers from the input logs to the output log. */
static void
install_output(struct store *s, const struct compacting *c)
{
	const struct compacted *r = &c->result;
	struct fileset *set = fileset_with(s->set, r->index);

	logs_add_replacement(s->logs, c->config.dir, c->config.number,
	    r->log_bytes, r->replaced, r->nreplaced);
	fileset_unref(s->set);
	s->set = set;
}

static void
update_stats(struct store *s, const struct compacting *c)
{
	struct store_compaction *f = &s->tasks->stats;
	uint64_t freed;

	f->replaced += c->result.nreplaced;
	if (c->config.recompresses)
		f->recompressed += c->result.nreplaced;
	f->copied += c->result.log_bytes;
	freed =
	    mark_compacted(s->tasks, c->result.replaced, c->result.nreplaced);
	freed -= c->result.log_bytes < freed ? c->result.log_bytes : freed;
	f->freed += freed;
	bk_log(BK_LOG_INFO,
	    "compaction: replaced %zu entry logs with log %08" PRIx32 " "
	    "and freed %" PRIu64 " bytes",
	    c->result.nreplaced, c->config.number, freed);
}

static void
put_in_limbo(struct store *s, const struct bk_runs *ledgers)
{
	for (size_t i = 0; i < ledgers->set.n; i++) {
		struct bk_run r = bk_runs_at(ledgers, i);

		for (int64_t id = r.last; id >= r.first; id--)
			if (store_limbo_begin(s, &id, 1) == -1)
				store_limbo_range(s, id, id);
	}
}

static void
compact_finish(struct store *s, struct compacting *c)
{
	uint32_t replaced[COMPACT_LOGS];
	size_t n = c->result.nreplaced;

	if (c->result.index != NULL) {
		put_in_limbo(s, &c->result.unverified);
		install_output(s, c);
		update_stats(s, c);
	}
	if (c->result.is_damaged)
		store_limbo_range(s, c->result.damage.low,
		    c->result.damage.high);
	if (!c->config.is_trial)
		mark_bad(s->tasks, c->result.bad, c->result.nbad);
	memcpy(replaced, c->result.replaced, n * sizeof(replaced[0]));
	end_compaction(s, c);
	/* Remove the replaced logs. If that fails, the next search for unused
	 * logs removes them. */
	if (n == 0 || !task_start_removal(s, replaced, n))
		task_start_next(s);
	store_reclaim(s);
}

static void
compact_done(struct bk_thread_job *job)
{
	struct compacting *c = (struct compacting *)(void *)job;
	struct store *s = c->task.s;
	uint64_t rate = s->tasks->rate;
	int64_t next = c->began, now = bk_clock_now(), rest = 0;

	if (!job->was_run || s->is_closing)
		/* The storage is closing, and store_close() frees `c`. */
		return;
	c->is_stepping = false;
	if (c->more == -1 && c->config.recompresses) {
		recompress_failed(s, c);
	} else if (c->more == -1) {
		compact_failed(s, c);
	} else if (c->more == 0) {
		compact_finish(s, c);
	} else {
		if (rate > 0)
			next += (int64_t)((double)c->bytes / (double)rate *
			    BK_SECOND);
		if (c->config.recompresses)
			rest = recompress_rest(s, now - c->began);
		bk_timer_set(s->tasks->compact, MAX(next - now, rest));
		task_compact_interrupt(s);
	}
}

void
task_compact_interrupt(struct store *s)
{
	struct compacting *c = s->tasks->compacting;
	bool is_between_steps = c != NULL && !c->is_stepping && c->more == 1;

	if (!is_between_steps || !c->config.recompresses ||
	    !recompress_gives_way(s, &c->config))
		return;
	bk_timer_stop(s->tasks->compact);
	end_compaction(s, c);
	task_start_next(s);
}

void
task_compact_due(void *arg)
{
	struct store_tasks *t = arg;
	struct compacting *c = t->compacting;

	if (c == NULL)
		task_start_next(t->s);
	else if (c->more == 0)
		compact_finish(t->s, c);
	else if (t->paused_until > bk_clock_now()) {
		end_compaction(t->s, c);
		task_start_next(t->s);
	} else
		next_step(t->s, c);
}

/* Return whether compaction is paused or is waiting to retry after a failure.
 * If so, set the compaction timer to the end of the wait. */
static bool
is_postponed(struct store_tasks *t)
{
	int64_t now = bk_clock_now();
	int64_t until =
	    t->paused_until > t->retry_at ? t->paused_until : t->retry_at;

	if (until <= now)
		return (false);
	bk_timer_set(t->compact, until - now);
	return (true);
}

/* Try to reserve a number for the compaction's output log, unless a usable
 * number is already reserved. Return whether the number can be used now. */
static bool
has_number(struct store *s)
{
	if (!is_number_usable(s))
		reserve_number(s);
	return (is_number_usable(s));
}

/* Initialize the compaction's task and configuration. Return -1 on ENOMEM. */
static int
prepare(struct store *s, struct compacting *c)
{
	if (task_init(&c->task, s, compact_run, compact_done) == -1)
		return (-1);
	c->more = 1;
	c->config.set = c->task.set;
	c->config.logs = s->logs;
	c->config.tombstones = &c->task.tombstones;
	c->config.old = c->old;
	c->config.number = s->tasks->number;
	c->config.compresses = s->compresses;
	c->config.pause = s->pause;
	c->copies_marked = are_marked(s->tasks, &c->config);
	return (0);
}

bool
task_start_compact(struct store *s)
{
	struct store_tasks *t = s->tasks;
	struct compacting *c;

	if (is_postponed(t))
		return (false);
	c = xcalloc(1, sizeof(*c));
	c->config.dir = space_choose(s->space);
	if (t->usage.n == 0 || !choose_logs(s, &c->config, c->old)) {
		/*
		 * No entry log is worth compacting, so the operator's request
		 * for compaction, if any, is complete. Keep the request only if
		 * the live data is about to be recounted, because the new count
		 * may find more logs to compact.
		 */
		t->is_requested = t->is_requested && t->count_requested;
		if (!recompress_choose(s, &c->config, c->old)) {
			free(c);
			return (false);
		}
	}
	if (!has_number(s) || prepare(s, c) == -1) {
		free(c);
		return (false);
	}
	bk_timer_stop(t->compact);
	space_set_copy(s->space, c->config.dir, c->config.number);
	t->compacting = c;
	if (c->config.is_trial)
		t->damage_tried = c->old[0];
	t->merges_fragments = false;
	t->is_busy = true;
	next_step(s, c);
	return (true);
}

void
task_compact_free(struct store_tasks *t)
{
	if (t->compacting != NULL)
		compacting_free(t->compacting);
	free(t->bad_logs);
}

/* Functions that let an operator control and inspect compaction. */

void
store_compact(struct store *s)
{
	struct store_tasks *t = s->tasks;

	t->is_requested = t->merges_fragments = true;
	t->retry_at = 0;
	t->count_requested = true;
	store_retry_damaged(s);
	t->count_due = true;
	task_compact_interrupt(s);
	task_start_next(s);
}

void
store_compact_pause(struct store *s, int64_t ns)
{
	s->tasks->paused_until = ns > 0 ? bk_clock_now() + ns : 0;
	/* If no compaction is running, check now whether one may start. A
	 * running compaction checks `paused_until` before its next step. */
	if (s->tasks->compacting == NULL)
		task_start_next(s);
}

void
store_compact_rate(struct store *s, uint64_t bytes)
{
	s->tasks->rate = bytes;
}

void
store_compaction(const struct store *s, struct store_compaction *f)
{
	const struct store_tasks *t = s->tasks;
	int64_t left = t->paused_until - bk_clock_now();
	bool is_compacting =
	    t->compacting != NULL && !t->compacting->config.recompresses;

	*f = t->stats;
	f->rate = t->rate;
	f->is_running = is_compacting || (t->is_requested && left <= 0);
	f->is_recompressing = t->recompression.state == RECOMPRESS_RUNNING;
	f->pause = left > 0 ? left : 0;
	f->log_bytes = logs_bytes(s->logs);
	f->live_bytes = s->stats.live_bytes;
}
