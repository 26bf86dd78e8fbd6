/*
 * reader_fetch.c - fetches one entry from any of its replicas.
 *
 * The replicas are tried one at a time. After two seconds without a response,
 * the next replica is tried in parallel, and the first valid response wins. If
 * all fail and one of them was overloaded, the whole fetch is retried later.
 */
#include "client/core/error_rank.h"
#include "client/ledger/reader_impl.h"
#include "crypto/encrypt.h"

#include <stdlib.h>
#include <string.h>

#define SPECULATE_TICKS ((uint32_t)(2 * BK_SECOND / BK_READER_TICK))
#define SUSPECT_TICKS ((uint32_t)(60 * BK_SECOND / BK_READER_TICK))

struct bk_replica *
bk_reader_replica(struct bk_reader *r, const char *id)
{
	struct bk_replica *rep;

	SLIST_FOREACH(rep, &r->replicas, link)
		if (strcmp(rep->id, id) == 0)
			return (rep);
	if ((rep = calloc(1, sizeof(*rep))) == NULL)
		return (NULL);
	if ((rep->id = strdup(id)) == NULL) {
		free(rep);
		return (NULL);
	}
	rep->peer = r->c->env->ops->peer(r->c->env, id);
	SLIST_INSERT_HEAD(&r->replicas, rep, link);
	return (rep);
}

void
bk_replicas_free(struct bk_reader *r)
{
	struct bk_replica *rep;

	while ((rep = SLIST_FIRST(&r->replicas)) != NULL) {
		SLIST_REMOVE_HEAD(&r->replicas, link);
		free(rep->id);
		free(rep);
	}
	free(r->ensemble);
}

/* Return the ensemble that stores an entry, or NULL if out of memory. */
static struct bk_replica **
ensemble_of(struct bk_reader *r, int64_t entry_id)
{
	size_t fragment = bk_ledger_meta_find_fragment(&r->meta, entry_id);
	size_t i, e = (size_t)r->quorum.ensemble_size;

	if (fragment == r->ensemble_of)
		return (r->ensemble);
	if (r->ensemble == NULL &&
	    (r->ensemble = calloc(e, sizeof(struct bk_replica *))) == NULL)
		return (NULL);
	r->ensemble_of = SIZE_MAX;
	for (i = 0; i < e; i++) {
		r->ensemble[i] = bk_reader_replica(r,
		    r->meta.fragments[fragment].bookies[i]);
		if (r->ensemble[i] == NULL)
			return (NULL);
	}
	r->ensemble_of = fragment;
	return (r->ensemble);
}

static bool
is_suspect(const struct bk_reader *r, const struct bk_replica *rep)
{
	const struct bk_candidates *c = &r->c->candidates;

	return (rep->peer == NULL ||
	    (rep->failing && r->tick - rep->failed < SUSPECT_TICKS) ||
	    (c->known != NULL && !c->known(c->arg, rep->id)));
}

/* Decide in which order to try the replicas of an entry: write set order, with
 * recently failed or unregistered bookies last. If every bookie has every
 * entry, all reads start at the same bookie, so that it can read its disk
 * sequentially. */
static int
order_replicas(struct bk_fetch *f)
{
	struct bk_reader *r = f->reader;
	const struct bk_quorum *q = &r->quorum;
	struct bk_replica **ensemble = ensemble_of(r, f->entry_id);
	int64_t first = f->entry_id;
	int i, suspect;

	f->nrequests = 0;
	if (ensemble == NULL)
		return (-1);
	if (q->ensemble_size == q->write_quorum)
		first = r->preferred;
	for (suspect = 0; suspect <= 1; suspect++) {
		for (i = 0; i < q->write_quorum; i++) {
			struct bk_replica *rep;

			rep = ensemble[bk_quorum_position(q, first, i)];
			if (is_suspect(r, rep) == (suspect != 0))
				f->requests[f->nrequests++].replica = rep;
		}
	}
	return (0);
}

static void
fail(struct bk_fetch *f, enum bk_status status)
{
	f->state = BK_FETCH_FAILED;
	f->status = bk_error_most_informative(f->status, status);
}

static void
cancel_requests(struct bk_fetch *f)
{
	struct bk_env *env = f->reader->c->env;
	int i;

	for (i = 0; i < f->tried; i++) {
		bk_env_cancel(env, &f->requests[i].ticket);
	}
	f->outstanding = 0;
}

/* Try the bookie `rep` first for later entries. This applies only if every
 * bookie of the ensemble stores every entry. */
static void
prefer(struct bk_fetch *f, const struct bk_replica *rep)
{
	struct bk_reader *r = f->reader;
	struct bk_replica **ensemble;
	int i;

	if (rep == f->requests[0].replica ||
	    r->quorum.ensemble_size != r->quorum.write_quorum ||
	    (ensemble = ensemble_of(r, f->entry_id)) == NULL)
		return;
	for (i = 0; i < r->quorum.ensemble_size; i++)
		if (ensemble[i] == rep)
			r->preferred = (unsigned)i;
}

static void
accept_entry(struct bk_fetch *f, struct bk_replica *rep, struct bk_bytes entry)
{
	cancel_requests(f);
	prefer(f, rep);
	rep->failing = false;
	rep->good = f->reader->tick;
	f->from = rep;
	f->state = BK_FETCH_READY;
	bk_reader_raise_lac(f->reader, f->header.lac);
	bk_range_accept(f, entry);
}

static bool try_next_replica(struct bk_fetch *f);

/* Handle a fetch that failed on every replica. Return true if the failure is
 * final, or false if the fetch will be retried because of overload. */
