/*
 * times.c - latency histograms that share one clock reading among many
 * requests.
 */
#include "bk-bookied/server/times.h"

#include "loop/core/loop.h"

void
times_request(struct times *t)
{
	if (t->in_batch)
		return;
	t->in_batch = true;
	t->came = bk_clock_now();
}

void
times_batch_end(struct times *t)
{
	t->in_batch = false;
	if (t->reads == 0)
		return;
	bk_hist_add_many(&t->read, (uint64_t)(bk_clock_now() - t->came),
	    t->reads);
	t->reads = 0;
}

void
times_read(struct times *t, int64_t came)
{
	if (t->in_batch)
		t->reads++;
	else
		bk_hist_add(&t->read, (uint64_t)(bk_clock_now() - came));
}

void
times_adds(struct times *t, const struct adds *adds, int64_t now)
{
	if (adds->n > 0)
		bk_hist_add_many(&t->add,
		    ((uint64_t)now * adds->n - adds->came) / adds->n, adds->n);
}
