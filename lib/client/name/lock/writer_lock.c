/*
 * writer_lock.c - acquires and keeps a writer lock, appends ledgers under it
 * and releases it.
 *
 * The lock's ephemeral node is watched. If it disappears with an expired
 * session and no other writer has taken over, it is created again. A version
 * conflict need not mean that the lock is lost, because a truncation also
 * changes the log's metadata. An update that gets such a conflict is therefore
 * retried as long as this process still holds the lock.
 */
#include "client/name/lock/writer_lock.h"

#include "client/name/early_log.h"
#include "client/name/named_log.h"
#include "meta/ledger/tree.h"

#include <assert.h>
#include <bsd/string.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define RETRY_DELAY (100 * BK_MS)
/* How long to retry releasing the lock. After that, the lock remains until the
 * metadata store session ends. */
#define RELEASE_TIMEOUT (5 * BK_SECOND)
/* A version that no metadata node has in practice. A compare-and-set with it
 * fails with a version conflict, which makes the code read the node again. */
#define STALE_VERSION (INT32_MAX - 1)

struct bk_writer_lock {
	struct bk_env *env;
	const struct bk_tree *tree;
	char self[BK_LOCK_OWNER_SIZE]; /* the content of the lock node */
	/* true if the previous writer had told readers to expect no more
	 * entries */
	bool found_ended;
	bool released;
	/* true if bk_writer_lock_release_with() has lost its response */
	bool maybe_released;
	bk_writer_lock_settings_cb *settings_cb; /* may be NULL */
	void *settings_arg;

	/* `checker` runs only while the lock node or the settings need to be
	 * checked. `retry` starts it again after an error. */
	struct bk_fiber *checker;
	struct bk_timer *retry;
	bool check_due;

	/* the log's metadata as last read or written */
	struct bk_chain_snapshot at;
};

/* Return whether a status means a concurrent change or a lost response. */
static bool
is_conflict(enum bk_status status)
{
	return (status == BK_EVERSION || status == BK_EEXIST ||
	    status == BK_ENONODE || bk_response_lost(status));
}

/* Return whether the freshly read log metadata `at` shows that this process
 * still holds the writer lock. Truncating the log or changing its settings does
 * not affect the lock. Compare the lock owner as well as the epoch (the count
 * of lock acquisitions), because another writer can get the same epoch after a
 * restore from a backup. */
static bool
still_owned(const struct bk_writer_lock *lock,
    const struct bk_chain_snapshot *at)
{
	return (at->chain.epoch == lock->at.chain.epoch &&
	    at->chain.state == BK_CHAIN_WRITING &&
	    strcmp(at->chain.lock_owner, lock->self) == 0);
}

/* Change the log's metadata from `at` to `next`. In the same transaction,
 * delete the lock node, create it, or do both. */
static enum bk_status
commit(const struct bk_writer_lock *lock, const struct bk_chain_snapshot *at,
    struct bk_chain_snapshot *next, bool delete, bool create)
{
	char path[BK_PATH_MAX + 1];
	struct bk_meta_op ops[2];
	size_t n = 0;

	(void)bk_chain_lock_path(lock->tree, at->chain.id, path);
	if (delete)
		ops[n++] = (struct bk_meta_op){.kind = BK_OP_DELETE,
		    .path = path,
		    .version = BK_ANY_VERSION};
	if (create)
		ops[n++] = (struct bk_meta_op){.kind = BK_OP_CREATE,
		    .path = path,
		    .data = bk_text_bytes(lock->self),
		    .node = BK_NODE_EPHEMERAL};
	return (bk_chain_commit(lock->tree, at, next, ops, n));
}

enum bk_status
bk_writer_lock_read(const struct bk_tree *tree, int64_t chain_id,
    struct bk_watch watch, struct bk_lock_holder *holder)
{
	char path[BK_PATH_MAX + 1];
	enum bk_status status = BK_ETOOBIG;
	struct bk_node node;

	if (bk_chain_lock_path(tree, chain_id, path) == 0)
		status = bk_node_get(tree->meta, path, watch, &node);
	*holder = (struct bk_lock_holder){.is_alive = status != BK_ENONODE};
	if (status != BK_OK)
		return (status == BK_ENONODE ? BK_OK : status);
	(void)snprintf(holder->owner, sizeof(holder->owner), "%.*s",
	    (int)node.data.len, (const char *)node.data.data);
	holder->exists = true;
	holder->is_alive = !bk_lock_owner_dead(holder->owner);
	holder->session = node.stat.owner;
	bk_node_fini(&node);
	return (BK_OK);
}

/* The functions below recreate the lock node after a session expires, and
 * report changes of the log's settings to the lock owner. */

static void request_check(void *arg);