static bool
handle_all_failed(struct bk_fetch *f)
{
	f->state = f->busy && bk_range_overloaded(f) ? BK_FETCH_BACKOFF :
						       BK_FETCH_FAILED;
	return (f->state == BK_FETCH_FAILED);
}

/* Verify and, if requested, decrypt the entry in a response. On success, *body
 * is the buffer that contains the payload. */
static enum bk_status
verify_entry(struct bk_fetch *f, struct bk_bytes *body)
{
	struct bk_reader *r = f->reader;
	enum bk_status status = bk_entry_verify(&r->digester, *body,
	    r->ledger_id, f->entry_id, &f->header, &f->payload);

	if (status != BK_OK || r->range.keyring == NULL)
		return (status);
	status = bk_decrypt_entry(r->range.keyring, r->ledger_id, f->entry_id,
	    f->payload, &f->payload);
	*body = f->payload;
	return (status);
}

/* Accept the entry in a read response, or try the next replica after an error.
 * "No such entry" does not mark the bookie as failing, because a healthy
 * replica may lack an entry. */
static void
on_response(void *arg, const struct bk_response *resp)
{
	struct bk_fetch_request *request = arg;
	struct bk_fetch *f = request->fetch;
	struct bk_reader *r = f->reader;
	enum bk_status status = resp->status;
	struct bk_bytes body = resp->body;

	request->ticket = 0;
	f->outstanding--;
	if (status == BK_OK)
		status = verify_entry(f, &body);
	if (status == BK_OK) {
		accept_entry(f, request->replica, body);
		return;
	}
	f->status = bk_error_most_informative(f->status, status);
	f->busy |= status == BK_ETOOMANY;
	if (!bk_status_is_absent(status)) {
		request->replica->failing = true;
		request->replica->failed = r->tick;
	}
	if (f->outstanding > 0 || try_next_replica(f) ||
	    f->tried < f->nrequests)
		return;
	if (handle_all_failed(f))
		bk_range_failed(f);
}

/* Send the read to the next replica. Return whether a request was sent. */
static bool
try_next_replica(struct bk_fetch *f)
{
	struct bk_reader *r = f->reader;
	struct bk_request req = {
	    .op = BK_OP_READ,
	    .version = (uint8_t)r->c->wire_version,
	    .ledger_id = r->ledger_id,
	    .entry_id = f->entry_id,
	};

	while (f->tried < f->nrequests) {
		struct bk_fetch_request *request = &f->requests[f->tried];

		request->fetch = f;
		if (request->replica->peer != NULL) {
			request->ticket = r->c->env->ops->send(r->c->env,
			    request->replica->peer, &req, r->c->request_timeout,
			    on_response, request);
			if (request->ticket == 0)
				/* The bookie's send queue is full. The next
				 * timer tick tries again. */
				return (false);
			f->tried++;
			f->outstanding++;
			f->tick = r->tick;
			return (true);
		}
		f->status =
		    bk_error_most_informative(f->status, BK_EUNREACHABLE);
		f->tried++;
	}
	return (false);
}

void
bk_fetch_start(struct bk_fetch *f, int64_t entry_id, struct bk_replica *only)
{
	f->state = BK_FETCH_PENDING;
	f->entry_id = entry_id;
	f->status = BK_OK;
	f->tried = 0;
	f->outstanding = 0;
	f->busy = false;
	f->tick = f->reader->tick;
	if (only != NULL) {
		f->requests[0].replica = only;
		f->nrequests = 1;
	} else if (order_replicas(f) != 0) {
		fail(f, BK_ENOMEM);
		return;
	}
	if (!try_next_replica(f) && f->tried == f->nrequests)
		fail(f, BK_EUNREACHABLE);
}

/* Try the next replica if the read has stalled. A read does not count as
 * stalled while its bookie is still returning other entries, because the bookie
 * is then working through earlier requests. */
void
bk_fetch_tick(struct bk_fetch *f)
{
	uint32_t now = f->reader->tick;
	const struct bk_replica *rep;

	if (f->state != BK_FETCH_PENDING || f->tried == f->nrequests)
		return;
	if (f->outstanding > 0) {
		rep = f->requests[f->tried - 1].replica;
		if (now - f->tick < SPECULATE_TICKS ||
		    now - rep->good < SPECULATE_TICKS)
			return;
	}
	if (!try_next_replica(f) && f->outstanding == 0 &&
	    f->tried == f->nrequests)
		(void)handle_all_failed(f);
}

bool
bk_fetch_moved(struct bk_fetch *f)
{
	struct bk_reader *r = f->reader;
	struct bk_replica **ensemble = ensemble_of(r, f->entry_id);
	int i, j;

	if (ensemble == NULL)
		return (false);
	for (i = 0; i < r->quorum.write_quorum; i++) {
		struct bk_replica *rep =
		    ensemble[bk_quorum_position(&r->quorum, f->entry_id, i)];

		for (j = 0; j < f->nrequests && f->requests[j].replica != rep;
		     j++)
			;
		if (j == f->nrequests)
			return (true);
	}
	return (false);
}

void
bk_fetch_resume(struct bk_fetch *f)
{
	struct bk_range *range = &f->reader->range;

	range->nbackoff--;
	bk_fetch_start(f, f->entry_id, range->only);
}

void
bk_fetch_drop(struct bk_fetch *f)
{
	cancel_requests(f);
	if (f->state == BK_FETCH_BACKOFF)
		f->reader->range.nbackoff--;
	free(f->copy);
	f->copy = NULL;
}
