/*
 * hub_mixed.c - mixes all features of a shard at random, and compares the shard with a
 * model after each step. "hub_mixed SEED" runs one history, and a further argument prints
 * its steps.
 *
 * Few names are in use, so subscriptions with different positions, limits and pauses share
 * topics, and deleted names and topic numbers soon return. Between the requests, the shard
 * frees space, moves, crashes and meets unreadable entries.
 */
#include "base/os/clock.h"
#include "hub-relay/persistence/claim.h"
#include "hub-relay/shard/state/shard_state.h"
#include "hub-relay/shard/upkeep/shard_upkeep.h"
#include "hub-relay/sharing/sharing.h"
#include "t/lib/fixtures/hub_model_check.h"
#include "t/lib/stride.h"
#include "wire/hedwig/hedwig_jobs.h"
#include "wire/hedwig/hedwig_match.h"
#include "wire/hedwig/hedwig_publish.h"
#include "wire/hedwig/hedwig_resume.h"
#include "wire/hedwig/hedwig_unique.h"

#define HISTORIES 100
#define STEPS 300
/* Each restart needs a simulated process, and a step may restart twice. */
#define HUBS_MAX (SIM_PROCESSES_MAX - 4)
/* No step begins this soon before a pause or a delay ends. */
#define STEP_TIME (20 * BK_SECOND)
/* The hub acts on such an end within this time. */
#define LATENESS (3 * BK_SECOND)
#define RECEIPT_TIME (BK_HUB_PRODUCER_EXPIRY_S * BK_SECOND)

/* The random operands of a step, each of which the step may ignore. */
struct operands {
	int topic, subscriber, glob;
	struct model_topic *t;
	struct model_sub *sub;
};

/* The steps have their own random numbers, so that a change to the hub rarely changes them. */
static struct sim *dice;
static uint32_t last_serial;
static int nhubs;
static int64_t times[TOPICS][MESSAGES]; /* No message is older than its time. */

int64_t
bk_uptime_ms(void)
{
	return (now() / BK_MS);
}

int64_t
bk_wall_ms(void)
{
	return (SIM_EPOCH_MS + bk_uptime_ms());
}

int64_t
bk_host_ms(void)
{
	return (bk_wall_ms());
}

static int64_t
store_ms(void *arg)
{
	(void)arg;
	return (bk_wall_ms());
}

static int
draw(int bound)
{
	return ((int)sim_random(dice, (uint64_t)bound));
}

/* Return a random member of a set of messages, which must not be empty. */
static int
draw_member(uint64_t set)
{
	for (int n = draw(__builtin_popcountll(set)); n > 0; n--)
		set &= set - 1;
	return (__builtin_ctzll(set));
}

static int64_t
draw_pause(void)
{
	int kind = draw(5);

	return (kind < 2 ? 0 :
		kind < 3 ? BK_HUB_PAUSE_FOREVER :
			   1000 * (30 + draw(200)));
}

static void
must(int result)
{
	if (result == -1)
		abort();
}

static struct bk_hub_request
request_for(enum bk_hub_type type, struct operands o)
{
	return (make_request(type, topic_names[o.topic],
	    subscriber_names[o.subscriber]));
}

static uint64_t
id_of(struct operands o, int message)
{
	return (o.t->base + 1 + (uint64_t)message);
}

/* Publishers. */

static bool
is_full(const struct model_topic *t)
{
	return (t->n >= MESSAGES - DELAYS - 1);
}

/* Send a publication. If `receipt` is in use, the hub must recognize a repeat. Return the
 * id of a new message, or 0. */
static uint64_t
publish_once(struct operands o, struct bk_hub_request r,
    struct model_receipt *receipt, int64_t end)
{
	const bool is_delayed = r.due.kind != BK_DUE_NOW;
	const struct bk_hub_response *response;
	struct bk_buf header = {0};

