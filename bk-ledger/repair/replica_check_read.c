/*
 * replica_check_read.c - reads replicas and verifies their digests.
 *
 * Normally, only the first and last entry that each bookie stores in a fragment
 * are read. A deep check reads all entries. All entries are also read from any
 * bookie that reports that it may have lost some. The number of pending reads
 * is limited.
 */
#include "bk-ledger/repair/replica_check_impl.h"

/* Return false if the replica is already known to be missing or unreachable. */
static bool
should_read(const struct replica_check *k, size_t fragment_index, int position,
    int64_t entry)
{
	const struct fragment *f = &k->result->fragments[fragment_index];
	const struct replica_check_bookie *b =
	    replica_check_bookie_at(k, fragment_index, position);

	return (!b->lost && !b->unresponsive &&
	    !fragment_lacks(&k->result->quorum, f, position, entry) &&
	    !bk_runs_contain(&k->result->lost, entry));
}

/* Choose the next replica for a deep check. Return false if none remain. */
static bool
next_deep(struct replica_check *k, struct replica_check_probe *probe)
{
	const struct check_result *r = k->result;

	for (; k->fragment_index < r->nfragments; k->fragment_index++) {
		const struct fragment *f = &r->fragments[k->fragment_index];

		if (k->entry < f->first)
			k->entry = f->first;
		for (; k->entry <= f->last; k->entry++, k->member = 0) {
			while (k->member < r->quorum.write_quorum) {
				probe->fragment_index = k->fragment_index;
				probe->entry = k->entry;
				probe->position = bk_quorum_position(&r->quorum,
				    k->entry, k->member++);
				if (should_read(k, k->fragment_index,
					probe->position, k->entry))
					return (true);
			}
		}
	}
	return (false);
}

/* Return the next entry to read from the current bookie, or -1. Normally only
 * the bookie's first and last entries in the fragment are read. If the bookie
 * may have lost entries, all its entries in the fragment are read. */
static int64_t
next_entry_of_member(const struct replica_check *k, const struct fragment *f)
{
	const struct bk_quorum *q = &k->result->quorum;
	int64_t from = k->entry < f->first ? f->first : k->entry;
	bool begins = from == f->first;

	if (begins ||
	    replica_check_bookie_at(k, k->fragment_index, k->member)->in_limbo)
		return (bk_quorum_first_on(q, k->member, from, f->last));
	return (bk_quorum_last_on(q, k->member, from, f->last));
}

static bool
next_sample(struct replica_check *k, struct replica_check_probe *probe)
{
	const struct check_result *r = k->result;

	for (; k->fragment_index < r->nfragments;
	     k->fragment_index++, k->member = 0) {
		const struct fragment *f = &r->fragments[k->fragment_index];

		for (; f->closed && k->member < r->quorum.ensemble_size;
		     k->member++, k->entry = 0) {
			while (
			    (probe->entry = next_entry_of_member(k, f)) >= 0) {
				k->entry = probe->entry + 1;
				probe->fragment_index = k->fragment_index;
				probe->position = k->member;
				if (should_read(k, k->fragment_index, k->member,
					probe->entry))
					return (true);
			}
		}
	}
	return (false);
}

static void
record_result(struct replica_check *k, const struct replica_check_probe *p,
    enum bk_status status)
{
	const struct fragment *f = &k->result->fragments[p->fragment_index];
	struct replica_check_bookie *b =
	    replica_check_bookie_at(k, p->fragment_index, p->position);

	switch (status) {
	case BK_OK:
		k->result->entries++;
		break;
	case BK_EDIGEST:
		replica_check_record_missing(k, p->fragment_index, p->position,
		    p->entry, FAULT_BAD_DIGEST);
		break;
	case BK_ENOENTRY:
	case BK_ENOLEDGER:
	case BK_EIO:
	case BK_EUNKNOWNSTATE:
		/* In an open fragment the entry does not count as missing,
		 * because the writer may still be adding it. */
		if (!f->closed)
			break;
		replica_check_record_missing(k, p->fragment_index, p->position,
		    p->entry, FAULT_MISSING_ENTRIES);
		if (!b->listed && !b->in_limbo)
			k->result->fragments[p->fragment_index]
			    .members[p->position]
			    .all = true;
		break;
	default:
		/* Any other error marks the bookie as unresponsive in every
		 * fragment. */
		b->unresponsive = true;
		break;
	}
}

static void send_read(void *arg);

