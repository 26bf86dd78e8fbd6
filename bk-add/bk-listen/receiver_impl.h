/* receiver_impl.h - the state that receiver.c and rescue.c share. */
#ifndef ADD_RECEIVER_IMPL_H
#define ADD_RECEIVER_IMPL_H

#include "bk-add/bk-listen/acceptor.h"
#include "bk-add/bk-listen/datagrams.h"
#include "bk-add/bk-listen/replay.h"
#include "bk-add/writer/append/feeder.h"

/* The arrival time of an entry that must not be saved. */
#define NOT_SAVED INT64_MIN

struct receiver {
	struct feeder f; /* This must be the first member. */
	struct bk_runtime *s;
	struct exporter *exporter;
	struct presence *presence;
	struct endpoints endpoints;
	/* The next six members exist if this is true. */
	bool has_inputs;
	struct acceptor acceptor;
	struct senders *senders;
	struct datagrams *datagrams;
	struct http *http;
	struct bk_wake *wake;
	struct bk_timer *give_up;

	size_t datagram_bytes; /* What the datagrams have used of their turn. */
	bool is_senders_turn;  /* The HTTP requests have had their turn. */
	struct bk_buf prefixed; /* The current entry with --with-sender. */
	uint64_t stored;
	bool was_open, is_stopping, has_lost_input, is_out_of_memory;
	bool
	    lacks_key; /* The log was encrypted at the start, and --seal is missing. */

	struct saved_owner owner;
	struct replay replay;
	/* The arrival times of the unstored entries; see rescue.c. */
	struct bk_buf arrivals;
	/* The latest entry that was supplied to the writer, and the number of entries up
	 * to it. The writer may not have taken it yet. */
	struct bk_input_item last_item;
	uint64_t supplied;
	/* The loop of the inputs if the run ends before it has reached the cluster. */
	struct bk_loop *own_loop;
	bool has_ended, had_rest; /* save_rest() has run, and its result. */
};

/* Apply --with-sender to the entry. */
void receiver_prepare_entry(struct receiver *r, struct bk_bytes prefix,
    struct bk_input_item *item);

/* Note the monotonic arrival time of the entry that the writer gets next. It also
 * applies to the entries that the writer takes directly from a splitter. */
void rescue_note(struct receiver *r, const struct bk_input_item *item,
    int64_t time);
/* Save the unstored lines at the end of the run. Return false after logging a failure. */
bool rescue_run(struct receiver *r);

#endif
