/* main.c - the entry point of bk-add, which appends its input to a ledger. */
#include "bk-add/add.h"

#include "bk-add/listen/receiver.h"
#include "bk-add/ship/files/ship.h"
#include "bk-add/writer/conf/hint.h"
#include "config/opt/complete.h"
#include "daemon/inetd.h"
#include "loop/listen/listen.h"

#include <stdlib.h>

static int
run_stream(const struct options *o)
{
	/* With --unacked, the files before an unreadable one are stored. */
	int status = o->journal || o->feed.unacked != NULL ?
	    0 :
	    bk_input_check(&o->feed.input);

	if (status != 0 || o->dry_run)
		hint_file_as_name(o, NULL);
	if (status != 0)
		return (status);
	return (o->dry_run ? dry_run(o) : add_run(o));
}

int
main(int argc, char **argv)
{
	struct options o;
	int status;

	bk_inetd_begin_receiver("bk-add");
	bk_complete_set_source(bk_complete_from_store);
	options_parse(&o, argc, argv);
	if (getenv("BK_ADD_NOTIFY") != NULL)
		bk_notify("READY=1");
	if (o.listen != NULL)
		status = receiver_run(&o);
	else
		status = o.resume != NULL ? ship_run(&o) : run_stream(&o);
	options_fini(&o);
	return (status);
}
