/* users.c - the publishers and subscribers, which use the real client of the hubs. */
#include "t/sim/hubs/world.h"

#include "base/log/log.h"
#include "client/hub/hub_unique.h"
#include "client/worker/holder.h"

#include <err.h>

#define KEEP_AGE DAY
#define JOB_TIME BK_MS

static const char *const topics[TOPICS] = {"t0", "t1", "t2", "t3"};

struct bk_bytes
topic_name(int topic)
{
	return (bk_text_bytes(topics[topic]));
}

static void
on_published(void *arg, void *tag, enum bk_status status, uint64_t id)
{
	(void)arg;
	if (!unique_repeat_ended(tag, status, id))
		message_published(tag, status, id);
}

static void
on_outage(void *arg, bool over, const char *what)
{
	(void)arg;
	bk_log(over ? BK_LOG_INFO : BK_LOG_WARNING, "%s", what);
}

/* This serves for the events after which a user has nothing to do. */
static void
ignore(void *arg)
{
	(void)arg;
}

static const struct bk_hub_events user_events = {.published = on_published,
    .writable = ignore,
    .outage = on_outage};

struct bk_hub *
user_connect(struct user *u, const struct bk_hub_events *events)
{
	const struct site *s = u->site;
	const char *addresses[HUBS];
	const struct bk_hub_config config = {.addresses = addresses,
	    .naddresses = (size_t)s->nhubs,
	    .compression = BK_COMPRESSION_WANTED};

	for (int i = 0; i < s->nhubs; i++)
		addresses[i] = s->hubs[i].address;
	return (sim_checked(bk_hub_new(u->program->loop, &config, events, u)));
}

/* Return false if the process has been killed. */
static bool
await_work(struct user *u)
{
	return (bk_event_wait(bk_loop_env(u->program->loop), &u->wake,
		    BK_FOREVER) == BK_OK &&
	    !u->program->node->dead);
}

/* Publishers. */

static void
on_rule_set(void *arg, enum bk_status status, const struct bk_hub_response *r)
{
	struct site *s = arg;

	(void)r;
	s->nrules += status == BK_OK;
}

static void
set_rules(struct site *s, struct bk_hub *h)
{
	struct bk_hub_request r = {.type = BK_HUB_REQ_SET_RETENTION,
	    .keep.age_ms = KEEP_AGE / BK_MS};

	for (int t = 0; t < RETAINED; t++) {
		r.topic = bk_text_bytes(topics[t]);
		if (bk_hub_send_query(h, NULL, &r, on_rule_set, s) == -1)
			err(1, "bk_hub_send_query");
	}
}

static void
publish(const struct user *u, struct bk_hub *h, int topic)
{
	uint8_t body[BODY_MAX];
	struct message *m = message_new(u, topic, body);

	if (m == NULL)
		return;
	m->due = delay_choose(m);
	if (bk_hub_publish_unique(h, topic_name(topic),
		(struct bk_bytes){body, m->size}, (struct bk_bytes){0}, m->due,
		unique_choose(m), m) == -1)
		err(1, "bk_hub_publish");
	unique_repeat_one(u, h);
}

void
publisher_main(struct program *p)
{
	struct user *u = p->arg;
	struct bk_hub *h = user_connect(u, &user_events);

	if (u == u->site->publishers && u->site->nrules == 0)
		set_rules(u->site, h);
	do {
		for (int t = 0; t < TOPICS; t++)
			for (; u->unsent[t] > 0; u->unsent[t]--)
				publish(u, h, t);
		if (u->site->world->has_delays)
			delays_cancel_some(u, h);
		if (u->site->world->has_order)
			order_operate(u, h);
	} while (await_work(u));
	bk_hub_free(h);
	messages_abandon(u);
}

void
publisher_feed(struct user *u, int topic, int n)
{
	u->unsent[topic] += n;
	bk_event_signal(&u->wake);
	if (u->program->node != NULL)
		node_loop_wake(u->program->loop);
}

/* Subscribers. */

static bool
is_historian(const struct user *u)
{
	return (u == &u->site->historian);
}

bool
is_worker(const struct user *u)
{
	return (u->site->has_workers && !is_historian(u));
}

static struct reading *
reading_of(const struct bk_sub_topic *t)
{
	return (&((struct user *)t->owner)->readings[t->name.data[1] - '0']);
}

static void
on_added(struct bk_sub_topic *t)
{
	reading_of(t)->source = t;
}

static void
on_removed(struct bk_sub_topic *t)
{
	reading_of(t)->source = NULL;
}

static void
on_failed(void *user, enum bk_status status, const char *why)
{
	(void)why;
	errx(1, "%s: %s", ((struct user *)user)->machine.name,
	    bk_status_text(status));
}

/* A subscription is busy until the hub notices the end of its earlier connection. */
static void
on_ended(struct bk_sub_topic *t, enum bk_status status, bool was_open,
    const struct bk_hub_response *resp)
{
	struct reading *r = reading_of(t);

	(void)resp;
	bk_log(BK_LOG_WARNING, "t%d: %s", r->topic, bk_status_text(status));
	if ((status != BK_EUNREACHABLE || was_open) && status != BK_EHELD)
		life_fail(r->user->machine.life,
		    "safety: %s loses its subscription to t%d: %s",
		    r->user->machine.name, r->topic, bk_status_name(status));
	r->has_ended = true;
	bk_event_signal(&r->user->wake);
}

static void
on_attached(struct bk_sub_topic *t, const struct bk_hub_response *resp)
{
	struct reading *r = reading_of(t);

	r->exists = true;
	queue_check_lag(r, resp);
	if (!is_worker(r->user) && resp->consumed > r->highest)
		life_fail(r->user->machine.life,
		    "safety: t%d:%" PRIu64 " is gone before %s has read it",
		    r->topic, r->highest + 1, r->user->machine.name);
}

