/*
 * index_sweep.c - finds leftover indexes, first by their nodes and then by their
 * ledgers. A log may have been deleted or truncated without its indexes, and a
 * restored dump has the ledgers but not the nodes.
 */
#include "bk-ledger/index/index_sweep.h"

#include "base/xalloc.h"
#include "bk-ledger/index/index_lock.h"
#include "client/core/runs.h"
#include "meta/chain/index_nodes.h"
#include "meta/ledger/all_ledgers.h"
#include "meta/ledger/tree.h"
#include "meta/store/undecodable.h"

#include <stdlib.h>
#include <sys/param.h>

/* The logs, and the indexes of each, that are examined at once. */
#define WIDTH 16

struct sweep {
	const struct bk_tree *tree;
	struct bk_node chains; /* The logs that are being examined. */
	struct bk_runs noted;  /* The logs whose ledgers are in `is_in_log`. */
	struct bk_runs listed; /* The ids of the indexes whose nodes stay. */
	/* All ledgers in ascending order, and whether a log lists each as its own. */
	int64_t *ids;
	bool *is_in_log;
	size_t n;
};

struct log {
	struct sweep *sweep;
	int64_t chain_id;
	struct bk_index_nodes nodes;
	/* As in struct bk_chain, or 0 without a chain. */
	uint64_t first, count;
};

/* Return BK_OK if a ledger of the segment exists, and BK_ENONODE if none does. */
static enum bk_status
find_ledger(const struct log *l, const struct bk_index_node *node)
{
	const struct bk_tree *tree = l->sweep->tree;
	uint64_t first = MAX(l->first, node->first.position);
	enum bk_status status = BK_ENONODE;
	char path[BK_PATH_MAX + 1];
	struct bk_chain_page page;

	for (uint64_t end = MIN(l->count, node->last.position + 1);
	     end > first && status == BK_ENONODE; end--) {
		size_t slot = (size_t)((end - 1) % BK_CHAIN_PAGE);

		status = bk_chain_page_read(tree, l->chain_id,
		    (end - 1) / BK_CHAIN_PAGE, &page, NULL);
		/* Truncation deletes the oldest pages first. */
		if (status != BK_OK)
			break;
		status = BK_ENONODE;
		if (slot < page.n && page.ledgers[slot] >= 0 &&
		    bk_ledger_path(tree, page.ledgers[slot], path) == 0)
			status =
			    bk_node_exists(tree->meta, path, BK_NO_WATCH, NULL);
	}
	return (bk_is_undecodable(status) ? BK_OK : status);
}

static enum bk_status
sweep_node(void *arg, size_t i)
{
	const struct log *l = arg;
	const struct bk_index_node *node = &l->nodes.node[i];
	enum bk_status status = find_ledger(l, node);

	if (status == BK_ENONODE)
		return (bk_index_remove(l->sweep->tree, l->chain_id, node));
	xcheck(
	    bk_runs_add(&l->sweep->listed, node->ledger_id, node->ledger_id));
	return (status);
}

static int
compare_ids(const void *left, const void *right)
{
	const int64_t *a = left, *b = right;

	return ((*a > *b) - (*a < *b));
}

/* The ledgers of a log are not indexes, so their metadata need not be read. */
static void
note_ledgers(struct sweep *s, const struct bk_chain_snapshot *at)
{
	xcheck(bk_runs_add(&s->noted, at->chain.id, at->chain.id));
	for (uint64_t p = at->chain.first / BK_CHAIN_PAGE;
	     s->n > 0 && p * BK_CHAIN_PAGE < at->chain.count; p++) {
		struct bk_chain_page page = at->last_page;

		if ((p + 1) * BK_CHAIN_PAGE < at->chain.count &&
		    bk_chain_page_read(s->tree, at->chain.id, p, &page, NULL) !=
			BK_OK)
			return;
		for (size_t i = 0; i < page.n; i++) {
			const int64_t *id = bsearch(&page.ledgers[i], s->ids,
			    s->n, sizeof(*id), compare_ids);

			if (id != NULL)
				s->is_in_log[id - s->ids] = true;
		}
	}
}

/* The nodes are listed first, so that none is newer than the chain's record. A log with
 * a corrupt record cannot be searched, and may have been deleted by force. */
