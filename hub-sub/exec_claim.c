/*
 * exec_claim.c - checks whether a received message is still assigned to this
 * process after a reconnect.
 *
 * Without --shared, a reconnect gives this process every message after the
 * subscription's acknowledged position. With --shared, the process keeps only
 * the messages that the hub assigns to it again.
 */
#include "hub-sub/exec_claim.h"

#include "client/hub/hub_consumer.h"
#include "hub-sub/worker.h"

#include <sysexits.h>

uint32_t
claim_session(const struct topic *t)
{
	return (t->sub != NULL ? bk_hub_session(t->sub).number : 0);
}

bool
claim_is_lost(const struct topic *t, uint64_t id)
{
	if (t->run->worker != NULL)
		return (!worker_holds(t, id));
	return (t->run->o->subscriber != NULL && t->sub == NULL);
}

enum claim
claim_check(const struct topic *t, uint64_t id, uint32_t *session)
{
	struct bk_hub_session now;

	if (t->run->o->subscriber == NULL)
		return (CLAIM_HELD);
	if (claim_is_lost(t, id))
		return (CLAIM_LOST);
	now = bk_hub_session(t->sub);
	if (!now.active)
		return (CLAIM_UNKNOWN);
	if (now.number == *session)
		return (CLAIM_HELD);
	if (id <= now.position)
		return (CLAIM_CONSUMED);
	*session = now.number;
	return (CLAIM_RENEWED);
}

void
claim_forget(struct topic *t, uint64_t id)
{
	struct run *r = t->run;
	uint64_t position;

	(void)ack_tracker_finish(&t->tracker, id, &position);
	if (r->worker != NULL)
		worker_forget(t, id);
	/* The forgotten message does not count towards --count, so accept one
	 * more message. If hub-sub has already stopped accepting messages, it
	 * can no longer reach --count, so exit with EX_TEMPFAIL. */
	if (r->left > 0)
		r->left++;
	else if (r->left == 0 && !r->interrupted)
		run_end(r, EX_TEMPFAIL);
}
