/*
 * ingest.h - the main loop of bk-add and hub-pub. It reads items (entries or
 * messages) from the input and passes them to a destination, a named log or
 * topic. Items stay pending until the destination acknowledges them, and can
 * then be printed on standard output.
 *
 * The run ends at the end of the input, when storing fails, or on a signal. It
 * then waits for the items in flight. Exit status 0 means that all input is
 * stored. There is one exception: after SIGTERM, unread input may remain in a
 * pipe or socket, for a restarted process to read.
 *
 * Call bk_ingest_new(), bk_ingest_start(), bk_ingest_opened(), bk_ingest_run(),
 * bk_ingest_finish() and bk_ingest_free() in that order, before freeing the
 * loop.
 */
#ifndef BK_INGEST_H
#define BK_INGEST_H

#include "client/core/client.h"
#include "format/format.h"
#include "format/split/framing.h"
#include "tool/pending_items.h"

struct bk_ingest_spec {
	/* Name of the destination (a named log or topic), for diagnostics. */
	const char *target;
	/* Label for the progress counter, such as "entries stored". */
	const char *what;
	struct bk_input_spec input;
	/* Format to print for each stored entry or message, or NULL. */
	struct bk_format *format;
	bool tee; /* Copy each stored entry or message to standard output. */
	const char *unacked; /* File for unacknowledged input, or NULL. */
	/* True if each payload must stay in memory until it is acknowledged,
	 * because `format` prints it or the program may send it again. */
	bool keep;
};

/* The option values from which a struct bk_ingest_spec is built. */
struct bk_ingest_opts {
	struct bk_framing_opts framing;
	/* The message text given with -m, or NULL. */
	const char *message;
	/* The output format given with -o, or NULL. */
	const char *format;
	const char *unacked;
	bool tee;
};

/* Fill the remaining members of *spec from the command-line options in `given`.
 * The caller must already have set spec->target, spec->what, spec->input.item
 * and the input files. `max` is the size limit of an entry or message. `tokens`
 * lists the letters allowed after "%" in a format string. Exits on a usage
 * error. */
void bk_ingest_configure(const struct bk_ingest_opts *given, size_t max,
    const char *tokens, struct bk_ingest_spec *spec);

struct bk_ingest_ops {
	/*
	 * Start storing an entry or message, and set *ledger_id and *id if they
	 * are already known. Returns 0, or -1 with errno:
	 *
	 * - EAGAIN: there is no capacity; call bk_ingest_resume() when there
	 *   is.
	 * - EPIPE: storing has failed; report why with bk_ingest_failed().
	 * - EBADMSG: the item is invalid, and the reason has been logged.
	 *
	 * Any other error is logged and ends the run.
	 */
	int (*add)(void *arg, const struct bk_input_item *item,
	    int64_t *ledger_id, int64_t *id);
	/* Optional fast path for adding many input lines in one call; may be
	 * NULL. It is called after a successful add(), with the following lines
	 * in `more`. It adds the lines that fit into the current outgoing
	 * batch, and sets more->count and more->bytes to the amount added. */
	void (*extend)(void *arg, struct bk_payloads *more);
	/* Like extend(), for --line-time and --multiline. It returns how many of the `n`
	 * entries it has added, and sets their times to those that it has used. */
	size_t (
	    *extend_records)(void *arg, struct bk_split_entry *cuts, size_t n);
	/* Close the named log or topic. This is called when no more entries or
	 * messages will be added, even after a failure. It must call done()
	 * once no entry or message is in flight. */
	void (*close)(void *arg, bk_done_cb *done, void *done_arg);
	/* Supplies the value of each token in the -o format, such as %s, when a
	 * stored entry or message is printed. */
	bk_value_fn *value;
	/* Called when a signal asks the program to stop, so that the program
	 * can cut short any long wait for its named log or topic. The callback
	 * must not call bk_ingest functions. Until bk_ingest_start() is called,
	 * it may run on another thread. May be NULL. */
	void (*stop)(void *arg);
	/* Return whether the program has input that must be stored although
	 * SIGTERM has come before bk_ingest_opened(). May be NULL. */
	bool (*must_open)(void *arg);
	/* Called when a pipe or socket has its first data. If it returns false, the data
	 * stays unread, and the program must call bk_ingest_resume() or
	 * bk_ingest_failed(). May be NULL. */
	bool (*may_read)(void *arg);
	/* An optional source of entries or messages, which replaces
	 * bk_input_next(). If it returns BK_INPUT_WAIT, the program must call
	 * bk_ingest_resume() once more input is available. After the callback
	 * stop() has been called, this function must end the input. */
	enum bk_input_result (*next)(void *arg, struct bk_input_item *item);
	/* Optional. After an item of next() has been added, this takes the place of
	 * bk_splitter_offer() on the item's splitter. It needs extend_records(). */
	void (*offer)(void *arg,
	    size_t (*take)(void *arg, struct bk_split_entry *cuts, size_t n),
	    void *take_arg);
	/* Return whether the callback next() still has input that this run
	 * should have stored. Called at the end of the run, and only if next()
	 * is set. */
	bool (*has_rest)(void *arg);
	/* For a child only: called when it is ready for bk_ingest_finish(). The
	 * callback must not call bk_ingest functions. */
	void (*ended)(void *arg);
};

