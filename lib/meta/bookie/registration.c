/*
 * registration.c - keep a bookie registered in the writable or read-only list.
 *
 * A round creates the bookie's node in one list, checks its owner, and deletes
 * the bookie's node from the other list. If an earlier process's session still
 * owns the node, the registration waits until the node disappears.
 *
 * A watch event, a new session, a new payload or a switch between writable and read-only
 * starts another round after the current one. During such a switch the bookie
 * may briefly be in both lists, but it is never missing from both.
 */
#include "meta/bookie/registry.h"
#include "meta/ledger/tree.h"

#include "base/log/log.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define RETRY_DELAY (200 * BK_MS)

struct bk_registration {
	const struct bk_tree *tree;
	char *id;
	struct bk_buf payload;
	struct bk_buf update; /* The payload for the next round, or empty. */
	bool is_outdated;     /* The node may have an earlier payload. */
	/* True until BK_OK is reported for a new node, mode or session. */
	bool is_new;
	enum bk_node_kind kind;
	bool readonly; /* True to register as read-only, false as writable. */
	struct bk_fiber *fiber;
	struct bk_event again; /* Another round is needed. */
	bk_done_cb *state;
	void *arg;
};

static void
node_path(const struct bk_registration *r, bool readonly,
    char path[BK_PATH_MAX + 1])
{
	bk_tree_path(r->tree, path, "/available/%s%s",
	    readonly ? "readonly/" : "", r->id);
}

/* Atomically replace a persistent registration node, which an earlier bookie
 * process left behind, with an ephemeral node of this session. Otherwise the
 * bookie would stay listed after this process exits. */
static enum bk_status
replace_persistent(struct bk_registration *r, const char *path, int32_t version)
{
	const struct bk_meta_op ops[] = {
	    {.kind = BK_OP_DELETE, .path = path, .version = version},
	    {.kind = BK_OP_CREATE,
		.path = path,
		.data = bk_buf_content(&r->payload),
		.node = BK_NODE_EPHEMERAL},
	};
	enum bk_status status;

	assert(r->kind == BK_NODE_EPHEMERAL);
	status = bk_node_multi(r->tree->meta, ops, 2, NULL);
	return (status == BK_OK || status == BK_EEXIST ? BK_EVERSION : status);
}

/* Store a changed payload in the bookie's own node. The node stays usable with its
 * old payload, so a full or locked store is not an error. */
static enum bk_status
update_node(struct bk_registration *r, const char *path, int32_t version)
{
	enum bk_status status;

	if (!r->is_outdated)
		return (BK_OK);
	status = bk_node_set(r->tree->meta, path, bk_buf_content(&r->payload),
	    version, NULL);
	r->is_outdated = status != BK_OK;
	return (status == BK_ENOSPACE || status == BK_EHELD ? BK_OK : status);
}

/* Check the owner of the bookie's node, and take over a persistent node. Return
 * BK_EEXIST if another session owns the node, and BK_EVERSION or BK_ENONODE if
 * the node has changed. */
static enum bk_status
take_node(struct bk_registration *r, const char *path)
{
	struct bk_meta *meta = r->tree->meta;
	bool is_persistent = r->kind == BK_NODE_PERSISTENT;
	struct bk_node_stat stat;
	enum bk_status status;

	bk_meta_unwatch(meta, bk_watch_signal, &r->again);
	status = bk_node_exists(meta, path,
	    is_persistent ? BK_NO_WATCH :
			    (struct bk_watch){bk_watch_signal, &r->again},
	    &stat);
	if (status != BK_OK)
		return (status);
	if (stat.owner != 0)
		return (stat.owner == bk_meta_session(meta) ?
			update_node(r, path, stat.version) :
			BK_EEXIST);
	if (!is_persistent)
		return (replace_persistent(r, path, stat.version));
	if (!r->is_new)
		return (update_node(r, path, stat.version));
	return (bk_node_set(meta, path, bk_buf_content(&r->payload),
	    stat.version, NULL));
}

/* Run one round. Return BK_EVERSION if another must follow at once. */
static enum bk_status
run_round(struct bk_registration *r)
{
	struct bk_meta *meta = r->tree->meta;
	char path[BK_PATH_MAX + 1], other[BK_PATH_MAX + 1];
	enum bk_status status;

	r->again.occurred = false;
	if (bk_buf_len(&r->update) > 0) {
		bk_buf_fini(&r->payload);
		r->payload = r->update;
		r->update = (struct bk_buf){0};
		r->is_outdated = true;
	}
	node_path(r, r->readonly, path);
	node_path(r, !r->readonly, other);
	status = bk_node_create(meta, path, bk_buf_content(&r->payload),
	    r->kind, NULL);
	r->is_new |= status == BK_OK;
	r->is_outdated &= status != BK_OK;
	if (status == BK_ENONODE) {
		status = bk_registry_create_lists(r->tree);
		return (status == BK_OK ? BK_EVERSION : status);
	}
	if (status == BK_EEXIST ||
	    (status == BK_OK && r->kind == BK_NODE_EPHEMERAL))
		status = take_node(r, path);
	if (status == BK_ENONODE ||
	    (status != BK_ECANCELED && r->again.occurred))
		return (BK_EVERSION);
	if (status == BK_OK)
		status = bk_node_remove(meta, other, BK_ANY_VERSION);
	if (status != BK_OK && status != BK_ENONODE)
		return (status);
	return (r->again.occurred ? BK_EVERSION : BK_OK);
}

