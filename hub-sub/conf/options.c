/* options.c - parses and checks the command line of hub-sub. */
#include "hub-sub/conf/options.h"

#include "base/log/log.h"
#include "base/os/clock.h"
#include "base/xalloc.h"
#include "config/keys/keyring_file.h"
#include "config/opt/common.h"
#include "config/opt/opt.h"
#include "config/opt/value/retry_delay.h"
#include "config/opt/value/timestamp.h"
#include "format/headers.h"
#include "format/topic_name.h"
#include "hub-sub/conf/ack_mode.h"
#include "hub-sub/conf/rate_option.h"
#include "hub-sub/conf/seal_option.h"
#include "hub-sub/conf/steer_options.h"
#include "hub-sub/conf/where.h"
#include "wire/hedwig/hedwig_jobs.h"
#include "wire/hedwig/hedwig_priority.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#define TOKENS "sSRtiIKrhdT"
#define JOB_TOKENS "tiIKTaedNwxshoOnE"
#define TOPIC_TOKENS "tnlT"
#define WINDOW 4096 /* initial limit on unacknowledged messages */
/* The least window with --count leaves room for messages that are skipped. */
#define COUNTED_WINDOW_MIN 16

static struct {
	struct bk_printer_opts print;
	struct bk_opt_list where, match, run_now, skip, requeue;
	const char *subscriber, *list, *seek, *from, *ack, *dead_letter, *wait,
	    *hub, *keyring_file, *since, *retry_delay, *number, *rate, *pause;
	bool shared, priority, drain;
	bool create, attach, force, raw, once, in_order, no_keep_dead;
	bool peek, lag, unsubscribe, yes, lists, resume;
	int64_t count, window, bound, jobs, timeout, max_tries, retry_for,
	    idle_exit, per_topic;
} given = {.count = -1, .per_topic = -1, .window = -1, .bound = -1, .jobs = 1};

