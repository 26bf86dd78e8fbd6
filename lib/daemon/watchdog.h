/*
 * watchdog.h - periodic notifications that show a supervisor that the event
 * loop is still running, as systemd's WatchdogSec requires.
 */
#ifndef BK_WATCHDOG_H
#define BK_WATCHDOG_H

#include "loop/core/loop.h"

/* Start sending notifications. Returns NULL if WATCHDOG_USEC does not request
 * them, or when out of memory. */
struct bk_watchdog *bk_watchdog_new(struct bk_loop *loop);
/* Stop the notifications and free w, which may be NULL. */
void bk_watchdog_free(struct bk_watchdog *w);

#endif
