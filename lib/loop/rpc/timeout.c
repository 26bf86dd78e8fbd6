/*
 * timeout.c - decides when a request has timed out.
 *
 * A request times out when its connection has made no progress for the length of its
 * timeout. All input is progress. Output is progress only until the request itself has
 * been delivered, because the kernel of a frozen bookie accepts later requests too. With
 * encryption, sending the rest of the record in which the request ends is progress too.
 *
 * A request also times out when the bookie has passed it over. The first response to a later
 * request proves that the bookie has read it; until then, a slow link may have made the
 * bookie stop reading. The request times out when the bookie answers one that was sent a
 * whole timeout after that proof. An answer to an earlier request restarts this period,
 * because the bookie is then working through its queue.
 *
 * The lookup of a host name postpones the timeout, but it is not progress. Callers see the
 * request as stalled meanwhile, so they can turn to another bookie.
 */
#include "loop/rpc/rpc_impl.h"

#include <sys/param.h>

/* The interval at which transfers are measured. Long polls alone need no measuring. */
#define CHECK_INTERVAL (100 * BK_MS)
/* A link counts as slow for this long after a slow response. */
#define SLOW_MEMORY (5 * BK_SECOND)
/* While a slow response loses packets, it may be crowding the client's other connections
 * out of the link. Their timeouts are then longer. */
#define CROWDED_MEMORY (3 * BK_SECOND)
/* TCP doubles its pause after each loss, so a response that was crowded out may resume
 * long after the link has become free. */
#define CROWDED_OUT_FACTOR 12
/* After a read has made no progress for this long, slow connections reduce their receive
 * windows; see input_window() in throttle.c. */
#define YIELD_AFTER (500 * BK_MS)
/* They keep the reduced windows for this long after the read has resumed. */
#define YIELD_MEMORY (3 * BK_SECOND)
/* The budget normally lets a request reach its bookie within this time. */
#define BACKLOG_AGE (2 * BK_SECOND)

static int64_t
stalled_for(const struct bk_rpc_call *call, int64_t now)
{
	const struct bk_link_progress *p = &call->link->progress;
	int64_t silence = now - MAX(call->progress_at, p->input_at);
	int64_t due = MAX(call->progress_at, call->overtaken_at);

	if (call->overtaken_at == 0)
		return (silence);
	return (MAX(silence, p->answered_sent_at - due));
}

void
bk_timeout_answered(struct bk_rpc_call *call, int64_t now)
{
	struct bk_link_progress *p = &call->link->progress;
	struct bk_rpc_call *earlier = call;

	while ((earlier = TAILQ_PREV(earlier, bk_rpc_call_queue, in_queue)) !=
		NULL &&
	    earlier->overtaken_at == 0)
		earlier->overtaken_at = now;
	p->answered_sent_at = MAX(p->answered_sent_at, call->sent_at);
	/* bk_link_forget() passes this time on to the next request. */
	if (!call->is_poll)
		call->turn_at = now;
}

static void
schedule(struct bk_rpc *rpc, const struct bk_rpc_call *call, int64_t left,
    int64_t now)
{
	left = MIN(left, call->is_poll ? 60 * BK_SECOND : CHECK_INTERVAL);
	if (now + left >= rpc->timer_deadline)
		return;
	rpc->timer_deadline = now + left;
	bk_timer_set(rpc->timer, left);
}

void
bk_timeout_start(struct bk_rpc *rpc, const struct bk_rpc_call *call)
{
	schedule(rpc, call, MAX(call->timeout, 0), call->progress_at);
}

static int
timeout_factor(const struct bk_rpc_call *call, int64_t now)
{
	const struct bk_link_progress *p = &call->link->progress;
	int64_t crowded_until = call->link->peer->rpc->crowded_until;

	/* The bookie has responded before, and other connections lost packets during its silence. */
	if (call->expected_size > 0 && p->input_at != 0 &&
	    crowded_until > MAX(p->input_at, call->sent_at) + CROWDED_MEMORY)
		return (CROWDED_OUT_FACTOR);
	return (now < crowded_until || p->throttle.is_crowded ?
		BK_CROWDED_FACTOR :
		1);
}

static void
check_call(struct bk_rpc_call *call, int64_t progress_at, int64_t now)
{
	struct bk_rpc *rpc = call->link->peer->rpc;
	int64_t waited;

	call->progress_at = MAX(call->progress_at, progress_at);
	call->stalled = MAX(stalled_for(call, now), 0);
	if (call->expected_size > 0 && call->stalled >= YIELD_AFTER)
		rpc->uplink.yields_until = now + YIELD_MEMORY;
	waited = MIN(call->stalled, now - call->link->progress.resolving_at);
	if (waited / timeout_factor(call, now) >= call->timeout) {
		/* The request may have asked for more than the disk reads in time. */
		if (call->expected_size > 0)
			call->link->peer->meters[BK_DOWNLOAD].read_max = 1;
		bk_rpc_fail(rpc, call, BK_ETIMEOUT);
	} else {
		schedule(rpc, call,
		    MAX(call->timeout - waited, call->timeout / 64), now);
	}
}

