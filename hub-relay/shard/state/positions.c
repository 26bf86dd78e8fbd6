/*
 * positions.c - tracks and logs the consume positions of subscriptions.
 *
 * A position changes in memory at once. Changed positions are appended to the
 * log once a second, or when deliver_position_due() says so. Delivery pauses if a
 * subscriber gets too far ahead of its stored position (see deliver.h), which
 * limits redelivery after a crash. While the shard is read-only, changed
 * positions stay marked dirty and exist only in memory.
 */
#include "hub-relay/shard/state/shard_state.h"

#include "base/ring.h"
#include "base/xalloc.h"
#include "hub-relay/sharing/sharing.h"

#include <assert.h>
#include <stdlib.h>

#define FIRST_SIZE 64

static struct sub *
sub_of(struct shard *s, struct sub_key m)
{
	if (!topics_has(s->topics, m.topic))
		return (NULL);
	return (topics_sub_find(s->topics, m.topic, m.subscriber));
}

struct attachment *
position_attachment(const struct shard *s, struct sub_key m)
{
	struct attachment *a = deliver_find(s->deliver, m.topic, m.subscriber);

	return (a != NULL && !attachment_is_transient(a) ? a : NULL);
}

/* Note that a subscription's consume position has changed and must be appended
 * to the shard's log. */
static void
mark_dirty(struct shard *s, struct sub *sub, struct sub_key m)
{
	struct positions *p = &s->positions;

	if ((sub->flags & SUB_DIRTY) != 0)
		return;
	XARRAY_RESERVE(p->moved, p->moved_size, p->nmoved + 1);
	sub->flags |= SUB_DIRTY;
	p->moved[p->nmoved++] = m;
}

void
position_moved(void *arg, uint32_t topic, uint32_t subscriber)
{
	struct sub_key m = {topic, subscriber};
	struct sub *sub = sub_of(arg, m);

	if (sub != NULL)
		mark_dirty(arg, sub, m);
}

/* Remember that a consume position was appended to the log, so that
 * positions_stored() can notify the attachment once the record is stored. */
static void
add_pending(struct shard *s, uint64_t ticket, struct sub_key m,
    uint32_t messages)
{
	struct positions *p = &s->positions;
	struct pending_position *ring;

	assert(ticket <= log_tickets(s->log));
	if (p->n == p->size) {
		ring = xnonnull(bk_ring_grow(p->ring, sizeof(*ring), &p->first,
		    &p->size, FIRST_SIZE));
		p->ring = ring;
	}
	if (p->n == 0)
		p->since = bk_now(s->hub->runtime->env);
	p->ring[(p->first + p->n++) & (p->size - 1)] =
	    (struct pending_position){ticket, m, messages};
}

/* Move a subscription's position forwards to `id`, and past the finished jobs
 * that follow. Return true if it has changed. */
static bool
advance(struct shard *s, struct sub_key m, struct sub *sub, uint64_t id)
{
	struct job_list *l = shard_jobs(s, m.topic, m.subscriber);
	uint64_t before = topics_consumed(s->topics, m.topic, sub);
	struct attachment *a;

	id = jobs_next_unfinished(l, (id > before ? id : before) + 1) - 1;
	if (l != NULL)
		jobs_prune(l, id);
	if (id > before)
		topics_set_consumed(s->topics, m.topic, sub, id);
	/* The list will forget the skipped ids, so delivery must pass them now. */
	if (id > before && l != NULL && l->skipped.n > 0 &&
	    (a = position_attachment(s, m)) != NULL)
		(void)deliver_consumed(a, id);
	return (id > before);
}

static uint64_t
put_position(struct shard *s, struct sub_key m, const struct sub *sub)
{
	(void)shard_put(s,
	    &(struct record){.type = REC_POS,
		.topic = m.topic,
		.name = intern_text(s->hub->names, m.subscriber),
		.id = topics_consumed(s->topics, m.topic, sub)});
	job_log_changes(s, shard_jobs(s, m.topic, m.subscriber));
	return (log_tickets(s->log));
}

/* Append a subscription's current position and jobs to the log. */
static void
log_position(struct shard *s, struct sub_key m, struct sub *sub)
{
	struct attachment *a = position_attachment(s, m);
	uint64_t ticket;

	assert(!s->is_read_only);
	(void)advance(s, m, sub, a != NULL ? deliver_position(a) : 0);
	sub->flags &= (uint8_t)~SUB_DIRTY;
	ticket = put_position(s, m, sub);
	if (a != NULL && s->state != SHARD_OVER)
		add_pending(s, ticket, m, deliver_logged(a));
}

void
position_flush(struct shard *s, uint32_t topic, uint32_t subscriber)
{
	struct sub_key m = {topic, subscriber};
	struct sub *sub = sub_of(s, m);

	if (!s->is_read_only && sub != NULL && (sub->flags & SUB_DIRTY) != 0)
		log_position(s, m, sub);
}

void
positions_apply_bounds(struct shard *s)
{
	struct job_list *l;

	LIST_FOREACH(l, &topics_jobs(s->topics)->lists, next)
		backlog_trim(s->topics, l);
}

