/*
 * output_pipe.c - sizes the writes to a pipe, and finds out which reads count.
 *
 * A reader may fail while it works through its buffer, so a read counts only once the
 * reader reads again. The last message is therefore kept until the pipe is empty. A read
 * that gets just that one message counts at once.
 *
 * The first writes are small and each waits for an empty pipe, so that a reader which
 * fails early has little in its buffer. They also reveal a reader without a buffer.
 */
#include "hub-sub/print/output_impl.h"

#include <assert.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#define FIRST_BATCH 2
/* After a write of this size, the following ones no longer wait for an empty pipe. */
#define BULK_MESSAGES 2048
#define BULK_BYTES (64 << 10)
/* A program that reads ahead asks for at least this many bytes at once. */
#define READ_AHEAD_MIN 512
/* A program that reads ahead causes fewer reports than this for one write. */
#define COUNTED_BYTES_MIN 8
/* It causes at most one fewer than this: a read, a read of the empty pipe, and its exit. */
#define TINY_BYTES_MIN 4
/* Reads of the empty pipe and the reader's exit add up to this many reports. */
#define EXTRA_REPORTS 4
/* The limits of the delay between a write and the first poll. */
#define FIRST_POLL_MIN (BK_MS / 50)
#define FIRST_POLL_MAX (16 * BK_MS)
/* That delay grows if a write needs more polls than this. */
#define POLLS_EXPECTED 3
/* While reads are reported, a poll can only find the output of another writer. */
#define POLL_REPORTED BK_SECOND

void
output_pipe_init(struct output *o)
{
	const struct options *options = o->options;
	struct stat st;

	o->is_piped = o->ack == ACK_READ && fstat(STDOUT_FILENO, &st) == 0 &&
	    S_ISFIFO(st.st_mode);
	o->pipe.has_fixed_window = options->prefs.window != 0 &&
	    !options->grows_window && !options->adaptive;
	o->pipe.batch = FIRST_BATCH;
	o->pipe.first_poll = FIRST_POLL_MIN;
}

static uint64_t
written(const struct output *o)
{
	return ((uint64_t)bk_async_stdout_written(o->stream));
}

/* Return the offset of the last message. */
static uint64_t
last_start(const struct output *o)
{
	assert(o->count > 0);
	return (output_pending(o, o->count - 1)->start);
}

/* Return true if further output depends on the next read. */
static bool
is_read_awaited(const struct output *o)
{
	const struct output_pipe *p = &o->pipe;
	const bool delays_others =
	    !p->is_bulk && o->count > 0 && p->write_end < last_start(o);

	return (p->has_fixed_window || o->finishing || delays_others ||
	    (o->options->adaptive && p->watch != NULL));
}

int64_t
output_pipe_first_poll(const struct output *o)
{
	return (MAX(o->pipe.first_poll, is_read_awaited(o) ? 0 : POLL_MIN));
}

void
output_poll_after(struct output *o, int64_t delay)
{
	const struct output_pipe *p = &o->pipe;

	o->pause = delay;
	if (p->watch != NULL) {
		/* In a steady stream, one poll covers many reads. */
		const bool wants = is_read_awaited(o) || delay > POLL_MIN;
		const bool has_deadline =
		    o->finishing && o->give_up != BK_FOREVER;

		read_watch_want(p->watch, wants);
		if (wants && p->has_reports)
			delay = has_deadline ? POLL_MAX : POLL_REPORTED;
		else if (wants && p->read == 0)
			delay = MAX(delay, FIRST_POLL_MAX);
	}
	if (delay < POLL_MIN) {
		bk_timer_stop(o->poll_timer);
		fine_timer_set(o->fine_timer, delay);
	} else {
		bk_timer_set(o->poll_timer, delay);
	}
}

void
output_pipe_take_reports(struct output *o)
{
	struct output_pipe *p = &o->pipe;

	if (p->watch != NULL)
		p->reports += read_watch_take(p->watch);
	p->has_reports |= p->reports > 0;
}

/* Called when the pipe is found empty. Poll sooner next time if the first poll sufficed,
 * and later if many were wasted. */
static void
adapt_first_poll(struct output_pipe *p)
{
	if (p->polls <= 1)
		p->first_poll = MAX(p->first_poll / 2, FIRST_POLL_MIN);
	else if (p->polls > POLLS_EXPECTED)
		p->first_poll = MIN(p->first_poll * 4, FIRST_POLL_MAX);
}

