/*
 * store_flush_job.c - runs the flush of a frozen memtable, and resumes the work
 * that has waited for it.
 *
 * The writer thread writes the memtable to an entry log and an index file. The
 * event loop then installs those files and advances the journal's checkpoint. If
 * disk space, memory or descriptors run out, the frozen memtable is kept and the
 * flush is retried. Any other failure is fatal.
 */
#include "bk-bookied/store/store_flush.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "bk-bookied/io/disk.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* If a request was deferred for lack of memory or journal space, deliver the
 * capacity() event so that it is retried. */
static void
notify_capacity(struct store *s)
{
	if (!s->wants_capacity || s->is_closing)
		return;
	s->wants_capacity = false;
	s->events.capacity(s->arg);
}

void
store_update(struct store *s)
{
	store_flush_if_due(s);
	store_report_mode(s);
	notify_capacity(s);
}

static void
flush_run(struct bk_thread_job *job)
{
	struct store_flush *f = (struct store_flush *)(void *)job;
	struct store *s = f->s;

	f->error = 0;
	if (store_flush_write(s, s->frozen, &f->dir, s->frozen_position,
		&f->pace, &f->flushed) == -1)
		f->error = errno;
}

static void
schedule_retry(struct store_flush *f)
{
	if (disk_is_full(f->error)) {
		f->nfull++;
		space_full(f->s->space, f->dir);
	} else {
		bk_log(BK_LOG_WARNING,
		    "%s: cannot flush entries to disk: %s; retrying", f->dir,
		    strerror(f->error));
	}
	bk_timer_set(f->retry, FLUSH_RETRY_AFTER);
}

static void
flush_done(struct bk_thread_job *job)
{
	struct store_flush *f = (struct store_flush *)(void *)job;
	struct store *s = f->s;
	char what[PATH_MAX + 64];

	if (!job->was_run)
		return;
	if (f->error == 0)
		store_flush_install(s, memtable_number(s->frozen), f->dir,
		    &f->flushed);
	if (f->error == 0) {
		f->nfull = f->nremoved = 0;
		f->blocked_since = 0;
		memtable_free(s->frozen);
		s->frozen = NULL;
		journal_checkpoint(s->journal, s->frozen_position);
		/* Empty the read cache, because the new entry log may hold
		 * newer copies of cached entries. */
		cache_clear(s->cache);
		task_start_next(s);
		store_update(s);
	} else if (!disk_is_full(f->error) && !disk_is_exhausted(f->error)) {
		(void)snprintf(what, sizeof(what),
		    "%s: cannot flush entries to disk: %s", f->dir,
		    strerror(f->error));
		store_failed(s, what);
	} else if (!s->is_closing)
		schedule_retry(f);
}

struct store_flush *
store_flush_new(struct store *s)
{
	struct store_flush *f = xcalloc(1, sizeof(*f));

	f->s = s;
	f->job = (struct bk_thread_job){.run = flush_run, .done = flush_done};
	f->retry = xnonnull(bk_timer_new(s->loop, store_flush_submit, f));
	return (f);
}

void
store_flush_free(struct store_flush *f)
{
	if (f == NULL)
		return;
	bk_timer_free(f->retry);
	free(f->removed);
	free(f);
}
