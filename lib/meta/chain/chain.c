/*
 * chain.c - read and change a chain, the list of ledgers that make up a named
 * log.
 *
 * One node holds the chain's record, which includes the number of ledgers.
 * Separate nodes, called pages, hold the ledger ids. A reader reads the record
 * first and then the last page, and a writer may change both in between. The
 * reader detects a mismatch if the page has fewer ids than the record's count
 * requires, and then reads both again.
 */
#include "meta/chain/chain.h"
#include "meta/codec/read_back.h"
#include "meta/ledger/tree.h"

#include <assert.h>
#include <string.h>

/* Return the index of the page (a metadata node with up to BK_CHAIN_PAGE ledger
 * ids) that holds a named log's newest ledger. The log must not be empty. */
static uint64_t
last_page_of(const struct bk_chain *c)
{
	assert(c->count > 0);
	return ((c->count - 1) / BK_CHAIN_PAGE);
}

/* Return how many ledger ids are in the last page of a named log. A page is a
 * metadata node with up to BK_CHAIN_PAGE ids. */
static size_t
last_page_used(const struct bk_chain *c)
{
	assert(c->count > 0);
	return ((size_t)((c->count - 1) % BK_CHAIN_PAGE) + 1);
}

/* Decode and free a record that was read with the result `status`. */
static enum bk_status
adopt_record(enum bk_status status, struct bk_node *node, int64_t chain_id,
    struct bk_chain_snapshot *at)
{
	if (status == BK_OK)
		status = bk_chain_decode(node->data, &at->chain);
	if (status == BK_OK && at->chain.id != chain_id)
		status = BK_EBADMETA;
	at->version = node->stat.version;
	at->last_page.n = 0;
	at->page_version = -1;
	bk_node_fini(node);
	return (status);
}

static enum bk_status
read_record(const struct bk_tree *t, int64_t chain_id, struct bk_watch w,
    struct bk_chain_snapshot *at)
{
	char path[BK_PATH_MAX + 1];
	struct bk_node node;

	(void)bk_chain_path(t, chain_id, path);
	return (adopt_record(bk_node_get(t->meta, path, w, &node), &node,
	    chain_id, at));
}

/* Read the last page of the chain whose record has been read into `at`. */
static enum bk_status
read_last_page(const struct bk_tree *t, int64_t chain_id,
    struct bk_chain_snapshot *at)
{
	enum bk_status status = BK_OK;

	/* An empty or deleted named log has no page of ledger ids to read. */
	while (status == BK_OK && at->chain.count > 0 &&
	    at->chain.state != BK_CHAIN_DELETED) {
		size_t used = last_page_used(&at->chain);
		int32_t before = at->version;

		status =
		    bk_chain_page_read(t, chain_id, last_page_of(&at->chain),
			&at->last_page, &at->page_version);
		if (status != BK_OK && status != BK_ENONODE)
			break;
		if (status == BK_OK && at->last_page.n >= used) {
			at->last_page.n = used;
			break;
		}
		/* The page does not match the record. If no writer has changed
		 * the record meanwhile, the metadata is corrupt. The first read
		 * has already set the caller's watch. */
		status = read_record(t, chain_id, BK_NO_WATCH, at);
		if (status == BK_OK && at->version == before)
			status = BK_EBADMETA;
	}
	return (status);
}

enum bk_status
bk_chain_read(const struct bk_tree *t, int64_t chain_id, struct bk_watch w,
    struct bk_chain_snapshot *at)
{
	enum bk_status status = read_record(t, chain_id, w, at);

	return (status == BK_OK ? read_last_page(t, chain_id, at) : status);
}

/* Use the chain's first page, if it is also the last and matches the record. */
static bool
adopt_only_page(const struct bk_node *node, struct bk_chain_snapshot *at)
{
	if (at->chain.count == 0 || at->chain.count > BK_CHAIN_PAGE ||
	    at->chain.state == BK_CHAIN_DELETED ||
	    bk_chain_page_decode(node->data, &at->last_page) != BK_OK ||
	    at->last_page.n < at->chain.count)
		return (false);
	at->last_page.n = (size_t)at->chain.count;
	at->page_version = node->stat.version;
	return (true);
}

