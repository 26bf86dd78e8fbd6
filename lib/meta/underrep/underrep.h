/*
 * underrep.h - Apache BookKeeper's under-replication tree.
 *
 * The tree has a node, called a mark, for each ledger that lacks replicas, and
 * a lock node for each ledger that is being repaired. It also records whether
 * repair is enabled, and which process is the auditor, the one that looks for
 * ledgers to repair. Apache's autorecovery reads and writes the same nodes.
 * The functions that return an enum bk_status block, and follow the rules for
 * retries in ledger_tree.h.
 */
#ifndef BK_UNDERREP_H
#define BK_UNDERREP_H

#include "meta/ledger/ledger_tree.h"
#include "meta/ledger/mark_node.h"

/* Suffixes for bk_tree_path(). Repair is disabled while the first node exists, and the
 * second holds the time at which it resumes. The third holds the lost-delay. */
#define BK_UNDERREP_DISABLE "/underreplication/disable"
#define BK_UNDERREP_UNTIL "-bk/replication-off"
#define BK_UNDERREP_DELAY "/underreplication/lostBookieRecoveryDelay"

/* Create the base nodes of the under-replication tree. Call this once before
 * any other function in this header. Return BK_ECONFIG if the tree exists with
 * an unsupported layout. */
enum bk_status bk_underrep_open(const struct bk_tree *tree);

/* The record that marks a ledger as under-replicated. */
struct bk_mark {
	int64_t ledger_id;
	/* Ids of the bookies that are suspected to have lost their replicas. */
	char **missing;
	size_t nmissing;
	/* When the ledger was marked, by the wall clock of the process that
	 * marked it, or 0 if unknown. */
	int64_t ctime_ms;
	/* When the mark's node was created, by the clock of the metadata
	 * store. */
	int64_t created_ms;
	int32_t version;
};

/* Mark a ledger as under-replicated, or add bookies to its existing mark.
 * now_ms is the wall clock time, stored for display. Return
 * BK_EBADMETA if the existing mark is invalid. */
enum bk_status bk_underrep_mark(const struct bk_tree *tree, int64_t ledger_id,
    const char *const *missing, size_t nmissing, int64_t now_ms);
/* Read a ledger's under-replication mark. The caller frees it with
 * bk_mark_fini(); it is empty after a failure. Return
 * BK_ENONODE if the ledger is not marked. */
enum bk_status bk_underrep_read(const struct bk_tree *tree, int64_t ledger_id,
    struct bk_mark *mark);
void bk_mark_fini(struct bk_mark *mark);
/* List the marked ledgers in no particular order. The caller frees *ids, which
 * is NULL after a failure. */
enum bk_status bk_underrep_list(const struct bk_tree *tree, int64_t **ids,
    size_t *n);

/* The size of a buffer for the name of a lock owner or of the auditor. */
#define BK_OWNER_MAX 256

/* Take the repair lock of a ledger, or return BK_EHELD if another session has
 * it. The lock is an ephemeral node. While it exists, bookies do not
 * garbage-collect replicas of the ledger. `who` names the owner for display. */
enum bk_status bk_underrep_lock(const struct bk_tree *tree, int64_t ledger_id,
    const char *who);
/* Check the repair lock. Return BK_OK if this session owns it, BK_EHELD if
 * another session does, and BK_ENONODE if it is free. */
enum bk_status bk_underrep_check_lock(const struct bk_tree *tree,
    int64_t ledger_id);
enum bk_status bk_underrep_unlock(const struct bk_tree *tree,
    int64_t ledger_id);
/* Like bk_underrep_unlock(), but do not wait. Use this in a cancelled fiber. */
void bk_underrep_abandon(const struct bk_tree *tree, int64_t ledger_id);
/* Read the name of a repair lock's owner. Return BK_ENONODE if the lock is
 * free. */
enum bk_status bk_underrep_lock_owner(const struct bk_tree *tree,
    int64_t ledger_id, char who[BK_OWNER_MAX]);

/*
 * Whether ledger repair is disabled for the cluster, and until when.
 *
 * Apache BookKeeper disables repair while the node "disable" exists. This
 * project adds a second node, with the wall clock time at which repair resumes.
 * bk_underrep_switch() reads both nodes, and enables repair again if that time
 * has passed. Call it before repairing. A wrong clock can cause extra repair
 * work, but no data loss.
 */
struct bk_underrep_switch {
	bool off;
	/* When repair resumes, in ms since the epoch; 0 if it stays
	 * disabled. */
	int64_t until_ms;
};
enum bk_status bk_underrep_switch(const struct bk_tree *tree, int64_t now_ms,
    struct bk_underrep_switch *s);
/* Disable repair until the time `until_ms`, in ms since the epoch. If until_ms
 * is 0, enable repair. */
enum bk_status bk_underrep_set_switch(const struct bk_tree *tree,
    int64_t until_ms);

/* Read or set the number of seconds that the auditor waits before it starts
 * repairs after one bookie is lost. The read returns BK_ENONODE if the delay
 * was never set; *seconds is -1 after any failure. As a special case, setting the
 * delay to the value that it already has makes the auditor search for
 * under-replicated ledgers immediately. */
enum bk_status bk_underrep_delay(const struct bk_tree *tree, struct bk_watch w,
    int64_t *seconds);
enum bk_status bk_underrep_set_delay(const struct bk_tree *tree,
    int64_t seconds);

/* Read or set when the auditor last checked all ledgers, in ms since the epoch.
 * The read returns BK_ENONODE if there has been no such check; *then_ms is -1
 * after any failure. */
enum bk_status bk_underrep_last_check(const struct bk_tree *tree,
    int64_t *then_ms);
enum bk_status bk_underrep_set_last_check(const struct bk_tree *tree,
    int64_t now_ms);

/*
 * Take part in the election of the cluster's auditor. Apache's autorecovery
 * processes may be candidates too. chosen() is called with true when this
 * process becomes the auditor, and with false when it stops being the auditor.
 * Freeing the struct withdraws this process from the election, and no callback
 * runs after that. chosen() must not free it. Free it before closing the store.
 */
struct bk_election;
struct bk_election *bk_election_new(const struct bk_tree *tree, const char *who,
    void (*chosen)(void *arg, bool auditor), void *arg);
/* Enter the auditor election again. Call this after BK_META_NEW_SESSION,
 * because the ephemeral node that made this process a candidate is gone. */
void bk_election_renew(struct bk_election *e);
void bk_election_free(struct bk_election *e);
/* Read the name of the auditor. Return BK_ENONODE if there is none. */
enum bk_status bk_election_auditor(const struct bk_tree *tree,
    char who[BK_OWNER_MAX]);

#endif
