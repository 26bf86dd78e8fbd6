/*
 * rekey.c - "bk-ledger cluster revoke".
 *
 * A thief with a password may have changed any node. Unlike "cluster protect", this action
 * therefore uses a bare session, and computes the access control list (ACL) from a file.
 * That also keeps the login of ZooKeeper's superuser out of the ACL.
 */
#include "bk-ledger/cluster/rekey.h"

#include "bk-ledger/cluster/dedicate.h"
#include "bk-ledger/cluster/protect.h"
#include "bk-ledger/cluster/store_session.h"
#include "bk-ledger/common/health/acl_walk.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "meta/ledger/tree.h"

#include <sysexits.h>

struct rekey {
	struct bk_acl_entry password;
	struct acl_tally unreachable; /* Nodes whose path is unusable. */
	size_t changed;
	bool dry_run;
};

static struct bk_bytes
new_acl(const struct rekey *r)
{
	return ((struct bk_bytes){(const uint8_t *)&r->password,
	    sizeof(r->password)});
}

static enum bk_status
change_node(void *arg, const struct acl_node *node, struct bk_buf *acl)
{
	struct rekey *r = arg;

	if (!bk_meta_path_valid(node->path)) {
		acl_tally_add(&r->unreachable, node);
		return (BK_OK);
	}
	if (bk_acl_equal(node->acl, new_acl(r)))
		return (BK_OK);
	r->changed++;
	xbuf_put(acl, &r->password, sizeof(r->password));
	return (BK_OK);
}

/* A parent changes before its children are listed, so no new node escapes the walk. */
static enum bk_status
change_all(const struct bk_tree *tree, struct rekey *r)
{
	enum bk_status status = dedicate_apply(tree, new_acl(r));

	for (int pass = 0; status == BK_OK && pass < PROTECT_PASSES; pass++) {
		r->changed = r->unreachable.n = 0;
		status = acl_walk(tree, BK_FOREVER, change_node, r);
		if (r->changed == 0)
			break;
	}
	if (r->unreachable.n > 0)
		bk_log(BK_LOG_WARNING,
		    "%zu foreign node(s) keep their permissions, because their paths are too long "
		    "or invalid, such as %.100s; delete them with ZooKeeper's own client",
		    r->unreachable.n, r->unreachable.first);
	return (status == BK_OK ? dedicate_mark(tree) : status);
}

static int
run(const struct bk_tree *tree, void *arg)
{
	struct rekey *r = arg;
	enum bk_status status = bk_node_sync(tree->meta, "/");

	if (status == BK_OK && !r->dry_run)
		status = change_all(tree, r);
	if (status != BK_OK)
		return (bk_runtime_fail(status,
		    "cannot change the passwords of the cluster %s",
		    tree->root));
	return (EX_OK);
}

int
rekey_cluster(char *file, bool dry_run)
{
	struct rekey r = {.dry_run = dry_run};

	protect_require_credentials("revoke");
	if (protect_read_entry(file, BK_ACL_ALL, &r.password) != 0)
		return (EX_CONFIG);
	return (store_session_run(false, (char *[]){file, NULL}, run, &r));
}