static enum bk_status
sweep_log(void *arg, size_t i)
{
	struct sweep *s = arg;
	struct log l = {.sweep = s,
	    .chain_id = bk_digits_value(s->chains.children[i])};
	enum bk_status status =
	    bk_index_nodes_list(s->tree, l.chain_id, &l.nodes);
	struct bk_chain_snapshot at;

	if (status == BK_OK &&
	    (status = bk_chain_open(s->tree, l.chain_id, &at)) == BK_OK) {
		l.first = at.chain.first;
		l.count = at.chain.count;
		note_ledgers(s, &at);
	}
	if (status == BK_OK || status == BK_ENONODE || status == BK_EBADMETA)
		status = bk_fiber_each(s->tree->meta->env, l.nodes.n, WIDTH,
		    sweep_node, &l);
	if (status == BK_OK && (l.nodes.n == 0 || l.first == l.count))
		bk_index_nodes_prune(s->tree, l.chain_id);
	free(l.nodes.node);
	return (status == BK_ENEWER ? BK_OK : status);
}

static enum bk_status
note_unindexed_log(void *arg, size_t i)
{
	struct sweep *s = arg;
	int64_t chain_id = bk_digits_value(s->chains.children[i]);
	struct bk_chain_snapshot at;

	if (!bk_runs_contain(&s->noted, chain_id) &&
	    bk_chain_open(s->tree, chain_id, &at) == BK_OK)
		note_ledgers(s, &at);
	return (bk_fiber_check(s->tree->meta->env));
}

static enum bk_status
visit_logs(struct sweep *s, const char *parent,
    enum bk_status (*visit)(void *, size_t))
{
	char path[BK_PATH_MAX + 1];
	enum bk_status status;

	bk_tree_path(s->tree, path, "%s", parent);
	status = bk_node_children(s->tree->meta, path, BK_NO_WATCH, &s->chains);
	if (status == BK_OK)
		status = bk_fiber_each(s->tree->meta->env, s->chains.nchildren,
		    WIDTH, visit, s);
	bk_node_fini(&s->chains);
	return (status == BK_ENONODE ? BK_OK : status);
}

/* The caller has the lock. If another process is still writing the index, only that
 * work is lost. */
static enum bk_status
remove_unless_complete(const struct bk_tree *tree, int64_t chain_id, int64_t id)
{
	struct bk_index_nodes nodes = {0};
	struct bk_ledger_meta m;
	enum bk_status status = bk_ledger_read(tree, id, BK_NO_WATCH, &m, NULL);
	size_t i = 0;

	if (status == BK_OK && bk_index_chain_id(&m) == chain_id &&
	    (status = bk_index_nodes_list(tree, chain_id, &nodes)) == BK_OK) {
		while (i < nodes.n && nodes.node[i].ledger_id != id)
			i++;
		if (i == nodes.n)
			status = bk_ledger_remove(tree, id);
		else if (m.state != BK_LEDGER_CLOSED)
			status =
			    bk_index_remove(tree, chain_id, &nodes.node[i]);
	}
	bk_ledger_meta_fini(&m);
	free(nodes.node);
	return (status == BK_ENOLEDGER ? BK_OK : status);
}

static enum bk_status
sweep_ledger(void *arg, struct bk_visit *v)
{
	const struct sweep *s = arg;
	int64_t chain_id =
	    v->status == BK_OK ? bk_index_chain_id(&v->meta) : -1;
	enum bk_status status;

	if (v->status != BK_OK && v->status != BK_ENOLEDGER &&
	    v->status != BK_EBADMETA)
		return (v->status);
	if (chain_id < 0 ||
	    (v->meta.state == BK_LEDGER_CLOSED &&
		bk_runs_contain(&s->listed, v->id)))
		return (BK_OK);
	if ((status = indexer_lock(s->tree, chain_id)) != BK_OK)
		return (status == BK_EHELD ? BK_OK : status);
	status = remove_unless_complete(s->tree, chain_id, v->id);
	indexer_unlock(s->tree, chain_id);
	return (status);
}

enum bk_status
indexer_sweep(const struct bk_tree *tree)
{
	struct sweep s = {.tree = tree};
	enum bk_status status = bk_all_ledgers(tree, &s.ids, &s.n);
	size_t nothers = 0;

	if (status != BK_OK)
		return (status);
	s.is_in_log = xcalloc(s.n + 1, sizeof(*s.is_in_log));
	status = visit_logs(&s, BK_INDEXES_PATH, sweep_log);
	if (status == BK_OK)
		status = visit_logs(&s, "-bk/chains", note_unindexed_log);
	if (status == BK_OK) {
		for (size_t i = 0; i < s.n; i++)
			if (!s.is_in_log[i])
				s.ids[nothers++] = s.ids[i];
		status =
		    bk_ledgers_visit(tree, s.ids, nothers, sweep_ledger, &s);
	}
	free(s.is_in_log);
	free(s.ids);
	bk_runs_fini(&s.noted);
	bk_runs_fini(&s.listed);
	return (status);
}
