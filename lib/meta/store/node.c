/* node.c - blocking calls to the metadata store. */
#include "meta/store/node.h"

#include <assert.h>
#include <bsd/string.h>
#include <stdlib.h>

/* bk_node_create_path() gives up after this many creates have failed because a
 * parent was missing. */
#define CREATE_TRIES 100

/* Where the caller wants the parts of a reply. Each pointer may be NULL. */
struct results {
	struct bk_node *node;
	struct bk_node_stat *stat;
	char *created;
	size_t *failed;
};

/* A pending call. The store cannot withdraw a call, so this struct outlives a
 * caller that stops waiting, and the late reply frees it. */
struct bk_node_call {
	struct bk_event replied;
	struct results results;
	bool answered;  /* The reply has arrived. */
	bool abandoned; /* The caller has stopped waiting. */
};

void
bk_watch_signal(void *arg, enum bk_watch_event event, const char *path)
{
	(void)event;
	(void)path;
	bk_event_signal(arg);
}

void
bk_node_fini(struct bk_node *node)
{
	free(node->memory);
	*node = (struct bk_node){0};
}

static enum bk_status
copy_node(struct bk_node *node, const struct bk_meta_reply *reply)
{
	size_t n = reply->nchildren, len = reply->data.len;
	size_t size = n * sizeof(char *) + len;
	char **names, *next;

	for (size_t i = 0; i < n; i++)
		size += strlen(reply->children[i]) + 1;
	if ((names = malloc(size + 1)) == NULL)
		return (BK_ENOMEM);
	next = (char *)(names + n);
	for (size_t i = 0; i < n; i++) {
		names[i] = next;
		next = stpcpy(next, reply->children[i]) + 1;
	}
	if (len > 0)
		memcpy(next, reply->data.data, len);
	*node = (struct bk_node){{(uint8_t *)next, len}, reply->stat,
	    (const char *const *)names, n, names};
	return (BK_OK);
}

static void
on_reply(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct bk_node_call *call = arg;
	const struct results *r = &call->results;

	assert(!call->answered);
	if (call->abandoned) {
		free(call);
		return;
	}
	if (r->failed != NULL)
		*r->failed = reply->failed;
	if (status == BK_OK && r->stat != NULL)
		*r->stat = reply->stat;
	if (status == BK_OK && r->created != NULL)
		(void)strlcpy(r->created, reply->path, BK_PATH_MAX + 1);
	if (status == BK_OK && r->node != NULL)
		status = copy_node(r->node, reply);
	call->answered = true;
	bk_event_complete(&call->replied, status);
}

/* Return a new call, or NULL with the reason in *status. */
static struct bk_node_call *
call_new(struct bk_meta *m, struct results results, enum bk_status *status)
{
	struct bk_node_call *call;

	if (results.node != NULL)
		*results.node = (struct bk_node){0};
	if (results.failed != NULL)
		*results.failed = 0;
	if ((*status = bk_fiber_check(m->env)) != BK_OK)
		return (NULL);
	if ((call = calloc(1, sizeof(*call))) == NULL)
		*status = BK_ENOMEM;
	else
		call->results = results;
	return (call);
}

static enum bk_status
call_wait(struct bk_meta *m, struct bk_node_call *call)
{
	enum bk_status status =
	    bk_event_wait(m->env, &call->replied, BK_FOREVER);

	assert(status != BK_OK || call->answered);
	if (call->answered)
		free(call);
	else
		call->abandoned = true;
	return (status);
}

struct bk_node_call *
bk_node_begin_get(struct bk_meta *m, const char *path, struct bk_watch w,
    struct bk_node *node)
{
	enum bk_status status;
	struct bk_node_call *call =
	    call_new(m, (struct results){.node = node}, &status);

	if (call != NULL)
		bk_meta_get(m, path, w, on_reply, call);
	return (call);
}

struct bk_node_call *
bk_node_begin_exists(struct bk_meta *m, const char *path, struct bk_watch w,
    struct bk_node_stat *stat)
{
	enum bk_status status;
	struct bk_node_call *call =
	    call_new(m, (struct results){.stat = stat}, &status);

	if (call != NULL)
		bk_meta_exists(m, path, w, on_reply, call);
	return (call);
}

struct bk_node_call *
bk_node_begin_sync(struct bk_meta *m, const char *path)
{
	enum bk_status status;
	struct bk_node_call *call = call_new(m, (struct results){0}, &status);

	if (call != NULL)
		bk_meta_sync(m, path, on_reply, call);
	return (call);
}

enum bk_status
bk_node_end(struct bk_meta *m, struct bk_node_call *call)
{
	enum bk_status status;

	if (call != NULL)
		return (call_wait(m, call));
	status = bk_fiber_check(m->env);
	return (status != BK_OK ? status : BK_ENOMEM);
}

