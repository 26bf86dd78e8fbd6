/* main.c - hub-sub, which receives each message of its topics at least once. */
#include "daemon/inetd.h"
#include "hub-sub/run.h"
#include "tool/opt/common.h"
#include "tool/opt/complete.h"

int
main(int argc, char **argv)
{
	struct options o;
	int status;

	bk_complete_set_source(bk_complete_from_hubs);
	options_parse(&o, argc, argv);
	(void)bk_inetd_begin(bk_common.verbose > 0);
	status = run_topics(&o);
	options_fini(&o);
	return (status);
}
