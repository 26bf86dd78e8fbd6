/*
 * inq.c - splits the bytes read from a socket into frames.
 *
 * A read first completes the partial frame from the previous read, and then
 * fills a buffer that all queues of the thread share. An idle connection
 * therefore needs no buffer, and frames are delivered in place. Only an
 * incomplete frame at the end of a read is copied.
 */
#include "loop/conn/inq.h"

#include "loop/conn/scratch.h"

#include <errno.h>
#include <sys/uio.h>
#include <unistd.h>

#define FRAME_HEAD 4
/* Initial buffer size for an incomplete frame. */
#define GROW_MIN ((size_t)64 * 1024)

void
bk_inq_init(struct bk_inq *q, size_t max_frame)
{
	bk_buf_init(&q->buffered);
	q->max_frame = max_frame;
	q->frames = 0;
	q->expects_more = false;
}

void
bk_inq_fini(struct bk_inq *q)
{
	bk_buf_fini(&q->buffered);
}

static bool
is_valid_length(const struct bk_inq *q, const uint8_t *head)
{
	return (bk_be32_get(head) <= q->max_frame - FRAME_HEAD);
}

/* Pass each complete frame in `data` to the callback. If the callback returns
 * false, stop and set *keep_reading to false. Returns the number of bytes
 * consumed. */
static size_t
deliver_frames(struct bk_inq *q, uint8_t *data, size_t len, bool *keep_reading,
    bk_inq_frame_fn *frame, void *arg)
{
	size_t used = 0;
	size_t n;

	while (*keep_reading && len - used >= FRAME_HEAD &&
	    is_valid_length(q, data + used)) {
		n = bk_be32_get(data + used);
		if (len - used - FRAME_HEAD < n)
			break;
		q->frames++;
		*keep_reading = frame(arg, data + used + FRAME_HEAD, n);
		used += FRAME_HEAD + n;
	}
	return (used);
}

/*
 * Pass the complete frames to the callback, first those in the queue's buffer
 * and then those in `data`. Buffer the remaining bytes. Return BK_INQ_OVERSIZE
 * if the next frame is too long. If the callback returned false to stop
 * delivery, the length of the next frame is not checked until delivery resumes.
 */
static enum bk_inq_result
deliver_and_buffer(struct bk_inq *q, uint8_t *data, size_t len,
    bk_inq_frame_fn *frame, void *arg)
{
	bool keep_reading = true;
	size_t used;

	if (bk_buf_len(&q->buffered) > 0) {
		used = deliver_frames(q, bk_buf_head(&q->buffered),
		    bk_buf_len(&q->buffered), &keep_reading, frame, arg);
		bk_buf_consume(&q->buffered, used);
	}
	if (bk_buf_len(&q->buffered) == 0 && len > 0) {
		used = deliver_frames(q, data, len, &keep_reading, frame, arg);
		data += used;
		len -= used;
	}
	if (len > 0 && bk_buf_put(&q->buffered, data, len) == -1)
		return (BK_INQ_FAILED);
	if (keep_reading && bk_buf_len(&q->buffered) >= FRAME_HEAD &&
	    !is_valid_length(q, bk_buf_head(&q->buffered)))
		return (BK_INQ_OVERSIZE);
	return (BK_INQ_OK);
}

enum bk_inq_result
bk_inq_resume(struct bk_inq *q, bk_inq_frame_fn *frame, void *arg)
{
	return (deliver_and_buffer(q, NULL, 0, frame, arg));
}

/* Return how many bytes the buffered partial frame still needs. While its
 * length prefix is incomplete, only the rest of the prefix counts. */
static size_t
missing(const struct bk_inq *q)
{
	size_t buffered = bk_buf_len(&q->buffered), whole = FRAME_HEAD;

	if (buffered >= FRAME_HEAD &&
	    is_valid_length(q, bk_buf_head(&q->buffered)))
		whole += bk_be32_get(bk_buf_head(&q->buffered));
	return (buffered > 0 && buffered < whole ? whole - buffered : 0);
}

enum bk_inq_result
bk_inq_feed(struct bk_inq *q, uint8_t *data, size_t len, bk_inq_frame_fn *frame,
    void *arg)
{
	size_t n;

	/* Complete the length prefix first, then the frame. */
	while ((n = missing(q)) > 0 && len > 0) {
		if (n > len)
			n = len;
		if (bk_buf_put(&q->buffered, data, n) == -1)
			return (BK_INQ_FAILED);
		data += n;
		len -= n;
	}
	return (deliver_and_buffer(q, data, len, frame, arg));
}

/*
 * Return how many bytes to read into q->buffered, which holds an incomplete
 * frame. The result is at most GROW_MIN or the number of bytes already
 * buffered, whichever is larger. A bogus length prefix therefore cannot cause a
 * large allocation.
 *
 * *ends is set to true if the read would complete the frame. The caller may
 * then read further frames in the same readv() call.
 */
static size_t
partial_read_size(const struct bk_inq *q, bool *ends)
{
	size_t buffered = bk_buf_len(&q->buffered);
	size_t most = buffered > GROW_MIN ? buffered : GROW_MIN;
	size_t rest = 0;

	*ends = buffered == 0 || buffered >= FRAME_HEAD;
	if (buffered >= FRAME_HEAD)
		rest = FRAME_HEAD + bk_be32_get(bk_buf_head(&q->buffered)) -
		    buffered;
	if (rest > most)
		*ends = false;
	return (*ends ? rest : most);
}

enum bk_inq_result
bk_inq_result_of(ssize_t n)
{
	if (n > 0)
		return (BK_INQ_OK);
	if (n == 0)
		return (BK_INQ_EOF);
	return (errno == EAGAIN || errno == EINTR ? BK_INQ_WOULD_BLOCK :
						    BK_INQ_FAILED);
}

enum bk_inq_result
bk_inq_read(struct bk_inq *q, int fd, bk_inq_frame_fn *frame, void *arg)
{
	struct bk_scratch *shared = bk_scratch();
	struct iovec iov[2] = {{NULL, 0}};
	enum bk_inq_result r;
	size_t capacity, rest;
	ssize_t n;
	bool ends;

	q->expects_more = false;
	if (shared == NULL)
		return (BK_INQ_FAILED);
	iov[1] = (struct iovec){shared->frames, sizeof(shared->frames)};
	capacity = partial_read_size(q, &ends);
	if (capacity > 0) {
		iov[0].iov_base = bk_buf_reserve(&q->buffered, capacity);
		iov[0].iov_len = capacity;
		if (iov[0].iov_base == NULL)
			return (BK_INQ_FAILED);
	}
	n = readv(fd, iov, ends ? 2 : 1);
	if (n <= 0)
		return (bk_inq_result_of(n));
	if ((size_t)n < capacity)
		capacity = (size_t)n;
	bk_buf_commit(&q->buffered, capacity);
	rest = (size_t)n - capacity;
	r = deliver_and_buffer(q, shared->frames, rest, frame, arg);
	q->expects_more = rest == sizeof(shared->frames) &&
	    (bk_buf_len(&q->buffered) == 0 || missing(q) > 0);
	return (r);
}

enum bk_inq_result
bk_inq_discard(int fd)
{
	struct bk_scratch *shared = bk_scratch();

	if (shared == NULL)
		return (BK_INQ_FAILED);
	return (
	    bk_inq_result_of(read(fd, shared->frames, sizeof(shared->frames))));
}
