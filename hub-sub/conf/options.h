/* options.h - the parsed command line of hub-sub. */
#ifndef SUB_OPTIONS_H
#define SUB_OPTIONS_H

#include "client/worker/tries.h"
#include "connect/hubs.h"
#include "format/print/printer.h"

struct bk_keyring;

/* With --shared, the default limit on unacknowledged messages for --ack=sync
 * and --ack=write. For --ack=read, the limit starts at 1 and grows up to this
 * value. */
#define WORKER_WINDOW 1024

enum task {
	TASK_READ,        /* print messages or run a command for each */
	TASK_PEEK,        /* print stored messages without acknowledging them */
	TASK_LAG,         /* print the number of unacknowledged messages */
	TASK_UNSUBSCRIBE, /* delete subscriptions */
	TASK_SURVEY, /* examine subscriptions for another task; see survey.h */
	/* The operator's commands come last; see steer/steer.h. */
	TASK_LIST,
	TASK_RUN_NOW,
	TASK_SKIP,
	TASK_REQUEUE,
	TASK_PAUSE, /* --pause and --resume; prefs.pause_ms is 0 for the latter */
};

/* When a message is acknowledged (--ack). */
enum ack {
	ACK_NONE,
	ACK_WRITE, /* acknowledge once the message is written */
	/* acknowledge once the consumer has read the message from the pipe, or
	 * the socket's peer has received it */
	ACK_READ,
	ACK_SYNC, /* acknowledge once the output file is synced to disk */
	/* acknowledge once the consumer writes the message id to a
	 * descriptor */
	ACK_FD,
	ACK_EXEC, /* acknowledge once the message's command has succeeded */
};

struct options {
	enum task task;
	const char *const *topics; /* topics given as operands */
	size_t ntopics;
	const char *list;            /* file of --topics, or NULL */
	const char *const *patterns; /* arguments of --match */
	size_t npatterns;
	/* name given with -s, or NULL for a temporary subscription */
	const char *subscriber;
	enum bk_hub_mode mode;
	bool force;
	bool yes;
	bool shared;
	/* The topics of --priority; see hedwig_priority.h. */
	struct bk_buf order;
	bool drain;
	bool hints; /* true if standard error is a terminal; see hint.c */
	/* True if --shared adapts the limit on unacknowledged messages to the
	 * speed at which the consumer reads the pipe. */
	bool adaptive;
	/* True if the user has not set the window of a sole consumer, so that it
	 * may exceed prefs.window; see bk_hub_adapt_window(). */
	bool grows_window;
	/* Settings that the hub stores with the subscription. prefs.options is
	 * the header filter, and points into the buffer `where`. */
	struct bk_hub_prefs prefs;
	/* headers of --where, encoded as Hedwig's protobuf type Map */
	struct bk_buf where;
	enum bk_hub_seek seek;
	uint64_t seek_to;
	/* With -n, `seek_to` counts messages from the topic's end or start. */
	enum { NUMBER_NONE, NUMBER_LAST, NUMBER_SKIP } number;
	/* The jobs of an operator's command, encoded as in base/id_set.h. */
	struct bk_buf ids;
	bool all_ids;
	struct bk_buf
	    view; /* for --peek with -s: a Map with BK_HUB_VIEW_OPTION */

	/* output format; print_message() supplies the callbacks */
	struct bk_printer printer;
	enum ack ack;
	int ack_fd;
	int64_t count;     /* limit of --count, or -1 */
	int64_t idle_exit; /* time of --idle-exit in ns, or 0 */
	bool wait;
	int64_t wait_for; /* limit of --wait in ns, or BK_FOREVER */

	char *const *command; /* argv of the command to run, or NULL */
	/* A message that is one line of text gets a newline on the command's input. */
	bool ends_lines;
	int64_t jobs;
	bool once, in_order;
	int64_t timeout;      /* limit of --timeout in ns, or 0 */
	int64_t max_tries;    /* limit of --max-tries, or 0 */
	int64_t retry_for;    /* limit of --retry-for in ns, or 0 */
	bool has_retry_delay; /* --retry-delay was given */
	/* the first and the longest delay before a retry, in ns */
	int64_t delay_first, delay_max;
	/* --rate allows this many starts (0 for any number) in this period, in ns */
	int64_t rate_count, rate_period;
	const char *dead_letter; /* topic of --dead-letter, or NULL */
	bool no_keep_dead;
	struct bk_keyring *keyring; /* keys of --seal, or NULL */
	struct bk_buf own_command;  /* see bk_hubs_put_command() */
	struct bk_hubs_config hubs;
};

/* Return whether hub-sub keeps running and waits for messages. */
static inline bool
options_consume(const struct options *o)
{
	return (o->task == TASK_READ && o->count != 0);
}

static inline bool
options_steer(const struct options *o)
{
	return (o->task >= TASK_LIST);
}

static inline bool
options_name_one_topic(const struct options *o)
{
	return (o->ntopics == 1 && o->list == NULL && o->npatterns == 0);
}

/* Return whether -n or --since chooses the position. */
static inline bool
options_move_implicitly(const struct options *o)
{
	return (o->number != NUMBER_NONE || o->seek == BK_SEEK_TIME);
}

/* Return whether a message can fail and be tried again; see jobs.h. */
static inline bool
options_has_jobs(const struct options *o)
{
	return (
	    o->task == TASK_READ && (o->ack == ACK_EXEC || o->ack == ACK_FD));
}

static inline bool
options_is_dead_letter_topic(const struct options *o, struct bk_bytes topic)
{
	return (o->dead_letter != NULL &&
	    bk_bytes_equal(topic, bk_text_bytes(o->dead_letter)));
}

/* Return the first topic, pattern or --topics file, for a diagnostic. Only --list
 * may have none, which yields NULL. */
const char *options_first_name(const struct options *o);
/* Parse the command line. A usage error exits the program. */
void options_parse(struct options *o, int argc, char **argv);
void options_fini(struct options *o);

/* Return true if the unit that runs hub-sub waits for the subscriptions. */
bool options_notify_systemd(void);

#endif
