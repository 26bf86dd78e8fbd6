/*
 * health.c - detects whether the bookies accept a shard's writes.
 *
 * A shard is stalled if the bookies do not respond. It is read-only if too few
 * bookies are writable, usually because their disks are full.
 */
#include "hub-relay/shard/state/shard_state.h"

#include <sys/param.h>

bool
shard_is_read_only(const struct shard *s)
{
	return (s->is_read_only);
}

unsigned
shard_stalled_ticks(const struct shard *s)
{
	return (s->stalled);
}

bool
shard_has_ledger(const struct shard *s)
{
	return (s->log != NULL && log_has_ledger(s->log));
}

bool
shard_has_failed_read(const struct shard *s)
{
	return (s->log != NULL && log_has_failed_read(s->log));
}

void
shard_abandon(struct shard *s)
{
	shard_fail(s, BK_ETIMEOUT);
}

bool
has_unstored_records(const struct shard *s)
{
	return (log_stored(s->log) < log_tickets(s->log));
}

void
health_update(struct shard *s)
{
	s->is_read_only = !log_is_writable(s->log);
	deliver_waive_limit(s->deliver, s->is_read_only);
}

int64_t
shard_idle_time(const struct shard *s, int64_t shared)
{
	int64_t idle;

	if (s->state == SHARD_OVER || s->log == NULL || s->is_read_only)
		return (BK_FOREVER);
	idle = log_idle_time(s->log, shared);
	/* A delayed refusal counts as progress, so that its publisher reports no outage. */
	if (s->transients.delayed_at != 0)
		idle = MIN(idle,
		    bk_now(s->hub->runtime->env) - s->transients.delayed_at);
	return (idle);
}

bool
health_tick(struct shard *s)
{
	bool was_read_only = s->is_read_only;
	bool stalled =
	    has_unstored_records(s) && log_stored(s->log) == s->stored;
	int64_t idle = stalled ? log_idle_time(s->log, BK_FOREVER) : 0;

	s->stalled = (unsigned)MIN(s->stalled + 1, idle / BK_SECOND);
	s->stored = log_stored(s->log);
	health_update(s);
	if (!was_read_only || !s->is_read_only || !has_unstored_records(s) ||
	    log_uses_reserve(s->log))
		return (true);
	/* It is unknown whether the bookies stored the pending records, so fail
	 * the shard. The hub then opens the shard again, and the replay of its
	 * log shows which records were stored. */
	shard_fail(s, BK_ENOTENOUGH);
	return (false);
}