void
positions_flush(struct shard *s)
{
	struct positions *p = &s->positions;
	size_t i;

	if (s->is_read_only)
		return;
	for (i = 0; i < p->nmoved; i++)
		position_flush(s, p->moved[i].topic, p->moved[i].subscriber);
	p->nmoved = 0;
	if (p->moved_size > FIRST_SIZE) {
		free(p->moved);
		p->moved = NULL;
		p->moved_size = 0;
	}
}

void
positions_serve_flush(struct shard *s, struct client *c,
    const struct bk_hub_request *r)
{
	positions_flush(s);
	respond_when_stored(s, c,
	    &(struct bk_hub_response){.txn_id = r->txn_id,
		.shard = claim_shard(s->claim) + 1,
		.ack_serial = s->positions.nmoved == 0 ? r->ack_serial : 0});
}

/* A seek ends the retry delays. A backward one also repeats the finished
 * jobs. */
void
position_set(struct shard *s, uint32_t topic, struct sub *sub, uint64_t id,
    uint64_t frontier)
{
	struct sub_key m = {topic, sub->name};
	struct job_list *l = shard_jobs(s, topic, sub->name);

	if (l != NULL)
		jobs_end_delays(l);
	if (l != NULL && id < topics_consumed(s->topics, topic, sub))
		jobs_rewind(l, frontier);
	topics_set_consumed(s->topics, topic, sub, id);
	(void)advance(s, m, sub, id);
	sub->tries = 0;
	(void)put_position(s, m, sub);
}

void
position_advance(struct shard *s, struct sub_key m, struct attachment *a,
    uint64_t id)
{
	struct sub *sub = sub_of(s, m);

	if (sub == NULL)
		return;
	if (advance(s, m, sub, id)) {
		sub->tries = a != NULL;
		mark_dirty(s, sub, m);
	}
	if (a != NULL && deliver_position_due(a) && !s->is_read_only)
		log_position(s, m, sub);
}

void
position_skip(struct shard *s, struct sub_key m, struct bk_id_range ids)
{
	struct attachment *a = position_attachment(s, m);
	struct job_list *l =
	    jobs_open(topics_jobs(s->topics), m.topic, m.subscriber);

	jobs_skip(l, ids);
	if (a != NULL)
		deliver_finished(a, 0);
	position_advance(s, m, a, a != NULL ? deliver_position(a) : 0);
}

/* Serve a CONSUME request, which has no response. It is not an error if the
 * request is late or out of order, names an id beyond the last message, or is
 * for a subscription that no longer exists. */
void
consume(struct shard *s, const struct client *c, const struct bk_hub_request *r)
{
	struct sub_key m = {topics_find(s->topics, r->topic),
	    intern_find(s->hub->names, r->subscriber)};
	uint64_t id = r->consumed, last;
	struct attachment *a;
	struct job_list *l;

	if (m.topic == TOPIC_NONE || m.subscriber == 0)
		return;
	last = topics_at(s->topics, m.topic)->last;
	if (id > last)
		id = last;
	a = deliver_find(s->deliver, m.topic, m.subscriber);
	if (a != NULL && (l = attachment_jobs(a)) != NULL)
		jobs_finish(l, 0, id);
	if (a != NULL)
		id = deliver_consumed(a, id);
	/* A late request of a previous consumer must not widen the window. */
	if (a != NULL && r->window != 0 && attachment_client(a) == c)
		deliver_adapt_window(a, r->window);
	if (a == NULL || !attachment_is_transient(a))
		position_advance(s, m, a, id);
}

void
positions_stored(struct shard *s, uint64_t ticket)
{
	struct positions *p = &s->positions;
	struct attachment *a;
	struct sub_key m;
	uint32_t messages;

	if (p->n == 0 || p->ring[p->first].ticket > ticket)
		return;
	while (p->n > 0 && p->ring[p->first].ticket <= ticket) {
		m = p->ring[p->first].of;
		messages = p->ring[p->first].messages;
		p->first = (p->first + 1) & (p->size - 1);
		p->n--;
		if (queue_is_limited(shard_jobs(s, m.topic, m.subscriber)))
			queue_fill_places(shard_jobs(s, m.topic, m.subscriber));
		if (topics_has(s->topics, m.topic) &&
		    (a = position_attachment(s, m)) != NULL)
			deliver_saved(a, messages);
	}
	p->since = bk_now(s->hub->runtime->env);
	deliver_throttle(s->deliver, false);
}

/* Append the changed consume positions to the log. Throttle delivery if the
 * bookies have stored none of the pending positions for more than UNSTORED_AGE
 * / 2. The limit is halved because this check runs only once a second. */
void
positions_tick(struct shard *s)
{
	struct positions *p = &s->positions;
	int64_t now = bk_now(s->hub->runtime->env);

	positions_flush(s);
	if (p->n == 0 && p->size > FIRST_SIZE) {
		free(p->ring);
		p->ring = NULL;
		p->first = p->size = 0;
		s->hub->trim_due = true;
	}
	if (p->n > 0 && now - p->since > UNSTORED_AGE / 2)
		deliver_throttle(s->deliver, true);
}

void
positions_fini(struct shard *s)
{
	free(s->positions.moved);
	free(s->positions.ring);
}
