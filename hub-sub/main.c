/* main.c - hub-sub, which receives each message of its topics at least once. */
#include "base/no_memory.h"
#include "base/xalloc.h"
#include "config/opt/common.h"
#include "config/opt/complete.h"
#include "config/opt/opt.h"
#include "daemon/conn/inetd.h"
#include "hub-sub/conf/ignored.h"
#include "hub-sub/conf/operands.h"
#include "hub-sub/conf/topic_list.h"
#include "hub-sub/discard.h"
#include "hub-sub/print/print.h"
#include "hub-sub/run.h"
#include "hub-sub/steer/steer.h"
#include "hub-sub/survey.h"
#include "tool/async_stdout.h"

#include <signal.h>
#include <unistd.h>

/* Process 1 inherits the servers of a local cluster. Without a command, no exit
 * status is needed, so the kernel can reap all children. */
static void
reap_automatically(void)
{
	const struct sigaction action = {.sa_handler = SIG_DFL,
	    .sa_flags = SA_NOCLDWAIT};

	(void)sigaction(SIGCHLD, &action, NULL);
}

/* The kernel discards a signal to process 1, unless that process has a handler. */
static void
allow_hangup(void)
{
	const struct sigaction action = {.sa_handler = bk_end_by_signal};
	struct sigaction before;

	if (sigaction(SIGHUP, NULL, &before) == 0 &&
	    before.sa_handler != SIG_IGN)
		(void)sigaction(SIGHUP, &action, NULL);
}

int
main(int argc, char **argv)
{
	struct session_queries queries = {.lag = print_lag};
	struct options o;
	struct bk_buf names = {0};
	int status, status_of_output;

	bk_no_memory_set_handler(bk_out_of_memory);
	bk_complete_set_source(bk_complete_from_hubs);
	options_parse(&o, argc, argv);
	(void)bk_inetd_begin(bk_common.verbose > 0);
	if (getpid() == 1 && o.command == NULL)
		reap_automatically();
	if (getpid() == 1)
		allow_hangup();
	operands_warn(&o);
	ignored_warn(&o);
	status = topic_list_load(&o, &names);
	if (status == 0)
		status = survey_run(&o, &names);
	if (status == 0)
		status = discard_confirm(&o, &names, &queries);
	if (status == 0)
		status = options_steer(&o) ? steer_run(&o, &names) :
					     run_topics(&o, &names, &queries);
	bk_buf_fini(&names);
	options_fini(&o);
	print_lag_end();
	/* Flush stdio, which --lag and --list use for their output. */
	status_of_output = bk_close_stdout();
	return (status_of_output != 0 ? status_of_output : status);
}
