/*
 * bk.h - the public interface of libbk: ledgers, named logs and topics. The
 * manual is libbk(3).
 *
 * Unless a comment says otherwise, a function blocks and returns one of the
 * results below, and any thread may call it. A handle must not be in use while
 * it is closed. A pointer that receives a handle is set to NULL after a failure,
 * and a pointer that receives a number or a position may be NULL.
 *
 * `settings` is NULL, or text in the syntax of a configuration file, such as
 * "ack-quorum 2\nseal my.key". `timeout_ms` is 0 to return at once, or negative
 * to wait without a limit.
 */
#ifndef BK_H
#define BK_H

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Results. Treat a value that is not listed here as an error. */
#define BK_OK 0    /* Success. An appended entry is durable. */
#define BK_AGAIN 1 /* The timeout has expired; the call may be repeated. */
#define BK_END 2   /* There are no more entries. */
/* There are no more confirmed entries, but a recovery may find further ones. */
#define BK_UNCONFIRMED 3
#define BK_NOT_STORED 4 /* The entry is not stored, and never will be. */
#define BK_UNKNOWN 5    /* The entry may or may not be stored. */
/* Another client has taken over. Its recovery may have kept the entries that
 * were in flight. */
#define BK_FENCED 6
#define BK_NOT_FOUND 7    /* The ledger, log or subscription does not exist. */
#define BK_TRUNCATED 8    /* The entries to be read have been deleted. */
#define BK_BUSY 9         /* Another client uses the log or subscription. */
#define BK_DENIED 10      /* A right, password or key is missing or wrong. */
#define BK_UNAVAILABLE 11 /* The cluster cannot serve the request now. */
#define BK_DAMAGED 12     /* Stored data cannot be read. */
#define BK_INVALID 13     /* An argument or a setting is invalid. */
#define BK_SYSTEM 14      /* This process lacks memory or another resource. */
/* The cluster has lost entries or messages here. Reading may continue. */
#define BK_LOST 15
#define BK_INTERRUPTED 16 /* bk_interrupt() has ended the call. */
/* The job was answered before, has exceeded its time limit, or may belong to
 * another worker now. */
#define BK_STALE 17

/* Flags. Each function lists those that it accepts. */
#define BK_FENCE 0x1U    /* Take over from a client that is still running. */
#define BK_RECOVER 0x2U  /* First fence the ledger's writer, and close it. */
#define BK_FOLLOW 0x4U   /* At the end, wait for new entries. */
#define BK_FROM_END 0x8U /* Skip the entries that exist already. */
#define BK_PATTERN 0x10U /* The topic is a shell pattern. */

struct bk_connection;   /* A connection to a cluster. */
struct bk_appender;     /* Writes to a ledger, a named log or a topic. */
struct bk_stream;       /* Reads a ledger or a named log in order. */
struct bk_subscription; /* Receives the messages of a topic. */
struct bk_worker;       /* Takes jobs from a shared subscription. */
struct bk_interrupter;  /* Ends the blocking calls of some threads. */

/* The position of an entry. {p.ledger, p.entry + 1} selects whatever follows
 * the entry at p, even if that is in the log's next ledger. */
struct bk_position {
	int64_t ledger;
	int64_t entry;
};

/* A header of a message. Names may repeat, and the order is kept. In a received
 * header, the value is followed by a NUL byte, which `size` omits. */
struct bk_header {
	const char *name;
	const void *value;
	size_t size;
};

/* A message to publish. Set unused members to 0, and at most one of the two times. */
struct bk_message {
	const void *data;
	size_t size;
	const struct bk_header *headers;
	size_t header_count;
	int64_t delay_ms; /* It joins the topic after this time. */
	int64_t at_ms;    /* It joins the topic at this Unix time. */
};

/* The details of a received message, which are valid for as long as its data.
 * Later versions may append members. */
struct bk_details {
	const char *topic;
	const char *region; /* Where it was published; empty if unknown. */
	const struct bk_header *headers;
	size_t header_count;
	uint64_t tries; /* The number of this delivery or try, from 1. */
	/* The id that a requeued job had at first; 0 for any other message. */
	uint64_t first_id;
	/* For a worker's job, a text that stays the same when the job is requeued or
	 * becomes a dead letter; NULL for the message of a subscription. */
	const char *job_key;
};

