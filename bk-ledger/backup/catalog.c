/* catalog.c - saves single ledgers for a backup. */
#include "bk-ledger/backup/catalog.h"

#include "base/log/log.h"
#include "client/core/credentials.h"
#include "client/core/lac.h"
#include "client/core/lost.h"
#include "meta/chain/index_nodes.h"
#include "meta/hub/hub_tree.h"
#include "meta/ledger/tree.h"
#include "meta/underrep/underrep.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

struct catalog_item *
catalog_find(const struct catalog *c, int64_t id)
{
	struct catalog_item *item;

	HASH_FIND(hh, c->items, &id, sizeof(id), item);
	return (item);
}

static enum bk_status
set_meta(struct catalog_item *item, const struct bk_ledger_meta *m)
{
	struct bk_ledger_meta plain = *m; /* A shallow copy. */

	plain.ctoken = 0;
	item->end = (struct ledger_end){m->last_entry, m->last_entry};
	item->path[0] = '\0';
	item->has_new_file = false;
	if (m->state == BK_LEDGER_CLOSED)
		ledger_file_path(item->id, item->created_ms, m, item->path);
	bk_buf_fini(&item->meta);
	if (bk_ledger_meta_encode(&plain, &item->meta) != 0)
		return (BK_ENOMEM);
	bk_buf_shrink(&item->meta);
	return (BK_OK);
}

/* Read a ledger's metadata, retrying during a short outage. Set ITEM_DELETED if it is missing. */
static enum bk_status
read_meta(struct catalog *c, struct catalog_item *item,
    struct bk_ledger_meta *m)
{
	struct bk_retry retry = {0};
	struct bk_node_stat stat;
	enum bk_status status;

	do
		status = bk_ledger_stat(&c->s->tree, item->id, BK_NO_WATCH, m,
		    &stat);
	while (bk_tree_retry(&c->s->tree, &retry, &status));
	if (status == BK_ENOLEDGER)
		item->state = ITEM_DELETED;
	if (status == BK_OK)
		item->created_ms = m->has_ctime ? m->ctime_ms : stat.created_ms;
	return (status);
}

enum bk_status
catalog_load(struct catalog *c, int64_t id)
{
	struct catalog_item *item = catalog_find(c, id);
	struct bk_ledger_meta m;
	enum bk_status status;

	if (item == NULL) {
		if ((item = calloc(1, sizeof(*item))) == NULL)
			return (BK_ENOMEM);
		item->id = id;
		HASH_ADD(hh, c->items, id, sizeof(id), item);
	}
	if (item->state == ITEM_IN_MANIFEST ||
	    (item->state == ITEM_COPIED && !item->was_open))
		return (BK_OK);
	if ((status = read_meta(c, item, &m)) == BK_OK) {
		item->is_index =
		    bk_ledger_meta_custom(&m, BK_INDEX_KEY) != NULL;
		item->is_of_shard =
		    bk_ledger_meta_custom(&m, BK_SHARD_KEY) != NULL;
		item->was_open = m.state != BK_LEDGER_CLOSED;
		if (item->state != ITEM_LOADED && !item->is_index) {
			c->progress.total++;
			c->progress.all_bytes += (uint64_t)m.length;
		}
		item->state = ITEM_LOADED;
		status = set_meta(item, &m);
	}
	bk_ledger_meta_fini(&m);
	return (status);
}

enum bk_status
catalog_check_exists(struct catalog *c, struct catalog_item *item)
{
	struct bk_ledger_meta m;
	enum bk_status status = read_meta(c, item, &m);

	bk_ledger_meta_fini(&m);
	return (status);
}

void
catalog_pin(struct catalog *c, struct catalog_item *item)
{
	if (item->state == ITEM_LOADED)
		item->is_pinned = bk_underrep_lock(&c->s->tree, item->id,
				      "bk-ledger backup") == BK_OK;
}

void
catalog_unpin(struct catalog *c, int64_t id)
{
	struct catalog_item *item = catalog_find(c, id);

	if (item != NULL && item->is_pinned &&
	    bk_underrep_unlock(&c->s->tree, id) == BK_OK)
		item->is_pinned = false;
}

static enum bk_status
query_end(struct bk_client *client, struct catalog_item *item,
    const struct bk_ledger_meta *m)
{
	struct bk_ledger_keys keys;
	const struct bk_lac_config config = {.c = client,
	    .ledger_id = item->id,
	    .quorum = bk_recovery_quorum(m),
	    .fragment = &m->fragments[m->nfragments - 1],
	    .digester = &keys.digester,
	    .needs_last_entry = true,
	    .timeout = bk_client_sync_timeout(client)};
	enum bk_status status = bk_ledger_keys_derive(m, NULL, &keys);
	struct bk_lac_query *query;
	struct bk_lac_result found;

	if (status != BK_OK)
		return (status);
	if ((query = bk_lac_query_new(&config)) == NULL)
		return (BK_ENOMEM);
	if ((status = bk_lac_query_wait(query, &found)) == BK_OK) {
		item->end.confirmed =
		    MAX(found.lac, config.fragment->first_entry - 1);
		item->end.stored = MAX(found.last_stored, item->end.confirmed);
	}
	bk_lac_query_free(query);
	return (status);
}

/* The metadata is read again, because the ledger may have a new ensemble. It must still exist
 * afterwards, because a collected ledger looks empty. */
enum bk_status
catalog_measure(struct catalog *c, struct catalog_item *item)
{
	struct bk_ledger_meta m;
	enum bk_status status;

	if (item->state != ITEM_LOADED || !item->was_open)
		return (BK_OK);
	if ((status = read_meta(c, item, &m)) == BK_OK &&
	    (status = set_meta(item, &m)) == BK_OK &&
	    m.state != BK_LEDGER_CLOSED &&
	    (status = query_end(&c->s->client, item, &m)) == BK_OK)
		status = catalog_check_exists(c, item);
	bk_ledger_meta_fini(&m);
	return (status);
}

