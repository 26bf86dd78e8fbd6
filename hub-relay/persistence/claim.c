/*
 * claim.c - updates a shard's node in the metadata store, one change at a time.
 *
 * Each change is a compare-and-set of the encoded node. If the response is
 * lost, the claim syncs with the metadata store and reads the node again. It
 * does the same if a repeated write is rejected. There are three outcomes:
 *
 * - The version is unchanged, so the write is repeated.
 * - The node has the owner and epoch that only this claim writes, so the write
 *   succeeded.
 * - Another hub owns the shard, so the claim is fenced.
 */
#include "hub-relay/persistence/claim.h"

#include "base/os/clock.h"
#include "base/xalloc.h"
#include "meta/store/node.h"

#include <assert.h>
#include <bsd/sys/queue.h>
#include <stdlib.h>
#include <string.h>

#define RETRY_DELAY (200 * BK_MS)
/* How long the hub keeps trying to give up ownership of a shard. If it does not
 * succeed, the shard becomes free when the hub's metadata session expires. */
#define RELEASE_TIMEOUT (5 * BK_SECOND)

struct change {
	STAILQ_ENTRY(change) entry;
	claim_change_fn *change;
	void *arg;
	bk_done_cb *cb; /* NULL if the change was withdrawn */
	void *cb_arg;
};

struct claim {
	const struct bk_tree *tree;
	uint32_t shard;
	/* Version of the shard's metadata node, for compare-and-set; -1 if the
	 * node does not exist yet. */
	int32_t version;
	struct bk_shard at;
	/* The node content that is being written, or NULL. */
	struct bk_shard *next;
	STAILQ_HEAD(, change) changes;
	/* Writes the queued changes and then the release. It exists only while
	 * there is such work. The writes do not run in their callers' fibers,
	 * because an interrupted write would leave `version` unknown. */
	struct bk_fiber *writer;
	bk_done_cb *released; /* callback of claim_release(), or NULL */
	void *released_arg;
	int64_t release_until;
	/* Unix time in ms, by this machine's clock, at which claim_take() was
	 * called. */
	int64_t began_ms;
	/* Unix time in ms, by the metadata store's clock, at which the shard's
	 * node was last written; 0 if unknown. */
	int64_t written_ms;
	bool fenced;
};

void
claim_free(struct claim *c)
{
	struct change *ch;

	if (c == NULL)
		return;
	assert(c->released == NULL);
	bk_fiber_cancel(&c->writer);
	while ((ch = STAILQ_FIRST(&c->changes)) != NULL) {
		STAILQ_REMOVE_HEAD(&c->changes, entry);
		free(ch);
	}
	bk_shard_fini(&c->at);
	free(c);
}

/* Send one compare-and-set of the node. Return BK_EFENCED if the store refuses
 * it. *stat is not set if the node was created. */
static enum bk_status
send_write(const struct claim *c, const char *path, struct bk_node_stat *stat)
{
	struct bk_buf text = {0};
	enum bk_status status;

	assert(c->next != NULL && !c->fenced);
	if (bk_shard_encode(c->next, &text) != 0)
		status = c->next->nledgers > BK_SHARD_LEDGERS_MAX ? BK_ETOOBIG :
								    BK_ENOMEM;
	else if (c->version == -1)
		status = bk_node_create_path(c->tree->meta, path,
		    bk_buf_content(&text), BK_NODE_PERSISTENT, NULL);
	else
		status = bk_node_set(c->tree->meta, path, bk_buf_content(&text),
		    c->version, stat);
	bk_buf_fini(&text);
	if (status == BK_EVERSION || status == BK_EEXIST ||
	    status == BK_ENONODE)
		return (BK_EFENCED);
	return (status);
}

/* Find out whether the write took effect. Return BK_OK if it did, BK_EVERSION if
 * the node is unchanged, and BK_EFENCED if another hub changed it. */
