/*
 * ingest_finish.c - the last steps of bk-add and hub-pub. They find the input
 * that is not stored, save it to the --unacked file and choose the exit status.
 */
#include "tool/ingest_impl.h"

#include "base/log/log.h"
#include "tool/async_stdout.h"
#include "tool/interrupt.h"
#include "tool/unacked.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>
#include <unistd.h>

/* After a signal, the rest of a pipe or socket is copied to the --unacked file,
 * but such input may never end. DRAIN_IDLE limits each wait for more data, and
 * DRAIN_TOTAL limits the whole copy. */
#define DRAIN_IDLE (2 * BK_SECOND)
#define DRAIN_TOTAL (10 * BK_SECOND)

static void
save_item(struct bk_ingest *f, size_t source, struct bk_split_entry cut)
{
	if (!f->has_rest) {
		f->source = source;
		f->number = cut.number;
	}
	f->has_rest = true;
	if (f->unacked != NULL)
		bk_unacked_put_item(f->unacked, source, cut.payload, cut.ended);
}

/* Empty the queue of pending entries or messages. Those already acknowledged
 * count as stored, and the others go to the --unacked file. */
static void
save_pending(struct bk_ingest *f)
{
	const struct bk_pending_item *item;

	while ((item = bk_pending_first(f->pending)) != NULL) {
		if (item->stored) {
			bk_ingest_pop(f);
			continue;
		}
		save_item(f, item->source,
		    (struct bk_split_entry){.payload =
						bk_pending_payload(f->pending),
			.number = item->number,
			.ended = item->ended});
		(void)bk_pending_pop(f->pending, 1);
	}
}

/* Report a failure to close the destination (a named log or topic). Log an
 * error if some input is unacknowledged. Also log an error if acknowledged
 * entries may be lost, because the ledger was deleted, has unreadable metadata
 * or was closed without those entries. In all other cases, log only a
 * warning. */
static void
check_close(struct bk_ingest *f)
{
	if (f->failed != BK_OK || f->closed == BK_OK)
		return;
	if (f->has_rest ||
	    (f->nstored > 0 &&
		(f->closed == BK_ENOLEDGER || f->closed == BK_EBADMETA ||
		    f->closed == BK_ECLOSED))) {
		f->failed = f->closed;
		bk_log(BK_LOG_ERROR, "%s: %s", f->spec->target,
		    bk_status_text(f->failed));
	} else
		bk_log(BK_LOG_WARNING,
		    "%s: could not be closed: %s; all entries are stored",
		    f->spec->target, bk_status_text(f->closed));
}

static int
exit_status(const struct bk_ingest *f)
{
	int status = bk_status_exit(f->failed);

	if (f->failed != BK_OK)
		return (status == EX_UNAVAILABLE &&
			    bk_pending_pushed(f->pending) > 0 ?
			EX_TEMPFAIL :
			status);
	if (bk_input_exit(f->input) != 0)
		return (bk_input_exit(f->input));
	if (f->bad != 0)
		return (f->bad);
	if (f->output_error != 0)
		return (EX_IOERR);
	return (f->has_rest ? EX_TEMPFAIL : bk_status_exit(f->refused));
}

static void
report(const struct bk_ingest *f)
{
	bool explained = bk_input_exit(f->input) != 0 || f->bad != 0 ||
	    (!f->opened && f->failed != BK_OK) || f->ops.next != NULL;

	/* Log where the unacknowledged input starts. Like other Unix filters,
	 * stay silent if the reader of standard output has exited (EPIPE). */
	if (f->has_rest && !explained && f->output_error != EPIPE)
		bk_log(BK_LOG_ERROR, "%s: unacknowledged input starts at %s",
		    f->spec->target,
		    bk_input_position(f->input, f->source, f->number));
	if (!f->is_parent)
		bk_log(BK_LOG_INFO, "%s: %llu %s", f->spec->target,
		    (unsigned long long)f->nstored, f->spec->what);
}

/* Write as much to standard output as possible without blocking. Returns
 * whether unwritten output remains. */
static bool
flush_output(struct bk_ingest *f)
{
	if (f->out == NULL || f->output_error != 0)
		return (false);
	bk_async_stdout_flush(f->out);
	return (f->output_error == 0 && !bk_async_stdout_empty(f->out));
}

