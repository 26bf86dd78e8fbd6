/*
 * replica_check.c - drives the replica check of one ledger.
 *
 * The steps are:
 *
 * - Read the ledger metadata, and find out which bookies are registered.
 * - If the ledger is open, find its end (replica_check_open.c).
 * - Fetch their entry lists (replica_check_list.c).
 * - Read entries from them (replica_check_read.c).
 * - Drop the healthy fragments from the result.
 */
#include "bk-ledger/repair/check/replica_check_impl.h"

#include "base/array.h"
#include "base/xalloc.h"
#include "client/core/error_rank.h"
#include "client/core/lost.h"
#include "client/core/placement.h"
#include "client/ledger/parked.h"
#include "meta/store/node.h"

#include <assert.h>
#include <bsd/string.h>
#include <stdlib.h>
#include <string.h>

/* A closed ledger below these limits is cheap for a bookie to check. The byte limit
 * applies only to a deep check, which reads the entries. */
#define LIGHT_ENTRIES 4096
#define LIGHT_BYTES (64 * 1024)
/* The interval at which a waiting check looks for slow bookies. */
#define LIMIT_POLL (250 * BK_MS)

static bool
is_last(const struct check_result *r, size_t fragment_index)
{
	return (fragment_index + 1 == r->meta.nfragments);
}

struct replica_check_bookie *
replica_check_bookie_at(const struct replica_check *k, size_t fragment_index,
    int position)
{
	assert(position >= 0 && position < k->result->quorum.ensemble_size);
	return (&k->bookies[k->bookie_index[fragment_index *
		(size_t)k->result->quorum.ensemble_size +
	    (size_t)position]]);
}

int
replica_check_position(const struct replica_check_bookie *b,
    size_t fragment_index)
{
	for (int p = 0; p < b->check->result->quorum.ensemble_size; p++)
		if (replica_check_bookie_at(b->check, fragment_index, p) == b)
			return (p);
	return (-1);
}

void
replica_check_record_missing(struct replica_check *k, size_t fragment_index,
    int position, int64_t first, int64_t last, enum member_fault fault)
{
	struct member_check *m =
	    &k->result->fragments[fragment_index].members[position];

	if (fault > m->fault)
		m->fault = fault;
	xcheck(bk_runs_add(&m->missing, first, last));
}

void
replica_check_record_refusal(const struct replica_check_bookie *b,
    enum bk_status status)
{
	struct refusal *r = &b->check->result->refusal;

	if (r->status != BK_OK || !bk_error_is_refusal(status))
		return;
	r->status = status;
	(void)strlcpy(r->bookie, b->id, sizeof(r->bookie));
}

void
replica_check_send(struct replica_check_bookie *b, const struct bk_request *req,
    int64_t timeout, bk_reply_cb *cb)
{
	struct bk_env *env = b->check->c->env;

	if (b->lost || b->unresponsive)
		return;
	if (b->peer != NULL)
		b->ticket = env->ops->send(env, b->peer, req, timeout, cb, b);
	if (b->ticket == 0) {
		b->unresponsive = true;
		return;
	}
	b->check->pending++;
	b->step = STEP_BUSY;
}

void
replica_check_responded(struct replica_check_bookie *b, enum bk_status status)
{
	assert(b->ticket != 0 && b->check->pending > 0);
	b->ticket = 0;
	replica_check_record_refusal(b, status);
	replica_check_end_step(b,
	    status != BK_ETIMEOUT && status != BK_EUNREACHABLE);
	if (--b->check->pending == 0)
		bk_event_signal(&b->check->responded);
}

/* A response that has stopped arriving is left to the request's timeout, so that a
 * frozen bookie is not mistaken for a slow one. */
static bool
exceeds_response_limit(const struct replica_check_bookie *b)
{
	int64_t limit = b->check->options.response_limit;
	struct bk_flow flow;

	if (limit == 0 || b->peer == NULL ||
	    (b->ticket == 0 && b->scan == NULL))
		return (false);
	flow = bk_flow_of(b->check->c->env, b->peer, BK_DOWNLOAD);
	return (flow.receiving >= limit && flow.stalled < limit / 2);
}