/* Consecutive messages of a batch that have the same details. */
struct bk_item_run {
	size_t count;
	const struct bk_details *details;
	/* A message's receipt is its id plus this. It is 0 without BK_PATTERN. */
	uint64_t receipt_offset;
	uint64_t
	    packed_size; /* The size of its packed details, if requested. */
};

/* An entry or a message. It belongs to the library, and is valid until the next
 * item is requested from its handle or the handle is closed. Later versions may
 * append members. */
struct bk_item {
	const void *data; /* Followed by a NUL byte, which `size` omits. */
	size_t size;
	int64_t time_ms; /* When it was written, in Unix time; 0 if unknown. */
	struct bk_position position; /* For a message, both members are -1. */
	uint64_t id;                 /* For an entry, it is 0. */
	const struct bk_details *details; /* For an entry, it is NULL. */
	/* For bk_acknowledge(). Without BK_PATTERN, it equals the id. */
	uint64_t receipt;
};

/* The members of an item in a batch, apart from its data. */
struct bk_item_info {
	uint64_t size;
	int64_t time_ms;
	struct bk_position position;
	uint64_t id;
};

/* Consecutive items. The caller allocates this struct. The arrays belong to the
 * library, and are valid for as long as an item would be. */
struct bk_item_batch {
	const struct bk_item_info *items;
	size_t count;
	const void *data; /* The data of all items, without separators. */
	size_t size;
};

/* A job. It belongs to the library, and is valid until it is answered or its worker
 * is closed. Later versions may append members. */
struct bk_job {
	uint64_t receipt; /* Identifies this try, and is never 0. */
	uint64_t id;
	/* When it was published, in Unix time; 0 if unknown. */
	int64_t time_ms;
	int64_t time_limit_ms; /* How long the try may take; 0 if unlimited. */
	const void *data;      /* Followed by a NUL byte, which `size` omits. */
	size_t size;
	const struct bk_details *details;
};

/* Diagnostics. */

/* Return the version of the library, such as "0.9.0". */
const char *bk_version(void);
/* Return a short, static description of a result. */
const char *bk_strerror(int result);
/* Describe in detail the last result other than BK_OK that the calling thread
 * has received. The text is valid until the next such result. */
const char *bk_error(void);
/* Pass the warnings of all connections to `logger`, or discard them if it is
 * NULL, which is the default. The logger runs on the library's threads, one call
 * at a time. It must return soon, and must not call the library. */
void bk_set_logger(void (*logger)(void *arg, const char *line), void *arg);
/* Also send each warning as one packet to the socket `fd`, or stop that if it is
 * -1. A warning is dropped if the socket is full. */
void bk_set_log_socket(int fd);

/* Interrupting calls. None of these functions blocks. */

int bk_interrupter_new(struct bk_interrupter **interrupter);
/* Free an interrupter that no thread uses any more. NULL is accepted. */
void bk_interrupter_free(struct bk_interrupter *interrupter);
/* Make the calling thread's later calls obey `interrupter`, or none if that is
 * NULL. Return the thread's previous interrupter. */
struct bk_interrupter *bk_interrupter_use(struct bk_interrupter *interrupter);
/* End the current and later waits of all threads that use the interrupter. A
 * signal handler may call this. */
void bk_interrupt(struct bk_interrupter *interrupter);
/* Let calls wait again. */
void bk_interrupter_reset(struct bk_interrupter *interrupter);
/* Prepare bk_request_stop(), or undo that if `fd` is -1. The first request also
 * calls `notify`, which is NULL or async-signal-safe. */
int bk_prepare_stop(int fd, int timeout_ms, int (*notify)(int number));
/* Send the byte `number` to the prepared socket, and have the process killed after
 * the prepared timeout. A program may install this as a signal handler. */
void bk_request_stop(int number);

/* Connections. */

