/* worker_try.c - applies the rules for tries and dead letters to a worker's jobs. */
#include "api/worker_impl.h"

#include "base/backoff.h"
#include "client/hub/hub_encrypt.h"
#include "config/keys/keyring_file.h"
#include "config/opt/opt.h"

#include <bsd/string.h>
#include <inttypes.h>
#include <stdio.h>
#include <sysexits.h>

#define REASON_SIZE 64

static struct bk_bytes
topic_of(const struct bk_api_job *j)
{
	return (bk_text_bytes(j->source->name));
}

/* Describe the result of a job's last try, using `buffer` if necessary. */
static const char *
describe(const struct bk_api_job *j, char buffer[REASON_SIZE])
{
	char limit[32];

	if (j->reason != NULL)
		return (j->reason);
	switch (j->tries.status) {
	case -1:
		return (bk_tries_describe_unknown(&j->tries));
	case BK_EXIT_TIMED_OUT:
		bk_print_time(limit, sizeof(limit),
		    j->source->worker->time_limit);
		(void)snprintf(buffer, REASON_SIZE, "timed out after %s",
		    limit);
		return (buffer);
	case EX_DATAERR:
		return ("rejected by the worker");
	case EX_TEMPFAIL:
		return ("postponed by the worker");
	default:
		return ("failed in the worker");
	}
}

/* The functions below handle the jobs in the list `dying`. */

static void
end_dying(struct bk_api_job *j, enum bk_hub_outcome_kind kind)
{
	struct bk_worker *w = j->source->worker;

	bk_api_job_end(bk_job_list_remove(&w->dying, j), kind, 0);
	if (w->is_closing)
		bk_event_signal(&w->progress);
}

static void
move(void *job)
{
	struct bk_api_job *j = job;

	bk_timer_free(j->timer);
	j->timer = NULL;
	bk_dead_letter_move(&j->source->worker->dead_letters, &j->move, j);
}

static void
move_later(struct bk_api_job *j, int64_t delay_max)
{
	if ((j->timer = bk_timer_new(j->source->worker->c->loop, move, j)) ==
	    NULL)
		bk_api_worker_out_of_memory(j->source->worker);
	else
		bk_timer_set(j->timer,
		    bk_backoff(&j->error_delay, BK_RETRY_DELAY_FIRST,
			delay_max));
}

static void
describe_dead(const void *job, struct bk_dead_job *out)
{
	const struct bk_api_job *j = job;
	char buffer[REASON_SIZE];

	out->source = topic_of(j);
	out->message = &j->message;
	out->tries = j->tries.failed;
	(void)strlcpy(out->reason, describe(j, buffer), sizeof(out->reason));
}

static bool
may_proceed(void *job)
{
	struct bk_api_job *j = job;

	if (!bk_api_job_is_ours(j))
		end_dying(j, BK_OUTCOME_RETURNED);
	else if (bk_hub_attachment(j->source->sub).active)
		return (true);
	else /* Another worker may have the job by now. */
		move_later(j, BK_RECONNECT_POLL_MAX);
	return (false);
}

static void
on_move_failed(void *job, enum bk_status status)
{
	struct bk_api_job *j = job;
	struct bk_worker *w = j->source->worker;

	if (w->is_closing && status != BK_OK) {
		w->unstored = status;
		end_dying(j, BK_OUTCOME_RETURNED);
	} else {
		move_later(j, BK_RETRY_DELAY_MAX);
	}
}

static void
on_moved(void *job)
{
	end_dying(job, BK_OUTCOME_DONE);
}

const struct bk_dead_letter_ops bk_api_dead_letter_ops = {describe_dead,
    may_proceed, on_move_failed, on_moved};

/* Publish a job to the dead-letter topic, and then acknowledge it. */
static void
give_up(struct bk_api_job *j)
{
	bk_job_list_add(&j->source->worker->dying, j);
	move(j);
}

/* The functions below handle the end of a try. */

