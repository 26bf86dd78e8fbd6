/*
 * input.h - reads the output of "bk-ledger export" from standard input. The
 * event loop keeps running while the input is slow.
 */
#ifndef LEDGER_INPUT_H
#define LEDGER_INPUT_H

#include "bk-ledger/transfer/export_format.h"
#include "env/fiber.h"
#include "loop/core/loop.h"
#include "tool/progress.h"

struct input {
	struct export_decoder d;
	enum export_item item; /* The current item. */
	int code;              /* The exit status of an error, or EX_OK. */
	/* If this is not 0, entries that this age limit expires are an error. */
	int64_t max_age_ms;

	/* The remaining members are private. */
	struct bk_loop *loop;
	struct bk_fd *watch;
	struct bk_event readable;
	struct bk_progress_state state;
	struct bk_progress *progress;
};

/* Start reading, and show the progress with these labels. */
void input_init(struct input *in, struct bk_loop *loop, const char *name,
    const char *what);
/* Block until the next item has been read, and return it. Report any error,
 * including a truncated file, and return EXPORT_INVALID. */
enum export_item input_next(struct input *in);
/* Do the same, but return EXPORT_MORE if the item has not arrived yet. */
enum export_item input_try_next(struct input *in);
void input_fini(struct input *in);

#endif
