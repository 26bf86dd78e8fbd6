/*
 * loop.h - the event loop, a wrapper around libevent with descriptor watches,
 * timers, signals and deferred callbacks.
 *
 * A loop belongs to one thread, and all its callbacks run on that thread. Other
 * threads may only call bk_wake_up().
 */
#ifndef BK_LOOP_H
#define BK_LOOP_H

#include "env/env.h"

#include <stdint.h>

struct bk_loop;
struct bk_fd;
struct bk_wake;
struct bk_signal;
struct event_base;

enum { BK_READABLE = 1, BK_WRITABLE = 2 };
typedef void bk_fd_cb(void *arg, int fd, int what);
typedef void bk_signal_cb(void *arg, int signo);

/* Log libevent's messages, and exit with EX_OSERR after its fatal errors. This
 * affects the whole process, so only programs call it. */
void bk_loop_catch_errors(void);
/* Create a loop. Returns NULL with errno on failure. */
struct bk_loop *bk_loop_new(void);
/* Free the loop, which may be NULL. All objects created on it must have been
 * freed. */
void bk_loop_free(struct bk_loop *loop);
/* Return the libevent base, for use with evhttp. */
struct event_base *bk_loop_base(struct bk_loop *loop);
/* Return an env for fibers. It has only the monotonic clock and timers. */
struct bk_env *bk_loop_env(struct bk_loop *loop);

/* Run until bk_loop_stop() is called. Returns 0, or -1 with errno. */
int bk_loop_run(struct bk_loop *loop);
/* Run until *done is true, the deadline passes or bk_loop_stop() is called. The
 * deadline is a monotonic time in nanoseconds, or BK_FOREVER. Returns *done.
 * Must not be called from a callback. */
bool bk_loop_run_until(struct bk_loop *loop, const bool *done,
    int64_t deadline);
/* Make bk_loop_run() or bk_loop_run_until() return after the current iteration.
 * If the loop is not running, its next run returns after one iteration. */
void bk_loop_stop(struct bk_loop *loop);
/* Poll for events instead of sleeping during the next `duration` nanoseconds.
 * This spends processor time to save the delay of waking the thread. */
void bk_loop_poll(struct bk_loop *loop, int64_t duration);
/* Return the monotonic time in nanoseconds. */
int64_t bk_clock_now(void);
/* A cheaper bk_clock_now() that lags by a few milliseconds, which is accurate
 * enough for timeouts. */
int64_t bk_clock_coarse(void);

/* Watch a descriptor for level-triggered events. `what` is a mask of
 * BK_READABLE and BK_WRITABLE, and may be 0. Returns NULL with errno ENOMEM, or
 * EPERM if the descriptor cannot be polled, as for a regular file. The caller
 * still owns the descriptor and closes it after bk_fd_free(). */
struct bk_fd *bk_fd_new(struct bk_loop *loop, int fd, int what, bk_fd_cb *cb,
    void *arg);
void bk_fd_want(struct bk_fd *fd, int what);
void bk_fd_free(struct bk_fd *fd);

/* One-shot timers, as described in env.h. They never fire early, but can be a
 * few milliseconds late. */
struct bk_timer *bk_timer_new(struct bk_loop *loop, bk_timer_cb *cb, void *arg);
void bk_timer_set(struct bk_timer *timer, int64_t delay_ns);
void bk_timer_stop(struct bk_timer *timer);
void bk_timer_free(struct bk_timer *timer);

/*
 * Defer cb to the end of this loop iteration, before the loop blocks again.
 * This lets callers batch the work of one iteration. Callbacks run in the order
 * in which they were deferred. If called from a deferred callback, cb runs at
 * the end of the next iteration, and that iteration does not block. Returns 0,
 * or -1 when out of memory.
 */
int bk_loop_later(struct bk_loop *loop, bk_timer_cb *cb, void *arg);
/* Cancel all deferred callbacks with this cb and arg. */
void bk_loop_later_cancel(struct bk_loop *loop, bk_timer_cb *cb,
    const void *arg);

/* Lets other threads wake the loop. bk_wake_up() may be called from any thread.
 * Calls may be merged, but cb runs on the loop at least once after the last
 * call. */
struct bk_wake *bk_wake_new(struct bk_loop *loop, bk_timer_cb *cb, void *arg);
void bk_wake_up(struct bk_wake *wake);
void bk_wake_free(struct bk_wake *wake);

/* Deliver a signal as a callback from the loop. Each signal may have only one
 * handler at a time. After bk_signal_free() the signal is ignored, so that a
 * repeated signal cannot kill a program that is shutting down. */
struct bk_signal *bk_signal_new(struct bk_loop *loop, int signo,
    bk_signal_cb *cb, void *arg);
void bk_signal_free(struct bk_signal *sig);

#endif
