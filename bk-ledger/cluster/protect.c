/*
 * protect.c - "bk-ledger cluster protect": restricts the cluster's ZooKeeper
 * nodes to the holders of given credentials.
 *
 * The command logs in with all these credentials and lets ZooKeeper compute the
 * entries of the access control list (ACL), so it cannot lock itself out. It
 * first checks all nodes. It then changes the root and copies the root's ACL to
 * the other nodes, from which running programs inherit it. Every step can be
 * repeated after an interruption.
 */
#include "bk-ledger/cluster/protect.h"

#include "bk-ledger/cluster/dedicate.h"
#include "bk-ledger/common/command/connection.h"
#include "bk-ledger/common/command/rights.h"
#include "bk-ledger/common/health/acl_walk.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "config/opt/common.h"
#include "connect/protection.h"
#include "meta/ledger/tree.h"
#include "meta/zk/zk_auth.h"

#include <sha.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <sysexits.h>

struct protect {
	struct bk_runtime *s;
	char last[BK_PATH_MAX + 1]; /* The node to change last. */
	/* The findings of the check: nodes of running programs that would lose
	 * access, nodes whose ACL this session may not change, and nodes that
	 * identify another cluster. */
	struct acl_tally running, denied, nested;
	struct bk_buf acl; /* The new ACL. */
	size_t changed;
	bool is_dedicated; /* The change covers ZooKeeper's built-in nodes. */
	/* With --read-only, the entries for that file and for auth-file. Otherwise zero. */
	struct bk_acl_entry reader, own;
};

/* Logging in with the credentials would not do, because the scheme "auth" gives them all
 * rights. */
int
protect_read_entry(const char *path, uint8_t rights, struct bk_acl_entry *e)
{
	uint8_t hash[SHA1_DIGEST_LENGTH];
	enum bk_status status;
	const char *why;
	char text[32], *login = bk_zk_auth_read(path, NULL, &status, &why);
	SHA1_CTX ctx;

	if (login == NULL) {
		bk_log(BK_LOG_ERROR, "%s", why);
		return (-1);
	}
	SHA1Init(&ctx);
	SHA1Update(&ctx, (const uint8_t *)login, strcspn(login, "\n"));
	SHA1Final(hash, &ctx);
	*e = (struct bk_acl_entry){.rights = rights, .scheme = "digest"};
	(void)snprintf(e->id, sizeof(e->id), "%.*s:%s",
	    (int)strcspn(login, ":"), login,
	    sodium_bin2base64(text, sizeof(text), hash, sizeof(hash),
		sodium_base64_VARIANT_ORIGINAL));
	bk_zk_auth_free(login);
	return (0);
}

static bool
may_change(const struct acl_node *node)
{
	return (node->readable && !bk_acl_is_masked(node->acl));
}

/* Return whether `path` is the instance id of a cluster whose root is ROOT-bk
 * or is below ROOT. */
static bool
is_nested_cluster(const char *root, const char *path)
{
	const char *rest = path + strlen(root), *name = strrchr(path, '/');

	return (strcmp(name, "/INSTANCEID") == 0 && name > rest &&
	    (rest[0] == '/' || name == rest + strlen("-bk")));
}

static enum bk_status
check_node(void *arg, const struct acl_node *node, struct bk_buf *replacement)
{
	struct protect *p = arg;

	(void)replacement;
	if (is_nested_cluster(p->s->tree.root, node->path))
		acl_tally_add(&p->nested, node);
	else if (node->ephemeral &&
	    (!may_change(node) || bk_acl_is_public(node->acl, BK_ACL_ADMIN)))
		acl_tally_add(&p->running, node);
	else if (!may_change(node))
		acl_tally_add(&p->denied, node);
	return (BK_OK);
}

static enum bk_status
check_builtin_nodes(struct protect *p)
{
	char marker[BK_PATH_MAX + 1];
	enum bk_status status;

	bk_tree_path(&p->s->tree, marker, BK_DEDICATED_PATH);
	status = bk_node_exists(p->s->meta, marker, BK_NO_WATCH, NULL);
	p->is_dedicated = status == BK_OK;
	for (const char *const *path = dedicate_nodes;
	     status == BK_OK && *path != NULL; path++) {
		struct bk_node node;

		status = bk_node_get_acl(p->s->meta, *path, &node);
		if (status == BK_EACCESS ||
		    (status == BK_OK && bk_acl_is_masked(node.data))) {
			acl_tally_add(&p->denied,
			    &(struct acl_node){.path = *path});
			status = BK_OK;
		}
		bk_node_fini(&node);
	}
	return (status == BK_ENONODE || status == BK_EACCESS ? BK_OK : status);
}

