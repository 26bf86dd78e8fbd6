/* worker_job.c - turns the deliveries of a worker into jobs, and stores them. */
#include "api/worker/worker_impl.h"

#include "client/hub/hub_consumer.h"
#include "client/hub/hub_encrypt.h"
#include "client/worker/job_key.h"
#include "config/keys/keyring_file.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

void
bk_job_list_add(struct bk_job_list *list, struct bk_api_job *j)
{
	TAILQ_INSERT_TAIL(&list->jobs, j, link);
	list->count++;
}

struct bk_api_job *
bk_job_list_remove(struct bk_job_list *list, struct bk_api_job *j)
{
	TAILQ_REMOVE(&list->jobs, j, link);
	list->count--;
	return (j);
}

void
bk_job_list_move(struct bk_job_list *to, struct bk_job_list *from)
{
	TAILQ_CONCAT(&to->jobs, &from->jobs, link);
	to->count += from->count;
	from->count = 0;
}

void
bk_api_job_release(struct bk_job_base *job)
{
	struct bk_api_job *j = (struct bk_api_job *)job;

	if (--j->references > 0)
		return;
	free(j->details);
	free(j->reason);
	free(j);
}

void
bk_api_worker_schedule(struct bk_worker *w)
{
	if (!w->is_scheduled &&
	    bk_loop_later(w->c->loop, w->round.run, w) == -1)
		bk_timer_set(w->timer, 0);
	w->is_scheduled = true;
}

void
bk_api_worker_fail(struct bk_worker *w, int result, const char *why)
{
	if (w->error != BK_OK)
		return;
	w->error = bk_api_fail(w->why, result, "%s", why);
	w->may_have_lost = true;
	bk_event_signal(&w->progress);
	bk_holder_wake(w->holder);
	bk_api_worker_schedule(w);
}

void
bk_api_worker_out_of_memory(void *worker)
{
	bk_api_worker_fail(worker, BK_SYSTEM, "out of memory");
}

/* Copy a delivery, whose decrypted message is `m`. Return NULL if out of memory. */
static struct bk_api_job *
new_job(struct bk_job_source *source, const struct bk_hub_response *delivery,
    const struct bk_hub_message *m)
{
	struct bk_worker *w = source->worker;
	struct bk_bytes topic = bk_text_bytes(source->name);
	struct bk_details *details = NULL;
	struct bk_buf key = {0};
	struct bk_api_job *j = malloc(sizeof(*j) + bk_job_content_size(m));

	if (bk_job_key(topic, m, &key) == 0)
		details = bk_api_details_new(topic, m, bk_buf_content(&key),
		    (uint64_t)delivery->tries + 1, NULL);
	bk_buf_fini(&key);
	if (details == NULL || j == NULL) {
		free(details);
		free(j);
		return (NULL);
	}
	*j = (struct bk_api_job){
	    .visible = {.id = m->id,
		.time_ms = m->time_ms,
		.time_limit_ms = (w->time_limit + BK_MS - 1) / BK_MS,
		.data = j->content,
		.size = m->body.len,
		.details = details},
	    .references = 1,
	    .source = source,
	    .details = details,
	    .since = bk_clock_coarse(),
	    .is_risky = w->jobs.isolates &&
		(delivery->delivery > 1 || delivery->suspect),
	};
	if (bk_api_limit_add(j, &delivery->message) == -1) {
		bk_api_job_release(&j->base);
		return (NULL);
	}
	bk_job_add(&w->jobs, &j->base, topic, delivery, m, j->content);
	return (j);
}

/* A message that cannot be decrypted ends the worker, and stays for one with the key. */
static bool
decrypt(const struct bk_job_source *s, struct bk_hub_message *m)
{
	struct bk_worker *w = s->worker;
	enum bk_status status =
	    bk_hub_decrypt(w->settings.keyring, bk_text_bytes(s->name), m);
	char why[BK_API_TEXT];

	if (status == BK_OK && w->settings.keyring != NULL)
		bk_hub_sub_decrypted(s->sub);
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
	    bk_id_set_has(&s->finished, m->id) ||
	    (w->pattern != NULL &&
		strcmp(s->name, w->dead_letter_topic) == 0) ||
	    bk_dead_letter_is_omitted(&w->jobs.dead_letters, topic, m));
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
	if ((j = new_job(s, delivery, &m)) == NULL) {
		bk_api_worker_out_of_memory(w);
		return (false);
	}
	bk_job_arrived(&j->base, 0);
	w->has_untaken |= w->jobs.count[BK_JOB_READY] > 0;
	bk_api_worker_schedule(w);
	return (true);
}
