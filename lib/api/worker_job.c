/* worker_job.c - stores the jobs of a worker, and reports their outcomes. */
#include "api/worker_impl.h"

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
bk_api_job_release(struct bk_api_job *j)
{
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

struct bk_api_job *
bk_api_job_new(struct bk_job_source *source,
    const struct bk_hub_response *delivery, const struct bk_hub_message *m)
{
	const struct bk_worker *w = source->worker;
	struct bk_details *details =
	    bk_api_details_new(bk_text_bytes(source->name), m,
		(uint64_t)delivery->tries + 1, NULL);
	struct bk_api_job *j =
	    malloc(sizeof(*j) + m->body.len + 1 + m->header.len);
	bool counts_tries = w->rule.max_tries != 0;
	uint8_t *header;

	if (details == NULL || j == NULL) {
		free(details);
		free(j);
		return (NULL);
	}
	header = j->content + m->body.len + 1;
	*j = (struct bk_api_job){
	    .visible = {.id = m->id,
		.time_ms = m->time_ms,
		.time_limit_ms = (w->time_limit + BK_MS - 1) / BK_MS,
		.data = j->content,
		.size = m->body.len,
		.details = details},
	    .references = 1,
	    .source = source,
	    .message = {.id = m->id,
		.body = {j->content, m->body.len},
		.header = {header, m->header.len}},
	    .details = details,
	    .tries = bk_tries_of(delivery, counts_tries),
	    .since = bk_clock_coarse(),
	    .is_risky =
		counts_tries && (delivery->delivery > 1 || delivery->suspect),
	};
	if (m->body.len > 0)
		memcpy(j->content, m->body.data, m->body.len);
	j->content[m->body.len] = '\0';
	if (m->header.len > 0)
		memcpy(header, m->header.data, m->header.len);
	return (j);
}

bool
bk_api_job_is_ours(const struct bk_api_job *j)
{
	const struct bk_job_source *s = j->source;

	if (s->worker->error == BK_FENCED || s->worker->error == BK_NOT_FOUND)
		return (false);
	return (bk_holder_has(s->worker->holder, s, j->message.id) &&
	    !bk_id_set_has(&s->skipped, j->message.id));
}

void
bk_api_job_report(const struct bk_api_job *j, struct bk_hub_outcome o)
{
	if (j->source->sub != NULL && bk_hub_report(j->source->sub, &o) == -1)
		bk_api_worker_out_of_memory(j->source->worker);
}

void
bk_api_job_end(struct bk_api_job *j, enum bk_hub_outcome_kind kind,
    int64_t delay)
{
	const struct bk_hub_outcome o =
	    bk_tries_outcome(&j->tries, j->message.id, kind, delay);
	struct bk_worker *w = j->source->worker;

	if (w->suspect == j)
		w->suspect = NULL;
	bk_holder_conclude(w->holder, j->source, &o);
	if (kind == BK_OUTCOME_FAILED && j->source->sub != NULL)
		bk_hub_track_outcomes(j->source->sub);
	bk_api_job_release(j);
}
