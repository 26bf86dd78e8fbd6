/*
 * recover_close.c - closes a recovered ledger.
 *
 * One compare-and-set changes the state from IN_RECOVERY to CLOSED and stores
 * the ensembles that the recovery changed. If another recovery closed the
 * ledger first, its result is adopted.
 */
#include "client/ledger/recovery/recover_impl.h"

#include "base/log/log.h"
#include "client/core/lost.h"
#include "client/core/placement.h"
#include "client/ledger/parked.h"
#include "meta/ledger/closing_time.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

static int64_t
last_entry(const struct bk_recovery *rec)
{
	return (rec->pipeline.next - 1);
}

static enum bk_update
mark_closed(void *arg, struct bk_ledger_meta *m, enum bk_status *status)
{
	const struct bk_recovery *rec = arg;
	size_t i;

	if (m->state == BK_LEDGER_CLOSED)
		return (BK_UPDATE_DONE);
	*status = BK_EBADMETA;
	if (m->state != BK_LEDGER_IN_RECOVERY || m->nfragments == 0 ||
	    m->ensemble_size != rec->ledger.quorum.ensemble_size)
		return (BK_UPDATE_STOP);
	for (i = 0; i < rec->nchanged; i++) {
		const struct bk_fragment *s = &rec->changed[i];

		/* The ensemble changes only for an entry that is pending. */
		assert(s->first_entry <= last_entry(rec));
		if ((*status = bk_placement_set_ensemble(m, s->first_entry,
			 (const char *const *)s->bookies)) != BK_OK)
			return (BK_UPDATE_STOP);
	}
	m->state = BK_LEDGER_CLOSED;
	m->last_entry = last_entry(rec);
	/* A faulty writer can store entries whose length no metadata may hold. */
	m->length = MAX(rec->length, 0);
	bk_parked_retire(m);
	if (rec->due != NULL && rec->due->last_entry == m->last_entry)
		bk_closing_time_set(m, rec->due->parked_ms);
	*status = BK_ENOMEM;
	/* Record that the ledger may have had more entries than were found. */
	if (rec->lossy &&
	    bk_ledger_meta_set_number(m, BK_LOST_END_KEY, last_entry(rec)) != 0)
		return (BK_UPDATE_STOP);
	return (BK_UPDATE_WRITE);
}

struct length_read {
	struct bk_recovery *rec;
	uint64_t ticket;
	bool found;
	enum bk_status status;
	struct bk_event done;
};

static void
on_length_response(void *arg, const struct bk_response *resp)
{
	struct length_read *r = arg;
	struct bk_recovery *rec = r->rec;
	struct bk_entry_header h;
	struct bk_bytes payload;

	assert(r->ticket != 0);
	r->ticket = 0;
	r->status = resp->status;
	r->found = resp->status == BK_OK &&
	    bk_entry_verify(&rec->ledger.digester, resp->body, rec->ledger_id,
		rec->confirmed_lac, &h, &payload) == BK_OK;
	if (r->found)
		rec->length = h.length;
	bk_event_signal(&r->done);
}

/*
 * Get the ledger length from the header of the last entry, whose id is
 * rec->confirmed_lac. The replicas are tried in turn.
 *
 * If no replica returns the entry, fail the attempt. An estimated length could
 * never be corrected, and both size limits and bk-ship rely on it. A
 * recovery that accepts data loss closes the ledger anyway, unless a registered
 * bookie may still have the entry; see bk_lost_length_is_unknown().
 */
static enum bk_status
read_length(struct bk_recovery *rec)
{
	const struct bk_quorum *q = &rec->ledger.quorum;
	const struct bk_fragment *s =
	    &rec->meta.fragments[bk_ledger_meta_find_fragment(&rec->meta,
		rec->confirmed_lac)];
	struct bk_env *env = rec->c->env;
	struct bk_request req = {
	    .op = BK_OP_READ,
	    .version = (uint8_t)rec->c->wire_version,
	    .ledger_id = rec->ledger_id,
	    .entry_id = rec->confirmed_lac,
	};
	struct length_read r = {.rec = rec};
	const struct bk_candidates *candidates = &rec->c->candidates;
	bool may_exist = false;
	int absent = 0;
	struct bk_parked note;
	enum bk_status status;

	assert(rec->confirmed_lac >= 0);
	if (bk_parked_decode(&rec->meta, &note) &&
	    note.last_entry == rec->confirmed_lac) {
		rec->length = note.length;
		return (BK_OK);
	}
	for (int i = 0; i < q->write_quorum; i++) {
		const char *id =
		    s->bookies[bk_quorum_position(q, rec->confirmed_lac, i)];
		struct bk_peer *peer = env->ops->peer(env, id);

		if (peer == NULL ||
		    (r.ticket = env->ops->send(env, peer, &req,
			 rec->c->request_timeout, on_length_response, &r)) == 0)
			continue;
		status = bk_event_wait(env, &r.done, BK_FOREVER);
		bk_env_cancel(env, &r.ticket);
		if (status != BK_OK || r.found)
			return (status);
		absent += bk_status_is_absent(r.status);
		may_exist |= rec->lose && r.status != BK_OK &&
		    !bk_status_is_absent(r.status) &&
		    !bk_lost_is_damage(r.status) &&
		    candidates->known(candidates->arg, id);
	}
	rec->lacks_last_entry = absent == q->write_quorum;
	if (!rec->lose || may_exist) {
		bk_recover_set_missing(rec, s,
		    bk_quorum_write_set(q, rec->confirmed_lac));
		return (BK_EUNDECIDED);
	}
	rec->lossy = true;
	rec->length = 0;
	return (BK_OK);
}

enum bk_status
bk_recover_close(struct bk_recovery *rec)
{
	bool added = last_entry(rec) > rec->confirmed_lac;
	enum bk_status status = BK_OK;

	/* The ledger must end at or after the LAC, and every recovered entry
	 * must have reached its ack quorum. */
	assert(last_entry(rec) >= rec->confirmed_lac);
	assert(
	    rec->failure == BK_OK && bk_pipeline_pending(&rec->pipeline) == 0);
	assert(rec->ring == NULL);
	if (!added)
		rec->length = rec->confirmed_lac < 0 ? 0 : rec->found.length;
	if (!added && rec->confirmed_lac >= 0 &&
	    rec->found.entry_id != rec->confirmed_lac)
		status = read_length(rec);
	if (status == BK_OK)
		status = bk_recover_update(rec, mark_closed);
	if (status == BK_OK && rec->length < 0)
		bk_log(BK_LOG_WARNING,
		    "ledger %" PRId64
		    ": its last entry states the invalid length %" PRId64
		    "; closed with the length 0",
		    rec->ledger_id, rec->length);
	if (status == BK_OK && bk_lost_is_suspected(&rec->meta))
		bk_log(BK_LOG_ERROR,
		    "ledger %" PRId64 ": restored from a backup and closed as "
		    "empty; if it ever had entries, they are lost; see "
		    "bk-operate(7)",
		    rec->ledger_id);
	return (status);
}
