/*
 * bookie_speed.h - measures how fast the bookies respond, and finds the slow ones.
 *
 * A narrow link passes small requests at once, so the measurement sends padding, which the
 * bookie returns. It starts small and ends as soon as the link shows a limit. The times of a
 * bookie's disks are those that the bookie has observed in its own work.
 *
 * A bookie is slow if one of its times exceeds a fixed limit, and more than half of the
 * bookies are ten times as fast. A cluster that is slow as a whole has no slow bookie.
 */
#ifndef LEDGER_BOOKIE_SPEED_H
#define LEDGER_BOOKIE_SPEED_H

#include "bk-ledger/common/bookie/bookie_list.h"

/* Set all times of the bookies that have responded. Both functions block, and leave a time
 * unknown if a bookie fails. */
enum bk_status bookie_speed_measure(struct bk_env *env, struct bookie_list *l);
/* Update only the times of the disks, with one small request to each bookie. */
enum bk_status bookie_speed_update_disks(struct bk_env *env,
    struct bookie_list *l);

bool bookie_is_slow_at(const struct bookie_list *l, const struct bookie_item *b,
    enum bookie_time kind);
bool bookie_is_slow(const struct bookie_list *l, const struct bookie_item *b);
/* Return the median of the known times of one kind, or 0. */
int64_t bookie_speed_median(const struct bookie_list *l, enum bookie_time kind);
/* Return the longer of the times of a bookie's disks, or 0. */
int64_t bookie_disk_time(const struct bookie_item *b);
/* Convert a time to milliseconds, rounding up. */
int64_t bookie_time_ms(int64_t ns);

#endif
