/*
 * ingest.c - tests a signal that arrives after the input loop of a writing tool
 * (tool/ingest.h) has ended.
 */
#include "tool/ingest.h"

#include "t/lib/tap.h"

#include <err.h>
#include <signal.h>
#include <stdlib.h>
#include <sysexits.h>
#include <unistd.h>

#define TIMEOUT 20 /* seconds, until SIGALRM ends a test that hangs */

static int
add(void *arg, const struct bk_input_item *item, int64_t *ledger_id,
    int64_t *id)
{
	(void)arg;
	(void)item;
	(void)ledger_id;
	(void)id;
	/* Not reached: opening the destination fails in this test. */
	abort();
}

static void
end(void *arg, bk_done_cb *done, void *done_arg)
{
	(void)arg;
	done(done_arg, BK_OK);
}

static const struct bk_ingest_ops ops = {.add = add, .close = end};

/* After a failure, bk_ingest_finish() saves the unread input. The input here is
 * a pipe that stays open, so only the signal can end that step. */
static void
test_late_signal(void)
{
	struct bk_ingest_spec spec = {
	    .target = "t",
	    .what = "entries stored",
	    .input = {.framing = {.how = BK_FRAME_DELIM,
			  .delim = "\n",
			  .delim_len = 1,
			  .max = 100},
		.item = "entry"},
	    .unacked = "/dev/null",
	};
	struct bk_loop *loop = bk_loop_new();
	struct bk_ingest *f;
	int fds[2];

	tap_case(
	    "SIGTERM after the loop has ended stops the wait for more input");
	if (pipe(fds) == -1 || dup2(fds[0], STDIN_FILENO) == -1)
		err(1, "pipe");
	is_int(bk_ingest_new(&spec, &ops, NULL, &f), 0, "the run is created");
	is_int(bk_ingest_start(f, loop), 0, "the run starts");
	bk_ingest_opened(f, BK_EUNREACHABLE);
	bk_ingest_run(f);
	(void)raise(SIGTERM);
	(void)signal(SIGALRM, SIG_DFL);
	(void)alarm(TIMEOUT);
	is_int(bk_ingest_finish(f), EX_UNAVAILABLE,
	    "the run ends with the exit status of the failure");
	is_int(bk_ingest_signal(f), 0, "SIGTERM is not raised again");
	(void)alarm(0);
	bk_ingest_free(f);
	bk_loop_free(loop);
	(void)close(fds[0]);
	(void)close(fds[1]);
}

int
main(void)
{
	test_late_signal();
	return (tap_done());
}