void
replica_check_abandon(struct replica_check_bookie *b)
{
	struct replica_check *k = b->check;

	if (b->ticket != 0) {
		bk_env_cancel(k->c->env, &b->ticket);
		k->pending--;
		k->all_reported = false;
	}
	bk_scan_free(b->scan);
	b->scan = NULL;
	b->unresponsive = b->is_slow = true;
	b->step = STEP_IDLE;
}

enum bk_status
replica_check_await_response(struct replica_check *k)
{
	struct bk_env *env = k->c->env;
	enum bk_status status;

	if (k->options.response_limit == 0 && k->options.delays == NULL)
		return (bk_event_wait(env, &k->responded, BK_FOREVER));
	status = bk_event_wait(env, &k->responded, LIMIT_POLL);
	if (status == BK_OK || status == BK_ETIMEOUT)
		replica_check_skip_straggler(k);
	if (status != BK_ETIMEOUT)
		return (status);
	for (size_t i = 0; i < k->nbookies; i++)
		if (exceeds_response_limit(&k->bookies[i]))
			replica_check_abandon(&k->bookies[i]);
	return (bk_fiber_check(env));
}

enum bk_status
replica_check_wait(struct replica_check *k)
{
	enum bk_status status = BK_OK;

	while (status == BK_OK && k->pending > 0)
		status = replica_check_await_response(k);
	return (status);
}

struct fragment *
replica_check_last_fragment(const struct replica_check *k)
{
	return (&k->result->fragments[k->result->nfragments - 1]);
}

/* The functions below build the result of the check. */

static void
fragment_fini(struct fragment *f, int ensemble_size)
{
	int p;

	for (p = 0; f->members != NULL && p < ensemble_size; p++)
		bk_runs_fini(&f->members[p].missing);
	free(f->members);
}

void
check_result_free(struct check_result *c)
{
	size_t i;

	if (c == NULL)
		return;
	for (i = 0; i < c->nfragments; i++)
		fragment_fini(&c->fragments[i], c->meta.ensemble_size);
	free(c->fragments);
	bk_runs_fini(&c->lost);
	bk_ledger_meta_fini(&c->meta);
	free(c);
}

static void
mark_faulty_members(const struct check_result *r, struct fragment *f)
{
	int p;

	for (p = 0; p < r->meta.ensemble_size; p++) {
		struct member_check *m = &f->members[p];

		/* A closed fragment without entries needs no replicas. */
		if (f->closed && f->last < f->first)
			m->fault = FAULT_NONE;
		if (m->fault != FAULT_NONE)
			f->bad |= UINT64_C(1) << p;
	}
}

/* If a fragment has all its replicas, flag the bookies that should be replaced
 * to spread the replicas over more than one rack or machine. */
static void
mark_misplaced_members(const struct replica_check *k, struct fragment *f)
{
	const struct check_result *r = k->result;
	struct bk_spread s;
	int p;

	if (f->bad != 0 || !f->closed || f->last < f->first)
		return;
	bk_spread_of_fragment(&s, k->c, &r->meta, f->fragment_index);
	f->bad = k->options.placement == PLACEMENT_RACKS ?
	    bk_placement_rack_moves(&s) :
	    bk_placement_machine_moves(&s);
	for (p = 0; p < r->meta.ensemble_size; p++)
		if ((f->bad >> p & 1) != 0)
			f->members[p].fault = FAULT_MISPLACED;
}

/* Classify every fragment, and keep only the faulty ones in the result. */
static void
finalize_result(struct replica_check *k)
{
	struct check_result *r = k->result;
	size_t i, n = 0;

	for (i = 0; i < r->nfragments; i++) {
		struct fragment *f = &r->fragments[i];

		mark_faulty_members(r, f);
		if (k->options.placement != PLACEMENT_ANY)
			mark_misplaced_members(k, f);
		if (f->bad == 0)
			fragment_fini(f, r->meta.ensemble_size);
		else
			r->fragments[n++] = *f;
	}
	r->nfragments = n;
}

