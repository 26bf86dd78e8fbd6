/*
 * writer_lock.c - keeps a writer lock, appends ledgers under it and releases
 * it. Acquisition is in writer_lock_acquire.c.
 *
 * The lock's ephemeral node is watched. If it disappears with an expired
 * session and no other writer has taken over, it is created again. A named log
 * may be truncated while it is written, so a change that fails with a version
 * conflict is retried as long as the chain still has this lock's epoch.
 */
#include "client/name/writer_lock_impl.h"

#include <bsd/string.h>
#include <stdlib.h>
#include <string.h>

#define RETRY_DELAY (100 * BK_MS)
#define RELEASE_TIMEOUT (5 * BK_SECOND) /* session expiry is the fallback */

static void append(struct bk_writer_lock *h);
static void release(struct bk_writer_lock *h);

void
bk_writer_lock_retry(struct bk_writer_lock *h)
{
	h->client->env->ops->timer_set(h->retry, RETRY_DELAY);
}

struct bk_meta_op
bk_writer_lock_create_node(struct bk_writer_lock *h)
{
	return ((struct bk_meta_op){.kind = BK_OP_CREATE,
	    .path = h->lock_path,
	    .data = bk_text_bytes(h->self),
	    .node = BK_NODE_EPHEMERAL,
	    .acl = BK_ACL_CONF});
}

struct bk_meta_op
bk_writer_lock_delete_node(struct bk_writer_lock *h)
{
	return ((struct bk_meta_op){.kind = BK_OP_DELETE,
	    .path = h->lock_path,
	    .version = BK_ANY_VERSION});
}

/*
 * Return whether this process still holds the lock on a chain that was just
 * reread. Truncation and changes of settings do not affect the lock.
 */
static bool
still_owned(const struct bk_writer_lock *h, const struct bk_chain_snapshot *at)
{
	return (at->chain.epoch == h->at.chain.epoch &&
	    at->chain.state == BK_CHAIN_WRITING);
}

/* Recreating the lock node after a session expires. */

/* A takeover is not reported here. The caller's next change fails instead. */
static void
restore_reread(void *arg, enum bk_status status,
    const struct bk_chain_snapshot *at)
{
	struct bk_writer_lock *h = arg;

	if (!bk_unpin(&h->pins, h))
		return;
	h->state = HELD;
	if (status == BK_OK && still_owned(h, at))
		h->at = *at;
	if (h->release_waits)
		release(h);
	else if (status != BK_OK || still_owned(h, at))
		bk_writer_lock_retry(h);
}

static void
on_restored(void *arg, enum bk_status status,
    const struct bk_chain_snapshot *at)
{
	struct bk_writer_lock *h = arg;

	if (!bk_unpin(&h->pins, h))
		return;
	if (status == BK_EVERSION) {
		bk_pin(&h->pins);
		bk_chain_read(h->client->tree, h->chain_id, BK_NO_WATCH,
		    restore_reread, h);
		return;
	}
	h->state = HELD;
	if (status == BK_OK)
		h->at = *at;
	if (h->release_waits)
		release(h);
	else if (status == BK_OK)
		bk_writer_lock_watch(h);
	else
		bk_writer_lock_retry(h);
}

static void
restore_node(struct bk_writer_lock *h)
{
	struct bk_meta_op create = bk_writer_lock_create_node(h);

	if (h->state != HELD) {
		bk_writer_lock_retry(h);
		return;
	}
	h->state = CHANGING;
	h->next = h->at;
	bk_pin(&h->pins);
	bk_chain_commit(h->client->tree, &h->at, &h->next, &create, 1,
	    on_restored, h);
}

static void
on_node_event(void *arg, enum bk_watch_event event, const char *path)
{
	(void)event;
	(void)path;
	bk_writer_lock_watch(arg);
}

static void
on_node_checked(void *arg, enum bk_status status, const struct bk_meta_reply *r)
{
	struct bk_writer_lock *h = arg;

	(void)r;
	if (!bk_unpin(&h->pins, h) || h->state == RELEASED)
		return;
	if (status == BK_ENONODE)
		restore_node(h);
	else if (status != BK_OK)
		bk_writer_lock_retry(h);
}