	(void)model_use(&model, o.topic);
	r.message.body = body_of(++last_serial);
	if (model_refusal(&model, o.topic) == BK_REFUSAL_UNENCRYPTED) {
		must(bk_hub_header_put_encrypted(&header));
		r.message.header = bk_buf_content(&header);
	}
	response = must_call(admin, r);
	bk_buf_fini(&header);
	if (receipt->end != 0) {
		expect(response->id ==
			(receipt->is_delayed == is_delayed ? receipt->id : 0),
		    "a repeat for %s is stored again", topic_names[o.topic]);
		return (0);
	}
	expect(!response->is_repeat, "a new message for %s counts as a repeat",
	    topic_names[o.topic]);
	*receipt = (struct model_receipt){end, response->id, is_delayed};
	if (!is_delayed)
		model_append(o.t, last_serial, EVERYONE);
	return (response->id);
}

static void
publish_some(struct operands o)
{
	for (int n = 1 + draw(4); n > 0 && !is_full(o.t); n--)
		(void)publish_once(o, request_for(BK_HUB_REQ_PUBLISH, o),
		    &(struct model_receipt){0}, 0);
}

/* Each producer lives for half the time for which the hub must remember it. */
static void
publish_resent(struct operands o)
{
	const int64_t life = RECEIPT_TIME / 2, generation = now() / life + 1;
	struct bk_hub_request r = request_for(BK_HUB_REQ_PUBLISH, o);

	r.producer = (uint64_t)generation;
	r.number = 1;
	if (!is_full(o.t))
		(void)publish_once(o, r, &o.t->resent, generation * life);
}

static struct bk_hub_request
unique_request(struct operands o, int key)
{
	struct bk_hub_request r = request_for(BK_HUB_REQ_PUBLISH, o);

	r.producer = 1000 + (uint64_t)key;
	r.number = BK_HUB_UNIQUE | last_serial;
	return (r);
}

static void
publish_unique(struct operands o)
{
	const int key = draw(KEYS);

	if (!is_full(o.t))
		(void)publish_once(o, unique_request(o, key), &o.t->unique[key],
		    now() + RECEIPT_TIME);
}

/* A refusal changes nothing, and leaves a unique id free. */
static void
publish_refusable(struct operands o)
{
	const enum bk_hub_refusal refusal = model_refusal(&model, o.topic);
	const int key = draw(KEYS);
	struct bk_hub_request r = unique_request(o, key);

	r.publish_flags = BK_PUB_MUST_KEEP;
	r.message.body = body_of(0);
	/* The hub may still be waiting for the previous owner's reader. */
	if (refusal == BK_REFUSAL_NOT_KEPT && transients_are_awaited(hub.shard))
		return;
	if (refusal != BK_REFUSAL_NONE && o.t->unique[key].end == 0)
		expect(call(admin, r)->refusal == refusal,
		    "%s does not refuse a message", topic_names[o.topic]);
	else if (!is_full(o.t))
		(void)publish_once(o, r, &o.t->unique[key],
		    now() + RECEIPT_TIME);
}

static void
publish_delayed(struct operands o)
{
	const int key = draw(KEYS);
	const int64_t delay = (30 + draw(300)) * BK_SECOND, due = now() + delay;
	struct model_delay *d = &o.t->delays[draw(DELAYS)];
	struct bk_hub_request r = request_for(BK_HUB_REQ_PUBLISH, o);
	struct model_receipt none = {0}, *receipt = &none;

	/* The order of two messages that are due at nearly the same time is open. */
	FOR_INDEX(i, DELAYS)
		if (llabs(o.t->delays[i].due - due) < LATENESS)
			return;
	if (d->due != 0 || is_full(o.t))
		return;
	if (draw(2) == 0) {
		r = unique_request(o, key);
		receipt = &o.t->unique[key];
	}
	r.due = draw(2) == 0 ?
	    (struct bk_hub_due){BK_DUE_AFTER, delay / BK_MS} :
	    (struct bk_hub_due){BK_DUE_AT, bk_wall_ms() + delay / BK_MS};
	if ((d->id = publish_once(o, r, receipt, now() + RECEIPT_TIME)) != 0)
		*d = (struct model_delay){due, d->id, last_serial};
}

