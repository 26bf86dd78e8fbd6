/*
 * add_pipeline_member.c - sends units (groups of entries) to one member
 * (bookie) of the ensemble, handles its responses and probes it after a failure.
 *
 * Adds are sent with the long add_timeout, so that a late response still counts.
 * add_pipeline_progress.c decides when a member is too slow.
 */
#include "client/core/add/add_pipeline.h"

#include "base/lower_bound.h"
#include "client/core/placement.h"

#include <assert.h>

/* consecutive overload responses after which a bookie counts as failed */
#define REFUSALS_MAX 6
/* first delay after an overload response; doubles each time */
#define BACKOFF_INITIAL (10 * BK_MS)
#define PROBE_TICKS_MAX 16
/* estimated size of a request without its body; counts towards a bookie's
 * limit on bytes in flight */
#define REQUEST_OVERHEAD 64

static void member_up(struct bk_pipeline_member *m);
static void throttle(struct bk_pipeline_member *m, int64_t number);

/* Return the element of u->parts that holds the data to send to this bookie. */
static const struct bk_unit_part *
body_for(const struct bk_pipeline_member *m, const struct bk_unit *u)
{
	return (&u->parts[u->striped ? m->position : 0]);
}

static void
end_request(struct bk_pipeline_member *m, struct bk_unit *u)
{
	assert((u->inflight & bk_pipeline_bit(m)) != 0 && m->inflight > 0);
	u->inflight &= ~bk_pipeline_bit(m);
	u->parts[m->position].call = NULL;
	m->inflight -= u->count;
	m->inflight_bytes -= body_for(m, u)->len + REQUEST_OVERHEAD;
	bk_unit_shrink(u);
}

void
bk_pipeline_cancel(struct bk_pipeline_member *m, int64_t from, int64_t to)
{
	for (int64_t n = from; m->inflight > 0 && n < to; n++) {
		struct bk_unit *u = bk_pipeline_unit(m->pipeline, n);

		if ((u->inflight & bk_pipeline_bit(m)) == 0)
			continue;
		bk_batch_cancel(u->parts[m->position].call);
		end_request(m, u);
	}
}

/* Record that a bookie stored its part of a unit. This matters even if enough
 * other bookies have stored the entries. One of those bookies may yet be
 * replaced, and its copy then no longer counts towards the ack quorum. */
static void
handle_stored(struct bk_pipeline_member *m, int64_t number)
{
	struct bk_pipeline *p = m->pipeline;
	struct bk_unit *u = bk_pipeline_unit(p, number);

	u->acked |= bk_pipeline_bit(m);
	m->failures = 0;
	m->timeout = 0;
	if (u->batched)
		m->takes_batches = !bk_batch_unsupported(p->c, m->peer);
	if (u->first > m->highest)
		m->highest = u->first + u->count - 1;
	if (m->state == BK_MEMBER_DOWN)
		member_up(m);
	else
		bk_pipeline_send(m);
	if (number == p->units.head)
		bk_pipeline_advance(p);
}

static void
handle_error(struct bk_pipeline_member *m, int64_t number,
    enum bk_status status)
{
	if (status == BK_EFENCED || status == BK_EUA)
		m->pipeline->events->fatal(m->pipeline->arg, status);
	else if (status == BK_ETOOMANY && m->state != BK_MEMBER_DOWN &&
	    m->failures < REFUSALS_MAX)
		throttle(m, number);
	else
		bk_pipeline_member_failed(m, status);
}

/* If the response came on a new connection, do not count this bookie towards
 * ack quorums until the metadata confirms that the ledger is still open. A
 * different bookie may have taken over the address, and would accept adds even
 * if the ledger has been fenced. */
static void
check_connection(struct bk_pipeline_member *m, const struct bk_response *resp)
{
	struct bk_pipeline *p = m->pipeline;

	if (resp->connected_at <= p->verified_at ||
	    resp->connected_at <= m->connected_at ||
	    p->events->unverified == NULL)
		return;
	m->connected_at = resp->connected_at;
	p->unverified |= bk_pipeline_bit(m);
	p->events->unverified(p->arg);
}

/* Return the number of the unit (group of entries) that contains `entry_id`.
 * The pipeline must still hold that unit. */
