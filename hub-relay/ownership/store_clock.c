/*
 * store_clock.c - compares the shards' clocks with the metadata store's.
 *
 * A shard's clock runs with the monotonic clock, which stands still while the machine
 * is suspended or paused. The uptime measures a suspension. A pause looks like a jump
 * of the store's clock, so the shards follow a jump if this machine's clock agrees.
 *
 * While a shard's clock differs from the store's, its next owner would misjudge the
 * age of its messages. The hub therefore records such a clock in the timeline.
 */
#include "base/log/log.h"
#include "base/os/clock.h"
#include "hub-relay/ownership/ownership_impl.h"
#include "hub-relay/shard/observer.h"
#include "meta/ledger/tree.h"

#include <stdlib.h>
#include <sys/param.h>

/* A record of a shard's clock lasts for two of these intervals. */
#define COMPARE_TICKS (BK_CLOCK_MARGIN_MS / 2000)
/* The first comparison after a pause may fail because the session has expired. */
#define RETRY_TICKS 2
#define TOLERANCE_MS SHARD_CLOCK_TOLERANCE_MS
/* Shorter suspensions count once they add up to this. */
#define SUSPENSION_MIN_MS 1000
#define DAY_MS INT64_C(86400000)

static enum bk_status
read_clock(const struct ownership *o, enum bk_clock_access access,
    struct bk_age_clock *clock)
{
	return (bk_age_clock_read(o->tree, o->hub->runtime->client.embedded,
	    access, clock));
}

static int64_t
monotonic_ms(const struct ownership *o)
{
	return (bk_now(o->hub->runtime->env) / BK_MS);
}

/* Return how far a clock is ahead of the monotonic clock. The readings are repeated if
 * the process stood still between them. */
static int64_t
offset_of(const struct ownership *o, int64_t (*clock_ms)(void))
{
	int64_t before_ms, value_ms, after_ms = monotonic_ms(o);
	int tries = 3;

	do {
		before_ms = after_ms;
		value_ms = clock_ms();
		after_ms = monotonic_ms(o);
	} while (after_ms - before_ms > SUSPENSION_MIN_MS / 10 && --tries > 0);
	return (value_ms - after_ms);
}

static void
follow_clock(struct ownership *o, int64_t offset_ms)
{
	for (uint32_t i = 0; i < o->hub->region.nshards; i++)
		if (o->slots[i].shard != NULL)
			shard_follow_clock(o->slots[i].shard, offset_ms);
}

/* Make the corrections that need no request to the metadata store. */
static void
check_local_clocks(struct ownership *o)
{
	struct store_clock *c = &o->store_clock;
	int64_t duration_ms;

	c->checked_ms = bk_wall_ms();
	duration_ms = offset_of(o, bk_uptime_ms) - c->suspended_ms;
	if (duration_ms >= SUSPENSION_MIN_MS) {
		c->suspended_ms += duration_ms;
		for (uint32_t i = 0; i < o->hub->region.nshards; i++)
			if (o->slots[i].shard != NULL)
				shard_add_suspension(o->slots[i].shard,
				    duration_ms);
	}
	/* An embedded store has this machine's clock. */
	if (o->hub->runtime->client.embedded)
		follow_clock(o, offset_of(o, bk_host_ms));
}

void
ownership_check_clock(struct ownership *o)
{
	if (llabs(bk_wall_ms() - o->store_clock.checked_ms) > SUSPENSION_MIN_MS)
		check_local_clocks(o);
}

static void
use_jumps(struct ownership *o, const struct bk_age_clock *clock)
{
	int64_t recent_ms;

	if (o->store_clock.offset_ms == 0) {
		o->store_clock.offset_ms = offset_of(o, bk_host_ms);
		o->store_clock.suspended_ms = offset_of(o, bk_uptime_ms);
		o->store_clock.wait = COMPARE_TICKS;
	}
	/* An earlier suspension must not be added to the new shard's clock. */
	check_local_clocks(o);
	o->hub->timeline = clock->timeline;
	o->hub->gap_ms = clock->gap_ms;
	/* Only the measured jumps of the last day deserve a warning. */
	recent_ms = bk_age_clock_jumped(clock, DAY_MS);
	if (recent_ms > o->store_clock.warned_jumps_ms)
		bk_log(BK_LOG_WARNING, BK_CLOCK_JUMP_WARNING,
		    (long long)(recent_ms / 1000));
	o->store_clock.warned_jumps_ms = recent_ms;
}

enum bk_status
store_clock_read(const struct ownership *o, struct bk_age_clock *clock)
{
	return (read_clock(o, BK_CLOCK_WATCH, clock));
}

static bool
agrees_with(const struct claim *c, const struct bk_age_clock *clock)
{
	return (
	    llabs(claim_clock_offset(c) - clock->offset_ms) <= TOLERANCE_MS);
}

