/*
 * writer_lock_acquire.c - acquires the writer lock of a named log.
 *
 * The steps are to look up or create the log, read its chain and lock node, and
 * commit one transaction. The transaction checks the chain's version,
 * increments its epoch, deletes any old lock node and creates a new one. A
 * concurrent change or a lost response restarts the sequence.
 */
#include "client/name/writer_lock_impl.h"

#include <bsd/string.h>
#include <string.h>

static void
finish_acquire(struct bk_writer_lock *h, enum bk_status status,
    const char *lock_owner)
{
	if (status == BK_OK)
		h->state = HELD;
	h->acquired(h->acquired_arg, status, lock_owner);
}

static void
on_committed(void *arg, enum bk_status status,
    const struct bk_chain_snapshot *at)
{
	struct bk_writer_lock *h = arg;

	if (!bk_unpin(&h->pins, h))
		return;
	if (bk_writer_lock_is_conflict(status)) {
		bk_writer_lock_retry(h);
	} else if (status != BK_OK) {
		finish_acquire(h, status, NULL);
	} else {
		h->at = *at;
		bk_writer_lock_watch(h);
		finish_acquire(h, BK_OK, NULL);
	}
}

static enum bk_status
check_allowed(const struct bk_writer_lock *h, const struct bk_chain *chain)
{
	return (h->may == NULL ? BK_OK : h->may(h->acquired_arg, chain));
}

static void
try_acquire(struct bk_writer_lock *h)
{
	struct bk_meta_op ops[2];
	enum bk_status status;
	size_t n = 0;

	if (strcmp(h->lock_owner, h->self) == 0 &&
	    strcmp(h->at.chain.holder, h->self) == 0) {
		/* An earlier attempt succeeded, but its response was lost. */
		bk_writer_lock_watch(h);
		finish_acquire(h, BK_OK, NULL);
		return;
	}
	if (h->lock_owner[0] != '\0' && !h->fence &&
	    !bk_lock_owner_dead(h->lock_owner)) {
		finish_acquire(h, BK_EHELD, h->lock_owner);
		return;
	}
	if ((status = check_allowed(h, &h->at.chain)) != BK_OK) {
		finish_acquire(h, status, NULL);
		return;
	}
	h->found_ended = h->at.chain.state == BK_CHAIN_ENDED;
	if (h->lock_owner[0] != '\0')
		ops[n++] = bk_writer_lock_delete_node(h);
	ops[n++] = bk_writer_lock_create_node(h);
	h->next = h->at;
	h->next.chain.epoch++;
	h->next.chain.state = BK_CHAIN_WRITING;
	(void)strlcpy(h->next.chain.holder, h->self,
	    sizeof(h->next.chain.holder));
	bk_pin(&h->pins);
	bk_chain_commit(h->client->tree, &h->at, &h->next, ops, n, on_committed,
	    h);
}

static void
on_lock_node_read(void *arg, enum bk_status status,
    const struct bk_meta_reply *r)
{
	struct bk_writer_lock *h = arg;
	size_t n = 0;

	if (!bk_unpin(&h->pins, h))
		return;
	if (status == BK_ESTORE || status == BK_ESESSION) {
		bk_writer_lock_retry(h);
		return;
	}
	if (status != BK_OK && status != BK_ENONODE) {
		finish_acquire(h, status, NULL);
		return;
	}
	if (status == BK_OK) {
		n = r->data.len < sizeof(h->lock_owner) ?
		    r->data.len :
		    sizeof(h->lock_owner) - 1;
		memcpy(h->lock_owner, r->data.data, n);
	}
	h->lock_owner[n] = '\0';
	try_acquire(h);
}

static void
chain_read(void *arg, enum bk_status status, const struct bk_chain_snapshot *at)
{
	struct bk_writer_lock *h = arg;

	if (!bk_unpin(&h->pins, h))
		return;
	if (bk_writer_lock_is_conflict(status) ||
	    (status == BK_OK && at->chain.state == BK_CHAIN_DELETED)) {
		bk_writer_lock_retry(h); /* the log may be being deleted */
		return;
	}
	if (status != BK_OK) {
		finish_acquire(h, status, NULL);
		return;
	}
	h->at = *at;
	bk_pin(&h->pins);
	bk_meta_get(h->client->tree->meta, h->lock_path, BK_NO_WATCH,
	    on_lock_node_read, h);
}

static void
chain_found(void *arg, enum bk_status status, int64_t chain_id)
{
	struct bk_writer_lock *h = arg;

	if (!bk_unpin(&h->pins, h))
		return;
	if (bk_writer_lock_is_conflict(status)) {
		bk_writer_lock_retry(h);
		return;
	}
	if (status == BK_OK &&
	    bk_chain_lock_path(h->client->tree, chain_id, h->lock_path) != 0)
		status = BK_ETOOBIG;
	if (status != BK_OK) {
		finish_acquire(h, status, NULL);
		return;
	}
	h->chain_id = chain_id;
	bk_pin(&h->pins);
	bk_chain_read(h->client->tree, chain_id, BK_NO_WATCH, chain_read, h);
}

static void
name_looked_up(void *arg, enum bk_status status, int64_t chain_id)
{
	struct bk_writer_lock *h = arg;

	if (status != BK_ENONODE) {
		chain_found(h, status, chain_id);
		return;
	}
	if (!bk_unpin(&h->pins, h))
		return;
	if ((status = check_allowed(h, &h->settings)) != BK_OK) {
		finish_acquire(h, status, NULL);
		return;
	}
	bk_pin(&h->pins);
	bk_named_log_create(h->client->tree, h->name, &h->settings, chain_found,
	    h);
}

void
bk_writer_lock_acquire(struct bk_writer_lock *h)
{
	bk_pin(&h->pins);
	bk_named_log_lookup(h->client->tree, h->name, name_looked_up, h);
}
