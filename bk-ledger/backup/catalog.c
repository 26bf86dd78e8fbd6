/* catalog.c - saves single ledgers for a backup. */
#include "bk-ledger/backup/catalog.h"

#include "bk-ledger/backup/owner.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "client/core/lost.h"
#include "client/ledger/parked.h"
#include "meta/chain/index_nodes.h"
#include "meta/hub/hub_tree.h"
#include "meta/ledger/tree.h"
#include "meta/underrep/underrep.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

/* A ledger with gaps is copied this often if it keeps moving to other bookies. */
#define FETCH_TRIES 3
/* A record names this many gaps of a ledger, and counts the others. */
#define NAMED_GAPS_MAX 8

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
	item->end = (struct ledger_end){m->last_entry, m->last_entry, false};
	item->path[0] = '\0';
	item->has_new_file = false;
	if (m->state == BK_LEDGER_CLOSED)
		ledger_file_path(item->id, item->created_ms, m, item->path);
	bk_buf_fini(&item->meta);
	if (bk_ledger_meta_encode(&plain, &item->meta) != 0)
		return (errno == ENOMEM ? BK_ENOMEM : BK_EBADMETA);
	bk_buf_shrink(&item->meta);
	return (BK_OK);
}

static void
clear_gap(struct catalog_item *item)
{
	free(item->gap_key);
	item->gap_key = NULL;
	bk_buf_fini(&item->gap);
}

/* Pass on the result of a step, unless it shows that the ledger's metadata is invalid. */
static enum bk_status
omit_if_invalid(struct catalog_item *item, enum bk_status status)
{
	if (status != BK_EBADMETA)
		return (status);
	item->state = ITEM_COPIED;
	item->was_open = item->has_new_file = false;
	item->stamp = 0;
	ledger_file_path(item->id, 0,
	    &(struct bk_ledger_meta){.last_entry = -1}, item->path);
	bk_buf_fini(&item->meta);
	clear_gap(item);
	return (BK_OK);
}

/* Read a ledger's metadata, retrying during a short outage. Set ITEM_DELETED if it is
 * missing. */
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
		item = xcalloc(1, sizeof(*item));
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
		clear_gap(item);
		status = set_meta(item, &m);
	}
	bk_ledger_meta_fini(&m);
	return (omit_if_invalid(item, status));
}

