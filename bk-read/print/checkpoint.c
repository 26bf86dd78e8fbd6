/*
 * checkpoint.c - decides when to update the cursor file.
 *
 * The consumer is the process that reads bk-read's output. An entry's position
 * is saved only after the consumer has read that entry from standard output.
 * The next run may therefore repeat entries, but it skips none. To achieve
 * this, each position is queued with the output offset at which its entry ends.
 * With --tally, all positions instead wait for the end of the result.
 */
#include "bk-read/print/checkpoint.h"

#include "base/backoff.h"
#include "base/log/log.h"
#include "base/xalloc.h"
#include "tool/async_stdout.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sysexits.h>

#define SAVE_INTERVAL (250 * BK_MS)
#define SIGNAL_GRACE (2 * BK_SECOND)
/* A consumer that reads nothing for this long causes one warning. */
#define NOTICE_DELAY (60 * BK_SECOND)
#define POLL_MAX (100 * BK_MS)
/* The queue of cursor positions is pruned after every this many additions.
 * Pruning removes the positions of entries that the consumer has already
 * read. */
#define PRUNE_EVERY 4096
#define NO_RESULT INT64_MAX

static const int stop_signals[] = {SIGHUP, SIGINT, SIGTERM};
#define NSIGNALS (sizeof(stop_signals) / sizeof(*stop_signals))

struct mark {
	int64_t offset;
	struct checkpoint_log *log;
	struct cursor cursor;
};

struct checkpoint {
	struct run *run;
	struct output *out;
	/* Queue of cursor positions (struct mark) that cannot be saved until
	 * their entries have been read from standard output, oldest first. */
	struct bk_buf marks;
	uint64_t npruned; /* The number of marks that have left the queue. */
	int64_t pruned;   /* Offset of the last mark that left the queue. */
	/* The list of the sources that have a position to save. */
	struct checkpoint_log *unsaved;
	/* With --tally, the offset at which the result ends, or NO_RESULT. Otherwise 0. */
	int64_t result_end;
	int status; /* Exit status of the first failure. */
	bool has_explained_wait;
	int64_t saved_at; /* Monotonic time of the last update of the file. */
	struct bk_timer *timer, *flush_timer;
	struct bk_signal *signals[NSIGNALS];
};

static size_t
count_marks(const struct checkpoint *c)
{
	return (bk_buf_len(&c->marks) / sizeof(struct mark));
}

static struct mark
mark_at(const struct checkpoint *c, size_t i)
{
	struct mark m;

	memcpy(&m, bk_buf_head(&c->marks) + i * sizeof(m), sizeof(m));
	return (m);
}

/* Makes m->cursor the position that the next update of the cursor file saves
 * for its log or ledger. */
static void
set_consumed(struct checkpoint *c, const struct mark *m)
{
	if (m->log->unsaved.kind == CURSOR_NONE) {
		m->log->next_unsaved = c->unsaved;
		c->unsaved = m->log;
	}
	m->log->unsaved = m->cursor;
}

/* Record that the consumer has read the output up to byte `offset`. The cursor
 * positions of those entries are removed from the queue, and the newest
 * position of each log or ledger becomes the position to save. */
static void
prune(struct checkpoint *c, int64_t offset)
{
	while (count_marks(c) > 0 && mark_at(c, 0).offset <= offset) {
		struct mark m = mark_at(c, 0);

		set_consumed(c, &m);
		c->pruned = m.offset;
		c->npruned++;
		bk_buf_consume(&c->marks, sizeof(struct mark));
	}
}

/* Stages the positions that the consumer has reached for the next write of the file. */
static void
stage_positions(struct checkpoint *c)
{
	int64_t consumed = output_consumed(c->out);

	if (consumed < c->result_end)
		return;
	prune(c, consumed);
	for (; c->unsaved != NULL; c->unsaved = c->unsaved->next_unsaved) {
		if (c->status == EX_OK)
			c->status = cursor_set(&c->run->cursors,
			    c->unsaved->source, c->unsaved->unsaved);
		c->unsaved->unsaved.kind = CURSOR_NONE;
	}
}

void
checkpoint_release(struct checkpoint *c)
{
	c->result_end = output_queued(c->out);
}

int
checkpoint_flush(struct checkpoint *c)
{
	struct cursor_file *file = &c->run->cursors;

	if (file->changed != NULL && c->status == EX_OK) {
		c->status =
		    output_sync(c->out) == 0 ? cursor_write(file) : EX_IOERR;
		c->saved_at = bk_clock_now();
	}
	if (c->status != EX_OK) {
		cursor_forget_changes(file);
		run_stop(c->run);
	}
	return (c->status);
}

int
checkpoint_save(struct checkpoint *c)
{
	stage_positions(c);
	return (checkpoint_flush(c));
}

int
checkpoint_save_soon(struct checkpoint *c)
{
	int64_t delay = c->saved_at + SAVE_INTERVAL - bk_clock_now();

	stage_positions(c);
	if (c->run->n == 1 || delay <= 0 || c->status != EX_OK)
		return (checkpoint_flush(c));
	bk_timer_set(c->flush_timer, delay);
	return (EX_OK);
}

