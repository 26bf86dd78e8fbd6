/* ingest_impl.h - the state that ingest.c and ingest_finish.c share. */
#ifndef BK_INGEST_IMPL_H
#define BK_INGEST_IMPL_H

#include "tool/ingest.h"

struct bk_ingest {
	const struct bk_ingest_spec *spec;
	struct bk_ingest_ops ops;
	void *arg;
	struct bk_loop *loop; /* NULL before bk_ingest_start() */
	struct bk_input *input;
	struct bk_pending_items *pending;
	struct bk_async_stdout *out; /* standard output, or NULL */
	struct bk_progress *progress;
	struct bk_fd *signals;
	/* Timer that resumes reading from ops.next(). Reading pauses after
	 * every SLICE_BYTES so that the event loop can send the data. */
	struct bk_timer *next_slice;
	struct bk_unacked *unacked; /* NULL without --unacked */
	/* An entry or message that was read but not yet accepted by
	 * ops.add(). */
	struct bk_input_item next_item;
	bool has_next_item;
	/* How many more items must be added one at a time before the bulk
	 * callback ops.extend() is tried again. */
	size_t extend_pause;
	bool opened;  /* True once the named log or topic is open. */
	bool closing; /* True once ops.add() will not be called again. */
	bool done;
	/* True once a signal other than SIGPIPE or SIGXFSZ has arrived. Those
	 * two result from failed writes and are not requests to stop. */
	bool stop_requested;
	int signo; /* the signal that ends the run, or 0 */
	/* Monotonic time at which to stop waiting for acknowledgements and
	 * standard output. It is BK_FOREVER until a signal sets it. */
	int64_t deadline;
	/*
	 * Monotonic time at which to stop copying pipes and sockets to the
	 * --unacked file. It is 0 until a signal sets it.
	 */
	int64_t drain_deadline;
	int output_error; /* The errno of a failed write to standard output. */
	int bad;          /* Exit status after invalid input, or 0. */
	uint64_t nstored;
	/* Payload bytes that were sent but are not yet acknowledged, and
	 * payload bytes that are stored. */
	uint64_t bytes_waiting, bytes_stored;
	/* The first error from storing the input, or BK_OK. */
	enum bk_status failed;
	enum bk_status refused; /* See bk_ingest_pop_refused(), or BK_OK. */
	enum bk_status closed;  /* The result of ops.close(). */

	/* True if some input is not stored at the end of the run. `source` and
	 * `number` then locate the first such entry or message. */
	bool has_rest;
	size_t source; /* Index of the input file. */
	uint64_t number;

	struct bk_ingest *root; /* The parent, or else this struct. */
	TAILQ_HEAD(, bk_ingest) children;
	TAILQ_ENTRY(bk_ingest) sibling;
	size_t nchildren;
	/* The children that may want a turn or have items in flight, in the order of
	 * their turns. */
	TAILQ_HEAD(, bk_ingest) active;
	TAILQ_ENTRY(bk_ingest) next_active;
	bool is_active;
	bool is_parent;         /* True once a child has been added. */
	struct bk_timer *turns; /* Timer for bk_ingest_give_turns(). */
	struct bk_timer *trim;  /* Timer for bk_ingest_trim_heap(). */
	uint64_t freed;         /* Bytes freed since the last trim. */
	uint64_t load; /* The children's memory, as of the latest turn. */
	bool wants_turn, stalled;
	bool reading;       /* True if the last read returned an item. */
	bool has_all_input; /* The input has ended without an error. */
};

/* Read input and pass it to ops.add(). bk_ingest_pump() does that when it is the
 * turn of the struct bk_ingest `arg`, and bk_ingest_read() at once. */
void bk_ingest_pump(void *arg);
void bk_ingest_read(struct bk_ingest *f);
/* Let the children of the struct bk_ingest `arg` read. */
void bk_ingest_give_turns(void *arg);
/* If `f` is a child, add it to the active ones or remove it from them. */
void bk_ingest_set_active(struct bk_ingest *f, bool active);
/* If `f` is a child, have bk_ingest_give_turns() called soon. */
void bk_ingest_schedule_turns(struct bk_ingest *f);
/* Note that the child `f` has stored `n` items with `bytes` bytes in all. */
void bk_ingest_child_stored(struct bk_ingest *f, size_t n, uint64_t bytes);
/* Return free memory to the system. `arg` is the parent. */
void bk_ingest_trim_heap(void *arg);

/* Act on all queued signals. */
void bk_ingest_handle_signals(struct bk_ingest *f);

#endif
