/*
 * budget.c - counts a client's bytes in flight against its budget.
 *
 * Each bookie has the share of the budget that its own rate has earned, so a slow or
 * frozen one cannot take the room of the others. A read is in flight until its response
 * has arrived, and an add until the bookie's host has received it.
 */
#include "loop/rpc/rpc_impl.h"

#include <sys/param.h>

/* The latency is taken from the first responses, before a queue can build up. */
#define LATENCY_SAMPLES 4
/* After this time without a transfer, a bookie gets one more read. */
#define IDLE_MAX BK_SECOND

/* A bookie that exceeds the client's budget has the link to itself for START_MIN, and
 * while its response is arriving for up to START_MAX. */
#define START_MIN (250 * BK_MS)
#define START_MAX (2 * BK_SECOND)
/* What Linux lets a new connection receive before the throttle has any effect. */
#define INITIAL_WINDOW 65536
/* A bookie should need no longer than this to collect a response from its disk. */
#define COLLECT_TIME (500 * BK_MS)
/* After this much silence before a response, a disk counts as slow for SLOW_DISK_MEMORY. */
#define SLOW_DISK_SILENCE BK_SECOND
#define SLOW_DISK_MEMORY (60 * BK_SECOND)
/* With less latency, the budget grows quickly enough by itself. */
#define LONG_LINK (80 * BK_MS)
/* A longer delay shows a queue or a narrow link, however high the latency is. */
#define PROMPT_MAX (150 * BK_MS)

/* Return whether a new connection must wait, because it would exceed the client's budget
 * while another is still starting. Their initial windows together could fill a narrow link
 * for longer than a ZooKeeper session lasts. */
static bool
must_start_later(const struct bk_rpc_call *call, int64_t now)
{
	struct bk_rpc *rpc = call->link->peer->rpc;
	const struct bk_link *other = rpc->starting;

	if (other == NULL || other->peer->expected == 0 ||
	    call->link->progress.received >= INITIAL_WINDOW ||
	    rpc->expected + call->expected_size <=
		bk_meter_budget(&rpc->meters[BK_DOWNLOAD], now))
		return (false);
	return (now - rpc->started_at <
	    (bk_link_receiving(other, now) > 0 ? START_MAX : START_MIN));
}

/* Return whether a read would follow a canceled one on a slow link. It would keep
 * bk_link_stop_unwanted() from stopping that response. */
static bool
follows_canceled(const struct bk_link *link, int64_t now)
{
	const struct bk_rpc_call *last =
	    TAILQ_LAST(&link->calls, bk_rpc_call_queue);

	return (last != NULL && last->is_canceled &&
	    now - link->peer->rpc->slow_progress_at < IDLE_MAX);
}

/* One request on each connection may proceed, however large its response is. Otherwise
 * the reads in one protocol version could keep the bookie's whole budget. */
bool
bk_budget_admits(const struct bk_rpc_call *call)
{
	struct bk_peer *peer = call->link->peer;
	int64_t now = bk_clock_coarse();

	if (peer->expected == 0)
		return (!must_start_later(call, now));
	if (call->link->expected == 0)
		return (true);
	/* A request that is stuck in the bookie must not hold up the others. */
	if (now - MAX(peer->charged_at, call->link->progress.input_at) >=
	    IDLE_MAX)
		return (true);
	return (!follows_canceled(call->link, now) &&
	    peer->expected + call->expected_size <=
		bk_meter_budget(&peer->meters[BK_DOWNLOAD], now));
}

void
bk_budget_charge(const struct bk_rpc_call *call)
{
	struct bk_peer *peer = call->link->peer;
	enum bk_direction direction = bk_call_direction(call);

	if (call->is_poll)
		return;
	if (call->expected_size > 0 && peer->expected == 0 &&
	    call->link->progress.received < INITIAL_WINDOW) {
		peer->rpc->starting = call->link;
		peer->rpc->started_at = call->sent_at;
	}
	if (call->expected_size > 0)
		peer->charged_at = call->sent_at;
	call->link->expected += call->expected_size;
	peer->expected += call->expected_size;
	peer->rpc->expected += call->expected_size;
	bk_meter_begin(&peer->meters[direction], call->sent_at);
	bk_meter_begin(&peer->rpc->meters[direction], call->sent_at);
}

