/* request.c - holds the calls in a limited client's queue, and their replies. */
#include "bk-bookied/bk-gate/gate.h"

#include <assert.h>
#include <stdlib.h>

void
gate_request_withdraw(struct gate_request *r)
{
	growth_settle(&r->account->growth, r->claim, BK_EVERSION);
	r->claim = (struct growth_claim){};
	if (r->call != nullptr)
		bk_meta_call_free(r->call);
	r->call = nullptr;
}

void
gate_request_free(struct gate_request *r)
{
	assert(r->state != REQUEST_IN_STORE && r->fiber == nullptr);
	gate_request_withdraw(r);
	TAILQ_REMOVE(&r->client->queue, r, next);
	r->account->nrequests--;
	bk_buf_fini(&r->frame);
	bk_buf_fini(&r->output);
	free(r);
}

size_t
gate_queue_bytes(const struct gate_client *c)
{
	const struct gate_request *r;
	size_t bytes = 0;

	TAILQ_FOREACH(r, &c->queue, next)
		bytes += bk_buf_len(&r->frame) + bk_buf_len(&r->output);
	return (bytes);
}

void
gate_queue_wake(struct gate_client *c)
{
	if (!c->is_closed && c->waker != nullptr)
		bk_timer_set(c->waker, 0);
}

void
gate_queue_set_writer(struct gate_client *c, bool is_writer)
{
	if (is_writer && !c->is_writer)
		TAILQ_INSERT_TAIL(&c->gate->writers, c, next_writer);
	else if (!is_writer && c->is_writer)
		TAILQ_REMOVE(&c->gate->writers, c, next_writer);
	c->is_writer = is_writer;
}

void
gate_queue_cancel(struct gate_client *c)
{
	struct gate_request *r;

	TAILQ_FOREACH(r, &c->queue, next)
		bk_fiber_cancel(&r->fiber);
	gate_queue_set_writer(c, false);
	bk_timer_free(c->waker);
	c->waker = nullptr;
}
