/*
 * inq.h - the input queue of a connection. It reads from a socket, passes each
 * complete frame to a callback in place, and buffers the rest.
 */
#ifndef BK_INQ_H
#define BK_INQ_H

#include "base/buf.h"

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

struct bk_inq {
	/* Input that has not been passed to the frame callback yet. It always
	 * starts with the length prefix of a frame. */
	struct bk_buf buffered;
	size_t max_frame; /* Frame size limit, including the length prefix. */
	uint64_t frames;  /* Total frames delivered. */
	/* True if the last bk_inq_read() filled the shared buffer, and left no
	 * complete frame buffered. */
	bool expects_more;
};

enum bk_inq_result {
	BK_INQ_OK,
	BK_INQ_WOULD_BLOCK, /* No input is available now. */
	BK_INQ_EOF,
	BK_INQ_FAILED,   /* A system call failed; see errno. */
	BK_INQ_OVERSIZE, /* The next length prefix exceeds max_frame. */
	BK_INQ_REFUSED,  /* The encryption layer rejected the peer. */
};

/* Receives the payload of one frame, which is valid during the call. Return
 * false to stop the delivery and leave the remaining input for bk_inq_resume().
 * The callback must not modify the queue. */
typedef bool bk_inq_frame_fn(void *arg, uint8_t *payload, size_t len);

void bk_inq_init(struct bk_inq *q, size_t max_frame);
/* Discard the buffered input. The queue can then be used again. */
void bk_inq_fini(struct bk_inq *q);

/* Read from fd once and deliver the complete frames. Must not be called while
 * complete frames are buffered. */
enum bk_inq_result bk_inq_read(struct bk_inq *q, int fd, bk_inq_frame_fn *frame,
    void *arg);
/* Like bk_inq_read(), but takes the input from `data` instead of a socket. The
 * callback may modify `data`. */
enum bk_inq_result bk_inq_feed(struct bk_inq *q, uint8_t *data, size_t len,
    bk_inq_frame_fn *frame, void *arg);
/* Deliver the complete frames that are buffered. */
enum bk_inq_result bk_inq_resume(struct bk_inq *q, bk_inq_frame_fn *frame,
    void *arg);
/* Read from fd once and discard the data. */
enum bk_inq_result bk_inq_discard(int fd);
/* Convert the return value of read(2), and errno, to a result. */
enum bk_inq_result bk_inq_result_of(ssize_t n);

#endif
