/* watchdog.h - a supervisor that wants to hear from time to time that a daemon's
 * loop still turns, as systemd does with WatchdogSec. */
#ifndef BK_WATCHDOG_H
#define BK_WATCHDOG_H

#include "loop/core/loop.h"

/* Tell from now on. NULL when nobody wants to hear it (WATCHDOG_USEC), or when out
 * of memory. */
struct bk_watchdog *bk_watchdog_new(struct bk_loop *loop);
/* NULL is fine. */
void bk_watchdog_free(struct bk_watchdog *w);

#endif
