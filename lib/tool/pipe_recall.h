/*
 * pipe_recall.h - lets the writer of a pipe take back the bytes that are still unread.
 *
 * A writer that exits cannot know whether the reader will go on to read those bytes.
 * Taking them back settles the question.
 */
#ifndef BK_PIPE_RECALL_H
#define BK_PIPE_RECALL_H

#include "base/buf.h"

/* A record of the latest bytes that this process has written to a pipe. */
struct bk_pipe_history;

/* Return NULL if out of memory. Release the result with free(). */
struct bk_pipe_history *bk_pipe_history_new(void);
void bk_pipe_history_add(struct bk_pipe_history *h, struct bk_bytes written);
/* Return true if the pipe whose writing end is `fd` holds some bytes, all of which are
 * the end of the history. */
bool bk_pipe_holds_history(const struct bk_pipe_history *h, int fd);
/* Move the unread bytes of the pipe whose writing end is `fd` to the front of `out`,
 * and return their number. Return 0 and leave the pipe as it is if it holds bytes of
 * another writer, if it cannot be opened for reading, or if resources run out. */
size_t bk_pipe_recall(struct bk_pipe_history *h, int fd, struct bk_buf *out);

#endif
