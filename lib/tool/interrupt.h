/*
 * interrupt.h - catches the signals that would terminate bk-add or hub-pub, so
 * that the program can first report and save its unstored input. Unlike
 * bk_signal_new(), this also works before the event loop exists and after it
 * has stopped.
 */
#ifndef BK_INTERRUPT_H
#define BK_INTERRUPT_H

#include <stdint.h>

/* Catch signals and queue them for bk_interrupt_next(), for the rest of the
 * process's life. This covers SIGTERM, SIGINT and every other terminating
 * signal that still has its default action. Returns 0, or -1 with errno. */
int bk_interrupt_catch(void);
/* Return a descriptor that is readable while a caught signal is queued. */
int bk_interrupt_fd(void);
/* Remove the oldest signal from the queue and return it, or return 0. */
int bk_interrupt_next(void);
/* Wait for poll(2) events on fd, a queued signal or the deadline (monotonic ns,
 * or BK_FOREVER). Returns whether fd is ready. */
bool bk_interrupt_wait(int fd, short events, int64_t deadline);

/* Start a thread that calls fn for the first caught signal, so that signals are
 * handled even while the calling thread is blocked. fn must end the process.
 * Returns 0, or -1 with errno. */
int bk_interrupt_watch(void (*fn)(void *arg, int signo), void *arg);
/* Stop the thread of bk_interrupt_watch(), if it runs. If that thread is
 * already handling a signal, this call blocks until the process ends. */
void bk_interrupt_unwatch(void);

#endif