/* Log the findings of the check, and return whether there are any. */
static bool
report_check(const struct protect *p, enum bk_severity severity)
{
	if (p->running.n > 0)
		bk_log(severity,
		    "%zu node(s) belong to running programs that lack these "
		    "credentials and lose access, such as %s; restart them "
		    "with the credentials",
		    p->running.n, p->running.first);
	if (p->denied.n > 0)
		bk_log(severity,
		    "%zu node(s) are restricted to other credentials, such as "
		    "%s; add a file with those credentials as an operand",
		    p->denied.n, p->denied.first);
	return (p->running.n > 0 || p->denied.n > 0);
}

static int
check_cluster(struct protect *p, bool force)
{
	enum bk_status status =
	    acl_walk(&p->s->tree, BK_FOREVER, check_node, p);

	if (status == BK_OK)
		status = check_builtin_nodes(p);
	if (status != BK_OK)
		return (bk_runtime_fail(status, "cluster %s", p->s->tree.root));
	if (p->nested.n > 0) {
		bk_log(BK_LOG_ERROR,
		    "nothing was changed, because the node %s shows that "
		    "another cluster is stored inside this one",
		    p->nested.first);
		return (EX_NOPERM);
	}
	if (!report_check(p, force ? BK_LOG_WARNING : BK_LOG_ERROR) || force)
		return (EX_OK);
	bk_log(BK_LOG_ERROR,
	    "nothing was changed; --force protects the cluster anyway");
	return (EX_NOPERM);
}

static enum bk_status
set_acl(struct protect *p, const char *path)
{
	return (bk_node_set_acl(p->s->meta, path, bk_buf_content(&p->acl)));
}

/* Append the root's entries to p->acl: those for passwords that may write if `passwords` is
 * true. Otherwise append those that remain: the read-only passwords unless they are being
 * replaced, and other identities, such as the SASL users of Apache's programs. */
static enum bk_status
copy_root_entries(struct protect *p, bool passwords)
{
	struct bk_node root;
	enum bk_status status =
	    bk_node_get_acl(p->s->meta, p->s->tree.root, &root);

	BK_ACL_EACH(e, root.data) {
		bool is_digest = bk_acl_has_scheme(e, "digest");
		bool is_reader = is_digest && e->rights == BK_ACL_READ;

		if (is_reader && p->reader.rights != 0)
			continue;
		if (!bk_acl_has_scheme(e, "world") &&
		    (is_digest && !is_reader) == passwords)
			xbuf_put(&p->acl, e, sizeof(*e));
	}
	bk_node_fini(&root);
	return (status);
}

/* Compute p->acl and give it to the root. ZooKeeper expands "auth" to the
 * session's passwords, but also to the certificate of a TLS tunnel that every
 * local user can use. The second change removes that entry again. */
static enum bk_status
protect_root(struct protect *p)
{
	enum bk_status status = copy_root_entries(p, false);

	if (status == BK_OK &&
	    (bk_acl_add(&p->acl, p->reader.rights, "digest", p->reader.id) !=
		    0 ||
		bk_acl_add(&p->acl, BK_ACL_ALL, "auth", "") != 0))
		status = BK_ENOMEM;
	if (status != BK_OK || (status = set_acl(p, p->s->tree.root)) != BK_OK)
		return (status);
	p->acl.end -= sizeof(struct bk_acl_entry);
	status = copy_root_entries(p, true);
	return (status == BK_OK ? set_acl(p, p->s->tree.root) : status);
}

static enum bk_status
protect_node(void *arg, const struct acl_node *node, struct bk_buf *acl)
{
	struct protect *p = arg;
	/* An ephemeral node keeps the entry of its creator, if it has one. */
	bool has_creator =
	    node->ephemeral && !bk_acl_is_public(node->acl, BK_ACL_ADMIN);

	if (!may_change(node) || strcmp(node->path, p->last) == 0)
		return (BK_OK);
	xcheck(bk_acl_inherit(acl, bk_buf_content(&p->acl), has_creator));
	BK_ACL_EACH(e, node->acl) {
		if (has_creator && (e->rights & BK_ACL_ADMIN) != 0)
			xbuf_put(acl, e, sizeof(*e));
	}
	if (bk_acl_equal(node->acl, bk_buf_content(acl)))
		bk_buf_consume(acl, bk_buf_len(acl));
	else
		p->changed++;
	return (BK_OK);
}

