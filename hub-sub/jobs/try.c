/* try.c - passes a job to its command or the reader, and reports on the try. */
#include "hub-sub/jobs/jobs_impl.h"

#include "base/log/log.h"
#include "config/opt/opt.h"
#include "hub-sub/print/output.h"
#include "hub-sub/print/print.h"

#include <errno.h>
#include <stdio.h>
#include <sys/param.h>
#include <sysexits.h>

/* If this process disappears during a job's last try, the hub waits this long
 * before it lets another worker give the job up. Only the connection may have
 * broken. */
#define LAST_TRY_WAIT (10 * BK_SECOND)
/* The delay of an outcome is a 32-bit number of milliseconds. */
#define CHOSEN_DELAY_MAX (BK_SECOND * 86400 * 49)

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

struct bk_hub_outcome
try_outcome(const struct job *j, enum bk_hub_outcome_kind kind, int64_t delay)
{
	return ((struct bk_hub_outcome){.id = j->message.id,
	    .kind = kind,
	    .tries = j->tries,
	    .delay_ms = (uint32_t)MIN(delay / BK_MS, UINT32_MAX),
	    .status = (uint8_t)MAX(j->status, 0),
	    .is_chosen = delay > 0 && delay == j->chosen_delay});
}

void
try_report(const struct job *j, enum bk_hub_outcome_kind kind, int64_t delay)
{
	const struct bk_hub_outcome o = try_outcome(j, kind, delay);

	assignment_report(j->topic, &o);
}

void
try_report_start(const struct job *j, bool may_return)
{
	const struct jobs *all = j->all;
	const struct options *o = all->o;
	bool alone = j->suspect ||
	    (all->reader == NULL ? o->jobs == 1 :
				   o->shared && o->prefs.window == 1);
	int64_t delay = may_return ? LAST_TRY_WAIT : 0;

	if (all->reader != NULL && o->max_tries == 0)
		return;
	if (o->max_tries == 0 || j->tries + 1 < o->max_tries)
		delay = pace_retry_delay(o, j->tries + 1);
	try_report(j, alone ? BK_OUTCOME_STARTED_ALONE : BK_OUTCOME_STARTED,
	    delay);
}

void
try_set_result(struct job *j, int status, const char *delay)
{
	const char *why, *instead = "--retry-delay";

	j->status = status;
	j->chosen_delay = NO_DELAY;
	if (delay == NULL)
		return;
	if (bk_parse_time(delay, &j->chosen_delay, &why) == 0) {
		if (j->chosen_delay <= CHOSEN_DELAY_MAX)
			return;
		j->chosen_delay = CHOSEN_DELAY_MAX;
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
	if (j->status == -1)
		(void)snprintf(text, size, "%s",
		    j->suspect ? "its consumer died" : "result unknown");
	else if (j->all->reader == NULL)
		command_describe(&j->command, text, size);
	else
		(void)snprintf(text, size, "%s by the reader",
		    j->status == EX_DATAERR ? "rejected" : "handed back");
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
