/*
 * store_clock.c - compares the shards' clocks with the metadata store's.
 *
 * A shard's clock starts from the store's and then follows the monotonic clock.
 * It therefore lags after the store's clock is set ahead, or the machine is
 * suspended. To the shard's next owner, the messages would look older than they
 * are, so the hub records the lag for as long as it lasts.
 */
#include "base/clock.h"
#include "base/log.h"
#include "hub-relay/ownership/ownership_impl.h"
#include "hub-relay/shard/observer.h"

#include <stdlib.h>
#include <sys/param.h>

/* A recorded lag lasts for two of these intervals. */
#define COMPARE_TICKS (BK_CLOCK_LAG_LASTS_MS / 2000)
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
use_jumps(struct ownership *o, struct bk_age_clock clock)
{
	int64_t recent_ms;

	if (o->store_clock.offset_ms == 0) {
		o->store_clock.offset_ms = local_offset_ms();
		o->store_clock.wait = COMPARE_TICKS;
	}
	o->hub->clock_jumps = clock.hub_jumps;
	/* Only the measured jumps of the last day deserve a warning. */
	clock.jumps.gap = (struct bk_clock_jump){0};
	recent_ms = bk_clock_jumps_within(&clock.jumps, clock.store_ms, DAY_MS);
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
	use_jumps(o, status == BK_OK ? clock : *before);
	return (BK_OK);
}

static int64_t
largest_lag_ms(const struct ownership *o, int64_t store_ms)
{
	int64_t lag_ms = 0;

	for (uint32_t i = 0; i < o->hub->region.nshards; i++)
		if (o->slots[i].state == SLOT_OURS)
			lag_ms = MAX(lag_ms,
			    store_ms - shard_clock_ms(o->slots[i].shard));
	return (lag_ms);
}

/* After a failure, the next comparison records the lag. */
static void
compare_clocks(void *arg)
{
	struct ownership *o = arg;
	struct bk_age_clock clock;
	struct bk_clock_jump lag;

	if (read_clock(o, BK_CLOCK_CONFIRM, &clock) != BK_OK)
		return;
	lag = (struct bk_clock_jump){.at_ms =
					 clock.store_ms + BK_CLOCK_LAG_LASTS_MS,
	    .size_ms = largest_lag_ms(o, clock.store_ms)};
	if (lag.size_ms <= TOLERANCE_MS ||
	    bk_age_clock_record_lag(o->tree, lag) != BK_OK ||
	    lag.size_ms <= o->store_clock.warned_lag_ms + TOLERANCE_MS)
		return;
	o->store_clock.warned_lag_ms = lag.size_ms;
	bk_log(BK_LOG_WARNING,
	    "the times of new messages are %lld s behind the clock of the "
	    "metadata store; if that clock is right, restart this hub",
	    (long long)(lag.size_ms / 1000));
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