void
bk_writer_lock_watch(struct bk_writer_lock *h)
{
	struct bk_watch watch = {on_node_event, h};

	if (h->state == RELEASED)
		return;
	bk_meta_unwatch(h->client->tree->meta, on_node_event, h);
	bk_pin(&h->pins);
	bk_meta_exists(h->client->tree->meta, h->lock_path, watch,
	    on_node_checked, h);
}

static void
retry_while_held(struct bk_writer_lock *h)
{
	/*
	 * Set the watch first: the append may fail at once and free the lock.
	 */
	bk_writer_lock_watch(h);
	if (h->changed != NULL && h->state == HELD)
		append(h); /* deferred while the node was recreated */
}

static void
on_retry(void *arg)
{
	struct bk_writer_lock *h = arg;

	if (h->state == ACQUIRING)
		bk_writer_lock_acquire(h);
	else if (h->state == RELEASED)
		release(h);
	else
		retry_while_held(h);
}

/* Appending a ledger and releasing the lock. */

static void
change_done(struct bk_writer_lock *h, enum bk_status status,
    const struct bk_chain_snapshot *at)
{
	bk_done_cb *changed = h->changed;

	h->state = HELD;
	h->changed = NULL;
	if (status == BK_OK)
		h->at = *at;
	changed(h->changed_arg,
	    bk_writer_lock_is_conflict(status) ? BK_EFENCED : status);
}

/*
 * Resolve an append that got a version conflict or no response. It succeeded if
 * the chain is still locked and has the new length. If it was rejected although
 * the chain is unchanged, then the ledger's metadata changed, which means that
 * the ledger was fenced.
 */
static void
append_reread(void *arg, enum bk_status status,
    const struct bk_chain_snapshot *at)
{
	struct bk_writer_lock *h = arg;

	if (!bk_unpin(&h->pins, h))
		return;
	if (status != BK_OK) {
		change_done(h, status, NULL);
	} else if (!still_owned(h, at)) {
		change_done(h, BK_EFENCED, NULL);
	} else if (at->chain.count == h->next.chain.count) {
		change_done(h, BK_OK, at);
	} else if (h->append_lost || at->version != h->at.version) {
		h->at = *at;
		append(h);
	} else {
		change_done(h, BK_EFENCED, NULL);
	}
}

static void
append_done(void *arg, enum bk_status status,
    const struct bk_chain_snapshot *at)
{
	struct bk_writer_lock *h = arg;

	if (!bk_unpin(&h->pins, h))
		return;
	h->append_lost = status == BK_ESTORE || status == BK_ESESSION;
	if (!h->append_lost && status != BK_EVERSION) {
		change_done(h, status, at);
		return;
	}
	bk_pin(&h->pins);
	bk_chain_read(h->client->tree, h->chain_id, BK_NO_WATCH, append_reread,
	    h);
}

static void
append(struct bk_writer_lock *h)
{
	char path[BK_PATH_MAX + 1];
	struct bk_meta_op check = {.kind = BK_OP_CHECK,
	    .path = path,
	    .version = h->append_version};
	struct bk_chain_page *page = &h->next.last_page;

	h->state = CHANGING;
	h->next = h->at;
	if (h->at.chain.count % BK_CHAIN_PAGE == 0) {
		page->n = 0;
		h->next.page_version = -1;
	}
	page->ledgers[page->n++] = h->append_ledger;
	h->next.chain.count++;
	if (bk_ledger_path(h->client->tree, h->append_ledger, path) != 0) {
		change_done(h, BK_EBADMETA, NULL);
		return;
	}
	bk_pin(&h->pins);
	bk_chain_commit(h->client->tree, &h->at, &h->next, &check, 1,
	    append_done, h);
}

void
bk_writer_lock_append(struct bk_writer_lock *h, int64_t ledger_id,
    int32_t version, bk_done_cb *cb, void *arg)
{
	h->changed = cb;
	h->changed_arg = arg;
	h->append_ledger = ledger_id;
	h->append_version = version;
	if (h->state == HELD)
		append(h);
	else
		bk_writer_lock_retry(h);
}

/*
 * Complete a release. A conflict or a lost response counts as success: the
 * entries are safe either way, and after a takeover it is up to the new lock
 * owner to end the log.
 */