static enum bk_status
check_write(const struct claim *c, const char *path, struct bk_node_stat *stat)
{
	struct bk_shard s = {0};
	enum bk_status status;
	struct bk_node node;

	assert(c->next != NULL);
	/* Ignore a failed sync, because the read may still succeed. */
	(void)bk_node_sync(c->tree->meta, path);
	status = bk_node_get(c->tree->meta, path, BK_NO_WATCH, &node);
	if (status == BK_ENONODE)
		return (c->version == -1 ? BK_EVERSION : BK_EFENCED);
	if (status != BK_OK)
		return (status);
	*stat = node.stat;
	if (stat->version == c->version)
		status = BK_EVERSION;
	else if (bk_shard_decode(node.data, &s) != BK_OK ||
	    s.epoch != c->next->epoch || strcmp(s.owner, c->next->owner) != 0)
		status = BK_EFENCED;
	bk_shard_fini(&s);
	bk_node_fini(&node);
	return (status);
}

/* Write c->next until the outcome is known. */
static enum bk_status
write_until_known(const struct claim *c, struct bk_node_stat *stat)
{
	char path[BK_PATH_MAX + 1];
	bool response_lost = false, check;
	enum bk_status status;

	(void)bk_shard_path(c->tree, c->shard, path);
	do {
		status = send_write(c, path, stat);
		if (bk_response_lost(status)) {
			response_lost = true;
			status = bk_node_pause(c->tree->meta, RETRY_DELAY);
			check = status == BK_OK;
		} else {
			/* A new node is read back to get its modification time,
			 * which the response to a create request lacks. */
			check = (status == BK_EFENCED && response_lost) ||
			    (status == BK_OK && c->version == -1);
		}
	} while (check && (status = check_write(c, path, stat)) == BK_EVERSION);
	return (status);
}

/* Replace the node's content with `next`, which this function frees or keeps. */
static enum bk_status
write_node(struct claim *c, struct bk_shard *next)
{
	struct bk_node_stat stat = {0};
	enum bk_status status;

	assert(c->next == NULL && !c->fenced);
	assert(next->epoch >= c->at.epoch && next->next >= c->at.next);
	c->next = next;
	status = write_until_known(c, &stat);
	c->next = NULL;
	c->fenced = status == BK_EFENCED;
	if (status != BK_OK) {
		bk_shard_fini(next);
		return (status);
	}
	bk_shard_fini(&c->at);
	c->at = *next;
	c->version = stat.version;
	c->written_ms = stat.modified_ms;
	return (BK_OK);
}

static enum bk_status
write_change(struct claim *c, const struct change *ch)
{
	struct bk_shard next;

	if (c->fenced)
		return (BK_EFENCED);
	xcheck(bk_shard_copy(&c->at, &next));
	if (ch->cb != NULL && ch->change(ch->arg, &next)) {
		assert(next.epoch == c->at.epoch);
		return (write_node(c, &next));
	}
	bk_shard_fini(&next);
	return (BK_OK);
}

/* Remove the owner from the node. After a lost response, the write is repeated
 * without reading the node first. If the store rejects it, this hub no longer
 * owns the shard, which is the goal anyway. */
static enum bk_status
write_release(struct claim *c)
{
	char path[BK_PATH_MAX + 1];
	enum bk_status status;

	assert(c->next == NULL && c->released != NULL);
	if (c->fenced)
		return (BK_OK);
	(void)bk_shard_path(c->tree, c->shard, path);
	c->at.owner[0] = '\0';
	c->next = &c->at;
	do
		status = send_write(c, path, NULL);
	while (bk_response_lost(status) &&
	    bk_meta_now(c->tree->meta) < c->release_until &&
	    (status = bk_node_pause(c->tree->meta, RETRY_DELAY)) == BK_OK);
	return (status == BK_EFENCED ? BK_OK : status);
}

static void
end_release(struct claim *c, enum bk_status status)
{
	bk_done_cb *released = c->released;
	void *arg = c->released_arg;

	c->released = NULL;
	claim_free(c);
	if (status != BK_ECANCELED)
		released(arg, status);
}