/* Connect to the cluster that the tools would use, or that `settings` names. */
int bk_connect(const char *settings, struct bk_connection **connection);
/* Close the connection as soon as all handles that were opened on it are closed.
 * Like the other closing functions, this one accepts NULL. */
void bk_disconnect(struct bk_connection *connection);
/* Deduct `waited_ms` from the setting "timeout" in the calling thread's next call
 * that opens, closes, deletes, truncates, recovers or publishes. */
void bk_deduct_wait(int waited_ms);

/* Ledgers. */

/* Create a ledger, and become its only writer. */
int bk_create_ledger(struct bk_connection *connection, const char *settings,
    int64_t *ledger, struct bk_appender **appender);
/* Open a ledger for reading from the entry `first`. Flags: BK_RECOVER,
 * BK_FOLLOW, BK_FROM_END. */
int bk_read_ledger(struct bk_connection *connection, int64_t ledger,
    int64_t first, unsigned flags, const char *settings,
    struct bk_stream **stream);
/* Find the last confirmed entry of a ledger, which is -1 if there is none. The
 * result is BK_OK if the ledger is closed, and BK_UNCONFIRMED if it is open.
 * Flag: BK_RECOVER. */
int bk_last_entry(struct bk_connection *connection, int64_t ledger,
    unsigned flags, const char *settings, int64_t *entry);
/* Delete a ledger. One that a named log or a hub uses gives BK_BUSY. */
int bk_delete_ledger(struct bk_connection *connection, int64_t ledger);

/* Named logs. */

/* Become the only writer of a log, and create the log if necessary. On success,
 * the previous writer is fenced and all its entries can be read. Flag:
 * BK_FENCE. */
int bk_write_log(struct bk_connection *connection, const char *name,
    unsigned flags, const char *settings, struct bk_appender **appender);
/* Open a log for reading from the position `from`, or from its oldest entry if
 * that is NULL. Flags: BK_FOLLOW, BK_FROM_END. Like bk_read_ledger(), this also
 * accepts the settings "since" and "last". */
int bk_read_log(struct bk_connection *connection, const char *name,
    const struct bk_position *from, unsigned flags, const char *settings,
    struct bk_stream **stream);
/* Open a stream whose items are the sorted names of the logs that match a shell
 * pattern, or of all logs if `pattern` is NULL. Reading it never waits. */
int bk_list_logs(struct bk_connection *connection, const char *pattern,
    struct bk_stream **stream);
/* Delete the ledgers of a log that precede the ledger of `before`. */
int bk_truncate_log(struct bk_connection *connection, const char *name,
    const struct bk_position *before);
/* Delete a log that has no writer. */
int bk_delete_log(struct bk_connection *connection, const char *name);

/*
 * Appending. An appender numbers its entries from 1; the number is the entry's
 * ticket. Entries become durable in that order. The outcome of an entry is
 * BK_OK, BK_NOT_STORED, BK_UNKNOWN or BK_FENCED. After any of the last three,
 * the appender accepts no more entries. BK_AGAIN, BK_INTERRUPTED, BK_INVALID and
 * BK_SYSTEM mean that the call had no effect.
 */

/* Append an entry, and wait for its outcome. An interrupted call gives
 * BK_NOT_STORED or BK_UNKNOWN, but leaves the appender usable. */
int bk_append(struct bk_appender *appender, const void *data, size_t size,
    struct bk_position *position);
/* Copy an entry into the appender's queue. This waits only if the queue is
 * full. BK_OK does not mean that the entry is durable. */
int bk_submit(struct bk_appender *appender, const void *data, size_t size,
    int timeout_ms, uint64_t *ticket);
/* Like bk_submit() without waiting, but return the ticket, or 0 after a failure.
 * This is cheaper to call from an interpreter. */
uint64_t bk_try_submit(struct bk_appender *appender, const void *data,
    unsigned size);
/* Get the highest submitted and the highest durable ticket, without waiting. */
int bk_tickets(struct bk_appender *appender, uint64_t *submitted,
    uint64_t *durable);
/* Wait for the outcome of a submitted entry. Any ticket may be asked for at any
 * time, repeatedly or never. Ticket 0 is always durable. */
