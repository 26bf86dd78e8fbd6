/*
 * store_clock.c - compares the shards' clocks with the metadata store's.
 *
 * A shard's clock starts from the store's and then follows the monotonic clock.
 * It therefore lags after the store's clock is set ahead, or the machine is
 * suspended. To the shard's next owner, the messages would look older than they
 * are, or younger if the store's clock was set back. The hub therefore records the
 * shard's clock in the timeline for as long as the two differ.
 */
#include "base/clock.h"
#include "base/log.h"
#include "hub-relay/ownership/ownership_impl.h"
#include "hub-relay/shard/observer.h"

#include <stdlib.h>
#include <sys/param.h>

/* A record of a shard's clock lasts for two of these intervals. */
#define COMPARE_TICKS (BK_CLOCK_MARGIN_MS / 2000)
#define TOLERANCE_MS 5000
#define DAY_MS INT64_C(86400000)

static enum bk_status
read_clock(const struct ownership *o, enum bk_clock_access access,
    struct bk_age_clock *clock)
{
	return (bk_age_clock_read(o->tree, o->hub->runtime->client.embedded,
	    access, clock));
}

static int64_t
local_offset_ms(void)
{
	return (bk_host_ms() - bk_clock_now() / BK_MS);
}

static void
use_jumps(struct ownership *o, const struct bk_age_clock *clock)
{
	int64_t recent_ms;

	if (o->store_clock.offset_ms == 0) {
		o->store_clock.offset_ms = local_offset_ms();
		o->store_clock.wait = COMPARE_TICKS;
	}
	o->hub->timeline = clock->timeline;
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

/* The regular readings miss a jump that is undone between two of them. A shard that
 * is claimed meanwhile keeps the wrong time, so the history must show the jump. */
enum bk_status
store_clock_set_jumps(struct ownership *o, const struct bk_age_clock *before,
    const struct claim *c)
{
	struct bk_age_clock clock = *before;
	enum bk_status status = BK_OK;

	if (llabs(claim_clock_offset(c) - before->offset_ms) > TOLERANCE_MS)
		status = read_clock(o, BK_CLOCK_CONFIRM, &clock);
	if (status == BK_ECANCELED)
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
			    shard_opened_ms(o->slots[i].shard),
			    shard_clock_ms(o->slots[i].shard));
}

/* After a failure, the next comparison records the clocks. */
static void
compare_clocks(void *arg)
{
	struct ownership *o = arg;
	struct bk_age_clock clock;
	int64_t largest_ms = 0;
	bool differs = false;

	if (read_clock(o, BK_CLOCK_CONFIRM, &clock) != BK_OK)
		return;
	for (uint32_t i = 0; i < o->hub->region.nshards; i++) {
		int64_t lag_ms = lag_of(o, i, clock.store_ms);

		differs |= lag_ms != 0;
		largest_ms = MAX(largest_ms, lag_ms);
	}
	if (!differs ||
	    bk_age_clock_amend(o->tree, o->hub->runtime->client.embedded,
		add_shard_clocks, o) != BK_OK ||
	    largest_ms <= o->store_clock.warned_lag_ms + TOLERANCE_MS)
		return;
	o->store_clock.warned_lag_ms = largest_ms;
	bk_log(BK_LOG_WARNING,
	    "the times of new messages are %lld s behind the clock of the "
	    "metadata store; if that clock is right, restart this hub",
	    (long long)(largest_ms / 1000));
}

void
store_clock_tick(struct ownership *o)
{
	struct store_clock *c = &o->store_clock;
	int64_t offset_ms = local_offset_ms();

	if (c->wait > 0)
		c->wait--;
	if (c->fiber != NULL || c->offset_ms == 0 ||
	    (c->wait > 0 && llabs(offset_ms - c->offset_ms) <= TOLERANCE_MS))
		return;
	c->offset_ms = offset_ms;
	c->wait = COMPARE_TICKS;
	(void)bk_fiber_start(o->hub->runtime->env, &c->fiber, compare_clocks,
	    o);
}
