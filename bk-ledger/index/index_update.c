/* index_update.c - reads the pieces of a plan, and stores an index for each segment. */
#include "bk-ledger/index/index_update.h"

#include "base/xalloc.h"
#include "bk-ledger/index/index_lock.h"
#include "bk-ledger/index/index_plan.h"
#include "bk-ledger/index/index_writer.h"
#include "client/index/index_stamp.h"
#include "meta/ledger/tree.h"

#include <stdlib.h>

/* A parked ledger is small, so the blocks of its index are smaller by this factor. */
#define PARKED_BLOCK_DIVISOR 4

struct job {
	struct indexer_update *update;
	struct indexer_plan plan;
	/* The ledger that is being read. */
	const struct plan_ledger *ledger;
	int64_t next; /* Its next entry. */
	/* The unfinished segment, if `builder` is not NULL, and its last ledger. */
	struct indexer_builder *builder;
	struct bk_index_node node;
	struct bk_ledger_meta model;
	bool is_out_of_memory;
	enum bk_status read_error; /* The error of update->unreadable. */
};

/* Delete the indexes in `state`, but only those that overlap `within` unless it is NULL. */
static enum bk_status
remove_indexes(const struct job *j, enum indexer_state state,
    const struct bk_index_node *within)
{
	const struct indexer_plan *plan = &j->plan;
	enum bk_status status = BK_OK;

	for (size_t i = 0; i < plan->nodes.n && status == BK_OK; i++)
		if (plan->indexes[i].state == state &&
		    (within == NULL ||
			indexer_nodes_overlap(&plan->nodes.node[i], within)))
			status = bk_index_remove(j->update->client->tree,
			    plan->chain.id, &plan->nodes.node[i]);
	return (status);
}

/* A truncation or deletion may have come before the new index had its node. */
static enum bk_status
remove_if_expired(const struct job *j)
{
	const struct bk_tree *tree = j->update->client->tree;
	struct bk_chain_snapshot at;
	enum bk_status status = bk_chain_open(tree, j->plan.chain.id, &at);

	if (status == BK_ENONODE ||
	    (status == BK_OK && at.chain.state == BK_CHAIN_DELETED)) {
		status =
		    bk_index_remove_before(tree, j->plan.chain.id, UINT64_MAX);
		return (status == BK_OK ? BK_ENONAME : status);
	}
	if (status == BK_OK && at.chain.first > j->node.last.position)
		status =
		    bk_index_remove_before(tree, at.chain.id, at.chain.first);
	return (status);
}

static enum bk_status
end_segment(struct job *j)
{
	const struct indexer_update *u = j->update;
	const struct indexer_target target = {u->client, u->name,
	    &j->plan.chain, &j->model, u->keyring,
	    j->ledger->is_open ? bk_index_parked_mark(j->plan.epoch) : -1};
	enum bk_status status;

	if (j->builder == NULL)
		return (BK_OK);
	if ((status = indexer_lock(u->client->tree, j->plan.chain.id)) ==
		BK_OK &&
	    (status = indexer_write(&target, j->builder, &j->node)) == BK_OK &&
	    (status = bk_index_stamp_set(u->client->tree, j->node.ledger_id,
		 indexer_plan_stamp(&j->plan, &j->node,
		     indexer_builder_table(j->builder)),
		 j->plan.time_ms)) == BK_OK)
		status = remove_indexes(j, INDEXER_REPLACED, &j->node);
	indexer_builder_free(j->builder);
	j->builder = NULL;
	/* With BK_ENOLEDGER, the index was deleted while it was being written. */
	return (status == BK_OK || status == BK_ENOLEDGER ?
		remove_if_expired(j) :
		status);
}

static bool
got_entry(void *arg, const struct bk_read_entry *e)
{
	struct job *j = arg;
	struct indexer_update *u = j->update;
	uint64_t seed;

	j->node.last =
	    (struct bk_index_bound){j->ledger->position, e->entry_id};
	if (j->builder == NULL) {
		struct indexer_limits limits = u->limits;

		if (j->ledger->is_open)
			limits.block_bytes /= PARKED_BLOCK_DIVISOR;
		u->client->env->ops->random(u->client->env, &seed,
		    sizeof(seed));
		j->builder = indexer_builder_new(&limits, seed);
		j->node.first = j->node.last;
	}
	j->is_out_of_memory = j->builder == NULL ||
	    indexer_builder_add(j->builder, &j->ledger->source, e->entry_id,
		e->payload) != 0;
	j->next = e->entry_id + 1;
	u->entries++;
	u->bytes += (int64_t)e->payload.len;
	return (!j->is_out_of_memory && !indexer_builder_is_full(j->builder));
}

/* Read up to the entry `last`, or until the segment is full. */
static enum bk_status
read_entries(struct job *j, int64_t last)
{
	const struct bk_read_options options = {
	    .keyring = j->ledger->is_encrypted ? j->update->keyring : NULL};
	int64_t first = j->next;
	struct bk_reader *r;
	enum bk_status status = bk_reader_open_partial(j->update->client,
	    j->ledger->source.ledger_id, NULL, &r);

	/* A writer may have claimed the ledger, and removed the note that the plan has read. */
	if (status == BK_OK && !bk_reader_closed(r))
		bk_reader_raise_lac(r, last);
	if (status == BK_OK)
		status = bk_reader_scan(r, first, last, &options, got_entry, j);
	if (j->next > first) {
		bk_ledger_meta_fini(&j->model);
		xcheck(bk_ledger_meta_copy(&j->model, bk_reader_meta(r)));
	}
	bk_reader_free(r);
	return (j->is_out_of_memory ? BK_ENOMEM : status);
}

