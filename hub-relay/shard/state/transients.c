/*
 * transients.c - gives subscribers without a stored subscription time to reconnect.
 *
 * The log does not mention these transient subscribers, so a shard's new owner cannot
 * tell which topics they read. For GRACE_TIME it therefore refuses no message for lack
 * of a subscriber, and deletes nothing that one could still request.
 *
 * That wait is omitted if the shard's node says that there were no transient subscribers.
 * Each owner keeps the statement current. No request waits for that write, because
 * subscribing must work while the metadata store is unreachable.
 */
#include "hub-relay/shard/state/shard_state.h"

#define GRACE_TIME (10 * BK_SECOND)

static int64_t
now_of(const struct shard *s)
{
	return (bk_now(s->hub->runtime->env));
}

static bool
are_expected(const struct shard *s)
{
	return (now_of(s) < s->transients.expected_until);
}

static bool
update_node(void *arg, struct bk_shard *node)
{
	const bool before = node->has_no_transients;

	node->has_no_transients = !are_expected(arg);
	return (node->has_no_transients != before);
}

static void record(struct shard *s);

/* After a failure, the next tick tries again. */
static void
on_recorded(void *arg, enum bk_status status)
{
	struct shard *s = arg;

	s->transients.is_recording = false;
	if (status == BK_EFENCED)
		shard_fail(s, status);
	else if (status == BK_OK && shard_is_serving(s))
		record(s);
}

static void
record(struct shard *s)
{
	if (s->transients.is_recording ||
	    claim_at(s->claim)->has_no_transients == !are_expected(s))
		return;
	s->transients.is_recording = true;
	claim_change(s->claim, update_node, on_recorded, s);
}

void
transients_start(struct shard *s)
{
	if (!claim_at(s->claim)->has_no_transients)
		s->transients.awaited_until = s->transients.expected_until =
		    now_of(s) + GRACE_TIME;
}

void
transients_note(struct shard *s)
{
	s->transients.expected_until = now_of(s) + GRACE_TIME;
	record(s);
}

void
transients_tick(struct shard *s, bool has_any)
{
	if (has_any)
		transients_note(s);
	else
		record(s);
}

bool
transients_are_awaited(const struct shard *s)
{
	/* The failure of another shard closes the connections of this one's subscribers too. */
	return (now_of(s) < s->transients.awaited_until ||
	    (now_of(s) < s->hub->reconnects_until && are_expected(s)));
}