enum bk_status
bk_chain_open(const struct bk_tree *t, int64_t chain_id,
    struct bk_chain_snapshot *at)
{
	char path[BK_PATH_MAX + 1];
	struct bk_node record, page;
	struct bk_node_call *call;
	enum bk_status status;
	bool has_page;

	(void)bk_chain_path(t, chain_id, path);
	call = bk_node_begin_get(t->meta, path, BK_NO_WATCH, &record);
	(void)bk_chain_page_path(t, chain_id, 0, path);
	has_page = bk_node_get(t->meta, path, BK_NO_WATCH, &page) == BK_OK;
	status =
	    adopt_record(bk_node_end(t->meta, call), &record, chain_id, at);
	if (status == BK_OK && !(has_page && adopt_only_page(&page, at)))
		status = read_last_page(t, chain_id, at);
	bk_node_fini(&page);
	return (status);
}

enum bk_status
bk_chain_open_with_lock(const struct bk_tree *t, int64_t chain_id,
    struct bk_chain_snapshot *at, bool *is_locked)
{
	char path[BK_PATH_MAX + 1];
	struct bk_node_call *check;
	enum bk_status status;

	(void)bk_chain_lock_path(t, chain_id, path);
	check = bk_node_begin_exists(t->meta, path, BK_NO_WATCH, NULL);
	status = bk_chain_open(t, chain_id, at);
	*is_locked = bk_node_end(t->meta, check) != BK_ENONODE;
	return (status == BK_OK && at->chain.state == BK_CHAIN_DELETED ?
		BK_ENONODE :
		status);
}

enum bk_status
bk_chain_page_read(const struct bk_tree *t, int64_t chain_id, uint64_t index,
    struct bk_chain_page *page, int32_t *version)
{
	char path[BK_PATH_MAX + 1];
	enum bk_status status;
	struct bk_node node;

	(void)bk_chain_page_path(t, chain_id, index, path);
	if ((status = bk_node_get(t->meta, path, BK_NO_WATCH, &node)) == BK_OK)
		status = bk_chain_page_decode(node.data, page);
	if (version != NULL)
		*version = node.stat.version;
	bk_node_fini(&node);
	return (status);
}

/* The operations of the multi-operation request that changes a named log's
 * nodes, and the buffers that those operations point to. */
struct commit_ops {
	struct bk_meta_op ops[2 + BK_CHAIN_EXTRA_OPS_MAX];
	size_t n;
	struct bk_buf chain, page;
	char chain_path[BK_PATH_MAX + 1], page_path[BK_PATH_MAX + 1];
};

/* Encode the new chain record `b` into `out`. Set *same to true if the old
 * record `a` has the same encoding, in which case the record need not be
 * written. */
static enum bk_status
encode_chains(const struct bk_chain *a, const struct bk_chain *b,
    struct bk_buf *out, bool *same)
{
	enum bk_status status = BK_OK;
	struct bk_buf before;

	bk_buf_init(&before);
	if (bk_chain_encode(a, &before) != 0 || bk_chain_encode(b, out) != 0)
		status = bk_encoder_error();
	*same = status == BK_OK && bk_buf_len(&before) == bk_buf_len(out) &&
	    memcmp(bk_buf_head(&before), bk_buf_head(out), bk_buf_len(out)) ==
		0;
	bk_buf_fini(&before);
	return (status);
}

static enum bk_status
add_chain(struct commit_ops *o, const struct bk_tree *t,
    const struct bk_chain_snapshot *at, struct bk_chain_snapshot *next)
{
	enum bk_status status;
	bool same;

	status = encode_chains(&at->chain, &next->chain, &o->chain, &same);
	if (status != BK_OK)
		return (status);
	(void)bk_chain_path(t, at->chain.id, o->chain_path);
	o->ops[o->n++] = (struct bk_meta_op){
	    .kind = same ? BK_OP_CHECK : BK_OP_SET,
	    .path = o->chain_path,
	    .data =
		same ? (struct bk_bytes){NULL, 0} : bk_buf_content(&o->chain),
	    .version = at->version,
	};
	next->version = same ? at->version : at->version + 1;
	return (BK_OK);
}

