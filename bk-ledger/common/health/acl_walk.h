/*
 * acl_walk.h - visits the access control list (ACL) of every ZooKeeper node of
 * the cluster, that is, of the trees ROOT and ROOT-bk.
 */
#ifndef LEDGER_ACL_WALK_H
#define LEDGER_ACL_WALK_H

#include "connect/runtime.h"
#include "meta/store/acl.h"

struct acl_node {
	const char *path;
	/* False if the session may not read the node, or if its path or ACL exceeds our
	 * limits. Its descendants are then visited only if its ACL is replaced, and the
	 * following members are zero. */
	bool readable;
	bool ephemeral;
	struct bk_bytes acl;
};

/* Examine a node. To replace its ACL, append the new one to `replacement`,
 * which is empty. Any result other than BK_OK ends the walk. */
typedef enum bk_status acl_visit_fn(void *arg, const struct acl_node *node,
    struct bk_buf *replacement);

/* The number of nodes of one kind, and the path of the first. */
struct acl_tally {
	size_t n;
	char first[BK_PATH_MAX + 1];
};

void acl_tally_add(struct acl_tally *t, const struct acl_node *node);

/* Visit each node before its children, which are listed after its ACL has been
 * replaced. Return BK_OK at the end or at the monotonic time `deadline`, or the
 * first error. */
enum bk_status acl_walk(const struct bk_tree *tree, int64_t deadline,
    acl_visit_fn *visit, void *arg);

#endif