static void
note_unreadable(struct job *j, int64_t ledger_id, enum bk_status why)
{
	struct indexer_update *u = j->update;

	if (why != BK_ENOKEY && u->on_unreadable != NULL)
		u->on_unreadable(u, ledger_id, why);
	if (j->read_error == BK_OK || j->read_error == BK_ENOKEY) {
		j->read_error = why;
		u->unreadable = ledger_id;
	}
}

static void
note_corrupt(struct job *j)
{
	for (size_t i = 0; i < j->plan.corrupt.set.n; i++) {
		struct bk_run ids = bk_runs_at(&j->plan.corrupt, i);

		for (int64_t k = 0; k <= ids.last - ids.first; k++)
			note_unreadable(j, ids.first + k, BK_EBADMETA);
	}
}

/* Go on after an error that may concern only this ledger. One that has been deleted
 * meanwhile needs no index. */
static enum bk_status
skip_ledger(struct job *j, enum bk_status why)
{
	bool affects_all = why == BK_ENOMEM || why == BK_ESYS ||
	    why == BK_ECANCELED || why == BK_EACCESS || bk_response_lost(why);

	if (affects_all)
		return (why);
	if (why != BK_ENOLEDGER)
		note_unreadable(j, j->ledger->source.ledger_id, why);
	return (end_segment(j));
}

static enum bk_status
index_piece(struct job *j, const struct plan_piece *piece)
{
	enum bk_status status = BK_OK;

	j->ledger = piece->ledger;
	j->next = piece->entries.first;
	while (status == BK_OK && j->next <= piece->entries.last) {
		if ((status = read_entries(j, piece->entries.last)) != BK_OK)
			return (skip_ledger(j, status));
		if (piece->ends_run || indexer_builder_is_full(j->builder))
			status = end_segment(j);
	}
	return (status);
}

static enum bk_status
make_plan(struct job *j)
{
	struct indexer_update *u = j->update;
	enum bk_status status;

	indexer_plan_fini(&j->plan);
	status = indexer_plan_make(u->client, u->name, u->keyring,
	    u->limits.min_bytes, &j->plan);
	u->planned_bytes = j->plan.bytes;
	u->waiting_bytes = j->plan.waiting_bytes;
	return (status);
}

/* The previous owner of the lock may have done the work, or may have finished an index
 * that looked useless. Otherwise, the ledgers need not be examined again. */
static enum bk_status
confirm_plan(struct job *j)
{
	struct bk_index_nodes now;
	bool is_valid = bk_index_nodes_list(j->update->client->tree,
			    j->plan.chain.id, &now) == BK_OK &&
	    now.n == j->plan.nodes.n;

	for (size_t i = 0; is_valid && i < now.n; i++)
		is_valid =
		    now.node[i].ledger_id == j->plan.nodes.node[i].ledger_id &&
		    j->plan.indexes[i].is_verified;
	free(now.node);
	return (is_valid ? BK_OK : make_plan(j));
}

static enum bk_status
lock_and_build(struct job *j)
{
	const struct bk_tree *tree = j->update->client->tree;
	int64_t chain_id = j->plan.chain.id;
	enum bk_status status = indexer_lock(tree, chain_id);

	if (status != BK_OK)
		return (status);
	if ((status = confirm_plan(j)) == BK_OK)
		status = j->plan.chain.id == chain_id ?
		    remove_indexes(j, INDEXER_USELESS, NULL) :
		    BK_ENONAME;
	for (size_t i = 0; i < j->plan.nodes.n && status == BK_OK; i++)
		if (j->plan.indexes[i].needs_stamp)
			status = bk_index_stamp_set(tree,
			    j->plan.nodes.node[i].ledger_id,
			    j->plan.indexes[i].stamp, j->plan.time_ms);
	for (size_t i = 0; i < j->plan.npieces && status == BK_OK; i++)
		status = index_piece(j, &j->plan.pieces[i]);
	indexer_unlock(tree, chain_id);
	return (status);
}

enum bk_status
indexer_update(struct indexer_update *u)
{
	struct job j = {.update = u};
	enum bk_status status;

	u->unreadable = -1;
	bk_ledger_meta_init(&j.model);
	if ((status = make_plan(&j)) == BK_OK &&
	    (j.plan.has_work || j.plan.needs_stamps))
		status = lock_and_build(&j);
	if (status == BK_OK)
		note_corrupt(&j);
	if (status != BK_OK)
		u->unreadable = -1;
	else if ((status = j.read_error) == BK_OK && j.plan.needs_key)
		status = BK_ESEALED;
	indexer_builder_free(j.builder);
	bk_ledger_meta_fini(&j.model);
	indexer_plan_fini(&j.plan);
	return (status);
}
