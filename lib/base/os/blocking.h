/*
 * blocking.h - keeps a periodic task running while the event loop is blocked.
 *
 * Writing to a terminal or a file, or syncing a disk, can block a thread for
 * any length of time. If such a call is enclosed in bk_blocking_begin() and
 * bk_blocking_end(), a helper thread runs the task meanwhile. The task never
 * runs outside these sections, so it may use the blocked thread's objects.
 */
#ifndef BK_BLOCKING_H
#define BK_BLOCKING_H

struct bk_blocking_task;

/* Create a task that calls run(arg) about once a second while the calling
 * thread is between bk_blocking_begin() and bk_blocking_end(). A thread can
 * have only one task. Return NULL with errno on failure. */
struct bk_blocking_task *bk_blocking_task_new(void (*run)(void *arg),
    void *arg);
/* Stop the task. Only the thread that created it may call this. Accepts
 * NULL. */
void bk_blocking_task_free(struct bk_blocking_task *t);

/* Call bk_blocking_begin() before a system call that may block, and
 * bk_blocking_end() after it. The pairs must not nest. Both functions preserve
 * errno, and do nothing if the thread has no periodic task. */
void bk_blocking_begin(void);
void bk_blocking_end(void);

#endif