/* The range also has ids of other topics. */
static void
cancel_some(struct operands o)
{
	struct bk_hub_request r = request_for(BK_HUB_REQ_CANCEL, o);
	uint64_t n = 0;

	r.number = o.t->delays[draw(DELAYS)].id + (uint64_t)draw(3);
	r.cursor = draw(2) == 0 ? 1 : MAX(r.number, 1);
	if (!o.t->exists)
		return;
	FOR_INDEX(i, DELAYS) {
		struct model_delay *d = &o.t->delays[i];

		if (d->due != 0 && d->id >= r.cursor && d->id <= r.number) {
			d->due = 0;
			n++;
		}
	}
	expect(must_call(admin, r)->finished == n,
	    "a cancellation in %s has the wrong count", topic_names[o.topic]);
}

/* Subscribers. */

static struct bk_hub_request
attach_request(struct operands o)
{
	struct bk_hub_request r = request_for(BK_HUB_REQ_SUBSCRIBE, o);

	r.producer = 1 + (uint64_t)o.subscriber;
	r.sub_flags = BK_SUB_EXTENDED | BK_SUB_RESUME;
	r.role = o.subscriber != CONSUMER ? BK_ROLE_WORKER : 0;
	/* A consumer's key must not change the mark of an existing subscription. */
	r.prefs.is_encrypted = !o.sub->is_encrypted;
	return (r);
}

static void
attach(struct operands o)
{
	struct bk_hub_request r;

	if (o.sub->is_attached)
		return;
	(void)model_use(&model, o.topic);
	r = attach_request(o);
	if (!o.sub->exists)
		r.prefs.is_encrypted = o.sub->is_encrypted = draw(4) == 0;
	o.sub->exists = o.sub->is_attached = true;
	o.sub->delivered = 0;
	expect(must_call(clients[o.subscriber], r)->prefs.pause_ms ==
		o.sub->settings.pause_ms,
	    "a subscriber of %s is told of a wrong pause",
	    topic_names[o.topic]);
}

static void
detach(struct operands o)
{
	if (!o.sub->is_attached)
		return;
	o.sub->is_attached = false;
	(void)must_call(clients[o.subscriber],
	    request_for(BK_HUB_REQ_CLOSE, o));
}

/* The mark of encryption is set, or more rarely cleared, and a consumer attaches. */
static void
reopen(struct operands o)
{
	struct bk_hub_request r = request_for(BK_HUB_REQ_SUBSCRIBE, o);

	detach(o);
	(void)model_use(&model, o.topic);
	o.sub->exists = true;
	r.sub_flags = BK_SUB_EXTENDED | BK_SUB_QUIET;
	r.prefs.sets_encrypted = true;
	r.prefs.is_encrypted = o.sub->is_encrypted = draw(4) != 0;
	(void)must_call(admin, r);
	attach(o);
}

static void
set_limit(struct operands o)
{
	struct bk_hub_request r = request_for(BK_HUB_REQ_SUBSCRIBE, o);

	(void)model_use(&model, o.topic);
	o.sub->exists = true;
	r.sub_flags = BK_SUB_EXTENDED | BK_SUB_QUIET;
	if (o.subscriber != CONSUMER) {
		r.prefs.has_per_topic = true;
		r.prefs.per_topic = o.sub->settings.limit = (uint32_t)draw(3);
	}
	(void)must_call(admin, r);
}

