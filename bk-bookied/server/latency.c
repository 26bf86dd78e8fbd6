/*
 * latency.c - records request latencies, reading the clock once for a group of
 * requests.
 */
#include "bk-bookied/server/latency.h"

#include "loop/core/loop.h"

void
latency_request(struct latency *t)
{
	if (t->in_batch)
		return;
	t->in_batch = true;
	t->arrival = bk_clock_now();
}

void
latency_batch_end(struct latency *t)
{
	t->in_batch = false;
	if (t->reads == 0)
		return;
	bk_hist_add_many(&t->read, (uint64_t)(bk_clock_now() - t->arrival),
	    t->reads);
	t->reads = 0;
}

void
latency_read(struct latency *t, int64_t arrival)
{
	if (t->in_batch)
		t->reads++;
	else
		bk_hist_add(&t->read, (uint64_t)(bk_clock_now() - arrival));
}

void
latency_adds(struct latency *t, const struct add_latency *adds, int64_t now)
{
	if (adds->n > 0)
		bk_hist_add_many(&t->add,
		    ((uint64_t)now * adds->n - adds->arrival) / adds->n,
		    adds->n);
}