/* Choose the messages that go into the empty pipe. */
static void
plan_write(struct output *o)
{
	struct output_pipe *p = &o->pipe;
	const size_t all_but_last = MAX(o->count - 1, 1);
	const size_t n =
	    p->is_bulk ? all_but_last : MIN(all_but_last, p->batch);
	const bool grows = !p->is_bulk && n == p->batch;

	p->write_end = output_pending(o, n - 1)->end;
	p->polls = 0;
	if (!p->is_bulk && output_pending(o, 0)->start == p->read)
		p->singly_end = MIN(p->read + READ_AHEAD_MIN, p->write_end);
	if (!p->has_counted)
		output_pipe_take_reports(o);
	p->reports = 0;
	if (grows)
		p->batch *= 2;
	p->is_bulk |=
	    n >= BULK_MESSAGES || p->write_end - p->read >= BULK_BYTES;
	/* Without reports, only an early poll sees a fast shell loop in the first bytes. */
	output_poll_after(o,
	    grows && !p->has_reports && !p->reads_singly ?
		FIRST_POLL_MIN :
		output_pipe_first_poll(o));
}

size_t
output_pipe_allowance(void *arg)
{
	struct output *o = arg;
	struct output_pipe *p = &o->pipe;

	if (!o->is_piped)
		return (SIZE_MAX);
	if (p->read == written(o) && p->write_end <= p->read)
		plan_write(o);
	else if (p->is_bulk)
		p->write_end = MAX(p->write_end, last_start(o));
	return ((size_t)(MAX(p->write_end, written(o)) - written(o)));
}

void
output_pipe_note_appended(struct output *o)
{
	if (o->pipe.is_bulk && o->pipe.write_end == written(o))
		bk_async_stdout_schedule(o->stream);
}

/* Return true if the reader has left data after less than a buffer's worth, as the shell's
 * "read" does. The bytes of another writer would give the same impression. */
static bool
has_stopped_early(const struct output *o, uint64_t taken)
{
	return (taken < MIN(o->pipe.singly_end, written(o)) &&
	    bk_async_stdout_holds_own_output(o->stream));
}

/* Return true if the reader has needed one read for each new byte, which shows the shell
 * even if it is too fast for a poll. Only one write is evaluated, so that a reader which
 * keeps trying the empty pipe has no further chance to match. */
static bool
has_read_bytewise(struct output *o, uint64_t taken)
{
	struct output_pipe *p = &o->pipe;
	const uint64_t bytes = taken - p->read;

	if (p->watch == NULL || p->has_counted)
		return (false);
	output_pipe_take_reports(o);
	/* A loop may break after a tiny first write, whose count must then be exact. */
	if (bytes < COUNTED_BYTES_MIN)
		return (p->read == 0 && bytes >= TINY_BYTES_MIN &&
		    p->reports >= bytes && p->reports <= bytes + 1);
	p->has_counted = true;
	read_watch_stop_counting(p->watch);
	/* The report of the last read may still be under way. */
	return (p->reports + 1 >= bytes &&
	    (taken < written(o) || p->reports <= bytes + EXTRA_REPORTS));
}

void
output_pipe_note_read(struct output *o, uint64_t taken)
{
	struct output_pipe *p = &o->pipe;

	/* Another busy writer may never let the pipe become empty. */
	p->is_bulk |= bk_async_stdout_is_crowded(o->stream);
	p->polls++;
	if (taken == p->read)
		return;
	p->reads_singly = p->reads_singly || has_stopped_early(o, taken) ||
	    has_read_bytewise(o, taken);
	p->confirmed = p->reads_singly || output_pending(o, 0)->end == taken ?
	    taken :
	    p->read;
	p->read = taken;
	p->reports = 0;
	/* Polls are cheaper than a report for each byte, or for each part of a long backlog. */
	if (p->reads_singly || p->is_bulk) {
		read_watch_free(p->watch);
		p->watch = NULL;
	}
	if (taken == written(o))
		adapt_first_poll(p);
}

size_t
output_pipe_cut(struct output *o, size_t begun)
{
	struct output_pipe *p = &o->pipe;
	const bool needs_another_read =
	    begun > 1 || (begun == 0 && p->confirmed < p->read);

	if (!o->is_piped)
		return (begun);
	p->write_end = begun > 0 ? output_pending(o, begun - 1)->end : p->read;
	p->singly_end = MIN(p->singly_end, p->write_end);
	if (needs_another_read && !p->reads_singly && begun < o->count &&
	    !topic_has_ended(output_pending(o, begun)->topic))
		return (begun + 1);
	return (begun);
}