static void
discard_results(struct replica_check *k)
{
	for (size_t i = 0; i < k->nbookies; i++) {
		bk_env_cancel(k->c->env, &k->bookies[i].ticket);
		bk_scan_free(k->bookies[i].scan);
		bk_runs_fini(&k->bookies[i].have);
		held_entries_fini(&k->bookies[i].held);
	}
	free(k->bookies);
	free(k->bookie_index);
	check_result_free(k->result);
	k->bookies = NULL;
	k->nbookies = 0;
	k->bookie_index = NULL;
	k->result = NULL;
}

/* The functions below list the ledger's bookies and find out which are
 * registered. */

static size_t
find_or_add_bookie(struct replica_check *k, const char *id)
{
	struct bk_candidates *candidates = &k->c->candidates;
	struct replica_check_bookie *b;
	size_t i;

	for (i = k->nbookies; i > 0; i--)
		if (strcmp(k->bookies[i - 1].id, id) == 0)
			return (i - 1);
	b = &k->bookies[k->nbookies];
	b->id = id;
	b->check = k;
	b->held = (struct held_entries){.c = k->c,
	    .ledger_id = k->ledger_id,
	    .quorum = &k->result->quorum,
	    .bookie = id};
	b->reads_all = k->options.deep;
	b->lost = !candidates->known(candidates->arg, id) ||
	    bk_is_among(id, k->options.avoid, k->options.navoid);
	if (!b->lost) {
		b->peer = k->c->env->ops->peer(k->c->env, id);
		replica_check_recall_delays(b);
	}
	return (k->nbookies++);
}

static void
init_member(struct replica_check *k, size_t fragment_index, int position)
{
	struct check_result *r = k->result;
	size_t slot =
	    fragment_index * (size_t)r->meta.ensemble_size + (size_t)position;
	struct member_check *m =
	    &r->fragments[fragment_index].members[position];

	k->bookie_index[slot] = find_or_add_bookie(k,
	    r->meta.fragments[fragment_index].bookies[position]);
	if (k->bookies[k->bookie_index[slot]].lost) {
		m->fault = FAULT_LOST;
		m->all = true;
	}
}

static void
init_fragments(struct replica_check *k)
{
	struct check_result *r = k->result;
	size_t e = (size_t)r->meta.ensemble_size, n = r->meta.nfragments, i;
	int p;

	r->fragments = xcalloc(n, sizeof(*r->fragments));
	k->bookies = xcalloc(n * e, sizeof(*k->bookies));
	k->bookie_index = xcalloc(n * e, sizeof(*k->bookie_index));
	for (r->nfragments = 0; r->nfragments < n; r->nfragments++) {
		struct fragment *f = &r->fragments[i = r->nfragments];

		f->members = xcalloc(e, sizeof(*f->members));
		f->fragment_index = i;
		f->first = r->meta.fragments[i].first_entry;
		f->closed = !is_last(r, i) || r->meta.state == BK_LEDGER_CLOSED;
		f->last = f->closed ?
		    fragment_of_closed(&r->meta, i, NULL).last :
		    r->lac;
		for (p = 0; p < r->meta.ensemble_size; p++)
			init_member(k, i, p);
	}
}

static enum bk_status
read_metadata(struct replica_check *k)
{
	struct check_result *r = k->result = xcalloc(1, sizeof(*r));
	const struct bk_ledger_meta *m;
	struct bk_parked note;
	enum bk_status status = BK_OK;

	if (k->options.proposed == NULL)
		status = bk_ledger_read(k->c->tree, k->ledger_id, BK_NO_WATCH,
		    &r->meta, &r->version);
	else
		xcheck(bk_ledger_meta_copy(&r->meta, k->options.proposed));
	if (status != BK_OK)
		return (status);
	m = &r->meta;
	/* A writer starts a fragment just after its last confirmed entry. */
	r->lac = m->state == BK_LEDGER_CLOSED ?
	    m->last_entry :
	    m->fragments[m->nfragments - 1].first_entry - 1;
	if (bk_parked_get(m, &note) && note.last_entry > r->lac)
		r->lac = note.last_entry;
	r->quorum = (struct bk_quorum){m->ensemble_size, m->write_quorum,
	    m->ack_quorum};
	init_fragments(k);
	xcheck(bk_lost_read(m, &r->lost));
	return (bk_ledger_keys_derive(m, NULL, &k->ledger));
}

