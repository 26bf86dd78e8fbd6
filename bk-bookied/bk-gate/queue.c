/*
 * queue.c - checks and runs the calls of a limited client.
 *
 * Calls enter the store in the order of their arrival, but their checks overlap, so that the
 * writes for different logs share a commit. A check begins once no earlier call in the queue
 * conflicts with it; see rules_scopes_conflict(). The check of any call but the first is
 * provisional. If it refuses the call, or if its verdict has expired when the call's turn
 * comes, the call is checked again once it is the first.
 *
 * The same happens to a write whose premise has changed. Later calls, which are for other
 * logs, may then finish before it. Their replies, and the events after those, wait for it.
 */
#include "bk-bookied/bk-gate/gate.h"

#include "base/xalloc.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

/* A checked write waits this long for the checks of the next calls, to share their
 * commit. */
static constexpr int64_t LINGER = 5 * BK_MS;

/* The functions below check a call. */

static bool
exceeds_watches(const struct gate_request *r)
{
	return (r->call->watch.fn != nullptr &&
	    r->account->nwatches + r->account->watches_in_store >=
		gate_client_limit(r->client, BK_MAX_WATCHES));
}

static bool
has_lock_room(const struct gate_request *r)
{
	const struct gate_client *c = r->client;

	return (c->gate->is_embedded ||
	    gate_link_has_room(c->session, c->locks_in_store + r->lock_bytes));
}

/* A reservation changes the session's fence, so any write that is sent meanwhile would fail.
 * Checks may write too. */
static enum bk_status
reserve_locks(struct gate_request *r, char why[RULES_WHY])
{
	struct gate_client *c = r->client;
	struct gate_request *later = r;
	enum bk_status status;

	assert(r == TAILQ_FIRST(&c->queue));
	r->scope.is_exclusive = true;
	while ((later = TAILQ_NEXT(later, next)) != nullptr)
		bk_fiber_cancel(&later->fiber);
	status =
	    gate_link_reserve(c->session, c->locks_in_store + r->lock_bytes);
	if (status == BK_ETOOBIG)
		(void)snprintf(why, RULES_WHY,
		    "this session holds too many locks; divide its logs "
		    "among several processes");
	return (status);
}

static enum bk_status
check(struct gate_request *r, char why[RULES_WHY])
{
	struct gate_client *c = r->client;
	enum bk_status status;

	if (bk_buf_len(&r->frame) > GATE_LIMITED_REQUEST_MAX) {
		(void)snprintf(why, RULES_WHY,
		    "a request of %zu bytes exceeds this key's limit of %d",
		    bk_buf_len(&r->frame), GATE_LIMITED_REQUEST_MAX);
		return (BK_ETOOBIG);
	}
	if (exceeds_watches(r)) {
		(void)snprintf(why, RULES_WHY,
		    "this key has reached its limit of watches; give it more than "
		    "max-watches=%" PRIu32,
		    gate_client_limit(c, BK_MAX_WATCHES));
		return (BK_ETOOBIG);
	}
	/* Another gate may have made a change that this server has not applied yet. */
	if (!c->gate->is_embedded && !r->scope.reads)
		bk_meta_sync(c->tree.meta, "/", bk_meta_ignore, nullptr);
	status = rules_check(c->rules, r->call, &r->verdict, why);
	if (status != BK_OK || c->is_closed || r->is_provisional ||
	    has_lock_room(r))
		return (status);
	return (reserve_locks(r, why));
}

static void
check_again(struct gate_request *r)
{
	gate_request_withdraw(r);
	r->scope.is_exclusive = true;
	r->state = REQUEST_WAITING;
}

static void
refuse(struct gate_request *r, enum bk_status status, const char *why)
{
	if (*why != '\0')
		gate_client_log_refusal(r->client, why);
	r->state = REQUEST_DONE;
	gate_request_append(r,
	    &(struct bk_gate_frame){.type = BK_GATE_REPLY,
		.status = status,
		.why = why,
		.reply.failed =
		    r->call != nullptr ? r->call->reply.failed : 0});
}