int bk_wait(struct bk_appender *appender, uint64_t ticket, int timeout_ms,
    struct bk_position *position);
/* Get the highest ticket that is durable, or 0, without waiting. The result is
 * BK_OK unless the appender has failed; then it is the outcome of the next
 * ticket. */
int bk_durable(struct bk_appender *appender, uint64_t *ticket);
/* Get a descriptor that is readable while bk_durable() has something new to
 * report. The caller only polls it, and must not close it. */
int bk_appender_fd(struct bk_appender *appender, int *fd);
/* Wait for all submitted entries, close the ledger, release the log and free the
 * appender, whatever the result. */
int bk_appender_close(struct bk_appender *appender);

/* Reading. Only one thread at a time may read a stream. */

/* Get the next entry. Any result but BK_OK, BK_AGAIN, BK_INTERRUPTED and BK_LOST
 * is final. */
int bk_read(struct bk_stream *stream, int timeout_ms,
    const struct bk_item **item);
/* Like bk_read(), but also get entries that have arrived after the first, up to
 * `max` in all. With BK_LOST, the batch has no items and its data is the error
 * text. With any other failure, it is empty. */
int bk_read_many(struct bk_stream *stream, int timeout_ms, size_t max,
    struct bk_item_batch *batch);
/* Get a descriptor that is readable whenever bk_read() would not wait. */
int bk_stream_fd(struct bk_stream *stream, int *fd);
void bk_stream_close(struct bk_stream *stream);

/* Topics. Only one thread at a time may receive from a subscription. */

/* Publish a message, and wait for its outcome, which is that of an append. */
int bk_publish(struct bk_connection *connection, const char *topic,
    const void *data, size_t size, uint64_t *id);
/* Copy a message and start to publish it, without waiting. */
int bk_publish_start(struct bk_connection *connection, const char *topic,
    const void *data, size_t size, uint64_t *ticket);
/* Collect the outcome of any started message, without waiting. If there is none,
 * the result is BK_AGAIN and the ticket is 0. */
int bk_publish_outcome(struct bk_connection *connection, uint64_t *ticket,
    uint64_t *id);
/* Interrupt a started message. Its outcome must still be collected. */
void bk_publish_cancel(struct bk_connection *connection, uint64_t ticket);
/* Get a descriptor that is readable while an outcome can be collected. */
int bk_publish_fd(struct bk_connection *connection, int *fd);
/* Open an appender that publishes to a topic. It reports no positions. */
int bk_write_topic(struct bk_connection *connection, const char *topic,
    const char *settings, struct bk_appender **appender);
/* Like bk_publish(), bk_publish_start(), bk_append() and bk_submit(), with headers
 * or a delay. Only the appender of a topic accepts those. The id of a delayed
 * message is the one that "hub-pub --cancel" takes; an appender reports none. */
int bk_publish_message(struct bk_connection *connection, const char *topic,
    const struct bk_message *message, uint64_t *id);
int bk_publish_message_start(struct bk_connection *connection,
    const char *topic, const struct bk_message *message, uint64_t *ticket);
int bk_append_message(struct bk_appender *appender,
    const struct bk_message *message);
int bk_submit_message(struct bk_appender *appender,
    const struct bk_message *message, int timeout_ms, uint64_t *ticket);
/* Like bk_publish_message() and bk_publish_message_start(). Within ten minutes of the
 * first message with the id `unique`, a repeat stores nothing, and gets the first one's
 * message id. If `unique` is NULL, the message is an ordinary one. */
int bk_publish_unique(struct bk_connection *connection, const char *topic,
    const char *unique, const struct bk_message *message, uint64_t *id);
int bk_publish_unique_start(struct bk_connection *connection, const char *topic,
    const char *unique, const struct bk_message *message, uint64_t *ticket);
/* Attach to a durable subscription, which is created at the end of the topic if
 * it does not exist. The settings "seek" and "since" create it elsewhere. Flags:
 * BK_FENCE, BK_PATTERN. */
int bk_subscribe(struct bk_connection *connection, const char *topic,
    const char *subscriber, unsigned flags, const char *settings,
    struct bk_subscription **subscription);