static void
register_main(void *arg)
{
	struct bk_registration *r = arg;
	struct bk_meta *meta = r->tree->meta;
	enum bk_status status, reported = BK_OK;
	bool unwritable, retries, repeats;

	while ((status = run_round(r)) != BK_ECANCELED) {
		if (status == BK_EVERSION)
			continue;
		unwritable = status == BK_ENOSPACE || status == BK_EHELD;
		retries = bk_response_lost(status) ||
		    (status == BK_EEXIST && r->kind == BK_NODE_PERSISTENT);
		/* A wait is reported only when it begins, and an update of the
		 * payload is not reported. */
		repeats = status == reported &&
		    (status == BK_OK ? !r->is_new :
				       unwritable || status == BK_EEXIST);
		if (!retries && !repeats) {
			if (status == BK_EEXIST)
				bk_log(BK_LOG_INFO,
				    "bookie %s: still registered by an earlier "
				    "session; waiting for that session to expire",
				    r->id);
			reported = status;
			r->is_new &= status != BK_OK;
			r->state(r->arg, status);
		}
		if (bk_fiber_cancelled())
			return;
		status = retries || unwritable ?
		    bk_node_pause(meta, RETRY_DELAY) :
		    bk_event_wait(meta->env, &r->again, BK_FOREVER);
		if (status == BK_ECANCELED)
			return;
	}
}

enum bk_status
bk_registration_stat(const struct bk_tree *tree, const char *bookie_id,
    struct bk_node_stat *stat)
{
	char path[BK_PATH_MAX + 1];
	enum bk_status status;

	bk_tree_path(tree, path, "/available/%s", bookie_id);
	status = bk_node_exists(tree->meta, path, BK_NO_WATCH, stat);
	if (status != BK_ENONODE)
		return (status);
	bk_tree_path(tree, path, "/available/readonly/%s", bookie_id);
	return (bk_node_exists(tree->meta, path, BK_NO_WATCH, stat));
}

struct bk_registration *
bk_registration_new(const struct bk_tree *tree, const char *bookie_id,
    struct bk_bytes payload, enum bk_node_kind kind, bool readonly,
    bk_done_cb *state, void *arg)
{
	struct bk_registration *r = malloc(sizeof(*r));

	assert(kind == BK_NODE_EPHEMERAL || kind == BK_NODE_PERSISTENT);
	if (r == NULL)
		return (NULL);
	*r = (struct bk_registration){tree, strdup(bookie_id), .kind = kind,
	    .is_new = true, .readonly = readonly, .state = state, .arg = arg};
	if (r->id != NULL &&
	    (payload.len == 0 ||
		bk_buf_put(&r->payload, payload.data, payload.len) == 0) &&
	    bk_fiber_start(tree->meta->env, &r->fiber, register_main, r) ==
		BK_OK)
		return (r);
	bk_registration_free(r);
	return (NULL);
}

void
bk_registration_mode(struct bk_registration *r, bool readonly)
{
	if (r->readonly == readonly)
		return;
	r->readonly = readonly;
	bk_registration_renew(r);
}

void
bk_registration_update(struct bk_registration *r, struct bk_buf *payload)
{
	bk_buf_fini(&r->update);
	r->update = *payload;
	*payload = (struct bk_buf){0};
	bk_event_signal(&r->again);
}

void
bk_registration_renew(struct bk_registration *r)
{
	r->is_new = true;
	bk_event_signal(&r->again);
}

enum bk_status
bk_registration_remove(struct bk_registration *r)
{
	struct bk_meta *meta = r->tree->meta;
	char path[BK_PATH_MAX + 1];
	struct bk_node_stat stat;
	enum bk_status status;

	if (r->kind == BK_NODE_PERSISTENT)
		return (BK_OK);
	/* The store executes requests in order, so the checks below see the
	 * node of a create that was cancelled here. */
	bk_fiber_cancel(&r->fiber);
	for (int readonly = 1; readonly >= 0; readonly--) {
		node_path(r, readonly, path);
		status = bk_node_exists(meta, path, BK_NO_WATCH, &stat);
		if (status == BK_OK && stat.owner == bk_meta_session(meta))
			status = bk_node_remove(meta, path, BK_ANY_VERSION);
		if (status != BK_OK && status != BK_ENONODE)
			return (status);
	}
	return (BK_OK);
}

void
bk_registration_free(struct bk_registration *r)
{
	if (r == NULL)
		return;
	bk_fiber_cancel(&r->fiber);
	bk_meta_unwatch(r->tree->meta, bk_watch_signal, &r->again);
	free(r->id);
	bk_buf_fini(&r->payload);
	bk_buf_fini(&r->update);
	free(r);
}
