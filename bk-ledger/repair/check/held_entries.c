/* held_entries.c - lists or probes the entries of a ledger on one bookie. */
#include "bk-ledger/repair/check/held_entries.h"

#include "base/xalloc.h"
#include "client/core/lost.h"
#include "env/fiber.h"

#include <assert.h>
#include <sys/param.h>

#define STEP_DIVISOR 64

struct query {
	struct held_entries *held;
	uint64_t ticket;
	struct bk_event done;
	enum bk_status status;
	int64_t entry_id; /* The id in the header of a returned entry, or -1. */
};

static void
add_run(void *arg, int64_t first, int64_t count)
{
	struct query *q = arg;

	xcheck(bk_runs_add(&q->held->ids, first, first + (count - 1)));
}

/* A bookie in limbo sends its list with an error status. */
static void
on_list(void *arg, const struct bk_response *resp)
{
	struct query *q = arg;

	q->ticket = 0;
	q->status = resp->status;
	q->held->is_listed = bk_status_is_absent(resp->status) ||
	    ((resp->present & BK_RESP_BODY) != 0 &&
		bk_availability_read(resp->body, add_run, q) == 0);
	bk_event_signal(&q->done);
}

/* An entry begins with the ids of its ledger and of itself. */
static void
on_entry(void *arg, const struct bk_response *resp)
{
	struct query *q = arg;

	q->ticket = 0;
	q->status = resp->status;
	if (resp->status == BK_OK && resp->body.len >= BK_ENTRY_HEADER)
		q->entry_id = (int64_t)bk_be64_get(resp->body.data + 8);
	bk_event_signal(&q->done);
}

static struct query
ask(struct held_entries *h, const struct bk_request *req, bk_reply_cb *cb)
{
	struct bk_env *env = h->c->env;
	struct bk_peer *peer = env->ops->peer(env, h->bookie);
	struct query q = {.held = h, .status = BK_EUNREACHABLE, .entry_id = -1};

	if (peer != NULL)
		q.ticket = env->ops->send(env, peer, req,
		    h->is_patient ? bk_client_sync_timeout(h->c) :
				    h->c->request_timeout,
		    cb, &q);
	/* The public functions return the error of a failed wait. */
	if (q.ticket != 0)
		(void)bk_event_wait(env, &q.done, BK_FOREVER);
	bk_env_cancel(env, &q.ticket);
	return (q);
}

enum bk_status
held_entries_list(struct held_entries *h)
{
	const struct bk_request req = {.op = BK_OP_LIST,
	    .version = 3,
	    .ledger_id = h->ledger_id};
	struct query q;

	bk_runs_fini(&h->ids);
	q = ask(h, &req, on_list);
	h->list_status = q.status;
	return (bk_fiber_check(h->c->env));
}

/* The entry id -1 stands for the bookie's last entry. */
static struct query
read_entry(struct held_entries *h, int64_t entry)
{
	const struct bk_request req = {.op = BK_OP_READ,
	    .version = (uint8_t)h->c->wire_version,
	    .ledger_id = h->ledger_id,
	    .entry_id = entry};

	return (ask(h, &req, on_entry));
}

static bool
is_down(struct held_entries *h)
{
	const struct bk_candidates *candidates = &h->c->candidates;
	enum bk_status status;

	if (candidates->known(candidates->arg, h->bookie))
		return (false);
	status = read_entry(h, -1).status;
	return (status == BK_EUNREACHABLE || status == BK_ETIMEOUT);
}

/* Return BK_ENOENTRY if the bookie lacks all entries of the range, BK_OK if it has
 * one, and another status if it does not tell. */
static enum bk_status
probe(struct held_entries *h, struct bk_run range)
{
	for (int64_t e = range.first; e <= range.last; e++) {
		enum bk_status status = read_entry(h, e).status;

		if (!bk_status_is_absent(status) && !bk_lost_is_damage(status))
			return (status);
	}
	return (BK_ENOENTRY);
}

/* Probe at growing distances until an entry is found, and then bisect. A probe reads so
 * many consecutive entries that one of them is in every bookie's stripe. */
static int64_t
probe_gap(struct held_entries *h, int64_t gap, struct bk_run range)
{
	int width = h->quorum->ensemble_size - h->quorum->write_quorum + 1;
	int64_t highest = read_entry(h, -1).entry_id;
	int64_t from = range.first, end = range.last + 1, step = 0;

	if (highest >= from)
		end = MIN(end, highest);
	while (from < end) {
		int64_t at = from + MIN(step, (end - from) / 2);
		struct bk_run probed = {at, MIN(at + width, end) - 1};
		enum bk_status status = probe(h, probed);

		if (status == BK_ENOENTRY)
			from = probed.last + 1;
		else if (status == BK_OK)
			end = at;
		else
			break;
		step = gap / STEP_DIVISOR + (from - range.first) / STEP_DIVISOR;
	}
	return (from);
}

/* The list is requested again before probing, because the bookie may have been busy. */
static bool
should_list(const struct held_entries *h, int64_t gap)
{
	return (!h->is_listed && !h->is_down &&
	    (h->asked_at == 0 ||
		(h->asked_at < HELD_GAP_LONG && gap >= HELD_GAP_LONG)));
}

enum bk_status
held_entries_next(struct held_entries *h, int64_t gap, struct bk_run range,
    int64_t *next)
{
	enum bk_status status;

	assert(gap > 0 && range.first <= range.last + 1);
	*next = range.first;
	if (should_list(h, gap)) {
		h->asked_at = gap;
		h->is_down = is_down(h);
		if (!h->is_down && (status = held_entries_list(h)) != BK_OK)
			return (status);
	}
	if (h->is_down) {
		*next = range.last + 1;
	} else if (h->is_listed) {
		int64_t listed = bk_runs_next(&h->ids, range.first);

		*next = listed >= 0 ? listed : INT64_MAX;
	} else if (held_gap_is_endless(gap, range)) {
		if (h->probed_to <= range.first)
			h->probed_to = probe_gap(h, gap, range);
		*next = h->probed_to;
	}
	*next = MIN(*next, range.last + 1);
	return (bk_fiber_check(h->c->env));
}

void
held_entries_fini(struct held_entries *h)
{
	bk_runs_fini(&h->ids);
}
