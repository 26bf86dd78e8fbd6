/*
 * rpc.c - implements struct bk_env with the loop's clock and timers,
 * libsodium's random bytes, and TCP or Unix socket connections to bookies.
 *
 * Requests use protocol v3 by default and are matched by transaction id.
 * Protocol v2 has a separate connection. Batch reads always use v2; adds and
 * ordinary reads use it if configured.
 *
 * Fencing reads always use v3. A v2 response does not identify which of two
 * reads of an entry it belongs to, so the response to an ordinary read could be
 * mistaken for confirmation of the fence.
 */
#include "loop/rpc/rpc.h"
#include "env/fiber.h"

#include "base/no_memory.h"
#include "base/os/clock.h"
#include "crypto/digest.h"
#include "loop/rpc/rpc_impl.h"

#include <errno.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#define ID_MAX 255

static struct bk_rpc *
rpc_of(struct bk_env *env)
{
	return ((struct bk_rpc *)env);
}

/* The functions below provide the clock, random bytes and timers. */

static int64_t
env_now(struct bk_env *env)
{
	(void)env;
	return (bk_clock_now());
}

static int64_t
env_wall_ms(struct bk_env *env)
{
	(void)env;
	return (bk_wall_ms());
}

static void
env_random(struct bk_env *env, void *out, size_t len)
{
	(void)env;
	randombytes_buf(out, len);
}

static struct bk_timer *
env_timer_new(struct bk_env *env, bk_timer_cb *cb, void *arg)
{
	return (bk_timer_new(rpc_of(env)->loop, cb, arg));
}

/* The functions below complete requests and run their callbacks. */

void
bk_rpc_discard(struct bk_rpc *rpc, struct bk_rpc_call *call)
{
	bk_link_forget(call);
	bk_calls_release(&rpc->calls, call);
}

/* Send the requests that waited while a new connection had the link to itself. */
static void
start_next_link(struct bk_rpc *rpc)
{
	rpc->starting = NULL;
	for (struct bk_peer *peer = rpc->peers; peer != NULL;
	     peer = peer->hh.next)
		for (int i = 0; i < BK_NLINKS; i++)
			bk_link_send_held(&peer->links[i]);
}

void
bk_rpc_complete(struct bk_rpc *rpc, struct bk_rpc_call *call,
    const struct bk_response *resp)
{
	bk_reply_cb *cb = call->cb;
	void *arg = call->arg;
	struct bk_link *link = call->link;
	bool is_wanted = !call->is_canceled, had_size = call->expected_size > 0;

	bk_rpc_discard(rpc, call);
	bk_link_send_held(link);
	if (link == rpc->starting && had_size)
		start_next_link(rpc);
	if (is_wanted)
		cb(arg, resp);
}

static void
complete_with_error(struct bk_rpc *rpc, struct bk_rpc_call *call,
    enum bk_status status)
{
	const struct bk_response resp = {
	    .op = call->op,
	    .version = call->is_v2 ? 2 : 3,
	    .status = status,
	    .ledger_id = call->ledger_id,
	    .entry_id = call->entry_id,
	};

	bk_rpc_complete(rpc, call, &resp);
}

/* Requests that fail during the callbacks are reported in the next loop iteration. */
void
bk_rpc_report_failures(void *arg)
{
	struct bk_rpc *rpc = arg;
	unsigned round = rpc->round++;
	struct bk_rpc_call *call;

	rpc->report_scheduled = false;
	while (
	    (call = TAILQ_FIRST(&rpc->failed)) != NULL && call->round == round)
		complete_with_error(rpc, call, call->status);
}

void
bk_rpc_fail(struct bk_rpc *rpc, struct bk_rpc_call *call, enum bk_status status)
{
	bk_link_forget(call);
	bk_rpc_call_enqueue(call, &rpc->failed);
	call->status = status;
	call->round = rpc->round;
	/*
	 * Schedule the callbacks of the failed requests. If scheduling fails
	 * for lack of memory, this request's callback runs later, from the timer.
	 */
	if (!rpc->report_scheduled &&
	    bk_loop_later(rpc->loop, bk_rpc_report_failures, rpc) == 0)
		rpc->report_scheduled = true;
}

