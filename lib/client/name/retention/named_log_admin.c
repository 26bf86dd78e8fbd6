/*
 * named_log_admin.c - truncates, deletes, reconfigures and lists named logs.
 *
 * Truncation and deletion remove ledgers from the log's list (its chain) before
 * deleting them, so a log never lists deleted ledgers. A truncation records how
 * many ledgers it has yet to delete. After a crash, the next truncation deletes
 * them. For an interrupted deletion, see log_remains.h.
 */
#include "client/name/named_log.h"

#include "base/os/clock.h"
#include "client/name/lock/writer_lock.h"
#include "client/name/retention/log_remains.h"
#include "env/ahead.h"
#include "meta/chain/index_nodes.h"
#include "meta/chain/page_gap.h"
#include "meta/ledger/tree.h"

#include <assert.h>
#include <sys/param.h>

/* A change of a log's metadata. */
struct change {
	const struct bk_tree *tree;
	const char *name;
	int64_t chain_id;
	uint64_t position;               /* the first position to keep */
	const struct bk_chain *settings; /* for apply_settings() */
	struct bk_chain result;          /* the metadata after the change */
	/* The position of the oldest ledger that may still exist, or
	 * UINT64_MAX before the metadata has been read. */
	uint64_t oldest;
};

/* Changes `next`, a copy of the log's current metadata. */
typedef enum bk_status edit_fn(const struct change *c, struct bk_chain *next);

static enum bk_status
change_init(struct change *c, struct bk_client *client, const char *name)
{
	*c = (struct change){.tree = client->tree,
	    .name = name,
	    .oldest = UINT64_MAX};
	return (bk_named_log_lookup(c->tree, name, &c->chain_id));
}

static enum bk_status
log_status(enum bk_status status)
{
	return (status == BK_ENONODE ? BK_ENONAME : status);
}

/* Update the log's metadata by compare-and-set, and repeat that after a
 * conflict or a lost response. Return BK_ENONODE if the log is deleted. */
static enum bk_status
update(struct change *c, edit_fn *edit)
{
	char path[BK_PATH_MAX + 1];
	const struct bk_meta_op drop_name = {.kind = BK_OP_DELETE,
	    .path = path,
	    .version = BK_ANY_VERSION};
	struct bk_chain_snapshot at, next;
	enum bk_status status;

	(void)bk_named_log_path(c->tree, c->name, path);
	do {
		status = bk_chain_open(c->tree, c->chain_id, &at);
		if (status != BK_OK)
			return (status);
		/* If an earlier attempt took effect but its response was lost,
		 * the log no longer lists the removed ledgers. Keep the lower
		 * position, or they would never be deleted. */
		c->oldest = MIN(c->oldest, at.chain.first - at.chain.undeleted);
		c->result = at.chain;
		if (at.chain.state == BK_CHAIN_DELETED)
			return (BK_ENONODE);
		if ((status = edit(c, &c->result)) != BK_OK)
			return (status);
		next = at;
		next.chain = c->result;
		status = bk_chain_commit(c->tree, &at, &next, &drop_name,
		    next.chain.state == BK_CHAIN_DELETED ? 1 : 0);
		if (status != BK_OK)
			c->result = at.chain;
	} while (status == BK_EVERSION || bk_response_lost(status));
	return (status);
}

struct removal {
	const struct bk_tree *tree;
	const int64_t *ids;
};

static enum bk_status
remove_ledger(void *arg, size_t i)
{
	const struct removal *r = arg;

	return (r->ids[i] >= 0 ? bk_ledger_remove(r->tree, r->ids[i]) : BK_OK);
}

/* Delete the ledgers of one page at the positions [from, to). Return BK_ENONODE if an
 * earlier attempt has deleted the page. */
static enum bk_status
delete_from_page(const struct change *c, uint64_t from, uint64_t to)
{
	size_t first = (size_t)(from % BK_CHAIN_PAGE);
	struct bk_chain_page page;
	struct removal r = {c->tree, page.ledgers + first};
	enum bk_status status = bk_chain_page_read(c->tree, c->chain_id,
	    from / BK_CHAIN_PAGE, &page, NULL);

	assert(from / BK_CHAIN_PAGE == (to - 1) / BK_CHAIN_PAGE);
	assert(to <= c->result.first);
	if (status != BK_OK || first >= page.n)
		return (status);
	return (bk_fiber_each(c->tree->meta->env,
	    MIN((size_t)(to - from), page.n - first), BK_AHEAD_WIDTH,
	    remove_ledger, &r));
}

/* Delete the ledgers that the log no longer lists, and each page once all its
 * ledgers are deleted. A deleted log also loses its partly filled last page. */
static enum bk_status
delete_unlisted(const struct change *c)
{
	enum bk_status status = BK_OK;
	char path[BK_PATH_MAX + 1];
	uint64_t end;

	/* An index must not hold up retention. If it stays, indexer_sweep() deletes it. */
	if (c->oldest < c->result.first)
		(void)bk_index_remove_before(c->tree, c->chain_id,
		    c->result.first);
	for (uint64_t from = c->oldest;
	     status == BK_OK && from < c->result.first; from = end) {
		uint64_t page = from / BK_CHAIN_PAGE;

		end = MIN((page + 1) * BK_CHAIN_PAGE, c->result.first);
		if ((status = delete_from_page(c, from, end)) == BK_ENONODE) {
			status = bk_chain_skip_gap(c->tree, c->chain_id,
			    c->result.first, &page);
			end = page * BK_CHAIN_PAGE;
			continue;
		}
		(void)bk_chain_page_path(c->tree, c->chain_id, page, path);
		if (status == BK_OK &&
		    (end % BK_CHAIN_PAGE == 0 ||
			c->result.state == BK_CHAIN_DELETED))
			status = bk_tree_delete(c->tree, path, BK_ANY_VERSION);
	}
	return (status);
}

