/*
 * main.c - the entry point of bk-read, which prints the entries of each named
 * log or ledger on its command line.
 */
#include "bk-read/explain.h"
#include "bk-read/print/period.h"
#include "bk-read/select/before.h"
#include "bk-read/select/walk.h"
#include "bk-read/sources.h"

#include "base/log/log.h"
#include "base/no_memory.h"
#include "base/os/clock.h"
#include "base/xalloc.h"
#include "config/opt/common.h"
#include "config/opt/complete.h"
#include "connect/operand.h"
#include "connect/private_logs.h"
#include "tool/async_stdout.h"

#include <errno.h>
#include <malloc.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sysexits.h>
#include <unistd.h>

#define STORE_POLL_MS 50
#define EXIT_GAP 1 /* Exit status if entries are missing. */

static bool
is_caught_up(const struct sources *all)
{
	for (size_t i = 0; i < all->started; i++)
		if (!all->items[i]->select.reading.caught_up)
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
	struct sources *all = arg;

	run_stop(&all->run);
	if (output_error(all->printer.out) != EPIPE)
		return;
	if (all->printer.checkpoint != NULL && is_caught_up(all) &&
	    output_consumed(all->printer.out) ==
		output_queued(all->printer.out)) {
		(void)checkpoint_save(all->printer.checkpoint);
		if (all->complete)
			return;
	}
	if (all->printer.checkpoint != NULL)
		(void)checkpoint_flush(all->printer.checkpoint);
	bk_end_by_sigpipe();
}

/* Continues after the output buffer was full, or a log has used up its turn. */
static void
resume_printing(void *arg)
{
	struct sources *all = arg;

	if (all->run.stop || print_is_full(&all->printer))
		return;
	if (all->merge != NULL)
		merge_print(all->merge);
	else
		print_next_round(&all->printer);
}

static void
get_progress(void *arg, struct bk_progress_state *now)
{
	const struct sources *all = arg;

	now->total = (uint64_t)all->run.ntotal;
	if (all->run.o->matcher == NULL) {
		now->n = (uint64_t)all->run.nread;
		now->bytes = (uint64_t)all->run.nbytes;
		return;
	}
	now->n = (uint64_t)bk_sieve_progress(all->run.sieve);
	now->resting = is_caught_up(all) ||
	    (all->printer.shares_terminal &&
		!output_is_at_rest(all->printer.out));
}

/* Reads the next source, or all of them at once. Then waits until the output has
 * been read from standard output, and saves the cursor file. */
static void
read_next_sources(struct sources *all)
{
	size_t first = all->started;
	bool is_last;

	sources_read_next(all);
	is_last = all->run.stop || all->started == all->run.n;
	if (is_last && all->printer.tally != NULL)
		print_tally(&all->printer);
	all->complete = is_last;
	if (all->printer.checkpoint != NULL && first < all->run.n)
		run_record_status(&all->run,
		    checkpoint_finish(all->printer.checkpoint,
			all->items[first]->select.source.name));
}

