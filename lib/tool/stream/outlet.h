/*
 * outlet.h - standard output of a filter that also has a loop to turn: bytes
 * are gathered in a buffer and written once a turn, a slow reader does not
 * stop the loop, and one that leaves is noticed at once, also when there is
 * nothing to write (cli.md 1.2).
 *
 * A pipe is opened anew, so that our writes do not block and nobody else's
 * become so; to a socket each write asks not to. Terminals and files are written
 * as they are.
 */
#ifndef BK_OUTLET_H
#define BK_OUTLET_H

#include "base/buf.h"
#include "loop/core/loop.h"

struct bk_outlet;

struct bk_outlet_events {
	/* The buffer was over high, and is below half of it again. */
	void (*drained)(void *arg);
	/* A write failed; errno value. Nothing is written from then on. EPIPE
	 * also when the reader has left: see bk_outlet_reader_left(). Comes
	 * from the loop, or from inside bk_outlet_flush(). */
	void (*failed)(void *arg, int error);
};

/* high: bytes in the buffer from which on bk_outlet_full(). NULL with errno.
 * The descriptor stays the caller's. */
struct bk_outlet *bk_outlet_new(struct bk_loop *loop, int fd, size_t high,
    const struct bk_outlet_events *events, void *arg);
/* Does not write what is left. NULL is fine. */
void bk_outlet_free(struct bk_outlet *o);

/* Append to this, then call bk_outlet_touch(): it is written at the end of the
 * turn, or as soon as the reader takes it. */
struct bk_buf *bk_outlet_buf(struct bk_outlet *o);
void bk_outlet_touch(struct bk_outlet *o);
/* Write now what can be written without waiting. */
void bk_outlet_flush(struct bk_outlet *o);
bool bk_outlet_full(const struct bk_outlet *o);
bool bk_outlet_empty(const struct bk_outlet *o);
/* Write all that is left, waiting for the reader. 0, or an errno value, also
 * that of an earlier failure. */
int bk_outlet_finish(struct bk_outlet *o);

/* Returns the number of bytes written so far. */
int64_t bk_outlet_written(const struct bk_outlet *o);
/*
 * Returns a lower bound of the bytes that the reader has consumed, or -1 with
 * errno. The bound never decreases and stays valid after the reader has exited.
 *
 *   pipe         bytes read; unread bytes of other writers lower the bound
 *   Unix socket  bytes read, which the kernel reports only in whole buffers
 *   TCP socket   bytes that the peer's system has acknowledged
 *   other files  bytes written
 */
int64_t bk_outlet_consumed(struct bk_outlet *o);
/* Whether a write or bk_outlet_consumed() found that the reader had closed its
 * socket with data unread. */
bool bk_outlet_was_reset(const struct bk_outlet *o);
/* Syncs the written bytes of a regular file. Returns 0, or -1 with errno. */
int bk_outlet_sync(struct bk_outlet *o);

/* End this program as a signal does, even where that is ignored. */
void bk_end_by_signal(int signo) __attribute__((noreturn));
/* By SIGPIPE. */
void bk_outlet_reader_left(void) __attribute__((noreturn));

#endif