static struct bk_opt table[] = {
    {'s', "subscriber", BK_OPT_TEXT, .value = &given.subscriber, .arg = "NAME",
	.help = "create or resume the durable subscription NAME"},
    {0, "shared", BK_OPT_FLAG, .value = &given.shared,
	.help = "divide the subscription's messages among workers"},
    {0, "priority", BK_OPT_FLAG, BK_OPT_HIDDEN, &given.priority,
	.help = "with --shared, take jobs from earlier topics first"},
    {'c', "count", BK_OPT_INT, .value = &given.count, .arg = "N",
	.help = "stop after N messages", .min = 0, .max = INT64_MAX},
    {0, "drain", BK_OPT_FLAG, .value = &given.drain,
	.help = "exit when the subscription has nothing left to do"},
    {0, "idle-exit", BK_OPT_TIME, BK_OPT_HIDDEN, &given.idle_exit,
	.arg = "TIME",
	.help = "exit after TIME without a message or a running job"},
    {0, "ack", BK_OPT_TEXT, BK_OPT_BRIEF, &given.ack, .arg = "MODE",
	.help = "acknowledge on: read, sync, fd:N, write or none"},
    {'j', "jobs", BK_OPT_INT, .value = &given.jobs, .arg = "N",
	.help = "run up to N commands at once", .min = 1, .max = 10000},
    {0, "timeout", BK_OPT_TIME, BK_OPT_BRIEF, &given.timeout, .arg = "TIME",
	.help = "terminate a command that runs longer than TIME"},
    {0, "retry-for", BK_OPT_TIME, BK_OPT_BRIEF, &given.retry_for, .arg = "TIME",
	.help = "retry a message for TIME, then use --dead-letter"},
    {0, "max-tries", BK_OPT_INT, BK_OPT_BRIEF, &given.max_tries, .arg = "N",
	.help = "try a message N times, then use --dead-letter", .min = 1,
	.max = BK_TRIES_MAX},
    {0, "retry-delay", BK_OPT_TEXT, BK_OPT_BRIEF, &given.retry_delay,
	.arg = "MIN[,MAX]",
	.help = "wait MIN before a retry, doubling up to MAX"},
    {0, "rate", BK_OPT_TEXT, BK_OPT_BRIEF, &given.rate, .arg = "N/TIME",
	.help = "start at most N jobs in any period of TIME"},
    {0, "dead-letter", BK_OPT_TEXT, .value = &given.dead_letter, .arg = "TOPIC",
	.help = "move messages to TOPIC on exit 65 or the last try"},
    {0, "no-keep-dead", BK_OPT_FLAG, BK_OPT_HIDDEN, &given.no_keep_dead,
	.help = "leave dead letters to the subscribers of their topic"},
    {0, "seek", BK_OPT_TEXT, BK_OPT_BRIEF, &given.seek, .arg = "PLACE",
	.help = "begin at start, end or an ID, or skip +N messages"},
    {0, "since", BK_OPT_TEXT, BK_OPT_BRIEF, &given.since, .arg = "WHEN",
	.help = "begin at WHEN: 10m, today, 03:00, 2026-12-24"},
    {'n', "number", BK_OPT_TEXT, .value = &given.number, .arg = "[+]N",
	.help = "begin at the last N messages; +N skips the first N"},
    {0, "where", BK_OPT_LIST, BK_OPT_BRIEF, &given.where, .arg = "NAME=VALUE",
	.help = "receive only messages that have this header"},
    {0, "match", BK_OPT_LIST, .value = &given.match, .arg = "PATTERN",
	.help = "add all topics, even new ones, that match PATTERN"},
    {0, "topics", BK_OPT_TEXT, BK_OPT_BRIEF | BK_OPT_SELECTS, &given.list,
	.arg = "FILE", .help = "read topic names from FILE, one per line"},
    {0, "peek", BK_OPT_FLAG, .value = &given.peek,
	.help = "print stored messages without acknowledging them"},
    {0, "lag", BK_OPT_FLAG, .value = &given.lag,
	.help = "print the number of unacknowledged messages"},
    {0, "list", BK_OPT_FLAG, BK_OPT_SELECTS, &given.lists,
	.help = "list subscriptions or, with -s, unfinished jobs"},
    {0, "run-now", BK_OPT_LIST, BK_OPT_BRIEF, &given.run_now, .arg = "IDS",
	.help = "make jobs due now"},
    {0, "skip", BK_OPT_LIST, BK_OPT_BRIEF, &given.skip, .arg = "IDS",
	.help = "finish jobs without running them"},
    {0, "requeue", BK_OPT_LIST, BK_OPT_BRIEF, &given.requeue, .arg = "IDS",
	.help = "give dead letters back to their subscriptions"},
    {0, "pause", BK_OPT_OPTTEXT, BK_OPT_HIDDEN, &given.pause, .arg = "TIME",
	.help = "stop delivery for TIME, or until --resume"},
    {0, "resume", BK_OPT_FLAG, BK_OPT_HIDDEN, &given.resume,
	.help = "end the pause of a subscription"},
    {0, "unsubscribe", BK_OPT_FLAG, BK_OPT_HIDDEN, &given.unsubscribe,
	.help = "delete the subscription"},
    {'o', "format", BK_OPT_TEXT, BK_OPT_BRIEF, &given.print.format,
	.arg = "FORMAT", .help = "print FORMAT for each message: %t %i %s\\n"},
    {'J', "json", BK_OPT_FLAG, .value = &given.print.json,
	.help = "print each message as one line of JSON"},
    {'0', "null", BK_OPT_FLAG, BK_OPT_HIDDEN, &given.print.framing.null,
	.help = "end each message with NUL instead of a newline"},
    {'d', "delimiter", BK_OPT_TEXT, BK_OPT_HIDDEN, &given.print.framing.delim,
	.arg = "DELIM", .help = "end each message with DELIM"},
    {'r', "framed", BK_OPT_FLAG, BK_OPT_HIDDEN, &given.print.framing.framed,
	.help = "write a 4-byte length before each message"},
    {0, "raw", BK_OPT_FLAG, BK_OPT_HIDDEN, &given.raw,
	.help = "write message bodies without separators"},
    {0, "from", BK_OPT_TEXT, BK_OPT_HIDDEN, &given.from, .arg = "ID",
	.help = "with --peek, start at message ID"},
    {0, "once", BK_OPT_FLAG, BK_OPT_HIDDEN, &given.once,
	.help = "run the command once and exit with its status"},
    {0, "in-order", BK_OPT_FLAG, BK_OPT_HIDDEN, &given.in_order,
	.help = "with -j or --shared, keep each topic in order"},
    {0, "per-topic", BK_OPT_INT, BK_OPT_HIDDEN, &given.per_topic, .arg = "N",
	.help = "with --shared, run up to N jobs of a topic at once", .min = 0,
	.max = BK_HUB_PER_TOPIC_MAX},
    {0, "create", BK_OPT_FLAG, BK_OPT_HIDDEN, &given.create,
	.help = "fail if the subscription already exists"},
    {0, "attach", BK_OPT_FLAG, BK_OPT_HIDDEN, &given.attach,
	.help = "fail if the subscription does not exist"},
    {0, "force", BK_OPT_FLAG, BK_OPT_HIDDEN, &given.force,
	.help = "take over the subscription from another process"},
    {0, "wait", BK_OPT_OPTTEXT, BK_OPT_BRIEF, &given.wait, .arg = "TIME",
	.help = "wait while the subscription is in use"},
    {0, "window", BK_OPT_INT, BK_OPT_HIDDEN, &given.window, .arg = "N",
	.help = "allow up to N unacknowledged messages", .min = 1,
	.max = 1000000},
    {0, "bound", BK_OPT_INT, BK_OPT_HIDDEN, &given.bound, .arg = "N",
	.help = "retain only the newest N messages; 0 retains all", .min = 0,
	.max = INT32_MAX},
    {'y', "yes", BK_OPT_FLAG, BK_OPT_HIDDEN, &given.yes,
	.help = "do not ask for confirmation"},
    BK_KEYRING_OPT(given.keyring_file,
	"decrypt messages with the keys in FILE"),
    BK_HUBS_OPT(given.hub),
    BK_COMMON_OPTS_WITHOUT_TLS,
    BK_OPT_END,
};