static void
fail(struct bk_api_job *j, int64_t now)
{
	struct bk_worker *w = j->source->worker;
	int64_t delay = bk_tries_fail(&j->tries, &w->rule);
	uint64_t id = j->message.id;
	char buffer[REASON_SIZE];

	if (!bk_tries_are_over(&j->tries, &w->rule, &w->dead_letters,
		topic_of(j))) {
		if (j->tries.status != EX_TEMPFAIL)
			bk_log_ratelimited(&w->failures, now, BK_LOG_WARNING,
			    "%s: message %" PRIu64 ": %s; retrying in %.1f s",
			    j->source->name, id, describe(j, buffer),
			    (double)delay / (double)BK_SECOND);
		bk_api_job_end(j, BK_OUTCOME_FAILED, delay);
	} else if ((delay = bk_tries_rest(&j->tries, &w->rule, &j->message)) >
	    0) {
		bk_dead_letter_log_rest(&w->dead_letters, topic_of(j), id,
		    delay);
		bk_api_job_end(j, BK_OUTCOME_FAILED, delay);
	} else {
		bk_api_job_report(j,
		    bk_tries_outcome(&j->tries, id, BK_OUTCOME_TRIED, 0));
		give_up(j);
	}
}

void
bk_api_job_conclude(struct bk_api_job *j, int64_t now)
{
	struct bk_worker *w = j->source->worker;

	if (w->suspect == j) {
		w->suspect = NULL;
		bk_holder_wake(w->holder);
	}
	if (j->tries.status != -1) {
		bk_retry_ended(&w->rule, j->tries.status, now);
		w->limits = bk_retry_limits(&w->rule, now);
	}
	if (j->tries.status == EX_OK)
		bk_api_job_end(j, BK_OUTCOME_DONE, 0);
	else if (j->tries.status == -1 || !bk_api_job_is_ours(j))
		bk_api_job_end(j, BK_OUTCOME_RETURNED, 0);
	else
		fail(j, now);
}

/* The functions below handle the arrival of a job. */

/* A message that cannot be decrypted ends the worker, and stays for one with the key. */
static bool
decrypt(const struct bk_job_source *s, struct bk_hub_message *m)
{
	struct bk_worker *w = s->worker;
	enum bk_status status =
	    bk_hub_decrypt(w->settings.keyring, bk_text_bytes(s->name), m);
	char why[BK_API_TEXT];

	if (status == BK_OK)
		return (true);
	(void)snprintf(why, sizeof(why), "%s: message %" PRIu64 ": %s", s->name,
	    m->id,
	    status == BK_ESEALED || status == BK_EPLAIN ?
		bk_api_status_text(w->c, status) :
		bk_decrypt_status_text(w->settings.keyring, status));
	bk_api_worker_fail(w, bk_api_result(status), why);
	return (false);
}

/* Return true if a message is acknowledged without a try. */
static bool
is_omitted(const struct bk_job_source *s, const struct bk_hub_message *m)
{
	struct bk_worker *w = s->worker;
	struct bk_bytes topic = bk_text_bytes(s->name);

	return (bk_id_set_has(&s->skipped, m->id) ||
	    (w->pattern != NULL &&
		strcmp(s->name, w->dead_letter_topic) == 0) ||
	    bk_dead_letter_is_omitted(&w->dead_letters, topic, m));
}

bool
bk_api_job_arrived(void *source, const struct bk_hub_response *delivery)
{
	struct bk_job_source *s = source;
	struct bk_worker *w = s->worker;
	struct bk_hub_message m = delivery->message;
	struct bk_api_job *j;

	if (is_omitted(s, &m)) {
		bk_holder_conclude(w->holder, s,
		    &(struct bk_hub_outcome){.id = m.id,
			.kind = BK_OUTCOME_DONE});
		return (true);
	}
	if (!decrypt(s, &m))
		return (false);
	if ((j = bk_api_job_new(s, delivery, &m)) == NULL) {
		bk_api_worker_out_of_memory(w);
		return (false);
	}
	if (bk_tries_are_over(&j->tries, &w->rule, &w->dead_letters,
		topic_of(j))) {
		give_up(j);
		return (true);
	}
	if (j->tries.is_suspect)
		w->suspect = j;
	w->has_untaken = true;
	bk_job_list_add(&w->waiting, j);
	bk_api_worker_schedule(w);
	return (true);
}
