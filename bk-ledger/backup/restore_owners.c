/*
 * restore_owners.c - stores the nodes of the named logs and the hubs of a backup.
 *
 * In a manifest, a log's name is followed by its chain and then by the chain's pages.
 */
#include "bk-ledger/backup/restore_impl.h"

#include "bk-ledger/cluster/dump_input.h"
#include "bk-ledger/common/command/age_limits.h"

#include "base/log/log.h"
#include "base/os/clock.h"
#include "meta/ledger/tree.h"

#include <sys/param.h>
#include <sysexits.h>

#define WIDTH 32

/* Return record `i` if it is of this kind, and otherwise NULL. */
static const struct manifest_record *
record_at(const struct restore *r, size_t i, const char *kind)
{
	if (i >= r->manifest.n || !manifest_is(r->manifest.records[i], kind))
		return (NULL);
	return (r->manifest.records[i]);
}

static enum bk_status
put_record(struct restore *r, const struct manifest_record *record,
    struct bk_bytes data)
{
	char path[BK_PATH_MAX + 1];

	if (dump_node_path(&r->s->tree, record->kind, record->key, path) != 0)
		return (BK_EBADMETA);
	return (restore_put(r, path, data));
}

/* The functions below handle the log whose name is record `at`. */

static enum bk_status
decode_chain(const struct restore *r, size_t at, struct bk_chain *chain)
{
	const struct manifest_record *record = record_at(r, at + 1, "chain");

	return (record != NULL ? bk_chain_decode(record->data, chain) :
				 BK_EBADMETA);
}

/* Return whether entries are past the log's age limit. Retention dates the entries of a
 * restored ledger by the creation of the next ledger. */
static bool
is_overdue(const struct restore *r, size_t at, const struct bk_chain *chain)
{
	const struct manifest_record *record;
	bool follows_entries = false;
	struct bk_chain_page page;

	for (at += 2; chain->keep_age_ms > 0 &&
	     (record = record_at(r, at, "page")) != NULL &&
	     bk_chain_page_decode(record->data, &page) == BK_OK;
	     at++)
		for (size_t i = 0; i < page.n; i++) {
			const struct saved_ledger *l =
			    restore_find_ledger(r, page.ledgers[i]);

			if (l == NULL || l->is_invalid)
				continue;
			if (follows_entries &&
			    bk_wall_ms() - l->created_ms > chain->keep_age_ms)
				return (true);
			follows_entries |= l->has_entries;
		}
	return (false);
}

static void
adapt_chain(struct restore *r, size_t at, struct bk_chain *chain)
{
	const char *name = r->manifest.records[at]->key;

	r->lowered_logs += chain->ensemble_size > r->nbookies;
	chain->ensemble_size = MIN(chain->ensemble_size, r->nbookies);
	chain->write_quorum = MIN(chain->write_quorum, r->nbookies);
	chain->ack_quorum = MIN(chain->ack_quorum, r->nbookies);
	if (r->drops_limits && chain->keep_age_ms > 0) {
		age_limits_report_drop(name, chain->keep_age_ms);
		chain->keep_age_ms = 0;
	}
}

/* The name is stored last, so a log is complete once it is visible. */
static enum bk_status
restore_log(struct restore *r, size_t at)
{
	const struct manifest_record *name = r->manifest.records[at], *page;
	struct bk_buf data = {0};
	struct bk_chain chain;
	enum bk_status status;
	int64_t id;

	if ((status = decode_chain(r, at, &chain)) != BK_OK)
		return (status);
	status = bk_named_log_lookup(&r->s->tree, name->key, &id);
	if (status == BK_OK && id != chain.id)
		return (directory_fail(&r->dir, EX_CANTCREAT,
		    "another program has created the log %s; stop that program, and delete the log",
		    name->key));
	if (status != BK_ENONODE)
		return (status);
	adapt_chain(r, at, &chain);
	status = bk_chain_encode(&chain, &data) == 0 ?
	    put_record(r, r->manifest.records[at + 1], bk_buf_content(&data)) :
	    BK_ENOMEM;
	bk_buf_fini(&data);
	for (at += 2;
	     status == BK_OK && (page = record_at(r, at, "page")) != NULL; at++)
		status = put_record(r, page, page->data);
	return (status == BK_OK ? put_record(r, name, name->data) : status);
}

enum bk_status
restore_refuse_expiry(struct restore *r)
{
	const char *example = NULL;
	struct bk_chain chain;
	size_t n = 0;

	for (size_t i = 0; i < r->manifest.n; i++)
		if (record_at(r, i, "name") != NULL &&
		    decode_chain(r, i, &chain) == BK_OK &&
		    is_overdue(r, i, &chain) && n++ == 0)
			example = r->manifest.records[i]->key;
	if (n == 0)
		return (BK_OK);
	return (directory_fail(&r->dir, EX_USAGE,
	    "%zu log(s), such as %s, have entries that are now older than their --keep-time; add '--age-limits keep' to let them expire, or '--age-limits drop' to remove the limits",
	    n, example));
}

static enum bk_status
restore_record(void *arg, size_t i)
{
	struct restore *r = arg;
	const struct manifest_record *record = r->manifest.records[i];

	if (manifest_is(record, "name"))
		return (restore_log(r, i));
	return (manifest_is(record, "shard") ?
		put_record(r, record, record->data) :
		BK_OK);
}

enum bk_status
restore_owners(struct restore *r)
{
	/* A hub may have started since the restore began. */
	enum bk_status status = restore_refuse_hubs(r);

	if (status == BK_OK)
		status = restore_region(r);
	if (status == BK_OK)
		status = bk_fiber_each(r->s->env, r->manifest.n, WIDTH,
		    restore_record, r);
	if (r->lowered_logs > 0)
		bk_log(BK_LOG_WARNING,
		    "the quorum of %zu log(s) was lowered to fit %d bookie(s); 'bk-ledger set' changes it",
		    r->lowered_logs, r->nbookies);
	return (status);
}
