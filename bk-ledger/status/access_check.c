/*
 * access_check.c - checks that the ZooKeeper credentials protect the cluster
 * and give access to all of it. An open cluster works, so it causes a warning
 * instead of a problem. Only a strict report lists it; otherwise it is logged.
 * On a single server, it also checks that the group bk-users can only read.
 */
#include "bk-ledger/common/health/acl_walk.h"
#include "bk-ledger/status/checks.h"

#include "base/file/shared_dir.h"
#include "config/opt/common.h"
#include "config/opt/config_table.h"
#include "connect/protection.h"

#include <grp.h>
#include <pwd.h>
#include <string.h>
#include <unistd.h>

#define WALK_TIMEOUT (2 * BK_SECOND)
/* A single server without this key gives all rights to the key of bk-users. */
#define WRITERS_KEY "/etc/bk/" BK_SERVER_KEYS "/writers.key"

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

static bool
is_administrator(const char *user)
{
	return (strcmp(user, "root") == 0 || strcmp(user, "bk") == 0);
}

static bool
has_ordinary_members(const char *name)
{
	const struct group *group = getgrnam(name);
	const struct passwd *user;
	bool found = false;
	gid_t gid;

	if (group == NULL)
		return (false);
	for (char **member = group->gr_mem; *member != NULL; member++)
		found |= !is_administrator(*member);
	gid = group->gr_gid;
	setpwent();
	while (!found && (user = getpwent()) != NULL)
		found = user->pw_gid == gid && !is_administrator(user->pw_name);
	endpwent();
	return (found);
}

/* An administrator may have chosen this arrangement, so it does not fail --strict. */
static void
check_single_server(const struct survey *v)
{
	const struct bk_config_entry *e = bk_config_cluster(bk_common.cluster);
	const char *store = bk_runtime_store_dir(v->runtime);
	bool is_single_server = store != NULL && e != NULL && e->is_system &&
	    access(BK_SINGLE_GATE, F_OK) == 0;

	if (is_single_server &&
	    (bk_shared_dir_at(store) || access(WRITERS_KEY, F_OK) == -1) &&
	    has_ordinary_members("bk-users"))
		health_reminder(v->health, HEALTH_METADATA,
		    "the members of the group bk-users can administer this server",
		    "bk-server restrict",
		    "as root; writing then needs the group bk-writers");
}

enum bk_status
check_access(struct survey *v)
{
	struct bk_runtime *s = v->runtime;
	struct access a = {0};
	enum bk_status status;

	check_single_server(v);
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