static void
finish_release(struct bk_writer_lock *h, enum bk_status status)
{
	bk_done_cb *changed = h->changed;

	h->changed = NULL;
	changed(h->changed_arg,
	    bk_writer_lock_is_conflict(status) ? BK_OK : status);
}

static void
release_reread(void *arg, enum bk_status status,
    const struct bk_chain_snapshot *at)
{
	struct bk_writer_lock *h = arg;

	if (!bk_unpin(&h->pins, h))
		return;
	if (status == BK_OK && still_owned(h, at)) {
		h->at = *at;
		release(h);
	} else {
		finish_release(h, status);
	}
}

static void
on_released(void *arg, enum bk_status status,
    const struct bk_chain_snapshot *at)
{
	struct bk_writer_lock *h = arg;

	(void)at;
	if (!bk_unpin(&h->pins, h))
		return;
	if ((status == BK_ESTORE || status == BK_ESESSION) &&
	    bk_meta_now(h->client->tree->meta) < h->release_until) {
		bk_writer_lock_retry(h);
	} else if (status == BK_EVERSION) {
		bk_pin(&h->pins);
		bk_chain_read(h->client->tree, h->chain_id, BK_NO_WATCH,
		    release_reread, h);
	} else if (status == BK_ENONODE && !h->release_bare) {
		h->release_bare = true;
		release(h);
	} else {
		finish_release(h, status);
	}
}

static void
release(struct bk_writer_lock *h)
{
	struct bk_meta_op drop = bk_writer_lock_delete_node(h);

	h->state = RELEASED;
	h->next = h->at;
	h->next.chain.holder[0] = '\0';
	if (h->release_ended)
		h->next.chain.state = BK_CHAIN_ENDED;
	bk_pin(&h->pins);
	bk_chain_commit(h->client->tree, &h->at, &h->next, &drop,
	    h->release_bare ? 0 : 1, on_released, h);
}

void
bk_writer_lock_release(struct bk_writer_lock *h, bool ended, bk_done_cb *cb,
    void *arg)
{
	h->client->env->ops->timer_stop(h->retry);
	bk_meta_unwatch(h->client->tree->meta, on_node_event, h);
	h->changed = cb;
	h->changed_arg = arg;
	h->release_ended = ended;
	h->release_until = bk_meta_now(h->client->tree->meta) + RELEASE_TIMEOUT;
	if (h->state == CHANGING)
		h->release_waits = true;
	else
		release(h);
}

/* Creation and destruction. */

struct bk_writer_lock *
bk_writer_lock_open(struct bk_client *c, const char *name,
    const struct bk_chain *settings, bool fence, bk_writer_lock_may_cb *may,
    bk_writer_lock_cb *cb, void *arg)
{
	struct bk_writer_lock *h = calloc(1, sizeof(*h));
	uint64_t nonce;

	if (h == NULL)
		return (NULL);
	h->client = c;
	(void)strlcpy(h->name, name, sizeof(h->name));
	h->settings = *settings;
	h->fence = fence;
	h->may = may;
	h->acquired = cb;
	h->acquired_arg = arg;
	c->env->ops->random(c->env, &nonce, sizeof(nonce));
	bk_lock_owner_self(nonce, h->self);
	h->retry = c->env->ops->timer_new(c->env, on_retry, h);
	if (h->retry == NULL) {
		free(h);
		return (NULL);
	}
	bk_writer_lock_acquire(h);
	return (h);
}

void
bk_writer_lock_free(struct bk_writer_lock *h)
{
	if (h == NULL)
		return;
	bk_meta_unwatch(h->client->tree->meta, on_node_event, h);
	h->client->env->ops->timer_free(h->retry);
	bk_free_when_unpinned(&h->pins, h);
}

const struct bk_chain_snapshot *
bk_writer_lock_chain(const struct bk_writer_lock *h)
{
	return (&h->at);
}

bool
bk_writer_lock_found_ended(const struct bk_writer_lock *h)
{
	return (h->found_ended);
}

int64_t
bk_writer_lock_chain_id(const struct bk_writer_lock *h)
{
	return (h->chain_id);
}