/* Get the next message. The same results as for bk_read() are final. */
int bk_receive(struct bk_subscription *subscription, int timeout_ms,
    const struct bk_item **item);
/* Like bk_read_many(), for messages. */
int bk_receive_many(struct bk_subscription *subscription, int timeout_ms,
    size_t max, struct bk_item_batch *batch);
/* Get the details of the batch that bk_receive_many() has just returned, without
 * waiting. The runs cover its items in order, and are valid for as long. Unless
 * `packed` is NULL, it gets the details of all runs in one block without pointers. */
int bk_batch_runs(struct bk_subscription *subscription,
    const struct bk_item_run **runs, size_t *count, const void **packed);
/* For language bindings that hand out a batch one message at a time: get a flag that a
 * pause sets to 0. It is valid until the handle is closed. */
int bk_batch_guard(struct bk_subscription *subscription,
    const volatile int **is_current);
/* Give back all messages of the latest batch but the first `count`. */
int bk_batch_shorten(struct bk_subscription *subscription, size_t count);
/* Acknowledge the received messages up to and including `receipt`, without
 * waiting. The others are delivered again to the subscription's next client. */
int bk_acknowledge(struct bk_subscription *subscription, uint64_t receipt);
/* Get a descriptor that is readable whenever bk_receive() would not wait. */
int bk_subscription_fd(struct bk_subscription *subscription, int *fd);
/* Wait until the acknowledgements are stored, and free the handle, whatever the
 * result. The topic keeps new messages for the subscription. */
int bk_subscription_close(struct bk_subscription *subscription);
/* Delete a subscription. */
int bk_unsubscribe(struct bk_connection *connection, const char *topic,
    const char *subscriber);
/* Count the unacknowledged messages of a subscription, without disturbing its
 * clients. Flag: BK_PATTERN, which gives the sum for all topics. */
int bk_lag(struct bk_connection *connection, const char *topic,
    const char *subscriber, unsigned flags, uint64_t *lag);
/* Delete a pattern, and the subscriber's subscriptions to its topics. */
int bk_unsubscribe_pattern(struct bk_connection *connection,
    const char *pattern, const char *subscriber);

/* Workers. Any number of threads may take and answer the jobs of one worker. */

/* Join the workers of a shared subscription, which is created if it does not exist.
 * Flags: BK_FENCE, BK_PATTERN. */
int bk_work(struct bk_connection *connection, const char *topic,
    const char *subscriber, unsigned flags, const char *settings,
    struct bk_worker **worker);
/* Get the next job, which starts its try. Any result but BK_OK, BK_AGAIN and
 * BK_INTERRUPTED is final. */
int bk_take(struct bk_worker *worker, int timeout_ms,
    const struct bk_job **job);
/* Like bk_take(), but store up to `max` jobs that have arrived in the array `jobs`. */
int bk_take_many(struct bk_worker *worker, int timeout_ms, size_t max,
    const struct bk_job **jobs, size_t *count);
/* Get a descriptor that is readable whenever bk_take() should be called. */
int bk_worker_fd(struct bk_worker *worker, int *fd);
/* Hand back the unanswered jobs, wait until the answers are stored, and free the
 * handle, whatever the result. */
int bk_worker_close(struct bk_worker *worker);

/* Answer each job with one of the next four functions. They do not wait, and they free
 * the job even if the result is BK_STALE. `reason` may be NULL. */

/* Acknowledge a job, even after its time limit if it is still unfinished. */
int bk_finish(struct bk_worker *worker, uint64_t receipt);
/* Count a failed try. A negative `delay_ms` selects the setting "retry-delay". */
int bk_retry(struct bk_worker *worker, uint64_t receipt, int64_t delay_ms,
    const char *reason);
/* Move a job to the dead-letter topic. If there is none, retry the job. */
int bk_reject(struct bk_worker *worker, uint64_t receipt, const char *reason);
/* Give a job to the next free worker, without counting its try. */
int bk_hand_back(struct bk_worker *worker, uint64_t receipt);

#ifdef __cplusplus
}
#endif

#endif
