/*
 * history.h - detects that the metadata store was replaced or restored from a
 * backup, so that garbage collection does not mistake lost metadata for deleted
 * ledgers.
 *
 * A ledger's metadata is created before its first entry arrives. After each new
 * ledger, the bookie updates its history node in the metadata store. A store
 * that has the latest update has therefore had metadata for every local ledger,
 * and missing metadata means that the ledger was deleted.
 *
 * If the store lacks the latest update, the local ledgers become "suspect":
 * their metadata may be missing although nobody deleted them. If the bookie
 * itself has not made the update yet, only the newest ledgers can become
 * suspect. A restored store may also have given their ids to other ledgers; see
 * reused_ids.h. See bk-disk(5) for the rules and the formats.
 */
#ifndef BOOKIE_HISTORY_H
#define BOOKIE_HISTORY_H

#include "bk-bookied/cluster/history/ids.h"
#include "meta/ledger/ledger_tree.h"

struct history;
struct store;

struct history_config {
	const struct bk_tree *tree;
	struct store *store;
	const char *bookie_id;
	const char *instance_id; /* The cluster's instance id, or NULL. */
	/* The directory of HISTORY, the local file that records the last
	 * confirmed update of the history node. */
	const char *dir;
	/* Let the first check discard the ledgers whose ids were reused. */
	bool accepts_damage;
	/* Called with BK_EDAMAGE if such ledgers remain. The bookie must then exit. */
	void (*refused)(void *arg, enum bk_status status);
	void *arg;
};

/* Create a history object. It calls `suspected` whenever it finds that the metadata of some
 * local ledgers may have been lost. The objects that `config` points to must outlive the
 * history object. Return NULL if its fiber cannot be started. */
struct history *history_new(const struct history_config *config,
    void (*suspected)(void *arg), void *arg);
/*
 * Stop using the ledger storage, so that it can be closed. A pending update of
 * the history node is still sent to the metadata store.
 */
void history_stop(struct history *h);
/* Free `h`, which may be NULL. */
void history_free(struct history *h);

/*
 * Check whether the metadata store was restored or replaced, blocking. Return
 * BK_ECONFIG if the store is empty or belongs to another cluster, and
 * BK_EDAMAGE if ledger ids were reused. Only one caller may wait at a time. The
 * check succeeds even if the store is full.
 */
enum bk_status history_check(struct history *h);
/* Call history_ledger_added() when this bookie creates a ledger, and
 * history_reconnected() after each reconnection to the metadata store. */
void history_ledger_added(struct history *h, int64_t ledger_id);
void history_reconnected(struct history *h);
/* Update the history node, so that a restore to an earlier time is noticed. */
void history_touch(struct history *h);

bool history_is_suspect(const struct history *h, int64_t ledger_id);
/* Return whether any ledger is suspect, including an unknown one in a preserved entry log. */
bool history_has_suspects(const struct history *h);
/*
 * Replace the set of suspect ledgers, whose metadata may have been lost, with
 * the ledgers in `kept`. `local` lists all local ledgers, and must include
 * every ledger in `kept`. The unknown ledgers in a preserved entry log stay
 * suspect unless the operator has confirmed that the metadata is complete.
 */
void history_narrow(struct history *h, struct ids local, struct ids kept,
    bool is_confirmed);

/* Return BK_OK if the bookie has a history node, and BK_ENONODE if not, blocking. */
enum bk_status history_exists(const struct bk_tree *tree,
    const char *bookie_id);
/* Copy the history node of a renamed bookie to its new id, blocking. */
enum bk_status history_rename(const struct bk_tree *tree, const char *old_id,
    const char *new_id);

#endif
