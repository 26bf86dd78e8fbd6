/*
 * surplus.c - the last checks before a surplus copy is freed.
 *
 * A repair copies entries to a bookie before it lists that bookie, so its
 * unfinished copy looks like a surplus one. Three rules keep that copy:
 *
 * - The metadata is read again under the ledger's repair lock.
 * - No recovery add may have arrived since the copy was first seen to be
 *   surplus. This covers a lock that expires, and Apache's "recover" command,
 *   which takes no lock.
 * - The ledger stays in limbo afterwards. If the metadata lists this bookie
 *   again, limbo_repair.c has any missing entries restored.
 */
#include "bk-bookied/cluster/collection/surplus.h"

#include "base/log/log.h"
#include "bk-bookied/store/store.h"
#include "client/core/lost.h"
#include "meta/bookie/registry.h"
#include "meta/underrep/underrep.h"

#include <inttypes.h>

enum bk_status
surplus_check_members(const struct bk_tree *tree,
    const struct bk_ledger_meta *m)
{
	enum bk_status status = BK_OK;

	for (size_t i = 0; i < m->nfragments && bk_fragment_needed(m, i); i++)
		for (int k = 0; k < m->ensemble_size && status == BK_OK; k++)
			status = bk_registration_stat(tree,
			    m->fragments[i].bookies[k], NULL);
	return (status);
}

/* If entries were given up while this bookie was away, it may have their only
 * copy. */
static bool
has_given_up(const struct bk_ledger_meta *m)
{
	return (bk_ledger_meta_custom(m, BK_LOST_KEY) != NULL ||
	    bk_ledger_meta_custom(m, BK_LOST_END_KEY) != NULL);
}

/* Return BK_OK if the ledger can do without this bookie, and BK_EHELD if not. */
static enum bk_status
check_unneeded(const struct history_config *c, int64_t ledger_id)
{
	struct bk_ledger_meta m;
	struct bk_mark mark;
	enum bk_status status = bk_underrep_read(c->tree, ledger_id, &mark);

	bk_mark_fini(&mark);
	if (status != BK_ENONODE)
		return (status == BK_OK || status == BK_EBADMETA ? BK_EHELD :
								   status);
	status = bk_ledger_read(c->tree, ledger_id, BK_NO_WATCH, &m, NULL);
	if (status == BK_OK)
		status = m.state != BK_LEDGER_CLOSED || has_given_up(&m) ||
			bk_ledger_meta_needs_bookie(&m, c->bookie_id) ?
		    BK_EHELD :
		    surplus_check_members(c->tree, &m);
	bk_ledger_meta_fini(&m);
	/* With BK_EINVAL, the ledger lists a bookie whose id cannot be the name of a node. */
	return (status == BK_ENONODE || status == BK_ENOLEDGER ||
		    status == BK_EBADMETA || status == BK_EINVAL ?
		BK_EHELD :
		status);
}

static bool
discard(struct store *store, int64_t ledger_id)
{
	enum bk_status status = store_discard(store, ledger_id);

	if (status == BK_OK)
		bk_log(BK_LOG_INFO,
		    "ledger %" PRId64 ": removed its entries because other "
		    "bookies have replaced this one",
		    ledger_id);
	else
		bk_log(BK_LOG_WARNING,
		    "ledger %" PRId64 ": cannot remove the surplus copy: %s",
		    ledger_id, bk_status_text(status));
	return (status == BK_OK);
}

enum bk_status
surplus_free(const struct history_config *c, int64_t ledger_id, int64_t since,
    const bool *is_outdated, bool *freed)
{
	/* This first check avoids a write to the store for a copy that is kept. */
	enum bk_status status = check_unneeded(c, ledger_id);

	*freed = false;
	if (status != BK_OK)
		return (status == BK_EHELD ? BK_OK : status);
	status = bk_underrep_lock(c->tree, ledger_id, c->bookie_id);
	if (status == BK_EHELD)
		return (BK_OK);
	if (status == BK_OK)
		status = bk_node_sync(c->tree->meta, c->tree->root);
	if (status == BK_OK)
		status = check_unneeded(c, ledger_id);
	if (status == BK_OK && !*is_outdated &&
	    store_recovery_time(c->store, ledger_id) < since)
		*freed = discard(c->store, ledger_id);
	if (bk_underrep_unlock(c->tree, ledger_id) != BK_OK)
		bk_underrep_abandon(c->tree, ledger_id);
	return (status == BK_EHELD ? BK_OK : status);
}