static const char *const examples[] = {
    "hub-sub -s billing orders -- ./charge",
    "hub-sub -s billing --peek -o '%i %s\\n' orders",
    "hub-sub -s billing --unsubscribe orders",
    NULL,
};

static const struct bk_program program = {
    .name = "hub-sub",
    .usage = "[OPTION]... TOPIC... [-- COMMAND...]",
    .purpose =
	"Print the messages of topics, or run a command for each message.",
    .examples = examples,
    .opts = table,
};

static void
parse_task(struct options *o)
{
	steer_options_parse(o, &program);
	if (options_first_name(o) == NULL &&
	    (o->task != TASK_LIST || given.subscriber != NULL))
		bk_usage("missing TOPIC operand");
	if (o->task == TASK_REQUEUE && given.subscriber == NULL)
		given.subscriber = BK_DEAD_LETTER_SUBSCRIBER;
	if (options_steer(o))
		return;
	if (given.peek + given.lag + given.unsubscribe > 1)
		bk_usage("--peek, --lag and --unsubscribe cannot be combined");
	o->task = given.peek  ? TASK_PEEK :
	    given.lag         ? TASK_LAG :
	    given.unsubscribe ? TASK_UNSUBSCRIBE :
				TASK_READ;
	if ((given.lag || given.unsubscribe) && given.subscriber == NULL)
		bk_usage("--lag and --unsubscribe need -s NAME");
	if (o->task != TASK_READ && o->command != NULL)
		bk_usage("--peek, --lag and --unsubscribe cannot be combined "
			 "with a command");
}

static void
parse_subscriber(struct options *o)
{
	o->subscriber = given.subscriber;
	if (o->subscriber != NULL &&
	    (o->subscriber[0] == '\0' ||
		strlen(o->subscriber) > BK_SUBSCRIBER_MAX))
		bk_usage("option --subscriber: the name must be 1 to %d bytes "
			 "long",
		    BK_SUBSCRIBER_MAX);
	/* Cleaning the name would abandon a subscription that already has
	 * it. */
	if (o->subscriber != NULL)
		(void)bk_topic_argument(o->subscriber, false);
	if (o->subscriber == NULL &&
	    (given.create || given.attach || given.force || given.ack != NULL))
		bk_usage("--create, --attach, --force and --ack need -s NAME");
	if (given.create && given.attach)
		bk_usage("--create and --attach cannot be combined");
	o->mode = given.create ? BK_HUB_CREATE :
	    given.attach       ? BK_HUB_ATTACH :
				 BK_HUB_CREATE_OR_ATTACH;
	o->force = given.force;
	if (o->task == TASK_PEEK && o->subscriber != NULL)
		xcheck(
		    bk_hub_map_put(&o->view, bk_text_bytes(BK_HUB_VIEW_OPTION),
			bk_text_bytes(o->subscriber)));
}

