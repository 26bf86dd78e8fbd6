/*
 * run.h - a run of hub-sub: its topics, where their messages go, and how it ends.
 *
 * Topics are begun as they are read from the list. Their messages go to a sink,
 * standard output or commands, which says when each one is done. The run ends
 * when the count is reached, the reader leaves, a signal comes, a subscription
 * fails, or no topic is left: the sink then finishes what is in hand, and what is
 * done is stored at the hubs.
 */
#ifndef SUB_RUN_H
#define SUB_RUN_H

#include "hub-sub/marks.h"
#include "hub-sub/options.h"

#include <bsd/sys/queue.h>

struct run;
struct sink;

/* A topic. It lives until the run is over, so that whoever has messages of it
 * may refer to it. */
struct topic {
	struct run *run;
	struct bk_hub_sub *sub; /* NULL: not now */
	TAILQ_ENTRY(topic) next;
	TAILQ_ENTRY(topic) waits; /* for the sink, or to be tried again */
	enum { TOPIC_FLOWS, TOPIC_PAUSED, TOPIC_RETRIED, TOPIC_OVER } state;
	bool beginning;  /* not yet answered */
	bool standby;    /* a hub has refused it as busy or missing */
	bool placed;     /* it goes on behind seen */
	unsigned busy;   /* messages a command has, or will have */
	uint64_t seen;   /* last message handed on */
	uint64_t last;   /* peek: the last one wanted */
	uint8_t *filter; /* peek: options of the subscription's filter */
	size_t filter_len;
	struct marks *marks; /* of messages that may be done in any order */
	bool named;          /* acks.c knows its name */
	size_t len;
	uint8_t name[];
};
TAILQ_HEAD(topics, topic);

static inline struct bk_bytes
topic_name(const struct topic *t)
{
	return ((struct bk_bytes){t->name, t->len});
}

/* Where messages go. */
struct sink_ops {
	/* Take a message, which dies with the call. False: it has enough of
	 * this topic until topic_resume(). */
	bool (*take)(struct sink *s, struct topic *t,
	    const struct bk_hub_response *delivery);
	/* Nothing more comes: run_finished() once nothing is in hand. all: all
	 * that was taken is to be done, however long that takes. Called
	 * again, without all, if the run is interrupted meanwhile. */
	void (*finish)(struct sink *s, bool all);
	void (*free)(struct sink *s);
};

struct sink {
	const struct sink_ops *ops;
	struct run *run;
};

/* NULL with errno. */
struct sink *output_new(struct run *r);
struct sink *exec_new(struct run *r);

struct run {
	const struct options *o;
	struct bk_hubs *hubs;
	struct sink *sink; /* NULL: the task has none */
	struct bk_bytes subscriber;
	struct bk_bytes self; /* a name that nobody else has, for live ones */
	int64_t left;         /* messages to take; -1: no limit */
	uint64_t taken;
	uint64_t behind; /* messages that were waiting when it began */
	bool ending;
	bool interrupted; /* by a signal or a failed subscription */
	int exit;         /* why it ends, if not well */
};

/* The whole run. The exit status; what is wrong has been reported. */
int run_topics(const struct options *o);

/* For sinks. */
/* All messages of a topic up to this one are done. */
void topic_consume(struct topic *t, uint64_t id);
void topic_resume(struct topic *t);
/* End, with this exit status; what is in hand is finished. */
void run_end(struct run *r, int status);
/* The reader left: end as by SIGPIPE, with all that he took stored. */
void run_reader_left(struct run *r);
/* After finish(). */
void run_finished(struct run *r);
/* A message published to the dead-letter topic has its answer. */
void exec_published(void *tag, enum bk_status status);

#endif
