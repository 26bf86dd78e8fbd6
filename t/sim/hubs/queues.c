/*
 * queues.c - jobs that never finish, and that must neither hold up others nor get lost.
 *
 * The first job of t0 runs for ever. The first job of t1, and two in three of t2, fail
 * and then wait for longer than a run. Every consumer has room for another job, so
 * messages.c expects all messages as promptly as ever.
 */
#include "t/sim/hubs/world.h"

#include "client/subscriber/position.h"
#include "client/worker/holder.h"

#include <err.h>

static enum bk_hub_outcome_kind
outcome_of(int topic, uint64_t id)
{
	if (topic == 0 && id == 1)
		return (BK_OUTCOME_STARTED);
	if ((topic == 1 && id == 1) || (topic == 2 && id % 3 != 0))
		return (BK_OUTCOME_FAILED);
	return (BK_OUTCOME_DONE);
}

bool
has_queue(const struct user *u)
{
	return (u->site->world->has_queues && u != &u->site->historian);
}

bool
has_endless_jobs(const struct reading *r)
{
	return (
	    has_queue(r->user) && outcome_of(r->topic, 1) != BK_OUTCOME_DONE);
}

bool
queue_run_job(struct reading *r, const struct bk_hub_response *delivery)
{
	struct bk_hub_outcome o = {.id = delivery->message.id,
	    .kind = outcome_of(r->topic, delivery->message.id)};

	if (!has_endless_jobs(r))
		return (false);
	if (o.kind == BK_OUTCOME_FAILED) {
		o.tries = delivery->tries + 1;
		o.delay_ms = DAY / BK_MS;
	}
	if (is_worker(r->user) && o.kind != BK_OUTCOME_STARTED)
		bk_holder_conclude(r->user->holder, r, &o);
	else if (bk_hub_report(r->source->sub, &o) == -1)
		err(1, "bk_hub_report");
	return (true);
}

void
queue_check_lag(const struct reading *r, const struct bk_hub_response *position)
{
	uint64_t unfinished = 0;

	for (uint64_t id = 1; id <= position->last; id++)
		unfinished += outcome_of(r->topic, id) != BK_OUTCOME_DONE;
	if (has_queue(r->user) && bk_hub_lag(position) < unfinished)
		life_fail(r->user->machine.life,
		    "safety: an unfinished job of t%d is acknowledged for %s",
		    r->topic, r->user->machine.name);
}
