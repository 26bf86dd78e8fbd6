/*
 * restore_catalog.c - reads the catalog of a backup, which is the metadata in its manifest.
 *
 * This is the only code that decides whether a backup is complete.
 */
#include "bk-ledger/backup/restore_impl.h"

#include "bk-ledger/backup/ledger_file.h"
#include "bk-ledger/common/ledger/ledger.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "meta/hub/hub_tree.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sysexits.h>

/* A restore needs up to this much room in a ledger's node for a new ensemble and its
 * marks. */
#define NODE_RESERVE (32 * 1024)

/* Return BK_EBADMETA unless the metadata still fits into a node after a restore. */
static enum bk_status
check_size(const struct bk_ledger_meta *m)
{
	struct bk_ledger_meta restored = *m; /* A shallow copy. */
	struct bk_buf data = {0};
	bool fits;

	restored.nfragments = 1;
	fits = bk_ledger_meta_encode(&restored, &data) == 0 &&
	    bk_buf_len(&data) <= BK_NODE_MAX - NODE_RESERVE;
	bk_buf_fini(&data);
	return (fits ? BK_OK : BK_EBADMETA);
}

static enum bk_status
read_ledger(struct saved_ledger *l)
{
	struct bk_ledger_meta m;
	enum bk_status status =
	    bk_ledger_meta_decode(l->record->data, &m, NULL);

	if (status == BK_OK && l->record->data.len > BK_NODE_MAX - NODE_RESERVE)
		status = check_size(&m);
	l->is_invalid = status == BK_EBADMETA;
	l->created_ms = m.has_ctime ? m.ctime_ms : 0;
	l->ensemble_size = m.ensemble_size;
	l->write_quorum = m.write_quorum;
	l->has_entries = !l->is_invalid && m.last_entry >= 0;
	bk_ledger_meta_fini(&m);
	return (l->is_invalid ? BK_OK : status);
}

static enum bk_status
list_ledgers(struct restore *r)
{
	for (size_t i = 0; i < r->manifest.n; i++) {
		const struct manifest_record *record = r->manifest.records[i];
		struct saved_ledger l = {.id = ledger_file_id(record->key),
		    .record = record};
		enum bk_status status;
		struct stat st;

		if (!manifest_is(record, "ledger"))
			continue;
		if (l.id < 0)
			return (BK_EBADMETA);
		if ((status = read_ledger(&l)) != BK_OK)
			return (status);
		r->is_complete &= !l.is_invalid;
		XARRAY_GROW(r->ledgers, r->nledgers);
		if (l.has_entries &&
		    fstatat(r->dir.fd, record->key, &st, 0) == 0)
			l.file_size = (uint64_t)st.st_size;
		r->ledgers[r->nledgers++] = l;
		r->progress.all_bytes += l.file_size;
	}
	r->progress.total = r->nledgers;
	if (r->nledgers > 0)
		qsort(r->ledgers, r->nledgers, sizeof(*r->ledgers),
		    ledger_id_compare);
	return (BK_OK);
}

const struct saved_ledger *
restore_find_ledger(const struct restore *r, int64_t id)
{
	if (r->nledgers == 0)
		return (NULL);
	return (bsearch(&id, r->ledgers, r->nledgers, sizeof(*r->ledgers),
	    ledger_id_compare));
}

/* Decode the record of a log or of the hubs. */
static enum bk_status
check_node(const struct manifest_record *record)
{
	struct bk_shard shard = {};
	enum bk_status status = BK_OK;

	if (manifest_is(record, "name") && !bk_named_log_valid(record->key))
		status = BK_EBADMETA;
	else if (manifest_is(record, "chain"))
		status = bk_chain_decode(record->data, &(struct bk_chain){});
	else if (manifest_is(record, "page"))
		status = bk_chain_page_decode(record->data,
		    &(struct bk_chain_page){});
	else if (manifest_is(record, "region"))
		status = bk_region_decode(record->data, &(struct bk_region){});
	else if (manifest_is(record, "shard"))
		status = bk_shard_decode(record->data, &shard);
	bk_shard_fini(&shard);
	return (status);
}

