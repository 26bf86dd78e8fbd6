/*
 * delete.c - deletes a topic with its messages, policy and subscriptions.
 *
 * A deletion appends only a REC_FORGET, as the removal of an unused topic does.
 * Records identify a topic by its number, so remote regions must first have
 * read the topic's messages. The client repeats its request until they have. If
 * the topic got more messages meanwhile, the shard waits a second time, and
 * only then refuses publishes to the topic. An unreachable region therefore
 * never blocks the publishers for long.
 *
 * The deleted topic's number is not reused before the second snapshot after the
 * deletion, just as an unused topic keeps its number for two snapshots.
 * Messages that are still being stored, pending reads and salvage.c rely on
 * that.
 */
#include "hub-relay/core/remote.h"
#include "hub-relay/persistence/copy_table.h"
#include "hub-relay/shard/shard_impl.h"

/* The shard abandons a deletion if the client does not repeat its request
 * within this time. */
#define LEASE (2 * BK_SECOND)

static bool
is_waiting(const struct shard *s)
{
	return (bk_now(s->hub->session->env) < s->deletion.expires);
}

bool
delete_refuses(struct shard *s, struct client *c,
    const struct bk_hub_request *r)
{
	if (!s->deletion.blocking || !is_waiting(s) ||
	    topics_find(s->topics, r->topic) != s->deletion.topic)
		return (false);
	respond_code(s, c, r->txn_id, BK_HUB_DOWN,
	    "the topic is being deleted");
	return (true);
}

static void
begin_wait(struct shard *s, uint32_t topic, bool blocking)
{
	s->deletion = (struct deletion){.topic = topic,
	    .blocking = blocking,
	    .expires = bk_now(s->hub->session->env) + LEASE,
	    .last = topics_at(s->topics, topic)->last,
	    .ticket = log_tickets(s->log)};
}

/* Begin or continue the wait for the remote regions. Return true once they have
 * all messages that were published to the topic in this region. */
static bool
is_replicated(struct shard *s, uint32_t topic)
{
	struct deletion *d = &s->deletion;

	if (!is_waiting(s))
		begin_wait(s, topic, false);
	if (d->topic != topic)
		return (false);
	d->expires = bk_now(s->hub->session->env) + LEASE;
	if (!d->stored) {
		d->stored = log_stored(s->log) >= d->ticket;
		d->end = s->marks.head;
	}
	if (!d->stored ||
	    pos_compare(s->observer->retention_floor(s->observer_arg), d->end) <
		0)
		return (false);
	if (!d->blocking && d->last != topics_at(s->topics, topic)->last) {
		begin_wait(s, topic, true);
		return (false);
	}
	*d = (struct deletion){.expires = 0};
	return (true);
}

static void
remove_topic(struct shard *s, uint32_t topic)
{
	const struct sub *subs = topics_subs(s->topics, topic);
	uint32_t nsubs = topics_at(s->topics, topic)->nsubs;
	struct sub_session *a;

	if (shard_put(s,
		&(struct record){.type = REC_FORGET, .topic = topic}) == 0)
		return;
	/* Recreate the sessions of parked subscriptions, so that they are ended
	 * too. */
	for (uint32_t i = 0; i < nsubs; i++)
		(void)deliver_find(s->deliver, topic, subs[i].name);
	while ((a = deliver_next(s->deliver, topic, NULL)) != NULL)
		end_session(s, topic, a, "the topic has been deleted");
	s->observer->interest_changed(s->observer_arg, topic, false);
	s->hub->counters.unsubscribed += nsubs;
	shard_forget_topic(s, topic);
	topics_hold(s->topics, topic);
	s->cleanup.due = true;
}

void
delete_topic(struct shard *s, struct client *c, const struct bk_hub_request *r)
{
	uint32_t topic = topics_find(s->topics, r->topic);

	if (topic == TOPIC_NONE) {
		respond_code(s, c, r->txn_id, BK_HUB_NO_TOPIC, "no such topic");
	} else if (s->is_read_only) {
		client_respond_code(c, r->txn_id, BK_HUB_DOWN, NOT_WRITABLE);
	} else if (remotes_any(s->hub->remotes) && !is_replicated(s, topic)) {
		respond_code(s, c, r->txn_id, BK_HUB_BUSY, NULL);
	} else {
		remove_topic(s, topic);
		if (shard_is_serving(s))
			respond_code(s, c, r->txn_id, BK_HUB_OK, NULL);
		else
			client_respond_code(c, r->txn_id, BK_HUB_DOWN,
			    shard_end_text(s));
	}
}
