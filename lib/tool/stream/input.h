/*
 * input.h - reads items (entries or messages) from standard input, files or a
 * command-line argument. It reads only when the caller requests an item, which
 * provides backpressure.
 */
#ifndef BK_INPUT_H
#define BK_INPUT_H

#include "loop/core/loop.h"
#include "tool/format/stdio_frame.h"

#include <sys/stat.h>

/* The input sources and their framing. It must outlive the struct bk_input. */
struct bk_input_spec {
	struct bk_framing_spec framing;
	const char *const *files; /* "-" is standard input */
	size_t nfiles;            /* 0 selects standard input. */
	const char *message;      /* The only item (option -m), or NULL. */
	const char *item;         /* The noun for messages, such as "entry". */
};

/* Return whether a regular file or FIFO is one of the input sources. */
bool bk_input_reads(const struct bk_input_spec *spec, const struct stat *file);
/* Whether any source is a pipe or a socket. */
bool bk_input_has_pipe(const struct bk_input_spec *spec);

struct bk_input;

enum bk_input_result {
	BK_INPUT_ITEM, /* An item was returned. */
	BK_INPUT_WAIT, /* ready() will be called when there may be more. */
	BK_INPUT_END,
	BK_INPUT_BAD, /* An error was logged, and the input has ended. */
};

/* An item and its origin. */
struct bk_input_item {
	struct bk_split_entry cut;
	size_t source; /* Index of the input source. */
};

/* Returns NULL when out of memory. */
struct bk_input *bk_input_new(const struct bk_input_spec *spec);
void bk_input_free(struct bk_input *in);
/*
 * Attach the input to a loop, before the first bk_input_next(). Returns 0, or
 * -1 when out of memory.
 */
int bk_input_start(struct bk_input *in, struct bk_loop *loop,
    void (*ready)(void *arg), void *arg);
/* Get the next item. Its payload is valid until the next call of ready(). */
enum bk_input_result bk_input_next(struct bk_input *in,
    struct bk_input_item *item);
/* Return the total size of the input, which is 0 unless all sources are regular
 * files, and the number of bytes read so far. */
uint64_t bk_input_size(const struct bk_input *in);
uint64_t bk_input_read(const struct bk_input *in);
/* Return the exit status for the error after BK_INPUT_BAD, or 0. */
int bk_input_exit(const struct bk_input *in);
/* Read only as much as completes the current item, and leave the rest of the
 * input for a successor process. */
void bk_input_stop(struct bk_input *in);
/* Stop reading, and return no more items, even from buffered input. */
void bk_input_abort(struct bk_input *in);

/* Describe an input position, such as "line 42" or "FILE: frame 3". The result
 * is valid until the next call. */
const char *bk_input_position(const struct bk_input *in, size_t source,
    uint64_t number);
/* Return whether input remains that was not given out as an item, and where it
 * begins. The unread part of a stream that a successor can continue, such as a
 * pipe on standard input, does not count. */
bool bk_input_has_rest(const struct bk_input *in, size_t *source,
    uint64_t *number);

struct bk_input_drain_ops {
	/* Take the next bytes of a source. Returning -1 ends the copy. */
	int (*put)(void *arg, size_t source, struct bk_bytes bytes);
	/* Wait until a stream is readable. Returning false skips the rest of
	 * that stream. Not called for files. */
	bool (*wait)(void *arg, int fd);
};

/* Pass all input that was not returned as an item to ops->put(), unchanged. A
 * source that cannot be read is logged, sets bk_input_exit() and is skipped. If
 * hand_over is true, streams that a successor can continue are skipped with a
 * warning. */
void bk_input_drain(struct bk_input *in, bool hand_over,
    const struct bk_input_drain_ops *ops, void *arg);

#endif
