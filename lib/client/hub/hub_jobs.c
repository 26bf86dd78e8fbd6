/* hub_jobs.c - sends an operator's queries about jobs. */
#include "client/hub/hub_jobs.h"

#include "client/hub/hub_impl.h"
#include "env/fiber.h"

#include <errno.h>
#include <sys/param.h>

struct pending {
	struct bk_hub_jobs_call *call;
	struct bk_event responded;
};

static enum bk_status
keep_result(struct bk_hub_jobs_call *c, struct bk_bytes result)
{
	bk_buf_consume(&c->storage, bk_buf_len(&c->storage));
	if (bk_buf_put(&c->storage, result.data, result.len) == -1)
		return (BK_ENOMEM);
	if (!bk_hub_jobs_result_decode(bk_buf_content(&c->storage), &c->result))
		return (BK_EPROTO);
	return (BK_OK);
}

static void
on_response(void *arg, enum bk_status status, const struct bk_hub_response *r)
{
	struct pending *p = arg;

	if (status == BK_OK)
		status = keep_result(p->call, r->result);
	bk_event_complete(&p->responded, status);
}

enum bk_status
bk_hub_jobs_send(struct bk_hub_jobs_call *c, enum bk_hub_type type)
{
	struct bk_hub_request r = {.type = type, .topic = c->topic};
	struct pending p = {.call = c};
	struct bk_buf query = {0};
	enum bk_status status;

	if (bk_hub_jobs_query_put(&c->query, &query) == -1)
		return (BK_ENOMEM);
	r.relay = bk_buf_content(&query);
	if (bk_hub_send_query(c->hub, NULL, &r, on_response, &p) == -1)
		status = errno == EMSGSIZE ? BK_ETOOBIG : BK_ENOMEM;
	else
		status = bk_event_wait(bk_loop_env(c->hub->loop), &p.responded,
		    BK_FOREVER);
	bk_buf_fini(&query);
	/* The outcome of a query that changes nothing is not in doubt. */
	if (status == BK_EOUTCOME && type != BK_HUB_REQ_REQUEUE &&
	    c->query.action == BK_STEER_COUNT)
		return (BK_EUNREACHABLE);
	return (status);
}

enum bk_status
bk_hub_jobs_list(struct bk_hub_jobs_call *c, enum bk_status (*visit)(void *arg),
    void *arg)
{
	struct bk_id_range *left = &c->query.within;
	enum bk_status status;

	while ((status = bk_hub_jobs_send(c, BK_HUB_REQ_JOBS)) == BK_OK &&
	    (status = visit(arg)) == BK_OK && c->result.next != 0) {
		if (c->result.next <= left->first)
			return (BK_EPROTO);
		left->first = c->result.next;
		left->last = MIN(left->last, c->result.last);
	}
	return (status);
}