static void
write_queued(void *arg)
{
	struct claim *c = arg;
	struct change *first, ch;
	enum bk_status status;

	while (!bk_fiber_cancelled() &&
	    (first = STAILQ_FIRST(&c->changes)) != NULL) {
		status = write_change(c, first);
		if (bk_fiber_cancelled())
			break;
		ch = *first;
		STAILQ_REMOVE_HEAD(&c->changes, entry);
		free(first);
		if (ch.cb != NULL)
			ch.cb(ch.cb_arg, status);
		if (bk_fiber_cancelled())
			return; /* The callback has freed the claim. */
	}
	if (c->released != NULL)
		end_release(c, write_release(c));
}

static enum bk_status
start_writer(struct claim *c)
{
	if (c->writer != NULL)
		return (BK_OK);
	return (
	    bk_fiber_start(c->tree->meta->env, &c->writer, write_queued, c));
}

enum bk_status
claim_take(const struct bk_tree *t, uint32_t shard, const struct bk_shard *at,
    int32_t version, const char *hub_id, struct claim **claim)
{
	struct claim *c = xcalloc(1, sizeof(*c));
	enum bk_status status;
	struct bk_shard next;

	*claim = NULL;
	xcheck(bk_shard_copy(at, &next));
	c->tree = t;
	c->shard = shard;
	c->version = version;
	c->began_ms = bk_wall_ms();
	STAILQ_INIT(&c->changes);
	/* A shard that never had an owner has no subscribers. */
	next.has_no_transients |= at->epoch == 0;
	bk_shard_next_term(&next, hub_id);
	if (next.next == 0)
		next.next = 1;
	if ((status = write_node(c, &next)) == BK_OK)
		*claim = c;
	else
		claim_free(c);
	return (status == BK_EFENCED ? BK_EVERSION : status);
}

void
claim_set_clock(struct claim *c, int64_t began_ms, int64_t store_ms)
{
	c->began_ms = began_ms;
	c->written_ms = store_ms;
}

int64_t
claim_clock_offset(const struct claim *c)
{
	int64_t now_ms = bk_wall_ms();

	if (c->written_ms > now_ms)
		return (c->written_ms - now_ms);
	if (c->written_ms != 0 && c->written_ms < c->began_ms)
		return (c->written_ms - c->began_ms);
	return (0);
}

uint32_t
claim_shard(const struct claim *c)
{
	return (c->shard);
}

const struct bk_shard *
claim_at(const struct claim *c)
{
	return (&c->at);
}

void
claim_set_term_start(struct claim *c, struct bk_shard_position before)
{
	assert(c->at.nterms > 0);
	c->at.terms[c->at.nterms - 1].before = before;
	/* A write in progress replaces c->at when it finishes. */
	if (c->next != NULL)
		c->next->terms[c->next->nterms - 1].before = before;
}

static void
queue_change(struct claim *c, struct change change)
{
	struct change *ch = xmalloc(sizeof(*ch));

	assert(c->released == NULL);
	if (start_writer(c) != BK_OK) {
		free(ch);
		change.cb(change.cb_arg, BK_ENOMEM);
		return;
	}
	*ch = change;
	STAILQ_INSERT_TAIL(&c->changes, ch, entry);
}

void
claim_change(struct claim *c, claim_change_fn *change, bk_done_cb *cb,
    void *arg)
{
	queue_change(c,
	    (struct change){.change = change,
		.arg = arg,
		.cb = cb,
		.cb_arg = arg});
}

enum bk_status
claim_update(struct claim *c, claim_change_fn *change, void *arg)
{
	struct bk_event written = {0};
	enum bk_status status;
	struct change *ch;

	queue_change(c,
	    (struct change){.change = change,
		.arg = arg,
		.cb = bk_event_complete,
		.cb_arg = &written});
	status = bk_event_wait(c->tree->meta->env, &written, BK_FOREVER);
	STAILQ_FOREACH(ch, &c->changes, entry)
		if (ch->cb_arg == &written)
			ch->cb = NULL;
	return (status);
}

void
claim_release(struct claim *c, bk_done_cb *cb, void *arg)
{
	assert(c->released == NULL && cb != NULL);
	c->released = cb;
	c->released_arg = arg;
	c->release_until = bk_meta_now(c->tree->meta) + RELEASE_TIMEOUT;
	if (start_writer(c) != BK_OK)
		end_release(c, BK_ENOMEM);
}
