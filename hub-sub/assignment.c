/*
 * assignment.c - checks whether a received message is still assigned to this
 * process after a reconnect.
 *
 * Without --shared, a reconnect gives this process every message after the
 * subscription's acknowledged position. With --shared, the process keeps only
 * the messages that the hub has kept for it or assigns to it again.
 */
#include "hub-sub/assignment.h"

#include "client/hub/hub_consumer.h"
#include "hub-sub/worker.h"

uint32_t
assignment_attachment(const struct topic *t)
{
	return (t->sub != NULL ? bk_hub_attachment(t->sub).number : 0);
}

bool
assignment_is_lost(const struct topic *t, uint64_t id)
{
	if (t->run->worker != NULL)
		return (t->sub == NULL || !worker_holds(t, id));
	return (t->run->o->subscriber != NULL && t->sub == NULL);
}

enum assignment
assignment_check(const struct topic *t, uint64_t id, uint32_t *attachment)
{
	struct bk_hub_attachment now;

	if (t->run->o->subscriber == NULL)
		return (ASSIGNMENT_HELD);
	if (assignment_is_lost(t, id))
		return (ASSIGNMENT_LOST);
	now = bk_hub_attachment(t->sub);
	if (!now.active)
		return (ASSIGNMENT_UNKNOWN);
	if (now.number == *attachment)
		return (ASSIGNMENT_HELD);
	if (id <= now.position)
		return (ASSIGNMENT_CONSUMED);
	*attachment = now.number;
	return (ASSIGNMENT_HELD);
}
