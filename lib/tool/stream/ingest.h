/*
 * ingest.h - the main loop of bk-add and hub-pub. It reads items (entries or
 * messages) from the input and passes them to a target, which stores them.
 * Items stay pending until the target acknowledges them, and can then be
 * printed on standard output.
 *
 * The run ends at the end of the input, when storing fails, or on a signal. It
 * then waits for the items in flight. Exit status 0 means that all input is
 * stored, except for the unread part of a stream that SIGTERM leaves to a
 * successor process.
 *
 * Call bk_ingest_new(), bk_ingest_start(), bk_ingest_opened(), bk_ingest_run(),
 * bk_ingest_finish() and bk_ingest_free() in that order, before freeing the
 * loop.
 */
#ifndef BK_INGEST_H
#define BK_INGEST_H

#include "meta/ledger/ledger_tree.h"
#include "tool/format/format.h"
#include "tool/format/framing.h"
#include "tool/stream/pending_items.h"

struct bk_ingest_spec {
	const char *target; /* The target's name in messages. */
	const char *what;   /* What is counted, such as "entries stored". */
	struct bk_input_spec input;
	struct bk_format *format; /* Printed for each stored item, or NULL. */
	bool tee;            /* Copy each stored item to standard output. */
	const char *unacked; /* File for unacknowledged input, or NULL. */
	bool keep; /* Keep payloads, because the format prints them. */
};

/* The option values from which a struct bk_ingest_spec is built. */
struct bk_ingest_opts {
	struct bk_framing_opts framing;
	const char *message; /* -m, or NULL */
	const char *format;  /* -o, or NULL */
	const char *unacked;
	bool tee;
};

/* Complete spec from the options. The caller has already set target, what,
 * input.item and the input files. max is the size limit of an item, and tokens
 * lists the allowed format letters. Exits on a usage error. */
void bk_ingest_configure(const struct bk_ingest_opts *given, size_t max,
    const char *tokens, struct bk_ingest_spec *spec);

struct bk_ingest_ops {
	/*
	 * Start storing an item, and set its ids if they are already known.
	 * Returns 0, or -1 with errno:
	 *
	 * - EAGAIN: the target is full and will call bk_ingest_resume().
	 * - EPIPE: the target has failed and will call bk_ingest_failed().
	 * - EBADMSG: the item is invalid, and the reason has been logged.
	 *
	 * Any other error is logged and ends the run.
	 */
	int (*add)(void *arg, const struct bk_input_item *item,
	    int64_t *ledger_id, int64_t *id);
	/* Called when no more items will be added, even after a failure. The
	 * target calls done() once no item is in flight. */
	void (*close)(void *arg, bk_done_cb *done, void *done_arg);
	/* Supplies the format's token values for the oldest pending item. */
	bk_value_fn *value;
};

struct bk_ingest;

/* Create the state of a run, and catch signals. Until bk_ingest_start() or
 * bk_ingest_opened(), a signal saves the input and ends the process. spec is
 * kept by reference and ops is copied. Returns 0, or an exit status after
 * logging an error. */
int bk_ingest_new(const struct bk_ingest_spec *spec,
    const struct bk_ingest_ops *ops, void *arg, struct bk_ingest **ingest);
void bk_ingest_free(struct bk_ingest *f);

/* Until this is called again with NULL, exit() saves all input to the --unacked
 * file. This covers start-up steps that exit on failure. */
void bk_ingest_save_at_exit(const struct bk_ingest_spec *spec);

/* Attach the run to the loop. Returns 0, or -1 with errno. */
int bk_ingest_start(struct bk_ingest *f, struct bk_loop *loop);
/* Report the result of opening the target. With BK_OK, items start to flow.
 * Otherwise the run ends, and the caller must have logged the error. */
void bk_ingest_opened(struct bk_ingest *f, enum bk_status status);
/* Report that the target has capacity again, so that add() is retried. */
void bk_ingest_resume(struct bk_ingest *f);
/* Report that the target has failed; the caller has logged the error. The first
 * failure determines the exit status. */
void bk_ingest_failed(struct bk_ingest *f, enum bk_status status);

/* Log why an item is invalid, with its position in the input. Returns -1 with
 * errno EBADMSG, for add() to return. */
int bk_ingest_reject(const struct bk_ingest *f,
    const struct bk_input_item *item, const char *why);

/* Return the queue of items that were added and not yet popped. */
struct bk_pending_items *bk_ingest_pending(const struct bk_ingest *f);
/* Print the oldest pending item, if requested, and remove it, because it is
 * stored. For an item that is stored out of order, the caller only sets its
 * stored flag. */
void bk_ingest_pop(struct bk_ingest *f);

/* Run the loop until the target has closed or a deadline set by a signal has
 * passed. */
void bk_ingest_run(struct bk_ingest *f);
/*
 * Log the first input that is not stored, save the unstored input to the
 * --unacked file, and return the exit status.
 */
int bk_ingest_finish(struct bk_ingest *f);
/* Return the signal that the caller must pass to bk_end_by_signal() after its
 * cleanup, or 0. SIGTERM is never returned: it leads to an exit status. */
int bk_ingest_signal(const struct bk_ingest *f);

#endif
