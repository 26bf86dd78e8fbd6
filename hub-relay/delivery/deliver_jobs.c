/*
 * deliver_jobs.c - keeps an attachment and its subscription's job list in step.
 *
 * Every attachment skips the messages that the list has as finished. An
 * attachment with individual outcomes also adds each message that it delivers
 * to the list.
 */
#include "hub-relay/delivery/deliver_impl.h"

#include "hub-relay/subscriptions/backlog.h"

#include <sys/param.h>

struct job_list *
attachment_jobs(const struct attachment *a)
{
	if (a->is_transient || a->state == ATTACHMENT_EVICTED)
		return (NULL);
	return (
	    jobs_of(topics_jobs(a->deliver->topics), a->topic, a->subscriber));
}

/* A transient attachment has finished nothing, but a bound applies to it too. */
uint64_t
attachment_next_unfinished(const struct attachment *a, uint64_t id)
{
	const struct deliver *d = a->deliver;
	uint64_t bound = backlog_bound(d->topics, a->topic), first, needed;
	const struct sub *sub = a->is_transient ?
	    NULL :
	    topics_sub_find(d->topics, a->topic, a->subscriber);
	struct backlog b;

	if (sub != NULL) {
		b = backlog_of(d->topics, a->topic, sub, bound);
		return (backlog_next(&b, id));
	}
	if (bound == 0 ||
	    (first = topics_count_back(d->topics, a->topic, bound)) <= id)
		return (id);
	needed = d->events.next_needed(d->arg, a->topic, id);
	return (MIN(first, needed));
}

/* Add the message `m` to an attachment's job list, and count it as delivered. Return
 * the job and set *l to its list. */
static struct job *
add_job(struct attachment *a, const struct record *m, struct job_list **l)
{
	struct job *j;

	*l =
	    jobs_open(topics_jobs(a->deliver->topics), a->topic, a->subscriber);
	j = jobs_get(*l, m->id);
	if (m->id > (*l)->frontier) {
		(*l)->frontier = m->id;
		jobs_touch(*l, NULL);
	}
	a->sent = m->id;
	a->next = m->id + 1;
	return (j);
}

struct bk_hub_response
attachment_job_delivery(const struct attachment *a, const struct job *j,
    struct bk_bytes body, uint32_t count)
{
	const struct deliver *d = a->deliver;
	struct bk_hub_response r = {.has_message = true,
	    .topic = topics_name(d->topics, a->topic),
	    .subscriber = intern_text(d->hub->names, a->subscriber),
	    .delivery = count,
	    .tries = j->tries,
	    .suspect = j->suspect,
	    .had_last_try = j->last_try && !j->started};

	if (j->tries > 0) {
		int64_t age_ms = j->first_try_ms != 0 ?
		    d->events.age(d->arg, j->first_try_ms) :
		    0;

		r.tried_ms = (uint64_t)MAX(age_ms, 1);
	}
	/* Decoding cannot fail, because a hub encoded the message. */
	(void)bk_hub_message_decode(body, &r.message);
	return (r);
}

bool
attachment_send_job(struct attachment *a, const struct record *m)
{
	const struct job_queue_ops *queue_ops =
	    client_streams(a->client)->queue_ops;
	struct bk_hub_response r;
	struct job_list *l;
	struct job *j = add_job(a, m, &l);

	if (queue_ops != NULL) {
		if (a->delivery > 0)
			j->deliveries = MAX(j->deliveries, a->delivery - 1U);
		a->delivery = 0;
		queue_ops->take(a, l, j, m);
		return (true);
	}
	/* A reconnected consumer already has the jobs that wait for a retry. */
	if (j->state != JOB_OPEN || j->due_ms == 0 || j->keeps_place ||
	    j->holder != a->client_id)
		job_assign(l, j, JOB_SENT, a->client_id, a->deliver->now_ms);
	a->outstanding = l->nsent;
	if (j->tries == 0 && j->deliveries == 0 && !j->suspect &&
	    !j->chose_delay)
		return (false);
	r = attachment_job_delivery(a, j, m->body,
	    MAX(a->delivery, j->deliveries + 1));
	if (j->chose_delay)
		r.wait_ms = (uint64_t)MAX(j->due_ms - attachment_clock(a), 0);
	attachment_send_response(a, &r);
	return (true);
}

void
attachment_skip_jobs(const struct attachment *a, uint64_t id)
{
	struct job_list *l = attachment_jobs(a);

	if (l == NULL)
		return;
	jobs_finish(l, a->next, id - 1);
	if (a->individual && id - 1 > l->frontier) {
		l->frontier = id - 1;
		jobs_touch(l, NULL);
	}
}

void
deliver_finished(struct attachment *a, uint32_t n)
{
	const struct job_list *l = attachment_jobs(a);

	if (a->individual)
		a->outstanding = l != NULL ? l->nsent : 0;
	a->deliver->hub->counters.consumed += n;
	if (!a->is_transient) {
		a->unstored += n;
		a->unlogged += n;
	}
	attachment_unblock(a);
}

void
attachment_release_jobs(const struct attachment *a)
{
	const struct client_streams *streams = client_streams(a->client);
	struct job_list *l = attachment_jobs(a);
	struct job *j;

	if (l == NULL)
		return;
	if (l->queue != NULL)
		streams->queue_ops->detach(l);
	if (streams->is_frozen)
		jobs_revoke(l, a->client_id);
	JOBS_FOREACH(j, l)
		if (j->state == JOB_SENT || j->state == JOB_LOADED)
			job_set_state(l, j, JOB_OPEN);
	/* Logging a list moves the position past its finished jobs. */
	if (!l->dirty && jobs_is_empty(l))
		jobs_free(l);
}
