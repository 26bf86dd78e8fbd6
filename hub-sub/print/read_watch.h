/*
 * read_watch.h - tells the writer of a pipe when the reader calls read().
 *
 * Some kernels report nothing, so the writer must still poll until a report has come.
 */
#ifndef READ_WATCH_H
#define READ_WATCH_H

#include "loop/core/loop.h"

struct read_watch;

/* Watch a pipe whose open file description no other process shares. The calling thread
 * blocks SIGIO and SIGRTMIN for good. Return NULL on failure. */
struct read_watch *read_watch_new(struct bk_loop *loop, int pipe,
    bk_timer_cb *cb, void *arg);
/* Return the number of reports since the last call. A read that finds the pipe empty is
 * reported too, and so is the reader's exit. */
size_t read_watch_take(struct read_watch *w);
/* Merge consecutive reports from now on, which is cheaper. */
void read_watch_stop_counting(struct read_watch *w);
/* Set whether the callback runs once, as soon as there is a report to take. */
void read_watch_want(struct read_watch *w, bool wants);
/* The pipe must still be open. `w` may be NULL. */
void read_watch_free(struct read_watch *w);

#endif
