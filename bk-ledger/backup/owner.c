/* owner.c - reads the nodes of a named log or a hub shard for a backup. */
#include "bk-ledger/backup/owner.h"

#include "base/xalloc.h"
#include "meta/chain/chain.h"
#include "meta/hub/hub_tree.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>

static void
add_ledger(struct ledger_owner *o, int64_t id)
{
	XARRAY_GROW(o->ledgers, o->nledgers);
	o->ledgers[o->nledgers++] = id;
}

/* Add a node, and free `data`. `encoded` is the result of the call that filled it. */
static enum bk_status
add_node(struct ledger_owner *o, const char *kind, const char *key,
    struct bk_buf *data, int encoded)
{
	const struct manifest_record r = {kind, key, 0, bk_buf_content(data)};
	enum bk_status status;

	if (encoded == 0)
		status = manifest_list_add(&o->nodes, &r);
	else
		status = errno == ENOMEM ? BK_ENOMEM : BK_EBADMETA;
	bk_buf_fini(data);
	return (status);
}

static enum bk_status
read_shard(struct ledger_owner *o, const struct bk_tree *t)
{
	int64_t number = bk_digits_value(o->name);
	struct bk_buf data = {0};
	struct bk_shard shard;
	enum bk_status status;

	if (number < 0)
		return (BK_EBADMETA);
	status = bk_shard_read(t, (uint32_t)number, &shard, NULL);
	for (size_t i = 0; status == BK_OK && i < shard.nledgers; i++)
		add_ledger(o, shard.ledgers[i].ledger_id);
	shard.owner[0] = '\0';
	if (status == BK_OK)
		status = add_node(o, "shard", o->name, &data,
		    bk_shard_encode(&shard, &data));
	bk_shard_fini(&shard);
	return (status);
}

static enum bk_status
add_page(struct ledger_owner *o, const struct bk_chain *chain, uint64_t index,
    struct bk_chain_page *page)
{
	enum bk_status status = BK_OK;
	struct bk_buf data = {0};
	char key[48];

	for (size_t i = 0; status == BK_OK && i < page->n; i++)
		if (index * BK_CHAIN_PAGE + i < chain->first)
			page->ledgers[i] = -1;
		else if (page->ledgers[i] == -1)
			status = BK_EVERSION;
		else {
			add_ledger(o, page->ledgers[i]);
		}
	if (status != BK_OK)
		return (status);
	(void)snprintf(key, sizeof(key), "%" PRId64 "/%" PRIu64, chain->id,
	    index);
	return (
	    add_node(o, "page", key, &data, bk_chain_page_encode(page, &data)));
}

/* Return BK_EVERSION if a page or one of its ledgers is missing. */
static enum bk_status
read_pages(struct ledger_owner *o, const struct bk_tree *t,
    const struct bk_chain_snapshot *at)
{
	const struct bk_chain *chain = &at->chain;
	enum bk_status status = BK_OK;
	struct bk_chain_page page;

	for (uint64_t i = chain->first / BK_CHAIN_PAGE;
	     status == BK_OK && i * BK_CHAIN_PAGE < chain->count; i++) {
		if ((i + 1) * BK_CHAIN_PAGE >= chain->count)
			page = at->last_page;
		else
			status =
			    bk_chain_page_read(t, chain->id, i, &page, NULL);
		if (status == BK_OK)
			status = add_page(o, chain, i, &page);
	}
	return (status == BK_ENONODE ? BK_EVERSION : status);
}

/* Return whether a log has been truncated or deleted since `before` was read. */
static bool
has_shrunk(const struct bk_tree *t, const struct bk_chain *before)
{
	struct bk_chain_snapshot now;

	return (bk_chain_open(t, before->id, &now) != BK_OK ||
	    now.chain.state != before->state ||
	    now.chain.first != before->first);
}

static enum bk_status
read_log(struct ledger_owner *o, const struct bk_tree *t)
{
	struct bk_chain_snapshot at;
	struct bk_buf data = {0};
	enum bk_status status;
	char key[24];
	int64_t id;

	if (!bk_named_log_valid(o->name))
		return (BK_EBADMETA);
	if ((status = bk_named_log_lookup(t, o->name, &id)) != BK_OK)
		return (status);
	/* A deletion leaves the chain's record, so a missing record has been lost. */
	if ((status = bk_chain_open(t, id, &at)) != BK_OK)
		return (status == BK_ENONODE ? BK_EBADMETA : status);
	if (at.chain.state == BK_CHAIN_DELETED)
		return (BK_ENONODE);
	at.chain.lock_owner[0] = '\0';
	at.chain.roll_requested = 0;
	at.chain.undeleted = at.chain.restored = 0;
	at.chain.total = (struct bk_chain_total){0};
	(void)snprintf(key, sizeof(key), "%" PRId64, id);
	status = add_node(o, "name", o->name, &data,
	    bk_buf_printf(&data, "%s", key));
	if (status == BK_OK)
		status = add_node(o, "chain", key, &data,
		    bk_chain_encode(&at.chain, &data));
	if (status == BK_OK)
		status = read_pages(o, t, &at);
	if (status == BK_EVERSION && !has_shrunk(t, &at.chain))
		return (BK_EBADMETA);
	return (status);
}

enum bk_status
ledger_owner_read(struct ledger_owner *o, const struct bk_tree *t)
{
	struct bk_retry retry = {0};
	enum bk_status status;

	do {
		ledger_owner_fini(o);
		status = o->is_shard ? read_shard(o, t) : read_log(o, t);
	} while (bk_tree_retry(t, &retry, &status));
	return (status == BK_ENONODE ? BK_OK : status);
}

void
ledger_owner_fini(struct ledger_owner *o)
{
	manifest_list_fini(&o->nodes);
	free(o->ledgers);
	o->ledgers = NULL;
	o->nledgers = 0;
}

bool
ledger_owner_describe(const struct bk_ledger_meta *m, char text[OWNER_SIZE])
{
	const struct bk_custom *name = bk_ledger_meta_custom(m, BK_NAME_KEY);
	int64_t shard = bk_ledger_meta_number(m, BK_SHARD_KEY);

	if (name != NULL)
		(void)snprintf(text, OWNER_SIZE, "log %.*s", (int)name->len,
		    (const char *)name->value);
	else if (shard >= 0)
		(void)snprintf(text, OWNER_SIZE, "hub shard %" PRId64, shard);
	return (name != NULL || shard >= 0);
}
