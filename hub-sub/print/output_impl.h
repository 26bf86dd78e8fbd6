/*
 * output_impl.h - the state that the files of output.h share.
 *
 *   output_pipe.c   sizes the writes to a pipe, and finds out which reads count
 *   output_hold.c   delays the acknowledgement of messages that were read ahead
 *   output_ack.c    acknowledges or withdraws the messages in the output
 *   output_pause.c  keeps the messages of a paused subscription out of the output
 *   output_end.c    waits for the consumer at the end, and handles failures
 *   output.c        appends messages, polls the consumer and applies backpressure
 *
 * output.c records the offsets of each message that it appends in a ring. output_ack.c
 * removes messages from the front when the consumer has passed them, and from the back
 * when they are withdrawn.
 */
#ifndef SUB_OUTPUT_IMPL_H
#define SUB_OUTPUT_IMPL_H

#include "hub-sub/conf/ack_mode.h"
#include "hub-sub/print/ack_fd.h"
#include "hub-sub/print/fine_timer.h"
#include "hub-sub/print/output.h"
#include "hub-sub/print/read_watch.h"
#include "tool/async_stdout.h"

#include <bsd/sys/queue.h>

#define POLL_MIN (1 * BK_MS)
#define POLL_MAX (100 * BK_MS)

/* A message in the output that has not been acknowledged yet. */
struct pending_message {
	struct topic *topic;
	uint64_t id;
	/* offset in the output stream at which the message starts */
	uint64_t start;
	uint64_t end; /* offset in the output stream just after the message */
};

/* The output's state for each topic. */
struct output_topic {
	struct topic
	    *paused; /* the topic while it is in output.full, or NULL */
	TAILQ_ENTRY(output_topic) next;
	/* The topic while it is in output.halted, or NULL. */
	struct topic *halted;
	TAILQ_ENTRY(output_topic) next_halted;
	struct bk_buf withheld; /* see output_pause.c */
};

/* The state of output_pipe.c. All positions are offsets in the output stream. */
struct output_pipe {
	uint64_t read;      /* where the last poll found the reader */
	uint64_t confirmed; /* The reader has finished its reads up to here. */
	uint64_t write_end; /* The output up to here may be written. */
	/* A reader that stops in the latest write, but before here, reads singly. */
	uint64_t singly_end;
	size_t batch; /* the most messages in the next write, unless is_bulk */
	bool is_bulk; /* Writes do not wait for an empty pipe. */
	bool reads_singly;
	bool has_fixed_window; /* Held messages take up space in the window. */
	/* The delay in ns after a write that suits the reader. */
	int64_t first_poll;
	uint64_t polls; /* since the last write to the empty pipe */
	/* Reports each read until is_bulk or reads_singly is set. May be NULL. */
	struct read_watch *watch;
	size_t reports;   /* since the reader was at `read` */
	bool has_reports; /* The kernel supports the watch. */
	bool has_counted; /* The reports of one write have been evaluated. */
};

struct output {
	struct destination base; /* must be the first member */
	const struct options *options;
	struct output_owner owner;
	size_t topic_key; /* finds the struct output_topic */
	enum ack ack;
	bool is_durable; /* A subscription is consumed, so `ring` is in use. */
	/* A pause withholds messages here. Workers and jobs handle it elsewhere. */
	bool obeys_pause;
	struct bk_async_stdout *stream;
	struct bk_buf *buf; /* the stream's buffer of unwritten output */
	/* True if accept_bodies() may be used: each message is
	 * printed as its body and one delimiter byte, and --ack is not fd:N. */
	bool lines;
	bool recalls;  /* unread output can be taken back */
	bool is_piped; /* The output is a pipe, and --ack is read. */
	struct output_pipe pipe;
	/* Reader of the message ids that the consumer acknowledges with --ack
	 * fd:N, or NULL in the other modes. */
	struct ack_fd *acks;
	/* Ring buffer of the unacknowledged messages. With --ack fd:N, a
	 * message leaves the ring as soon as it cannot be withdrawn, because
	 * ack_fd.c tracks it from then on. */
	struct pending_message *ring;
	/* index of the oldest message, number of messages, and size of the ring
	 * (a power of two, or 0) */
	size_t first, count, cap;
	/* The messages that have left the ring, but are not acknowledged yet. */
	struct bk_buf held;
	size_t nheld;
	struct bk_timer *hold_timer;
	int64_t alive_at; /* when the reader was last seen, in monotonic ns */
	uint64_t nread;   /* number of messages that the reader has taken */
	/* The topics whose messages a pause withholds. */
	TAILQ_HEAD(, output_topic) halted;
	/* The run must outlast a pause, because --count includes those messages. */
	bool awaits_resume;
	uint64_t put; /* total bytes queued for output */
	/* number of messages that were removed from the output buffer before
	 * they were written */
	size_t withdrawn;
	struct bk_timer *poll_timer;
	struct fine_timer
	    *fine_timer; /* replaces it for delays below POLL_MIN */
	/* Delay in ns until on_poll() next checks which messages can be
	 * acknowledged. */
	int64_t pause;
	int64_t acknowledged_at; /* in monotonic ns */
	TAILQ_HEAD(,
	    output_topic) full; /* topics paused until the output drains */
	bool failed;            /* true after an error; output has stopped */
	bool closed;            /* the consumer has closed the output */
	/* The value of `put` and the time when grow_pipe() last decided. */
	uint64_t sized_put;
	int64_t sized_at;
	bool finishing, finished;
	/* when shutdown stops waiting for the consumer, in monotonic ns */
	int64_t give_up;
	/* The bytes read and the ids awaited when shutdown last checked them. */
	int64_t last_consumed;
	size_t last_awaited;
};

