/*
 * age_clock.h - the clock by which stored data expires.
 *
 * Data is dated by the metadata store's clock. If that clock jumps forward, all
 * earlier data looks older than it is. The machines that apply time limits
 * therefore compare it with their monotonic clocks, and record its jumps in the
 * store. The age of data is the time that has passed without those jumps; see
 * timeline.h. A pause of a virtual machine looks like a jump.
 *
 * A machine that has just booted cannot measure the time since the last reading,
 * and its wall clock may be the store's own. With ZooKeeper, that gap is treated
 * as a jump until a different machine confirms the time. An embedded store has no
 * second machine, so there the gap is accepted.
 */
#ifndef BK_AGE_CLOCK_H
#define BK_AGE_CLOCK_H

#include "client/clock/clock_history.h"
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
	int64_t store_ms;  /* the store's time */
	int64_t now_ms;    /* the earlier of that and this machine's time */
	int64_t offset_ms; /* see bk_clock_history_offset() */
	int64_t gap_ms; /* the size of the newest jump, if it is only a gap */
	struct bk_timeline timeline;
};

/* Read the clock. This function blocks. */
enum bk_status bk_age_clock_read(const struct bk_tree *tree, bool embedded,
    enum bk_clock_access access, struct bk_age_clock *clock);
/* Read the store's clock, and store the spans that `amend` adds to its timeline.
 * This function blocks, and may call `amend` several times. */
typedef void bk_timeline_amend(void *arg, struct bk_timeline *t,
    int64_t now_ms);
enum bk_status bk_age_clock_amend(const struct bk_tree *tree, bool embedded,
    bk_timeline_amend *amend, void *arg);

/* Return the age of a date of the store. This machine's clock limits it too. */
struct bk_age bk_age_clock_age(const struct bk_age_clock *clock,
    int64_t date_ms);
/* Return the date of an event that both the store and a writer have dated. The
 * more recent one counts, so that one wrong clock makes nothing look old. A
 * writer's date is ignored if it is negative or in the future. */
int64_t bk_age_clock_date(const struct bk_age_clock *clock, int64_t store_ms,
    int64_t writer_ms);
/* Return whether a writer's date, although it is in the store's future, lies in the
 * last `period_ms` by this machine's clock. The store's clock is then outvoted. */
bool bk_age_clock_is_recent(const struct bk_age_clock *clock, int64_t writer_ms,
    int64_t period_ms);

/* Return how far the store's clock has jumped ahead in the last `period_ms`. An
 * unconfirmed gap does not count, because one follows every reboot. */
int64_t bk_age_clock_jumped(const struct bk_age_clock *clock,
    int64_t period_ms);

/* The format of the warning about a clock jump. It takes the seconds as a long long. */
#define BK_CLOCK_JUMP_WARNING \
	"the clock of the metadata store has jumped ahead by %lld s, or its " \
	"machine was paused or off; that time does not count towards time limits, " \
	"so data may be kept longer; if the clock is wrong, correct it"

#endif
