/*
 * interrupt.h - catches the signals that would terminate a writer, so that it
 * can account for its input first. Unlike bk_signal_new(), this also works
 * before the event loop exists and after it has stopped.
 */
#ifndef BK_INTERRUPT_H
#define BK_INTERRUPT_H

#include <stdbool.h>
#include <stdint.h>

/* Queue SIGTERM, SIGINT and every other terminating signal that still has its
 * default action, for the rest of the process's life. Returns 0, or -1 with
 * errno. */
int bk_interrupt_catch(void);
/* Return a descriptor that is readable while the queue is not empty. */
int bk_interrupt_fd(void);
/* Remove the oldest signal from the queue and return it, or return 0. */
int bk_interrupt_next(void);
/* Wait for poll(2) events on fd, a queued signal or the deadline (monotonic ns,
 * or BK_FOREVER). Returns whether fd is ready. */
bool bk_interrupt_wait(int fd, short events, int64_t deadline);

/* Until bk_interrupt_unwatch(), the first signal calls fn on another thread,
 * even if the caller is blocked. fn must end the process. Returns 0, or -1 with
 * errno. */
int bk_interrupt_watch(void (*fn)(void *arg, int signo), void *arg);
/* Stop that thread, if it runs. Does not return if fn was called. */
void bk_interrupt_unwatch(void);

#endif
