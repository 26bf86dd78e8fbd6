/* mem_tree.c - an in-memory tree of nodes with ZooKeeper's semantics. */
#include "t/sim/meta/mem_tree.h"
#include "client/ledger/parked.h"
#include "t/sim/mutant.h"

#include <err.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct node {
	struct node *parent;
	struct node **children; /* stat.nchildren of them, sorted by name */
	char *name;
	uint8_t *data;
	size_t len;
	struct bk_node_stat stat;
	int32_t sequence; /* Number of children ever created. */
};

struct mem_tree {
	struct node *root;
	mem_change_fn *changed;
	void *arg;
	mem_trace_fn *trace;
	void *trace_arg;
	int64_t date_ms;
	uint64_t zxid; /* The number of the latest change. */
};

/* The state needed to roll back one operation, or to send its notifications
 * when the transaction commits. */
struct undo {
	enum { UNDO_NONE, UNDO_CREATE, UNDO_SET, UNDO_DELETE } kind;
	struct node *node;
	uint8_t *data;
	size_t len;
	struct bk_node_stat parent_stat;
	int32_t parent_sequence;
};

static void *
need(void *memory)
{
	if (memory == NULL)
		err(1, "simulated store");
	return (memory);
}

static struct node *
node_new(const char *name, struct bk_bytes data)
{
	struct node *n = need(calloc(1, sizeof(*n)));

	n->name = need(strdup(name));
	n->data = need(malloc(data.len + 1));
	if (data.len > 0)
		memcpy(n->data, data.data, data.len);
	n->len = data.len;
	return (n);
}

static void
node_free(struct node *n)
{
	for (uint32_t i = 0; i < n->stat.nchildren; i++)
		node_free(n->children[i]);
	free(n->children);
	free(n->name);
	free(n->data);
	free(n);
}

/* Return the index at which the named child is or would be inserted. */
static uint32_t
child_index(const struct node *parent, const char *name)
{
	uint32_t low = 0, high = parent->stat.nchildren, mid;

	while (low < high) {
		mid = low + (high - low) / 2;
		if (strcmp(parent->children[mid]->name, name) < 0)
			low = mid + 1;
		else
			high = mid;
	}
	return (low);
}

static struct node *
child_of(struct node *parent, const char *name)
{
	uint32_t at = child_index(parent, name);

	if (at == parent->stat.nchildren ||
	    strcmp(parent->children[at]->name, name) != 0)
		return (NULL);
	return (parent->children[at]);
}

static struct node *
find(struct mem_tree *t, const char *path)
{
	char copy[MEM_PATH_SIZE], *rest = copy, *name;
	struct node *n = t->root;

	(void)snprintf(copy, sizeof(copy), "%s", path);
	while (n != NULL && (name = strsep(&rest, "/")) != NULL)
		if (*name != '\0')
			n = child_of(n, name);
	return (n);
}

/* Return the parent node of path, or NULL, and set *name to the last component.
 * The path itself need not exist. */
static struct node *
find_parent(struct mem_tree *t, const char *path, const char **name)
{
	char parent[MEM_PATH_SIZE];
	const char *slash = strrchr(path, '/');

	(void)snprintf(parent, sizeof(parent), "%.*s", (int)(slash - path),
	    path);
	*name = slash + 1;
	return (find(t, parent));
}

/* Write the path of a node other than the root and return its length. */
static size_t
put_path(const struct node *n, char path[MEM_PATH_SIZE])
{
	size_t len = 0;

	if (n->parent->parent != NULL)
		len = put_path(n->parent, path);
	return (len +
	    (size_t)snprintf(path + len, MEM_PATH_SIZE - len, "/%s", n->name));
}

static void
path_of(const struct node *n, char path[MEM_PATH_SIZE])
{
	if (n->parent != NULL)
		(void)put_path(n, path);
	else
		(void)snprintf(path, MEM_PATH_SIZE, "/");
}

static void
attach(struct node *parent, struct node *n)
{
	uint32_t at = child_index(parent, n->name),
		 count = parent->stat.nchildren;

	n->parent = parent;
	parent->children = need(
	    reallocarray(parent->children, count + 1, sizeof(struct node *)));
	memmove(&parent->children[at + 1], &parent->children[at],
	    (count - at) * sizeof(struct node *));
	parent->children[at] = n;
	parent->stat.nchildren++;
	parent->stat.cversion++;
}

static void
detach(struct node *n)
{
	struct node *parent = n->parent;
	uint32_t at = child_index(parent, n->name);

	memmove(&parent->children[at], &parent->children[at + 1],
	    (parent->stat.nchildren - at - 1) * sizeof(struct node *));
	parent->stat.nchildren--;
	parent->stat.cversion++;
}

