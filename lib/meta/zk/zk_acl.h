/*
 * zk_acl.h - choose the access control list (ACL) of a new node; see acl.h.
 *
 * A session with credentials reads the parent's ACL before each create, because
 * "bk-ledger cluster protect" may change it at any time. Later calls wait
 * meanwhile, which keeps them in order. The tree ROOT-bk counts as a child of
 * the ledgers root. The root itself, and any node outside the two trees, is
 * restricted to its creator. A session without credentials creates open nodes.
 *
 * A gate's ephemeral nodes, including its fences, inherit like persistent ones. ZooKeeper
 * logs an error for each entry that names its superuser as the creator.
 */
#ifndef BK_ZK_ACL_H
#define BK_ZK_ACL_H

#include "meta/store/meta_call.h"
#include "meta/zk/zk_client.h"

struct meta_zk;

/* The latest lookup of a parent's ACL. */
struct bk_zk_parent {
	char path[BK_PATH_MAX + 1];
	/* The node being read: `path`, or an ancestor if `path` is missing. */
	char source[BK_PATH_MAX + 1];
	/* The result applies to the calls up to this serial number, which were
	 * queued before the lookup was sent. */
	uint64_t serial;
	bool pending;
	enum bk_status status;
	/* The ACLs of a persistent and of an ephemeral child. */
	struct ACL_vector child[2];
};

/* Return BK_OK if bk_zk_acl_of() knows the ACLs of the nodes that `call`
 * creates, or the error of the lookup. If a lookup is needed, put it in
 * m->resend and set m->parent.pending. */
enum bk_status bk_zk_acl_prepare(struct meta_zk *m,
    const struct bk_meta_call *call);
/* Return the ACL for a node of the call that was prepared last. */
const struct ACL_vector *bk_zk_acl_of(const struct meta_zk *m, bool ephemeral);
void bk_zk_parent_fini(struct bk_zk_parent *p);

/* Convert an ACL to the ZooKeeper client's form. The caller frees out->data.
 * Return 0, or -1 when out of memory. */
int bk_zk_acl_vector(struct bk_bytes acl, struct ACL_vector *out);

#endif