static int64_t
find_unit(const struct bk_pipeline *p, int64_t entry_id)
{
	int64_t next = BK_LOWER_BOUND(i, p->units.tail + 1, p->units.end,
	    bk_pipeline_unit(p, i)->first <= entry_id);

	return (next - 1);
}

static void
on_add_response(void *arg, const struct bk_response *resp)
{
	struct bk_pipeline_member *m = arg;
	struct bk_pipeline *p = m->pipeline;
	int64_t number = find_unit(p, resp->entry_id);

	end_request(m, bk_pipeline_unit(p, number));
	m->active = p->tick;
	m->last_silence = m->stalled;
	if (m->over_budget)
		bk_pipeline_check_budget(m);
	if ((resp->present & BK_RESP_FOLLOWED) != 0)
		m->followed_at = bk_now(p->env);
	check_connection(m, resp);
	if (resp->status == BK_OK)
		handle_stored(m, number);
	else
		handle_error(m, number, resp->status);
	bk_pipeline_report_drained(p);
	if (!p->stopped)
		bk_pipeline_trim(p);
}

/* Send a bookie its share of the entries in `u`. Return false if the bookie
 * cannot take more requests now. */
static bool
send_one(struct bk_pipeline_member *m, struct bk_unit *u)
{
	struct bk_pipeline *p = m->pipeline;
	const struct bk_unit_part *part = body_for(m, u);
	struct bk_request req = {
	    .op = u->batched ? BK_OP_ADD_BATCH : BK_OP_ADD,
	    .flags = p->flags,
	    .ledger_id = p->ledger_id,
	    .entry_id = part->first,
	    .time_ms = u->batched ? BK_TIME_UNKNOWN : u->time_ms,
	    .master_key = {p->key, sizeof(p->key)},
	    .body = {part->body, part->len},
	};
	struct bk_batch_call *call;

	if (m->inflight > 0 && m->inflight_bytes + part->len > p->c->peer_bytes)
		return (false);
	call = bk_batch_send(p->c, m->peer, &req, p->c->add_timeout,
	    on_add_response, m);
	if (call == NULL)
		return (false);
	if (m->inflight == 0) {
		m->active = p->tick;
		m->stalled = 0;
	}
	u->parts[m->position].call = call;
	u->inflight |= bk_pipeline_bit(m);
	m->inflight += u->count;
	m->inflight_bytes += part->len + REQUEST_OVERHEAD;
	bk_pipeline_check_budget(m);
	return (true);
}

void
bk_pipeline_send(struct bk_pipeline_member *m)
{
	struct bk_pipeline *p = m->pipeline;
	uint64_t bit = bk_pipeline_bit(m);

	if (m->state != BK_MEMBER_UP)
		return;
	if (m->peer == NULL) {
		bk_pipeline_member_failed(m, BK_EUNREACHABLE);
		return;
	}
	if (m->cursor < p->units.tail)
		m->cursor = p->units.tail;
	for (; m->cursor < p->units.end; m->cursor++) {
		struct bk_unit *u = bk_pipeline_unit(p, m->cursor);

		if (!u->ready)
			return;
		if ((u->positions & ~u->acked & ~u->inflight & bit) == 0 ||
		    u->done)
			continue;
		if (!send_one(m, u))
			return;
	}
}

static void
member_up(struct bk_pipeline_member *m)
{
	struct bk_pipeline *p = m->pipeline;

	m->state = BK_MEMBER_UP;
	m->cursor = p->units.head;
	m->joined = p->tick;
	p->down &= ~bk_pipeline_bit(m);
	bk_placement_mark_healthy(p->c, m->id);
	bk_pipeline_send(m);
}

void
bk_pipeline_member_failed(struct bk_pipeline_member *m, enum bk_status why)
{
	struct bk_pipeline *p = m->pipeline;
	unsigned wait;

	m->why = why;
	if (m->state == BK_MEMBER_DOWN)
		return;
	m->state = BK_MEMBER_DOWN;
	wait = 1u << (m->failures < 4 ? m->failures : 4);
	m->failures++;
	m->retry = p->tick + (wait < PROBE_TICKS_MAX ? wait : PROBE_TICKS_MAX);
	p->down |= bk_pipeline_bit(m);
	bk_placement_mark_failed(p->c, m->id);
	/* Stop waiting for this bookie to store the entries that are already
	 * acknowledged. */
	bk_pipeline_cancel(m, p->units.tail, p->units.head);
	bk_pipeline_start_ticker(p);
	p->events->lost(p->arg);
}