/* Watch notifications and tracing. */

static void
trace(struct mem_tree *t, const char *op, const char *path, const char *kind,
    const uint8_t *data, size_t len)
{
	char *line, *p;

	if (t->trace == NULL)
		return;
	line = need(malloc(strlen(op) + strlen(path) + 2 * len + 40));
	p = line + sprintf(line, "%s %s %s ", op, path, kind);
	for (size_t i = 0; i < len; i++)
		p += sprintf(p, "%02x", data[i]);
	if (len == 0)
		memcpy(p, "-", 2);
	t->trace(t->trace_arg, line);
	free(line);
}

static void
parent_changed(struct mem_tree *t, const struct node *n)
{
	char path[MEM_PATH_SIZE];

	path_of(n->parent, path);
	t->changed(t->arg, BK_WATCH_CHILDREN, path);
}

static void
notify_created(struct mem_tree *t, const struct node *n, const char *prefix)
{
	char path[MEM_PATH_SIZE], op[32];

	path_of(n, path);
	(void)snprintf(op, sizeof(op), "%screate", prefix);
	trace(t, op, path, n->stat.owner != 0 ? "ephemeral" : "persistent",
	    n->data, n->len);
	t->changed(t->arg, BK_WATCH_CREATED, path);
	parent_changed(t, n);
}

static void
notify_set(struct mem_tree *t, const struct node *n, const char *prefix)
{
	char path[MEM_PATH_SIZE], op[32];

	path_of(n, path);
	(void)snprintf(op, sizeof(op), "%sset:v%" PRId32, prefix,
	    n->stat.version);
	trace(t, op, path, "-", n->data, n->len);
	t->changed(t->arg, BK_WATCH_CHANGED, path);
}

/* Report a deletion. n is already detached, but n->parent is still valid. */
static void
notify_removed(struct mem_tree *t, const struct node *n, const char *prefix)
{
	char path[MEM_PATH_SIZE], op[32];

	path_of(n, path);
	(void)snprintf(op, sizeof(op), "%sdelete", prefix);
	trace(t, op, path, "-", NULL, 0);
	t->changed(t->arg, BK_WATCH_DELETED, path);
	parent_changed(t, n);
}

/* Functions that apply one operation and store its rollback state in *u. */

static enum bk_status
do_create(struct mem_tree *t, const struct bk_meta_op *op, uint64_t session,
    int64_t now_ms, struct undo *u)
{
	bool sequential = op->node == BK_NODE_SEQUENTIAL ||
	    op->node == BK_NODE_EPHEMERAL_SEQUENTIAL;
	char full[MEM_PATH_SIZE];
	struct node *parent;
	const char *name;

	if ((parent = find_parent(t, op->path, &name)) == NULL)
		return (BK_ENONODE);
	if (parent->stat.owner != 0)
		return (BK_EINVAL);
	(void)snprintf(full, sizeof(full), "%s", name);
	if (sequential)
		(void)snprintf(full, sizeof(full), "%s%010" PRId32, name,
		    parent->sequence);
	if (child_of(parent, full) != NULL)
		return (BK_EEXIST);
	u->kind = UNDO_CREATE;
	u->parent_stat = parent->stat;
	u->parent_sequence = parent->sequence;
	u->node = node_new(full, op->data);
	u->node->stat.created_ms = now_ms;
	u->node->stat.modified_ms = t->date_ms;
	u->node->stat.created_zxid = u->node->stat.modified_zxid = ++t->zxid;
	if (op->node == BK_NODE_EPHEMERAL ||
	    op->node == BK_NODE_EPHEMERAL_SEQUENTIAL)
		u->node->stat.owner = session;
	/* As in ZooKeeper, the counter wraps to negative numbers. */
	parent->sequence = (int32_t)((uint32_t)parent->sequence + 1);
	attach(parent, u->node);
	return (BK_OK);
}

static bool
version_fits(const struct node *n, int32_t version)
{
	return (version == BK_ANY_VERSION || version == n->stat.version);
}

static enum bk_status
do_set(struct mem_tree *t, const struct bk_meta_op *op, struct undo *u)
{
	struct node *n = find(t, op->path);

	if (n == NULL)
		return (BK_ENONODE);
	if (!version_fits(n, op->version))
		return (BK_EVERSION);
	*u = (struct undo){UNDO_SET, n, n->data, n->len, n->stat, 0};
	n->data = need(malloc(op->data.len + 1));
	if (op->data.len > 0)
		memcpy(n->data, op->data.data, op->data.len);
	n->len = op->data.len;
	n->stat.version++;
	n->stat.modified_ms = t->date_ms;
	n->stat.modified_zxid = ++t->zxid;
	return (BK_OK);
}

