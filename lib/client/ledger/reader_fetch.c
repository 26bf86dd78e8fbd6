/*
 * reader_fetch.c - fetches one entry from any of its replicas.
 *
 * The replicas are tried one at a time. After two seconds without a response,
 * the next replica is tried in parallel, and the first valid response wins. If
 * all fail and one of them was overloaded, the whole fetch is retried later.
 */
#include "client/core/telling.h"
#include "client/ledger/reader_impl.h"
#include "crypto/seal.h"

#include <stdlib.h>
#include <string.h>

#define SPECULATE ((uint32_t)(2 * BK_SECOND / BK_READER_TICK))
#define DISTRUST ((uint32_t)(60 * BK_SECOND / BK_READER_TICK))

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
	size_t segment = bk_ledger_meta_segment(&r->meta, entry_id);
	size_t i, e = (size_t)r->quorum.ensemble_size;

	if (segment == r->ensemble_of)
		return (r->ensemble);
	if (r->ensemble == NULL &&
	    (r->ensemble = calloc(e, sizeof(struct bk_replica *))) == NULL)
		return (NULL);
	r->ensemble_of = SIZE_MAX;
	for (i = 0; i < e; i++) {
		r->ensemble[i] =
		    bk_reader_replica(r, r->meta.segments[segment].bookies[i]);
		if (r->ensemble[i] == NULL)
			return (NULL);
	}
	r->ensemble_of = segment;
	return (r->ensemble);
}

static bool
doubtful(const struct bk_reader *r, const struct bk_replica *rep)
{
	const struct bk_candidates *c = &r->c->candidates;

	return (rep->peer == NULL ||
	    (rep->failing && r->tick - rep->failed < DISTRUST) ||
	    (c->known != NULL && !c->known(c->arg, rep->id)));
}

/*
 * Order the replicas of an entry: in write set order, with suspect bookies
 * last. If every bookie has every entry (E = Qw), all fetches start at the same
 * bookie, so that it can read its disk sequentially.
 */
static int
line_up(struct bk_fetch *f)
{
	struct bk_reader *r = f->reader;
	const struct bk_quorum *q = &r->quorum;
	struct bk_replica **ensemble = ensemble_of(r, f->entry_id);
	int64_t first = f->entry_id;
	int i, doubt;

	f->nasks = 0;
	if (ensemble == NULL)
		return (-1);
	if (q->ensemble_size == q->write_quorum)
		first = r->preferred;
	for (doubt = 0; doubt <= 1; doubt++) {
		for (i = 0; i < q->write_quorum; i++) {
			struct bk_replica *rep;

			rep = ensemble[bk_quorum_position(q, first, i)];
			if (doubtful(r, rep) == (doubt != 0))
				f->asks[f->nasks++].replica = rep;
		}
	}
	return (0);
}

static void
fail(struct bk_fetch *f, enum bk_status status)
{
	f->state = BK_FETCH_FAILED;
	f->status = bk_more_telling(f->status, status);
}

static void
forget_asks(struct bk_fetch *f)
{
	struct bk_env *env = f->reader->c->env;
	int i;

	for (i = 0; i < f->asked; i++) {
		if (f->asks[i].ticket != 0)
			env->ops->cancel(env, f->asks[i].ticket);
		f->asks[i].ticket = 0;
	}
	f->outstanding = 0;
}

/* If every bookie has every entry, start later fetches at this bookie. */
static void
prefer(struct bk_fetch *f, const struct bk_replica *rep)
{
	struct bk_reader *r = f->reader;
	struct bk_replica **ensemble;
	int i;

	if (rep == f->asks[0].replica ||
	    r->quorum.ensemble_size != r->quorum.write_quorum ||
	    (ensemble = ensemble_of(r, f->entry_id)) == NULL)
		return;
	for (i = 0; i < r->quorum.ensemble_size; i++)
		if (ensemble[i] == rep)
			r->preferred = (unsigned)i;
}

static void
have(struct bk_fetch *f, struct bk_replica *rep, struct bk_bytes entry)
{
	forget_asks(f);
	prefer(f, rep);
	rep->failing = false;
	rep->good = f->reader->tick;
	f->from = rep;
	f->state = BK_FETCH_HAVE;
	bk_reader_raise(f->reader, f->header.lac);
	bk_range_have(f, entry);
}

static bool ask_next(struct bk_fetch *f);

/*
 * Handle a fetch that failed on every replica. Return true if the failure is
 * final, or false if the fetch will be retried because of overload.
 */
static bool
exhausted(struct bk_fetch *f)
{
	f->state =
	    f->busy && bk_range_busy(f) ? BK_FETCH_HELD : BK_FETCH_FAILED;
	return (f->state == BK_FETCH_FAILED);
}