static void
remove_sub(struct operands o)
{
	const bool is_covered =
	    model_inherit(&model, o.topic, o.subscriber).exists;

	if (!o.sub->exists)
		return;
	expect(call(admin, request_for(BK_HUB_REQ_UNSUBSCRIBE, o))->code ==
		(is_covered ? BK_HUB_MALFORMED : BK_HUB_OK),
	    "unsubscribing from %s has the wrong result", topic_names[o.topic]);
	if (!is_covered)
		*o.sub = (struct model_sub){0};
}

/* A worker finishes one job, and a sole consumer all messages up to one. */
static void
acknowledge_one(struct operands o)
{
	const int i = draw_member(o.sub->delivered & o.sub->unfinished);
	const struct bk_hub_outcome done = {.id = id_of(o, i)};
	struct bk_hub_request r = request_for(BK_HUB_REQ_OUTCOMES, o);
	struct bk_buf list = {0};

	if (o.subscriber == CONSUMER) {
		o.sub->unfinished &= ~(BIT(i) | (BIT(i) - 1));
		send_consume(clients[CONSUMER], topic_names[o.topic],
		    subscriber_names[CONSUMER], done.id);
		return;
	}
	o.sub->unfinished &= ~BIT(i);
	must(bk_hub_outcome_put(&list, &done));
	r.producer = attach_request(o).producer;
	r.outcomes = bk_buf_content(&list);
	(void)must_call(clients[o.subscriber], r);
	bk_buf_fini(&list);
}

static void
acknowledge(struct operands o)
{
	for (int n = 1 + draw(6); n > 0 && o.sub->is_attached &&
	     (o.sub->delivered & o.sub->unfinished) != 0;
	     n--)
		acknowledge_one(o);
}

/* Return a temporary subscription's request to start at a message's time. */
static struct bk_hub_request
seek_request(struct operands o, int message)
{
	struct bk_hub_request r =
	    make_request(BK_HUB_REQ_SUBSCRIBE, topic_names[o.topic], "reader");

	r.sub_flags = BK_SUB_EXTENDED | BK_SUB_LIVE;
	r.seek = message > 0 ? BK_SEEK_TIME : BK_SEEK_START;
	r.seek_to = (uint64_t)times[o.topic][message];
	return (r);
}

/* Return the set of messages that the retention policy guarantees. */
static uint64_t
retained(const struct model_topic *t)
{
	int first = MAX(t->kept_from, t->n - t->keep_count);

	return (t->keep_count != 0 ?
		(BIT(t->n) - 1) & ~(BIT(first) - 1) & ~t->private :
		0);
}

/* Read a topic from the start or from a time. With unreadable entries, the reading may
 * fail or stall, but it must not pass over a retained message. */
static void
read_topic(struct operands o, bool is_damaged)
{
	const int first = draw(2) * draw(o.t->n);
	uint64_t missing = retained(o.t) & ~(BIT(first) - 1);
	struct client *c = rig_connect(&hub);
	enum bk_hub_code code = call(c, seek_request(o, first))->code;

	rig_advance(&hub, 50 * BK_MS);
	for (rig_read(c); c->first != NULL;) {
		struct rig_frame *f = rig_next(c);
		int i =
		    f->r.has_message ? identify(o.topic, &f->r.message) : -1;

		if (i != -1) {
			missing &= ~BIT(i);
			expect((missing & (BIT(i) - 1)) == 0,
			    "a reader of %s passes over a retained message",
			    topic_names[o.topic]);
		}
		free(f);
	}
	expect(is_damaged || (code == BK_HUB_OK && missing == 0),
	    "a retained message of %s cannot be read", topic_names[o.topic]);
	rig_close(c);
}

static void
read_back(struct operands o)
{
	if (!o.t->exists)
		return;
	check_delayed(o.topic);
	read_topic(o, false);
}

/* Operators. */