struct bk_ingest;

/*
 * Create the state for reading and storing input, and start catching signals.
 * If a signal arrives before bk_ingest_start() or bk_ingest_opened() is called,
 * a separate thread saves the input to the --unacked file and ends the process.
 * *spec must stay valid, and *ops is copied. Returns 0, or an exit status after
 * logging an error.
 */
int bk_ingest_new(const struct bk_ingest_spec *spec,
    const struct bk_ingest_ops *ops, void *arg, struct bk_ingest **ingest);
void bk_ingest_free(struct bk_ingest *f);

/*
 * Add an input with its own destination to the run of `parent`, which must have
 * been started. The child needs ops->next, and shares the parent's signals and
 * progress line. It prints no items, is neither started nor run, and must be
 * freed before the parent. Returns NULL when out of memory.
 */
struct bk_ingest *bk_ingest_new_child(struct bk_ingest *parent,
    const struct bk_ingest_spec *spec, const struct bk_ingest_ops *ops,
    void *arg);
/* Report whether the destination is out of service. The pending items of such a
 * child do not keep the other children from reading. */
void bk_ingest_stall(struct bk_ingest *f, bool stalled);
/* Return whether the pending items of all children may soon keep them from reading. */
bool bk_ingest_is_crowded(const struct bk_ingest *f);

/* Make exit() save all input to the --unacked file, so that no input is lost if
 * a start-up step exits on failure. Calling this with NULL turns that off
 * again. */
void bk_ingest_save_at_exit(const struct bk_ingest_spec *spec);

/* Register the input, standard output and signals with the event loop. Returns
 * 0, or -1 with errno. */
int bk_ingest_start(struct bk_ingest *f, struct bk_loop *loop);
/* Report the result of opening the destination (a named log or topic). If the
 * status is BK_OK, input is now passed to ops.add(). Otherwise bk_ingest_run()
 * ends, and the caller must have logged the error. */
void bk_ingest_opened(struct bk_ingest *f, enum bk_status status);
/* Report that ops.add(), which failed with EAGAIN, can accept data again and
 * should be retried. */
void bk_ingest_resume(struct bk_ingest *f);
/* Report that storing has failed; the caller has logged the error. The first
 * failure determines the exit status. */
void bk_ingest_failed(struct bk_ingest *f, enum bk_status status);

/* Make each child end its input. Unless `at_once` is set, a child first adds the
 * item that it has read. */
void bk_ingest_stop_children(struct bk_ingest *parent, bool at_once);

/* During ops.close(), return whether the input has ended without an error. */
bool bk_ingest_has_all_input(const struct bk_ingest *f);

/* Log why an entry or message is invalid, with its position in the input.
 * Returns -1 with errno EBADMSG, which ops.add() should return in turn. */
int bk_ingest_reject(const struct bk_ingest *f,
    const struct bk_input_item *item, const char *why);

/* Return the queue of entries or messages that were passed to ops.add() and not
 * yet removed by bk_ingest_pop(). */
struct bk_pending_items *bk_ingest_pending(const struct bk_ingest *f);
/* During ops.add(), set the time with which the item enters that queue. */
void bk_ingest_set_time(struct bk_ingest *f, int64_t time_ms);
/* Remove the oldest entry or message, which must be acknowledged, from the
 * pending queue. Print it if -o or -T was given. If an item is acknowledged out
 * of order, the caller sets its `stored` flag and waits to remove it until it
 * is the oldest. */
void bk_ingest_pop(struct bk_ingest *f);
/* Remove the `n` oldest entries or messages from the pending queue, as `n`
 * calls of bk_ingest_pop() would. */
void bk_ingest_pop_many(struct bk_ingest *f, size_t n);
/* Move the oldest item, which the destination has refused, to the --unacked file. The
 * run continues, and then exits for `status` unless it has another error. */
void bk_ingest_pop_refused(struct bk_ingest *f, enum bk_status status);
/* Drop all entries or messages that were read but are not acknowledged. A
 * program that supplies its own input through ops.next() calls this before it
 * seeks to another position in that input. */
void bk_ingest_discard(struct bk_ingest *f);

/* Run the event loop until ops.close() has completed, or until the grace period
 * after a signal has expired. */
void bk_ingest_run(struct bk_ingest *f);
/* Log the position of the first entry or message that was not stored. Save all
 * input that was not stored to the --unacked file. Returns the exit status. */
int bk_ingest_finish(struct bk_ingest *f);
/* Return the signal that stopped the program, or 0. After cleaning up, the
 * caller must pass a nonzero result to bk_end_by_signal(). For SIGTERM the
 * result is 0, because SIGTERM leads to a normal exit. */
int bk_ingest_signal(const struct bk_ingest *f);

#endif
