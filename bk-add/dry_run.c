/* dry_run.c - "bk-add -n": counts the input and lists the writable bookies. */
#include "bk-add/add.h"
#include "bk-add/writer/append/time_preview.h"
#include "config/opt/common.h"
#include "config/opt/opt.h"
#include "connect/runtime.h"
#include "tool/tally.h"

#include "base/xalloc.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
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

static int
note_time(void *arg, const struct bk_input_item *item, const char **why)
{
	struct time_preview *previews = arg;

	(void)why;
	time_preview_add(&previews[item->source], item->splitter, &item->cut);
	return (0);
}

static int
count_input(const struct bk_input_spec *in)
{
	size_t n = MAX(in->nfiles, 1);
	struct time_preview *previews;
	int status;

	if (!in->framing.line_time)
		return (bk_tally(in, "entries", NULL, NULL));
	previews = xcalloc(n, sizeof(*previews));
	status = bk_tally(in, "entries", note_time, previews);
	for (size_t i = 0; i < n && status == EX_OK; i++)
		time_preview_print(&previews[i], n > 1 ? in->files[i] : NULL);
	free(previews);
	return (status);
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
	int status = count_input(&o->feed.input);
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
