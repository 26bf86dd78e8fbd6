/*
 * main.c - the entry point of bk-read, which prints the entries of each named
 * log or ledger on its command line.
 */
#include "bk-read/merge.h"

#include "base/clock.h"
#include "base/log.h"
#include "config/opt/common.h"
#include "config/opt/complete.h"
#include "connect/operand.h"
#include "tool/async_stdout.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>
#include <unistd.h>

#define STORE_POLL_MS 50
#define EXIT_GAP 1 /* Exit status if entries are missing. */

static bool
is_caught_up(const struct run *run)
{
	for (size_t i = 0; i < run->started; i++)
		if (!run->readings[i]->caught_up)
			return (false);
	return (true);
}

/*
 * Handles a failed write to standard output. If the process that reads the
 * output has exited, the cursor is saved only if that process had read all
 * available entries. A process that exits earlier, such as head(1), may have
 * read entries without processing them, and the next run must not skip those
 * entries.
 */
static void
failed(void *arg)
{
	struct run *run = arg;

	run_stop(run);
	if (output_error(run->out) != EPIPE)
		return;
	if (run->checkpoint != NULL && is_caught_up(run) &&
	    output_consumed(run->out) == output_queued(run->out)) {
		(void)checkpoint_save(run->checkpoint);
		if (run->complete)
			return;
	}
	bk_end_by_sigpipe();
}

static void
get_progress(void *arg, struct bk_progress_state *now)
{
	const struct run *run = arg;

	now->n = (uint64_t)run->nread;
	now->total = (uint64_t)run->ntotal;
	now->bytes = (uint64_t)run->nbytes;
}

/* Reads the next source, or all of them at once. Then waits until the output has
 * been read from standard output, and saves the cursor file. */
static void
read_next_sources(struct run *run)
{
	size_t first = run->started;

	sources_read_next(run);
	run->complete = run->stop || run->started == run->n;
	if (run->checkpoint != NULL && first < run->n)
		run_record_status(run,
		    checkpoint_finish(run->checkpoint,
			run->readings[first]->source));
}

static int
read_sources(struct run *run)
{
	const struct options *o = run->o;
	const struct bk_progress_work work = {
	    .target = o->target,
	    .what = "entries read",
	    .look = get_progress,
	    .arg = run,
	    .prints = true,
	};
	int error;

	run->out = output_open(run->s->loop, o, run_next_round, failed, run);
	if (run->out == NULL)
		return (bk_runtime_fail(BK_ESYS, "standard output"));
	if (o->cursor != NULL &&
	    (run->checkpoint = checkpoint_new(run)) == NULL) {
		run->status = bk_runtime_fail(BK_ENOMEM, "%s", o->cursor);
		run->stop = true;
	}
	for (size_t i = 0; o->recover && i < run->n && !run->stop; i++) {
		run_record_status(run, check_source(run->readings[i]));
		run->stop |= run->status != EX_OK;
	}
	run->progress = bk_progress_new(run->s->loop, &work);
	ahead_init(run);
	while (!run->complete && !run->stop && (run->n > 0 || o->discovers))
		read_next_sources(run);
	ahead_cancel(run);
	if (run->status == EX_OK && run->gap)
		run->status = EXIT_GAP;
	if (run->status == EX_NOINPUT || run->started < run->n)
		bk_opt_suggest_quotes();
	if (run->status == EX_OK && run->nread == 0 && !o->verify &&
	    !o->follow && o->since > bk_wall_ms())
		bk_log(BK_LOG_WARNING, "%s",
		    o->since_is_time_of_day ?
			"no entries match, because the time of --since is in the "
			"future; for an earlier day, add a date or 'yesterday'" :
			"no entries match, because the time of --since is in the "
			"future");
	bk_timer_stop(run->round);
	checkpoint_free(run->checkpoint);
	run->checkpoint = NULL;
	bk_progress_free(run->progress);
	error = output_close(run->out);
	run->out = NULL;
	if (error != 0) {
		bk_log(BK_LOG_ERROR, "standard output: %s", strerror(error));
		return (EX_IOERR);
	}
	if (o->cursor == NULL || run->left != 0)
		return (run->status);
	/* The --count limit may have been reached before some operands were
	 * read. Save their starting positions in the cursor file, so that the
	 * next run can detect whether truncation has removed entries from those
	 * logs in the meantime. */
	for (size_t i = 0; i < run->n; i++)
		if (i >= run->started || run->readings[i]->interrupted ||
		    (o->merge && !run->readings[i]->printed))
			run_record_status(run,
			    save_unread_source(run->readings[i]));
	return (run->status);
}

