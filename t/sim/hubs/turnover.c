/*
 * turnover.c - an operator who creates topics, gives them state of every kind, and deletes
 * them, in the shards that also serve the other users.
 *
 * Each topic has a limited subscription with a timed pause, an unlimited one with a lasting
 * pause, a retention rule, a unique id and a delayed message. The operator waits between
 * its steps, so that faults fall there. It checks that:
 * - each part of the state lasts as long as it should, and affects no other part;
 * - a deleted topic stays deleted, and leaves nothing to the next topic.
 *
 * A request that fails or is slow may have been sent twice, and may still take effect. The
 * operator then abandons the topic.
 */
#include "t/sim/hubs/world.h"

#include "client/hub/hub_delayed.h"
#include "client/hub/hub_jobs.h"
#include "client/hub/hub_query.h"
#include "client/hub/hub_unique.h"

#include <err.h>
#include <stdio.h>

#define SLOW BK_SECOND
#define KEEP_COUNT 5
/* A hub ends a pause within this time, and the clocks of two hubs differ by less. */
#define PAUSE_ERROR (3 * BK_SECOND)
/* A deletion waits for the other region. */
#define DELETE_TRIES 20

struct round {
	struct user *user;
	struct world *world;
	struct bk_hub *hub;
	char topic[16];
	bool is_abandoned;
	int64_t step_began;
	struct bk_event responded;
	int64_t pause, pause_requested, pause_confirmed;
};

static void
check(const struct round *r, bool holds, const char *what)
{
	if (!holds && !r->is_abandoned)
		life_fail(r->world->life, "safety: the topic %s %s", r->topic,
		    what);
}

/* Perhaps wait, and return whether the round goes on. */
static bool
begin_step(struct round *r)
{
	struct sim *sim = r->world->sim;

	if (!r->is_abandoned && sim_chance(sim, 300))
		r->is_abandoned = bk_sleep(bk_loop_env(r->user->program->loop),
				      sim_magnitude(sim, 100 * BK_MS,
					  20 * BK_SECOND)) != BK_OK;
	r->step_began = sim_now(sim);
	return (!r->is_abandoned);
}

/* Note the result of a request that changes something. */
static void
end_step(struct round *r, enum bk_status status, const char *what)
{
	const bool is_slow = sim_now(r->world->sim) - r->step_began > SLOW;

	life_trace(r->world->life, "%s %s: %s", what, r->topic,
	    bk_status_name(status));
	r->is_abandoned |= status != BK_OK || is_slow;
}

static enum bk_status
await_response(struct round *r)
{
	return (bk_event_wait(bk_loop_env(r->user->program->loop),
	    &r->responded, BK_FOREVER));
}

static enum bk_status
query(struct round *r, struct bk_hub_request request, struct bk_buf *result)
{
	struct bk_hub_reply reply;
	enum bk_status status;

	request.topic = bk_text_bytes(r->topic);
	status = bk_hub_query_wait(r->hub, &request, &reply);
	if (result != NULL)
		*result = reply.result;
	else
		bk_buf_fini(&reply.result);
	return (status);
}

static void
on_ready(void *arg, enum bk_status status, const struct bk_hub_response *r)
{
	(void)r;
	bk_event_complete(&((struct round *)arg)->responded, status);
}

static void
create_subscription(struct round *r, const char *name, uint32_t limit)
{
	static const struct bk_hub_sub_events events = {.ready = on_ready};
	const struct bk_hub_sub_params params = {.topic =
						     bk_text_bytes(r->topic),
	    .subscriber = bk_text_bytes(name),
	    .mode = BK_HUB_CREATE_OR_ATTACH,
	    .prefs = {.has_per_topic = limit != 0, .per_topic = limit},
	    .flags = BK_SUB_QUIET};
	struct bk_hub_sub *sub;

	if (!begin_step(r))
		return;
	sub = sim_checked(bk_hub_subscribe(r->hub, &params, &events, r));
	end_step(r, await_response(r), "subscribing to");
	bk_hub_sub_free(sub);
}

static void
on_published(void *arg, void *tag, enum bk_status status, uint64_t id)
{
	struct round *r = tag;

	(void)arg;
	(void)id;
	bk_event_complete(&r->responded, status);
}

/* All topics use the same unique ids. */
static void
publish(struct round *r, const char *unique_id, struct bk_hub_due due)
{
	if (!begin_step(r))
		return;
	if (bk_hub_publish_unique(r->hub, bk_text_bytes(r->topic),
		bk_text_bytes(unique_id), (struct bk_bytes){0}, due,
		bk_hub_unique_key(unique_id), r) == -1)
		err(1, "bk_hub_publish_unique");
	end_step(r, await_response(r), "publishing to");
}

static void
set_rule(struct round *r)
{
	const struct bk_hub_request request = {.type = BK_HUB_REQ_SET_RETENTION,
	    .keep.count = KEEP_COUNT};

	if (begin_step(r))
		end_step(r, query(r, request, NULL), "setting the rule of");
}

static void
pause_subscription(struct round *r, const char *name, int64_t ms)
{
	struct bk_hub_jobs_call call = {.hub = r->hub,
	    .topic = bk_text_bytes(r->topic),
	    .query = {.subscriber = bk_text_bytes(name), .pause_ms = ms}};

	if (!begin_step(r))
		return;
	r->pause_requested = r->step_began;
	end_step(r, bk_hub_jobs_send(&call, BK_HUB_REQ_PAUSE), "pausing");
	r->pause_confirmed = sim_now(r->world->sim);
	bk_buf_fini(&call.storage);
}