static void
on_event(void *arg, enum bk_watch_event event, const char *path)
{
	struct bk_writer_lock *lock = arg;

	(void)path;
	/* After a session change, force the next update to read the log's
	 * metadata again, by making the cached version invalid. The store may
	 * have been restored from a backup, and the same version number could
	 * then belong to another writer's update. */
	if (event == BK_WATCH_SESSION)
		lock->at.version = STALE_VERSION;
	request_check(lock);
}

static enum bk_status
restore_node(const struct bk_writer_lock *lock,
    const struct bk_chain_snapshot *at)
{
	struct bk_chain_snapshot same = *at;

	return (commit(lock, at, &same, false, true));
}

/* Check the lock node and the settings once, and watch both. Return false if
 * that must be repeated. A lost lock is not reported here; the next
 * bk_writer_lock_append() fails with EFENCED. */
static bool
check(struct bk_writer_lock *lock)
{
	const struct bk_watch watch = {on_event, lock};
	char path[BK_PATH_MAX + 1];
	struct bk_chain_snapshot at;
	enum bk_status status;
	bool missing;

	bk_meta_unwatch(lock->tree->meta, on_event, lock);
	(void)bk_chain_lock_path(lock->tree, lock->at.chain.id, path);
	status = bk_node_exists(lock->tree->meta, path, watch, NULL);
	if (!(missing = status == BK_ENONODE) &&
	    (status != BK_OK || lock->settings_cb == NULL))
		return (status == BK_OK);
	status = bk_chain_read(lock->tree, lock->at.chain.id, watch, &at);
	if (status != BK_OK)
		return (!missing && !bk_response_lost(status));
	if (!still_owned(lock, &at))
		return (true);
	if (lock->settings_cb != NULL)
		lock->settings_cb(lock->settings_arg, &at.chain);
	return (!missing || restore_node(lock, &at) == BK_OK);
}

static void
run_checks(void *arg)
{
	struct bk_writer_lock *lock = arg;

	while (lock->check_due && !bk_fiber_cancelled()) {
		lock->check_due = false;
		if (!check(lock))
			lock->env->ops->timer_set(lock->retry, RETRY_DELAY);
	}
}

static void
request_check(void *arg)
{
	struct bk_writer_lock *lock = arg;

	assert(!lock->released);
	lock->check_due = true;
	if (lock->checker == NULL &&
	    bk_fiber_start(lock->env, &lock->checker, run_checks, lock) !=
		BK_OK)
		lock->env->ops->timer_set(lock->retry, RETRY_DELAY);
}

static void
stop_checks(struct bk_writer_lock *lock)
{
	bk_fiber_cancel(&lock->checker);
	lock->env->ops->timer_stop(lock->retry);
	bk_meta_unwatch(lock->tree->meta, on_event, lock);
}

void
bk_writer_lock_watch_settings(struct bk_writer_lock *lock,
    bk_writer_lock_settings_cb *cb, void *arg)
{
	lock->settings_cb = cb;
	lock->settings_arg = arg;
	request_check(lock);
}

/* The functions below acquire the lock. */

/* Ask request->may, and record in *refusal why it refuses. */
static bool
is_allowed(const struct bk_writer_lock *lock,
    const struct bk_lock_request *request, enum bk_status *refusal)
{
	if (request->may != NULL)
		*refusal = request->may(request->arg, &lock->at);
	return (*refusal == BK_OK);
}

static enum bk_status
create_log(struct bk_writer_lock *lock, const struct bk_lock_request *request,
    enum bk_status *refusal, int64_t *id)
{
	lock->at.chain = *request->settings;
	lock->at.chain.id = -1;
	lock->at.last_page.n = 0;
	if (!is_allowed(lock, request, refusal))
		return (*refusal);
	return (bk_named_log_create_in_range(lock->tree, request->name,
	    request->settings,
	    request->id_range != NULL ? *request->id_range : -1, id));
}

/* Read the log's metadata into lock->at, and find its holder. Create a missing log.
 * The lock node is usually absent, and take() fails if it has appeared since. A node
 * that exists is read after the metadata, whose version must cover its owner. */
static enum bk_status
read_log(struct bk_writer_lock *lock, const struct bk_early_log *early,
    const struct bk_lock_request *request, enum bk_status *refusal,
    struct bk_lock_holder *holder)
{
	enum bk_status status = BK_ENONODE;
	bool is_locked = false;
	int64_t id = -1;

	*holder = (struct bk_lock_holder){.exists = false};
	if (early == NULL)
		status = bk_named_log_lookup(lock->tree, request->name, &id);
	if (early != NULL && early->at.chain.id != -1) {
		lock->at = early->at;
		is_locked = early->is_locked;
	} else {
		if (status == BK_ENONODE)
			status = create_log(lock, request, refusal, &id);
		if (status == BK_OK)
			status = bk_chain_open_with_lock(lock->tree, id,
			    &lock->at, &is_locked);
		if (status != BK_OK)
			return (status);
	}
	return (is_locked ? bk_writer_lock_read(lock->tree, lock->at.chain.id,
				BK_NO_WATCH, holder) :
			    BK_OK);
}

