/* log_groups.c - decides which summaries still describe their ledgers. */
#include "bk-ledger/common/ledger/log_groups.h"

#include "client/ledger/possible_size.h"
#include "client/name/retention/log_total.h"
#include "meta/ledger/tree.h"

static struct bk_named_log_ledger
ledger_at(void *arg, size_t i)
{
	return (((const struct log_groups *)arg)->ledgers[i]);
}

static enum bk_status
visit(void *arg, struct bk_visit *v)
{
	const struct log_groups *l = arg;

	return (l->visit(l->arg, v));
}

static bool
accepts(void *arg, const struct bk_group *g, size_t first, size_t end)
{
	const struct log_groups *l = arg;
	bool is_whole = (uint64_t)g->ledgers == end - first;
	bool may_have_expired = l->ledgers[first].position <
	    bk_named_log_reader_chain(l->log)->restored;

	return (is_whole && !may_have_expired &&
	    (g->flags & BK_GROUP_DAMAGED) == 0 &&
	    bk_size_is_possible(g->entries, g->length) &&
	    l->accepts(l->arg, g, first, end));
}

enum bk_status
log_groups_walk(struct log_groups *l)
{
	struct bk_group_walk w = {l->tree, l->n, ledger_at, visit, .arg = l};

	if (l->accepts != NULL && l->n >= BK_GROUPS_WORTHWHILE &&
	    bk_log_total_check(l->tree, l->log,
		(struct bk_chain_total){.from = l->ledgers[0].position,
		    .to = l->ledgers[l->n - 1].position + 1}) == BK_OK)
		w.accepts = accepts;
	return (bk_group_walk_run(&w));
}

static bool
may_have_changed(const struct bk_tree *tree, const char *suffix)
{
	char path[BK_PATH_MAX + 1];
	struct bk_node_stat stat;
	enum bk_status status;

	bk_tree_path(tree, path, "%s", suffix);
	status = bk_node_exists(tree->meta, path, BK_NO_WATCH, &stat);
	return (status == BK_OK ? stat.version != 0 || stat.cversion != 0 :
				  status != BK_ENONODE);
}

/* Copies may have been added with no other trace than a repair lock. */
bool
log_groups_may_gain_copies(const struct bk_tree *tree)
{
	return (may_have_changed(tree, "/underreplication/locks"));
}

/* See bk_index_void_stamps(). */
bool
log_groups_may_lose_entries(const struct bk_tree *tree)
{
	return (may_have_changed(tree, BK_FORCED_PATH));
}