enum bk_status
bk_node_get(struct bk_meta *m, const char *path, struct bk_watch w,
    struct bk_node *node)
{
	return (bk_node_end(m, bk_node_begin_get(m, path, w, node)));
}

enum bk_status
bk_node_children(struct bk_meta *m, const char *path, struct bk_watch w,
    struct bk_node *node)
{
	enum bk_status status;
	struct bk_node_call *call =
	    call_new(m, (struct results){.node = node}, &status);

	if (call == NULL)
		return (status);
	bk_meta_children(m, path, w, on_reply, call);
	return (call_wait(m, call));
}

enum bk_status
bk_node_get_acl(struct bk_meta *m, const char *path, struct bk_node *node)
{
	enum bk_status status;
	struct bk_node_call *call =
	    call_new(m, (struct results){.node = node}, &status);

	if (call == NULL)
		return (status);
	bk_meta_get_acl(m, path, on_reply, call);
	return (call_wait(m, call));
}

enum bk_status
bk_node_exists(struct bk_meta *m, const char *path, struct bk_watch w,
    struct bk_node_stat *stat)
{
	return (bk_node_end(m, bk_node_begin_exists(m, path, w, stat)));
}

enum bk_status
bk_node_create(struct bk_meta *m, const char *path, struct bk_bytes data,
    enum bk_node_kind kind, char *created)
{
	enum bk_status status;
	struct bk_node_call *call =
	    call_new(m, (struct results){.created = created}, &status);

	if (call == NULL)
		return (status);
	bk_meta_create(m, path, data, kind, on_reply, call);
	return (call_wait(m, call));
}

enum bk_status
bk_node_create_path(struct bk_meta *m, const char *path, struct bk_bytes data,
    enum bk_node_kind kind, char *created)
{
	char parent[BK_PATH_MAX + 1];
	size_t len = strlen(path); /* The prefix of `path` to create next. */
	enum bk_status status;
	int tries = 0;

	/* Move up the path until a create succeeds, and then down again. */
	for (;;) {
		if (path[len] == '\0') {
			status = bk_node_create(m, path, data, kind, created);
		} else {
			(void)strlcpy(parent, path, len + 1);
			status = bk_node_create(m, parent, (struct bk_bytes){0},
			    BK_NODE_PERSISTENT, NULL);
		}
		if (path[len] != '\0' &&
		    (status == BK_OK || status == BK_EEXIST)) {
			len += 1 + strcspn(path + len + 1, "/");
			continue;
		}
		if (status != BK_ENONODE || tries++ == CREATE_TRIES)
			return (status);
		while (path[--len] != '/')
			continue;
		if (len == 0)
			return (status);
	}
}

enum bk_status
bk_node_set(struct bk_meta *m, const char *path, struct bk_bytes data,
    int32_t version, struct bk_node_stat *stat)
{
	enum bk_status status;
	struct bk_node_call *call =
	    call_new(m, (struct results){.stat = stat}, &status);

	if (call == NULL)
		return (status);
	bk_meta_set(m, path, data, version, on_reply, call);
	return (call_wait(m, call));
}

enum bk_status
bk_node_set_acl(struct bk_meta *m, const char *path, struct bk_bytes acl)
{
	enum bk_status status;
	struct bk_node_call *call = call_new(m, (struct results){0}, &status);

	if (call == NULL)
		return (status);
	bk_meta_set_acl(m, path, acl, on_reply, call);
	return (call_wait(m, call));
}

enum bk_status
bk_node_remove(struct bk_meta *m, const char *path, int32_t version)
{
	enum bk_status status;
	struct bk_node_call *call = call_new(m, (struct results){0}, &status);

	if (call == NULL)
		return (status);
	bk_meta_remove(m, path, version, on_reply, call);
	return (call_wait(m, call));
}

enum bk_status
bk_node_multi(struct bk_meta *m, const struct bk_meta_op *ops, size_t nops,
    size_t *failed)
{
	enum bk_status status;
	struct bk_node_call *call =
	    call_new(m, (struct results){.failed = failed}, &status);

	if (call == NULL)
		return (status);
	bk_meta_multi(m, ops, nops, on_reply, call);
	return (call_wait(m, call));
}

enum bk_status
bk_node_sync(struct bk_meta *m, const char *path)
{
	return (bk_node_end(m, bk_node_begin_sync(m, path)));
}

enum bk_status
bk_node_verify(struct bk_meta *m)
{
	enum bk_status status;
	struct bk_node_call *call = call_new(m, (struct results){0}, &status);

	if (call == NULL)
		return (status);
	bk_meta_verify(m, on_reply, call);
	return (call_wait(m, call));
}

enum bk_status
bk_node_pause(struct bk_meta *m, int64_t ns)
{
	enum bk_status status;
	struct bk_node_call *call = call_new(m, (struct results){0}, &status);

	if (call == NULL)
		return (status);
	bk_meta_pause(m, ns, on_reply, call);
	return (call_wait(m, call));
}
