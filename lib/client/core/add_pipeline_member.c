/*
 * add_pipeline_member.c - sends entries to one member of the ensemble, handles
 * its responses and detects its failure.
 *
 * Adds are sent with the long add_timeout. A member is late if it has not
 * responded to one within request_timeout. That counts as a failure only if
 * another member has stored the overdue entry or a later one, so that a pause
 * of the whole machine or network does not replace any bookie. After a further
 * replace_timeout, a late member fails regardless.
 */
#include "client/core/add_pipeline.h"

#include "client/core/placement.h"

#include <assert.h>

/* consecutive overload responses after which a bookie counts as failed */
#define REFUSALS_MAX 6
/* first delay after an overload response; doubles each time */
#define BACKOFF_INITIAL (10 * BK_MS)
#define PROBE_TICKS_MAX 16
/* estimated size of a request without its entry; counts towards a bookie's
 * limit on bytes in flight */
#define REQUEST_OVERHEAD 64

static void member_up(struct bk_pipeline_member *m);
static void throttle(struct bk_pipeline_member *m, int64_t entry_id);

/* Return the number of ticks after which a response is late. */
static uint32_t
late_ticks(const struct bk_pipeline *p)
{
	return ((uint32_t)((p->c->request_timeout + BK_PIPELINE_TICK - 1) /
	    BK_PIPELINE_TICK));
}

static uint32_t
later_tick(uint32_t a, uint32_t b)
{
	return ((int32_t)(a - b) > 0 ? a : b);
}

static size_t
ticket_index(const struct bk_pipeline_member *m, int64_t entry_id)
{
	const struct bk_pipeline *p = m->pipeline;
	int e = p->quorum.ensemble_size;
	int first = (int)(entry_id % e);
	int replica = m->position - first + (m->position < first ? e : 0);

	/* The bookie must be in the entry's write set, or the entry would not
	 * have been sent to it. */
	assert(replica < p->quorum.write_quorum);
	return (
	    ((size_t)entry_id & (p->cap - 1)) * (size_t)p->quorum.write_quorum +
	    (size_t)replica);
}

static void
end_request(struct bk_pipeline_member *m, struct bk_pipeline_slot *s)
{
	assert((s->inflight & bk_pipeline_bit(m)) != 0 && m->inflight > 0);
	s->inflight &= ~bk_pipeline_bit(m);
	m->inflight--;
	m->inflight_bytes -= s->len + REQUEST_OVERHEAD;
}

void
bk_pipeline_cancel(struct bk_pipeline_member *m, int64_t from, int64_t to)
{
	struct bk_pipeline *p = m->pipeline;
	int64_t e;

	for (e = from; m->inflight > 0 && e < to; e++) {
		struct bk_pipeline_slot *s = bk_pipeline_slot(p, e);

		if ((s->inflight & bk_pipeline_bit(m)) == 0)
			continue;
		p->env->ops->cancel(p->env, p->tickets[ticket_index(m, e)]);
		end_request(m, s);
	}
}

/* Record that a bookie stored an entry. Do so even if the entry already has an
 * ack quorum. A bookie of that quorum may yet be replaced, and its copy then no
 * longer counts. */
static void
handle_stored(struct bk_pipeline_member *m, struct bk_pipeline_slot *s,
    int64_t entry_id)
{
	struct bk_pipeline *p = m->pipeline;

	s->acked |= bk_pipeline_bit(m);
	m->failures = 0;
	m->timeout = 0;
	if (entry_id > m->highest)
		m->highest = entry_id;
	if (m->state == BK_MEMBER_DOWN)
		member_up(m);
	else if (m->cursor < p->next)
		bk_pipeline_send(m);
	if (entry_id == p->head)
		bk_pipeline_advance(p);
}

