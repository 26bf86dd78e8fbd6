/*
 * order.c - workers with a limit of one job per topic, and an operator who pauses them.
 *
 * The checks use only what the clients do and see:
 * - a job first starts after a worker has finished its predecessor;
 * - no job starts again after its successor has started;
 * - from the confirmation of a pause to its end, no job starts that was published in that
 *   time, and no job arrives once its worker has been told of the pause.
 */
#include "t/sim/hubs/world.h"

#include "client/worker/holder.h"
#include "wire/hedwig/hedwig_jobs.h"

#include <err.h>
#include <string.h>

/* A pause ends by itself before the hubs have to serve promptly again. */
#define PAUSE (20 * BK_SECOND)
/* The clocks of two hubs can differ by this much. */
#define CLOCK_ERROR (3 * BK_SECOND)

static struct ordering *
ordering_of(const struct reading *r)
{
	return (&r->user->site->orderings[r->topic]);
}

/* An endless job would hold up its topic for ever. */
bool
is_ordered(const struct reading *r)
{
	return (is_worker(r->user) && r->user->site->world->has_order &&
	    !has_endless_jobs(r));
}

static void
check_pause(const struct reading *r, const struct bk_hub_message *got)
{
	struct world *w = r->user->site->world;
	const struct message *m = message_identify(w, got->body);
	const struct ordering *o = ordering_of(r);

	if (m != NULL && o->confirmed != 0 && m->sent > o->confirmed &&
	    sim_now(w->sim) < o->requested + PAUSE - CLOCK_ERROR)
		message_fail(m, "safety", "starts during a pause in",
		    r->user->machine.name);
}

void
order_check_arrival(const struct reading *r)
{
	if (bk_hub_is_halted(r->source->sub))
		life_fail(r->user->machine.life,
		    "safety: %s gets a job of t%d after the event of a pause",
		    r->user->machine.name, r->topic);
}

bool
order_run_job(struct reading *r, const struct bk_hub_response *delivery)
{
	struct ordering *o = ordering_of(r);
	const uint64_t id = delivery->message.id;
	struct life *l = r->user->machine.life;

	if (!is_ordered(r))
		return (false);
	if (id > o->finished + 1 || id < o->started)
		life_fail(l,
		    "safety: %s starts t%d:%" PRIu64
		    " out of order, after %" PRIu64 " has started and %" PRIu64
		    " has finished",
		    r->user->machine.name, r->topic, id, o->started,
		    o->finished);
	o->started = id;
	check_pause(r, &delivery->message);
	if (id % 5 != 0 || delivery->tries > 0)
		return (false);
	bk_holder_conclude(r->user->holder, r,
	    &(struct bk_hub_outcome){.id = id,
		.kind = BK_OUTCOME_FAILED,
		.tries = 1,
		.delay_ms = 100});
	return (true);
}

void
order_note_end(const struct reading *r)
{
	struct ordering *o = ordering_of(r);

	if (r->references > 0)
		o->finished = MAX(o->finished, r->taken);
}

static void
on_response(void *arg, enum bk_status status, const struct bk_hub_response *r)
{
	struct ordering *o = arg;

	(void)r;
	o->is_in_doubt = status != BK_OK;
	if (status == BK_OK && o->requested != 0)
		o->confirmed = sim_now(o->sim);
}

/* A request without a result may take effect at any later time, so none follows it. */
void
order_operate(const struct user *u, struct bk_hub *h)
{
	const struct world *w = u->site->world;
	const int topic = (int)sim_random(w->sim, TOPICS);
	struct ordering *o = &u->site->orderings[topic];
	bool pauses =
	    w->nfaults > 0 && w->serves_from == BK_FOREVER && o->requested == 0;
	const struct bk_hub_jobs_query q = {.subscriber =
						bk_text_bytes("workers"),
	    .pause_ms = pauses ? PAUSE / BK_MS : 0};
	struct bk_buf query = {0};

	if (o->is_in_doubt ||
	    (!pauses && (o->requested == 0 || sim_chance(w->sim, 700))))
		return;
	life_trace(w->life, "%s %s t%d", u->machine.name,
	    pauses ? "pauses" : "resumes", topic);
	o->sim = w->sim;
	o->is_in_doubt = true;
	o->requested = pauses ? sim_now(w->sim) : 0;
	o->confirmed = 0;
	if (bk_hub_jobs_query_put(&q, &query) == -1)
		err(1, "bk_hub_jobs_query_put");
	memcpy(o->query, bk_buf_head(&query),
	    MIN(bk_buf_len(&query), sizeof(o->query)));
	if (bk_hub_send_query(h, NULL,
		&(struct bk_hub_request){.type = BK_HUB_REQ_PAUSE,
		    .topic = topic_name(topic),
		    .relay = {o->query, bk_buf_len(&query)}},
		on_response, o) == -1)
		err(1, "bk_hub_send_query");
	bk_buf_fini(&query);
}
