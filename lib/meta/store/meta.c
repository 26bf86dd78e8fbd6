/* meta.c - validate metadata store calls and pass them to the backend. */
#include "meta/store/meta.h"

#include "meta/store/meta_call.h"

#include <stdlib.h>
#include <string.h>

/* The encoding overhead, in bytes, that each operation adds to the size of an
 * atomic multi-operation request. */
#define OP_OVERHEAD 64

static const struct bk_meta_reply no_reply;

void
bk_meta_close(struct bk_meta *m)
{
	if (m != NULL)
		m->ops->close(m);
}

static bool
is_dots(const char *name, size_t len)
{
	return ((len == 1 && name[0] == '.') ||
	    (len == 2 && name[0] == '.' && name[1] == '.'));
}

/* Return the length of the UTF-8 character at the start of the string p, or 0
 * if it is malformed, overlong, a control character or not allowed in
 * ZooKeeper. */
static size_t
utf8_len(const unsigned char *p)
{
	static const uint32_t least[] = {0, 0x80, 0x800, 0x10000};
	size_t more = p[0] >= 0xf0 ? 3 : p[0] >= 0xe0 ? 2 : 1;
	uint32_t c;

	if (p[0] < 0x80)
		return (p[0] >= 0x20 && p[0] != 0x7f);
	if (p[0] < 0xc0 || p[0] > 0xf4)
		return (0);
	c = p[0] & (0x3fU >> more);
	for (size_t i = 1; i <= more; i++) {
		if ((p[i] & 0xc0) != 0x80)
			return (0);
		c = c << 6 | (p[i] & 0x3fU);
	}
	if (c < least[more] || c < 0xa0 || c > 0x10ffff)
		return (0);
	if ((c >= 0xd800 && c <= 0xf8ff) || (c & 0xfff0) == 0xfff0)
		return (0); /* ZooKeeper rejects these code points */
	return (more + 1);
}

static bool
name_valid(const char *name, size_t len)
{
	size_t step;

	if (len == 0 || is_dots(name, len))
		return (false);
	for (size_t i = 0; i < len; i += step) {
		step = utf8_len((const unsigned char *)name + i);
		if (step == 0)
			return (false);
	}
	return (true);
}

bool
bk_meta_path_valid(const char *path)
{
	size_t len;

	if (path[0] != '/' || strlen(path) > BK_PATH_MAX)
		return (false);
	if (path[1] == '\0')
		return (true);
	while (*path == '/') {
		path++;
		len = strcspn(path, "/");
		if (!name_valid(path, len))
			return (false);
		path += len;
	}
	return (true);
}

bool
bk_meta_path_portable(const char *path)
{
	/* In UTF-8, every character above U+FFFF starts with one of the bytes
	 * F0 to F4. */
	return (bk_meta_path_valid(path) &&
	    strpbrk(path, "\xf0\xf1\xf2\xf3\xf4") == NULL);
}

static enum bk_status
check_request(const char *path, struct bk_bytes data)
{
	if (strlen(path) > BK_PATH_MAX || data.len > BK_NODE_MAX)
		return (BK_ETOOBIG);
	return (bk_meta_path_valid(path) ? BK_OK : BK_EINVAL);
}

/* Validate a create or delete request. Neither is allowed on the root node
 * "/". */
static enum bk_status
check_below_root(const char *path, struct bk_bytes data)
{
	if (path[0] == '/' && path[1] == '\0')
		return (BK_EINVAL);
	return (check_request(path, data));
}

/* Validate a create request. The path of a sequential node must leave space for
 * the ten digits that the store appends. */
static enum bk_status
check_create(const char *path, struct bk_bytes data, enum bk_node_kind kind)
{
	if (kind >= BK_NODE_SEQUENTIAL && strlen(path) > BK_PATH_MAX - 10)
		return (BK_ETOOBIG);
	return (check_below_root(path, data));
}

static enum bk_status
check_op(const struct bk_meta_op *op)
{
	switch (op->kind) {
	case BK_OP_CREATE:
		if (op->node >= BK_NODE_SEQUENTIAL)
			return (BK_EINVAL);
		return (check_below_root(op->path, op->data));
	case BK_OP_DELETE:
		return (check_below_root(op->path, op->data));
	case BK_OP_SET:
	case BK_OP_CHECK:
		return (check_request(op->path, op->data));
	}
	return (BK_EINVAL);
}

/* Validate a multi. After an error, *failed is the index of the invalid operation. */
static enum bk_status
check_multi(const struct bk_meta_op *ops, size_t nops, size_t *failed)
{
	enum bk_status status;
	size_t total = 0;

	for (size_t i = 0; i < nops; i++) {
		*failed = i;
		if ((status = check_op(&ops[i])) != BK_OK)
			return (status);
		total += ops[i].data.len + strlen(ops[i].path) + OP_OVERHEAD;
		if (total > BK_NODE_MAX)
			return (BK_ETOOBIG);
	}
	return (BK_OK);
}

enum bk_status
bk_meta_call_check(const struct bk_meta_call *call)
{
	size_t failed;

	switch (call->kind) {
	case BK_META_CALL_CREATE:
		return (check_create(call->path, call->data, call->node));
	case BK_META_CALL_REMOVE:
		return (check_below_root(call->path, call->data));
	case BK_META_CALL_MULTI:
		return (check_multi(call->ops, call->nops, &failed));
	default:
		return (check_request(call->path, call->data));
	}
}