static const struct bk_hub_response *
query_jobs(enum bk_hub_type type, struct operands o, struct bk_hub_jobs_query q)
{
	struct bk_hub_request r = request_for(type, o);
	const struct bk_hub_response *response;
	struct bk_buf query = {0};

	q.subscriber = r.subscriber;
	q.within = (struct bk_id_range){1, UINT32_MAX};
	must(bk_hub_jobs_query_put(&q, &query));
	r.relay = bk_buf_content(&query);
	response = must_call(admin, r);
	bk_buf_fini(&query);
	return (response);
}

static void
pause_one(struct operands o)
{
	if (!o.sub->exists)
		return;
	model_pause(&o.sub->settings, draw_pause(), now());
	(void)query_jobs(BK_HUB_REQ_PAUSE, o,
	    (struct bk_hub_jobs_query){.pause_ms = o.sub->settings.pause_ms});
}

static void
skip_job(struct operands o)
{
	struct bk_buf ids = {0};
	int i;

	if (o.sub->unfinished == 0)
		return;
	i = draw_member(o.sub->unfinished);
	o.sub->unfinished &= ~BIT(i);
	must(bk_id_range_put(&ids,
	    (struct bk_id_range){id_of(o, i), id_of(o, i)}));
	(void)query_jobs(BK_HUB_REQ_STEER, o,
	    (struct bk_hub_jobs_query){.action = BK_STEER_SKIP,
		.ids = bk_buf_content(&ids)});
	bk_buf_fini(&ids);
}

static void
requeue(struct operands o)
{
	if (!o.sub->exists || is_full(o.t))
		return;
	model_append(o.t, ++last_serial, o.subscriber);
	(void)query_jobs(BK_HUB_REQ_REQUEUE, o,
	    (struct bk_hub_jobs_query){.key = 2000 + last_serial,
		.body = body_of(last_serial)});
}

static void
set_policy(struct operands o)
{
	struct bk_hub_request r = request_for(BK_HUB_REQ_SET_RETENTION, o);
	struct model_topic *t = model_use(&model, o.topic);

	t->kept_from = MAX(t->kept_from, t->n - t->keep_count);
	r.keep.count = t->keep_count = 8 * draw(4);
	(void)must_call(admin, r);
}

static void
remove_topic(struct operands o)
{
	expect(call(admin, request_for(BK_HUB_REQ_DELETE, o))->code ==
		(o.t->exists ? BK_HUB_OK : BK_HUB_NO_TOPIC),
	    "deleting %s has the wrong result", topic_names[o.topic]);
	model_delete(o.t);
}

static enum bk_hub_code
match(struct operands o, unsigned flags, struct bk_hub_prefs prefs)
{
	struct bk_hub_request r =
	    make_request(BK_HUB_REQ_MATCH, globs[o.glob], "");
	struct bk_buf query = {0};
	enum bk_hub_code code;

	must(bk_hub_match_request_put(&(struct bk_hub_match_request){.id = 1,
					  .flags = flags,
					  .mode = BK_HUB_CREATE_OR_ATTACH,
					  .subscriber = rig_text(
					      subscriber_names[o.subscriber]),
					  .prefs = prefs},
	    &query));
	r.match = bk_buf_content(&query);
	code = call(admin, r)->code;
	bk_buf_fini(&query);
	return (code);
}

static void
store_pattern(struct operands o)
{
	struct model_pattern *p = &model.patterns[o.subscriber][o.glob];
	const struct bk_hub_prefs prefs = {.has_per_topic =
					       o.subscriber != CONSUMER,
	    .per_topic = o.subscriber != CONSUMER ? (uint32_t)draw(3) : 0};

	p->exists = true;
	FOR_INDEX(topic, TOPICS) {
		struct model_sub *sub = &model.topics[topic].subs[o.subscriber];

		p->future[topic].limit = prefs.per_topic;
		if (model.topics[topic].exists &&
		    model_selects(o.glob, topic)) {
			sub->exists = true;
			sub->settings.limit = prefs.per_topic;
		}
	}
	expect(match(o, 0, prefs) == BK_HUB_OK, "a pattern cannot be stored");
}

