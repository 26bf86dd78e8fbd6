/*
 * replica_check_open.c - decides which entries the last fragment of an open
 * ledger must have.
 *
 * The bookies learn the LAC (last add confirmed) late, and never if the writer
 * dies first. The fragment therefore extends beyond the LAC to the last entry
 * that any bookie has. As in a recovery, it ends earlier at an entry that so
 * many bookies lack that it cannot have been acknowledged.
 *
 * A running writer may not have delivered the newest entries to every bookie
 * yet. If entries are missing, the check therefore starts again a few times,
 * always with the same end. It also reads the metadata again, because the writer
 * may have sent those entries to a new ensemble.
 */
#include "bk-ledger/repair/check/replica_check_impl.h"

#include "client/core/lac.h"
#include "client/core/lost.h"

#include <sys/param.h>

/* The delay doubles with each restart, so adds in flight get about 3 s. */
#define RESTART_DELAY (50 * BK_MS)
#define RESTARTS_MAX 6

static void
got_last_entry(void *arg, const struct bk_response *resp)
{
	struct replica_check_bookie *b = arg;
	struct replica_check *k = b->check;
	struct bk_lac_result found = {.lac = -1, .entry_id = -1};
	enum bk_status digest;

	replica_check_responded(b, resp->status);
	b->unresponsive = resp->status != BK_OK &&
	    !bk_status_is_absent(resp->status) &&
	    !bk_lost_is_damage(resp->status);
	/* Even a response with an error may contain a valid LAC. */
	(void)bk_lac_of(resp, &k->ledger.digester, k->ledger_id, &digest,
	    &found);
	k->lac = MAX(k->lac, found.lac);
	k->all_reported &= !b->unresponsive;
	if (k->restarts == 0)
		k->end = MAX(k->end, MAX(found.lac, found.entry_id));
}

enum bk_status
replica_check_find_end(struct replica_check *k)
{
	const struct bk_request req = {
	    .op = k->c->wire_version == 2 ? BK_OP_READ : BK_OP_READ_LAC,
	    .version = (uint8_t)k->c->wire_version,
	    .ledger_id = k->ledger_id,
	    .entry_id = -1,
	};
	struct fragment *f = replica_check_last_fragment(k);
	/* Each response holds a whole entry, and a restart keeps the end. */
	bool must_query = !k->all_reported;
	enum bk_status status;

	k->all_reported = true;
	replica_check_begin_step(k);
	for (int p = 0; must_query && p < k->result->quorum.ensemble_size; p++)
		replica_check_send(replica_check_bookie_at(k, f->fragment_index,
				       p),
		    &req, k->c->request_timeout, got_last_entry);
	status = replica_check_wait(k);
	f->last = MAX(f->last, k->end);
	k->result->lac = MIN(MAX(k->result->lac, k->lac), f->last);
	return (status);
}

/* Return how many bookies of the entry's write set omit it from their entry
 * lists. */
static int
count_absent(const struct replica_check *k, size_t fragment_index,
    int64_t entry)
{
	const struct bk_quorum *q = &k->result->quorum;
	int n = 0;

	for (int i = 0; i < q->write_quorum; i++) {
		const struct replica_check_bookie *b =
		    replica_check_bookie_at(k, fragment_index,
			bk_quorum_position(q, entry, i));

		n += b->listed && !bk_runs_contain(&b->have, entry);
	}
	return (n);
}

/* Return the first id after `entry` at which a run of a bookie's list begins or has ended. */
static int64_t
next_boundary(const struct replica_check *k, const struct fragment *f,
    int64_t entry)
{
	int64_t boundary = f->last + 1;

	for (int p = 0; p < k->result->quorum.ensemble_size; p++) {
		const struct bk_runs *have =
		    &replica_check_bookie_at(k, f->fragment_index, p)->have;
		int64_t next =
		    MAX(bk_runs_next(have, entry), bk_runs_skip(have, entry));

		if (next > entry)
			boundary = MIN(boundary, next);
	}
	return (boundary);
}

/* Between two boundaries, the verdicts repeat every ensemble_size entries. */
void
replica_check_trim_end(struct replica_check *k)
{
	struct bk_quorum q = bk_recovery_quorum(&k->result->meta);
	struct fragment *f = replica_check_last_fragment(k);

	for (int64_t from = k->result->lac + 1; from <= f->last;
	     from = next_boundary(k, f, from))
		for (int64_t e = from;
		     e <= MIN(f->last, from + q.ensemble_size - 1); e++) {
			int absent = count_absent(k, f->fragment_index, e);

			if (bk_quorum_verdict(&q, 0, absent, absent) ==
			    BK_VERDICT_ABSENT)
				f->last = e - 1;
		}
}

/* Return whether all bookies lack a confirmed entry, even by metadata that was read after
 * the LAC. Waiting for adds in flight cannot change that. */
static bool
has_lost_entry(const struct replica_check *k, const struct fragment *f)
{
	struct bk_run range;

	return (k->restarts > 0 &&
	    fragment_members(k->result, f, FAULT_LOST) == 0 &&
	    fragment_find_unreadable(k->result, f, &range));
}

int64_t
replica_check_restart_delay(struct replica_check *k)
{
	const struct fragment *f = replica_check_last_fragment(k);
	bool missing = false;

	if (k->result->meta.state != BK_LEDGER_OPEN ||
	    k->restarts == RESTARTS_MAX || has_lost_entry(k, f))
		return (0);
	for (int p = 0; p < k->result->quorum.ensemble_size; p++)
		missing = missing ||
		    (f->members[p].missing.set.n > 0 &&
			!f->members[p].in_limbo);
	return (missing ? RESTART_DELAY << k->restarts++ : 0);
}
