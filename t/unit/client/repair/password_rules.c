/*
 * password_rules.c - tests the checks of "bk-ledger cluster protect", "admit" and "revoke".
 *
 * The commands run on the simulated store, to which this file adds access control lists
 * (ACLs). It records them, but does not enforce them.
 */
#include "bk-ledger/cluster/protect.h"
#include "bk-ledger/cluster/rekey.h"
#include "bk-ledger/cluster/store_session.h"
#include "bk-ledger/common/command/connection.h"
#include "bk-ledger/common/command/rights.h"
#include "config/opt/common.h"
#include "meta/store/node.h"
#include "t/lib/fixtures/stored_log.h"
#include "t/lib/tap.h"
#include "t/lib/test_dir.h"
#include "t/sim/sim_actor.h"

#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <sysexits.h>
#include <unistd.h>

#define NODES_MAX 32

static struct sim_cluster *cluster;
static struct bk_runtime runtime;
static struct bk_meta_ops ops;
static struct node_acl {
	char path[BK_PATH_MAX + 1];
	struct bk_buf acl;
} acls[NODES_MAX];
static struct bk_acl_entry
    initial; /* The ACL of a node that was never changed. */
static int changes;
static bool is_admin_checked_first;
static char old[] = "old", new[] = "new";

int
store_session_run(bool create, char *const *logins, store_action *action,
    void *arg)
{
	(void)create;
	(void)logins;
	return (action(&runtime.tree, arg));
}

struct bk_runtime *
connect_with_credentials(char *const *files)
{
	(void)files;
	return (&runtime);
}

void
rights_for_cluster(struct bk_runtime *s, enum bk_intent intent)
{
	(void)s;
	is_admin_checked_first |=
	    intent == BK_INTENT_ADMINISTER && changes == 0;
}

static struct bk_buf *
acl_of(const char *path)
{
	struct node_acl *n = acls;

	while (n->path[0] != '\0' && strcmp(n->path, path) != 0)
		if (++n == acls + NODES_MAX)
			errx(1, "too many nodes");
	if (n->path[0] == '\0') {
		(void)snprintf(n->path, sizeof(n->path), "%s", path);
		(void)bk_buf_put(&n->acl, &initial, sizeof(initial));
	}
	return (&n->acl);
}

struct acl_read {
	const struct bk_buf *acl;
	bk_meta_cb *cb;
	void *arg;
};

static void
add_acl(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct acl_read *r = arg;
	struct bk_meta_reply with_acl = {.data = bk_buf_content(r->acl)};

	if (status == BK_OK)
		with_acl.stat = reply->stat;
	r->cb(r->arg, status, &with_acl);
	free(r);
}

static void
get_acl(struct bk_meta *m, const char *path, bk_meta_cb *cb, void *arg)
{
	struct acl_read *r = malloc(sizeof(*r));

	if (r == NULL)
		err(1, "malloc");
	*r = (struct acl_read){acl_of(path), cb, arg};
	ops.exists(m, path, BK_NO_WATCH, add_acl, r);
}

static void
set_acl(struct bk_meta *m, const char *path, struct bk_bytes acl,
    bk_meta_cb *cb, void *arg)
{
	struct bk_buf *stored = acl_of(path);

	changes++;
	bk_buf_consume(stored, bk_buf_len(stored));
	(void)bk_buf_put(stored, acl.data, acl.len);
	ops.exists(m, path, BK_NO_WATCH, cb, arg);
}

/* Create a cluster that belongs to the password in this file, or to everybody if NULL. */
static void
begin(const char *file)
{
	struct sim_process *p;

	cluster = sim_cluster_new(1, 1);
	mem_put(cluster->store, "/ledgers/LAYOUT", "");
	p = sim_process_new(cluster, 3);
	ops = *p->tree.meta->ops;
	ops.get_acl = get_acl;
	ops.set_acl = set_acl;
	p->tree.meta->ops = &ops;
	runtime = (struct bk_runtime){.meta = p->tree.meta, .tree = p->tree};
	initial = (struct bk_acl_entry){BK_ACL_ALL, "world", "anyone"};
	if (file != NULL && protect_read_entry(file, BK_ACL_ALL, &initial) != 0)
		exit(1);
	changes = 0;
}

static void
end(void)
{
	sim_cluster_free(cluster);
	for (int i = 0; i < NODES_MAX; i++)
		bk_buf_fini(&acls[i].acl);
	memset(acls, 0, sizeof(acls));
}

static void
start_program(void)
{
	require(bk_node_create(runtime.meta, "/ledgers/running",
	    (struct bk_bytes){0}, BK_NODE_EPHEMERAL, NULL));
}

static bool
has_access(const char *file)
{
	struct bk_acl_entry wanted;

	if (protect_read_entry(file, BK_ACL_ALL, &wanted) != 0)
		exit(1);
	BK_ACL_EACH(e, bk_buf_content(acl_of("/ledgers/available"))) {
		if (memcmp(e, &wanted, sizeof(wanted)) == 0)
			return (true);
	}
	return (false);
}

static void
test_rekey(void)
{
	tap_case("a dry run revokes no password");
	begin(old);
	changes = 0;
	is_int(rekey_cluster(new, true), EX_OK, "the command succeeds");
	is_int(changes, 0, "no ACL changes");

	tap_case("revoke removes the old password");
	is_int(rekey_cluster(new, false), EX_OK, "revoke succeeds");
	ok(!has_access(old) && has_access(new), "only the new one has access");
	end();
}

static int
protect(bool force, bool dry_run)
{
	return (protect_cluster((char *[]){NULL}, NULL, force, dry_run));
}

static void
test_protect(void)
{
	tap_case("a dry run protects nothing");
	begin(NULL);
	is_int(protect(false, true), EX_OK, "the command succeeds");
	is_int(changes, 0, "no ACL changes");
	end();

	tap_case("protect checks the right admin before it changes anything");
	begin(NULL);
	is_int(protect(false, false), EX_OK, "the command succeeds");
	ok(is_admin_checked_first && changes > 0, "the check comes first");
	end();

	tap_case("protect does not lock out a running program");
	begin(NULL);
	start_program();
	is_int(protect(false, false), EX_NOPERM, "the command fails");
	end();

	tap_case("protect does not take over a nested cluster");
	begin(NULL);
	mem_put(cluster->store, "/ledgers/inner/INSTANCEID", "");
	is_int(protect(true, false), EX_NOPERM, "the command fails");
	end();
}

static void
write_password(const char *name)
{
	int fd = open(name, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

	if (fd == -1 || dprintf(fd, "bk:%s\n", name) < 0 || close(fd) == -1)
		err(1, "%s", name);
}

int
main(void)
{
	char dir[PATH_MAX];

	test_dir_make(dir, sizeof(dir));
	if (chdir(dir) == -1)
		err(1, "%s", dir);
	write_password(old);
	write_password(new);
	write_password("reader");
	bk_common.cluster = "zk://127.0.0.1/ledgers";
	bk_common.auth_file = old;
	test_rekey();
	test_protect();
	test_dir_remove(dir);
	return (tap_done());
}