static void
remove_pattern(struct operands o)
{
	struct model_pattern *p = &model.patterns[o.subscriber][o.glob];

	expect(match(o, BK_MATCH_REMOVE, (struct bk_hub_prefs){0}) ==
		(p->exists ? BK_HUB_OK : BK_HUB_NOT_SUBSCRIBED),
	    "removing the pattern %s has the wrong result", globs[o.glob]);
	if (!p->exists)
		return;
	*p = (struct model_pattern){0};
	FOR_INDEX(topic, TOPICS)
		if (model_selects(o.glob, topic) &&
		    !model_inherit(&model, topic, o.subscriber).exists)
			model.topics[topic].subs[o.subscriber] =
			    (struct model_sub){0};
}

static void
pause_matching(struct operands o)
{
	const int64_t ms = draw_pause();

	FOR_INDEX(topic, TOPICS) {
		struct model_sub *sub = &model.topics[topic].subs[o.subscriber];

		if (!model_selects(o.glob, topic))
			continue;
		if (sub->exists)
			model_pause(&sub->settings, ms, now());
		FOR_INDEX(g, GLOBS) {
			struct model_pattern *p =
			    &model.patterns[o.subscriber][g];

			if (p->exists)
				model_pause(&p->future[topic], ms, now());
		}
	}
	(void)match(o, BK_MATCH_PAUSE, (struct bk_hub_prefs){.pause_ms = ms});
}

/* Time and faults. */

static struct operands
operands_for(int topic, int subscriber)
{
	struct model_topic *t = &model.topics[topic];

	return ((struct operands){topic, subscriber, draw(GLOBS), t,
	    &t->subs[subscriber]});
}

/* Let at least `ns` pass, and then as much as it takes until no event is near. */
static void
pass_time(int64_t ns)
{
	int64_t end = now() + ns, next = model_advance(&model, 0);

	FOR_INDEX(topic, TOPICS)
		for (int i = model.topics[topic].n; i < MESSAGES; i++)
			times[topic][i] = bk_wall_ms();
	for (; next < end + STEP_TIME; next = model_advance(&model, next))
		end = MAX(end, next + LATENESS);
	rig_advance(&hub, end - now());
}

static void
wait_long(struct operands o)
{
	(void)o;
	pass_time(sim_magnitude(dice, BK_SECOND, 400 * BK_SECOND));
}

static void
free_space(struct operands o)
{
	(void)o;
	shard_reclaim(hub.shard);
	rig_advance(&hub, 100 * BK_MS);
}

/* Return false if the shard cannot be opened. The hub must be stopped in either case. */
static bool
start_hub(void)
{
	char id[16];
	bool is_open;

	(void)snprintf(id, sizeof(id), "%x", ++nhubs);
	hub = (struct rig){.hub.ledger_size = (size_t)8 << 10 << draw(4)};
	is_open = rig_open(&hub, cluster, id) == BK_OK;
	admin = rig_connect(&hub);
	FOR_INDEX(s, SUBSCRIBERS)
		clients[s] = rig_connect(&hub);
	for (int s = 0; s < CONSUMER; s++)
		worker_set_credit(clients[s], TOPICS * MESSAGES);
	return (is_open);
}

static void
kill_hub(void)
{
	rig_close(admin);
	FOR_INDEX(s, SUBSCRIBERS)
		rig_close(clients[s]);
	rig_kill(&hub);
}

/* Heavy traffic causes a snapshot, which also removes unused topics. */
static void
write_snapshot(void)
{
	hub.shard->checkpoint.logged = UINT32_MAX;
	checkpoint_advance(hub.shard);
	rig_advance(&hub, 20 * BK_MS);
}

static void
take_snapshot(struct operands o)
{
	(void)o;
	write_snapshot();
}

/* After a release, the next hub loads a snapshot. After a crash, it replays the log,
 * which may end with a snapshot that the metadata does not name. */