void
bk_budget_refund(const struct bk_rpc_call *call)
{
	struct bk_peer *peer = call->link->peer;
	enum bk_direction direction = bk_call_direction(call);
	int64_t now = bk_clock_coarse();

	if (call->is_poll)
		return;
	call->link->expected -= call->expected_size;
	peer->expected -= call->expected_size;
	peer->rpc->expected -= call->expected_size;
	bk_meter_end(&peer->meters[direction], now);
	bk_meter_end(&peer->rpc->meters[direction], now);
}

/* Record that `total` bytes of the connection have been transferred so far. */
static void
advance(struct bk_link *link, enum bk_direction direction, uint64_t total,
    int64_t now)
{
	uint64_t *known = direction == BK_UPLOAD ? &link->progress.delivered :
						   &link->progress.received;
	uint64_t bytes = total - MIN(total, *known);

	*known += bytes;
	bk_meter_add(&link->peer->meters[direction], bytes, now);
	bk_meter_add(&link->peer->rpc->meters[direction], bytes, now);
}

static void
sample_latency(struct bk_link *link, const struct bk_rpc_call *call)
{
	struct bk_meter *meters = link->peer->meters;
	int64_t latency = bk_conn_progress(link->dialer.conn).frame_at -
	    MAX(call->sent_at, link->connected_at);

	if (link->progress.latency_samples++ == 0 ||
	    latency < meters[BK_DOWNLOAD].latency)
		meters[BK_DOWNLOAD].latency = meters[BK_UPLOAD].latency =
		    MAX(latency, 0);
}

/* A bookie is silent while it reads from its disk, so a request for too much would time
 * out. Derive a limit from the silence before a response of `len` bytes. A long
 * latency is mostly that of the disk, so it is not subtracted in full. A read that was
 * concurrent with adds may have waited behind them for the uplink, so its silence does
 * not show a slow disk. */
static void
limit_reads(struct bk_link *link, const struct bk_rpc_call *call, size_t len)
{
	struct bk_meter *m = &link->peer->meters[BK_DOWNLOAD];
	const struct bk_meter *adds = &link->peer->meters[BK_UPLOAD];
	int64_t waited = bk_conn_progress(link->dialer.conn).frame_at -
	    MAX(MAX(call->sent_at, link->connected_at), m->answered_at);
	int64_t silence = waited - MIN(m->latency, COLLECT_TIME);

	if (silence < COLLECT_TIME / 4) {
		m->read_max = 0;
	} else if (adds->requests == 0 && adds->answered_at <= call->sent_at) {
		m->read_max =
		    1 + (size_t)((int64_t)len * COLLECT_TIME / silence);
		if (waited >= SLOW_DISK_SILENCE)
			m->slow_disk_until =
			    bk_clock_coarse() + SLOW_DISK_MEMORY;
	}
}

/* Record whether a read has taken little more than the round trip of a long link. */
static void
note_underuse(struct bk_link *link, const struct bk_rpc_call *call, int64_t now)
{
	struct bk_meter *m = &link->peer->meters[BK_DOWNLOAD];
	int64_t delay =
	    now - MAX(call->sent_at, link->connected_at) - m->latency;

	m->is_underused =
	    m->latency >= LONG_LINK && delay < MIN(m->latency / 2, PROMPT_MAX);
}

void
bk_budget_count_frame(struct bk_link *link, const struct bk_rpc_call *call,
    size_t len, int64_t now)
{
	struct bk_link_progress *p = &link->progress;

	p->input_at = p->frame_at = now;
	p->framed += sizeof(uint32_t) + len;
	p->partial = 0;
	advance(link, BK_DOWNLOAD, p->framed, now);
	if (call == NULL || call->is_poll)
		return;
	/* A v2 response may belong to an earlier request for the same entry, which
	 * at worst makes this count too high for a moment. */
	advance(link, BK_UPLOAD, call->end, now);
	if (p->latency_samples < LATENCY_SAMPLES &&
	    bk_call_direction(call) == BK_DOWNLOAD)
		sample_latency(link, call);
	if (call->expected_size > 0) {
		limit_reads(link, call, len);
		note_underuse(link, call, now);
	}
	if (bk_call_direction(call) == BK_UPLOAD)
		link->peer->has_answered_add = true;
	link->peer->meters[bk_call_direction(call)].answered_at = now;
}