/* Commit the transaction that takes the lock. It checks the chain's version,
 * increments its epoch, deletes any old lock node and creates a new one. */
static enum bk_status
take(struct bk_writer_lock *lock, bool has_node)
{
	struct bk_chain_snapshot next = lock->at;
	enum bk_status status;

	lock->found_ended = lock->at.chain.state == BK_CHAIN_ENDED;
	next.chain.epoch++;
	next.chain.state = BK_CHAIN_WRITING;
	(void)strlcpy(next.chain.lock_owner, lock->self,
	    sizeof(next.chain.lock_owner));
	if ((status = commit(lock, &lock->at, &next, has_node, true)) == BK_OK)
		lock->at = next;
	return (status);
}

static enum bk_status
try_acquire(struct bk_client *c, struct bk_writer_lock *lock,
    const struct bk_lock_request *request, char owner[BK_LOCK_OWNER_SIZE],
    enum bk_status *refusal)
{
	const struct bk_early_log *early = bk_early_log_take(c, request->name);
	struct bk_lock_holder holder;
	enum bk_status status;

	*owner = '\0';
	bk_early_log_drop(c);
	if ((status = read_log(lock, early, request, refusal, &holder)) !=
	    BK_OK)
		return (status);
	/* An earlier attempt may have succeeded, with a lost response. */
	if (strcmp(holder.owner, lock->self) == 0 &&
	    strcmp(lock->at.chain.lock_owner, lock->self) == 0)
		return (BK_OK);
	if (holder.is_alive && !request->fence) {
		(void)strlcpy(owner, holder.owner, BK_LOCK_OWNER_SIZE);
		return (BK_EHELD);
	}
	if (!is_allowed(lock, request, refusal))
		return (*refusal);
	status = take(lock, holder.exists);
	/* The caller has based decisions on a pinned snapshot, and must make them again. */
	if (early != NULL && early->is_pinned && is_conflict(status) &&
	    !bk_response_lost(status))
		status = *refusal = BK_EVERSION;
	return (status);
}

enum bk_status
bk_writer_lock_acquire(struct bk_client *c,
    const struct bk_lock_request *request, char owner[BK_LOCK_OWNER_SIZE],
    struct bk_writer_lock **result)
{
	struct bk_writer_lock *lock = calloc(1, sizeof(*lock));
	enum bk_status status, refusal = BK_OK;
	uint64_t nonce;

	*result = NULL;
	*owner = '\0';
	if (lock == NULL ||
	    (lock->retry = c->env->ops->timer_new(c->env, request_check,
		 lock)) == NULL) {
		free(lock);
		return (BK_ENOMEM);
	}
	lock->env = c->env;
	lock->tree = c->tree;
	c->env->ops->random(c->env, &nonce, sizeof(nonce));
	bk_lock_owner_self(nonce, lock->self);
	do
		status = try_acquire(c, lock, request, owner, &refusal);
	while (refusal == BK_OK && is_conflict(status) &&
	    (status = bk_sleep(c->env, RETRY_DELAY)) == BK_OK);
	if (status != BK_OK) {
		bk_writer_lock_free(lock);
		return (status);
	}
	assert(strcmp(lock->at.chain.lock_owner, lock->self) == 0);
	request_check(lock);
	*result = lock;
	return (BK_OK);
}

/* The functions below confirm the lock, append a ledger and release the lock. */

enum bk_status
bk_writer_lock_confirm(const struct bk_writer_lock *lock)
{
	struct bk_chain_snapshot at;
	enum bk_status status =
	    bk_node_sync(lock->tree->meta, lock->tree->root);

	if (status == BK_OK)
		status = bk_chain_open(lock->tree, lock->at.chain.id, &at);
	return (
	    status == BK_OK && !still_owned(lock, &at) ? BK_EFENCED : status);
}

/* Try once to append a ledger. `next` is scratch space. */
static enum bk_status
commit_ledger(struct bk_writer_lock *lock, int64_t ledger_id, int32_t version,
    bool is_lagged, struct bk_chain_snapshot *next)
{
	char path[BK_PATH_MAX + 1];
	const struct bk_meta_op unchanged = {.kind = BK_OP_CHECK,
	    .path = path,
	    .version = version};
	enum bk_status status;

	assert(ledger_id >= 0 && next != &lock->at);
	*next = lock->at;
	/* An earlier attempt may have succeeded, with a lost response. */
	if (bk_chain_last_ledger(next) == ledger_id)
		return (BK_OK);
	bk_chain_append(next, ledger_id);
	next->chain.is_lagged |= is_lagged;
	if (bk_ledger_path(lock->tree, ledger_id, path) != 0)
		return (BK_EBADMETA);
	status = bk_chain_commit(lock->tree, &lock->at, next, &unchanged, 1);
	if (status == BK_OK)
		lock->at = *next;
	return (status);
}

