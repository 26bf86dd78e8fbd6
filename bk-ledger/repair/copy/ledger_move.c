/* ledger_move.c - the steps of a move: lock, check, copy and commit. */
#include "bk-ledger/repair/copy/ledger_move.h"

#include "bk-ledger/repair/copy/copy_commit.h"

#include "base/os/clock.h"
#include "base/xalloc.h"
#include "env/fiber.h"
#include "meta/store/node.h"
#include "meta/underrep/underrep.h"

#include <bsd/string.h>
#include <string.h>

/* A bookie holds the lock briefly while it frees a surplus copy. */
#define LOCK_WAIT (2 * BK_SECOND)
#define LOCK_POLL (100 * BK_MS)
/* The first check does not wait longer for a slow bookie, because the copy can use any
 * other. */
#define RESPONSE_LIMIT BK_SECOND

struct mover {
	struct bk_client *c;
	struct ledger_move *move;
	struct check_result *found; /* The ledger before the move. */
	struct bk_ledger_meta proposed;
	struct bk_ledger_keys keys;
	uint64_t session; /* The session that holds the lock. */
};

static enum bk_status
bookie_failed(struct mover *v, const char *bookie, enum bk_status status)
{
	(void)strlcpy(v->move->failed_bookie, bookie,
	    sizeof(v->move->failed_bookie));
	return (status);
}

/* Return the bookie's position in a fragment that has entries, or -1. */
static int
position_of(const struct bk_ledger_meta *m, size_t index, const char *bookie)
{
	for (int i = 0; i < m->ensemble_size; i++)
		if (strcmp(m->fragments[index].bookies[i], bookie) == 0)
			return (bk_fragment_needed(m, index) ? i : -1);
	return (-1);
}

/* Leave a damaged ledger to the repair. */
static enum bk_status
mark(struct mover *v, const char *bookie)
{
	enum bk_status status = bk_underrep_mark(v->c->tree, v->move->ledger_id,
	    &bookie, 1, bk_wall_ms());

	return (status == BK_OK ? BK_ENOENTRY : status);
}

static enum bk_status
judge_member(struct mover *v, const struct fragment *f, int position)
{
	const char *id =
	    v->found->meta.fragments[f->fragment_index].bookies[position];

	switch (f->members[position].fault) {
	case FAULT_MISSING_ENTRIES:
	case FAULT_BAD_DIGEST:
		return (mark(v, id));
	case FAULT_UNRESPONSIVE:
		if (f->members[position].is_skipped)
			return (BK_OK);
		return (v->found->has_silent ?
			bookie_failed(v, id, BK_ETIMEOUT) :
			BK_OK);
	case FAULT_LOST:
		return (bookie_failed(v, id, BK_EUNREACHABLE));
	default:
		return (BK_OK);
	}
}

/* Check that the ledger is unchanged and intact. */
static enum bk_status
check_ledger(struct mover *v)
{
	const struct replica_check_options options = {.response_limit =
							  RESPONSE_LIMIT,
	    .delays = v->move->delays,
	    .skips_slow = true};
	const struct bk_tree *tree = v->c->tree;
	const struct check_result *found;
	enum bk_status status = bk_node_sync(tree->meta, tree->root);

	if (status == BK_OK)
		status = replica_check_run(v->c, v->move->ledger_id, &options,
		    &v->found);
	if (status != BK_OK)
		return (status);
	found = v->found;
	if (found->version != v->move->version ||
	    found->meta.state != BK_LEDGER_CLOSED)
		return (BK_EVERSION);
	if (found->refusal.status != BK_OK)
		return (bookie_failed(v, found->refusal.bookie,
		    found->refusal.status));
	for (size_t i = 0; i < found->nfragments; i++)
		for (int p = 0; p < found->meta.ensemble_size; p++)
			if ((status = judge_member(v, &found->fragments[i],
				 p)) != BK_OK)
				return (status);
	return (bk_ledger_keys_derive(&found->meta, NULL, &v->keys));
}

/* Replace the bookie in `m`, and return the number of entry ids in its fragments, or -1
 * if out of memory. */
static int64_t
replace_bookie(const struct ledger_move *move, struct bk_ledger_meta *m)
{
	int64_t entries = 0;

	for (size_t i = 0; i < m->nfragments; i++) {
		int position = position_of(m, i, move->from);
		struct fragment f = fragment_of_closed(m, i, NULL);

		if (position < 0)
			continue;
		if (bk_ledger_meta_replace(m, i, position, move->to) != 0)
			return (-1);
		entries += f.last - f.first + 1;
	}
	return (entries);
}

