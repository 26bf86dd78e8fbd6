/* main.c - the entry point of bk-add, which appends its input to a ledger. */
#include "bk-add/add.h"

#include "tool/opt/complete.h"

int
main(int argc, char **argv)
{
	struct options o;
	int status;

	bk_complete_set_source(bk_complete_from_store);
	options_parse(&o, argc, argv);
	status = o.dry_run ? dry_run(&o) : add_run(&o);
	options_fini(&o);
	return (status);
}
