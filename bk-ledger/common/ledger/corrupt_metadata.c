/* corrupt_metadata.c - detects and replaces undecodable metadata nodes. */
#include "bk-ledger/common/ledger/corrupt_metadata.h"

#include "bk-ledger/common/ledger/ledger.h"
#include "bk-ledger/common/ledger/log_scan.h"
#include "bk-ledger/common/ledger/named_log.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "env/ahead.h"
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

int
corrupt_metadata_fail_ledger(enum bk_status status, int64_t id)
{
	if (status != BK_EBADMETA)
		return (bk_runtime_fail(status, "ledger %" PRId64, id));
	bk_log(BK_LOG_ERROR,
	    "ledger %" PRId64
	    ": unreadable metadata; unless a newer release wrote it, "
	    "load a dump that has it with 'bk-ledger load', or run "
	    "'bk-ledger delete --force %" PRId64 "', which loses its entries",
	    id, id);
	return (bk_status_exit(status));
}

struct log_checks {
	struct bk_runtime *s;
	struct bk_node names;
	const int64_t *known; /* The sorted ids of ledgers that exist. */
	size_t nknown;
	int code;
};

static bool
is_known(const struct log_checks *k, int64_t id)
{
	return (k->nknown > 0 &&
	    bsearch(&id, k->known, k->nknown, sizeof(id), ledger_id_compare) !=
		NULL);
}

/* Check that the named log can be read, and that each of its ledgers exists. */
static bool
check_log(void *arg, size_t index, enum bk_status status,
    struct bk_named_log_reader *log)
{
	struct log_checks *k = arg;
	const char *name = k->names.children[index];
	struct bk_named_log_ledger *ledgers;
	struct bk_ledger_meta m;
	size_t n;
	int code;

	if (status == BK_OK)
		status = named_log_list(log, &ledgers, &n);
	if (status != BK_OK && status != BK_ENONAME)
		k->code = bk_runtime_fail(status, "%s", name);
	if (status != BK_OK)
		return (true);
	for (size_t i = 0; i < n; i++) {
		int64_t id = ledgers[i].ledger_id;

		if (is_known(k, id))
			continue;
		if ((status = ledger_read(k->s, id, &m, NULL)) == BK_OK)
			bk_ledger_meta_fini(&m);
		else if (status == BK_ENOLEDGER &&
		    (code = corrupt_metadata_report_absent(k->s, name, id)) !=
			EX_OK)
			k->code = code;
	}
	free(ledgers);
	return (true);
}

static int
check_names(struct bk_runtime *s, const int64_t *known, size_t nknown)
{
	struct log_checks k = {.s = s, .known = known, .nknown = nknown};
	enum bk_status status = bk_named_logs_list(&s->client, &k.names);

	if (status == BK_OK)
		log_scan(&s->client, &k.names, check_log, &k);
	if (status != BK_OK)
		k.code = bk_runtime_fail(status, "cannot list the named logs");
	bk_node_fini(&k.names);
	return (k.code);
}

struct shard_checks {
	const struct bk_tree *tree;
	struct bk_node shards;
	enum bk_status *results;
};

static uint32_t
shard_number(const struct shard_checks *k, size_t i)
{
	return ((uint32_t)strtoul(k->shards.children[i], NULL, 10));
}

static enum bk_status
read_shard(void *arg, size_t i)
{
	struct shard_checks *k = arg;
	struct bk_shard shard;

	k->results[i] =
	    bk_shard_read(k->tree, shard_number(k, i), &shard, NULL);
	bk_shard_fini(&shard);
	return (BK_OK);
}

static int
check_shards(struct bk_runtime *s)
{
	struct shard_checks k = {.tree = &s->tree};
	char path[BK_PATH_MAX + 1];
	enum bk_status status;
	int code = EX_OK;
	size_t n;

	if (bk_shard_path(&s->tree, 0, path) != 0)
		return (EX_OK);
	*strrchr(path, '/') = '\0';
	status = bk_node_children(s->meta, path, BK_NO_WATCH, &k.shards);
	n = k.shards.nchildren;
	if (status == BK_OK) {
		k.results = xcalloc(n + 1, sizeof(*k.results));
		status =
		    bk_fiber_each(s->env, n, BK_AHEAD_WIDTH, read_shard, &k);
	}
	if (status != BK_OK && status != BK_ENONODE)
		code = bk_runtime_fail(status, "cannot list the hub shards");
	for (size_t i = 0; status == BK_OK && i < n; i++)
		if (k.results[i] != BK_OK && k.results[i] != BK_ENONODE)
			code = bk_runtime_fail(k.results[i], "shard %u",
			    shard_number(&k, i));
	free(k.results);
	bk_node_fini(&k.shards);
	return (code);
}

int
corrupt_metadata_report(struct bk_runtime *s, const int64_t *ledgers, size_t n)
{
	int names = check_names(s, ledgers, n), shards = check_shards(s);

	return (names != EX_OK ? names : shards);
}