static bool
on_message(void *arg, const struct bk_hub_response *delivery)
{
	struct reading *r = reading_of(arg);

	if (is_worker(r->user)) {
		order_check_arrival(r);
		bk_holder_receive(r->user->holder, r, delivery);
	} else {
		message_delivered(r, &delivery->message);
		if (!queue_run_job(r, delivery))
			bk_hub_consume(r->source->sub, delivery->message.id);
	}
	return (true);
}

static struct bk_holder_limits
limits_of(void *user)
{
	const struct user *u = user;

	return ((struct bk_holder_limits){.window = u->window,
	    .capacity = u->window,
	    .wanted = UINT32_MAX});
}

static void
out_of_memory(void *user)
{
	on_failed(user, BK_ENOMEM, NULL);
}

static bool
start_job(void *reading, const struct bk_hub_response *delivery)
{
	struct reading *r = reading;

	if (bk_holder_count(r->user->holder) > r->user->window)
		life_fail(r->user->machine.life,
		    "safety: %s exceeds its window", r->user->machine.name);
	message_delivered(r, &delivery->message);
	if (queue_run_job(r, delivery) || order_run_job(r, delivery))
		return (true);
	r->taken = delivery->message.id;
	bk_timer_set(r->user->job_timer, JOB_TIME);
	return (true);
}

static void
finish_jobs(void *user)
{
	struct user *u = user;

	FOREACH(r, u->readings, TOPICS) {
		order_note_end(r);
		bk_holder_acknowledge(u->holder, r, r->taken);
	}
}

static struct bk_hub_sub *
sub_of(const void *reading)
{
	return (((const struct reading *)reading)->source->sub);
}

static unsigned *
references_of(void *reading)
{
	return (&((struct reading *)reading)->references);
}

static void
become_worker(struct user *u, struct bk_hub *h)
{
	static const struct bk_holder_ops ops = {limits_of, out_of_memory,
	    start_job, sub_of, references_of};
	struct bk_loop *loop = u->program->loop;

	u->window =
	    (uint32_t)sim_between(u->site->world->sim, 1 + has_queue(u), 8);
	u->holder = sim_checked(bk_holder_new(loop, h, &ops, u));
	u->job_timer = sim_checked(bk_timer_new(loop, finish_jobs, u));
}

static int
on_holding(void *topic, struct bk_buf *list)
{
	struct reading *r = reading_of(topic);

	return (bk_holder_list(r->user->holder, r, list));
}

static void
on_kept(void *topic, struct bk_bytes ids)
{
	const struct reading *r = reading_of(topic);

	bk_holder_keep(r->user->holder, r, ids);
}

static struct bk_subscriber *
subscriber_new(struct user *u, struct bk_hub *h)
{
	static const struct bk_subscriber_driver driver = {.added = on_added,
	    .ended = on_ended};
	struct bk_subscriber_events events = {.failed = on_failed,
	    .attached = on_attached,
	    .removed = on_removed,
	    .delivery.message = on_message};
	const struct bk_subscriber_params params = {.is_shared = is_worker(u),
	    .topic_size = sizeof(struct bk_sub_topic),
	    .driver = &driver};

	if (is_worker(u) && (has_queue(u) || u->site->world->has_order)) {
		events.delivery.holding = on_holding;
		events.delivery.kept = on_kept;
	}
	return (sim_checked(bk_subscriber_new(h, &params, &events, u)));
}

static void
subscribe(struct bk_subscriber *s, struct reading *r)
{
	struct sim *sim = r->user->site->world->sim;
	struct bk_hub_sub_params params = {.subscriber = bk_text_bytes(
					       is_worker(r->user) ?
						   "workers" :
						   r->user->machine.name),
	    .mode = r->exists ? BK_HUB_ATTACH : BK_HUB_CREATE_OR_ATTACH,
	    .prefs = {.has_window = true,
		.window = (uint32_t)sim_magnitude(sim, 2,
		    has_queue(r->user) ? 4 : 500)},
	    .seek = is_historian(r->user) ? BK_SEEK_START : BK_SEEK_NONE};

	params.prefs.has_per_topic = is_ordered(r);
	params.prefs.per_topic = params.prefs.has_per_topic;
	if (r->source == NULL)
		(void)bk_subscriber_add(s, topic_name(r->topic));
	r->has_ended = false;
	r->last = 0;
	if (bk_sub_topic_attach(r->source, params) == -1)
		err(1, "bk_sub_topic_attach");
}

/* Only some subscribers send heartbeats. */
void
subscriber_main(struct program *p)
{
	struct user *u = p->arg;
	struct bk_hub *h = user_connect(u, &user_events);
	struct bk_subscriber *s = subscriber_new(u, h);
	unsigned role = (is_worker(u) ? BK_ROLE_WORKER : 0U) |
	    (has_queue(u) ? BK_ROLE_INDIVIDUAL : 0U);

	if ((role != 0 || sim_chance(u->site->world->sim, 500)) &&
	    bk_hub_set_consumer(h, role, ignore, u) == -1)
		err(1, "bk_hub_set_consumer");
	if (is_historian(u))
		delays_list(u->site, h);
	if (is_worker(u))
		become_worker(u, h);
	do {
		FOREACH(r, u->readings, is_historian(u) ? RETAINED : TOPICS)
			if (r->source == NULL || r->has_ended)
				subscribe(s, r);
	} while (await_work(u) &&
	    bk_sleep(bk_loop_env(p->loop), BK_SECOND) == BK_OK);
	if (is_worker(u)) {
		bk_holder_free(u->holder);
		bk_timer_free(u->job_timer);
	}
	bk_subscriber_free(s);
	bk_hub_free(h);
}
