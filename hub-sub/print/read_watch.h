/*
 * read_watch.h - tells the writer of a pipe when the reader calls read().
 *
 * Some kernels report nothing, so the writer must still poll until a report has come.
 */
#ifndef BK_READ_WATCH_H
#define BK_READ_WATCH_H

#include "loop/core/loop.h"

struct bk_read_watch;

/* Watch a pipe whose open file description no other process shares. The calling thread
 * blocks SIGIO and SIGRTMIN for good. Return NULL on failure. */
struct bk_read_watch *bk_read_watch_new(struct bk_loop *loop, int pipe,
    bk_timer_cb *cb, void *arg);
/* Return the number of reports since the last call. A read that finds the pipe empty is
 * reported too, and so is the reader's exit. */
size_t bk_read_watch_take(struct bk_read_watch *w);
/* Merge consecutive reports from now on, which is cheaper. */
void bk_read_watch_stop_counting(struct bk_read_watch *w);
/* Set whether the callback runs once, as soon as there is a report to take. */
void bk_read_watch_want(struct bk_read_watch *w, bool wants);
/* The pipe must still be open. `w` may be NULL. */
void bk_read_watch_free(struct bk_read_watch *w);

#endif
