/* log_scan.c - reads the metadata of all named logs, several at a time. */
#include "bk-ledger/common/ledger/log_scan.h"

#include "base/xalloc.h"
#include "env/ahead.h"

#include <stdlib.h>

struct opening {
	struct bk_ahead_job job;
	struct bk_client *c;
	const char *name;
	struct bk_named_log_reader *log;
};

static enum bk_status
open_log(void *item)
{
	struct opening *o = item;

	return (bk_named_log_reader_open(o->c, o->name, &o->log));
}

void
log_scan(struct bk_client *c, const struct bk_node *names, log_visit_fn *fn,
    void *arg)
{
	struct opening *ring = xcalloc(BK_AHEAD_WIDTH, sizeof(*ring)), *o;
	struct bk_ahead queue;
	bool goes_on = true;

	bk_ahead_init(&queue, c->env, BK_AHEAD_WIDTH, open_log);
	bk_ahead_widen(&queue);
	for (size_t i = 0; goes_on && i < names->nchildren; i++) {
		enum bk_status status;

		for (size_t next = i + queue.count;
		     bk_ahead_has_room(&queue) && next < names->nchildren;
		     next++) {
			o = &ring[next % BK_AHEAD_WIDTH];
			*o = (struct opening){.c = c,
			    .name = names->children[next]};
			bk_ahead_start(&queue, &o->job, o);
		}
		o = bk_ahead_first(&queue);
		status = bk_ahead_take(&queue);
		goes_on = fn(arg, i, status, o->log);
		bk_named_log_reader_free(o->log);
	}
	while ((o = bk_ahead_drop(&queue)) != NULL)
		bk_named_log_reader_free(o->log);
	free(ring);
}