static enum bk_status
propose(struct mover *v)
{
	const struct bk_ledger_meta *m = &v->found->meta;

	if (!bk_ledger_meta_needs_bookie(m, v->move->from) ||
	    bk_ledger_meta_needs_bookie(m, v->move->to))
		return (BK_EVERSION);
	xcheck(bk_ledger_meta_copy(&v->proposed, m));
	if ((v->move->all = replace_bookie(v->move, &v->proposed)) < 0)
		return (BK_ENOMEM);
	return (BK_OK);
}

static bool
may_drop(void *arg, int position)
{
	const struct ledger_move *move = arg;

	(void)position;
	return (!move->waits_for_slow);
}

static enum bk_status
copy_fragment(struct mover *v, const struct fragment *f, int position)
{
	struct ledger_move *move = v->move;
	const char *targets[BK_ENSEMBLE_MAX] = {NULL};
	const struct fragment_copy_config config = {
	    .c = v->c,
	    .ledger_id = move->ledger_id,
	    .ledger = &v->keys,
	    .checked = v->found,
	    .fragment = f,
	    .targets = targets,
	    .rate = move->rate,
	    .rate_clock = move->rate_clock,
	    .delays = move->delays,
	    .may_drop = may_drop,
	    .arg = move,
	};
	enum bk_status status;

	targets[position] = move->to;
	move->copying = f;
	status = fragment_copy_run(&config, &move->copy);
	move->copying = NULL;
	move->done += f->last - f->first + 1;
	bk_runs_fini(&move->copy.lost);
	if (status == BK_OK && move->copy.dropped != 0)
		return (BK_ETIMEOUT);
	if (status != BK_OK && move->copy.target != NULL)
		return (bookie_failed(v, move->to, status));
	if (move->copy.entry >= 0 &&
	    (bk_status_is_absent(status) || status == BK_EDIGEST))
		return (mark(v, move->from));
	return (status);
}

static enum bk_status
copy_fragments(struct mover *v)
{
	const struct check_result *found = v->found;
	const struct bk_ledger_meta *m = &found->meta;
	struct member_check healthy[BK_ENSEMBLE_MAX] = {{0}};
	enum bk_status status = BK_OK;
	size_t faulty = 0;

	for (size_t i = 0; i < m->nfragments && status == BK_OK; i++) {
		int position = position_of(m, i, v->move->from);
		struct fragment f = fragment_of_closed(m, i, healthy);

		/* The check has a result only for fragments with a slow bookie or one
		 * in limbo. */
		if (faulty < found->nfragments &&
		    found->fragments[faulty].fragment_index == i)
			f = found->fragments[faulty++];
		if (position >= 0)
			status = copy_fragment(v, &f, position);
	}
	return (status);
}

static enum bk_status
commit(struct mover *v)
{
	struct copy_commit k = {.c = v->c,
	    .ledger_id = v->move->ledger_id,
	    .session = v->session,
	    .before = &v->found->meta,
	    .after = &v->proposed};
	enum bk_status status = copy_commit_run(&k);

	if (k.rejected != NULL)
		return (bookie_failed(v, k.rejected, status));
	if (status == BK_OK)
		v->move->version = k.version;
	return (status);
}

static enum bk_status
take_lock(struct mover *v)
{
	int64_t end = bk_now(v->c->env) + LOCK_WAIT;
	enum bk_status status;

	do
		status = bk_underrep_lock(v->c->tree, v->move->ledger_id,
		    v->move->who);
	while (status == BK_EHELD && bk_now(v->c->env) < end &&
	    (status = bk_sleep(v->c->env, LOCK_POLL)) == BK_OK);
	v->session = bk_meta_session(v->c->tree->meta);
	return (status);
}

static enum bk_status
move_locked(struct mover *v)
{
	enum bk_status status;

	if ((status = check_ledger(v)) != BK_OK ||
	    (status = propose(v)) != BK_OK ||
	    (status = copy_fragments(v)) != BK_OK)
		return (status);
	return (commit(v));
}

enum bk_status
ledger_move_run(struct bk_client *c, struct ledger_move *m)
{
	struct mover v = {.c = c, .move = m};
	enum bk_status status;

	bk_client_defaults(c);
	bk_ledger_meta_init(&v.proposed);
	if ((status = take_lock(&v)) == BK_OK)
		status = move_locked(&v);
	/* Even a request for the lock that failed may have been granted. */
	if (bk_fiber_cancelled() ||
	    bk_underrep_unlock(c->tree, m->ledger_id) != BK_OK)
		bk_underrep_abandon(c->tree, m->ledger_id);
	bk_ledger_meta_fini(&v.proposed);
	check_result_free(v.found);
	return (status);
}

double
ledger_move_progress(const struct ledger_move *m)
{
	int64_t done = m->done;

	if (m->copying != NULL)
		done += m->copy.next - m->copying->first;
	return (m->all > 0 ? (double)done / (double)m->all : 0);
}
