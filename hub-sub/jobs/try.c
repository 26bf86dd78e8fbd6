/* try.c - passes a job to its command or the reader, and reports on the try. */
#include "hub-sub/jobs/jobs_impl.h"

#include "base/log/log.h"
#include "config/opt/opt.h"
#include "hub-sub/print/output.h"
#include "hub-sub/print/print.h"

#include <errno.h>
#include <stdio.h>
#include <sysexits.h>

int
try_start(struct job *j)
{
	const struct bk_hub_response d = {.message = j->message,
	    .delivery = j->delivery};
	struct command_input input = {.topic = topic_name(j->topic),
	    .region = j->message.region,
	    .header = j->message.header,
	    .id = j->message.id,
	    .delivery = d.delivery};
	struct bk_buf text = {0};
	int error = ENOMEM;

	if (j->all->reader != NULL) {
		j->offset = output_offset(j->all->reader);
		(void)j->all->reader->ops->take(j->all->reader, j->topic, &d);
		return (0);
	}
	if (print_message(j->all->o, j->topic, &d, &text) == 0) {
		input.text = bk_buf_content(&text);
		error =
		    command_start(j->all->commands, &j->command, &input) == 0 ?
		    0 :
		    errno;
	}
	bk_buf_fini(&text);
	return (error);
}

void
try_report(const struct job *j, enum bk_hub_outcome_kind kind, int64_t delay)
{
	const struct bk_hub_outcome o =
	    bk_tries_outcome(&j->tries, j->message.id, kind, delay);

	assignment_report(j->topic, &o);
}

void
try_report_start(const struct job *j, bool may_return)
{
	const struct jobs *all = j->all;
	const struct options *o = all->o;
	bool is_serial = all->reader == NULL ?
	    o->jobs == 1 :
	    o->shared && o->prefs.window == 1;
	struct bk_hub_outcome start;

	if (all->reader != NULL && o->max_tries == 0)
		return;
	start = bk_tries_start(&j->tries, j->message.id, &all->rule, is_serial,
	    may_return);
	assignment_report(j->topic, &start);
}

void
try_set_result(struct job *j, int status, const char *delay)
{
	const char *why, *instead = "--retry-delay";

	j->tries.status = status;
	j->tries.chosen_delay = BK_NO_DELAY;
	if (delay == NULL)
		return;
	if (bk_parse_time(delay, &j->tries.chosen_delay, &why) == 0) {
		if (j->tries.chosen_delay <= BK_CHOSEN_DELAY_MAX)
			return;
		j->tries.chosen_delay = BK_CHOSEN_DELAY_MAX;
		why = "is too long";
		instead = "49d";
	}
	bk_log_ratelimited(&j->all->bad_delays, bk_clock_now(), BK_LOG_WARNING,
	    "%.*s: message %llu: invalid retry delay: '%.60s' %s; using %s instead",
	    TOPIC_TEXT(j->topic), (unsigned long long)j->message.id, delay, why,
	    instead);
}

void
try_describe(const struct job *j, char *text, size_t size)
{
	if (j->tries.status == -1)
		(void)snprintf(text, size, "%s",
		    bk_tries_describe_unknown(&j->tries));
	else if (j->all->reader == NULL)
		command_describe(&j->command, text, size);
	else
		(void)snprintf(text, size, "%s by the reader",
		    j->tries.status == EX_DATAERR ? "rejected" : "handed back");
}

void
try_log_failure(const struct job *j, int64_t delay)
{
	struct jobs *all = j->all;
	char what[64];

	try_describe(j, what, sizeof(what));
	bk_log_ratelimited(&all->failures, bk_clock_now(), BK_LOG_WARNING,
	    "%.*s: message %llu: %s%s%s%s; retrying in %.1f s",
	    TOPIC_TEXT(j->topic), (unsigned long long)j->message.id,
	    all->reader == NULL ? "command " : "",
	    all->reader == NULL ? all->o->command[0] : "",
	    all->reader == NULL ? ": " : "", what,
	    (double)delay / (double)BK_SECOND);
}