/* The regular readings miss a jump that is undone between two of them. A shard that
 * is claimed meanwhile keeps the wrong time, so the history must show the jump. If the
 * jump is undone even before the reading after the claim, the shard uses that reading. */
enum bk_status
store_clock_set_jumps(struct ownership *o, const struct bk_age_clock *before,
    struct claim *c)
{
	struct bk_age_clock clock = *before;
	int64_t began_ms = bk_wall_ms();
	enum bk_status status = BK_OK;

	if (!agrees_with(c, before)) {
		status = read_clock(o, BK_CLOCK_CONFIRM, &clock);
		if (status == BK_OK && !agrees_with(c, &clock))
			claim_set_clock(c, began_ms, clock.store_ms);
	}
	if (status == BK_ECANCELED || status == BK_EVERSION ||
	    bk_response_lost(status))
		return (status);
	use_jumps(o, status == BK_OK ? &clock : before);
	return (BK_OK);
}

/* Return how far the clock of shard `i` is behind `store_ms`. Return 0 if the two
 * agree, or if this hub does not own the shard. */
static int64_t
lag_of(const struct ownership *o, uint32_t i, int64_t store_ms)
{
	int64_t lag_ms = o->slots[i].state == SLOT_OURS ?
	    store_ms - shard_clock_ms(o->slots[i].shard) :
	    0;

	return (llabs(lag_ms) > TOLERANCE_MS ? lag_ms : 0);
}

static void
add_shard_clocks(void *arg, struct bk_timeline *t, int64_t store_ms)
{
	const struct ownership *o = arg;

	for (uint32_t i = 0; i < o->hub->region.nshards; i++)
		if (lag_of(o, i, store_ms) != 0)
			bk_timeline_add_hub(t, store_ms,
			    shard_clock_set_ms(o->slots[i].shard),
			    shard_clock_ms(o->slots[i].shard));
}

/* After a failure, the next comparison records the clocks. */
static void
compare_clocks(void *arg)
{
	struct ownership *o = arg;
	struct bk_age_clock clock;
	int64_t largest_ms = 0, began_ms = monotonic_ms(o);
	int64_t ended_ms, local_offset_ms, store_offset_ms;
	bool differs = false;

	if (read_clock(o, BK_CLOCK_CONFIRM, &clock) != BK_OK) {
		o->store_clock.wait = RETRY_TICKS;
		return;
	}
	ended_ms = monotonic_ms(o);
	for (uint32_t i = 0; i < o->hub->region.nshards; i++) {
		int64_t lag_ms = lag_of(o, i, clock.store_ms);

		if (o->slots[i].state == SLOT_OURS)
			shard_check_downtime(o->slots[i].shard, &clock);
		differs |= lag_ms != 0;
		largest_ms = MAX(largest_ms, lag_ms);
	}
	if (!differs)
		return;
	if (bk_age_clock_amend(o->tree, o->hub->runtime->client.embedded,
		add_shard_clocks, o) != BK_OK) {
		o->store_clock.wait = RETRY_TICKS;
		return;
	}
	check_local_clocks(o);
	local_offset_ms = offset_of(o, bk_host_ms);
	/* The store read its clock at some time during the request. */
	store_offset_ms = MIN(MAX(local_offset_ms, clock.store_ms - ended_ms),
	    clock.store_ms - began_ms);
	if (llabs(store_offset_ms - local_offset_ms) <= TOLERANCE_MS) {
		follow_clock(o, store_offset_ms);
		return;
	}
	if (largest_ms <= o->store_clock.warned_lag_ms + TOLERANCE_MS)
		return;
	o->store_clock.warned_lag_ms = largest_ms;
	bk_log(BK_LOG_WARNING,
	    "the times of new messages are %lld s behind the clock of the "
	    "metadata store; correct that clock or this machine's",
	    (long long)(largest_ms / 1000));
}

static void
start_comparison(struct ownership *o)
{
	struct store_clock *c = &o->store_clock;

	if (c->fiber != NULL)
		return;
	c->offset_ms = offset_of(o, bk_host_ms);
	c->wait = COMPARE_TICKS;
	(void)bk_fiber_start(o->hub->runtime->env, &c->fiber, compare_clocks,
	    o);
}

/* A machine that has just booted counts no time since the last reading; see age_clock.h.
 * Without this reading, it would prolong the shard's pauses by up to a minute. */
void
store_clock_hand_over(struct ownership *o)
{
	if (!o->hub->runtime->client.embedded)
		start_comparison(o);
}

void
store_clock_tick(struct ownership *o)
{
	struct store_clock *c = &o->store_clock;
	int64_t offset_ms = offset_of(o, bk_host_ms);

	if (c->offset_ms == 0)
		return;
	check_local_clocks(o);
	if (c->wait > 0)
		c->wait--;
	if (c->wait == 0 || llabs(offset_ms - c->offset_ms) > TOLERANCE_MS)
		start_comparison(o);
}