static void
stop_hub(void)
{
	const int kind = draw(5);

	if (kind < 2)
		expect(rig_release(&hub) == BK_OK, "the release fails");
	else
		(void)must_call(admin, make_request(BK_HUB_REQ_FLUSH, "t", ""));
	if (kind == 2) {
		cluster->meta_down = true;
		write_snapshot();
	}
	kill_hub();
	cluster->meta_down = false;
}

/* Resume the sole consumer's subscriptions in one request, which the hub may grant only
 * for those that have nothing to report. Return the set of the resumed topics. */
static uint64_t
resume_consumer(void)
{
	struct bk_hub_request r = attach_request(operands_for(0, CONSUMER));
	const struct bk_hub_response *response;
	struct bk_buf list = {0};
	uint64_t resumed = 0;
	int listed[TOPICS], n = 0;

	FOR_INDEX(topic, TOPICS)
		if (model.topics[topic].subs[CONSUMER].is_attached) {
			must(bk_hub_resume_put(&list,
			    rig_text(topic_names[topic]), 0));
			listed[n++] = topic;
		}
	if (n == 0)
		return (0);
	r.type = BK_HUB_REQ_RESUME;
	r.resume = bk_buf_content(&list);
	response = must_call(clients[CONSUMER], r);
	for (size_t i = 0; i < response->result.len; i++) {
		struct model_sub *sub = &model.topics[listed[i]].subs[CONSUMER];

		if (response->result.data[i] == 0)
			continue;
		expect(sub->unfinished == 0 && sub->settings.pause_ms == 0,
		    "%s is resumed despite a backlog or a pause",
		    topic_names[listed[i]]);
		resumed |= BIT(listed[i]);
	}
	bk_buf_fini(&list);
	return (resumed);
}

/* Between two hubs, no client is attached. A topic that is then unused may be removed, and
 * the next attachment recreates it with higher ids. */
static void
allow_removals(void)
{
	model.is_between_hubs = true;
	FOR_INDEX(topic, TOPICS)
		if (model_is_unused(&model, topic))
			model.topics[topic].has_base = false;
	model.is_between_hubs = false;
}

static void
reattach(void)
{
	const uint64_t resumed = resume_consumer();

	allow_removals();
	FOR_INDEX(topic, TOPICS)
		FOR_INDEX(s, SUBSCRIBERS) {
			struct operands o = operands_for(topic, s);

			if (!o.sub->is_attached ||
			    (s == CONSUMER && (resumed & BIT(topic)) != 0))
				continue;
			o.sub->is_attached = false;
			attach(o);
		}
}

static void
restart(struct operands o)
{
	(void)o;
	if (nhubs >= HUBS_MAX)
		return;
	stop_hub();
	if (expect(start_hub(), "the next hub cannot open the shard"))
		reattach();
}

/* Make all copies of an entry unreadable, or readable again. Return false if it has none. */
static bool
toggle_entry(int64_t ledger_id, int64_t entry_id)
{
	bool exists = false;

	FOR_INDEX(b, cluster->nbookies)
		exists |= sim_bookie_corrupt(cluster->bookies[b], ledger_id,
		    entry_id);
	return (exists);
}

/* A hub with an empty cache meets an unreadable entry, in its replay, a search, a delivery
 * or the freeing of space. When the entry is readable again, nothing may be missing. */
static void
damage_entry(struct operands o)
{
	const struct bk_shard *node = claim_at(shard_claim(hub.shard));
	int64_t ledger_id, entry_id = draw(24);

	if (nhubs >= HUBS_MAX || node->nledgers == 0)
		return;
	ledger_id = node->ledgers[draw((int)node->nledgers)].ledger_id;
	stop_hub();
	while (!toggle_entry(ledger_id, entry_id) && entry_id > 0)
		entry_id /= 2;
	if (start_hub()) {
		reattach();
		FOR_INDEX(topic, TOPICS)
			if (retained(&model.topics[topic]) != 0)
				read_topic(operands_for(topic, 0), true);
		free_space(o);
		pass_time(draw(2) * 60 * BK_SECOND);
		(void)receive_deliveries();
	}
	(void)toggle_entry(ledger_id, entry_id);
	kill_hub();
	if (!expect(start_hub(), "the repaired shard cannot be opened"))
		return;
	/* The messages that were due in the meantime are published now. */
	rig_advance(&hub, 100 * BK_MS);
	model.is_between_hubs = true;
	check_topics();
	reattach();
}