/* Handle a bookie's response that it is overloaded. Resend the refused entries
 * after a randomized backoff. */
static void
throttle(struct bk_pipeline_member *m, int64_t number)
{
	struct bk_pipeline *p = m->pipeline;
	int64_t pause = BACKOFF_INITIAL << m->failures;

	if (number < m->cursor)
		m->cursor = number;
	if (m->state == BK_MEMBER_THROTTLED)
		return;
	m->state = BK_MEMBER_THROTTLED;
	m->failures++;
	pause += (int64_t)bk_random_below(p->env, (uint64_t)pause);
	p->env->ops->timer_set(p->resume, pause);
}

void
bk_pipeline_resume(void *arg)
{
	struct bk_pipeline *p = arg;
	int i;

	for (i = 0; i < p->quorum.ensemble_size && !p->stopped; i++) {
		struct bk_pipeline_member *m = &p->members[i];

		if (m->state != BK_MEMBER_THROTTLED)
			continue;
		m->state = BK_MEMBER_UP;
		m->joined = p->tick;
		bk_pipeline_send(m);
	}
}

/* Cancel a bookie's long-overdue adds so that they are sent again. The bookie
 * has just responded to a test read, so the adds or their responses were
 * probably lost. The timeout doubles each time, so that a slow bookie
 * eventually succeeds. */
static void
cancel_overdue_adds(struct bk_pipeline_member *m)
{
	struct bk_pipeline *p = m->pipeline;
	bool any = false;

	if (m->timeout == 0)
		m->timeout = 4 * bk_pipeline_ticks(p->c->request_timeout);
	for (int64_t n = p->units.head; n < p->units.end; n++) {
		const struct bk_unit *u = bk_pipeline_unit(p, n);

		if ((u->inflight & bk_pipeline_bit(m)) == 0 ||
		    bk_pipeline_ticks(bk_batch_stalled(
			u->parts[m->position].call)) < m->timeout)
			continue;
		bk_pipeline_cancel(m, n, n + 1);
		any = true;
	}
	if (any)
		m->timeout *= 2;
}

static void
on_probe_response(void *arg, const struct bk_response *resp)
{
	struct bk_pipeline_member *m = arg;

	m->probe = 0;
	check_connection(m, resp);
	if (resp->status <= BK_EUNKNOWNSTATE &&
	    resp->status != BK_EBADVERSION) {
		if (m->state == BK_MEMBER_DOWN) {
			cancel_overdue_adds(m);
			member_up(m);
		}
		return;
	}
	m->why = resp->status;
	m->failures++;
	m->retry = m->pipeline->tick +
	    (m->failures < PROBE_TICKS_MAX ? m->failures : PROBE_TICKS_MAX);
}

/* Check that a bookie is alive by reading an entry that does not exist yet. The
 * read is expected to fail; what matters is that the bookie responds. */
static void
send_probe(struct bk_pipeline_member *m)
{
	struct bk_pipeline *p = m->pipeline;
	struct bk_request req = {
	    .op = BK_OP_READ,
	    .version = (uint8_t)p->c->wire_version,
	    .ledger_id = p->ledger_id,
	    .entry_id = p->next,
	};

	if (m->probe != 0 || m->peer == NULL)
		return;
	m->probe = p->env->ops->send(p->env, m->peer, &req,
	    p->c->request_timeout, on_probe_response, m);
}

void
bk_pipeline_member_probe(struct bk_pipeline_member *m)
{
	if (m->state == BK_MEMBER_DOWN &&
	    (int32_t)(m->pipeline->tick - m->retry) >= 0)
		send_probe(m);
}

void
bk_pipeline_connect(struct bk_pipeline *p)
{
	for (int i = 0; i < p->quorum.ensemble_size && !p->stopped; i++) {
		struct bk_pipeline_member *m = &p->members[i];

		if (m->state == BK_MEMBER_UP && m->highest < 0 &&
		    m->inflight == 0)
			send_probe(m);
	}
}

void
bk_pipeline_retry(struct bk_pipeline *p)
{
	int i;

	p->futile = 0;
	for (i = 0; i < p->quorum.ensemble_size; i++) {
		p->members[i].retry = p->tick;
		bk_pipeline_member_probe(&p->members[i]);
	}
}
