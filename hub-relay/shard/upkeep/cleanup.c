/*
 * cleanup.c - decides when a shard frees log space.
 *
 * A reclamation pass (reclaim.h) deletes or compacts the ledgers before the
 * newest snapshot. It also measures how much of the remaining log, called the
 * tail, is still needed. If most of the tail is no longer needed, the shard
 * rolls over to a new ledger and writes a snapshot there, so that the next pass
 * can free the old tail. No pass runs while neither the log nor any topic's
 * oldest needed message has changed.
 *
 * A pass may delete a message only if the consume positions that allow this
 * would survive a crash. All positions are therefore appended to the log first,
 * and the pass starts when those records are stored.
 *
 * A shard whose bookies are read-only cannot store positions, so it uses the
 * positions in memory. It writes its snapshot and compacted ledgers with
 * hub.reserve, a client that may write to read-only bookies. Consuming a
 * backlog can then free the disk space that writes are waiting for. If the hub
 * crashes, the reclaimed messages are not redelivered, but they had been
 * consumed.
 */
#include "hub-relay/shard/state/shard_state.h"
#include "hub-relay/shard/topics/shard_topics.h"
#include "hub-relay/shard/upkeep/shard_upkeep.h"

#include "base/log/log.h"
#include "hub-relay/core/remote.h"
#include "hub-relay/persistence/copy_table.h"
#include "hub-relay/persistence/ledger.h"

#include <assert.h>
#include <sys/param.h>

/* Minimum seconds between two passes that free log space, and also between two
 * switches to a new ledger (rollovers). */
#define TICKS 10
/* Seconds between reclamation passes while the log does not grow. Passes are
 * still needed then, because messages also expire by age. */
#define TICKS_IDLE 60
/*
 * Limits how often a shard rolls over to a new ledger in order to free space,
 * so that light traffic creates few ledgers. A rollover is due when the bytes
 * that it would free, multiplied by the seconds since the last rollover, reach
 * this value. For example, freeing 1 MiB is due after 8 seconds, and freeing 16
 * KiB after 512 seconds.
 */
#define BYTE_SECONDS ((uint64_t)8 << 20)
/* Starting a new ledger to free space requires a new snapshot, so it is done
 * only if it frees at least this many times the snapshot's size. */
#define SNAPSHOT_FACTOR 3

static struct bk_client *
reserve_of(const struct shard *s)
{
	return (s->is_read_only ? s->hub->reserve : NULL);
}

/* End a reclamation pass or ledger rollover that has failed. The next periodic
 * pass tries again. */
static void
step_failed(struct shard *s, enum bk_status status)
{
	struct cleanup *c = &s->cleanup;

	c->step = CLEANUP_IDLE;
	c->due = true;
	c->requested = c->more = false;
	/* Do not log a lack of writable bookies or an outage of the metadata
	 * store. Those problems affect all shards, and the hub reports them
	 * once. */
	if (status != BK_ENOTENOUGH && !bk_response_lost(status))
		bk_log(BK_LOG_WARNING,
		    "shard %u: cannot free the disk space of messages that "
		    "are no longer needed: %s",
		    claim_shard(s->claim), bk_status_text(status));
}

/* Functions that run a reclamation pass, which frees log space by deleting or
 * compacting ledgers. */

/* Return true if the part of the log that a replay needs (the tail) consists of
 * a snapshot and nothing else. */
static bool
is_tail_minimal(const struct shard *s)
{
	struct bk_shard_position snapshot = claim_at(s->claim)->snapshot;

	return (s->checkpoint.logged == 0 && snapshot.entry == 0 &&
	    snapshot.ledger == s->marks.head.ledger);
}

static void
on_reclaimed(void *arg, enum bk_status status)
{
	struct shard *s = arg;
	struct cleanup *c = &s->cleanup;
	struct reclaim_result result = reclaim_result(c->reclaim);

	assert(c->step == CLEANUP_PASS);
	c->gain = !is_tail_minimal(s) && result.tail_dead >= result.tail_live ?
	    result.tail_dead :
	    0;
	if (status != BK_OK) {
		step_failed(s, status);
		return;
	}
	c->step = CLEANUP_IDLE;
	c->more = result.more;
	cleanup_advance(s);
}

void
cleanup_stored(struct shard *s, uint64_t ticket)
{
	struct cleanup *c = &s->cleanup;

	if (c->step != CLEANUP_WAITING || c->ticket > ticket)
		return;
	c->step = CLEANUP_PASS;
	reclaim_run(c->reclaim,
	    s->observer->retention_floor(s->observer_arg).ledger, on_reclaimed,
	    s);
}

/* Start a pass that frees log space, unless nothing has changed since the
 * previous pass. With `delete_only`, the pass deletes unneeded ledgers but
 * compacts none. */
static void
begin_pass(struct shard *s, bool delete_only)
{
	struct cleanup *c = &s->cleanup;
	uint64_t state;

	assert(c->step == CLEANUP_IDLE);
	c->pass_tick = s->ticks;
	c->heads[1] = c->heads[0];
	c->heads[0] = s->marks.head;
	positions_apply_bounds(s);
	positions_flush(s);
	delays_purge(&s->delays);
	watermarks_compute(s);
	c->ticket = log_tickets(s->log);
	state = s->watermarks.hash ^ c->ticket << 1 ^ s->is_read_only ^
	    (uint64_t)s->observer->retention_floor(s->observer_arg).ledger
		<< 32;
	if (!c->more) {
		if (!c->due && state == c->seen)
			return;
		c->seen = state;
		c->due = false;
	}
	c->due |= delete_only;
	c->step = CLEANUP_WAITING;
	reclaim_set_mode(c->reclaim,
	    (struct reclaim_mode){delete_only, reserve_of(s)});
	cleanup_stored(s, log_stored(s->log));
}