static int
read_sources(struct sources *all)
{
	const struct options *o = all->run.o;
	const struct bk_progress_work work = {
	    .target = o->target,
	    .what = o->matcher != NULL ? "entries searched" : "entries read",
	    .look = get_progress,
	    .arg = all,
	    .prints = !all->printer.shares_terminal,
	};
	int error;

	all->printer.out =
	    output_open(all->run.s->loop, o, resume_printing, failed, all);
	if (all->printer.out == NULL)
		return (bk_runtime_fail(BK_ESYS, "standard output"));
	if (o->cursor != NULL &&
	    (all->printer.checkpoint =
		    checkpoint_new(&all->run, all->printer.out)) == NULL) {
		all->run.status = bk_runtime_fail(BK_ENOMEM, "%s", o->cursor);
		all->run.stop = true;
	}
	for (size_t i = 0; o->recover && i < all->run.n && !all->run.stop;
	     i++) {
		run_record_status(&all->run,
		    check_source(&all->items[i]->select));
		all->run.stop |= all->run.status != EX_OK;
	}
	all->run.progress = xnonnull(bk_progress_new(all->run.s->loop, &work));
	while (!all->complete && !all->run.stop &&
	    (all->run.n > 0 || o->discovers))
		read_next_sources(all);
	sources_cancel_ahead(all);
	if (!all->complete && all->printer.tally != NULL)
		print_tally(&all->printer);
	if (all->printer.checkpoint != NULL)
		run_record_status(&all->run,
		    checkpoint_flush(all->printer.checkpoint));
	before_report_unused(&all->run);
	if (all->run.status == EX_OK && all->run.gap)
		all->run.status = EXIT_GAP;
	if (all->run.status == EX_NOINPUT || all->started < all->run.n)
		bk_opt_suggest_quotes();
	if (o->where != NULL)
		explain_where(all);
	if (o->unless != NULL || o->printer.format != NULL)
		explain_selection(all);
	if (all->run.status == EX_OK && all->run.nread == 0 && !o->verify &&
	    !o->follow && o->nends == 0)
		explain_empty_output(all);
	bk_timer_stop(all->printer.round);
	checkpoint_free(all->printer.checkpoint);
	all->printer.checkpoint = NULL;
	bk_progress_free(all->run.progress);
	error = output_close(all->printer.out);
	all->printer.out = NULL;
	if (error != 0) {
		bk_log(BK_LOG_ERROR, "standard output: %s", strerror(error));
		return (EX_IOERR);
	}
	if (o->cursor == NULL || all->run.left != 0)
		return (all->run.status);
	/* The --count limit may have been reached before some operands were
	 * read. Save their starting positions in the cursor file, so that the
	 * next run can detect whether truncation has removed entries from those
	 * logs in the meantime. */
	for (size_t i = 0; i < all->run.n; i++)
		if (i >= all->started || all->items[i]->select.interrupted ||
		    (o->merge && !sources_has_printed(all->items[i])))
			run_record_status(&all->run,
			    save_unread_source(&all->items[i]->select));
	run_record_status(&all->run, cursor_write(&all->run.cursors));
	return (all->run.status);
}

/* -c 0 prints nothing, so there is normally no work to do. With --cursor and
 * either -n N or --from, however, the starting position must still be found and saved. */
static bool
reads_nothing(const struct options *o)
{
	return (o->count == 0 &&
	    (o->cursor == NULL || (o->last < 0 && !o->has_position)));
}

/* Ends -f or -F if the embedded store or a gate's cluster was replaced, for example by a
 * restored one. No further entry would arrive. */
static void
on_store_failed(void *arg, enum bk_status status)
{
	struct run *run = arg;
	bool is_replaced =
	    status == BK_ESTORE || (status == BK_EMOVED && !run->s->local);

	if (!is_replaced || !run->o->follow)
		return;
	run_record_status(run, bk_status_exit(status));
	run_stop(run);
}

/* In a tally or on a terminal, looks for the keys of -o. */
static void
survey_format_keys(struct run *run)
{
	const struct options *o = run->o;
	size_t n = o->output_keys.n - (o->stats != NULL);

	if (n == 0 || !bk_log_shows(BK_LOG_WARNING) ||
	    (!o->tally && !isatty(STDERR_FILENO)))
		return;
	run->format_keys =
	    key_survey_new(&o->field_options, o->output_keys.values, n);
}

/* glibc reserves 64 MiB of address space for the heap of each thread. If that space is
 * limited, the threads share one heap, so that the rows of a tally still fit. */
static void
save_address_space(void)
{
#ifdef M_ARENA_MAX
	struct rlimit limit;

	if (getrlimit(RLIMIT_AS, &limit) == 0 &&
	    limit.rlim_cur != RLIM_INFINITY)
		(void)mallopt(M_ARENA_MAX, 1);
#endif
}