static enum bk_status
do_remove(struct mem_tree *t, const struct bk_meta_op *op, struct undo *u)
{
	struct node *n = find(t, op->path);

	if (n == NULL || n->parent == NULL)
		return (BK_ENONODE);
	if (!version_fits(n, op->version))
		return (BK_EVERSION);
	if (n->stat.nchildren > 0)
		return (BK_ENOTEMPTY);
	*u = (struct undo){UNDO_DELETE, n, NULL, 0, n->parent->stat,
	    n->parent->sequence};
	detach(n);
	return (BK_OK);
}

static enum bk_status
do_check(struct mem_tree *t, const struct bk_meta_op *op)
{
	struct node *n = find(t, op->path);

	if (n == NULL)
		return (BK_ENONODE);
	return (version_fits(n, op->version) ? BK_OK : BK_EVERSION);
}

static enum bk_status
do_op(struct mem_tree *t, const struct bk_meta_op *op, uint64_t session,
    int64_t now_ms, struct undo *u)
{
	*u = (struct undo){.kind = UNDO_NONE};
	switch (op->kind) {
	case BK_OP_CREATE:
		return (do_create(t, op, session, now_ms, u));
	case BK_OP_SET:
		return (do_set(t, op, u));
	case BK_OP_DELETE:
		return (do_remove(t, op, u));
	case BK_OP_CHECK:
		return (do_check(t, op));
	}
	return (BK_EINVAL);
}

static void
roll_back(struct undo *u)
{
	struct node *parent = u->node != NULL ? u->node->parent : NULL;

	switch (u->kind) {
	case UNDO_NONE:
		return;
	case UNDO_SET:
		free(u->node->data);
		u->node->data = u->data;
		u->node->len = u->len;
		u->node->stat = u->parent_stat;
		return;
	case UNDO_CREATE:
		detach(u->node);
		node_free(u->node);
		break;
	case UNDO_DELETE:
		attach(parent, u->node);
		break;
	}
	parent->stat = u->parent_stat;
	parent->sequence = u->parent_sequence;
}

/* Commit an operation: send its notifications and free its undo state. */
static void
commit(struct mem_tree *t, struct undo *u, const char *prefix)
{
	switch (u->kind) {
	case UNDO_NONE:
		return;
	case UNDO_CREATE:
		notify_created(t, u->node, prefix);
		return;
	case UNDO_SET:
		free(u->data);
		notify_set(t, u->node, prefix);
		return;
	case UNDO_DELETE:
		notify_removed(t, u->node, prefix);
		node_free(u->node);
		return;
	}
}

/* Public functions. */

struct mem_tree *
mem_tree_new(mem_change_fn *changed, void *arg)
{
	struct mem_tree *t = need(calloc(1, sizeof(*t)));

	t->root = node_new("", (struct bk_bytes){NULL, 0});
	t->changed = changed;
	t->arg = arg;
	return (t);
}

void
mem_tree_free(struct mem_tree *t)
{
	node_free(t->root);
	free(t);
}

void
mem_tree_date(struct mem_tree *t, int64_t date_ms)
{
	t->date_ms = date_ms;
}

static void
walk(const struct node *n, mem_walk_fn *fn, void *arg)
{
	char path[MEM_PATH_SIZE];

	for (uint32_t i = 0; i < n->stat.nchildren; i++) {
		path_of(n->children[i], path);
		fn(arg, path);
		walk(n->children[i], fn, arg);
	}
}

void
mem_tree_walk(const struct mem_tree *t, mem_walk_fn *fn, void *arg)
{
	walk(t->root, fn, arg);
}

void
mem_tree_trace(struct mem_tree *t, mem_trace_fn *fn, void *arg)
{
	t->trace = fn;
	t->trace_arg = arg;
}

enum bk_status
mem_tree_create(struct mem_tree *t, const char *path, struct bk_bytes data,
    enum bk_node_kind kind, uint64_t session, int64_t now_ms,
    char made[MEM_PATH_SIZE])
{
	struct bk_meta_op op = {.kind = BK_OP_CREATE,
	    .path = path,
	    .data = data,
	    .node = kind};
	char full[MEM_PATH_SIZE];
	enum bk_status status;
	struct undo u;

	status = do_op(t, &op, session, now_ms, &u);
	if (status != BK_OK)
		return (status);
	path_of(u.node, full);
	(void)snprintf(made, MEM_PATH_SIZE, "%s", full);
	commit(t, &u, "");
	return (BK_OK);
}

