/*
 * watchdog.h - periodic notifications by which a supervisor can tell that the
 * event loop is still running, as systemd's WatchdogSec setting requires.
 */
#ifndef BK_WATCHDOG_H
#define BK_WATCHDOG_H

#include "loop/core/loop.h"

/* Start sending watchdog notifications. Returns NULL if the environment
 * variable WATCHDOG_USEC does not enable them, or when out of memory. */
struct bk_watchdog *bk_watchdog_new(struct bk_loop *loop);
/* Stop the notifications and free w, which may be NULL. */
void bk_watchdog_free(struct bk_watchdog *w);

#endif
