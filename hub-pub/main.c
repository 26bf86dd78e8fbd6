/* main.c - hub-pub, which publishes its input as messages to a topic. */
#include "base/no_memory.h"
#include "base/xalloc.h"
#include "config/opt/complete.h"
#include "daemon/conn/inetd.h"
#include "hub-pub/hint.h"
#include "hub-pub/publish.h"
#include "tool/ignored_input.h"

int
main(int argc, char **argv)
{
	static int (*const tasks[])(const struct options *o) = {
	    [TASK_PUBLISH] = publish,
	    [TASK_DRY_RUN] = dry_run,
	    [TASK_PROBE] = probe,
	    [TASK_KEEP] = keep,
	    [TASK_LIST] = list_delayed,
	    [TASK_CANCEL] = cancel_delayed,
	};
	struct options o;
	int status;

	bk_inetd_begin_receiver("hub-pub");
	bk_no_memory_set_handler(bk_out_of_memory);
	bk_complete_set_source(bk_complete_from_hubs);
	options_parse(&o, argc, argv);
	hint_ignored(&o);
	status = tasks[o.task](&o);
	if (!options_read_input(&o))
		bk_warn_ignored_stdin(task_option(o.task));
	else
		bk_warn_replaced_stdin(&o.feed.input);
	options_fini(&o);
	return (status);
}
