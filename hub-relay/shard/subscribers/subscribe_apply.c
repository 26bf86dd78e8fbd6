/* subscribe_apply.c - logs an accepted SUBSCRIBE, responds to it, and attaches its
 * subscriber. */
#include "hub-relay/shard/jobs/shard_jobs.h"
#include "hub-relay/shard/steer_impl.h"
#include "hub-relay/shard/subscribers/subscribe_impl.h"
#include "hub-relay/sharing/sharing.h"

#include <assert.h>

/* Merge the request's preferences into the stored ones, and set *prefs to the result,
 * which points into the shard's scratch buffer. Set *same to true if nothing changed.
 */
static void
merge_prefs(const struct request *q, struct bk_bytes *prefs, bool *same)
{
	struct bk_bytes old = {NULL, 0};
	struct bk_hub_prefs merged;

	if (q->sub != NULL)
		old = topics_prefs(q->s->topics, q->sub);
	prefs_merge(q->s, old, &q->r->prefs, q->sub == NULL, &merged);
	*prefs = bk_buf_content(&q->s->scratch);
	*same = bk_bytes_equal(*prefs, old);
}

bool
subscribe_needs_write(const struct request *q)
{
	struct bk_bytes prefs;
	bool same;

	if (q->topic == TOPIC_NONE)
		return (true);
	if (!q->is_transient) {
		if (q->sub == NULL || q->r->seek != BK_SEEK_NONE)
			return (true);
		merge_prefs(q, &prefs, &same);
		if (!same)
			return (true);
	}
	return (false);
}

/* Create or update the subscription, and append the change to the shard's log.
 * Return false if the shard has reached a limit. */
static bool
store(struct request *q)
{
	struct topics *t = q->s->topics;
	struct bk_bytes prefs;
	struct record r = {.type = REC_SUB,
	    .topic = q->topic,
	    .name = q->r->subscriber,
	    .id = q->consumed,
	    .open = !q->quiet};
	bool same, seeks = q->r->seek != BK_SEEK_NONE;

	assert(q->topic != TOPIC_NONE && !q->is_transient);
	merge_prefs(q, &prefs, &same);
	r.body = prefs;
	if (q->sub == NULL) {
		/* Only a seek can keep a subscription from expecting deleted
		 * messages, so such a subscription begins at the end. */
		seeks = seeks && has_holes(q, q->consumed);
		if (seeks)
			r.id = topics_at(t, q->topic)->last;
		q->sub =
		    topics_sub_add(t, q->topic, q->r->subscriber, r.id, prefs);
		if (q->sub == NULL)
			return (false);
		q->sub->flags = q->quiet ? 0 : SUB_OPEN;
		q->s->subscriptions++;
		q->s->hub->counters.subscribed++;
		(void)shard_put(q->s, &r);
	} else if (!same) {
		r.open = (q->sub->flags & SUB_OPEN) != 0;
		if (topics_set_prefs(t, q->sub, prefs) == -1)
			return (false);
		(void)shard_put(q->s, &r);
		if (current_attachment(q) != NULL)
			deliver_refresh(current_attachment(q));
	}
	if (seeks) {
		const struct sub_key m = {q->topic, q->sub->name};

		position_set(q->s, q->topic, q->sub, q->consumed,
		    has_holes(q, q->consumed) ?
			watermark_avoid_holes(q->s, m, q->consumed) :
			0);
		q->consumed = topics_consumed(t, q->topic, q->sub);
	}
	return (true);
}

/*
 * Record that a client has attached: count a delivery attempt, set SUB_OPEN and
 * append the change to the log. Nothing is appended for a new subscription,
 * because the record that created it already has the flag. Nothing is appended
 * either if the subscription is already open and has consumed every message.
 *
 * A read-only shard cannot append, so it counts the attempt but does not set
 * SUB_OPEN. That does little harm. The flag is needed only to accept a client
 * that repeats its CREATE request after a lost connection; see subscribe_validate().
 */
static void
mark_open(const struct request *q, bool created)
{
	bool unchanged = (q->sub->flags & SUB_OPEN) != 0 &&
	    q->consumed >= topics_at(q->s->topics, q->topic)->last;

	if (q->sub->tries < UINT8_MAX)
		q->sub->tries++;
	if (q->s->is_read_only)
		return;
	q->sub->flags |= SUB_OPEN;
	if (!created && !unchanged)
		(void)shard_put(q->s,
		    &(struct record){.type = REC_OPEN,
			.topic = q->topic,
			.name = q->r->subscriber,
			.open = true,
			.tries = q->sub->tries});
}

void
subscribe_respond(const struct request *q, const struct bk_hub_prefs *prefs,
    struct bk_buf *jobs, bool now)
{
	struct bk_hub_response r = {.txn_id = q->r->txn_id,
	    .not_kept = q->incomplete,
	    .has_prefs = true,
	    .prefs = *prefs,
	    .consumed = q->consumed,
	    .last = q->consumed};
	struct backlog b = {q->consumed, q->consumed, NULL};
	uint8_t patterns[4];
	uint32_t n = 0;

