/*
 * health.c - whether bookies take what a shard has to store. They may not answer; or
 * all be read-only, since their disks are full: then it is stuck (shard.h).
 */
#include "hub-relay/shard/shard_impl.h"

bool
shard_is_stuck(const struct shard *s)
{
	return (s->is_stuck);
}

unsigned
shard_stalled(const struct shard *s)
{
	return (s->stalled);
}

void
shard_abandon(struct shard *s)
{
	shard_fail(s, BK_ETIMEOUT);
}

bool
room_waits(const struct shard *s)
{
	return (log_stored(s->log) < log_tickets(s->log));
}

void
room_look(struct shard *s)
{
	s->is_stuck = !log_takes(s->log);
	deliver_unbound(s->deliver, s->is_stuck);
}

bool
room_tick(struct shard *s)
{
	bool was_stuck = s->is_stuck;
	bool stalled = room_waits(s) && log_stored(s->log) == s->stored;

	s->stalled = stalled ? s->stalled + 1 : 0;
	s->stored = log_stored(s->log);
	room_look(s);
	if (!was_stuck || !s->is_stuck || !room_waits(s))
		return (true);
	/* What is on its way may be stored or not. Who takes the shard anew knows,
	 * and has a log that waits for nothing. */
	shard_fail(s, BK_ENOTENOUGH);
	return (false);
}
