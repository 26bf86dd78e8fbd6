/* dry_run.c - "bk-add -n": counts the input and lists the writable bookies. */
#include "bk-add/add.h"
#include "config/opt/common.h"
#include "config/opt/opt.h"
#include "connect/runtime.h"
#include "tool/tally.h"

#include <stdio.h>
#include <sysexits.h>

static void
show_bookies(const struct bk_runtime *s, const struct options *o)
{
	struct bk_ledger_params p = o->params;

	bk_runtime_quorum(s, &p);
	if (o->is_name)
		printf("ensemble %d, write quorum %d, ack quorum %d\n",
		    p.ensemble_size, p.write_quorum, p.ack_quorum);
	printf("bookies");
	for (size_t i = 0; i < bk_registry_count(s->registry); i++) {
		const struct bk_bookie_info *b = bk_registry_at(s->registry, i);

		if (b->writable)
			printf(" %s", b->id);
	}
	putchar('\n');
}

int
dry_run(const struct options *o)
{
	struct bk_runtime_config config = {
	    .cluster = bk_common.cluster,
	    .auth_file = bk_common.auth_file,
	    .bookies = true,
	};
	struct bk_runtime *s;
	int status = bk_tally(&o->feed.input, "entries", NULL, NULL);
	enum bk_status opened;

	if (status != EX_OK)
		return (status);
	opened = bk_runtime_open(&config, &s);
	if (opened == BK_OK)
		show_bookies(s, o);
	else if (opened == BK_ENONODE)
		/* The local cluster does not exist yet, so print an empty list
		 * of bookies. */
		printf("bookies\n");
	bk_runtime_close(s);
	if (opened != BK_OK && opened != BK_ENONODE)
		return (bk_status_exit(opened));
	return (bk_close_stdout());
}