	if (q->topic != TOPIC_NONE)
		r.last = topics_at(q->s->topics, q->topic)->last;
	if (q->sub != NULL) {
		b = shard_backlog(q->s, q->topic, q->sub);
		r.consumed = b.consumed;
		r.finished = backlog_finished(&b);
	}
	if (is_position_query(q->r)) {
		n = match_count(q->s, q->subscriber, q->r->topic);
		outcomes_put_finished(&b, jobs);
	} else if (q->is_transient && q->quiet && q->r->seek == BK_SEEK_START &&
	    has_holes(q, q->consumed)) {
		watermark_put_holes(q->s, q->topic, q->consumed, jobs);
	}
	if (n > 0) {
		bk_be32_put(patterns, n);
		r.result = (struct bk_bytes){patterns, sizeof(patterns)};
	}
	if (bk_buf_len(jobs) > 0)
		r.jobs = bk_buf_content(jobs);
	if (now)
		client_respond(q->c, &r);
	else
		respond_when_stored(q->s, q->c, &r);
	bk_buf_fini(jobs);
}

static bool
start_attachment(const struct request *q, const struct bk_hub_prefs *prefs,
    uint8_t tries)
{
	struct attachment_params p = {
	    .client = q->c,
	    .client_id = (uint32_t)q->r->producer,
	    .topic = q->topic,
	    .consumed = q->consumed,
	    .tries = tries,
	    .is_native = q->is_native,
	    .is_transient = q->is_transient,
	    .individual = q->is_worker ||
		(q->is_native && !q->is_transient &&
		    (q->r->role & BK_ROLE_INDIVIDUAL) != 0),
	    .is_remote = is_remote_subscriber(q->r->subscriber),
	    .generation = ++q->s->responses.generations,
	};
	struct bk_buf kept = {0};
	struct attachment *a;

	prefs_apply(prefs, &q->r->prefs, &p);
	if (q->is_worker) {
		p.client = pool_with(q->c, p.client_id, NULL);
		p.client_id = p.window = 0;
	}
	if (p.client == NULL)
		return (false);
	p.subscriber = intern_string(q->s->hub->names, q->r->subscriber);
	a = deliver_attach(q->s->deliver, &p);
	intern_unref(q->s->hub->names, p.subscriber);
	/* With BK_SUB_EXISTING, the client reads only the retained messages. */
	if (q->is_transient && (q->r->sub_flags & BK_SUB_EXISTING) == 0)
		transients_note(q->s);
	if (q->is_worker)
		worker_join(q->c, a, p.client, q->r->outcomes, &kept);
	else if (p.individual)
		steer_put_skipped(a, &kept);
	subscribe_respond(q, prefs, &kept, false);
	if (p.individual && !q->is_worker)
		steer_repeat_run_now(q->s, a);
	start_when_stored(q->s, attachment_number(a), p.generation);
	return (true);
}

bool
subscribe_join(struct request *q, struct attachment *a)
{
	uint64_t generation = ++q->s->responses.generations;
	uint32_t number = attachment_number(a);
	struct bk_hub_prefs prefs;
	struct bk_buf kept = {0};
	struct client *pool;
	bool waits;

	if (!store(q) ||
	    bk_hub_prefs_decode(topics_prefs(q->s->topics, q->sub), &prefs) !=
		BK_OK ||
	    (pool = pool_with(q->c, (uint32_t)q->r->producer, a)) == NULL)
		return (false);
	waits = deliver_postpone(a, generation);
	worker_join(q->c, a, pool, q->r->outcomes, &kept);
	subscribe_respond(q, &prefs, &kept, !waits);
	if (waits)
		start_when_stored(q->s, number, generation);
	else
		worker_resume(q->c);
	return (true);
}

bool
subscribe_apply(struct request *q)
{
	struct bk_hub_prefs prefs = q->r->prefs;
	bool created = q->sub == NULL;
	uint8_t tries = 0;
	bool wanted;

	/* Create the topic if necessary and mark it as used, unless the request
	 * only queries an existing subscription. */
	if ((created || !q->quiet) &&
	    (q->topic = shard_topic(q->s, q->r->topic)) == TOPIC_NONE)
		return (false);
	wanted = shard_has_local_subscribers(q->s, q->topic);
	if (!created && q->is_native && !q->quiet &&
	    !remote_loss_notify(q->s, q->c, q->topic, q->sub))
		return (false);
	if (!q->is_transient) {
		if (!store(q) ||
		    bk_hub_prefs_decode(topics_prefs(q->s->topics, q->sub),
			&prefs) != BK_OK)
			return (false);
		/* sub.tries counts the attempts to deliver the first unconsumed
		 * message. Reset it if there is no such message. */
		if (q->consumed >= topics_at(q->s->topics, q->topic)->last)
			q->sub->tries = 0;
		tries = q->sub->tries;
		if (!q->quiet)
			mark_open(q, created);
	}
	if (q->quiet)
		subscribe_respond(q, &prefs, &(struct bk_buf){0}, false);
	else if (!start_attachment(q, &prefs, tries))
		return (false);
	if (!wanted && shard_has_local_subscribers(q->s, q->topic))
		q->s->observer->interest_changed(q->s->observer_arg, q->topic,
		    true);
	return (true);
}