/* A check may change the call, so each attempt decodes it again. */
static void
run_check(void *arg)
{
	struct gate_request *r = arg;
	struct gate_client *c = r->client;
	char why[RULES_WHY] = "";
	struct bk_gate_frame f;
	enum bk_status status = bk_gate_decode(bk_buf_content(&r->frame), &f);

	if (status == BK_OK) {
		r->call = f.call;
		f.call = nullptr;
		r->call->guest = c->session->id;
		status = check(r, why);
	}
	bk_gate_frame_fini(&f);
	if (status == BK_OK && !c->is_closed)
		status = growth_claim(&r->account->growth, &c->tree, &c->peer,
		    r->call, &r->claim, why);
	r->checked_at = bk_clock_now();
	/* The rules ignore some failed reads, so a cancelled check has no verdict. */
	if (bk_fiber_cancelled() || (status != BK_OK && r->is_provisional))
		check_again(r);
	else if (status == BK_OK)
		r->state = REQUEST_CHECKED;
	else
		refuse(r, status, why);
	gate_queue_wake(c);
}

static bool
has_conflict(const struct gate_request *r)
{
	const struct gate_request *earlier = TAILQ_FIRST(&r->client->queue);

	while (
	    earlier != r && !rules_scopes_conflict(&earlier->scope, &r->scope))
		earlier = TAILQ_NEXT(earlier, next);
	return (earlier != r);
}

static void
start_checks(struct gate_client *c)
{
	struct gate_request *r;

	TAILQ_FOREACH(r, &c->queue, next) {
		if (c->is_closed || r->state != REQUEST_WAITING ||
		    has_conflict(r))
			continue;
		r->state = REQUEST_CHECKING;
		r->is_provisional = r != TAILQ_FIRST(&c->queue);
		r->rights_epoch = bk_trust_epoch(c->gate->conns.trust);
		r->logs_ended = r->account->logs_ended;
		if (bk_fiber_run(c->gate->store->env, &r->fiber, run_check,
			r) != BK_OK)
			gate_client_close(c);
	}
}

/* The functions below run a call that has passed its check. */

static bool
is_batched(const struct gate_request *r)
{
	return (r->client->gate->is_embedded && !r->scope.reads);
}

/* The check may have missed each creation that had not ended when it began. */
static bool
may_exceed_logs(const struct gate_request *r)
{
	return (r->verdict.free_logs > 0 &&
	    r->account->logs_begun - r->logs_ended >= r->verdict.free_logs);
}

static bool
has_expired(const struct gate_request *r)
{
	const struct gate_client *c = r->client;

	if (may_exceed_logs(r) || exceeds_watches(r))
		return (true);
	if (!r->is_provisional)
		return (false);
	return (r->verdict.is_perishable ||
	    r->rights_epoch != bk_trust_epoch(c->gate->conns.trust) ||
	    !has_lock_room(r));
}

static void on_result(void *arg, enum bk_status status,
    const struct bk_meta_reply *reply);

static void
submit(struct gate_request *r)
{
	struct gate_client *c = r->client;

	r->state = REQUEST_IN_STORE;
	r->sets_watch = r->call->watch.fn != nullptr;
	r->account->watches_in_store += r->sets_watch;
	r->account->logs_begun += r->verdict.free_logs > 0;
	c->locks_in_store += r->lock_bytes;
	c->gate->nwrites += is_batched(r);
	gate_call_submit(c, r->call, on_result, r);
}

/* Return how much longer the checked writes that begin with `first` should wait. */
static int64_t
time_to_linger(const struct gate_request *first)
{
	const struct gate_request *r = first;

	while (r != nullptr && r->state == REQUEST_CHECKED && is_batched(r))
		r = TAILQ_NEXT(r, next);
	if (r == nullptr || r == first || r->state != REQUEST_CHECKING)
		return (0);
	return (first->checked_at + LINGER - bk_clock_now());
}