/* After a fault, a hub may be unable to prove that any time has passed. */
static void
check_timed_pause(const struct round *r, bool is_paused)
{
	const struct world *w = r->world;

	if (sim_now(w->sim) < r->pause_requested + r->pause - PAUSE_ERROR)
		check(r, is_paused, "has a pause that ends early");
	if (w->nfaults == 0 &&
	    r->step_began > r->pause_confirmed + r->pause + PAUSE_ERROR)
		check(r, !is_paused, "has a pause that does not end");
}

static void
check_subscriptions(const struct round *r, struct bk_hub_topic_state t,
    bool is_new)
{
	struct bk_hub_sub_state sub;
	struct bk_cursor c;
	int n = 0;

	bk_cursor_init(&c, t.subs.data, t.subs.len);
	for (; bk_hub_sub_state_next(&c, &sub); n++) {
		bool is_limited =
		    bk_bytes_equal(sub.name, bk_text_bytes("limited"));

		check(r, sub.prefs.per_topic == is_limited,
		    "has a wrong limit");
		check(r, t.last - sub.consumed == !is_new,
		    "has a wrong backlog");
		if (is_new)
			check(r, sub.prefs.pause_ms == 0, "inherits a pause");
		else if (is_limited)
			check_timed_pause(r, sub.prefs.pause_ms != 0);
		else
			check(r, sub.prefs.pause_ms == BK_HUB_PAUSE_FOREVER,
			    "has lost a lasting pause");
	}
	check(r, n == 2, "has other subscriptions than it was given");
}

/* A new topic has only its subscriptions. Otherwise it must have all its state. */
static void
inspect(struct round *r, bool is_new)
{
	const struct bk_hub_request request = {.type = BK_HUB_REQ_TOPIC};
	struct bk_hub_topic_state t;
	struct bk_buf result;
	enum bk_status status;
	uint64_t delayed;

	if (!begin_step(r))
		return;
	status = query(r, request, &result);
	check(r, status != BK_ENOENTRY, "is lost");
	if (status == BK_OK &&
	    bk_hub_topic_state_decode(bk_buf_content(&result), &t) == BK_OK) {
		check(r, t.keep.count == (is_new ? 0 : KEEP_COUNT),
		    "has a wrong retention rule");
		check_subscriptions(r, t, is_new);
		status = bk_hub_count_delayed(r->hub, bk_text_bytes(r->topic),
		    &delayed);
		check(r, status != BK_OK || delayed == !is_new,
		    "has a wrong number of delayed messages");
	}
	r->is_abandoned |= status != BK_OK;
	bk_buf_fini(&result);
}

static void
delete_topic(struct round *r)
{
	const struct bk_hub_request request = {.type = BK_HUB_REQ_DELETE};
	enum bk_status status = BK_EHELD;

	if (!begin_step(r))
		return;
	for (int i = 0; i < DELETE_TRIES && status == BK_EHELD; i++)
		if ((status = query(r, request, NULL)) == BK_EHELD &&
		    bk_sleep(bk_loop_env(r->user->program->loop), SLOW / 4) ==
			BK_OK)
			r->step_began = sim_now(r->world->sim);
	end_step(r, status, "deleting");
}

static void
check_deleted(struct round *r)
{
	const struct bk_hub_request request = {.type = BK_HUB_REQ_TOPIC};
	enum bk_status status;

	if (!begin_step(r))
		return;
	status = query(r, request, NULL);
	check(r, status != BK_OK, "exists after its deletion");
	r->is_abandoned |= status != BK_ENOENTRY;
}

static void
run_round(struct round *r)
{
	const struct bk_hub_due now = {BK_DUE_NOW, 0},
				later = {BK_DUE_AFTER, 400 * DAY / BK_MS};

	r->pause = sim_between(r->world->sim, 1, 30) * BK_SECOND;
	create_subscription(r, "limited", 1);
	create_subscription(r, "unlimited", 0);
	inspect(r, true);
	publish(r, "first", now);
	publish(r, "second", later);
	set_rule(r);
	pause_subscription(r, "unlimited", BK_HUB_PAUSE_FOREVER);
	pause_subscription(r, "limited", r->pause / BK_MS);
	publish(r, "first", now);
	for (int i = 0; i < 3; i++)
		inspect(r, false);
	delete_topic(r);
	check_deleted(r);
}

/* Each round has its own client, so that no request of an abandoned one is resent. */
void
operator_main(struct program *p)
{
	static const struct bk_hub_events events = {.published = on_published};
	struct user *u = p->arg;
	struct world *w = u->site->world;
	bool may_reuse = false;

	while (!p->node->dead &&
	    bk_sleep(bk_loop_env(p->loop), BK_SECOND) == BK_OK) {
		struct round r = {.user = u,
		    .world = w,
		    .hub = user_connect(u, &events)};

		w->nnames += !may_reuse || sim_chance(w->sim, 500);
		(void)snprintf(r.topic, sizeof(r.topic), "d%d", w->nnames);
		w->nrounds++;
		run_round(&r);
		bk_hub_free(r.hub);
		may_reuse = !r.is_abandoned;
		w->ndeletions += !r.is_abandoned;
	}
}
