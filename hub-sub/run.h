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
 *
 * Read the files in this order. Each calls only those before it, except that the
 * files in one group call each other, and that any file may use the destination
 * through struct destination_ops.
 *
 *   conf/, process/   the options, and the processes of the commands
 *   ack_tracker.c     turns finished messages into a position
 *   slowdown.c        holds back retries while different jobs keep failing
 *   span.c            counts the retained messages for -n
 *   print.c, hint.c   format the messages and the warnings
 *   state.c           decides when the run ends
 *   topic.c           creates, ends and frees topics
 *   survey_verdict.c  judges the responses to a survey
 *   match.c           finds the topics for --match
 *   drain.c           ends the run for --drain
 *   idle.c            ends the run for --idle-exit
 *   receive.c         passes a message to the destination
 *   worker.c          flow control and acknowledgements for --shared
 *   assignment.c      tells whether this process still has a message
 *   command.c         supervises the running commands
 *   dead_letter.c     publishes failed messages
 *   job.c             creates and ends jobs, which are messages that can fail
 *   job_retry.c       puts off the jobs that cannot run now
 *   job_slowdown.c    applies the slowdown to the jobs
 *   job_dead_letter.c gives jobs up
 *
 *   One group processes the messages and finishes the run:
 *   output.c          the destination that writes to standard output
 *   ack_fd.c          reads the acknowledgements of --ack=fd:N
 *   job_try.c         starts tries and handles their results
 *   jobs.c            the destination that tries and retries messages
 *   close.c           closes the subscriptions
 *
 *   Another group begins the work on each topic:
 *   request.c         sends a topic's requests and handles the responses
 *   start.c           decides when each topic begins
 *
 *   run.c             sets up the run, and runs the main loop
 *   survey.c          a run that only checks, before the real one
 *   loss.c            counts the messages that the options would discard
 *   discard.c         asks before they are discarded
 *   main.c            the program
 */
#ifndef SUB_RUN_H
#define SUB_RUN_H

#include "hub-sub/ack_tracker.h"
#include "hub-sub/conf/options.h"
#include "hub-sub/process/reaper.h"
#include "hub-sub/slowdown.h"

#include <bsd/sys/queue.h>

/* A warning that can concern many topics names at most this many. */
#define WARNINGS_MAX 5
#define PENDING_MAX 16384 /* limit on topics being opened or closed */

struct drain;
struct destination;
struct idle;
struct matches;
struct run;
struct span;
struct survey;
struct topic_list;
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
	/* How many ids the subscription had finished at that time. */
	uint64_t was_finished;
	/* The topic of --dead-letter, which a pattern matches. Its messages are
	 * acknowledged without being processed. */
	bool is_skipped;
	/* The topic's newest message id when hub-sub subscribed. --peek stops
	 * after this message. */
	uint64_t last;
	/* The hub will deliver the messages up to `last`, or say that it skips them. */
	bool expects_last;
	uint8_t *filter; /* the subscription's filter, for --peek */
	size_t filter_len;
	/* For --peek: the ranges of acknowledged ids that lie ahead, in the
	 * encoding of bk_hub_response.jobs, or NULL. */
	struct bk_buf *finished;
	struct span *span; /* NULL unless -n is finding its position */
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
	 * call close_begin() once no message is pending. If `all` is true, it
	 * must first process every message that it has accepted, however long
	 * that takes. If hub-sub is interrupted meanwhile, finish() is called
	 * again with `all` false.
	 */
	void (*finish)(struct destination *d, bool all);
	/* Return true if a message is being processed, or is next in line. */
	bool (*is_busy)(const struct destination *d);
	void (*free)(struct destination *d);
};

struct destination {
	const struct destination_ops *ops;
	struct run *run;
};

struct run {
	const struct options *o;
	struct bk_hubs *hubs;
	struct destination *destination; /* NULL for --lag and --unsubscribe */
	struct survey *survey; /* NULL unless the task is TASK_SURVEY */
	struct worker *worker; /* NULL without --shared */
	struct drain *drain;   /* NULL without --drain */
	struct idle *idle;     /* NULL without --idle-exit */
	struct reaper reaper;  /* started only if there is a command */
	struct bk_bytes subscriber;
	/* random subscriber name, used when there is no durable subscription */
	struct bk_bytes self;
	/* number of messages left before --count is reached, or -1 */
	int64_t left;
	uint64_t taken;
	uint64_t tries;           /* the tries that job_try.c has started */
	int suspects;             /* jobs that run alone, or are about to */
	struct slowdown slowdown; /* the jobs change it */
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
	/* The timer of worker.c, and whether run_wake_worker() has set it. */
	struct bk_timer *worker_timer;
	bool worker_woken;

	/* The topics; see topic.c. */
	struct topics topics;
	size_t ntopics; /* number of topics and patterns that have not ended */
	size_t nresident; /* number of topic structs in the list `topics` */
	/* When `nresident` reaches this value, the structs of idle topics are
	 * freed at once to save memory. */
	size_t sweep_at;
	int64_t sweep_delay;
	struct bk_timer *sweep; /* frees the idle topics */

	/* The start of topics; see start.c. */
	struct topic_list *list;
	struct bk_buf *names; /* the loaded --topics file */
	struct matches *matches;
	bool listed; /* true once all topic names have been read */
	/* True while start_topics() or start_matched() runs, respectively, to
	 * keep it from being reentered. */
	bool listing, matching;
	/* number of topics awaiting a hub's first response */
	size_t nbeginning;
	struct topics again; /* the topics that --wait is waiting for */
	struct bk_timer *retry_timer;
	/* When `retry_timer` fires, in monotonic ns, or BK_FOREVER. */
	int64_t retry_due;
	int64_t wait_deadline; /* end of --wait, in monotonic ns */

	/* The closing of subscriptions; see close.c. */
	bool closing;
	struct topic *unclosed; /* next topic to close */
	size_t nclosing; /* number of CLOSE requests that await a response */
	struct bk_timer *close_timer; /* limits the wait for those responses */

	/* The main loop; see run.c. */
	struct bk_signal *sigterm, *sigint, *sighup;
	struct bk_progress *progress;
	char self_text[33]; /* the storage of `self` */
	int signo;          /* signal to raise at exit, or 0 */
	bool signalled, done;
};

/* Read, peek at, query or unsubscribe from all topics, as the options request.
 * `names` is the result of topic_list_load(); unless the run is a survey, it is
 * freed once it has been read. Report any errors and return the exit status. */
int run_topics(const struct options *o, struct bk_buf *names,
    struct survey *survey);

#endif