static void
parse_id(const char *option, const char *text, enum bk_hub_seek seek,
    struct options *o)
{
	int64_t n;

	if (bk_parse_int(text, 0, INT64_MAX, &n) == -1)
		bk_usage("option --%s: '%s' is not %s", option,
		    given.from != NULL ? given.from : given.seek,
		    given.from != NULL ? "an ID" : "start, end, an ID or +N");
	o->seek = seek;
	o->seek_to = (uint64_t)n;
}

static void
parse_seek(struct options *o)
{
	const char *s = given.seek;

	if (given.from != NULL && !given.peek)
		bk_usage("--from needs --peek; use --seek to move a "
			 "subscription");
	if (s != NULL && o->task != TASK_READ)
		bk_usage("--seek cannot be combined with --peek, --lag or "
			 "--unsubscribe; use --from with --peek");
	if (given.from != NULL)
		parse_id("from", given.from, BK_SEEK_ID, o);
	else if (given.peek && o->subscriber == NULL)
		o->seek = BK_SEEK_START;
	else if (s == NULL)
		return;
	else if (strcmp(s, "start") == 0)
		o->seek = BK_SEEK_START;
	else if (strcmp(s, "end") == 0)
		o->seek = BK_SEEK_END;
	else if (s[0] == '+')
		parse_id("seek", s + 1, BK_SEEK_SKIP, o);
	else
		parse_id("seek", s, BK_SEEK_ID, o);
}

static void
parse_since(struct options *o)
{
	int64_t now = bk_wall_ms(), since;
	const char *why;

	if (given.since == NULL)
		return;
	if (given.seek != NULL || given.from != NULL || given.lag ||
	    given.unsubscribe)
		bk_usage("--since cannot be combined with --seek, --from, "
			 "--lag or --unsubscribe");
	if (bk_parse_timestamp(given.since, now, &since, &why) != 0)
		bk_opt_invalid("since", given.since, why);
	if (since > now && !given.peek)
		bk_usage("--since: '%s' is in the future", given.since);
	if (since > now && o->hints)
		bk_log(BK_LOG_WARNING,
		    "option --since: '%s' is in the future; give a date to select an earlier day",
		    given.since);
	o->seek = BK_SEEK_TIME;
	o->seek_to = since > 0 ? (uint64_t)since : 0;
}

static void
parse_number(struct options *o)
{
	const char *text = given.number;
	int64_t n;

	if (text == NULL)
		return;
	if (given.seek != NULL || given.from != NULL || given.since != NULL ||
	    given.lag || given.unsubscribe)
		bk_usage("-n cannot be combined with --seek, --from, --since, "
			 "--lag or --unsubscribe");
	if (bk_parse_int(text + (text[0] == '+'), 0, INT64_MAX, &n) == -1)
		bk_usage("option --number: '%s' is not N or +N", text);
	o->number = text[0] == '+' ? NUMBER_SKIP : NUMBER_LAST;
	o->seek = BK_SEEK_ID;
	o->seek_to = (uint64_t)n;
}

/* Build the subscription's header filter from the --where options. A single
 * --where with an empty value removes the filter from the subscription. */
static void
parse_where(struct options *o)
{
	struct bk_hub_prefs *p = &o->prefs;

	if (given.where.n == 0)
		return;
	if (given.lag || given.unsubscribe)
		bk_usage(
		    "--where cannot be combined with --lag or --unsubscribe");
	p->has_filter = p->has_options = true;
	if (given.where.n == 1 && given.where.values[0][0] == '\0')
		return;
	for (size_t i = 0; i < given.where.n; i++) {
		if (bk_header_parse(bk_text_bytes(given.where.values[i]),
			&o->where) == -1)
			bk_usage("option --where: '%s' is not in the form "
				 "NAME=VALUE",
			    given.where.values[i]);
		where_check(given.where.values[i]);
	}
	p->filter = bk_text_bytes(BK_HUB_FILTER);
	p->options = bk_buf_content(&o->where);
}