/* Return the tracked message with the index `i`. The oldest has the index 0. */
static inline struct pending_message *
output_pending(const struct output *o, size_t i)
{
	return (&o->ring[(o->first + i) & (o->cap - 1)]);
}

/* Record that a message of `len` bytes was appended to the output. If it is tracked,
 * the caller must add a reference to its topic. */
static inline void
output_track(struct output *o, struct topic *t, uint64_t id, size_t len)
{
	uint64_t start = o->put;

	o->put += len;
	if (o->is_durable)
		*output_pending(o, o->count++) =
		    (struct pending_message){t, id, start, start + len};
}

/* output_pipe.c */

void output_pipe_init(struct output *o);
/* Poll the consumer after `delay` ns, and then at growing intervals. If the reads from a
 * pipe are reported, the next report replaces those polls. */
void output_poll_after(struct output *o, int64_t delay);
/* Collect the reports of reads. Call this before measuring the pipe, so that none is
 * missed. */
void output_pipe_take_reports(struct output *o);
/* Return the delay with which a series of polls begins, in ns. */
int64_t output_pipe_first_poll(const struct output *o);
/* This function is a member of struct bk_async_stdout_events. */
size_t output_pipe_allowance(void *arg);
/* Schedule a write if further messages have released the one that was the last. */
void output_pipe_note_appended(struct output *o);
/* Record that the reader has taken `taken` bytes, before its messages leave the ring. */
void output_pipe_note_read(struct output *o, uint64_t taken);
/* Prepare for the removal of the tracked messages after the first `begun`. Return how many
 * should stay, which is one more if the reader must come back for the others to count. */
size_t output_pipe_cut(struct output *o, size_t begun);

/* output_hold.c */

/* Return until when the reader must live for the tracked messages within the first `taken`
 * bytes to count as delivered, in monotonic ns. Return 0 if they count at once. */
int64_t output_hold_due(const struct output *o, uint64_t taken);
/* Take over the `n` oldest tracked messages, which belong to one topic, and their
 * references. The caller removes them from the ring. */
void output_hold(struct output *o, size_t n, int64_t due);
/* Acknowledge the held messages that count as delivered. */
void output_release(struct output *o);
/* Warn if a reader that has exited has left messages held. */
void output_warn_held(const struct output *o);

/* output_ack.c */

/* Allocate the memory for tracking one more message, so that output_track() cannot
 * fail. */
void output_expect(struct output *o, struct topic *t);
/* Tell the hub client how many bytes of output are not written yet, so that it
 * can apply backpressure. */
void output_report_queued(struct output *o);
/* Acknowledge the messages that have been written, read or synced, as --ack
 * requires. Return true if there was at least one such message. */
bool output_acknowledge_complete(struct output *o);
/* Return the number of tracked messages of which at least one byte is written. */
size_t output_count_begun(const struct output *o);
/* Withdraw the messages of which no byte has been read or, if the output cannot be
 * taken back, written. They stay unacknowledged, so the hub will deliver them to the
 * next consumer. If hub-sub `waits` for the reader, one may stay; see output_pipe_cut(). */
void output_withdraw_unread(struct output *o, bool waits);
/* Note the messages that a consumer had not begun to read when it closed the output. */
void output_note_unread(struct output *o);

/* output_pause.c */

/* Keep a formatted message until the pause ends. */
void output_withhold(struct output *o, struct topic *t, uint64_t id,
    struct bk_bytes text);
/* This function is a member of struct destination_ops. */
void output_pause_changed(struct destination *d, struct topic *t);
/* Discard all withheld messages. They stay unacknowledged. */
void output_forget_withheld(struct destination *d);

/* output_end.c */

/* These three functions are members of struct destination_ops. */
void output_closing(struct destination *d);
void output_finish(struct destination *d, bool all);
bool output_is_busy(const struct destination *d);
/* After output_finish(), close the session if the consumer is done or its time is up. */
void output_check_finished(struct output *o);
/* End hub-sub because the consumer has closed the output. The messages that the
 * consumer has rejected are set aside first. */
void output_end_closed(struct output *o);
/* Called when a write to standard output fails. */
void output_on_failed(void *arg, int error);
/* Called when ids arrive on the --ack descriptor, and when it is closed. */
void output_on_acks(void *arg);

#endif
