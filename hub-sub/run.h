/*
 * run.h - the state that the modules of hub-sub share.
 *
 * hub-sub subscribes to each topic as it reads the name from the topic list.
 * The messages go to a destination, which writes them to standard output or
 * runs a command, and which decides when each is acknowledged.
 *
 * The run ends when --count is reached, the consumer closes the output, a
 * signal arrives, a subscription fails or no topic is left. The destination
 * then finishes the messages it has, and the hubs store the acknowledged
 * positions.
 */
#ifndef SUB_RUN_H
#define SUB_RUN_H

#include "hub-sub/ack_tracker.h"
#include "hub-sub/conf/options.h"
#include "hub-sub/process/reaper.h"

#include <bsd/sys/queue.h>

/* A warning that can concern many topics names at most this many. */
#define WARNINGS_MAX 5

struct drain;
struct run;
struct destination;
struct survey;
struct worker;

/* How a topic was selected. */
enum topic_origin {
	TOPIC_NAMED,   /* from an operand or --topics */
	TOPIC_MATCHED, /* from --match */
	TOPIC_CREATED, /* from --match, and created while hub-sub runs */
};

/* The state of one topic. If there are many topics, idle ones are freed. A
 * module that keeps a pointer to a topic must therefore increment `busy` or
 * `worker_refs`. */
struct topic {
	struct run *run;
	struct bk_hub_sub *sub; /* NULL while not subscribed */
	TAILQ_ENTRY(topic) next;
	/*
	 * link in a queue of topics that wait for space in the output buffer or
	 * for the next retry of --wait
	 */
	TAILQ_ENTRY(topic) waits;
	enum { TOPIC_ACTIVE, TOPIC_PAUSED, TOPIC_RETRIED, TOPIC_ENDED } state;
	bool beginning; /* true until a hub first responds for this topic */
	uint8_t origin; /* enum topic_origin */
	/* True if a new subscription request must resume delivery after the
	 * message id in `seen`. */
	bool positioned;
	unsigned busy; /* references that keep this struct from being freed */
	int njobs;     /* the topic's jobs that hold back its later messages */
	unsigned worker_refs; /* number of references from worker.c */
	/* id of the last message that was accepted for processing or skipped by
	 * the filter */
	uint64_t seen;
	bool output_full; /* the topic waits for space in the output buffer */
	bool draining; /* drain.c has the topic in a queue, or is querying it */
	STAILQ_ENTRY(topic) drains;
	/* The subscription's first unacknowledged message id before hub-sub
	 * moved its position, or 0 if unknown. It is used to warn about skipped
	 * messages. */
	uint64_t first_pending;
	/* The topic's newest message id when hub-sub subscribed. --peek stops
	 * after this message. */
	uint64_t last;
	uint8_t *filter; /* the subscription's filter, for --peek */
	size_t filter_len;
	/* For --peek: the ranges of acknowledged ids that lie ahead, in the
	 * encoding of bk_hub_response.jobs, or NULL. */
	struct bk_buf *finished;
	/* tracks the unfinished messages, which may finish in any order */
	struct ack_tracker *tracker;
	/* true once the topic is in the table that ack_fd.c uses to find topics
	 * by name */
	bool named;
	/* If the hub removed and recreated this topic, this points to the
	 * struct of the old topic, whose messages may still await
	 * acknowledgement in ack_fd.c. Otherwise it is NULL. */
	struct topic *replaced;
	size_t len;
	uint8_t name[];
};
TAILQ_HEAD(topics, topic);

static inline struct bk_bytes
topic_name(const struct topic *t)
{
	return ((struct bk_bytes){t->name, t->len});
}

/* The operations of a destination, which prints or processes the messages. */
struct destination_ops {
	/* Accept a message, which is valid only during the call. Return false
	 * to pause delivery from this topic; call topic_resume() later to
	 * continue. */
	bool (*take)(struct destination *d, struct topic *t,
	    const struct bk_hub_response *delivery);
	/* Fast path: accept messages that consist of only a body, with
	 * consecutive ids starting at `first`. Return how many were accepted;
	 * the first remaining message is passed to take(). May be NULL. */
	size_t (*take_bodies)(struct destination *d, struct topic *t,
	    uint64_t first, const struct bk_bytes *bodies, size_t n);
	/*
	 * Report that no more messages will arrive. The implementation must
	 * call run_finished() once no message is pending. If `all` is true, it
	 * must first process every message that it has accepted, however long
	 * that takes. If hub-sub is interrupted meanwhile, finish() is called
	 * again with `all` false.
	 */
	void (*finish)(struct destination *d, bool all);
	void (*free)(struct destination *d);
};

struct destination {
	const struct destination_ops *ops;
	struct run *run;
};

/* Create the destination that writes the messages to standard output. Return
 * NULL with errno on failure. */
struct destination *output_new(struct run *r);
/* Return the offset in the output at which the next message will begin. */
int64_t output_offset(const struct destination *d);
/* Return the offset from which the reader has certainly not read the output. */
int64_t output_unread_from(struct destination *d);

struct run {
	const struct options *o;
	struct bk_hubs *hubs;
	struct destination *destination; /* NULL for --lag and --unsubscribe */
	struct survey *survey; /* NULL unless the task is TASK_SURVEY */
	struct worker *worker; /* NULL without --shared */
	struct drain *drain;   /* NULL without --drain */
	struct reaper reaper;  /* started only if there is a command */
	struct bk_bytes subscriber;
	/* random subscriber name, used when there is no durable subscription */
	struct bk_bytes self;
	/* number of messages left before --count is reached, or -1 */
	int64_t left;
	uint64_t taken;
	int suspects; /* jobs that run alone, or are about to; see jobs.c */
	/* The bytes of messages that wait in jobs.c and in output.c. */
	size_t waiting_bytes, output_bytes;
	/* The backlog of all topics when hub-sub subscribed, in messages. The
	 * progress display uses it as the total. */
	uint64_t behind;
	/* number of topics in which --since may miss messages that the hub no
	 * longer retains */
	size_t incomplete;
	size_t skipping; /* number of topics in which messages were skipped */
	/* true once the hint about --match or about --wait, respectively, has
	 * been printed */
	bool hinted_match, hinted_waiting;
	bool ending;
	/* true if the hubs had stored all acknowledgements when closing began */
	bool acks_stored;
	/* True if a shutdown discards the waiting messages, as it does after a
	 * signal or a failed subscription. */
	bool interrupted;
	int exit; /* exit status */
};

/* Read, peek at, query or unsubscribe from all topics, as the options request.
 * `names` is the result of topic_list_load(); unless the run is a survey, it is
 * freed once it has been read. Report any errors and return the exit status. */
int run_topics(const struct options *o, struct bk_buf *names,
    struct survey *survey);

/* Functions that output.c and jobs.c call. */
/* Acknowledge all messages of a topic up to and including id. */
void topic_consume(struct topic *t, uint64_t id);
void topic_resume(struct topic *t);
/* Shut down hub-sub with this exit status, once the pending messages have been
 * processed or discarded. */
void run_end(struct run *r, int status);
/* Like run_end(), but discard the messages that have not been processed yet,
 * even if a shutdown is already in progress. */
void run_abort(struct run *r, int status);
/* Call this when the consumer has closed the output. hub-sub sends its last
 * acknowledgements to the hubs and then terminates with SIGPIPE. */
void run_output_closed(struct run *r);
/* Start closing the subscriptions. output.c or jobs.c calls this during
 * shutdown, once it has no pending messages left. */
void run_finished(struct run *r);

#endif