/*
 * Verify and, if requested, decrypt the entry in a response. On success, *body
 * is the buffer that contains the payload.
 */
static enum bk_status
check(struct bk_fetch *f, struct bk_bytes *body)
{
	struct bk_reader *r = f->reader;
	enum bk_status status = bk_entry_verify(&r->digester, *body,
	    r->ledger_id, f->entry_id, &f->header, &f->payload);

	if (status != BK_OK || r->range.seal == NULL)
		return (status);
	status = bk_unseal_entry(r->range.seal, r->ledger_id, f->entry_id,
	    f->payload, &f->payload);
	*body = f->payload;
	return (status);
}

/*
 * Handle the response to a read. One replica may lack an entry in normal
 * operation, so that does not mark the bookie as failing.
 */
static void
answered(void *arg, const struct bk_response *resp)
{
	struct bk_ask *ask = arg;
	struct bk_fetch *f = ask->fetch;
	struct bk_reader *r = f->reader;
	enum bk_status status = resp->status;
	struct bk_bytes body = resp->body;

	ask->ticket = 0;
	f->outstanding--;
	if (status == BK_OK)
		status = check(f, &body);
	if (status == BK_OK) {
		have(f, ask->replica, body);
		return;
	}
	f->status = bk_more_telling(f->status, status);
	f->busy |= status == BK_ETOOMANY;
	if (!bk_status_negative(status)) {
		ask->replica->failing = true;
		ask->replica->failed = r->tick;
	}
	if (f->outstanding > 0 || ask_next(f) || f->asked < f->nasks)
		return;
	if (exhausted(f))
		bk_range_failed(f);
}

/* Send the read to the next replica. Return whether a request was sent. */
static bool
ask_next(struct bk_fetch *f)
{
	struct bk_reader *r = f->reader;
	struct bk_request req = {
	    .op = BK_OP_READ,
	    .version = (uint8_t)r->c->wire_version,
	    .ledger_id = r->ledger_id,
	    .entry_id = f->entry_id,
	};

	while (f->asked < f->nasks) {
		struct bk_ask *ask = &f->asks[f->asked];

		ask->fetch = f;
		if (ask->replica->peer != NULL) {
			ask->ticket =
			    r->c->env->ops->send(r->c->env, ask->replica->peer,
				&req, r->c->request_timeout, answered, ask);
			if (ask->ticket == 0)
				/* queue full; retry next tick */
				return (false);
			f->asked++;
			f->outstanding++;
			f->tick = r->tick;
			return (true);
		}
		f->status = bk_more_telling(f->status, BK_EUNREACHABLE);
		f->asked++;
	}
	return (false);
}

void
bk_fetch_start(struct bk_fetch *f, int64_t entry_id, struct bk_replica *only)
{
	f->state = BK_FETCH_ASKING;
	f->entry_id = entry_id;
	f->status = BK_OK;
	f->asked = 0;
	f->outstanding = 0;
	f->busy = false;
	f->tick = f->reader->tick;
	if (only != NULL) {
		f->asks[0].replica = only;
		f->nasks = 1;
	} else if (line_up(f) != 0) {
		fail(f, BK_ENOMEM);
		return;
	}
	if (!ask_next(f) && f->asked == f->nasks)
		fail(f, BK_EUNREACHABLE);
}

/*
 * The next replica is not tried while the current one is still delivering other
 * entries, because that one is only working through earlier requests.
 */
void
bk_fetch_tick(struct bk_fetch *f)
{
	uint32_t now = f->reader->tick;
	const struct bk_replica *rep;

	if (f->state != BK_FETCH_ASKING || f->asked == f->nasks)
		return;
	if (f->outstanding > 0) {
		rep = f->asks[f->asked - 1].replica;
		if (now - f->tick < SPECULATE || now - rep->good < SPECULATE)
			return;
	}
	if (!ask_next(f) && f->outstanding == 0 && f->asked == f->nasks)
		(void)exhausted(f);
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

		for (j = 0; j < f->nasks && f->asks[j].replica != rep; j++)
			;
		if (j == f->nasks)
			return (true);
	}
	return (false);
}

void
bk_fetch_resume(struct bk_fetch *f)
{
	struct bk_range *g = &f->reader->range;

	g->held--;
	bk_fetch_start(f, f->entry_id, g->only);
}

void
bk_fetch_drop(struct bk_fetch *f)
{
	forget_asks(f);
	if (f->state == BK_FETCH_HELD)
		f->reader->range.held--;
	free(f->copy);
	f->copy = NULL;
}