enum bk_status
bk_writer_lock_append(struct bk_writer_lock *lock, int64_t ledger_id,
    int32_t version, bool is_lagged)
{
	struct bk_chain_snapshot at;
	enum bk_status status;
	bool lost;

	assert(!lock->released);
	for (;;) {
		status =
		    commit_ledger(lock, ledger_id, version, is_lagged, &at);
		if (!(lost = bk_response_lost(status)) && status != BK_EVERSION)
			break;
		status = bk_chain_read(lock->tree, lock->at.chain.id,
		    BK_NO_WATCH, &at);
		if (status != BK_OK)
			break;
		/* If the log's metadata is unchanged, the conflict came from
		 * the new ledger, which another client has fenced. */
		if (!still_owned(lock, &at) ||
		    (!lost && at.version == lock->at.version))
			return (BK_EFENCED);
		lock->at = at;
	}
	return (is_conflict(status) && !bk_response_lost(status) ? BK_EFENCED :
								   status);
}

enum bk_status
bk_writer_lock_release_with(void *arg, const struct bk_meta_op *op)
{
	struct bk_writer_lock *lock = arg;
	struct bk_chain_snapshot next = lock->at;
	char path[BK_PATH_MAX + 1];
	const struct bk_meta_op ops[] = {*op,
	    {.kind = BK_OP_DELETE, .path = path, .version = BK_ANY_VERSION}};
	enum bk_status status;

	stop_checks(lock);
	(void)bk_chain_lock_path(lock->tree, next.chain.id, path);
	next.chain.lock_owner[0] = '\0';
	next.chain.state = BK_CHAIN_ENDED;
	status = bk_chain_commit(lock->tree, &lock->at, &next, ops, 2);
	lock->released |= status == BK_OK;
	if (bk_response_lost(status)) {
		lock->maybe_released = true;
		lock->at.version = STALE_VERSION;
	}
	if (!lock->released && !bk_fiber_cancelled())
		request_check(lock);
	return (status);
}

bool
bk_writer_lock_was_passed_on(const struct bk_writer_lock *lock)
{
	struct bk_chain_snapshot at;

	return (lock->maybe_released &&
	    bk_chain_read(lock->tree, lock->at.chain.id, BK_NO_WATCH, &at) ==
		BK_OK &&
	    (at.chain.epoch > lock->at.chain.epoch ||
		(at.chain.epoch == lock->at.chain.epoch &&
		    at.chain.state == BK_CHAIN_ENDED)));
}

enum bk_status
bk_writer_lock_release(struct bk_writer_lock *lock, bool ended)
{
	int64_t until = bk_now(lock->env) + RELEASE_TIMEOUT;
	struct bk_chain_snapshot next;
	enum bk_status status = BK_OK;
	bool has_node = true;

	if (lock->released)
		return (BK_OK);
	stop_checks(lock);
	lock->released = true;
	while (status == BK_OK) {
		next = lock->at;
		next.chain.lock_owner[0] = '\0';
		if (ended)
			next.chain.state = BK_CHAIN_ENDED;
		status = commit(lock, &lock->at, &next, has_node, false);
		if (bk_response_lost(status) && bk_now(lock->env) < until) {
			status = bk_sleep(lock->env, RETRY_DELAY);
		} else if (status == BK_ENONODE && has_node) {
			has_node = false;
			status = BK_OK;
		} else if (status == BK_EVERSION &&
		    (status = bk_chain_read(lock->tree, lock->at.chain.id,
			 BK_NO_WATCH, &next)) == BK_OK &&
		    still_owned(lock, &next)) {
			lock->at = next;
		} else {
			break;
		}
	}
	/* A conflict or a lost response counts as success, because the written
	 * entries are safe either way. If another writer has taken the lock,
	 * marking the log as ended is left to that writer. */
	return (is_conflict(status) ? BK_OK : status);
}

void
bk_writer_lock_free(struct bk_writer_lock *lock)
{
	if (lock == NULL)
		return;
	stop_checks(lock);
	lock->env->ops->timer_free(lock->retry);
	free(lock);
}

const struct bk_chain_snapshot *
bk_writer_lock_chain(const struct bk_writer_lock *lock)
{
	return (&lock->at);
}

bool
bk_writer_lock_found_ended(const struct bk_writer_lock *lock)
{
	return (lock->found_ended);
}

int64_t
bk_writer_lock_chain_id(const struct bk_writer_lock *lock)
{
	return (lock->at.chain.id);
}