static void
parse_ack_name(struct options *o, const char *name)
{
	static const char *const names[] = {
	    [ACK_NONE] = "none",
	    [ACK_WRITE] = "write",
	    [ACK_READ] = "read",
	    [ACK_SYNC] = "sync",
	    [ACK_FD] = "fd:",
	    [ACK_EXEC] = "exec",
	};
	int64_t fd;

	if (strncmp(name, "fd:", 3) == 0) {
		if (bk_parse_int(name + 3, 0, INT32_MAX, &fd) == -1 ||
		    !ack_fd_usable((int)fd))
			bk_usage("option --ack: '%s' is not a pipe, socket or "
				 "terminal that is open for reading",
			    name);
		o->ack = ACK_FD;
		o->ack_fd = (int)fd;
		return;
	}
	for (o->ack = ACK_NONE; o->ack <= ACK_EXEC; o->ack++)
		if (o->ack != ACK_FD && strcmp(names[o->ack], name) == 0)
			return;
	bk_usage("option --ack: '%s' is not read, sync, fd:N, write, none or "
		 "exec",
	    name);
}

static void
parse_ack(struct options *o)
{
	o->ack = o->command != NULL ? ACK_EXEC : ack_default();
	if (o->task == TASK_PEEK)
		o->ack = ACK_NONE;
	if (given.ack == NULL)
		return;
	parse_ack_name(o, given.ack);
	if ((o->ack == ACK_EXEC) != (o->command != NULL))
		bk_usage("--ack=exec needs a command, and is the only mode "
			 "allowed with a command");
	if (!ack_mode_supported(o->ack))
		bk_usage("--ack=%s: standard output is not a %s", given.ack,
		    o->ack == ACK_SYNC ? "regular file" : "pipe or socket");
}

/* Parse --timeout, --max-tries and --retry-delay. */
static void
parse_failures(struct options *o)
{
	const char *why;

	o->timeout = given.timeout;
	o->max_tries = given.max_tries;
	o->no_keep_dead = given.no_keep_dead;
	o->has_retry_delay = given.retry_delay != NULL;
	if (o->command == NULL && o->timeout != 0)
		bk_usage("--timeout needs a command after --");
	if (!options_has_jobs(o) &&
	    (o->max_tries != 0 || given.retry_delay != NULL ||
		o->dead_letter != NULL))
		bk_usage("--max-tries, --retry-delay and --dead-letter need a "
			 "command after --, or --ack=fd:N");
	if (o->no_keep_dead && o->dead_letter == NULL)
		bk_usage("--no-keep-dead needs --dead-letter TOPIC");
	if (o->max_tries != 0 && o->dead_letter == NULL)
		bk_usage(
		    "--max-tries needs --dead-letter TOPIC, which receives "
		    "the messages that have failed");
	if (bk_parse_retry_delay(given.retry_delay, &o->delay_first,
		&o->delay_max, &why) == -1)
		bk_opt_invalid("retry-delay", given.retry_delay, why);
}

static void
parse_retry_for(struct options *o)
{
	o->retry_for = given.retry_for;
	if (bk_opt_find(&program, "retry-for")->origin != BK_FROM_LINE)
		return;
	if (o->retry_for == 0)
		bk_usage("option --retry-for: the time must be greater than 0");
	if (!options_has_jobs(o))
		bk_usage("--retry-for needs a command after --, or --ack=fd:N");
	if (o->max_tries != 0)
		bk_usage("--retry-for and --max-tries cannot be combined");
	if (o->dead_letter == NULL)
		bk_usage(
		    "--retry-for needs --dead-letter TOPIC, which receives "
		    "the messages that have failed");
}

static void
parse_command(struct options *o)
{
	o->jobs = given.jobs;
	o->once = given.once;
	o->in_order = given.in_order && !given.shared;
	o->dead_letter = given.dead_letter;
	if (o->command != NULL && o->command[0] == NULL)
		bk_usage("missing command after --");
	if (o->command == NULL &&
	    (given.once || o->in_order ||
		bk_opt_find(&program, "jobs")->origin == BK_FROM_LINE))
		bk_usage("-j, --once and --in-order need a "
			 "command after --");
	if (o->dead_letter != NULL &&
	    (o->dead_letter[0] == '\0' ||
		strlen(o->dead_letter) > BK_TOPIC_MAX))
		bk_usage("option --dead-letter: the topic name must be 1 to "
			 "%d bytes long",
		    BK_TOPIC_MAX);
	if (o->dead_letter != NULL)
		o->dead_letter = bk_topic_argument(o->dead_letter, true);
	if (o->once)
		o->count = 1;
}

