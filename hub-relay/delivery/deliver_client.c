/*
 * deliver_client.c - the subscriptions of one connection, of whatever shards: those
 * that are served, and those that wait until it takes more. Some of these go on at a
 * time, each in its turn, so that a million of them cost no more than a few.
 */
#include "hub-relay/delivery/deliver_impl.h"

#define WAKE 64 /* go on at once */

void
client_join(struct attach *a)
{
	TAILQ_INSERT_TAIL(&client_attached(a->client)->served, a, on_client);
}

void
client_leave(struct attach *a)
{
	struct attach_list *list = client_attached(a->client);

	TAILQ_REMOVE(a->waits ? &list->waiting : &list->served, a, on_client);
	a->waits = false;
}

uint32_t
attach_client_id(const struct attach *a)
{
	return (a->client_id);
}

void
deliver_pause(struct attach *a)
{
	a->paused = true;
}

void
client_wait(struct attach *a)
{
	if (a->waits)
		return;
	client_leave(a);
	a->waits = true;
	TAILQ_INSERT_TAIL(&client_attached(a->client)->waiting, a, on_client);
}

void
client_wake(struct client *c, unsigned n)
{
	struct attach_queue *waiting = &client_attached(c)->waiting;
	struct attach *a;

	while (n > 0 && (a = TAILQ_FIRST(waiting)) != NULL && !client_full(c)) {
		client_leave(a);
		client_join(a);
		if (a->state != ATTACH_BLOCKED || !window_open(a))
			continue;
		attach_go(a);
		n -= a->state == ATTACH_LINE;
	}
}

void
deliver_client_drained(struct client *c)
{
	client_wake(c, WAKE);
}

static void
let_go(struct attach_queue *q)
{
	struct deliver *d;
	struct attach *a;

	while ((a = TAILQ_FIRST(q)) != NULL) {
		d = a->deliver;
		deliver_detach(a);
		d->events.gone(d->arg);
	}
}

void
deliver_client_gone(struct client *c)
{
	let_go(&client_attached(c)->waiting);
	let_go(&client_attached(c)->served);
}

/* Whether its connection serves another one. */
static bool
has_others(const struct attach *a)
{
	const struct attach_list *list = client_attached(a->client);
	const struct attach *served = TAILQ_FIRST(&list->served);
	const struct attach *waiting = TAILQ_FIRST(&list->waiting);

	return (TAILQ_NEXT(a, on_client) != NULL ||
	    (served != NULL && served != a) ||
	    (waiting != NULL && waiting != a));
}

bool
deliver_is_entangled(const struct deliver *d)
{
	const struct attach *a;
	uint32_t i;

	for (i = 1; i <= d->used; i++) {
		a = attach_at(d, i);
		if (a->client != NULL && !a->ours && has_others(a))
			return (true);
	}
	return (false);
}

void
deliver_end_all(struct deliver *d, const char *why)
{
	struct client *c;
	struct attach *a;
	uint32_t i;
	bool evicted;

	for (i = 1; i <= d->used; i++) {
		a = attach_at(d, i);
		if ((c = a->client) == NULL)
			continue;
		evicted = a->state == ATTACH_EVICTED;
		deliver_detach(a);
		if (!evicted)
			client_end(c, why);
	}
}