static enum bk_status
unlist_ledgers(const struct change *c, struct bk_chain *next)
{
	uint64_t first = MIN(c->position, MAX(next->count, 1) - 1);

	if (first > next->first) {
		next->undeleted += first - next->first;
		next->first = first;
	}
	return (BK_OK);
}

static enum bk_status
record_deletion(const struct change *c, struct bk_chain *next)
{
	next->undeleted = MIN(next->undeleted, next->first - c->position);
	return (BK_OK);
}

static enum bk_status
truncate_chain(struct change *c, uint64_t position)
{
	enum bk_status status;

	c->position = position;
	if ((status = update(c, unlist_ledgers)) == BK_OK &&
	    (status = delete_unlisted(c)) == BK_OK) {
		/* The ledgers are deleted even if recording that fails. */
		c->position = c->result.first;
		(void)update(c, record_deletion);
	}
	return (status);
}

enum bk_status
bk_named_log_truncate(struct bk_client *client, const char *name,
    uint64_t position)
{
	struct change c;
	enum bk_status status = change_init(&c, client, name);

	if (status == BK_OK)
		status = truncate_chain(&c, position);
	return (log_status(status));
}

enum bk_status
bk_named_log_expire(struct bk_client *client, const char *name,
    const struct bk_expiry *expiry)
{
	struct change c = {.tree = client->tree,
	    .name = name,
	    .chain_id = expiry->chain_id,
	    .oldest = UINT64_MAX};

	return (log_status(truncate_chain(&c, expiry->position)));
}

static enum bk_status
mark_deleted(const struct change *c, struct bk_chain *next)
{
	struct bk_lock_holder holder;
	enum bk_status status =
	    bk_writer_lock_read(c->tree, c->chain_id, BK_NO_WATCH, &holder);

	if (holder.is_alive)
		return (status == BK_OK ? BK_EHELD : status);
	next->first = next->count;
	next->undeleted = 0;
	next->state = BK_CHAIN_DELETED;
	next->deleted_ms = bk_wall_ms();
	return (BK_OK);
}

enum bk_status
bk_named_log_delete(struct bk_client *client, const char *name)
{
	struct change c;
	enum bk_status status = change_init(&c, client, name);

	if (status == BK_ENONODE)
		return (bk_log_remains_delete(c.tree, name));
	if (status == BK_OK)
		status = update(&c, mark_deleted);
	/* A log that is marked already may have been marked by an attempt whose
	 * response was lost. If another client set the mark, both clients
	 * delete the same ledgers, which is harmless. */
	if (c.result.state == BK_CHAIN_DELETED)
		status = delete_unlisted(&c);
	return (log_status(status));
}

static enum bk_status
mark_deleted_if_unchanged(const struct change *c, struct bk_chain *next)
{
	return (next->count == c->position ? mark_deleted(c, next) : BK_EHELD);
}

enum bk_status
bk_named_log_delete_unchanged(struct bk_client *client, const char *name,
    int64_t chain_id, uint64_t count)
{
	struct change c = {.tree = client->tree,
	    .name = name,
	    .chain_id = chain_id,
	    .position = count,
	    .oldest = UINT64_MAX};
	enum bk_status status = update(&c, mark_deleted_if_unchanged);
	char path[BK_PATH_MAX + 1];

	/* Remove the marked node too, or one would remain for every log that ever existed. */
	(void)bk_chain_path(c.tree, chain_id, path);
	if (c.result.state == BK_CHAIN_DELETED &&
	    (status = delete_unlisted(&c)) == BK_OK)
		(void)bk_tree_delete(c.tree, path, BK_ANY_VERSION);
	return (log_status(status));
}

static enum bk_status
apply_settings(const struct change *change, struct bk_chain *c)
{
	const struct bk_chain *s = change->settings;

	if (s->ensemble_size >= 0) {
		c->ensemble_size = s->ensemble_size;
		c->write_quorum = s->write_quorum;
		c->ack_quorum = s->ack_quorum;
		c->allow_degraded = 0;
	}
	if (s->keep_age_ms >= 0)
		c->keep_age_ms = s->keep_age_ms;
	if (s->keep_bytes >= 0)
		c->keep_bytes = s->keep_bytes;
	if (s->keep_count >= 0)
		c->keep_count = s->keep_count;
	if (s->roll_bytes >= 0)
		c->roll_bytes = s->roll_bytes;
	if (s->roll_age_ms >= 0)
		c->roll_age_ms = s->roll_age_ms;
	c->roll_requested = MAX(c->roll_requested, s->roll_requested);
	return (BK_OK);
}

enum bk_status
bk_named_log_set(struct bk_client *client, const char *name,
    const struct bk_chain *settings)
{
	struct change c;
	enum bk_status status = change_init(&c, client, name);

	c.settings = settings;
	return (
	    log_status(status == BK_OK ? update(&c, apply_settings) : status));
}

enum bk_status
bk_named_logs_list(struct bk_client *c, struct bk_node *names)
{
	char path[BK_PATH_MAX + 1];
	enum bk_status status;

	*names = (struct bk_node){0};
	bk_tree_path(c->tree, path, "-bk/names");
	if (*path == '\0')
		return (BK_ETOOBIG);
	status = bk_node_children(c->tree->meta, path, BK_NO_WATCH, names);
	return (status == BK_ENONODE ? BK_OK : status);
}
