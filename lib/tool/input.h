/*
 * input.h - reads items (entries or messages) from standard input, files or a
 * command-line argument. It reads only when the caller requests an item, which
 * provides backpressure.
 */
#ifndef BK_INPUT_H
#define BK_INPUT_H

#include "format/split/stdio_frame.h"
#include "loop/core/loop.h"

#include <sys/stat.h>

/* The input sources and their framing. It must outlive the struct bk_input. */
struct bk_input_spec {
	struct bk_framing_spec framing;
	const char *const *files; /* "-" is standard input */
	size_t nfiles; /* Number of files; if 0, standard input is read. */
	/* The argument of the -m option, or NULL. If set, it is the only
	 * input. */
	const char *message;
	const char *item; /* What diagnostics call one item, such as "entry". */
	bool skips_blank; /* Items that have only white space are ignored. */
};

/* Return whether `file` is one of the input files. Only regular files and FIFOs
 * can match. */
bool bk_input_reads(const struct bk_input_spec *spec, const struct stat *file);
/* Return whether any of the input files is a pipe or a socket. */
bool bk_input_has_pipe(const struct bk_input_spec *spec);

/* Check that every input file exists and is readable, without opening any.
 * Returns 0, or an exit status after logging an error. */
int bk_input_check(const struct bk_input_spec *spec);

struct bk_input;

enum bk_input_result {
	BK_INPUT_ITEM, /* An entry or message was returned. */
	BK_INPUT_WAIT, /* No input is available yet; wait for ready(). */
	BK_INPUT_END,
	BK_INPUT_BAD, /* An error was logged, and the input has ended. */
};

/* An entry or message, and the input file that it came from. */
struct bk_input_item {
	struct bk_split_entry cut;
	size_t source; /* Index of the input source. */
	/* The splitter whose buffer holds this item, or NULL. As a fast path,
	 * the caller may take the following lines from that buffer with
	 * bk_splitter_peek(). */
	struct bk_splitter *splitter;
};

/* Create an input reader. Returns NULL when out of memory. */
struct bk_input *bk_input_new(const struct bk_input_spec *spec);
void bk_input_free(struct bk_input *in);
/* Attach the input to an event loop, which calls ready(arg) when more input may
 * be available. Call this before the first bk_input_next(). Returns 0, or -1
 * when out of memory. */
int bk_input_start(struct bk_input *in, struct bk_loop *loop,
    void (*ready)(void *arg), void *arg);
/* Call may_read(arg) when a pipe or socket has its first data. If it returns false,
 * nothing is read, and the next bk_input_next()
 * causes another call. */
void bk_input_ask_first(struct bk_input *in, bool (*may_read)(void *arg),
    void *arg);
/* Get the next entry or message from the input. Its payload is valid until the
 * ready() callback is next called. */
enum bk_input_result bk_input_next(struct bk_input *in,
    struct bk_input_item *item);
/* Add `n` to the input's line number, which diagnostics show. Call this after
 * taking `n` lines with bk_splitter_skip() instead of bk_input_next(). */
void bk_input_count(struct bk_input *in, size_t n);
/* bk_input_size() returns the total input size in bytes, or 0 unless all
 * sources are regular files. bk_input_read() returns the bytes read so far. */
uint64_t bk_input_size(const struct bk_input *in);
uint64_t bk_input_read(const struct bk_input *in);
/* Return the exit status for the input error that made bk_input_next() return
 * BK_INPUT_BAD, or 0 if there was no error. */
int bk_input_exit(const struct bk_input *in);
/* Stop reading at the end of the current entry or message, so that another
 * process can continue with the rest of the input. */
void bk_input_stop(struct bk_input *in);
/* Stop reading, and return no more entries or messages, even if some are
 * buffered. */
void bk_input_abort(struct bk_input *in);

/* Describe an input position, such as "line 42" or "FILE: frame 3". The result
 * is valid until the next call. */
const char *bk_input_position(const struct bk_input *in, size_t source,
    uint64_t number);
/* Return whether some input remains that bk_input_next() has not returned. If
 * so, *source is set to the index of the input file, and *number to the number
 * of the first remaining line or frame. Data in a pipe on standard input does
 * not count, because another process can still read it. */
bool bk_input_has_rest(const struct bk_input *in, size_t *source,
    uint64_t *number);

struct bk_input_drain_ops {
	/* Receives the next bytes of an input file. Returning -1 ends the
	 * copy. */
	int (*put)(void *arg, size_t source, struct bk_bytes bytes);
	/* Called to wait until a pipe, socket or terminal is readable. If it
	 * returns false, the rest of that input is skipped. It is not called
	 * for regular files. */
	bool (*wait)(void *arg, int fd);
};

/*
 * Pass the remaining raw input, which bk_input_next() has not returned, to
 * ops->put(). If an input file is unreadable, log an error and skip it;
 * bk_input_exit() then reports the failure.
 *
 * If `hand_over` is true, pass on only the input that would otherwise be lost,
 * and leave unread any input that another process can still read. A message is
 * logged if data is left in a pipe or socket.
 */
void bk_input_drain(struct bk_input *in, bool hand_over,
    const struct bk_input_drain_ops *ops, void *arg);

#endif
