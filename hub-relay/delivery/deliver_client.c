/*
 * deliver_client.c - manages the attachments of one connection, across all
 * shards.
 *
 * A connection lists its attachments in two queues: those being served, and
 * those waiting for its output buffer to drain or for credit. Waiting
 * attachments are resumed a few at a time and in order, so the cost does not
 * depend on how many are waiting.
 */
#include "hub-relay/delivery/deliver_impl.h"

#include <assert.h>

/* Number of attachments to resume when a connection's output buffer drains. */
#define WAKE 64
#define CREDIT_MAX (INT64_MAX / 2)

void
client_join(struct attachment *a)
{
	TAILQ_INSERT_TAIL(&client_streams(a->client)->served, a, on_client);
}

void
client_leave(struct attachment *a)
{
	struct client_streams *list = client_streams(a->client);

	TAILQ_REMOVE(a->waits ? &list->waiting : &list->served, a, on_client);
	a->waits = false;
}

struct attachment *
attachment_of_group(struct client *group, const struct attachment *a)
{
	assert(TAILQ_EMPTY(&client_streams(group)->waiting));
	return (a != NULL ? TAILQ_NEXT(a, on_client) :
			    TAILQ_FIRST(&client_streams(group)->served));
}

uint32_t
attachment_client_id(const struct attachment *a)
{
	return (a->client_id);
}

void
deliver_pause(struct attachment *a, bool paused)
{
	a->paused = paused;
	attachment_unblock(a);
}

void
deliver_move(struct attachment *a, struct client *c)
{
	client_leave(a);
	a->client = c;
	client_join(a);
	idle_park(a);
}

void
client_wait(struct attachment *a)
{
	assert(a->state == ATTACHMENT_BLOCKED);
	if (a->waits)
		return;
	client_leave(a);
	a->waits = true;
	TAILQ_INSERT_TAIL(&client_streams(a->client)->waiting, a, on_client);
}

void
client_wake(struct client *c, unsigned n)
{
	struct attachment_queue *waiting = &client_streams(c)->waiting;
	struct attachment *a;

	while (
	    n > 0 && (a = TAILQ_FIRST(waiting)) != NULL && !client_stalled(c)) {
		client_leave(a);
		client_join(a);
		if (a->state != ATTACHMENT_BLOCKED || !window_open(a))
			continue;
		attachment_resume(a);
		n -= a->state == ATTACHMENT_QUEUED;
	}
}

void
deliver_client_drained(struct client *c)
{
	client_wake(c, WAKE);
}

void
deliver_client_credit(struct client *c, uint64_t bytes)
{
	struct client_streams *streams = client_streams(c);

	streams->has_credit = true;
	if (bytes < (uint64_t)(CREDIT_MAX - streams->credit))
		streams->credit += (int64_t)bytes;
	else
		streams->credit = CREDIT_MAX;
	client_wake(c, WAKE);
}

static void
detach_all(struct attachment_queue *q)
{
	struct deliver *d;
	struct attachment *a;

	while ((a = TAILQ_FIRST(q)) != NULL) {
		d = a->deliver;
		deliver_detach(a);
		d->events.disconnected(d->arg);
	}
}

void
deliver_client_closed(struct client *c)
{
	detach_all(&client_streams(c)->waiting);
	detach_all(&client_streams(c)->served);
	idle_client_closed(c);
}

/* Return true if an attachment's connection carries any other subscription. */
static bool
has_others(const struct attachment *a)
{
	const struct client_streams *list = client_streams(a->client);
	const struct attachment *served = TAILQ_FIRST(&list->served);
	const struct attachment *waiting = TAILQ_FIRST(&list->waiting);

	return (TAILQ_NEXT(a, on_client) != NULL || !LIST_EMPTY(&list->idle) ||
	    (served != NULL && served != a) ||
	    (waiting != NULL && waiting != a));
}

bool
deliver_shares_conn(const struct deliver *d)
{
	const struct attachment *a;
	uint32_t i;

	for (i = 1; i <= d->used; i++) {
		a = attachment_at(d, i);
		if (a->client != NULL && !a->is_native && has_others(a))
			return (true);
	}
	return (false);
}

static void
dismiss_connection(struct client *c, const struct dismissal *how)
{
	struct client_streams *streams = client_streams(c);
	struct hub *hub = how->hub;

	if (how->shard == 0 || streams->level == 0) {
		hub->reconnects_until =
		    bk_now(hub->runtime->env) + RECONNECT_TIME;
		client_end(c, how->why);
	} else if (streams->move != hub->moves) {
		streams->move = hub->moves;
		client_respond(c,
		    &(struct bk_hub_response){.event = BK_HUB_TOPIC_MOVED,
			.shard = how->shard,
			.consumes = how->stores ? streams->consumes + 1 : 0});
	}
}

void
deliver_dismiss(struct client *c, const struct dismissal *how)
{
	const struct client_group *g = client_group(c);

	if (g == NULL)
		dismiss_connection(c, how);
	for (size_t i = 0; g != NULL && i < g->n; i++)
		dismiss_connection(g->members[i], how);
}

void
deliver_end_all(struct deliver *d, const struct dismissal *how)
{
	struct client *c;
	struct attachment *a;
	uint32_t i;
	bool evicted;

	for (i = 1; i <= d->used; i++) {
		a = attachment_at(d, i);
		if ((c = a->client) == NULL)
			continue;
		evicted = a->state == ATTACHMENT_EVICTED;
		deliver_detach(a);
		if (!evicted)
			deliver_dismiss(c, how);
	}
	idle_end_all(d, how);
}