/* Prepares the search threads, if there is work for them. Returns false when out of
 * memory. */
static bool
create_sieve(struct sources *all)
{
	struct run *run = &all->run;

	if (subtotals_apply(run->o))
		run->sieve = subtotals_sieve(run, &all->printer.counter);
	else if (run->o->matcher != NULL)
		run->sieve = xnonnull(
		    bk_sieve_new(run->s->loop, &matcher_ops, run->o->matcher));
	else
		return (true);
	return (run->sieve != NULL);
}

/* Finds the sources to read. Returns an exit status. */
static int
prepare(struct sources *all)
{
	const struct options *o = all->run.o;
	struct stat out;
	int code;

	all->run.s->failed = on_store_failed;
	all->run.s->arg = &all->run;
	all->run.left = o->count;
	all->run.stop = reads_nothing(o);
	all->printer.round =
	    xnonnull(bk_timer_new(all->run.s->loop, resume_printing, all));
	survey_format_keys(&all->run);
	if (!create_sieve(all))
		return (bk_runtime_fail(BK_ENOMEM, "%s", o->target));
	/* A search can be silent for long, so its progress appears between the matches. */
	all->printer.shares_terminal = (o->matcher != NULL || o->tally) &&
	    fstat(STDOUT_FILENO, &out) == 0 && S_ISCHR(out.st_mode);
	if ((code = sources_list(all)) != EX_OK ||
	    (code = before_look_up(&all->run)) != EX_OK)
		return (code);
	if (o->merge && all->run.concurrent > 1)
		all->merge = merge_new(&all->printer);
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
	static struct options o;
	struct tally tally = {0};
	struct bk_runtime_config config;
	struct sources all = {.run.o = &o};
	enum bk_status status;
	int code;

	save_address_space();
	bk_no_memory_set_handler(bk_out_of_memory);
	bk_complete_set_source(bk_complete_from_store);
	options_parse(&o, argc, argv);
	if (o.prints_period)
		return (period_print(&o));
	if (o.tally) {
		tally_init(&tally, &all.run);
		all.printer.tally = &tally;
	}
	config = (struct bk_runtime_config){
	    .cluster = bk_common.cluster,
	    .auth_file = bk_common.auth_file,
	    .bookies = true,
	    .first_log = first_log(&o),
	    .need_any = true,
	    .need_all = o.verify,
	    .wait = o.follow ? o.wait_for : 0,
	};
	status = open_runtime(&config, &o, &all.run.s);
	if (status == BK_ENONODE && o.wait && reads_nothing(&o))
		return (EX_OK);
	if (status == BK_ENONODE)
		return (bk_runtime_fail_no_store(o.target));
	if (status != BK_OK)
		return (bk_status_exit(status));
	/* An early timeout would report an intact copy as faulty. */
	if (o.verify)
		all.run.s->client.request_timeout =
		    bk_client_no_fallback_timeout(&all.run.s->client);
	code = o.recover && !o.wait ? bk_operands_check(all.run.s, o.sources,
					  o.nsources, bk_operand_exists) :
				      EX_OK;
	if (code == EX_OK && (code = prepare(&all)) == EX_OK)
		code = read_sources(&all);
	tally_fini(&tally);
	merge_free(all.merge);
	bk_sieve_free(all.run.sieve);
	/* Until now, a thread may have used these for a job that was abandoned. */
	bk_printer_fini(&o.printer);
	subtotals_free(all.printer.counter);
	key_survey_free(all.run.format_keys);
	matcher_free(o.matcher);
	if (o.where != NULL)
		where_ops.free(o.where);
	if (o.unless != NULL)
		unless_ops.free(o.unless);
	bk_timer_free(all.printer.round);
	if (code == EX_NOINPUT && bk_private_logs_are_hidden())
		bk_private_logs_report(all.run.s);
	bk_runtime_close(all.run.s);
	sources_free(&all);
	return (code);
}