static bool
same_page(const struct bk_chain_page *a, const struct bk_chain_page *b)
{
	return (a->n == b->n &&
	    memcmp(a->ledgers, b->ledgers, a->n * sizeof(*a->ledgers)) == 0);
}

static enum bk_status
add_page(struct commit_ops *o, const struct bk_tree *t,
    const struct bk_chain_snapshot *at, struct bk_chain_snapshot *next)
{
	uint64_t before = at->chain.count, after = next->chain.count;
	bool fresh;

	assert(o->n == 1);
	if (after < before)
		return (BK_EINVAL);
	next->page_version = at->page_version;
	if (after == 0)
		return (BK_OK);
	fresh = before == 0 ||
	    last_page_of(&next->chain) != last_page_of(&at->chain);
	if (next->last_page.n != last_page_used(&next->chain) ||
	    (fresh && after - before > next->last_page.n))
		return (BK_EINVAL);
	if (!fresh && same_page(&at->last_page, &next->last_page))
		return (BK_OK);
	if (bk_chain_page_encode(&next->last_page, &o->page) != 0)
		return (BK_ENOMEM);
	(void)bk_chain_page_path(t, at->chain.id, last_page_of(&next->chain),
	    o->page_path);
	o->ops[o->n++] = (struct bk_meta_op){
	    .kind = fresh ? BK_OP_CREATE : BK_OP_SET,
	    .path = o->page_path,
	    .data = bk_buf_content(&o->page),
	    .version = at->page_version,
	    .node = BK_NODE_PERSISTENT,
	};
	next->page_version = fresh ? 0 : at->page_version + 1;
	return (BK_OK);
}

enum bk_status
bk_chain_commit(const struct bk_tree *t, const struct bk_chain_snapshot *at,
    struct bk_chain_snapshot *next, const struct bk_meta_op *more, size_t nmore)
{
	enum bk_status status;
	struct commit_ops o;

	assert(at != next);
	if (nmore > BK_CHAIN_EXTRA_OPS_MAX || at->chain.id != next->chain.id)
		return (BK_EINVAL);
	o.n = 0;
	bk_buf_init(&o.chain);
	bk_buf_init(&o.page);
	if ((status = add_chain(&o, t, at, next)) == BK_OK &&
	    (status = add_page(&o, t, at, next)) == BK_OK) {
		for (size_t i = 0; i < nmore; i++)
			o.ops[o.n++] = more[i];
		status = bk_node_multi(t->meta, o.ops, o.n, NULL);
	}
	bk_buf_fini(&o.chain);
	bk_buf_fini(&o.page);
	return (status);
}

int64_t
bk_chain_last_ledger(const struct bk_chain_snapshot *at)
{
	if (at->chain.count == at->chain.first || at->last_page.n == 0)
		return (-1);
	return (at->last_page.ledgers[at->last_page.n - 1]);
}

void
bk_chain_append(struct bk_chain_snapshot *next, int64_t ledger_id)
{
	struct bk_chain_page *page = &next->last_page;

	if (next->chain.count % BK_CHAIN_PAGE == 0)
		page->n = 0;
	assert(page->n == next->chain.count % BK_CHAIN_PAGE);
	page->ledgers[page->n++] = ledger_id;
	next->chain.count++;
	next->chain.roll_requested = 0;
}

struct bk_bytes
bk_ledger_log_name(const struct bk_ledger_meta *m)
{
	const struct bk_custom *name = bk_ledger_meta_custom(m, BK_NAME_KEY);

	if (name == NULL || name->len > BK_NAME_MAX)
		return ((struct bk_bytes){NULL, 0});
	return ((struct bk_bytes){name->value, name->len});
}
