/* ingest_impl.h - the state that ingest.c and ingest_finish.c share. */
#ifndef BK_INGEST_IMPL_H
#define BK_INGEST_IMPL_H

#include "tool/stream/ingest.h"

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
	bool reads_pipe; /* an input was a pipe or socket at the start */
	struct bk_unacked *unacked; /* NULL without --unacked */
	/* An item that waits for the target's capacity. */
	struct bk_input_item next_item;
	bool has_next_item;
	bool opened;  /* the target accepts items */
	bool closing; /* nothing more is added */
	bool done;
	bool stop_requested; /* a signal other than PIPE or XFSZ arrived */
	int signo;           /* the signal that ends the run, or 0 */
	/* Ends the wait for acknowledgements and standard output. */
	int64_t deadline;
	/* Ends the copying of streams; 0 until it is set. */
	int64_t drain_deadline;
	int output_error; /* The errno of a failed write to standard output. */
	int bad;          /* exit status after an invalid item, or 0 */
	uint64_t nstored;
	uint64_t bytes_waiting, bytes_stored; /* Payload bytes. */
	enum bk_status failed;                /* the first failure to store */
	enum bk_status closed;                /* the result of the close */

	/* The input that is not stored at the end of the run. */
	bool has_rest;
	size_t source; /* Input source of the first item that is not stored. */
	uint64_t number;
};

/* Act on all queued signals. */
void bk_ingest_handle_signals(struct bk_ingest *f);

#endif
