/* corrupt_metadata.c - detects and replaces undecodable metadata nodes. */
#include "bk-ledger/common/corrupt_metadata.h"

#include "bk-ledger/common/name_list.h"
#include "bk-ledger/common/named_log.h"

#include "meta/hub/hub_tree.h"
#include "tool/connect/await.h"

#include <stdlib.h>
#include <string.h>
#include <sysexits.h>

#define LEDGER_HEADER "BookieMetadataFormatVersion\t"
#define LEDGER_FORMAT_MAX 3

struct node {
	struct bk_await wait;
	const char *kind;
	bool damaged;
	int32_t version;
};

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

static void
on_node(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct node *n = arg;

	if (status == BK_OK) {
		n->damaged = is_damaged(n->kind, reply->data);
		n->version = reply->stat.version;
	}
	bk_await_done(&n->wait, status);
}

static struct node
read_node(struct bk_session *s, const char *kind, const char *path)
{
	struct node n = {.kind = kind};

	bk_meta_get(s->meta, path, BK_NO_WATCH, on_node, &n);
	(void)bk_await(&n.wait, s->loop);
	return (n);
}

enum bk_status
corrupt_metadata_replace(struct bk_session *s, const char *kind,
    const char *path, struct bk_bytes data, bool dry_run)
{
	struct node n = read_node(s, kind, path);
	struct bk_await w = {0};

	if (!n.damaged || is_damaged(kind, data))
		return (BK_EEXIST);
	if (dry_run)
		return (BK_OK);
	bk_meta_set(s->meta, path, data, n.version, bk_await_reply, &w);
	return (bk_await(&w, s->loop));
}

static int
check_names(struct bk_session *s)
{
	char **names;
	size_t n, nids;
	int64_t *ids;
	enum bk_status status = name_list_logs(s, &names, &n);
	int code = status == BK_OK ?
	    EX_OK :
	    bk_session_fail(status, "cannot list the named logs");

	for (size_t i = 0; i < n; i++) {
		status = named_log_ledger_ids(s, names[i], &ids, &nids);
		if (status == BK_OK)
			free(ids);
		else if (status == BK_EBADMETA)
			code = bk_session_fail(status, "%s", names[i]);
	}
	name_list_free(names, n);
	return (code);
}

static int
check_shards(struct bk_session *s)
{
	char path[BK_PATH_MAX + 1], **shards;
	enum bk_status status;
	int code = EX_OK;
	size_t n;

	if (bk_shard_path(&s->tree, 0, path) != 0)
		return (EX_OK);
	*strrchr(path, '/') = '\0';
	status = name_list_children(s, path, &shards, &n);
	if (status != BK_OK && status != BK_ENONODE)
		code = bk_session_fail(status, "cannot list the hub shards");
	for (size_t i = 0; i < n; i++) {
		uint32_t number = (uint32_t)strtoul(shards[i], NULL, 10);
		struct node node;

		(void)bk_shard_path(&s->tree, number, path);
		node = read_node(s, "shard", path);
		if (node.damaged || node.wait.status == BK_EBADMETA)
			code = bk_session_fail(BK_EBADMETA, "shard %u", number);
	}
	name_list_free(shards, n);
	return (code);
}

int
corrupt_metadata_report(struct bk_session *s)
{
	int names = check_names(s), shards = check_shards(s);

	return (names != EX_OK ? names : shards);
}
