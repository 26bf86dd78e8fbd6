/*
 * run.h - the state that the modules of hub-sub share.
 *
 * Topics are started as they are read from the topic list. Their messages go to
 * a sink, which writes them to standard output or runs a command, and which
 * decides when each is acknowledged.
 *
 * The run ends when --count is reached, the consumer closes the output, a
 * signal arrives, a subscription fails or no topic is left. The sink then
 * finishes the messages it has, and the hubs store the acknowledged positions.
 */
#ifndef SUB_RUN_H
#define SUB_RUN_H

#include "hub-sub/ack_tracker.h"
#include "hub-sub/options.h"

#include <bsd/sys/queue.h>

struct run;
struct sink;

/* A topic. It is freed only at the end of the run, so sinks may keep pointers
 * to it. */
struct topic {
	struct run *run;
	struct bk_hub_sub *sub; /* NULL while not subscribed */
	TAILQ_ENTRY(topic) next;
	TAILQ_ENTRY(topic) waits; /* in the sink's or the --wait queue */
	enum { TOPIC_ACTIVE, TOPIC_PAUSED, TOPIC_RETRIED, TOPIC_ENDED } state;
	bool beginning;  /* awaits its first response */
	bool standby;    /* a hub has refused it as busy or missing */
	bool positioned; /* delivery resumes after seen */
	unsigned busy;   /* number of jobs for this topic */
	uint64_t seen;   /* last id passed to the sink or filtered out */
	uint64_t last;   /* last id to print, for --peek */
	uint8_t *filter; /* the subscription's filter, for --peek */
	size_t filter_len;
	struct ack_tracker *tracker; /* messages that may finish in any order */
	bool named;                  /* the topic is in the table of ack_fd.c */
	size_t len;
	uint8_t name[];
};
TAILQ_HEAD(topics, topic);

static inline struct bk_bytes
topic_name(const struct topic *t)
{
	return ((struct bk_bytes){t->name, t->len});
}

/* The operations of a sink, which is the destination of the messages. */
struct sink_ops {
	/* Accept a message, which is valid only during the call. Return false
	 * to pause the topic until the sink calls topic_resume(). */
	bool (*take)(struct sink *s, struct topic *t,
	    const struct bk_hub_response *delivery);
	/* No more messages will arrive. The sink calls run_finished() once it
	 * has none pending. If all is true, it completes every accepted message
	 * however long that takes. Called again with all false if the run is
	 * interrupted meanwhile. */
	void (*finish)(struct sink *s, bool all);
	void (*free)(struct sink *s);
};

struct sink {
	const struct sink_ops *ops;
	struct run *run;
};

/* Create a sink. Return NULL with errno on failure. */
struct sink *output_new(struct run *r);
struct sink *exec_new(struct run *r);

struct run {
	const struct options *o;
	struct bk_hubs *hubs;
	struct sink *sink; /* NULL for --lag and --unsubscribe */
	struct bk_bytes subscriber;
	/* random subscriber name for live subscriptions */
	struct bk_bytes self;
	int64_t left; /* messages left until --count, or -1 */
	uint64_t taken;
	uint64_t behind; /* size of the backlog at the start */
	bool ending;
	bool interrupted; /* by a signal or a failed subscription */
	int exit;         /* exit status */
};

/* Run the task on all topics, report any errors and return the exit status. */
int run_topics(const struct options *o);

/* Functions that sinks call. */
/* Acknowledge all messages of a topic up to and including id. */
void topic_consume(struct topic *t, uint64_t id);
void topic_resume(struct topic *t);
/* End the run with this exit status, after the sink has finished. */
void run_end(struct run *r, int status);
/* The consumer has closed the output. Store the acknowledged positions, then
 * exit by SIGPIPE. */
void run_output_closed(struct run *r);
/* Report that the sink has completed its finish() operation. */
void run_finished(struct run *r);
/* Handle the result of a publish to the dead-letter topic. */
void exec_published(void *arg, void *tag, enum bk_status status, uint64_t id);

#endif
