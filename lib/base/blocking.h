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

/* Call run(arg) about once a second while the calling thread is in a blocking
 * section. A thread can have one task. Return NULL with errno on failure. */
struct bk_blocking_task *bk_blocking_task_new(void (*run)(void *arg),
    void *arg);
/* Stop the task. Only the thread that created it may call this. Accepts
 * NULL. */
void bk_blocking_task_free(struct bk_blocking_task *t);

/* Enclose a system call that may block. Sections do not nest. The functions
 * preserve errno, and do nothing on a thread without a task. */
void bk_blocking_begin(void);
void bk_blocking_end(void);

#endif