/* -c 0 prints nothing, so there is normally no work to do. With --cursor and
 * either -n N or --from, however, the starting position must still be found and saved. */
static bool
reads_nothing(const struct options *o)
{
	return (o->count == 0 &&
	    (o->cursor == NULL || (o->last < 0 && !o->has_position)));
}

/* Finds the sources to read. Returns an exit status. */
static int
prepare(struct run *run)
{
	const struct options *o = run->o;
	int code;

	run->left = o->count;
	run->stop = reads_nothing(o);
	run->round = bk_timer_new(run->s->loop, run_next_round, run);
	if (run->round == NULL)
		return (bk_runtime_fail(BK_ENOMEM, "%s", o->target));
	if ((code = sources_list(run)) != EX_OK)
		return (code);
	if (o->merge && run->concurrent > 1 &&
	    (run->merge = merge_new(run)) == NULL)
		return (bk_runtime_fail(BK_ENOMEM, "%s", o->target));
	return (EX_OK);
}

/* Opens the runtime. With --wait or -F --match, waits for a writer to create
 * the default local cluster. That time counts towards the limit of --wait. */
static enum bk_status
open_runtime(const struct bk_runtime_config *config, struct options *o,
    struct bk_runtime **s)
{
	struct pollfd out = {.fd = STDOUT_FILENO};
	enum bk_status status = bk_runtime_open(config, s);

	if (status == BK_ENONODE && o->wait)
		bk_log(BK_LOG_INFO,
		    "%s: does not exist yet; waiting for it to be created",
		    o->target);
	while (status == BK_ENONODE && (o->wait_for > 0 || o->discovers) &&
	    !reads_nothing(o) && bk_wall_ms() < o->until) {
		if (poll(&out, 1, STORE_POLL_MS) == 1)
			bk_end_by_sigpipe();
		if (o->wait_for != BK_FOREVER && !o->discovers)
			o->wait_for -= STORE_POLL_MS * BK_MS;
		/* All entries will be new, so -n does not limit -f or -F. */
		if (o->follow && o->last >= 0)
			o->last = INT64_MAX;
		status = bk_runtime_open(config, s);
	}
	return (status);
}

/* Returns the first operand if it names a log, or else NULL. */
static const char *
first_log(const struct options *o)
{
	int64_t ledger_id;

	return (o->nsources > 0 &&
		    !options_parse_source(o->sources[0], &ledger_id) ?
		o->sources[0] :
		NULL);
}

int
main(int argc, char **argv)
{
	struct options o;
	struct bk_runtime_config config;
	struct run run = {.o = &o};
	enum bk_status status;
	int code;

	bk_complete_set_source(bk_complete_from_store);
	options_parse(&o, argc, argv);
	config = (struct bk_runtime_config){
	    .cluster = bk_common.cluster,
	    .auth_file = bk_common.auth_file,
	    .bookies = true,
	    .first_log = first_log(&o),
	    .need_any = true,
	    .need_all = o.verify,
	    .wait = o.follow ? o.wait_for : 0,
	};
	status = open_runtime(&config, &o, &run.s);
	if (status == BK_ENONODE && o.wait && reads_nothing(&o))
		return (EX_OK);
	if (status == BK_ENONODE)
		return (bk_runtime_fail_no_store(o.target));
	if (status != BK_OK)
		return (bk_status_exit(status));
	code = o.recover && !o.wait ?
	    bk_operands_check(run.s, o.sources, o.nsources, bk_operand_exists) :
	    EX_OK;
	if (code == EX_OK && (code = prepare(&run)) == EX_OK)
		code = read_sources(&run);
	merge_free(run.merge);
	bk_timer_free(run.round);
	bk_runtime_close(run.s);
	sources_free(&run);
	return (code);
}