/* The wait has no limit, because the consumer would still get the unread output, and the
 * next run would repeat it. */
int
checkpoint_finish(struct checkpoint *c, const char *source)
{
	struct run *run = c->run;
	int64_t pause = 0, last_consumed = -1, consumed, notice_at = 0;

	while ((count_marks(c) > 0 || run->o->tally) &&
	    output_error(c->out) == 0 &&
	    (consumed = output_consumed(c->out)) < output_queued(c->out)) {
		if (consumed != last_consumed) {
			last_consumed = consumed;
			notice_at = bk_clock_now() + NOTICE_DELAY;
		} else if (!c->has_explained_wait &&
		    bk_clock_now() >= notice_at) {
			c->has_explained_wait = true;
			bk_log(BK_LOG_WARNING,
			    "%s: waiting until standard output has been read, to "
			    "save cursor %s; a parent process must read the output "
			    "before it waits for bk-read",
			    source, run->o->cursor);
		}
		(void)bk_sleep(run->s->env,
		    bk_backoff(&pause, BK_MS, POLL_MAX));
	}
	return (checkpoint_save_soon(c));
}

static void
on_timer(void *arg)
{
	struct checkpoint *c = arg;

	if (checkpoint_save(c) == EX_OK && count_marks(c) > 0)
		bk_timer_set(c->timer, SAVE_INTERVAL);
}

static void
on_flush_timer(void *arg)
{
	(void)checkpoint_flush(arg);
}

/* Takes the unread entries back from a pipe, completes any entry that the consumer
 * has begun, saves the cursor, and terminates the process with the same signal. */
static void
on_signal(void *arg, int signo)
{
	struct checkpoint *c = arg;
	int64_t end = c->pruned, written;

	output_recall(c->out);
	written = output_written(c->out);
	for (size_t i = 0; i < count_marks(c) && end < written; i++)
		end = mark_at(c, i).offset;
	end = MAX(end, written);
	/* Stop reading first, because output_end_at() discards queued entries.
	 * Printing later entries after that would leave a gap in the output. */
	run_stop(c->run);
	output_end_at(c->out, end, bk_clock_now() + SIGNAL_GRACE);
	(void)checkpoint_save(c);
	bk_end_by_signal(signo);
}

void
checkpoint_record(struct checkpoint *c, struct checkpoint_log *log,
    struct cursor cursor)
{
	struct mark m;

	if (c == NULL || output_error(c->out) != 0)
		return;
	m = (struct mark){output_queued(c->out), log, cursor};
	if (count_marks(c) == 0 && c->unsaved == NULL)
		bk_timer_set(c->timer, SAVE_INTERVAL);
	/* A position can normally be saved only once the consumer has read the
	 * output before it. Nothing has been printed from this log or ledger
	 * yet, so its position can be saved without waiting. */
	if (!log->printed || c->run->o->tally) {
		set_consumed(c, &m);
	} else {
		xbuf_put(&c->marks, &m, sizeof(m));
		log->last_mark = c->npruned + count_marks(c);
		if (count_marks(c) % PRUNE_EVERY == 0)
			prune(c, output_consumed(c->out));
	}
}

void
checkpoint_advance(struct checkpoint *c, struct checkpoint_log *log,
    struct cursor cursor)
{
	size_t i;

	if (c == NULL || log->last_mark <= c->npruned ||
	    output_error(c->out) != 0) {
		checkpoint_record(c, log, cursor);
		return;
	}
	i = (size_t)(log->last_mark - c->npruned - 1);
	memcpy(c->marks.data + c->marks.start + i * sizeof(struct mark) +
		offsetof(struct mark, cursor),
	    &cursor, sizeof(cursor));
}

struct checkpoint *
checkpoint_new(struct run *run, struct output *out)
{
	struct checkpoint *c = xcalloc(1, sizeof(*c));
	struct sigaction inherited;
	bool ok = true;

	c->run = run;
	c->out = out;
	c->result_end = run->o->tally ? NO_RESULT : 0;
	c->saved_at = bk_clock_now() - SAVE_INTERVAL;
	bk_buf_init(&c->marks);
	c->timer = xnonnull(bk_timer_new(run->s->loop, on_timer, c));
	c->flush_timer =
	    xnonnull(bk_timer_new(run->s->loop, on_flush_timer, c));
	for (size_t i = 0; ok && i < NSIGNALS; i++) {
		if (sigaction(stop_signals[i], NULL, &inherited) == 0 &&
		    inherited.sa_handler == SIG_IGN)
			continue;
		c->signals[i] =
		    bk_signal_new(run->s->loop, stop_signals[i], on_signal, c);
		ok = c->signals[i] != NULL;
	}
	if (ok)
		return (c);
	checkpoint_free(c);
	return (NULL);
}

void
checkpoint_free(struct checkpoint *c)
{
	if (c == NULL)
		return;
	for (size_t i = 0; i < NSIGNALS; i++)
		bk_signal_free(c->signals[i]);
	bk_timer_free(c->timer);
	bk_timer_free(c->flush_timer);
	bk_buf_fini(&c->marks);
	free(c);
}