/* Report a successful update without changing the node (MUTANT_LOST_SET). */
static enum bk_status
pretend_set(struct mem_tree *t, const struct bk_meta_op *op,
    struct bk_node_stat *stat)
{
	struct bk_bytes data;
	enum bk_status status = mem_tree_get(t, op->path, &data, stat);

	if (status == BK_OK && op->version != stat->version)
		return (BK_EVERSION);
	stat->version++;
	return (status);
}

enum bk_status
mem_tree_set(struct mem_tree *t, const char *path, struct bk_bytes data,
    int32_t version, struct bk_node_stat *stat)
{
	struct bk_meta_op op = {.kind = BK_OP_SET,
	    .path = path,
	    .data = data,
	    .version = version};
	enum bk_status status;
	struct undo u;

	if (mutant_is(MUTANT_BLIND_SET))
		op.version = -1;
	if (mutant_is(MUTANT_NOTE_KEPT) && data.len > 0 &&
	    memmem(data.data, data.len, BK_CLAIM_KEY, strlen(BK_CLAIM_KEY)) !=
		NULL)
		return (pretend_set(t, &op, stat));
	if (mutant_is(MUTANT_LOST_SET) && version % 4 == 1)
		return (pretend_set(t, &op, stat));
	if ((status = do_op(t, &op, 0, 0, &u)) != BK_OK)
		return (status);
	*stat = u.node->stat;
	commit(t, &u, "");
	return (BK_OK);
}

enum bk_status
mem_tree_remove(struct mem_tree *t, const char *path, int32_t version)
{
	struct bk_meta_op op = {.kind = BK_OP_DELETE,
	    .path = path,
	    .version = version};
	enum bk_status status;
	struct undo u;

	if ((status = do_op(t, &op, 0, 0, &u)) == BK_OK)
		commit(t, &u, "");
	return (status);
}

enum bk_status
mem_tree_multi(struct mem_tree *t, const struct bk_meta_op *ops, size_t nops,
    uint64_t session, int64_t now_ms, size_t *failed)
{
	struct undo *undo = need(calloc(nops + 1, sizeof(*undo)));
	enum bk_status status = BK_OK;
	size_t done = 0;

	for (; done < nops && status == BK_OK; done++)
		status = do_op(t, &ops[done], session, now_ms, &undo[done]);
	if (status != BK_OK) {
		*failed = done - 1;
		while (done-- > 0)
			roll_back(&undo[done]);
	} else {
		for (size_t i = 0; i < nops; i++)
			commit(t, &undo[i], "multi:");
	}
	free(undo);
	return (status);
}

enum bk_status
mem_tree_get(struct mem_tree *t, const char *path, struct bk_bytes *data,
    struct bk_node_stat *stat)
{
	struct node *n = find(t, path);

	if (n == NULL)
		return (BK_ENONODE);
	*data = (struct bk_bytes){n->data, n->len};
	*stat = n->stat;
	return (BK_OK);
}

enum bk_status
mem_tree_children(struct mem_tree *t, const char *path, char ***names,
    size_t *count, struct bk_node_stat *stat)
{
	struct node *n = find(t, path);

	if (n == NULL)
		return (BK_ENONODE);
	*names = need(calloc(n->stat.nchildren + 1, sizeof(**names)));
	*count = n->stat.nchildren;
	for (size_t i = 0; i < *count; i++)
		(*names)[i] = need(strdup(n->children[i]->name));
	*stat = n->stat;
	return (BK_OK);
}

void
mem_tree_set_sequence(struct mem_tree *t, const char *path, int64_t next)
{
	struct node *n = find(t, path);

	if (n == NULL)
		errx(1, "simulated store: node %s does not exist", path);
	n->sequence = (int32_t)next;
}

/* Return an ephemeral node below n that the session owns, or NULL. */
static struct node *
ephemeral_of(struct node *n, uint64_t session)
{
	struct node *child, *found;

	for (uint32_t i = 0; i < n->stat.nchildren; i++) {
		child = n->children[i];
		if (child->stat.owner == session)
			return (child);
		if ((found = ephemeral_of(child, session)) != NULL)
			return (found);
	}
	return (NULL);
}

void
mem_tree_end_session(struct mem_tree *t, uint64_t session)
{
	struct node *n;

	while ((n = ephemeral_of(t->root, session)) != NULL) {
		struct undo u = {.kind = UNDO_DELETE, .node = n};

		detach(n);
		commit(t, &u, "");
	}
}
