/*
 * main.c - the entry point of bk-read, which prints the entries of each named
 * log or ledger on its command line.
 */
#include "bk-read/read.h"

#include "base/log.h"
#include "tool/opt/common.h"
#include "tool/opt/complete.h"
#include "tool/stream/async_stdout.h"

#include <errno.h>
#include <string.h>
#include <sysexits.h>

#define EXIT_GAP 1 /* Exit status if entries are missing. */

static void
drained(void *arg)
{
	struct reading *r = arg;

	if (r->reader != NULL && !r->stop)
		bk_reader_resume(r->reader);
}

/* Handles a failed write to standard output. If the consumer has exited, the
 * cursor is saved only if the consumer had read all available entries. A
 * consumer that exits earlier, such as head(1), may read entries without
 * processing them, and the next run must not skip those. */
static void
failed(void *arg)
{
	struct reading *r = arg;

	reading_stop(r);
	if (output_error(r->out) != EPIPE)
		return;
	if (r->checkpoint != NULL && r->caught_up &&
	    output_consumed(r->out) == output_queued(r->out)) {
		(void)checkpoint_save(r->checkpoint);
		if (r->complete)
			return;
	}
	bk_end_by_sigpipe();
}

static void
get_progress(void *arg, struct bk_progress_state *now)
{
	const struct reading *r = arg;

	now->n = (uint64_t)r->nread;
	now->total = (uint64_t)r->ntotal;
	now->bytes = (uint64_t)r->nbytes;
}

static int
read_sources(struct reading *r)
{
	const struct bk_progress_work work = {
	    .target = r->o->sources[0],
	    .what = "entries read",
	    .look = get_progress,
	    .arg = r,
	    .prints = true,
	};
	int i, code, status = EX_OK;

	r->out = output_open(r->s->loop, r->o, drained, failed, r);
	if (r->out == NULL)
		return (bk_session_fail(BK_ESYS, "standard output"));
	if (r->o->cursor != NULL && !r->o->verify &&
	    (r->checkpoint = checkpoint_new(r)) == NULL) {
		status = bk_session_fail(BK_ENOMEM, "%s", r->o->cursor);
		r->stop = true;
	}
	r->progress = bk_progress_new(r->s->loop, &work);
	for (i = 0; i < r->o->nsources && !r->stop; i++) {
		code = walk_source(r, r->o->sources[i]);
		status = code != EX_OK ? code : status;
	}
	if (status == EX_OK && r->gap)
		status = EXIT_GAP;
	checkpoint_free(r->checkpoint);
	r->checkpoint = NULL;
	bk_progress_free(r->progress);
	if ((code = output_close(r->out)) != 0) {
		bk_log(BK_LOG_ERROR, "standard output: %s", strerror(code));
		return (EX_IOERR);
	}
	if (r->o->cursor == NULL || r->o->verify || r->left != 0)
		return (status);
	/* The --count limit was reached before the remaining operands were
	 * read. Save their starting positions, so that the next run can detect
	 * whether truncation has removed entries from those named logs
	 * meanwhile. */
	for (; i < r->o->nsources; i++) {
		code = save_unread_source(r, r->o->sources[i]);
		status = code != EX_OK ? code : status;
	}
	return (status);
}

int
main(int argc, char **argv)
{
	struct options o;
	struct bk_session_config config;
	struct reading r = {.o = &o};
	enum bk_status status;
	int code;

	bk_complete_set_source(bk_complete_from_store);
	options_parse(&o, argc, argv);
	config = (struct bk_session_config){
	    .cluster = bk_common.cluster,
	    .auth_file = bk_common.auth_file,
	    .bookies = true,
	    .need_any = true,
	    .create = o.wait && bk_common.cluster == NULL,
	};
	status = bk_session_open(&config, &r.s);
	if (status == BK_ENONODE)
		return (bk_session_fail_no_store(o.sources[0]));
	if (status != BK_OK)
		return (bk_status_exit(status));
	r.left = o.count;
	/*
	 * -c 0 prints nothing, so there is normally no work to do. With both -n
	 * N and --cursor, however, the starting position must still be found
	 * and saved.
	 */
	r.stop = o.count == 0 && (o.cursor == NULL || o.last < 0);
	code = read_sources(&r);
	bk_session_close(r.s);
	return (code);
}