enum bk_status
catalog_check_exists(struct catalog *c, struct catalog_item *item)
{
	struct bk_ledger_meta m;
	enum bk_status status = read_meta(c, item, &m);

	bk_ledger_meta_fini(&m);
	return (status == BK_EBADMETA ? BK_OK : status);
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

/* A parked ledger counts as closed if its bookies confirm the end in its note, so that an
 * earlier file can serve. The note alone may be outdated; see parked.h. */
static enum bk_status
view_parked_as_closed(struct catalog_item *item, struct bk_ledger_meta *m)
{
	struct bk_parked note;

	if (!bk_parked_get(m, &note) || item->end.is_uncertain ||
	    item->end.stored != note.last_entry)
		return (BK_OK);
	(void)bk_parked_view_closed(m);
	return (set_meta(item, m));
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
	    (status = ledger_fetch_end(&c->s->client, item->id, &m,
		 &item->end)) == BK_OK &&
	    (status = catalog_check_exists(c, item)) == BK_OK)
		status = view_parked_as_closed(item, &m);
	bk_ledger_meta_fini(&m);
	return (omit_if_invalid(item, status));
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

/* Prepare the GAP_RECORD of a ledger whose copy lacks entries. */
static void
note_gaps(struct catalog_item *item, const struct bk_ledger_meta *m,
    const struct ledger_fetch *job)
{
	size_t n = job->gaps.set.n;
	struct bk_buf *text = &item->gap;
	char owner[OWNER_SIZE], key[OWNER_SIZE + 40];
	bool has_owner = ledger_owner_describe(m, owner);

	(void)snprintf(key, sizeof(key), "ledger %" PRId64 "%s%s", item->id,
	    has_owner ? " of " : "", has_owner ? owner : "");
	for (size_t i = 0; i < MIN(n, NAMED_GAPS_MAX); i++)
		xbuf_printf(text, "%s%" PRId64 "-%" PRId64,
		    i == 0 ? "entries " : ", ", bk_runs_at(&job->gaps, i).first,
		    bk_runs_at(&job->gaps, i).last);
	if (n > NAMED_GAPS_MAX)
		xbuf_printf(text, " and %zu more range(s)", n - NAMED_GAPS_MAX);
	if (n > 0)
		xbuf_printf(text, " were missing or damaged");
	if (job->end.is_uncertain)
		xbuf_printf(text,
		    "%sits bookies may have lost entries from %" PRId64 " on",
		    n > 0 ? ", and " : "", m->last_entry + 1);
	item->gap_key = xstrdup(key);
}

/* Give a fetched file its name. An open or incomplete ledger that has not changed keeps the
 * file of the previous backup. */
static enum bk_status
keep_file(struct catalog *c, struct catalog_item *item,
    const struct bk_ledger_meta *m, struct batch_output *out)
{
	enum bk_status status;

	if (item->path[0] == '\0' || item->gap_key != NULL) {
		if ((status = set_meta(item, m)) != BK_OK ||
		    has_file(c, item, m))
			return (status);
	}
	item->has_new_file = ledger_file_stamp(c->dir, item->path) == 0;
	status = batch_output_commit(out, item->path);
	item->stamp = ledger_file_stamp(c->dir, item->path);
	return (status);
}

/* With `may_retry`, return BK_EVERSION if a move of the ledger may explain its gaps. */
static enum bk_status
fetch(struct catalog *c, struct catalog_item *item, struct bk_ledger_meta *m,
    bool may_retry)
{
	struct ledger_fetch job = {&c->s->client, item->id, item->end,
	    .progress = &c->progress.bytes};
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
	status = ledger_fetch_entries(&job, m, &out);
	if (status == BK_OK && job.has_moved && may_retry)
		status = BK_EVERSION;
	if (status == BK_OK && (job.gaps.set.n > 0 || job.end.is_uncertain))
		note_gaps(item, m, &job);
	if (status == BK_OK)
		status = keep_file(c, item, m, &out);
	batch_output_close(&out);
	bk_runs_fini(&job.gaps);
	return (status);
}

static enum bk_status
try_copy(struct catalog *c, struct catalog_item *item, bool may_retry)
{
	struct bk_ledger_meta m;
	enum bk_status status =
	    bk_ledger_meta_decode(bk_buf_content(&item->meta), &m, NULL);

	if (status == BK_OK && m.state == BK_LEDGER_CLOSED &&
	    has_file(c, item, &m))
		c->progress.bytes += (uint64_t)m.length;
	else if (status == BK_OK)
		status = fetch(c, item, &m, may_retry);
	if (status == BK_OK && item->was_open)
		c->progress.all_bytes += (uint64_t)m.length;
	bk_ledger_meta_fini(&m);
	return (status);
}

enum bk_status
catalog_copy(struct catalog *c, struct catalog_item *item)
{
	enum bk_status status = BK_EVERSION;

	if (item->state != ITEM_LOADED)
		return (BK_OK);
	for (int tries = 1; status == BK_EVERSION; tries++)
		status = try_copy(c, item, tries < FETCH_TRIES);
	if ((status = omit_if_invalid(item, status)) == BK_OK) {
		item->state = ITEM_COPIED;
		c->progress.n++;
	}
	return (status);
}

void
catalog_put(struct catalog *c, struct catalog_item *item)
{
	if (item->state != ITEM_COPIED)
		return;
	item->state = ITEM_IN_MANIFEST;
	manifest_put(&c->manifest,
	    &(struct manifest_record){"ledger", item->path, item->stamp,
		bk_buf_content(&item->meta)});
	if (item->gap_key != NULL)
		manifest_put_gap(&c->manifest, item->gap_key,
		    bk_buf_content(&item->gap));
	bk_buf_fini(&item->meta);
	file_inventory_add(&c->inventory, item->path, item->stamp);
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
		clear_gap(item);
		free(item);
	}
	file_inventory_fini(&c->inventory);
}
