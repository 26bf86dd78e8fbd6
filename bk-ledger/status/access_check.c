/*
 * access_check.c - checks that the ZooKeeper credentials protect the cluster
 * and give access to all of it. An open cluster works, so it causes a warning
 * instead of a problem. Only a strict report lists it; otherwise it is logged.
 */
#include "bk-ledger/common/acl_walk.h"
#include "bk-ledger/status/checks.h"

#include "config/opt/common.h"
#include "connect/protection.h"

#define WALK_TIMEOUT (2 * BK_SECOND)

struct access {
	struct acl_tally open, denied;
};

static enum bk_status
check_node(void *arg, const struct acl_node *node, struct bk_buf *replacement)
{
	struct access *a = arg;

	(void)replacement;
	if (!node->readable)
		acl_tally_add(&a->denied, node);
	else if (bk_acl_is_open(node->acl))
		acl_tally_add(&a->open, node);
	return (BK_OK);
}

enum bk_status
check_access(struct survey *v)
{
	struct bk_runtime *s = v->runtime;
	struct access a = {0};
	enum bk_status status;

	if (bk_common.auth_file == NULL || s->meta->ops->get_acl == NULL) {
		bk_protection_warn(&s->tree);
		return (BK_OK);
	}
	status =
	    acl_walk(&s->tree, bk_clock_now() + WALK_TIMEOUT, check_node, &a);
	if (a.open.n > 0 && health_is_strict(v->health)) {
		health_warning(v->health, HEALTH_METADATA,
		    "anybody can change the ZooKeeper node %s", a.open.first);
		health_fix_ledger(v->health, "cluster protect", NULL,
		    "once all programs have the credentials");
	} else if (a.open.n > 0) {
		bk_protection_warn_open(a.open.first);
	}
	if (a.denied.n > 0) {
		health_problem(v->health, HEALTH_METADATA,
		    "%zu node(s) are restricted to other credentials, such as %s",
		    a.denied.n, a.denied.first);
		health_fix_ledger(v->health, "cluster protect FILE", NULL,
		    "FILE has those credentials");
	}
	return (status);
}
