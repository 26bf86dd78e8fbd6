/*
 * async_stdout.h - non-blocking standard output for a filter that runs an event
 * loop. Output is buffered and written once per loop iteration. A slow reader
 * does not block the loop, and a reader that exits is detected immediately,
 * even if there is nothing to write.
 *
 * A pipe is reopened in non-blocking mode, so that its other writers are not
 * affected. Sockets are written with MSG_DONTWAIT. Terminals and files get
 * ordinary blocking writes.
 */
#ifndef BK_ASYNC_STDOUT_H
#define BK_ASYNC_STDOUT_H

#include "base/buf.h"
#include "loop/core/loop.h"

struct bk_async_stdout;

struct bk_async_stdout_events {
	/* Called when a full buffer has drained to less than half of its
	 * high-water mark. */
	void (*drained)(void *arg);
	/* Called after buffered output was written to a pipe or socket that had
	 * been full. May be NULL. */
	void (*progressed)(void *arg);
	/* Called with the errno of a failed write, or with EPIPE if the reader
	 * has exited (see bk_end_by_sigpipe()). Nothing is written afterwards.
	 * It runs from the loop or inside bk_async_stdout_flush(). */
	void (*failed)(void *arg, int error);
	/* Called before each write. Returns how many bytes may be written now. The rest
	 * waits for a later flush. May be NULL, and must be with bk_async_stdout_finish(). */
	size_t (*allowance)(void *arg);
};

/* Start writing to fd, which the caller still owns. The buffer counts as full
 * when it holds at least `high` bytes. Returns NULL with errno on failure. */
struct bk_async_stdout *bk_async_stdout_new(struct bk_loop *loop, int fd,
    size_t high, const struct bk_async_stdout_events *events, void *arg);
/* Free o, which may be NULL, and discard any unwritten output. */
void bk_async_stdout_free(struct bk_async_stdout *o);

/* Append output to this buffer and then call bk_async_stdout_schedule(). The
 * output is written in the next loop iteration, or as soon as the reader
 * accepts it. */
struct bk_buf *bk_async_stdout_buf(struct bk_async_stdout *o);
void bk_async_stdout_schedule(struct bk_async_stdout *o);
/* Like bk_async_stdout_schedule(), but write at the end of this iteration. That saves a
 * system call if no more output will come before the reader replies. */
void bk_async_stdout_schedule_now(struct bk_async_stdout *o);
/* Write as much as possible now, without blocking. */
void bk_async_stdout_flush(struct bk_async_stdout *o);
bool bk_async_stdout_full(const struct bk_async_stdout *o);
bool bk_async_stdout_empty(const struct bk_async_stdout *o);
/* Write all buffered output, blocking if necessary. Returns 0, or the errno of
 * this or an earlier failure. */
int bk_async_stdout_finish(struct bk_async_stdout *o);

/* Prepare for bk_async_stdout_recall(), before any output. Returns false if the
 * output is not a pipe that this process can reopen, or if memory runs out. */
bool bk_async_stdout_allow_recall(struct bk_async_stdout *o);
/* If possible, move the unread bytes of a pipe back to the front of the buffer, so
 * that they no longer count as written; see pipe_recall.h. The caller then shortens
 * the buffer and flushes it. */
void bk_async_stdout_recall(struct bk_async_stdout *o);
/* Write what the caller has left in the buffer after a recall, as far as it fits into
 * the pipe. This runs no callback; the next flush reports any error. */
void bk_async_stdout_end_recall(struct bk_async_stdout *o);

/* Returns the number of bytes written so far. */
int64_t bk_async_stdout_written(const struct bk_async_stdout *o);
/*
 * Returns a lower bound of the bytes that the reader has consumed, or -1 with
 * errno. The bound never decreases and stays valid after the reader has exited.
 *
 *   pipe         bytes read; unread bytes of other writers lower the bound
 *   Unix socket  bytes read, which the kernel reports only in whole buffers
 *   TCP socket   bytes that the peer's system has acknowledged
 *   other files  bytes written
 */
int64_t bk_async_stdout_consumed(struct bk_async_stdout *o);
/* Return true if the last bk_async_stdout_consumed() found much output of other writers. */
bool bk_async_stdout_is_crowded(const struct bk_async_stdout *o);
/* Return false if a pipe is empty, or holds bytes of another writer. Only a pipe that
 * allows a recall is inspected. */
bool bk_async_stdout_holds_own_output(const struct bk_async_stdout *o);
/* Return false if the reader has exited, even if the loop has not reported that yet. */
bool bk_async_stdout_has_reader(const struct bk_async_stdout *o);
/* Return whether standard output is a socket whose peer closed it without
 * reading all data. This becomes known only during a write or a call of
 * bk_async_stdout_consumed(). */
bool bk_async_stdout_was_reset(const struct bk_async_stdout *o);
/* Syncs the written bytes of a regular file. Returns 0, or -1 with errno. */
int bk_async_stdout_sync(struct bk_async_stdout *o);

/* Terminate the program with a signal, even if that signal is ignored or
 * blocked. */
[[noreturn]] void bk_end_by_signal(int signo);
/* Terminate with SIGPIPE, as a filter does when its reader exits. */
[[noreturn]] void bk_end_by_sigpipe(void);
/* Return a descriptor of the output pipe that no other process shares, or -1. */
int bk_async_stdout_own_pipe(const struct bk_async_stdout *o);

#endif