/* The functions below look up bookies and send requests to them. */

static bool
is_bookie_id(const char *id)
{
	size_t len = strlen(id);

	if (len == 0 || len > ID_MAX)
		return (false);
	for (; *id != '\0'; id++) {
		if (*id <= ' ' || *id > '~' || *id == '/' || *id == ',')
			return (false);
	}
	return (true);
}

static struct bk_peer *
env_peer(struct bk_env *env, const char *bookie_id)
{
	struct bk_rpc *rpc = rpc_of(env);
	struct bk_peer *peer;
	size_t len = strlen(bookie_id);

	HASH_FIND_STR(rpc->peers, bookie_id, peer);
	if (peer != NULL || !is_bookie_id(bookie_id))
		return (peer);
	peer = calloc(1, sizeof(*peer) + len + 1);
	if (peer == NULL)
		return (NULL);
	memcpy(peer->id, bookie_id, len + 1);
	peer->rpc = rpc;
	for (int i = 0; i < BK_NLINKS; i++)
		bk_link_init(&peer->links[i], peer);
	HASH_ADD_STR(rpc->peers, id, peer);
	if (peer->hh.tbl != NULL)
		return (peer);
	free(peer);
	return (NULL);
}

static uint8_t
version_for(const struct bk_rpc *rpc, const struct bk_request *req)
{
	bool fences = (req->flags & BK_REQ_FENCE) != 0;
	unsigned requested = req->version;

	if (requested == 0)
		requested = rpc->config.version;
	if (req->op == BK_OP_BATCH_READ)
		return (2);
	/*
	 * Send a very large entry with protocol v2, which has less framing
	 * overhead. With v3, the request could exceed the frame limit of
	 * Apache's bookie. Only repair and recovery send such entries.
	 */
	if (req->op == BK_OP_ADD && req->body.len > BK_PORTABLE_ENTRY_MAX)
		return (2);
	if (requested == 2 &&
	    (req->op == BK_OP_ADD || (req->op == BK_OP_READ && !fences)))
		return (2);
	return (3);
}

static uint64_t
env_send(struct bk_env *env, struct bk_peer *peer,
    const struct bk_request *request, int64_t timeout_ns, bk_reply_cb *cb,
    void *arg)
{
	struct bk_rpc *rpc = rpc_of(env);
	struct bk_request req = *request;
	struct bk_rpc_call *call;
	int saved;

	call = bk_calls_alloc(&rpc->calls);
	if (call == NULL)
		return (0);
	req.version = version_for(rpc, request);
	req.txn_id = call->ticket;
	call->cb = cb;
	call->arg = arg;
	call->op = req.op;
	call->is_v2 = req.version != 3;
	call->has_key = req.master_key.len > 0;
	call->expects_denial = req.intent == BK_INTENT_READ_HUBS;
	call->ledger_id = req.ledger_id;
	call->entry_id = req.entry_id;
	call->link = &peer->links[call->is_v2 ? BK_LINK_V2 : BK_LINK_V3];
	call->is_poll = (req.flags & BK_REQ_PREVIOUS_LAC) != 0;
	call->expected_size = req.expected_size;
	call->timeout = timeout_ns;
	call->progress_at = bk_clock_coarse();
	bk_timeout_start(rpc, call);
	if (bk_link_send(call->link, call, &req) == 0)
		return (call->ticket);
	bk_no_memory_check();
	saved = errno;
	bk_rpc_discard(rpc, call);
	errno = saved;
	return (0);
}

static void
env_cancel(struct bk_env *env, uint64_t ticket)
{
	struct bk_rpc *rpc = rpc_of(env);
	struct bk_rpc_call *call = bk_calls_find(&rpc->calls, ticket);

	if (call == NULL)
		return;
	/* The response to a read that was sent will still occupy the link. */
	if (call->queue == &call->link->calls && !call->is_poll &&
	    bk_call_direction(call) == BK_DOWNLOAD)
		call->is_canceled = true;
	else
		bk_rpc_discard(rpc, call);
}