void
bk_meta_ignore(void *arg, enum bk_status status,
    const struct bk_meta_reply *reply)
{
	(void)arg;
	(void)status;
	(void)reply;
}

/* A validation error, waiting to be passed to its callback from the loop. */

struct deferred_error {
	enum bk_status status;
	size_t failed;
	bk_meta_cb *cb;
	void *arg;
};

static void
deliver_error(void *arg, enum bk_status status,
    const struct bk_meta_reply *reply)
{
	struct deferred_error r = *(struct deferred_error *)arg;
	struct bk_meta_reply result = *reply;

	free(arg);
	result.failed = r.failed;
	r.cb(r.arg, status == BK_OK ? r.status : status, &result);
}

static void
fail_later(struct bk_meta *m, enum bk_status status, size_t failed,
    bk_meta_cb *cb, void *arg)
{
	struct deferred_error *r;

	r = malloc(sizeof(*r));
	if (r == NULL) {
		cb(arg, BK_ENOMEM, &no_reply);
		return;
	}
	*r = (struct deferred_error){status, failed, cb, arg};
	m->ops->pause(m, 0, deliver_error, r);
}

static const struct bk_bytes no_data = {NULL, 0};

void
bk_meta_create(struct bk_meta *m, const char *path, struct bk_bytes data,
    enum bk_node_kind kind, bk_meta_cb *cb, void *arg)
{
	enum bk_status status = check_create(path, data, kind);

	if (status != BK_OK)
		fail_later(m, status, 0, cb, arg);
	else
		m->ops->create(m, path, data, kind, cb, arg);
}

void
bk_meta_get(struct bk_meta *m, const char *path, struct bk_watch w,
    bk_meta_cb *cb, void *arg)
{
	enum bk_status status = check_request(path, no_data);

	if (status != BK_OK)
		fail_later(m, status, 0, cb, arg);
	else
		m->ops->get(m, path, w, cb, arg);
}

void
bk_meta_exists(struct bk_meta *m, const char *path, struct bk_watch w,
    bk_meta_cb *cb, void *arg)
{
	enum bk_status status = check_request(path, no_data);

	if (status != BK_OK)
		fail_later(m, status, 0, cb, arg);
	else
		m->ops->exists(m, path, w, cb, arg);
}

void
bk_meta_set(struct bk_meta *m, const char *path, struct bk_bytes data,
    int32_t version, bk_meta_cb *cb, void *arg)
{
	enum bk_status status = check_request(path, data);

	if (status != BK_OK)
		fail_later(m, status, 0, cb, arg);
	else
		m->ops->set(m, path, data, version, cb, arg);
}

void
bk_meta_remove(struct bk_meta *m, const char *path, int32_t version,
    bk_meta_cb *cb, void *arg)
{
	enum bk_status status = check_below_root(path, no_data);

	if (status != BK_OK)
		fail_later(m, status, 0, cb, arg);
	else
		m->ops->remove(m, path, version, cb, arg);
}

void
bk_meta_children(struct bk_meta *m, const char *path, struct bk_watch w,
    bk_meta_cb *cb, void *arg)
{
	enum bk_status status = check_request(path, no_data);

	if (status != BK_OK)
		fail_later(m, status, 0, cb, arg);
	else
		m->ops->children(m, path, w, cb, arg);
}

void
bk_meta_multi(struct bk_meta *m, const struct bk_meta_op *ops, size_t nops,
    bk_meta_cb *cb, void *arg)
{
	size_t failed = 0;
	enum bk_status status = check_multi(ops, nops, &failed);

	if (status != BK_OK)
		fail_later(m, status, failed, cb, arg);
	else
		m->ops->multi(m, ops, nops, cb, arg);
}

void
bk_meta_sync(struct bk_meta *m, const char *path, bk_meta_cb *cb, void *arg)
{
	enum bk_status status = check_request(path, no_data);

	if (status != BK_OK)
		fail_later(m, status, 0, cb, arg);
	else
		m->ops->sync(m, path, cb, arg);
}

void
bk_meta_unwatch(struct bk_meta *m, bk_watch_cb *fn, void *arg)
{
	m->ops->unwatch(m, fn, arg);
}

uint64_t
bk_meta_session(struct bk_meta *m)
{
	return (m->ops->session(m));
}

void
bk_meta_pause(struct bk_meta *m, int64_t delay, bk_meta_cb *cb, void *arg)
{
	m->ops->pause(m, delay, cb, arg);
}

int64_t
bk_meta_now(struct bk_meta *m)
{
	return (m->ops->now(m));
}

void
bk_meta_verify(struct bk_meta *m, bk_meta_cb *cb, void *arg)
{
	if (m->ops->verify != NULL)
		m->ops->verify(m, cb, arg);
	else
		m->ops->sync(m, "/", cb, arg);
}

void
bk_meta_get_acl(struct bk_meta *m, const char *path, bk_meta_cb *cb, void *arg)
{
	enum bk_status status = check_request(path, no_data);

	if (status != BK_OK)
		fail_later(m, status, 0, cb, arg);
	else
		m->ops->get_acl(m, path, cb, arg);
}

void
bk_meta_set_acl(struct bk_meta *m, const char *path, struct bk_bytes acl,
    bk_meta_cb *cb, void *arg)
{
	enum bk_status status = check_request(path, acl);

	if (status != BK_OK)
		fail_later(m, status, 0, cb, arg);
	else
		m->ops->set_acl(m, path, acl, cb, arg);
}
