/*
 * v1.c - serves the requests that only clients of feature level 1 send. Later
 * clients report outcomes and try counts with BK_HUB_REQ_OUTCOMES.
 */
#include "hub-relay/shard/shard_impl.h"

#include "hub-relay/sharing/sharing.h"

/* The most try counts that a level 1 client can set for one subscription. */
#define COUNTS_MAX 131072

void
v1_outcomes(struct shard *s, struct client *c, const struct bk_hub_request *r)
{
	if (r->outcomes.len > 0)
		outcomes_apply(s, c, r, BK_HUB_LEVEL_1);
	worker_resume(c);
}

void
v1_get_tries(struct shard *s, struct client *c, const struct bk_hub_request *r)
{
	struct bk_hub_response response = {.txn_id = r->txn_id, .tries_end = 1};
	const struct job_list *l = NULL;
	const struct job *j;
	struct sub_key m;

	if (outcomes_sub(s, r, &m) != NULL)
		l = shard_jobs(s, m.topic, m.subscriber);
	if (l != NULL && l->n > 0)
		response.tries_end = l->items[l->n - 1].id + 1;
	if ((j = jobs_find(l, r->try_id)) != NULL)
		response.tries = j->tries;
	client_respond(c, &response);
}

void
v1_set_tries(struct shard *s, const struct bk_hub_request *r)
{
	struct sub_key m;
	const struct sub *sub = outcomes_sub(s, r, &m);
	struct job_list *l;
	struct job *j;

	if (sub == NULL ||
	    r->try_id <= topics_consumed(s->topics, m.topic, sub) ||
	    r->try_id > topics_at(s->topics, m.topic)->last ||
	    (l = jobs_open(topics_jobs(s->topics), m.topic, m.subscriber)) ==
		NULL)
		return;
	j = jobs_find(l, r->try_id);
	if (j == NULL && r->try_id > l->frontier && l->n < COUNTS_MAX)
		j = jobs_get(l, r->try_id);
	if (j != NULL)
		j->tries = r->tries;
	jobs_touch(l, j);
	if (r->tries > 1)
		position_flush(s, m.topic, m.subscriber);
}
