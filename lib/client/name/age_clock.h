/*
 * age_clock.h - the clock by which stored data expires.
 *
 * Data is dated by the metadata store's clock. If that clock jumps forward, all
 * earlier data looks older than it is. The machines that apply time limits
 * therefore compare it with their monotonic clocks, and record its jumps in the
 * store. A jump does not count towards a time limit until as much time as the
 * limit has passed since the jump. All earlier data has then really expired.
 *
 * A machine that has just booted cannot measure the time since the last reading,
 * and its wall clock may be the store's own. With ZooKeeper, that gap is treated
 * as a jump until a different machine confirms the time. An embedded store has no
 * second machine, so there the gap is accepted.
 */
#ifndef BK_AGE_CLOCK_H
#define BK_AGE_CLOCK_H

#include "client/name/clock_history.h"
#include "meta/ledger/ledger_tree.h"

enum bk_clock_access {
	/* Change nothing, and let this machine's clock stand for the store's. */
	BK_CLOCK_ESTIMATE,
	/* Likewise, but read the store's clock if this machine has not done so
	 * recently, or its own clock has jumped since. */
	BK_CLOCK_WATCH,
	/* Likewise, but only if some time limit has started the history. */
	BK_CLOCK_CONTINUE,
	/* Always read the store's clock, which requires a write. */
	BK_CLOCK_CONFIRM,
};

struct bk_age_clock {
	int64_t store_ms; /* the store's time */
	int64_t now_ms;   /* the earlier of that and this machine's time */
	struct bk_clock_jumps jumps;
	struct bk_clock_jumps hub_jumps; /* those, and the lags of hubs */
	int64_t offset_ms;               /* see bk_clock_history_offset() */
};

/* Read the clock. This function blocks. */
enum bk_status bk_age_clock_read(const struct bk_tree *tree, bool embedded,
    enum bk_clock_access access, struct bk_age_clock *clock);
/* Record the lag of a hub's clock; see struct bk_clock_history. This blocks. */
enum bk_status bk_age_clock_record_lag(const struct bk_tree *tree,
    struct bk_clock_jump lag);
/* Return the time before which data is known to be older than `age_ms`. */
int64_t bk_age_clock_cutoff(const struct bk_age_clock *clock, int64_t age_ms);

/* The format of the warning about a clock jump. It takes the seconds as a long long. */
#define BK_CLOCK_JUMP_WARNING \
	"the clock of the metadata store has jumped ahead by %lld s; that time " \
	"does not count towards time limits, so data may be kept longer; if the " \
	"clock is wrong, correct it"

#endif
