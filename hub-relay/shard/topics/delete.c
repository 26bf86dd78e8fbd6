/*
 * delete.c - deletes a topic with its messages, policy and subscriptions.
 *
 * A deletion appends one REC_FORGET record to the log. Log records identify a
 * topic only by its number, so its messages cannot be replicated after the
 * deletion. The shard therefore waits until the remote regions have received
 * them, and the client repeats its request meanwhile. If the topic gets more
 * messages during that wait, the shard waits a second time. It refuses
 * publishes to the topic only during the second wait, so an unreachable region
 * never blocks the publishers for long.
 *
 * The deleted topic's number is not reused before the second snapshot after the
 * deletion. Otherwise pending writes, pending reads and the recovery from lost
 * entries (salvage.c) could give messages to the wrong topic. Snapshots do not
 * record this restriction, so a new owner of the shard applies it only to the
 * deletions that it replays.
 */
#include "hub-relay/core/remote.h"
#include "hub-relay/persistence/copy_table.h"
#include "hub-relay/shard/state/shard_state.h"
#include "hub-relay/shard/topics/shard_topics.h"

#include "base/xalloc.h"

#include <stdlib.h>

/* The shard abandons a deletion if the client does not repeat its request
 * within this time. */
#define LEASE (2 * BK_SECOND)

/* A topic whose deletion waits until the remote regions have its messages. */
struct deletion {
	LIST_ENTRY(deletion) next;
	uint32_t topic;
	/* The shard refuses publishes to the topic until the deletion ends. */
	bool blocking;
	int64_t expires; /* when the shard stops waiting, in monotonic ns */
	/* Two values from the start of the wait for the remote regions: `last`
	 * is the topic's last message id, and `ticket` is the sequence number
	 * of the newest log record. */
	uint64_t last, ticket;
	/* `stored` becomes true once the bookies have stored the log record
	 * with sequence number `ticket`. `end` is then the end of the log,
	 * which the remote regions must reach before the topic is deleted. */
	struct bk_shard_position end;
	bool stored;
};

static void
deletion_free(struct deletion *d)
{
	LIST_REMOVE(d, next);
	free(d);
}

void
delete_fini(struct shard *s)
{
	struct deletion *d, *next;

	LIST_FOREACH_SAFE(d, &s->deletions, next, next)
		deletion_free(d);
}

/* Return a topic's pending deletion, or NULL. While searching the list, also
 * free any deletion that has expired because its client stopped repeating the
 * request. */
static struct deletion *
deletion_find(struct shard *s, uint32_t topic)
{
	struct deletion *d, *next;

	LIST_FOREACH_SAFE(d, &s->deletions, next, next) {
		if (d->expires <= bk_now(s->hub->runtime->env))
			deletion_free(d);
		else if (d->topic == topic)
			return (d);
	}
	return (NULL);
}

bool
delete_blocks(struct shard *s, uint32_t topic)
{
	const struct deletion *d = deletion_find(s, topic);

	return (d != NULL && d->blocking);
}

bool
delete_refuses(struct shard *s, struct client *c,
    const struct bk_hub_request *r)
{
	if (LIST_EMPTY(&s->deletions) ||
	    !delete_blocks(s, topics_find(s->topics, r->topic)))
		return (false);
	respond_code(s, c, r->txn_id, BK_HUB_DOWN,
	    "the topic is being deleted");
	return (true);
}

static void
begin_wait(struct shard *s, struct deletion *d)
{
	d->last = topics_at(s->topics, d->topic)->last;
	d->ticket = log_tickets(s->log);
	d->stored = false;
}

/* Begin or continue the wait for the remote regions. Return BK_HUB_OK once they
 * have all messages that were published to the topic in this region,
 * and BK_HUB_BUSY until then. */
static enum bk_hub_code
await_regions(struct shard *s, uint32_t topic)
{
	struct deletion *d = deletion_find(s, topic);

	if (!remotes_any(s->hub->remotes))
		return (BK_HUB_OK);
	if (d == NULL) {
		d = xcalloc(1, sizeof(*d));
		LIST_INSERT_HEAD(&s->deletions, d, next);
		d->topic = topic;
		begin_wait(s, d);
	}
	d->expires = bk_now(s->hub->runtime->env) + LEASE;
	if (!d->stored) {
		d->stored = log_stored(s->log) >= d->ticket;
		d->end = s->marks.head;
	}
	if (!d->stored ||
	    pos_compare(s->observer->retention_floor(s->observer_arg), d->end) <
		0)
		return (BK_HUB_BUSY);
	if (!d->blocking && d->last != topics_at(s->topics, topic)->last) {
		d->blocking = true;
		begin_wait(s, d);
		return (BK_HUB_BUSY);
	}
	deletion_free(d);
	return (BK_HUB_OK);
}

static void
remove_topic(struct shard *s, uint32_t topic)
{
	const struct sub *subs = topics_subs(s->topics, topic);
	uint32_t nsubs = topics_at(s->topics, topic)->nsubs;
	struct attachment *a;

	(void)shard_put(s,
	    &(struct record){.type = REC_FORGET, .topic = topic});
	/* To save memory, an idle subscriber may have no attachment.
	 * deliver_find() recreates it, so that the next loop ends that
	 * attachment too. */
	for (uint32_t i = 0; i < nsubs; i++)
		(void)deliver_find(s->deliver, topic, subs[i].name);
	while ((a = deliver_next(s->deliver, topic, NULL)) != NULL)
		end_attachment(s, topic, a, "the topic has been deleted");
	s->observer->interest_changed(s->observer_arg, topic, false);
	s->hub->counters.unsubscribed += nsubs;
	watermarks_note_removal(s, topic);
	delays_forget_topic(&s->delays, topic);
	shard_forget_topic(s, topic);
	topics_hold(s->topics, topic);
	s->cleanup.due = true;
}

void
delete_topic(struct shard *s, struct client *c, const struct bk_hub_request *r)
{
	uint32_t topic = topics_find(s->topics, r->topic);
	enum bk_hub_code code;

	if (topic == TOPIC_NONE) {
		respond_code(s, c, r->txn_id, BK_HUB_NO_TOPIC, "no such topic");
	} else if (s->is_read_only) {
		client_respond_code(c, r->txn_id, BK_HUB_DOWN, NOT_WRITABLE);
	} else if ((code = await_regions(s, topic)) != BK_HUB_OK) {
		respond_code(s, c, r->txn_id, code, NULL);
	} else {
		remove_topic(s, topic);
		if (shard_is_serving(s))
			respond_code(s, c, r->txn_id, BK_HUB_OK, NULL);
		else
			client_respond_code(c, r->txn_id, BK_HUB_DOWN,
			    shard_end_text(s));
	}
}