static void
parse_drain(struct options *o)
{
	o->drain = given.drain;
	if (o->drain &&
	    (o->subscriber == NULL || o->task != TASK_READ ||
		o->ack == ACK_NONE))
		bk_usage("--drain needs -s NAME, and cannot be combined with "
			 "--ack=none, --peek, --lag or --unsubscribe");
}

static void
parse_idle_exit(struct options *o)
{
	o->idle_exit = given.idle_exit;
	if (bk_opt_find(&program, "idle-exit")->origin != BK_FROM_LINE)
		return;
	if (o->idle_exit == 0)
		bk_usage("option --idle-exit: the time must be greater than 0");
	if (o->task != TASK_READ)
		bk_usage("--idle-exit cannot be combined with --peek, --lag or "
			 "--unsubscribe");
}

/* Set the preferences that the hub stores with the subscription. If a command
 * is given, the default limit on unacknowledged messages is twice --jobs, so
 * that the next message is fetched while the command runs. */
static void
parse_prefs(struct options *o)
{
	struct bk_hub_prefs *p = &o->prefs;

	p->has_window = true;
	if (o->subscriber == NULL || o->ack == ACK_NONE)
		p->window = 0;
	else if (given.window != -1)
		p->window = (uint32_t)given.window;
	else if (o->command != NULL)
		p->window = 2 * (o->in_order ? 1 : (uint32_t)o->jobs);
	else
		p->window = WINDOW;
	o->grows_window = p->window != 0 && given.window == -1 &&
	    !given.shared && !options_has_jobs(o);
	/* Unwanted deliveries would delay the exit on a slow link. */
	if (o->grows_window && given.count > 0 && given.count < WINDOW)
		p->window = (uint32_t)MAX(given.count, COUNTED_WINDOW_MIN);
	p->has_bound = given.bound != -1;
	p->bound = p->has_bound ? (uint32_t)given.bound : 0;
}

/* The hub keeps the order for workers, so --in-order is then a limit of 1 per topic. */
static void
parse_per_topic(struct options *o)
{
	if (given.in_order && given.per_topic != -1)
		bk_usage("--in-order and --per-topic cannot be combined");
	if (given.in_order && given.shared && o->task == TASK_READ)
		given.per_topic = 1;
	if (given.per_topic == -1)
		return;
	if (o->subscriber == NULL || o->task != TASK_READ ||
	    (!given.shared && o->count != 0))
		bk_usage(
		    "--per-topic needs -s NAME, and either --shared or -c 0");
	o->prefs.has_per_topic = true;
	o->prefs.per_topic = (uint32_t)given.per_topic;
}

/* Validate --shared and choose the default limit on unacknowledged messages.
 * The default lets this process take only the messages that it can start at
 * once, so that no message waits behind a slow one. */
static void
parse_shared(struct options *o)
{
	if (!given.shared)
		return;
	if (o->subscriber == NULL)
		bk_usage("--shared needs -s NAME");
	if (o->task != TASK_READ || o->count == 0)
		return;
	if (o->ack == ACK_NONE)
		bk_usage("--shared cannot be combined with --ack=none");
	o->shared = true;
	if (given.window != -1)
		return;
	o->adaptive = o->ack == ACK_READ;
	if (o->ack == ACK_EXEC)
		o->prefs.window = (uint32_t)o->jobs;
	else if (o->ack == ACK_READ || o->ack == ACK_FD)
		o->prefs.window = 1;
	else
		o->prefs.window = WORKER_WINDOW;
	if (o->count > 0 && o->count < o->prefs.window)
		o->prefs.window = (uint32_t)o->count;
}

static void
parse_priority(struct options *o)
{
	const char *why;

	if (!given.priority)
		return;
	if (o->task != TASK_READ)
		bk_usage("--priority cannot be combined with --peek, --lag or "
			 "--unsubscribe");
	if (!given.shared)
		bk_usage("--priority needs --shared");
	if (o->npatterns > 0 || o->list != NULL)
		bk_usage(
		    "--priority cannot be combined with --match or --topics; "
		    "give the topics as operands, the most urgent first");
	for (size_t i = 0; i < o->ntopics; i++)
		if ((why = bk_hub_order_add(&o->order,
			 bk_text_bytes(o->topics[i]))) != NULL)
			bk_usage("option --priority: %s: %s", o->topics[i],
			    why);
}