enum bk_status
protect_reserve(const struct bk_tree *tree)
{
	char path[BK_PATH_MAX + 1];

	bk_tree_path(tree, path, "-bk/names");
	return (bk_tree_ensure(tree, path, (struct bk_bytes){0}));
}

static enum bk_status
protect_all(struct protect *p)
{
	enum bk_status status = protect_reserve(&p->s->tree);

	if (status == BK_OK)
		status = protect_root(p);
	if (status == BK_OK && p->is_dedicated) {
		status = dedicate_apply(&p->s->tree, bk_buf_content(&p->acl));
		/* The check has reported these nodes, and --force skips them. */
		if (status == BK_EACCESS && p->denied.n > 0)
			status = BK_OK;
	}
	for (int pass = 0; status == BK_OK && pass < PROTECT_PASSES; pass++) {
		p->changed = 0;
		status = acl_walk(&p->s->tree, BK_FOREVER, protect_node, p);
		bk_log(BK_LOG_INFO, "changed %zu node(s)", p->changed);
		if (p->changed == 0)
			break;
	}
	return (status == BK_OK ? set_acl(p, p->last) : status);
}

/* Print who has access, without the password hashes. */
static void
print_identities(struct bk_bytes acl)
{
	BK_ACL_EACH(e, acl) {
		size_t len =
		    strcspn(e->id, bk_acl_has_scheme(e, "digest") ? ":" : "");

		(void)printf("%s\t%.*s\n", e->scheme, (int)len, e->id);
	}
}

/* Check the new ACL for the two faults that defeat --read-only. */
static int
verify_reader(const struct protect *p, const char *path)
{
	bool has_own = false, writes = false;

	BK_ACL_EACH(e, bk_buf_content(&p->acl)) {
		has_own |= strcmp(e->id, p->own.id) == 0;
		writes |= strcmp(e->id, p->reader.id) == 0 &&
		    e->rights != BK_ACL_READ;
	}
	if (has_own && !writes)
		return (EX_OK);
	bk_log(BK_LOG_ERROR,
	    "%s: the cluster is protected, but these credentials %s", path,
	    writes ?
		"can write, because auth-file or an operand has them too" :
		"have no access, because ZooKeeper's digestAlg is not SHA1; add them to the "
		"root node with setAcl, and run the command without --read-only");
	return (EX_CONFIG);
}

void
protect_require_credentials(const char *action)
{
	if (bk_common.cluster != NULL &&
	    strncasecmp(bk_common.cluster, "bk:", 3) == 0)
		bk_usage("%s applies only to a cluster in ZooKeeper, and not "
			 "through a gate; use --cluster zk://HOST/ledgers",
		    action);
	if (bk_common.cluster == NULL ||
	    strncasecmp(bk_common.cluster, "local:", 6) == 0)
		bk_usage("%s applies only to a cluster in ZooKeeper; only "
			 "its owner can open an embedded store",
		    action);
	if (bk_common.auth_file == NULL)
		bk_usage("%s needs credentials; use --auth-file FILE", action);
}

int
protect_cluster(char *const *files, const char *reader, bool force,
    bool dry_run)
{
	struct protect p = {0};
	enum bk_status status;
	int code;

	protect_require_credentials("protect");
	if (reader != NULL &&
	    (protect_read_entry(reader, BK_ACL_READ, &p.reader) == -1 ||
		protect_read_entry(bk_common.auth_file, BK_ACL_ALL, &p.own) ==
		    -1))
		return (EX_CONFIG);
	p.s = connect_with_credentials(files);
	bk_tree_path(&p.s->tree, p.last, BK_PROTECTED_LAST);
	code = check_cluster(&p, force);
	if (code != EX_OK || dry_run)
		return (code);
	rights_for_cluster(p.s, BK_INTENT_ADMINISTER);
	if ((status = protect_all(&p)) != BK_OK)
		code = bk_runtime_fail(status,
		    "the cluster is not fully protected; run the command again");
	else
		print_identities(bk_buf_content(&p.acl));
	if (code == EX_OK && reader != NULL)
		code = verify_reader(&p, reader);
	bk_buf_fini(&p.acl);
	return (code);
}
