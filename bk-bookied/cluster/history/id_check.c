/*
 * id_check.c - detects that the cluster's metadata was restored from an old
 * backup.
 *
 * The check looks for local ledgers, including deleted ones, with ids that the
 * cluster's id counter has not issued yet. If such a ledger has no metadata,
 * the metadata is out of date. If it has metadata, a client chose its id
 * explicitly, and nothing is wrong.
 */
#include "bk-bookied/cluster/history/id_check.h"

#include "base/log/log.h"
#include "bk-bookied/store/store.h"

#include <inttypes.h>
#include <stdlib.h>

/* Limit on metadata lookups per check, so that the check does not delay the
 * startup. Each local ledger with an id beyond the cluster's id counter needs a
 * lookup, and there can be many if clients choose their own ids. */
#define LOOKUPS_MAX 100

/* Advance the counter past the highest of the ascending `ids` that it has not
 * issued and that has no metadata. */
static enum bk_status
check(const struct bk_tree *tree, const int64_t *ids, size_t n)
{
	struct bk_ledger_meta m;
	int64_t counter;
	enum bk_status status = bk_id_counter_read(tree, &counter);

	if (status != BK_OK)
		return (status);
	while (n > 0 && ids[n - 1] > bk_id_counter_reach(tree, counter))
		n--;
	for (int i = 0; status == BK_OK || status == BK_EBADMETA; i++) {
		if (n == 0 || i == LOOKUPS_MAX || ids[--n] < counter)
			return (BK_OK);
		status = bk_ledger_read(tree, ids[n], BK_NO_WATCH, &m, NULL);
		bk_ledger_meta_fini(&m);
	}
	if (status != BK_ENOLEDGER)
		return (status);
	if ((status = bk_id_counter_advance(tree, ids[n], &counter)) == BK_OK)
		bk_log(BK_LOG_WARNING,
		    "ledger %" PRId64 " is newer than the cluster's "
		    "metadata, which was probably restored from a "
		    "backup; advanced the ledger id counter to %" PRId64 " "
		    "so that no id is issued twice; see RESTORING "
		    "METADATA in bk-operate(7)",
		    ids[n], counter);
	return (status);
}

void
id_check(const struct bk_tree *tree, struct store *store)
{
	enum bk_status status;
	int64_t *ids;
	size_t n;

	/* List the local ledgers before reading the id counter. In the opposite
	 * order, a ledger created between the two steps would seem to have an
	 * id that the counter has not issued. */
	store_used_ids(store, &ids, &n);
	status = check(tree, ids, n);
	free(ids);
	if (status != BK_OK && status != BK_ECANCELED)
		bk_log(BK_LOG_WARNING,
		    "cannot check or advance the ledger id counter: %s; "
		    "if the metadata was restored from a backup, run "
		    "'bk-ledger cluster restored' so that no ledger id "
		    "is issued twice",
		    bk_status_text(status));
}
