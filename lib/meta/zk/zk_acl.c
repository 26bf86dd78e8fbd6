/* zk_acl.c - give a new node the access control list of its parent. */
#include "meta/zk/zk_acl.h"

#include "meta/store/acl.h"
#include "meta/zk/meta_zk.h"

#include <bsd/string.h>
#include <stdlib.h>

int
bk_zk_acl_vector(struct bk_bytes acl, struct ACL_vector *out)
{
	size_t n = acl.len / sizeof(struct bk_acl_entry);
	struct bk_acl_entry *copy;

	/* The strings are stored after the array that points to them. */
	out->count = 0;
	if ((out->data = calloc(n + 1, sizeof(*out->data) + sizeof(*copy))) ==
	    NULL)
		return (-1);
	copy = (struct bk_acl_entry *)(out->data + n);
	BK_ACL_EACH(e, acl) {
		*copy = *e;
		out->data[out->count++] =
		    (struct ACL){copy->rights, {copy->scheme, copy->id}};
		copy++;
	}
	return (0);
}

void
bk_zk_parent_fini(struct bk_zk_parent *p)
{
	for (size_t i = 0; i < 2; i++) {
		free(p->child[i].data);
		p->child[i] = (struct ACL_vector){0};
	}
}

/* Derive the ACLs of new nodes from that of their parent, which is empty if
 * there is nothing to inherit. */
static enum bk_status
derive(struct meta_zk *m, struct bk_bytes parent)
{
	struct bk_zk_parent *p = &m->parent;
	bool failed = false;

	bk_zk_parent_fini(p);
	for (int ephemeral = 0; ephemeral < 2 && !failed; ephemeral++) {
		bool names_owner = ephemeral && !m->is_gate;
		bool adds_creator =
		    names_owner || parent.len == 0 || bk_acl_is_masked(parent);
		struct bk_buf acl = {0};

		failed = bk_acl_inherit(&acl, parent, names_owner) != 0 ||
		    (adds_creator &&
			bk_acl_add(&acl, BK_ACL_ALL, "auth", "") != 0) ||
		    bk_zk_acl_vector(bk_buf_content(&acl),
			&p->child[ephemeral]) != 0;
		bk_buf_fini(&acl);
	}
	return (failed ? BK_ENOMEM : BK_OK);
}

/* Replace `path` with the node from which it inherits its ACL, or with "" if
 * there is none. */
static void
to_parent(const char *root, char *path)
{
	size_t n = strlen(root);
	const char *rest = strncmp(path, root, n) == 0 ? path + n : "";

	if (strcmp(rest, "-bk") == 0 ||
	    strncmp(rest, BK_ZK_FENCE, strlen(BK_ZK_FENCE)) == 0)
		path[n] = '\0';
	else if (rest[0] == '/' || strncmp(rest, "-bk/", 4) == 0)
		*strrchr(path, '/') = '\0';
	else
		path[0] = '\0';
}

static bk_meta_cb on_parent;

static void
look_up(struct meta_zk *m)
{
	static const struct bk_bytes none;
	struct bk_zk_parent *p = &m->parent;
	struct bk_meta_call *call;

	if (p->source[0] == '\0') {
		p->status = derive(m, none);
		return;
	}
	call = bk_meta_call_new(BK_META_CALL_GET_ACL, p->source, none,
	    on_parent, m);
	p->pending = call != NULL;
	p->status = call != NULL ? BK_OK : BK_ENOMEM;
	if (call == NULL)
		return;
	call->deadline = bk_clock_now() + m->session_timeout;
	STAILQ_INSERT_TAIL(&m->resend, call, next);
}

static void
on_parent(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct meta_zk *m = arg;
	struct bk_zk_parent *p = &m->parent;

	p->pending = false;
	if (status == BK_ENONODE) {
		/* Another client may create the parent before the create
		 * arrives, so find the ACL that the parent would inherit. */
		to_parent(m->root, p->source);
		look_up(m);
	} else if (status == BK_OK || status == BK_EACCESS) {
		p->status = derive(m, reply->data);
	} else {
		p->status = status;
	}
}

/* Return the path of the first node that the call creates, or NULL. All nodes
 * of a multi inherit from the parent of the first. */
static const char *
created_path(const struct bk_meta_call *call)
{
	for (size_t i = 0; i < call->nops; i++)
		if (call->ops[i].kind == BK_OP_CREATE)
			return (call->ops[i].path);
	return (call->kind == BK_META_CALL_CREATE ? call->path : NULL);
}

enum bk_status
bk_zk_acl_prepare(struct meta_zk *m, const struct bk_meta_call *call)
{
	struct bk_zk_parent *p = &m->parent;
	const char *path = created_path(call);
	char parent[BK_PATH_MAX + 1];

	if (m->auth == NULL || path == NULL)
		return (BK_OK);
	(void)strlcpy(parent, path, sizeof(parent));
	to_parent(m->root, parent);
	if (call->serial > p->serial || strcmp(parent, p->path) != 0) {
		(void)strlcpy(p->path, parent, sizeof(p->path));
		(void)strlcpy(p->source, parent, sizeof(p->source));
		p->serial = m->serial;
		look_up(m);
	}
	return (p->status);
}

const struct ACL_vector *
bk_zk_acl_of(const struct meta_zk *m, bool ephemeral)
{
	return (m->auth != NULL ? &m->parent.child[ephemeral] :
				  &ZOO_OPEN_ACL_UNSAFE);
}
