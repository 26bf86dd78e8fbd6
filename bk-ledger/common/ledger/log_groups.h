/*
 * log_groups.h - adds up the ledgers of a named log with the summaries of their groups
 * (earlier.h), as far as those are known to be exact. The functions block.
 */
#ifndef LEDGER_LOG_GROUPS_H
#define LEDGER_LOG_GROUPS_H

#include "client/name/earlier.h"

struct log_groups {
	const struct bk_tree *tree;
	struct bk_named_log_reader *log;
	const struct bk_named_log_ledger *ledgers;
	size_t n;
	/* As in struct bk_group_walk. A group is offered only if it consists of exactly
	 * these ledgers, and their entries and lengths cannot have changed. */
	bk_visit_fn *visit;
	bool (*accepts)(void *arg, const struct bk_group *g, size_t first,
	    size_t end);
	void *arg;
};

/* Pass each ledger to visit() or, as part of a group, to accepts(). */
enum bk_status log_groups_walk(struct log_groups *l);
/* Return false only if no closed ledger of the cluster can have gained copies. */
bool log_groups_may_gain_copies(const struct bk_tree *tree);
/* Return false only if no closed ledger of the cluster can have lost entries. */
bool log_groups_may_lose_entries(const struct bk_tree *tree);

#endif