static void
parse_printer(struct options *o)
{
	const struct bk_framing_opts *f = &given.print.framing;
	const bool has_output_option = f->null || f->delim != NULL ||
	    f->framed || given.print.json || given.print.format != NULL;
	const char *tokens = TOKENS;

	if (o->task == TASK_LIST)
		tokens = o->subscriber != NULL ? JOB_TOKENS : TOPIC_TOKENS;
	o->ends_lines = o->command != NULL && !given.raw && !has_output_option;
	if (given.raw || o->ends_lines)
		given.print.framing.raw = "";
	bk_printer_configure(&given.print, tokens, &o->printer);
}

static bool
may_create(const struct options *o)
{
	return (o->task == TASK_READ && o->mode != BK_HUB_ATTACH);
}

static void
parse_patterns(struct options *o)
{
	o->npatterns = 0;
	for (size_t i = 0; i < given.match.n; i++) {
		const char *pattern = given.match.values[i];
		size_t k = 0;

		if (pattern[0] == '\0' || strlen(pattern) > BK_TOPIC_MAX)
			bk_usage("option --match: the pattern must be 1 to %d "
				 "bytes long",
			    BK_TOPIC_MAX);
		pattern = bk_topic_argument(pattern, may_create(o));
		bk_pattern_warn_syntax("match", pattern);
		/* Skip a --match pattern that was given twice. The hub would
		 * refuse the second subscription as being in use. */
		while (k < o->npatterns && strcmp(o->patterns[k], pattern) != 0)
			k++;
		if (k == o->npatterns)
			given.match.values[o->npatterns++] = pattern;
	}
}

/* Split off the command that follows "--", and return the new argc. Do nothing
 * when hub-sub is run for shell completion (--complete). */
static int
split_command(struct options *o, int argc, char **argv)
{
	if (argc > 1 && strcmp(argv[1], "--complete") == 0)
		return (argc);
	for (int i = 1; i < argc; i++)
		if (strcmp(argv[i], "--") == 0) {
			o->command = argv + i + 1;
			argv[i] = NULL;
			return (i);
		}
	return (argc);
}

void
options_parse(struct options *o, int argc, char **argv)
{
	int first;

	memset(o, 0, sizeof(*o));
	argc = split_command(o, argc, argv);
	first = bk_opt_parse(&program, argc, argv);
	o->topics = (const char *const *)(argv + first);
	o->ntopics = (size_t)(argc - first);
	o->list = given.list;
	o->patterns = given.match.values;
	o->npatterns = given.match.n;
	o->count = given.count;
	o->hints = isatty(STDERR_FILENO);
	parse_task(o);
	parse_subscriber(o);
	parse_patterns(o);
	for (int i = first; i < argc; i++)
		argv[i] = (char *)(uintptr_t)bk_topic_argument(argv[i],
		    may_create(o));
	parse_seek(o);
	parse_since(o);
	parse_number(o);
	parse_where(o);
	parse_command(o);
	parse_ack(o);
	parse_failures(o);
	parse_retry_for(o);
	if (given.rate != NULL)
		rate_option_parse(o, given.rate);
	parse_drain(o);
	parse_idle_exit(o);
	parse_prefs(o);
	parse_per_topic(o);
	parse_shared(o);
	parse_priority(o);
	parse_printer(o);
	o->wait = given.wait != NULL;
	o->wait_for = bk_opt_wait(given.wait);
	seal_option_parse(o, given.keyring_file);
	o->hubs = (struct bk_hubs_config){.hub = given.hub,
	    .cluster = bk_common.cluster,
	    .auth_file = bk_common.auth_file,
	    .existing = !o->wait && !may_create(o),
	    .await_hub = !o->wait,
	    .wait = o->wait_for};
	o->yes = given.yes;
	xcheck(bk_hubs_put_command(program.opts, &o->own_command));
}

const char *
options_first_name(const struct options *o)
{
	if (o->ntopics > 0)
		return (o->topics[0]);
	return (o->npatterns > 0 ? o->patterns[0] : o->list);
}

void
options_fini(struct options *o)
{
	bk_printer_fini(&o->printer);
	bk_buf_fini(&o->where);
	bk_buf_fini(&o->ids);
	bk_buf_fini(&o->order);
	bk_buf_fini(&o->view);
	bk_buf_fini(&o->own_command);
}

bool
options_notify_systemd(void)
{
	return (getenv("HUB_SUB_NOTIFY") != NULL);
}