/* Return whether the directory has the entries of the closed ledger `m`. A file is read
 * only if no backup has seen it in its present state. */
static bool
has_file(struct catalog *c, struct catalog_item *item,
    const struct bk_ledger_meta *m)
{
	struct batch_input in;
	enum bk_status status;

	if (m->last_entry < 0)
		return (true);
	if ((item->stamp = ledger_file_stamp(c->dir, item->path)) == 0)
		return (false);
	if (item->stamp == file_inventory_stamp(&c->inventory, item->path))
		return (true);
	batch_input_open(&in, c->dir, item->path);
	status =
	    ledger_file_visit(&in, item->id, m, ledger_file_yield, c->s->env);
	if (batch_input_close(&in) != BK_OK)
		bk_log(BK_LOG_WARNING, "%s: %s: %s; copying the ledger again",
		    c->dir->path, item->path, in.why);
	return (status == BK_OK && in.status == BK_OK);
}

static enum bk_status
fetch(struct catalog *c, struct catalog_item *item, struct bk_ledger_meta *m)
{
	bool is_open = m->state != BK_LEDGER_CLOSED;
	struct batch_output out;
	enum bk_status status;
	char label[24];

	if (bk_ledger_meta_custom(m, BK_LOST_KEY) != NULL &&
	    c->dir->nmanifests > 0)
		bk_log(BK_LOG_WARNING,
		    "%s: entries of ledger %" PRId64
		    " were given up as lost; an earlier backup may have them, so copy the directory before that backup is deleted",
		    c->dir->path, item->id);
	(void)snprintf(label, sizeof(label), "%" PRId64, item->id);
	batch_output_open(&out, c->dir, label);
	status = ledger_file_fetch(&out, &c->s->client, item->id, m, item->end,
	    &c->progress.bytes);
	if (status == BK_OK && is_open) {
		c->progress.all_bytes += (uint64_t)m->length;
		status = set_meta(item, m);
	}
	/* An open ledger that has not grown keeps the file of the previous backup. */
	if (status == BK_OK && !(is_open && has_file(c, item, m))) {
		item->has_new_file = ledger_file_stamp(c->dir, item->path) == 0;
		status = batch_output_commit(&out, item->path);
		item->stamp = ledger_file_stamp(c->dir, item->path);
	}
	batch_output_close(&out);
	return (status);
}

enum bk_status
catalog_copy(struct catalog *c, struct catalog_item *item)
{
	struct bk_ledger_meta m;
	enum bk_status status;

	if (item->state != ITEM_LOADED)
		return (BK_OK);
	status = bk_ledger_meta_decode(bk_buf_content(&item->meta), &m, NULL);
	if (status == BK_OK && m.state == BK_LEDGER_CLOSED &&
	    has_file(c, item, &m))
		c->progress.bytes += (uint64_t)m.length;
	else if (status == BK_OK)
		status = fetch(c, item, &m);
	if (status == BK_OK) {
		item->state = ITEM_COPIED;
		c->progress.n++;
	}
	bk_ledger_meta_fini(&m);
	return (status);
}

enum bk_status
catalog_put(struct catalog *c, struct catalog_item *item)
{
	if (item->state != ITEM_COPIED)
		return (BK_OK);
	item->state = ITEM_IN_MANIFEST;
	manifest_put(&c->manifest,
	    &(struct manifest_record){"ledger", item->path, item->stamp,
		bk_buf_content(&item->meta)});
	bk_buf_fini(&item->meta);
	return (file_inventory_add(&c->inventory, item->path, item->stamp));
}

enum bk_status
catalog_report(struct catalog *c, int64_t id, enum bk_status status)
{
	if (status == BK_OK || status == BK_ENOLEDGER || status == BK_ECANCELED)
		return (status);
	return (directory_fail(c->dir, bk_status_exit(status),
	    "no backup was made, because ledger %" PRId64
	    " cannot be read: %s; %s",
	    id, bk_status_text(status),
	    status == BK_EACCESS ?
		"a backup needs the right read for all logs" :
		"run 'bk-ledger check'"));
}

/* The manifests are read again, because the new one may have got its name before the
 * failure. A damaged manifest protects all files but those that this run has added. */
static void
remove_unneeded_files(struct catalog *c)
{
	struct file_inventory finished = {.dir = c->dir,
	    .instance = c->inventory.instance,
	    .is_quiet = true};

	if (directory_list(c->dir) == BK_OK &&
	    file_inventory_read(&finished) == BK_OK &&
	    file_inventory_prune(&finished, 0, NULL, NULL) == BK_OK)
		for (const struct catalog_item *item = c->items; item != NULL;
		     item = item->hh.next)
			if (item->has_new_file &&
			    file_inventory_stamp(&finished, item->path) == 0)
				(void)directory_unlink(c->dir, item->path);
	file_inventory_fini(&finished);
}

void
catalog_abandon(struct catalog *c, bool removes_files)
{
	if (removes_files)
		remove_unneeded_files(c);
	for (const struct catalog_item *item = c->items; item != NULL;
	     item = item->hh.next)
		catalog_unpin(c, item->id);
}

void
catalog_fini(struct catalog *c)
{
	struct catalog_item *item = c->items, *next;

	HASH_CLEAR(hh, c->items);
	for (; item != NULL; item = next) {
		next = item->hh.next;
		bk_buf_fini(&item->meta);
		free(item);
	}
	file_inventory_fini(&c->inventory);
}
