/*
 * input.h - items (entries, messages) out of standard input, files or an
 * argument, as whoever stores them has room for them.
 */
#ifndef BK_INPUT_H
#define BK_INPUT_H

#include "loop/core/loop.h"
#include "tool/format/stdio_frame.h"

#include <sys/stat.h>

/* Where they come from and how they are cut; kept by reference. */
struct bk_input_spec {
	struct bk_framing_spec framing;
	const char *const *files; /* "-" is standard input */
	size_t nfiles;            /* 0: standard input */
	const char *message;      /* the one item there is, or NULL */
	const char *item;         /* what one is called: "entry" */
};

/* Whether that file is one of them. */
bool bk_input_reads(const struct bk_input_spec *spec, const struct stat *file);
/* Whether any source is a pipe or a socket. */
bool bk_input_has_pipe(const struct bk_input_spec *spec);

struct bk_input;

enum bk_input_result {
	BK_INPUT_ITEM, /* here is one */
	BK_INPUT_WAIT, /* ready() is called when there may be more */
	BK_INPUT_END,
	BK_INPUT_BAD, /* reported; nothing more comes */
};

/* An item, and where it is from. */
struct bk_input_item {
	struct bk_cut cut;
	size_t source; /* index of the file */
};

/* NULL when out of memory. */
struct bk_input *bk_input_new(const struct bk_input_spec *spec);
void bk_input_free(struct bk_input *in);
/* To be called before the first bk_input_next(). 0, or -1. */
int bk_input_start(struct bk_input *in, struct bk_loop *loop,
    void (*ready)(void *arg), void *arg);
/* The payload is valid until the next ready(). */
enum bk_input_result bk_input_next(struct bk_input *in,
    struct bk_input_item *item);
/* How many bytes there are in all, if all sources are regular files, else 0; and
 * how many of them were read. */
uint64_t bk_input_size(const struct bk_input *in);
uint64_t bk_input_read(const struct bk_input *in);
/* The exit status after BK_INPUT_BAD. */
int bk_input_exit(const struct bk_input *in);
/* Read only what ends the item already begun; the rest of standard input is
 * our successor's. */
void bk_input_stop(struct bk_input *in);
/* Read nothing more, and forget what was read. */
void bk_input_cut(struct bk_input *in);

/* "line 42", "FILE: frame 3"; until the next call. */
const char *bk_input_place(const struct bk_input *in, size_t source,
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

/* Copy, unchanged, all input that was not given out as an item. A source that
 * cannot be read is logged, counts in bk_input_exit() and is skipped. With
 * hand_over, streams that a successor can continue are skipped with a warning. */
void bk_input_drain(struct bk_input *in, bool hand_over,
    const struct bk_input_drain_ops *ops, void *arg);

#endif
