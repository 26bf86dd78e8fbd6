/* try.c - passes a job to its command or the reader, and reports on the try. */
#include "hub-sub/jobs/jobs_impl.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "client/worker/job_key.h"
#include "config/opt/opt.h"
#include "hub-sub/print/output.h"
#include "hub-sub/print/print.h"

#include <errno.h>
#include <stdio.h>
#include <sysexits.h>

int
try_start(struct job *j)
{
	const struct bk_hub_response d = {.message = j->base.message,
	    .delivery = j->delivery};
	struct command_input input = {.topic = topic_name(j->topic),
	    .message = &j->base.message,
	    .delivery = d.delivery};
	struct bk_buf text = {0};
	int error;

	j->started = bk_clock_now();
	if (j->all->reader != NULL) {
		j->offset = output_offset(j->all->reader);
		(void)j->all->reader->ops->take(j->all->reader, j->topic, &d);
		return (0);
	}
	print_message(j->all->o, j->topic, &d, &text);
	input.text = bk_buf_content(&text);
	error = command_start(j->all->commands, &j->command, &input) == 0 ?
	    0 :
	    errno;
	bk_buf_fini(&text);
	return (error);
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

	if (all->reader != NULL && !bk_retry_is_limited(&all->machine.rule))
		return;
	start = bk_tries_start(&j->base.tries, j->base.message.id,
	    &all->machine.rule, is_serial, may_return);
	assignment_report(j->topic, &start);
}

void
try_set_result(struct job *j, int status, const char *delay)
{
	const char *why, *instead = "--retry-delay";

	j->base.tries.status = status;
	j->base.tries.chosen_delay = BK_NO_DELAY;
	if (delay == NULL)
		return;
	if (bk_parse_time(delay, &j->base.tries.chosen_delay, &why) == 0) {
		if (j->base.tries.chosen_delay <= BK_CHOSEN_DELAY_MAX)
			return;
		j->base.tries.chosen_delay = BK_CHOSEN_DELAY_MAX;
		why = "is too long";
		instead = "49d";
	}
	bk_log_ratelimited(&j->all->bad_delays, bk_clock_now(), BK_LOG_WARNING,
	    "%.*s: message %llu: invalid retry delay: '%.60s' %s; using %s instead",
	    TOPIC_TEXT(j->topic), (unsigned long long)j->base.message.id, delay,
	    why, instead);
}

void
try_describe(const struct bk_job_base *job, char *text, size_t size)
{
	const struct job *j = (const struct job *)job;

	if (j->all->reader == NULL)
		command_describe(&j->command, text, size);
	else
		(void)snprintf(text, size, "%s by the reader",
		    j->base.tries.status == EX_DATAERR ? "rejected" :
							 "handed back");
}

void
try_log(const struct job *j)
{
	char outcome[BK_DEAD_REASON_MAX + 1] = "done";
	struct bk_buf key = {0};

	if (!bk_log_shows(BK_LOG_INFO))
		return;
	if (j->base.tries.status != 0)
		try_describe(&j->base, outcome, sizeof(outcome));
	xcheck(bk_job_key(topic_name(j->topic), &j->base.message, &key));
	bk_log(BK_LOG_INFO, "job %.*s: try %u ended after %.3f s: %s",
	    (int)bk_buf_len(&key), (const char *)bk_buf_head(&key), j->delivery,
	    (double)(bk_clock_now() - j->started) / (double)BK_SECOND, outcome);
	bk_buf_fini(&key);
}