static int64_t
env_stalled(struct bk_env *env, uint64_t ticket)
{
	const struct bk_rpc_call *call =
	    bk_calls_find(&rpc_of(env)->calls, ticket);

	return (call != NULL ? call->stalled : 0);
}

static struct bk_flow
env_flow(struct bk_env *env, struct bk_peer *peer, enum bk_direction direction)
{
	return (bk_budget_flow(rpc_of(env), peer, direction));
}

static bool
env_run_until(struct bk_env *env, const bool *done, int64_t deadline)
{
	return (bk_loop_run_until(rpc_of(env)->loop, done, deadline));
}

static const struct bk_env_ops ops = {
    .now = env_now,
    .wall_ms = env_wall_ms,
    .random = env_random,
    .timer_new = env_timer_new,
    .timer_set = bk_timer_set,
    .timer_stop = bk_timer_stop,
    .timer_free = bk_timer_free,
    .run_until = env_run_until,
    .peer = env_peer,
    .send = env_send,
    .cancel = env_cancel,
    .stalled = env_stalled,
    .flow = env_flow,
};

struct bk_env *
bk_rpc_new(struct bk_loop *loop, const struct bk_rpc_config *config,
    bk_resolve_fn *resolve, void *arg)
{
	struct bk_rpc *rpc;

	if (sodium_init() == -1) {
		errno = ENOSYS;
		return (NULL);
	}
	rpc = calloc(1, sizeof(*rpc));
	if (rpc == NULL)
		return (NULL);
	rpc->env.ops = &ops;
	rpc->loop = loop;
	rpc->config = *config;
	rpc->conn_config = (struct bk_conn_config){
	    .max_frame = BK_FRAME_SLACK +
		(config->max_frame > 0 ? config->max_frame : BK_FRAME_DEFAULT),
	    .out_high = SIZE_MAX,
	    .frame_timeout = 30 * BK_SECOND,
	    .write_timeout = 30 * BK_SECOND,
	};
	bk_link_configure(rpc);
	rpc->resolve = resolve;
	rpc->resolve_arg = arg;
	bk_calls_init(&rpc->calls);
	TAILQ_INIT(&rpc->failed);
	rpc->timer_deadline = BK_FOREVER;
	rpc->timer = bk_timer_new(loop, bk_timeout_check, rpc);
	if (rpc->timer == NULL) {
		free(rpc);
		errno = ENOMEM;
		return (NULL);
	}
	return (&rpc->env);
}

void
bk_rpc_free(struct bk_env *env)
{
	struct bk_rpc *rpc = rpc_of(env);
	struct bk_peer *peer;
	struct bk_peer *next;

	if (rpc == NULL)
		return;
	bk_fiber_cancel_all(env);
	peer = rpc->peers;
	HASH_CLEAR(hh, rpc->peers); /* Frees the table but not the peers. */
	for (; peer != NULL; peer = next) {
		next = peer->hh.next;
		for (int i = 0; i < BK_NLINKS; i++)
			bk_link_fini(&peer->links[i]);
		free(peer);
	}
	bk_loop_later_cancel(rpc->loop, bk_rpc_report_failures, rpc);
	bk_timer_free(rpc->timer);
	bk_calls_fini(&rpc->calls);
	free(rpc);
}

void
bk_rpc_reset_backoff(struct bk_env *env, const char *bookie_id)
{
	struct bk_peer *peer;

	HASH_FIND_STR(rpc_of(env)->peers, bookie_id, peer);
	if (peer == NULL)
		return;
	for (int i = 0; i < BK_NLINKS; i++) {
		bk_link_check_address(&peer->links[i]);
		bk_dialer_reset(&peer->links[i].dialer);
	}
}

void
bk_rpc_connect(struct bk_env *env, const char *bookie_id)
{
	struct bk_peer *peer = env_peer(env, bookie_id);
	bool is_v2 = rpc_of(env)->config.version == 2;

	if (peer != NULL)
		bk_link_connect(&peer->links[is_v2 ? BK_LINK_V2 : BK_LINK_V3]);
}

const char *
bk_rpc_refusal(struct bk_env *env, const char *bookie_id)
{
	const struct bk_peer *peer = env_peer(env, bookie_id);

	return (peer != NULL ? peer->refusal : "");
}
