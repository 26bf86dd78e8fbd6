/*
 * ownership.c - looks up the owners of ledgers, with caches for long listings.
 */
#include "bk-ledger/common/ledger/ownership.h"

#include "base/xalloc.h"
#include "bk-ledger/common/command/store_error.h"
#include "bk-ledger/common/ledger/ledger.h"
#include "bk-ledger/common/ledger/named_log.h"

#include "meta/chain/index_nodes.h"
#include "meta/hub/hub_tree.h"

#include <bsd/string.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

struct chain_name {
	int64_t chain_id;      /* -1 if looking up the named log failed. */
	enum bk_status status; /* The result of that lookup. */
	char name[BK_NAME_MAX + 1];
};

/* Cache of the name and the numeric id (chain id) of every named log. It is
 * filled on first use. */
static struct {
	bool read;
	/* True if the list of logs or the id of a log could not be read. An id
	 * that is missing from this cache may then still belong to a log. */
	bool unsure;
	enum bk_status listed; /* The result of listing the logs. */
	struct chain_name *all;
	size_t n;
} names;

/* The unreadable metadata that may have hidden an orphan. */
static struct {
	bool lacks_name;
	enum bk_status shard_status;
	int64_t shard;
} doubts;

static void
read_names(struct bk_runtime *s)
{
	struct bk_node list;
	enum bk_status status = bk_named_logs_list(&s->client, &list);

	names.read = true;
	if ((names.listed = status) != BK_OK) {
		(void)bk_runtime_fail(status, "cannot list the named logs");
		names.unsure = true;
		return;
	}
	names.all = xcalloc(list.nchildren + 1, sizeof(*names.all));
	for (; names.n < list.nchildren; names.n++) {
		struct chain_name *of = &names.all[names.n];

		(void)strlcpy(of->name, list.children[names.n],
		    sizeof(of->name));
		of->status =
		    bk_named_log_lookup(&s->tree, of->name, &of->chain_id);
		if (of->status != BK_OK && of->status != BK_ENONODE)
			names.unsure = true;
	}
	bk_node_fini(&list);
}

const char *
ownership_chain_name(struct bk_runtime *s, int64_t chain_id)
{
	size_t i;

	if (!names.read)
		read_names(s);
	for (i = 0; i < names.n; i++)
		if (names.all[i].chain_id == chain_id)
			return (names.all[i].name);
	return (NULL);
}

int
ownership_report_names(int code)
{
	if (names.listed != BK_OK)
		return (bk_status_exit(names.listed));
	for (size_t i = 0; i < names.n; i++)
		if (store_error(names.all[i].status, SKIP_FORBIDDEN) != BK_OK)
			code = bk_runtime_fail(names.all[i].status, "%s",
			    names.all[i].name);
	return (code);
}

bool
ownership_chain_is_orphan(struct bk_runtime *s, int64_t chain_id)
{
	if (ownership_chain_name(s, chain_id) != NULL)
		return (false);
	doubts.lacks_name |= names.unsure;
	return (!names.unsure);
}

int
ownership_report_doubts(int code)
{
	if (doubts.shard_status != BK_OK)
		code = bk_runtime_fail(doubts.shard_status, "shard %" PRId64,
		    doubts.shard);
	return (doubts.lacks_name ? ownership_report_names(code) : code);
}

/* Cache of the hub shard that was read last. Consecutive ledgers often belong
 * to the same shard. */
static struct {
	bool read;
	int64_t number;
	enum bk_status status;
	struct bk_shard shard;
} last;

static void
read_shard(struct bk_runtime *s, int64_t number)
{
	if (last.read && last.number == number)
		return;
	bk_shard_fini(&last.shard);
	last.read = true;
	last.number = number;
	last.status =
	    bk_shard_read(&s->tree, (uint32_t)number, &last.shard, NULL);
}

const char *
ownership_find_shard(struct bk_runtime *s, int64_t ledger_id,
    const struct bk_ledger_meta *m)
{
	static char text[40];
	int64_t number = bk_ledger_meta_number(m, BK_SHARD_KEY);
	bool in_use;

	if (number < 0 || number >= BK_SHARDS_MAX)
		return (NULL);
	read_shard(s, number);
	in_use = last.status != BK_OK && last.status != BK_ENONODE;
	if (store_error(last.status, SKIP_FORBIDDEN) != BK_OK) {
		doubts.shard_status = last.status;
		doubts.shard = number;
	}
	for (size_t i = 0; i < last.shard.nledgers; i++)
		in_use = in_use || last.shard.ledgers[i].ledger_id == ledger_id;
	(void)snprintf(text, sizeof(text), "shard %" PRId64 " of the hubs",
	    number);
	return (in_use ? text : NULL);
}

static const char *
describe_index(struct bk_runtime *s, int64_t chain_id)
{
	static char text[BK_NAME_MAX + 16];
	const char *name = ownership_chain_name(s, chain_id);

	if (name == NULL)
		return (NULL);
	(void)snprintf(text, sizeof(text), "the index of %s", name);
	return (text);
}

static const char *
find_owner(struct bk_runtime *s, int64_t ledger_id,
    const struct bk_ledger_meta *m)
{
	struct bk_named_log_ledger *ledgers;
	int64_t chain = bk_ledger_chain_id(m);
	const char *name;
	enum bk_status status;
	size_t i, n;
	bool found = false;

	if (bk_index_chain_id(m) >= 0)
		return (describe_index(s, bk_index_chain_id(m)));
	if (chain < 0)
		return (ownership_find_shard(s, ledger_id, m));
	if (ownership_chain_is_orphan(s, chain))
		return (NULL);
	if ((name = ownership_chain_name(s, chain)) == NULL)
		return (OWNERSHIP_UNREADABLE);
	if ((status = named_log_ledgers(s, name, &ledgers, &n)) != BK_OK)
		return (status == BK_ENONAME ? NULL : name);
	for (i = 0; i < n; i++)
		found = found || ledgers[i].ledger_id == ledger_id;
	free(ledgers);
	return (found ? name : NULL);
}

enum bk_status
ownership_find(struct bk_runtime *s, int64_t ledger_id, const char **owner)
{
	struct bk_ledger_meta m;
	enum bk_status status = ledger_read(s, ledger_id, &m, NULL);

	if (status != BK_OK)
		return (status);
	*owner = find_owner(s, ledger_id, &m);
	bk_ledger_meta_fini(&m);
	return (BK_OK);
}
