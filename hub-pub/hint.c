/* hint.c - warns about arguments that were probably meant as something else. */
#include "hub-pub/hint.h"

#include "base/log/log.h"
#include "config/opt/opt.h"
#include "format/topic_name.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* A --keep count from 2 up to this value looks like a number of days. */
#define DAYS_LIKE_MAX 99

static bool
looks_like_text(const char *s)
{
	return (*s == '{' || strchr(s, ' ') != NULL);
}

/* Return whether the messages come from a pipe, socket or file on standard
 * input. The topic cannot then have been meant as the input. */
static bool
reads_redirected_stdin(const struct bk_input_spec *in)
{
	struct stat st;

	return (in->message == NULL && in->nfiles == 0 &&
	    fstat(STDIN_FILENO, &st) == 0 && !S_ISCHR(st.st_mode));
}

static bool
is_unread_file(const char *topic, const struct bk_input_spec *in)
{
	struct stat st;

	return (in->message == NULL && bk_topic_is_file(topic) &&
	    stat(topic, &st) == 0 && !bk_input_reads(in, &st));
}

static void
hint_input_as_topic(const char *topic, const struct bk_input_spec *in)
{
	if (reads_redirected_stdin(in))
		return;
	if (is_unread_file(topic, in))
		bk_log(BK_LOG_WARNING,
		    "%s: the first operand is the topic, so this file is not "
		    "read; to publish it, put a topic before it%s",
		    topic, in->nfiles == 0 ? "; reading standard input" : "");
	else if (looks_like_text(topic) && in->nfiles == 0 &&
	    (in->message == NULL || !looks_like_text(in->message)))
		bk_log(BK_LOG_WARNING,
		    "'%s' is taken as the topic; to publish it as a message, "
		    "run 'hub-pub -m TEXT TOPIC'",
		    topic);
}

void
hint_operands(const struct options *o)
{
	if (o->topic == NULL)
		return;
	if (bk_topic_has_wildcard(bk_text_bytes(o->topic)))
		bk_topic_warn_wildcard(bk_text_bytes(o->topic));
	if (options_read_input(o))
		hint_input_as_topic(o->topic, &o->feed.input);
	if (o->keep.count > 1 && o->keep.count <= DAYS_LIKE_MAX &&
	    o->keep.age_ms == 0 && o->keep.bytes == 0)
		bk_log(BK_LOG_WARNING,
		    "option --keep: a number without a unit keeps %" PRId64
		    " messages; for days, add the unit d",
		    o->keep.count);
}

void
hint_ignored(const struct options *o)
{
	static const char *const framing[] = {"delimiter", "framed", "null",
	    "raw", NULL};
	static const char *const input[] = {"header", "input", "skip-empty",
	    "split", "whole", "window", NULL};
	static const char *const output[] = {"tee", "unacked", NULL};
	char when[32];

	(void)snprintf(when, sizeof(when), "with %s", task_option(o->task));
	if (!options_read_input(o)) {
		bk_opt_warn_ignored(framing, when);
		bk_opt_warn_ignored(input, when);
	}
	if (o->task != TASK_PUBLISH && o->task != TASK_LIST)
		bk_opt_warn_ignored((const char *[]){"format", NULL}, when);
	if (o->task != TASK_PUBLISH)
		bk_opt_warn_ignored(output, when);
	if (o->task == TASK_KEEP || o->task == TASK_CANCEL)
		bk_opt_warn_ignored((const char *[]){"seal", NULL}, when);
	bk_hubs_warn_ignored(o->hubs.hub);
}