/* Schedule a retry after a "too busy" response. The retry count is reset
 * whenever the bookie answers another read. Return false if the read must be
 * abandoned. */
static bool
schedule_retry(struct replica_check_probe *p)
{
	struct replica_check *k = p->check;
	struct bk_env *env = k->c->env;
	uint64_t responses =
	    replica_check_bookie_at(k, p->fragment_index, p->position)
		->responses;

	bk_aimd_decrease(&k->limit);
	if (p->responses != responses)
		p->tries = 0;
	p->responses = responses;
	if (++p->tries > BK_AIMD_RETRIES)
		return (false);
	if (p->retry_timer == NULL)
		p->retry_timer = env->ops->timer_new(env, send_read, p);
	if (p->retry_timer == NULL)
		return (false);
	env->ops->timer_set(p->retry_timer, bk_aimd_backoff(p->tries));
	return (true);
}

static void
probe_done(struct replica_check_probe *p, enum bk_status status)
{
	struct replica_check *k = p->check;
	struct bk_env *env = k->c->env;

	if (status == BK_ETOOMANY && schedule_retry(p))
		return;
	if (status != BK_ETOOMANY) {
		replica_check_bookie_at(k, p->fragment_index, p->position)
		    ->responses++;
		bk_aimd_increase(&k->limit);
	}
	record_result(k, p, status);
	p->busy = false;
	k->pending--;
	env->ops->timer_set(k->step, 0);
}

static void
on_response(void *arg, const struct bk_response *resp)
{
	struct replica_check_probe *p = arg;
	const struct replica_check *k = p->check;
	enum bk_status status = resp->status;
	struct bk_entry_header h;
	struct bk_bytes payload;

	p->ticket = 0;
	if (status == BK_OK)
		status = bk_entry_verify(&k->ledger.digester, resp->body,
		    k->ledger_id, p->entry, &h, &payload);
	probe_done(p, status);
}

static void
send_read(void *arg)
{
	struct replica_check_probe *p = arg;
	struct replica_check *k = p->check;
	struct bk_env *env = k->c->env;
	struct bk_peer *peer =
	    replica_check_bookie_at(k, p->fragment_index, p->position)->peer;
	struct bk_request req = {
	    .op = BK_OP_READ,
	    .version = (uint8_t)k->c->wire_version,
	    .ledger_id = k->ledger_id,
	    .entry_id = p->entry,
	};

	if (peer != NULL)
		p->ticket = env->ops->send(env, peer, &req,
		    k->c->request_timeout, on_response, p);
	if (p->ticket == 0)
		probe_done(p, BK_EUNREACHABLE);
}

static struct replica_check_probe *
find_idle_probe(struct replica_check *k)
{
	size_t i;

	for (i = 0; i < CHECK_WINDOW; i++)
		if (!k->probes[i].busy)
			return (&k->probes[i]);
	return (NULL);
}

/* If a bookie did not answer a request, record all its replicas as missing. */
static void
mark_unresponsive(struct replica_check *k)
{
	const struct check_result *r = k->result;
	size_t s;
	int p;

	for (s = 0; s < r->nfragments; s++) {
		for (p = 0; p < r->quorum.ensemble_size; p++) {
			struct member_check *m = &r->fragments[s].members[p];

			if (!replica_check_bookie_at(k, s, p)->unresponsive)
				continue;
			m->fault = FAULT_UNRESPONSIVE;
			m->all = true;
		}
	}
}

void
replica_check_read(struct replica_check *k)
{
	struct replica_check_probe *p;

	while (k->failure == BK_OK && k->pending < k->limit.now &&
	    (p = find_idle_probe(k)) != NULL) {
		if (!(k->options.deep ? next_deep(k, p) : next_sample(k, p)))
			break;
		p->check = k;
		p->busy = true;
		p->tries = 0;
		k->pending++;
		send_read(p);
	}
	if (k->pending > 0)
		return;
	mark_unresponsive(k);
	replica_check_finish(k, k->failure);
}

void
replica_check_read_stop(struct replica_check *k)
{
	struct bk_env *env = k->c->env;
	size_t i;

	for (i = 0; i < CHECK_WINDOW; i++) {
		if (k->probes[i].ticket != 0)
			env->ops->cancel(env, k->probes[i].ticket);
		if (k->probes[i].retry_timer != NULL)
			env->ops->timer_free(k->probes[i].retry_timer);
	}
}