/* Writes wait while others are in the store, unless `joins_commit` is set. */
static void
submit_checked(struct gate_client *c, bool joins_commit)
{
	struct gate_request *r = TAILQ_FIRST(&c->queue);
	int64_t delay;

	while (r != nullptr && r->state >= REQUEST_IN_STORE)
		r = TAILQ_NEXT(r, next);
	if ((delay = time_to_linger(r)) > 0) {
		bk_timer_set(c->waker, delay);
		return;
	}
	for (; r != nullptr; r = TAILQ_NEXT(r, next)) {
		if (r->state >= REQUEST_IN_STORE)
			continue;
		if (c->is_closed || r->state != REQUEST_CHECKED)
			return;
		if (is_batched(r) && !joins_commit) {
			gate_queue_set_writer(c, true);
			return;
		}
		if (has_expired(r)) {
			check_again(r);
			gate_queue_wake(c);
			return;
		}
		submit(r);
	}
}

/* Let all waiting writes into the store together, so that they share one commit. */
static void
release_writers(struct gate *gate)
{
	struct gate_client *c;

	while ((c = TAILQ_FIRST(&gate->writers)) != nullptr) {
		gate_queue_set_writer(c, false);
		submit_checked(c, true);
	}
}

static void
on_result(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct gate_request *r = arg;
	struct gate_client *c = r->client;
	const struct bk_meta_call *call = r->call;
	struct bk_gate_frame f;

	assert(r->state == REQUEST_IN_STORE);
	r->call = nullptr; /* The store frees it. */
	r->state = REQUEST_DONE;
	r->account->watches_in_store -= r->sets_watch;
	r->account->logs_ended += r->verdict.free_logs > 0;
	c->locks_in_store -= r->lock_bytes;
	growth_settle(&r->account->growth, r->claim, status);
	r->claim = (struct growth_claim){};
	if (status == BK_EVERSION && reply->failed == BK_META_STALE_PREMISE)
		check_again(r);
	else if (gate_call_reply(c, call, status, reply, &f))
		gate_request_append(r, &f);
	if (is_batched(r) && --c->gate->nwrites == 0)
		release_writers(c->gate);
	gate_queue_wake(c);
	c->ncalls--;
	gate_client_update(c);
}

/* The functions below keep the queue moving. */

static void
send_replies(struct gate_client *c)
{
	struct gate_request *r;

	while (!c->is_closed && (r = TAILQ_FIRST(&c->queue)) != nullptr &&
	    r->state == REQUEST_DONE) {
		gate_client_send_encoded(c, bk_buf_content(&r->output));
		gate_request_free(r);
	}
}

static void
advance(void *arg)
{
	struct gate_client *c = arg;

	send_replies(c);
	if (!c->is_closed && !TAILQ_EMPTY(&c->queue) &&
	    gate_client_must_reconnect(c))
		gate_client_close(c);
	if (c->is_closed)
		return;
	if (!gate_client_is_congested(c))
		start_checks(c);
	submit_checked(c, c->gate->nwrites == 0);
	if (!c->is_closed && c->is_leaving && TAILQ_EMPTY(&c->queue))
		gate_session_end(c->session);
	gate_client_update(c);
}

void
gate_queue_add(struct gate_client *c, const struct bk_meta_call *call,
    struct bk_bytes bytes)
{
	struct gate_request *r;

	if (c->waker == nullptr)
		c->waker = xnonnull(bk_timer_new(c->gate->loop, advance, c));
	r = xmalloc(sizeof(*r));
	*r = (struct gate_request){.client = c,
	    .account = c->session->account,
	    .scope = rules_scope_of(c->rules, call),
	    .lock_bytes = gate_call_ephemeral_bytes(call)};
	TAILQ_INSERT_TAIL(&c->queue, r, next);
	r->account->nrequests++;
	xbuf_put(&r->frame, bytes.data, bytes.len);
	gate_queue_wake(c);
}
