/* run_lock.c - creates, checks and deletes the node of the running balance. */
#include "bk-ledger/balance/run_lock.h"

#include "env/fiber.h"
#include "meta/ledger/tree.h"

#include <stdio.h>
#include <string.h>

#define LOCK_PATH "-bk/balance"
#define POLL_INTERVAL (250 * BK_MS)

/* Return BK_OK if this session has the lock, BK_EHELD if another has, and BK_ENONODE if
 * it is free. */
static enum bk_status
read_lock(const struct bk_tree *tree, char owner[BK_OWNER_MAX])
{
	char path[BK_PATH_MAX + 1];
	struct bk_node node;
	enum bk_status status;

	bk_tree_path(tree, path, LOCK_PATH);
	if ((status = bk_tree_get(tree, path, &node)) != BK_OK)
		return (status);
	if (node.stat.owner != bk_meta_session(tree->meta))
		status = BK_EHELD;
	(void)snprintf(owner, BK_OWNER_MAX, "%.*s", (int)node.data.len,
	    node.data.len > 0 ? (const char *)node.data.data : "");
	bk_node_fini(&node);
	return (status);
}

enum bk_status
balance_lock(const struct bk_tree *tree, const char *who, int64_t wait,
    char owner[BK_OWNER_MAX])
{
	struct bk_env *env = tree->meta->env;
	char path[BK_PATH_MAX + 1];
	const struct bk_meta_op request = {.kind = BK_OP_CREATE,
	    .path = path,
	    .node = BK_NODE_EPHEMERAL,
	    .data = {(const uint8_t *)who, strlen(who)}};
	int64_t end = bk_now(env) + wait;
	enum bk_status status;

	bk_tree_path(tree, path, LOCK_PATH);
	do {
		status = bk_tree_write(tree, &request, BK_OK);
		if (status == BK_EEXIST)
			status = read_lock(tree, owner);
	} while (status == BK_ENONODE ||
	    (status == BK_EHELD && bk_now(env) < end &&
		(status = bk_sleep(env, POLL_INTERVAL)) == BK_OK));
	return (status);
}

enum bk_status
balance_check_lock(const struct bk_tree *tree)
{
	char owner[BK_OWNER_MAX];
	enum bk_status status = read_lock(tree, owner);

	return (
	    status == BK_EHELD || status == BK_ENONODE ? BK_ESESSION : status);
}

void
balance_unlock(const struct bk_tree *tree)
{
	char path[BK_PATH_MAX + 1];

	bk_tree_path(tree, path, LOCK_PATH);
	/* After a failure, the lock ends with the session. */
	if (balance_check_lock(tree) == BK_OK)
		(void)bk_node_remove(tree->meta, path, BK_ANY_VERSION);
}
