/* bookie_speed.c - times padded requests to the bookies, and compares the results. */
#include "bk-ledger/common/bookie/bookie_speed.h"

#include <sys/param.h>

/* The padding doubles with each request, so that it costs a narrow link little. */
#define FIRST_PADDING 2048
#define PADDING 16384
/* So many requests together exceed the burst that a rate limit usually allows. */
#define REQUESTS_MAX 5
/* No further request follows one whose padding caused this delay, or after this time. */
#define DELAY_MAX (50 * BK_MS)
#define MEASUREMENT_TIME (100 * BK_MS)
/* A response that takes longer counts as if it had arrived by then. */
#define WAIT_MAX (2 * BK_SECOND)

#define MUCH_FASTER 10
#define SLOW_RESPONSE (400 * BK_MS)
#define SLOW_DISK (250 * BK_MS)
/* A bookie that lags behind the others is measured this many more times. */
#define REPETITIONS 2

/* The functions below compare the bookies. */

/* Return whether more than half of the bookies with a known time are much faster. */
static bool
lags(const struct bookie_list *l, const struct bookie_item *b,
    enum bookie_time kind)
{
	size_t known = 0, faster = 0;

	for (size_t i = 0; i < l->n; i++) {
		int64_t ns = l->item[i].times[kind];

		known += ns > 0;
		faster += ns > 0 && ns <= b->times[kind] / MUCH_FASTER;
	}
	return (2 * faster > known);
}

bool
bookie_is_slow_at(const struct bookie_list *l, const struct bookie_item *b,
    enum bookie_time kind)
{
	return (b->times[kind] >=
		(kind == BOOKIE_RESPONSE ? SLOW_RESPONSE : SLOW_DISK) &&
	    lags(l, b, kind));
}

bool
bookie_is_slow(const struct bookie_list *l, const struct bookie_item *b)
{
	for (int kind = 0; kind < BOOKIE_TIMES; kind++)
		if (bookie_is_slow_at(l, b, (enum bookie_time)kind))
			return (true);
	return (false);
}

int64_t
bookie_speed_median(const struct bookie_list *l, enum bookie_time kind)
{
	int64_t median = 0;

	for (size_t i = 0; i < l->n; i++) {
		int64_t candidate = l->item[i].times[kind];
		size_t known = 0, below = 0;

		for (size_t k = 0; k < l->n; k++) {
			int64_t ns = l->item[k].times[kind];

			known += ns > 0;
			below += ns > 0 && ns < candidate;
		}
		if (2 * below < known)
			median = MAX(median, candidate);
	}
	return (median);
}

int64_t
bookie_disk_time(const struct bookie_item *b)
{
	return (MAX(b->times[BOOKIE_SYNC], b->times[BOOKIE_READ]));
}

int64_t
bookie_time_ms(int64_t ns)
{
	return (ns / BK_MS + (ns % BK_MS > 0));
}

/* The functions below take the measurements. */

struct measurement {
	struct bk_env *env;
	struct bookie_list *list;
};

struct probe {
	struct bk_event answered;
	struct bookie_item *bookie;
	uint64_t ticket;
	bool has_failed;
};

static void
on_response(void *arg, const struct bk_response *resp)
{
	struct probe *p = arg;

	p->ticket = 0;
	p->has_failed = resp->status != BK_OK;
	if (!p->has_failed) {
		p->bookie->times[BOOKIE_SYNC] = MAX(resp->sync_ns, 0);
		p->bookie->times[BOOKIE_READ] = MAX(resp->read_ns, 0);
	}
	bk_event_signal(&p->answered);
}

/* Send one request, and return how long its response took, or 0 on failure. */
static int64_t
time_request(struct bk_env *env, struct bookie_item *b, size_t padding)
{
	static const uint8_t zeros[PADDING];
	const struct bk_request req = {.op = BK_OP_BOOKIE_INFO,
	    .version = 3,
	    .requested_info = BK_INFO_TIMES,
	    .body = {zeros, padding}};
	struct bk_peer *peer = env->ops->peer(env, b->id);
	struct probe p = {.bookie = b};
	int64_t began = bk_now(env);

	if (peer != NULL)
		p.ticket = env->ops->send(env, peer, &req, BK_REQUEST_TIMEOUT,
		    on_response, &p);
	if (p.ticket == 0)
		return (0);
	/* The caller checks whether the fiber was canceled. */
	(void)bk_event_wait(env, &p.answered, WAIT_MAX);
	bk_env_cancel(env, &p.ticket);
	return (p.has_failed ? 0 : MAX(bk_now(env) - began, 1));
}

/* Set the bookie's response time, scaled to the full padding. */
static enum bk_status
measure(struct bk_env *env, struct bookie_item *b)
{
	int64_t began = bk_now(env), delay = 0, result = 0;
	int64_t latency =
	    bk_flow_of(env, env->ops->peer(env, b->id), BK_DOWNLOAD).latency;

	for (int i = 0; i < REQUESTS_MAX && delay < DELAY_MAX &&
	     bk_now(env) - began < MEASUREMENT_TIME &&
	     bk_fiber_check(env) == BK_OK;
	     i++) {
		int padding = MIN(FIRST_PADDING << i, PADDING);
		int64_t ns = time_request(env, b, (size_t)padding);

		if (ns == 0)
			break;
		delay = MAX(ns - latency, 0);
		result = ns + delay * (PADDING / padding - 1);
	}
	b->times[BOOKIE_RESPONSE] = result;
	return (bk_fiber_check(env));
}

static enum bk_status
measure_first(void *arg, size_t i)
{
	const struct measurement *s = arg;
	struct bookie_item *b = &s->list->item[i];

	return (b->responded ? measure(s->env, b) : BK_OK);
}

/* A brief pause can make the first result too long, and the burst of a rate limit can make
 * it too short. Replace a suspicious result, until one shows that the bookie is not slow. */
static enum bk_status
measure_again(void *arg, size_t i)
{
	const struct measurement *s = arg;
	struct bookie_item *b = &s->list->item[i];
	bool is_suspect = b->times[BOOKIE_RESPONSE] >= DELAY_MAX &&
	    lags(s->list, b, BOOKIE_RESPONSE);
	enum bk_status status = BK_OK;

	for (int n = 0; n < REPETITIONS && is_suspect && status == BK_OK; n++) {
		status = measure(s->env, b);
		is_suspect = b->times[BOOKIE_RESPONSE] >= SLOW_RESPONSE;
	}
	return (status);
}

enum bk_status
bookie_speed_measure(struct bk_env *env, struct bookie_list *l)
{
	struct measurement s = {env, l};
	enum bk_status status =
	    bk_fiber_each(env, l->n, l->n + 1, measure_first, &s);

	if (status != BK_OK)
		return (status);
	return (bk_fiber_each(env, l->n, l->n + 1, measure_again, &s));
}

static enum bk_status
update_disks(void *arg, size_t i)
{
	const struct measurement *s = arg;
	struct bookie_item *b = &s->list->item[i];

	/* Over a slow link, the request could wait behind earlier responses. */
	if (b->responded && b->times[BOOKIE_RESPONSE] < SLOW_RESPONSE)
		(void)time_request(s->env, b, 0);
	return (bk_fiber_check(s->env));
}

enum bk_status
bookie_speed_update_disks(struct bk_env *env, struct bookie_list *l)
{
	struct measurement s = {env, l};

	return (bk_fiber_each(env, l->n, l->n + 1, update_disks, &s));
}
