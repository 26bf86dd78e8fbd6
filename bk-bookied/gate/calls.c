/*
 * calls.c - passes the calls of clients to the store, and their results and events back.
 *
 * The calls of a client with all rights go to the store at once. Those of a limited
 * client run one at a time, because each check must see the effect of the previous call.
 * The client still sends them without waiting.
 */
#include "bk-bookied/gate/gate.h"
#include "meta/store/meta_queue.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define LIMITED_REQUEST_MAX (256 << 10)
#define SEQUENCE_DIGITS 10

/* A call that is in the store. */
struct request {
	struct gate_client *client;
	struct bk_meta_call *call;
};

static void
respond(struct gate_client *c, enum bk_status status,
    const struct bk_meta_reply *reply, const char *why)
{
	if (*why != '\0')
		gate_client_log_refusal(c, why);
	gate_client_send(c,
	    &(struct bk_gate_frame){.type = BK_GATE_REPLY,
		.status = status,
		.why = why,
		.reply = *reply});
}

/* Update the totals after c->watches, which had `before` entries, has changed. */
static void
count_watches(struct gate_client *c, size_t before)
{
	c->session->account->nwatches += c->watches.n - before;
	c->gate->nwatches += c->watches.n - before;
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
	gate_client_send(c,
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

static void
deliver(struct gate_client *c, const struct bk_meta_call *call,
    enum bk_status status, struct bk_meta_reply reply)
{
	if (c->is_limited && status == BK_OK)
		rules_filter(c->rules, call, &reply);
	note_watch(c, call, status);
	respond(c, status, &reply, "");
}

static bool
is_batched(const struct gate_client *c, const struct bk_meta_call *call)
{
	return (
	    c->gate->is_embedded && c->is_limited && !bk_meta_call_reads(call));
}

/* Let all waiting writes into the store together, so that they share one commit. */
static void
release_writers(struct gate *gate)
{
	struct gate_client *c;

	while ((c = TAILQ_FIRST(&gate->writers)) != NULL) {
		TAILQ_REMOVE(&gate->writers, c, next_writer);
		bk_event_complete(&c->step, BK_OK);
	}
}

static void
on_result(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct request r = *(struct request *)arg;
	struct gate_client *c = r.client;

	free(arg);
	/* Earlier reads may still be pending on the failed link, so close the connection. */
	if (!c->gate->is_embedded && bk_response_lost(status))
		gate_client_dismiss(c, status);
	c->is_stale =
	    status == BK_EVERSION && reply->failed == BK_META_STALE_PREMISE;
	if (!c->is_closed && !c->is_stale)
		deliver(c, r.call, status, *reply);
	if (is_batched(c, r.call) && --c->gate->nwrites == 0)
		release_writers(c->gate);
	if (c->is_limited && !c->is_closed) {
		growth_settle(&c->session->account->growth, c->claim, status);
		bk_event_complete(&c->step, BK_OK);
	}
	c->ncalls--;
	gate_client_update(c);
}

/* Return the total path length of the ephemeral nodes that the call creates. */
static size_t
ephemeral_bytes(const struct bk_meta_call *call)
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

static void
submit(struct gate_client *c, struct bk_meta_call *call)
{
	struct request *r = malloc(sizeof(*r));

	if (r == NULL) {
		bk_meta_call_free(call);
		gate_client_close(c);
		return;
	}
	*r = (struct request){c, call};
	call->cb = on_result;
	call->arg = r;
	if (call->watch.fn != NULL)
		call->watch = (struct bk_watch){on_event, c};
	c->session->may_own_nodes |=
	    c->gate->is_embedded && ephemeral_bytes(call) > 0;
	c->gate->nwrites += is_batched(c, call);
	c->ncalls++;
	bk_meta_queue_submit(c->tree.meta, call);
}

static enum bk_status
check(struct gate_client *c, struct bk_meta_call *call, char why[RULES_WHY])
{
	uint32_t max_watches = gate_client_limit(c, BK_MAX_WATCHES);
	enum bk_status status;

	if (bk_buf_len(&c->frame) > LIMITED_REQUEST_MAX) {
		(void)snprintf(why, RULES_WHY,
		    "a request of %zu bytes exceeds this key's limit of %d",
		    bk_buf_len(&c->frame), LIMITED_REQUEST_MAX);
		return (BK_ETOOBIG);
	}
	if (call->watch.fn != NULL &&
	    c->session->account->nwatches >= max_watches) {
		(void)snprintf(why, RULES_WHY,
		    "this key has reached its limit of watches; give it more than "
		    "max-watches=%" PRIu32,
		    max_watches);
		return (BK_ETOOBIG);
	}
	/* Another gate may have made a change that this server has not applied yet. */
	if (!c->gate->is_embedded && !bk_meta_call_reads(call))
		bk_meta_sync(c->tree.meta, "/", bk_meta_ignore, NULL);
	status = rules_check(c->rules, call, why);
	if (status != BK_OK || c->is_closed || c->gate->is_embedded)
		return (status);
	if ((status = gate_link_reserve(c->session, ephemeral_bytes(call))) ==
	    BK_ETOOBIG)
		(void)snprintf(why, RULES_WHY,
		    "this session holds too many locks; divide its logs "
		    "among several processes");
	return (status);
}

static void
await_turn(struct gate_client *c, const struct bk_meta_call *call)
{
	struct gate *gate = c->gate;

	if (!is_batched(c, call) || gate->nwrites == 0)
		return;
	TAILQ_INSERT_TAIL(&gate->writers, c, next_writer);
	if (bk_event_wait(gate->store->env, &c->step, BK_FOREVER) != BK_OK)
		TAILQ_REMOVE(&gate->writers, c, next_writer);
}

/* Check and run the call in c->frame. A check may change the call, so each attempt
 * decodes it again. */
static void
try_call(struct gate_client *c)
{
	char why[RULES_WHY] = "";
	struct bk_gate_frame f;
	enum bk_status status = bk_gate_decode(bk_buf_content(&c->frame), &f);

	c->is_stale = false;
	if (status == BK_OK) {
		f.call->guest = c->session->id;
		status = check(c, f.call, why);
	}
	if (status == BK_OK && !c->is_closed)
		status = growth_claim(&c->session->account->growth, &c->tree,
		    &c->peer, f.call, &c->claim, why);
	if (status == BK_OK && !c->is_closed)
		await_turn(c, f.call);
	if (status == BK_OK && !c->is_closed) {
		submit(c, f.call);
		f.call = NULL;
		(void)bk_event_wait(c->gate->store->env, &c->step, BK_FOREVER);
	} else if (!c->is_closed) {
		respond(c, status,
		    &(struct bk_meta_reply){
			.failed = f.call != NULL ? f.call->reply.failed : 0},
		    why);
	}
	bk_gate_frame_fini(&f);
}

static void
run_limited(void *arg)
{
	struct gate_client *c = arg;

	do
		try_call(c);
	while (c->is_stale && !c->is_closed);
	bk_buf_fini(&c->frame);
	c->is_busy = false;
	if (!c->is_closed)
		gate_client_update(c);
}

void
gate_call(struct gate_client *c, struct bk_meta_call *call,
    struct bk_bytes bytes)
{
	c->gate->calls++;
	if (!c->is_limited) {
		call->guest = c->session->id;
		submit(c, call);
		return;
	}
	bk_meta_call_free(call);
	c->is_busy = true;
	if (bk_buf_put(&c->frame, bytes.data, bytes.len) == -1 ||
	    bk_fiber_run(c->gate->store->env, &c->fiber, run_limited, c) !=
		BK_OK)
		gate_client_close(c);
}

void
gate_calls_cancel(struct gate_client *c)
{
	size_t before = c->watches.n;

	bk_fiber_cancel(&c->fiber);
	if (c->tree.meta != NULL)
		bk_meta_unwatch(c->tree.meta, on_event, c);
	bk_watches_fini(&c->watches);
	count_watches(c, before);
	if (c->rules != NULL)
		rules_peer_free(c->rules);
	c->rules = NULL;
}