#define STEP(function, weight) \
	{ \
#function, function, weight \
	}
static const struct step {
	const char *name;
	void (*run)(struct operands o);
	int weight;
} steps[] = {STEP(publish_some, 14), STEP(publish_resent, 4),
    STEP(publish_unique, 6), STEP(publish_delayed, 5), STEP(cancel_some, 2),
    STEP(attach, 12), STEP(detach, 4), STEP(set_limit, 5), STEP(remove_sub, 4),
    STEP(acknowledge, 24), STEP(read_back, 4), STEP(pause_one, 6),
    STEP(skip_job, 3), STEP(requeue, 2), STEP(set_policy, 4),
    STEP(remove_topic, 4), STEP(store_pattern, 3), STEP(remove_pattern, 3),
    STEP(pause_matching, 3), STEP(wait_long, 4), STEP(free_space, 4),
    STEP(take_snapshot, 5), STEP(restart, 6), STEP(damage_entry, 3),
    STEP(reopen, 6), STEP(publish_refusable, 6)};
#define KINDS ((int)(sizeof(steps) / sizeof(*steps)))

/* Each history omits some kinds of step, so that rare states can last. */
static const struct step *
draw_step(uint64_t omitted)
{
	for (;;) {
		int kind = draw(KINDS);

		if ((omitted & BIT(kind)) == 0 && draw(24) < steps[kind].weight)
			return (&steps[kind]);
	}
}

static bool
run_history(uint64_t seed, bool verbose)
{
	const struct step *step = steps;
	uint64_t omitted = 0;
	bool is_good;

	dice = sim_new(seed);
	cluster = sim_cluster_new(seed, 3);
	cluster->verbose = verbose;
	mem_store_clock(cluster->store, store_ms, NULL);
	model = (struct model){0};
	nhubs = 0;
	last_serial = 0;
	for (int n = draw(10); n > 0; n--)
		omitted |= BIT(draw(KINDS));
	expect(start_hub(), "the first hub cannot open the shard");
	for (int i = 0; i < STEPS && !has_failed(); i++) {
		const int topic = draw(TOPICS);
		const struct operands o =
		    operands_for(topic, draw(SUBSCRIBERS));

		pass_time(0);
		check_everything();
		if (has_failed())
			break;
		step = draw_step(omitted);
		sim_trace(cluster, "STEP %s: %s, %s, %s", step->name,
		    topic_names[topic], subscriber_names[o.subscriber],
		    globs[o.glob]);
		step->run(o);
		if (!has_failed())
			check_everything();
	}
	is_good = ok(!has_failed(), "seed %" PRIu64 ", after %s: %s", seed,
	    step->name, cluster->fault);
	kill_hub();
	rig_finish(cluster);
	cluster = NULL;
	sim_free(dice);
	return (is_good);
}

int
main(int argc, char **argv)
{
	tap_case("a shard matches its model while all features are mixed");
	if (argc > 1) {
		(void)run_history(strtoull(argv[1], NULL, 10), argc > 2);
		return (tap_done());
	}
	for (uint64_t seed = 1; seed <= HISTORIES / test_stride(); seed++)
		if (!run_history(seed, false))
			break;
	/* With these seeds, a topic is removed between two hubs. */
	(void)run_history(1916765200, false);
	(void)run_history(286989631, false);
	return (tap_done());
}
