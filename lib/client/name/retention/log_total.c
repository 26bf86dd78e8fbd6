/* log_total.c - checks and stores the total length of a log's older ledgers. */
#include "client/name/retention/log_total.h"

#include "meta/ledger/tree.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A total is first stored for LEDGERS_MIN ledgers, and then for every STEP more. */
#define LEDGERS_MIN 12
#define STEP 4
#define TRIES_MAX 8 /* A busy writer keeps changing the log's record. */

static int
compare_name(const void *name, const void *child)
{
	return (strcmp(name, *(const char *const *)child));
}

enum bk_status
bk_log_total_check(const struct bk_tree *tree, struct bk_named_log_reader *log,
    struct bk_chain_total total)
{
	char path[BK_PATH_MAX + 1], id[24];
	struct bk_named_log_ledger ledger;
	enum bk_status status;
	struct bk_node forced;

	bk_tree_path(tree, path, BK_FORCED_PATH);
	status = bk_node_children(tree->meta, path, BK_NO_WATCH, &forced);
	for (uint64_t at = total.from;
	     status == BK_OK && forced.nchildren > 0 && at < total.to; at++) {
		if ((status = bk_named_log_reader_at(log, at, &ledger)) !=
		    BK_OK)
			break;
		(void)snprintf(id, sizeof(id), "%" PRId64, ledger.ledger_id);
		if (bsearch(id, forced.children, forced.nchildren,
			sizeof(*forced.children), compare_name) != NULL)
			status = BK_ENOLEDGER;
	}
	bk_node_fini(&forced);
	return (status == BK_ENONODE ? BK_OK : status);
}

void
bk_log_total_save(const struct bk_tree *tree, const struct bk_chain *seen,
    struct bk_chain_total total)
{
	struct bk_chain_snapshot at, next;
	int tries = 0;

	if (seen->keep_bytes == 0 || total.to < total.from + LEDGERS_MIN ||
	    (total.from == seen->total.from && total.to >= seen->total.to &&
		total.to < seen->total.to + STEP))
		return;
	do {
		/* The store may have been restored since the ledgers were counted. */
		if (bk_chain_open(tree, seen->id, &at) != BK_OK ||
		    at.chain.restored != seen->restored ||
		    at.chain.count < seen->count || at.chain.first > total.from)
			return;
		next = at;
		next.chain.total = total;
	} while (bk_chain_commit(tree, &at, &next, NULL, 0) == BK_EVERSION &&
	    ++tries < TRIES_MAX);
}