static void
wait_for_output(struct bk_ingest *f)
{
	if (!bk_interrupt_wait(STDOUT_FILENO, POLLOUT, f->deadline) &&
	    bk_clock_now() >= f->deadline)
		f->output_error = EINTR;
	bk_ingest_handle_signals(f);
}

static int
drain_put(void *arg, size_t source, struct bk_bytes bytes)
{
	struct bk_ingest *f = arg;

	if (bytes.len > 0)
		f->has_rest = true;
	return (bk_unacked_put(f->unacked, source, bytes));
}

static bool
drain_wait(void *arg, int fd)
{
	struct bk_ingest *f = arg;
	int64_t idle = BK_FOREVER, now;
	struct stat st;

	/* An idle input may never end, so let the user see the input saved so far. */
	if (f->signo == 0 &&
	    !bk_interrupt_wait(fd, POLLIN, bk_clock_now() + DRAIN_IDLE))
		bk_unacked_publish(f->unacked);
	do {
		bk_ingest_handle_signals(f);
		now = bk_clock_now();
		if (f->signo == 0)
			continue;
		if (idle == BK_FOREVER)
			idle = now + DRAIN_IDLE;
		if (f->stop_requested && f->drain_deadline == 0)
			f->drain_deadline = now + DRAIN_TOTAL;
		/* After a signal, stop copying the input once it has been idle
		 * for DRAIN_IDLE or the copy has taken DRAIN_TOTAL. For a
		 * terminal or other character device, stop at once, because its
		 * input may never end. */
		if (now >= idle ||
		    (f->stop_requested && now >= f->drain_deadline) ||
		    (fstat(fd, &st) == 0 && S_ISCHR(st.st_mode)))
			return (false);
	} while (!bk_interrupt_wait(fd, POLLIN, idle));
	return (true);
}

static bool
is_success(const struct bk_ingest *f)
{
	return (exit_status(f) == EX_OK && bk_ingest_signal(f) == 0);
}

/* Complete and close the --unacked file. Returns false after an I/O error. */
static bool
save_unread(struct bk_ingest *f)
{
	static const struct bk_input_drain_ops ops = {drain_put, drain_wait};
	int closed;

	if (f->unacked == NULL)
		return (true);
	bk_input_drain(f->input, is_success(f), &ops, f);
	closed = bk_unacked_close(f->unacked);
	f->unacked = NULL;
	return (closed == 0 && bk_input_exit(f->input) != EX_IOERR);
}

int
bk_ingest_finish(struct bk_ingest *f)
{
	bool saved;

	save_pending(f);
	check_close(f);
	if (f->has_next_item)
		save_item(f, f->next_item.source, f->next_item.cut);
	if (!f->has_rest)
		f->has_rest = f->ops.next != NULL ?
		    f->ops.has_rest(f->arg) :
		    bk_input_has_rest(f->input, &f->source, &f->number);
	/* Flush standard output before saving the input, because the process
	 * that writes the input may be waiting for that output. After a signal,
	 * do not wait for a slow reader of standard output. */
	while (flush_output(f) && f->signo == 0)
		wait_for_output(f);
	report(f);
	saved = is_success(f) || save_unread(f);
	while (flush_output(f))
		wait_for_output(f);
	if (f->output_error != 0 && f->output_error != EPIPE)
		bk_log(BK_LOG_ERROR, "standard output: %s",
		    strerror(f->output_error));
	/* A write error on standard output may just have turned a successful
	 * run into a failure. The unread input must then be saved after all.
	 * save_unread() does nothing if it has already run. */
	return (saved && save_unread(f) ? exit_status(f) : EX_IOERR);
}

/* The input that the exit handler copies to the --unacked file if the program
 * exits before it calls bk_ingest_new(). NULL if there is nothing to copy. */

static const struct bk_ingest_spec *exit_spec;

static void
save_at_exit(void)
{
	static const struct bk_ingest_ops unused;
	struct bk_ingest *f;

	if (exit_spec == NULL || exit_spec->unacked == NULL ||
	    bk_ingest_new(exit_spec, &unused, NULL, &f) != 0)
		return;
	bk_ingest_opened(f, BK_ECONFIG);
	(void)bk_ingest_finish(f);
	bk_ingest_free(f);
}

void
bk_ingest_save_at_exit(const struct bk_ingest_spec *spec)
{
	exit_spec = spec;
	if (spec != NULL)
		(void)atexit(save_at_exit);
}
