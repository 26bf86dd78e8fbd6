/*
 * call.c - runs a blocking call in a fiber of its connection, repeats it during
 * an outage, and cancels it when its caller is interrupted.
 */
#include "api/connection/api.h"

#include "api/connection/condition.h"
#include "base/backoff.h"
#include "base/os/clock.h"

#include <sys/param.h>

#define PAUSE_FIRST (20 * BK_MS)
#define PAUSE_MAX (250 * BK_MS)
/* The time for closing a handle after earlier waits have used up the timeout. */
#define CLOSE_TIME_MIN (250 * BK_MS)

static thread_local int64_t next_waited;

/* A call in progress. It lives on the stack of the waiting thread. */
struct pending_call {
	struct bk_api_call *call;
	bk_api_fn *fn;
	struct bk_fiber *fiber;
	/* The connection's lock protects these three. */
	struct bk_condition returned;
	bool has_returned;
	int result;
	struct bk_api_task cancel;
};

/* The functions below run on the connection's thread. */

void
bk_api_limit(const struct bk_api_call *call, int64_t timeout)
{
	(void)bk_fiber_limit(bk_loop_env(call->c->loop),
	    MAX(timeout - call->waited, call->is_closing ? CLOSE_TIME_MIN : 0));
}

int
bk_api_repeat(struct bk_api_call *call, bk_api_fn *fn)
{
	struct bk_connection *c = call->c;
	char cause[BK_API_TEXT] = "";
	struct bk_env *env = bk_loop_env(c->loop);
	int64_t pause = 0;
	int result;

	while ((result = fn(call)) == BK_UNAVAILABLE &&
	    (c->timeout != 0 || call->awaits_hub)) {
		/* An attempt that the timeout cut short does not know the cause. */
		if (bk_fiber_check(env) == BK_OK || *cause == '\0')
			memcpy(cause, call->why, sizeof(cause));
		if (bk_sleep(env, bk_backoff(&pause, PAUSE_FIRST, PAUSE_MAX)) !=
		    BK_OK)
			return (bk_api_fail(call->why, result, "%s", cause));
	}
	return (result);
}

static void
return_result(struct pending_call *p, int result)
{
	struct bk_connection *c = p->call->c;

	(void)pthread_mutex_lock(&c->lock);
	bk_api_withdraw(c, &p->cancel);
	p->result = result;
	p->has_returned = true;
	bk_condition_wake(&p->returned);
	(void)pthread_mutex_unlock(&c->lock);
}

static void
run_call(void *arg)
{
	struct pending_call *p = arg;
	struct bk_api_call *call = p->call;
	int result;

	call->has_run = true;
	if (!call->is_unlimited)
		bk_api_limit(call, bk_api_timeout(call->c));
	result = call->is_closing ? p->fn(call) : bk_api_repeat(call, p->fn);
	if (result == BK_UNAVAILABLE && bk_fiber_cancelled())
		result = bk_api_fail_wait(call->why, BK_INTERRUPTED, NULL);
	/* The fiber outlives `p`, so it must forget its handle. */
	bk_fiber_cancel(&p->fiber);
	return_result(p, result);
}

static void
start_call(void *arg)
{
	struct pending_call *p = arg;

	if (bk_fiber_run(bk_loop_env(p->call->c->loop), &p->fiber, run_call,
		p) != BK_OK)
		return_result(p,
		    bk_api_fail(p->call->why, BK_SYSTEM, "out of memory"));
}

static void
cancel_call(void *arg)
{
	struct pending_call *p = arg;

	bk_fiber_cancel(&p->fiber);
}

/* The functions below run on application threads, with the connection's lock. */

static int
await_return(struct pending_call *p)
{
	int result = BK_OK;

	while (result == BK_OK && !p->has_returned)
		result = bk_condition_wait(&p->returned, &p->call->c->lock,
		    BK_FOREVER);
	return (result);
}

static void
cancel_and_await_return(struct pending_call *p)
{
	struct bk_interrupter *interrupter = bk_interrupter_use(NULL);

	bk_api_post(p->call->c, &p->cancel);
	(void)await_return(p);
	(void)bk_interrupter_use(interrupter);
}

int
bk_api_call(struct bk_api_call *call, bk_api_fn *fn)
{
	struct pending_call p = {.call = call,
	    .fn = fn,
	    .cancel = {.run = cancel_call, .arg = &p}};
	struct bk_api_task start = {.run = start_call, .arg = &p};
	struct bk_connection *c = call->c;

	call->waited = next_waited;
	call->started_ms = bk_wall_ms() - call->waited / BK_MS;
	next_waited = 0;
	if (!bk_api_is_usable(c))
		return (BK_INVALID);
	call->why = bk_api_why();
	if (bk_is_interrupted() && !call->is_closing)
		return (bk_api_fail_wait(call->why, BK_INTERRUPTED, NULL));
	bk_condition_init(&p.returned);
	(void)pthread_mutex_lock(&c->lock);
	bk_api_post(c, &start);
	if (await_return(&p) == BK_INTERRUPTED)
		cancel_and_await_return(&p);
	(void)pthread_mutex_unlock(&c->lock);
	bk_condition_fini(&p.returned);
	return (p.result);
}

void
bk_deduct_wait(int waited_ms)
{
	next_waited = MAX(waited_ms, 0) * BK_MS;
}