/* Functions that roll over to a new ledger and write a snapshot there. */

void
cleanup_snapshot_saved(struct shard *s)
{
	struct cleanup *c = &s->cleanup;

	assert(c->step == CLEANUP_ROLLING);
	log_end_reserve(s->log);
	c->step = CLEANUP_IDLE;
	c->due = true;
	/* Start a pass to free the ledgers before the new snapshot. Unless
	 * space is needed urgently, delete only the ledgers that are completely
	 * unneeded, and compact none. Subscribers will probably consume the
	 * remaining messages soon, which makes compaction unnecessary. */
	if (s->state == SHARD_SERVING)
		begin_pass(s, !c->requested && !s->is_read_only);
}

static void
on_rolled(void *arg, enum bk_status status)
{
	struct shard *s = arg;

	if (s->state != SHARD_SERVING)
		return;
	if (status != BK_OK)
		step_failed(s, status);
	else
		checkpoint_request(s);
}

/*
 * Return true if the shard should not roll over to a new ledger, because the
 * old ledgers must be kept for a remote region and so cannot be freed. That is
 * assumed if the region still needs entries that were stored before the
 * second-to-last reclamation pass.
 *
 * With --peer-keep-size, return true if a region needs any part of the log.
 * That limit counts every kept ledger at its maximum size, so additional
 * ledgers would make the shard reach the limit too early.
 */
static bool
is_kept_for_region(const struct shard *s)
{
	struct bk_shard_position floor =
	    s->observer->retention_floor(s->observer_arg);

	return (floor.ledger != UINT32_MAX &&
	    (s->hub->remotes->keep_bytes != 0 ||
		pos_compare(floor, s->cleanup.heads[1]) <= 0));
}

/* Return the ledger client that creates the shard's next ledger: hub.reserve if
 * the shard is read-only, hub.degraded if too few bookies are writable for the
 * normal client, and otherwise that client. */
static struct bk_client *
client_for_roll(const struct shard *s)
{
	struct bk_client *c = &s->hub->runtime->client;

	if (s->is_read_only)
		return (s->hub->reserve);
	if (s->hub->degraded != NULL &&
	    ledger_bookies_writable(c) < ledger_bookies_needed(c))
		return (s->hub->degraded);
	return (c);
}

static bool
is_roll_due(const struct shard *s)
{
	const struct cleanup *c = &s->cleanup;
	unsigned age = s->ticks - c->roll_tick;

	if (c->requested ? c->rolled || c->due : age < TICKS)
		return (false);
	if (is_kept_for_region(s) ||
	    (s->is_read_only &&
		(s->hub->reserve == NULL || has_unstored_records(s))))
		return (false);
	if (s->unused.due && !s->is_read_only)
		return (true);
	return (c->gain >= RECLAIM_MIN &&
	    c->gain / SNAPSHOT_FACTOR >= s->checkpoint.size &&
	    (c->requested || s->is_read_only ||
		(uint64_t)c->gain * age >= BYTE_SECONDS));
}

static bool
is_pass_due(const struct shard *s)
{
	const struct cleanup *c = &s->cleanup;
	bool busy = c->due || c->more || s->is_read_only ||
	    c->ticket != log_tickets(s->log);

	return (s->ticks - c->pass_tick >= (busy ? TICKS : TICKS_IDLE));
}

void
cleanup_advance(struct shard *s)
{
	struct cleanup *c = &s->cleanup;

	if (c->step != CLEANUP_IDLE || s->state != SHARD_SERVING)
		return;
	if (transients_are_awaited(s) && !s->is_read_only)
		return;
	if (claim_at(s->claim)->nledgers == 0) {
		c->requested = false;
	} else if (is_roll_due(s) &&
	    log_roll(s->log, client_for_roll(s), on_rolled, s)) {
		c->step = CLEANUP_ROLLING;
		c->roll_tick = s->ticks;
		c->rolled = true;
		c->gain = 0;
		s->unused.due = false;
	} else {
		c->requested = c->requested && (c->due || c->more);
		if (c->requested || is_pass_due(s))
			begin_pass(s, false);
	}
}

void
shard_reclaim(struct shard *s)
{
	s->cleanup.requested = s->cleanup.due = true;
	s->cleanup.rolled = false;
	cleanup_advance(s);
}

bool
shard_is_reclaiming(const struct shard *s)
{
	return (s->state == SHARD_SERVING && s->cleanup.requested);
}

int64_t
shard_next_wakeup(const struct shard *s, int64_t recent_ms)
{
	int64_t next_ms, due_in_ms;

	if (s->state != SHARD_SERVING)
		return (INT64_MAX);
	next_ms = retention_next_expiry(s->retention, shard_retention_clock(s),
	    recent_ms);
	if (s->delays.nwaiting == 0)
		return (next_ms);
	due_in_ms = delays_earliest(&s->delays) - shard_clock_ms(s);
	/* The longer a message has been stuck, the later the next attempt. */
	return (MIN(next_ms, due_in_ms < 0 ? -due_in_ms : due_in_ms));
}
