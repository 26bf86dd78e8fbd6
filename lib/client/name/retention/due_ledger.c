/* due_ledger.c - examines the last ledger of a log, using only the metadata store. */
#include "client/name/retention/due_ledger.h"

#include "base/os/clock.h"
#include "client/core/lost.h"
#include "client/ledger/parked.h"

enum bk_status
bk_due_ledger_find(const struct bk_tree *tree, const char *name,
    struct bk_chain *chain, struct bk_due_ledger *due)
{
	struct bk_chain_snapshot at;
	struct bk_node_stat stat;
	struct bk_ledger_meta m;
	struct bk_parked note;
	enum bk_status status;
	int64_t id;

	*due = (struct bk_due_ledger){.id = -1};
	if ((status = bk_named_log_lookup(tree, name, &id)) != BK_OK ||
	    (status = bk_chain_read(tree, id, BK_NO_WATCH, &at)) != BK_OK)
		return (status);
	*chain = at.chain;
	if ((id = bk_chain_last_ledger(&at)) == -1)
		return (BK_OK);
	status = bk_ledger_stat(tree, id, BK_NO_WATCH, &m, &stat);
	/* An interrupted attempt to close the ledger leaves it in recovery. */
	if (status == BK_OK && bk_parked_decode(&m, &note) &&
	    (bk_parked_is_due(&m, chain, bk_wall_ms()) ||
		(m.state == BK_LEDGER_IN_RECOVERY && !bk_is_restored_open(&m))))
		*due = (struct bk_due_ledger){id, note.last_entry,
		    stat.modified_ms};
	bk_ledger_meta_fini(&m);
	/* An unreadable last ledger must not keep the others from expiring. */
	return (bk_response_lost(status) || status == BK_ECANCELED ? status :
								     BK_OK);
}
