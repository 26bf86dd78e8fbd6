/*
 * hub_alarm.h - starts the local hub again when its messages expire.
 *
 * Only a hub can free expired messages, but the local one exits when it is idle.
 * It therefore leaves the time at which it is next needed, and a local bookie
 * starts it then. The time is the modification time of an empty file, so that it
 * can be set on a full disk. The access time says when the alarm was set; the alarm
 * is also due if the clock goes back beyond that.
 */
#ifndef BK_HUB_ALARM_H
#define BK_HUB_ALARM_H

#include "loop/core/loop.h"

/* The delay in case the hub ends without setting the alarm. */
#define BK_HUB_ALARM_UNKNOWN_MS 3600000

/* Set the alarm to `delay_ms` from now, or clear it if that is INT64_MAX. */
void bk_hub_alarm_set(int64_t delay_ms);
/* If `store_dir` is the local cluster's store and the alarm is due, start the
 * hub. This blocks. */
void bk_hub_alarm_check(struct bk_loop *loop, const char *store_dir);

#endif