static bool
is_heavy(const struct replica_check *k)
{
	const struct bk_ledger_meta *m = &k->result->meta;

	return (m->state != BK_LEDGER_CLOSED ||
	    m->last_entry >= LIGHT_ENTRIES ||
	    (k->options.deep && m->length >= LIGHT_BYTES));
}

/* After waiting for its turn, the check starts from current metadata. */
static enum bk_status
read_metadata_in_turn(struct replica_check *k)
{
	enum bk_status status = read_metadata(k);
	bool waited = false;

	if (status != BK_OK || k->options.await_turn == NULL || !is_heavy(k))
		return (status);
	status = k->options.await_turn(k->options.arg, &waited);
	if (status != BK_OK || !waited)
		return (status);
	discard_results(k);
	return (read_metadata(k));
}

/* Read the metadata and compare the entry lists with it, until no missing entry
 * can still be in flight. */
static enum bk_status
compare_lists(struct replica_check *k)
{
	enum bk_status status;
	int64_t delay;

	do {
		discard_results(k);
		status = read_metadata_in_turn(k);
		if (status == BK_OK &&
		    k->result->meta.state != BK_LEDGER_CLOSED)
			status = replica_check_find_end(k);
		if (status == BK_OK)
			status = replica_check_list(k);
	} while (status == BK_OK &&
	    (delay = replica_check_restart_delay(k)) > 0 &&
	    (status = bk_sleep(k->c->env, delay)) == BK_OK);
	return (status);
}

static enum bk_status
examine(struct replica_check *k)
{
	enum bk_status status = compare_lists(k);

	return (status == BK_OK ? replica_check_read(k) : status);
}

/* Return whether only a sample was read from a bookie that left the request for
 * its entry list unanswered. Apache's DbLedgerStorage always does that, but another
 * bookie may have paused, and the sample does not show what it lacks. */
static bool
has_missed_list(const struct replica_check *k)
{
	for (size_t i = 0; i < k->nbookies; i++) {
		const struct replica_check_bookie *b = &k->bookies[i];

		if (b->list_status == BK_ETIMEOUT && !b->unresponsive &&
		    !b->reads_all)
			return (true);
	}
	return (false);
}

/* Return whether a bookie that responded lacks entries. */
static bool
has_missing_entries(const struct check_result *r)
{
	for (size_t i = 0; i < r->nfragments; i++)
		for (int p = 0; p < r->quorum.ensemble_size; p++)
			if (r->fragments[i].members[p].fault ==
			    FAULT_MISSING_ENTRIES)
				return (true);
	return (false);
}

/* Bookies also lack a ledger that has been deleted since its metadata was read. To a key with
 * limited rights, they say so at once, and not only after their garbage collection. */
static enum bk_status
confirm_existence(const struct replica_check *k)
{
	const struct bk_tree *tree = k->c->tree;
	char path[BK_PATH_MAX + 1];

	/* A bookie's ZooKeeper server may be ahead of ours. */
	bk_meta_sync(tree->meta, tree->root, bk_meta_ignore, NULL);
	(void)bk_ledger_path(tree, k->ledger_id, path);
	return (
	    bk_node_exists(tree->meta, path, BK_NO_WATCH, NULL) == BK_ENONODE ?
		BK_ENOLEDGER :
		bk_fiber_check(k->c->env));
}

enum bk_status
replica_check_run(struct bk_client *c, int64_t ledger_id,
    const struct replica_check_options *options, struct check_result **result)
{
	struct replica_check k = {.c = c,
	    .ledger_id = ledger_id,
	    .options = *options,
	    .end = -1,
	    .lac = -1};
	enum bk_status status;

	*result = NULL;
	bk_client_defaults(c);
	if ((status = examine(&k)) == BK_OK && has_missed_list(&k))
		status = examine(&k);
	if (status == BK_OK && options->confirms_existence &&
	    has_missing_entries(k.result))
		status = confirm_existence(&k);
	if (status == BK_OK) {
		replica_check_report_silence(&k);
		finalize_result(&k);
		*result = k.result;
		k.result = NULL;
	}
	discard_results(&k);
	return (status);
}