/* A request does not time out while its bookie's host name is being resolved,
 * because a name service that works can take longer than a bookie may. Once a
 * connection has failed, requests no longer wait that long. */
static bool
awaits_lookup(const struct bk_link *link)
{
	return (link->dialer.failures == 0 &&
	    bk_dial_is_resolving(link->dialer.dial));
}

/* Record that the bookie is receiving a request that has waited long for the link. */
static void
note_backlog(const struct bk_peer *peer, int64_t now)
{
	struct bk_rpc *rpc = peer->rpc;

	if (rpc->backlogged != peer)
		rpc->shared_backlog_at = rpc->backlog_at;
	rpc->backlogged = peer;
	rpc->backlog_at = now;
}

static void
check_calls(struct bk_link *link, int64_t now)
{
	struct bk_link_progress *p = &link->progress;
	bool is_sending =
	    p->delivered > p->delivered_at_check || p->throttle.has_sent;
	int64_t turn_at = 0, oldest_at = 0;
	struct bk_rpc_call *call, *next;

	if (awaits_lookup(link))
		p->resolving_at = now;
	TAILQ_FOREACH_SAFE(call, &link->calls, in_queue, next) {
		bool is_moving;

		/* Output queued after the request's delivery cannot share its record. */
		if (call->end > p->delivered_at_check)
			call->record_end =
			    MIN(call->end + p->record_max, p->queued);
		is_moving = is_sending && call->record_end > p->delivered;
		if (is_moving && now - call->sent_at >= BACKLOG_AGE)
			note_backlog(link->peer, now);
		turn_at = MAX(turn_at, call->turn_at);
		check_call(call, is_moving ? now : turn_at, now);
		if (oldest_at == 0 && !call->is_poll)
			oldest_at = call->progress_at;
	}
	p->delivered_at_check = p->delivered;
	/* Held requests fail with the connection, but not while they wait for others. */
	TAILQ_FOREACH_SAFE(call, &link->held, in_queue, next)
		check_call(call, oldest_at != 0 ? oldest_at : now, now);
}

static void
note_slow_progress(struct bk_link *link, int64_t now)
{
	const struct bk_link_progress *p = &link->progress;
	struct bk_peer *peer = link->peer;
	const struct bk_meter *adds = &peer->meters[BK_UPLOAD];

	if ((bk_link_receiving(link, now) >= BK_SAMPLE_TIME &&
		now - p->input_at < BK_SAMPLE_TIME) ||
	    (adds->requests > 0 && now - adds->answered_at >= BK_SAMPLE_TIME &&
		p->delivered > p->delivered_at_check &&
		p->delivered < p->queued))
		peer->rpc->slow_progress_at = now;
}

static void
check_link(struct bk_link *link, int64_t now)
{
	if (TAILQ_EMPTY(&link->calls) && TAILQ_EMPTY(&link->held))
		return;
	bk_budget_measure(link, now);
	if (link->dialer.conn != NULL)
		bk_throttle_update(&link->progress.throttle,
		    bk_conn_fd(link->dialer.conn), &link->peer->rpc->uplink,
		    link->peer->meters,
		    now - link->peer->sampled_at < SLOW_MEMORY, now);
	if (link->progress.throttle.has_received)
		link->progress.input_at = now;
	if (link->progress.throttle.has_received &&
	    bk_link_receiving(link, now) >= BK_SAMPLE_TIME)
		link->peer->rpc->crowded_until = now + CROWDED_MEMORY;
	note_slow_progress(link, now);
	check_calls(link, now);
	bk_link_stop_unwanted(link, now);
	bk_link_send_held(link);
}

void
bk_timeout_check(void *arg)
{
	struct bk_rpc *rpc = arg;
	int64_t now = bk_clock_coarse();

	rpc->timer_deadline = BK_FOREVER;
	for (struct bk_peer *peer = rpc->peers; peer != NULL;
	     peer = peer->hh.next)
		for (int i = 0; i < BK_NLINKS; i++)
			check_link(&peer->links[i], now);
	bk_uplink_update(&rpc->uplink, now);
	if (!rpc->report_scheduled)
		bk_rpc_report_failures(rpc);
}