void
bk_budget_measure(struct bk_link *link, int64_t now)
{
	struct bk_link_progress *p = &link->progress;
	struct bk_conn_progress conn;

	if (link->dialer.conn == NULL)
		return;
	conn = bk_conn_progress(link->dialer.conn);
	p->input_at = MAX(p->input_at, conn.input_at);
	p->frame_at = conn.frame_at;
	p->record_max = conn.record_max;
	p->partial = conn.received - MIN(conn.received, p->framed);
	advance(link, BK_DOWNLOAD, conn.received, now);
	/* conn.delivered would include the overhead of encryption. */
	advance(link, BK_UPLOAD, p->queued - MIN(p->queued, conn.undelivered),
	    now);
	if (bk_link_receiving(link, now) >= BK_SAMPLE_TIME)
		link->peer->sampled_at = now;
}

/* Return the undelivered output. The kernel is asked only if it may exceed `budget`. */
static size_t
undelivered(struct bk_link *link, size_t budget, int64_t now)
{
	const struct bk_link_progress *p = &link->progress;

	if (p->queued - p->delivered >= budget && link->dialer.conn != NULL) {
		bk_conn_push(link->dialer.conn);
		advance(link, BK_UPLOAD,
		    p->queued -
			MIN(p->queued,
			    bk_conn_progress(link->dialer.conn).undelivered),
		    now);
	}
	return ((size_t)(p->queued - p->delivered));
}

/* The meter remembers a higher rate for some seconds. A response that arrives slowly
 * shows the present one. An unwanted response is about to be stopped, so it does not count
 * as arriving. */
static void
describe_response(const struct bk_link *link, struct bk_flow *flow, int64_t now)
{
	const struct bk_link_progress *p = &link->progress;
	int64_t receiving = bk_link_receiving(link, now);

	if (!bk_link_is_unwanted(link, now))
		flow->receiving = MAX(flow->receiving, receiving);
	if (receiving >= BK_SAMPLE_TIME)
		flow->rate = MIN(flow->rate,
		    (double)p->partial * (double)BK_SECOND / (double)receiving);
}

struct bk_flow
bk_budget_flow(struct bk_rpc *rpc, struct bk_peer *peer,
    enum bk_direction direction)
{
	struct bk_meter *m =
	    &(peer != NULL ? peer->meters : rpc->meters)[direction];
	int64_t now = bk_clock_coarse();
	struct bk_flow flow = {.budget = bk_meter_budget(m, now),
	    .sampled_at = rpc->slow_progress_at};

	if (peer == NULL)
		return (flow);
	/* The bookie may yet refuse all the batches that it has received. */
	if (direction == BK_UPLOAD && !peer->has_answered_add)
		flow.budget = bk_meter_allowance(m);
	flow.rate = bk_meter_rate(m, now);
	flow.speed = bk_meter_speed(m, now, &flow.measured_at);
	flow.read_max = m->read_max;
	flow.has_slow_disk = now < m->slow_disk_until;
	flow.latency = m->latency;
	flow.unanswered = m->requests > 0 ? MAX(now - m->answered_at, 1) : 0;
	flow.shared_backlog_at = rpc->shared_backlog_at;
	flow.sampled_at = peer->sampled_at;
	flow.in_flight = direction == BK_DOWNLOAD ? peer->expected : 0;
	for (int i = 0; i < BK_NLINKS; i++) {
		struct bk_link *link = &peer->links[i];
		const struct bk_rpc_call *oldest = TAILQ_FIRST(&link->calls);

		if (oldest != NULL && !oldest->is_poll)
			flow.stalled = MAX(flow.stalled, oldest->stalled);
		if (oldest != NULL && link->progress.throttle.is_crowded)
			flow.is_crowded = true;
		if (direction == BK_UPLOAD)
			flow.in_flight += undelivered(link, flow.budget, now);
		else
			describe_response(link, &flow, now);
	}
	return (flow);
}