static enum bk_status
decode_records(struct restore *r)
{
	enum bk_status status = BK_OK;

	r->is_complete = true;
	for (size_t i = 0; status == BK_OK && i < r->manifest.n; i++) {
		if (manifest_is(r->manifest.records[i], GAP_RECORD))
			r->is_complete = false;
		status = check_node(r->manifest.records[i]);
	}
	return (status == BK_OK ? list_ledgers(r) : status);
}

static enum bk_status
read_file(struct restore *r, const char *path)
{
	struct batch_input in;
	enum bk_status status;

	batch_input_open(&in, &r->dir, path);
	status = manifest_visit(&in, manifest_list_add, &r->manifest);
	if (r->manifest.n == 0 ||
	    !manifest_is(r->manifest.records[0], "instance"))
		(void)batch_input_reject(&in, "the first record is invalid");
	if (batch_input_close(&in) == BK_OK)
		return (status == BK_OK ? decode_records(r) : status);
	if (r->is_probe)
		return (in.is_damaged ? BK_EDAMAGE : BK_ESYS);
	manifest_list_fini(&r->manifest);
	status = batch_input_report(&in, &r->dir, path);
	return (in.is_damaged ? BK_EDAMAGE : status);
}

enum bk_status
restore_read_catalog(struct restore *r, const char *name)
{
	struct directory *dir = &r->dir;
	size_t n = dir->nmanifests;
	char path[BACKUP_PATH];

	if (n == 0)
		return (directory_fail(dir, EX_NOINPUT,
		    "the directory has no finished backup"));
	while (n > 0 && name != NULL &&
	    strcmp(dir->manifests[n - 1]->d_name, name) != 0)
		n--;
	if (n == 0)
		return (directory_fail(dir, EX_NOINPUT,
		    "there is no backup '%s'; --from takes the name of a file in the subdirectory " MANIFESTS_DIR,
		    name));
	r->name = dir->manifests[n - 1]->d_name;
	directory_manifest(dir, n - 1, path);
	return (read_file(r, path));
}

void
restore_report_gaps(const struct restore *r)
{
	for (size_t i = 0; i < r->manifest.n; i++) {
		const struct manifest_record *gap = r->manifest.records[i];

		if (manifest_is(gap, GAP_RECORD))
			bk_log(BK_LOG_ERROR, "%s: %s: %.*s", r->dir.path,
			    gap->key, (int)gap->data.len,
			    (const char *)gap->data.data);
	}
	for (size_t i = 0; i < r->nledgers; i++)
		if (r->ledgers[i].is_invalid)
			bk_log(BK_LOG_ERROR,
			    "%s: ledger %" PRId64
			    ": its metadata is invalid, so all its entries are left out",
			    r->dir.path, r->ledgers[i].id);
}

enum bk_status
restore_check_catalog(const struct directory *dir, const char *path,
    bool *is_complete)
{
	struct restore r = {.dir = *dir, .is_probe = true};
	enum bk_status status = read_file(&r, path);

	if (status == BK_OK)
		restore_report_gaps(&r);
	*is_complete = r.is_complete;
	restore_fini(&r);
	return (status);
}

/* A backup that is damaged is passed over, but one that merely cannot be read now is
 * not. */
enum bk_status
restore_find_complete(const struct directory *dir, size_t *index)
{
	for (*index = dir->nmanifests; (*index)-- > 0;) {
		struct restore r = {.dir = *dir, .is_probe = true};
		enum bk_status status =
		    restore_read_catalog(&r, dir->manifests[*index]->d_name);
		bool is_complete = status == BK_OK && r.is_complete;

		restore_fini(&r);
		if (is_complete || status == BK_ESYS || status == BK_ENOMEM)
			return (status);
	}
	return (BK_ENONODE);
}

void
restore_fini(struct restore *r)
{
	for (size_t i = 0; i < r->nledgers; i++)
		bk_runs_fini(&r->ledgers[i].missing);
	free(r->ledgers);
	manifest_list_fini(&r->manifest);
}
