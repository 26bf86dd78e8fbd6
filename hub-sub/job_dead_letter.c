/* job_dead_letter.c - gives a job up, and moves it to the dead-letter topic. */
#include "hub-sub/jobs_impl.h"

#include "hub-sub/jobs.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sysexits.h>

void
job_describe(const struct job *j, char *text, size_t size)
{
	if (j->status == -1)
		(void)snprintf(text, size, "%s",
		    j->suspect ? "its consumer died" : "result unknown");
	else if (j->e->reader == NULL)
		command_describe(&j->command, text, size);
	else
		(void)snprintf(text, size, "%s by the reader",
		    j->status == EX_DATAERR ? "rejected" : "handed back");
}

static void
dead_letter_failed(struct job *j, const char *why)
{
	dead_letter_log_error(&j->e->dead_letters, j->topic, j->message.id,
	    why);
	job_retry_after_error(j, RETRY_DELAY_MAX);
}

static void
on_retained(void *arg, enum bk_status status,
    const struct bk_hub_response *response)
{
	struct job *j = arg;
	char reason[64];

	(void)response;
	assert(j->state == DEAD_LETTER);
	if (!job_may_proceed(j))
		return;
	job_describe(j, reason, sizeof(reason));
	if (status != BK_OK)
		dead_letter_failed(j, bk_status_text(status));
	else if (dead_letter_publish(j->topic, &j->message, reason, j) == 0)
		return;
	else if (errno == EAGAIN)
		job_retry_after_error(j, RETRY_DELAY_MAX);
	else
		dead_letter_failed(j, strerror(errno));
}

void
job_start_dead_letter(struct job *j)
{
	j->dead = true;
	job_set_state(j, DEAD_LETTER);
	if (dead_letter_stays(j->topic, &j->message))
		job_end(j, BK_OUTCOME_DONE, 0);
	else if (job_may_proceed(j) &&
	    dead_letter_retain(j->e->base.run, on_retained, j) == -1)
		dead_letter_failed(j, strerror(errno));
}

void
jobs_published(void *arg, void *tag, enum bk_status status, uint64_t id)
{
	struct job *j = tag;
	char result[64];

	(void)arg;
	(void)id;
	assert(j->state == DEAD_LETTER);
	if (status != BK_OK) {
		dead_letter_failed(j, bk_status_text(status));
		return;
	}
	job_describe(j, result, sizeof(result));
	dead_letter_log_move(&j->e->dead_letters, j->topic, j->message.id,
	    j->tries, result);
	job_end(j, BK_OUTCOME_DONE, 0);
}

bool
job_is_dead(const struct job *j)
{
	int64_t max = options_of(j->e)->max_tries;

	return ((j->status == EX_DATAERR || (max != 0 && j->tries >= max)) &&
	    dead_letter_allowed(&j->e->dead_letters, j->topic));
}