static void
handle_error(struct bk_pipeline_member *m, int64_t entry_id,
    enum bk_status status)
{
	if (status == BK_EFENCED || status == BK_EUA)
		m->pipeline->events->fatal(m->pipeline->arg, status);
	else if (status == BK_ETOOMANY && m->state != BK_MEMBER_DOWN &&
	    m->failures < REFUSALS_MAX)
		throttle(m, entry_id);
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

static void
on_add_response(void *arg, const struct bk_response *resp)
{
	struct bk_pipeline_member *m = arg;
	struct bk_pipeline *p = m->pipeline;
	int64_t e = resp->entry_id;
	struct bk_pipeline_slot *s;

	if (e < p->tail || e >= p->next)
		return;
	s = bk_pipeline_slot(p, e);
	if ((s->inflight & bk_pipeline_bit(m)) == 0)
		return;
	end_request(m, s);
	check_connection(m, resp);
	if (resp->status == BK_OK)
		handle_stored(m, s, e);
	else
		handle_error(m, e, resp->status);
	if (!p->stopped)
		bk_pipeline_trim(p);
}

/* Send one entry to a bookie. Return false if the bookie cannot take more
 * requests now. */
static bool
send_one(struct bk_pipeline_member *m, struct bk_pipeline_slot *s,
    int64_t entry_id)
{
	struct bk_pipeline *p = m->pipeline;
	struct bk_request req = {
	    .op = BK_OP_ADD,
	    .version = (uint8_t)p->c->wire_version,
	    .flags = p->flags,
	    .ledger_id = p->ledger_id,
	    .entry_id = entry_id,
	    .master_key = {p->key, sizeof(p->key)},
	    .body = {s->entry, s->len},
	};
	uint64_t ticket;

	if (m->inflight > 0 && m->inflight_bytes + s->len > p->c->peer_bytes)
		return (false);
	ticket = p->env->ops->send(p->env, m->peer, &req, p->c->add_timeout,
	    on_add_response, m);
	if (ticket == 0)
		return (false);
	p->tickets[ticket_index(m, entry_id)] = ticket;
	s->inflight |= bk_pipeline_bit(m);
	m->inflight++;
	m->inflight_bytes += s->len + REQUEST_OVERHEAD;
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
	if (m->cursor < p->tail)
		m->cursor = p->tail;
	for (; m->cursor < p->next; m->cursor++) {
		struct bk_pipeline_slot *s = bk_pipeline_slot(p, m->cursor);

		if ((bk_pipeline_write_set(p, m->cursor) & bit) == 0 ||
		    ((s->acked | s->inflight) & bit) != 0 || s->entry == NULL)
			continue;
		if (!send_one(m, s, m->cursor))
			return;
	}
}

static void
member_up(struct bk_pipeline_member *m)
{
	struct bk_pipeline *p = m->pipeline;

	m->state = BK_MEMBER_UP;
	m->cursor = p->head;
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
	bk_pipeline_cancel(m, p->tail, p->head);
	bk_pipeline_start_ticker(p);
	p->events->lost(p->arg);
}

/* The bookie is overloaded. Resend the entry after a randomized backoff. */
static void
throttle(struct bk_pipeline_member *m, int64_t entry_id)
{
	struct bk_pipeline *p = m->pipeline;
	int64_t pause = BACKOFF_INITIAL << m->failures;

	if (entry_id < m->cursor)
		m->cursor = entry_id;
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
	int64_t e;

	if (m->timeout == 0)
		m->timeout = 4 * late_ticks(p);
	for (e = p->head; e < p->next; e++) {
		struct bk_pipeline_slot *s = bk_pipeline_slot(p, e);
		uint32_t sent = later_tick(s->tick, m->since);

		if ((s->inflight & bk_pipeline_bit(m)) == 0 ||
		    p->tick - sent < m->timeout)
			continue;
		bk_pipeline_cancel(m, e, e + 1);
		any = true;
	}
	if (any) {
		m->since = p->tick;
		m->timeout *= 2;
	}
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

	for (i = 0; i < p->quorum.ensemble_size; i++) {
		p->members[i].retry = p->tick;
		bk_pipeline_member_probe(&p->members[i]);
	}
}

static uint32_t
age(const struct bk_pipeline_member *m, const struct bk_pipeline_slot *s)
{
	return (m->pipeline->tick - later_tick(s->tick, m->joined));
}

/* Return a bit mask of the bookies that have left an add unanswered for at
 * least `limit` ticks. Store the id of the oldest such entry in *oldest, and
 * its age in *oldest_age. */
static uint64_t
late_positions(const struct bk_pipeline *p, uint32_t limit, int64_t *oldest,
    uint32_t *oldest_age)
{
	uint64_t late = 0;
	int64_t e;
	int i;

	for (e = p->tail; e < p->next; e++) {
		const struct bk_pipeline_slot *s = bk_pipeline_slot(p, e);
		uint64_t overdue = s->inflight & ~p->down & ~late;

		if (p->tick - s->tick < limit)
			break;
		for (i = 0; overdue != 0 && i < p->quorum.ensemble_size; i++) {
			uint32_t a = age(&p->members[i], s);

			if ((overdue >> i & 1) == 0 || a < limit)
				continue;
			if (late == 0) {
				*oldest = e;
				*oldest_age = a;
			}
			late |= UINT64_C(1) << i;
		}
	}
	return (late);
}

void
bk_pipeline_fail_late_members(struct bk_pipeline *p)
{
	uint32_t limit = late_ticks(p);
	uint32_t timeout =
	    limit + (uint32_t)(p->c->replace_timeout / BK_PIPELINE_TICK);
	uint32_t oldest_age = 0;
	int64_t oldest = -1;
	uint64_t late;
	bool better = false;
	int i;

	late = late_positions(p, limit, &oldest, &oldest_age);
	for (i = 0; i < p->quorum.ensemble_size; i++)
		better |= (late >> i & 1) == 0 &&
		    p->members[i].state != BK_MEMBER_DOWN &&
		    p->members[i].highest >= oldest;
	if (!better && oldest_age < timeout)
		return;
	for (i = 0; i < p->quorum.ensemble_size && !p->stopped; i++)
		if ((late >> i & 1) != 0)
			bk_pipeline_member_failed(&p->members[i], BK_ETIMEOUT);
}
