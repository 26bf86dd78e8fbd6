/*
 * calls.c - passes the calls of clients to the store, and their results and events back.
 *
 * The calls of a client with all rights go to the store at once. Those of a limited
 * client pass through queue.c first.
 */
#include "bk-bookied/gate/gate.h"
#include "meta/store/meta_queue.h"

#include <stdlib.h>

#define SEQUENCE_DIGITS 10

/* A call of a client with all rights. */
struct direct_call {
	struct gate_client *client;
	struct bk_meta_call *call;
};

/* Update the totals after c->watches, which had `before` entries, has changed. */
static void
count_watches(struct gate_client *c, size_t before)
{
	c->session->account->nwatches += c->watches.n - before;
	c->gate->nwatches += c->watches.n - before;
}

/* An event must follow the reply that has set its watch, even if that reply is held back. */
static void
send_event(struct gate_client *c, const struct bk_gate_frame *f)
{
	struct gate_request *r;

	TAILQ_FOREACH_REVERSE(r, &c->queue, gate_requests, next)
		if (r->state == REQUEST_DONE)
			break;
	if (r != nullptr)
		gate_request_append(r, f);
	else
		gate_client_send(c, f);
}

static void
on_event(void *arg, enum bk_watch_event event, const char *path)
{
	struct gate_client *c = arg;
	size_t before = c->watches.n;

	bk_watches_fire(&c->watches, path, event);
	count_watches(c, before);
	while (bk_watches_deliver(&c->watches))
		continue;
	if (c->watches.n == before)
		return;
	if (c->is_limited && !rules_allow_event(c->rules, path))
		gate_client_close(c);
	send_event(c,
	    &(struct bk_gate_frame){.type = BK_GATE_EVENT,
		.event = event,
		.path = path});
}

/* Mirror the watch that a call has set. */
static void
note_watch(struct gate_client *c, const struct bk_meta_call *call,
    enum bk_status status)
{
	struct bk_watch watch = {bk_gate_wants_watch, NULL};
	size_t before = c->watches.n;
	enum bk_watch_kind kind;

	if (!bk_gate_sets_watch(call, status, &kind))
		return;
	if (bk_watches_add(&c->watches, call->path, kind, watch,
		&(struct bk_watch_seen){0}) == -1)
		gate_client_close(c);
	else
		count_watches(c, before);
}

bool
gate_call_reply(struct gate_client *c, const struct bk_meta_call *call,
    enum bk_status status, const struct bk_meta_reply *reply,
    struct bk_gate_frame *f)
{
	/* Earlier reads may still be pending on the failed link, so close the connection. */
	if (!c->gate->is_embedded && bk_response_lost(status))
		gate_client_dismiss(c, status);
	if (c->is_closed)
		return (false);
	*f = (struct bk_gate_frame){.type = BK_GATE_REPLY,
	    .status = status,
	    .why = "",
	    .reply = *reply};
	if (c->is_limited && status == BK_OK)
		rules_filter(c->rules, call, &f->reply);
	note_watch(c, call, status);
	return (true);
}

size_t
gate_call_ephemeral_bytes(const struct bk_meta_call *call)
{
	size_t n = 0;

	if (call->node == BK_NODE_EPHEMERAL ||
	    call->node == BK_NODE_EPHEMERAL_SEQUENTIAL)
		n = strlen(call->path) + SEQUENCE_DIGITS;
	for (size_t i = 0; i < call->nops; i++)
		if (call->ops[i].node == BK_NODE_EPHEMERAL)
			n += strlen(call->ops[i].path);
	return (n);
}

void
gate_call_submit(struct gate_client *c, struct bk_meta_call *call,
    bk_meta_cb *cb, void *arg)
{
	call->cb = cb;
	call->arg = arg;
	if (call->watch.fn != NULL)
		call->watch = (struct bk_watch){on_event, c};
	c->session->may_own_nodes |=
	    c->gate->is_embedded && gate_call_ephemeral_bytes(call) > 0;
	c->ncalls++;
	bk_meta_queue_submit(c->tree.meta, call);
}

static void
on_result(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct direct_call d = *(struct direct_call *)arg;
	struct bk_gate_frame f;

	free(arg);
	if (gate_call_reply(d.client, d.call, status, reply, &f))
		gate_client_send(d.client, &f);
	d.client->ncalls--;
	gate_client_update(d.client);
}

void
gate_call_directly(struct gate_client *c, struct bk_meta_call *call)
{
	struct direct_call *d = malloc(sizeof(*d));

	if (d == NULL) {
		bk_meta_call_free(call);
		gate_client_close(c);
		return;
	}
	*d = (struct direct_call){c, call};
	call->guest = c->session->id;
	gate_call_submit(c, call, on_result, d);
}

void
gate_calls_cancel(struct gate_client *c)
{
	size_t before = c->watches.n;

	bk_fiber_cancel(&c->fiber);
	gate_queue_cancel(c);
	if (c->tree.meta != NULL)
		bk_meta_unwatch(c->tree.meta, on_event, c);
	bk_watches_fini(&c->watches);
	count_watches(c, before);
	if (c->rules != NULL)
		rules_peer_free(c->rules);
	c->rules = NULL;
}
