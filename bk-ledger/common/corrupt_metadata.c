/* corrupt_metadata.c - detects and replaces undecodable metadata nodes. */
#include "bk-ledger/common/corrupt_metadata.h"

#include "bk-ledger/common/ledger.h"
#include "bk-ledger/common/named_log.h"

#include "base/log.h"
#include "meta/hub/hub_tree.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>

#define LEDGER_HEADER "BookieMetadataFormatVersion\t"
#define LEDGER_FORMAT_MAX 3

/* Return whether ledger metadata is corrupt. A decoding error alone does not
 * prove that, because the decoder also rejects intact metadata in a newer
 * format. The format version in the header is therefore checked too. */
static bool
is_damaged_ledger(struct bk_bytes data)
{
	size_t at = strlen(LEDGER_HEADER);
	struct bk_ledger_meta m;
	enum bk_status status = bk_ledger_meta_decode(data, &m, NULL);
	bool newer = data.len > at &&
	    memcmp(data.data, LEDGER_HEADER, at) == 0 &&
	    data.data[at] > '0' + LEDGER_FORMAT_MAX && data.data[at] <= '9';

	bk_ledger_meta_fini(&m);
	return (status == BK_EBADMETA && !newer);
}

static bool
is_damaged(const char *kind, struct bk_bytes data)
{
	enum bk_status status = BK_OK;
	struct bk_chain_page page;
	struct bk_chain chain;
	struct bk_shard shard;

	if (strcmp(kind, "ledger") == 0)
		return (is_damaged_ledger(data));
	if (strcmp(kind, "chain") == 0)
		status = bk_chain_decode(data, &chain);
	else if (strcmp(kind, "page") == 0)
		status = bk_chain_page_decode(data, &page);
	else if (strcmp(kind, "shard") == 0 &&
	    (status = bk_shard_decode(data, &shard)) == BK_OK)
		bk_shard_fini(&shard);
	return (status == BK_EBADMETA);
}

enum bk_status
corrupt_metadata_replace(struct bk_runtime *s, const char *kind,
    const char *path, struct bk_bytes data, bool dry_run)
{
	enum bk_status status = BK_EEXIST;
	struct bk_node node;

	if (bk_node_get(s->meta, path, BK_NO_WATCH, &node) == BK_OK &&
	    is_damaged(kind, node.data) && !is_damaged(kind, data))
		status = dry_run ?
		    BK_OK :
		    bk_node_set(s->meta, path, data, node.stat.version, NULL);
	bk_node_fini(&node);
	return (status);
}

/* Return BK_OK if the named log lists the ledger, and BK_ENOLEDGER if not. */
static enum bk_status
find_in_log(struct bk_runtime *s, const char *name, int64_t id)
{
	int64_t *ids;
	size_t n, i = 0;
	enum bk_status status = named_log_ledger_ids(s, name, &ids, &n);

	if (status != BK_OK)
		return (status == BK_ENONAME ? BK_ENOLEDGER : status);
	while (i < n && ids[i] != id)
		i++;
	free(ids);
	return (i < n ? BK_OK : BK_ENOLEDGER);
}

/* A ledger leaves its log before it is deleted, so the log is read again after
 * the ledger was found to be absent. */
int
corrupt_metadata_report_absent(struct bk_runtime *s, const char *name,
    int64_t id)
{
	enum bk_status status = bk_ledger_was_forced(&s->tree, id);

	if (status == BK_OK)
		return (EX_OK);
	if (status == BK_ENONODE)
		status = find_in_log(s, name, id);
	if (status == BK_ENOLEDGER)
		return (EX_OK);
	if (status != BK_OK)
		return (bk_runtime_fail(status, "%s", name));
	bk_log(BK_LOG_ERROR,
	    "%s: ledger %" PRId64 " belongs to this log but has no metadata, "
	    "so its entries cannot be checked or read; load a dump that has it "
	    "with 'bk-ledger load', or truncate the log past it",
	    name, id);
	return (bk_status_exit(BK_ENOLEDGER));
}

/* Check that the named log can be read, and that each of its ledgers exists.
 * Those among the `nknown` sorted ids in `known` do. */
static int
check_log(struct bk_runtime *s, const char *name, const int64_t *known,
    size_t nknown)
{
	struct bk_ledger_meta m;
	int code = EX_OK, one;
	int64_t *ids;
	size_t n;
	enum bk_status status = named_log_ledger_ids(s, name, &ids, &n);

	if (status != BK_OK)
		return (status == BK_ENONAME ?
			EX_OK :
			bk_runtime_fail(status, "%s", name));
	for (size_t i = 0; i < n; i++) {
		if (nknown > 0 &&
		    bsearch(&ids[i], known, nknown, sizeof(*known),
			ledger_id_compare) != NULL)
			continue;
		status = ledger_read(s, ids[i], &m, NULL);
		if (status == BK_OK)
			bk_ledger_meta_fini(&m);
		else if (status == BK_ENOLEDGER &&
		    (one = corrupt_metadata_report_absent(s, name, ids[i])) !=
			EX_OK)
			code = one;
	}
	free(ids);
	return (code);
}

static int
check_names(struct bk_runtime *s, const int64_t *known, size_t nknown)
{
	struct bk_node names;
	enum bk_status status = bk_named_logs_list(&s->client, &names);
	int code = status == BK_OK ?
	    EX_OK :
	    bk_runtime_fail(status, "cannot list the named logs");

	for (size_t i = 0; i < names.nchildren; i++) {
		int one = check_log(s, names.children[i], known, nknown);

		code = one != EX_OK ? one : code;
	}
	bk_node_fini(&names);
	return (code);
}

static int
check_shards(struct bk_runtime *s)
{
	char path[BK_PATH_MAX + 1];
	struct bk_node shards;
	enum bk_status status;
	int code = EX_OK;

	if (bk_shard_path(&s->tree, 0, path) != 0)
		return (EX_OK);
	*strrchr(path, '/') = '\0';
	status = bk_node_children(s->meta, path, BK_NO_WATCH, &shards);
	if (status != BK_OK && status != BK_ENONODE)
		code = bk_runtime_fail(status, "cannot list the hub shards");
	for (size_t i = 0; i < shards.nchildren; i++) {
		uint32_t number =
		    (uint32_t)strtoul(shards.children[i], NULL, 10);
		struct bk_shard shard;

		status = bk_shard_read(&s->tree, number, &shard, NULL);
		if (status != BK_OK && status != BK_ENONODE)
			code = bk_runtime_fail(status, "shard %u", number);
		bk_shard_fini(&shard);
	}
	bk_node_fini(&shards);
	return (code);
}

int
corrupt_metadata_report(struct bk_runtime *s, const int64_t *ledgers, size_t n)
{
	int names = check_names(s, ledgers, n), shards = check_shards(s);

	return (names != EX_OK ? names : shards);
}
