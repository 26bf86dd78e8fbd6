/*
 * calls.c - passes the calls of clients to the store, and their results back.
 *
 * The calls of a client with all rights go to the store at once. Those of a limited
 * client pass through queue.c first.
 */
#include "bk-bookied/bk-gate/gate.h"
#include "meta/store/meta_queue.h"

#include "base/xalloc.h"

#include <stdlib.h>

#define SEQUENCE_DIGITS 10

/* A call of a client with all rights. */
struct direct_call {
	struct gate_client *client;
	struct bk_meta_call *call;
};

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
	gate_client_note_watch(c, call, status);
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
		call->watch = (struct bk_watch){gate_client_on_event, c};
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
	struct direct_call *d = xmalloc(sizeof(*d));

	*d = (struct direct_call){c, call};
	call->guest = c->session->id;
	gate_call_submit(c, call, on_result, d);
}
