/*
 * reused_ids.h - finds the local ledgers whose ids a restored metadata store has given
 * to other ledgers. A client that asked for one of those would get the wrong entries.
 *
 * A store whose history node predates the bookie's last update is an older copy. A ledger
 * whose transaction precedes that of the node was in the copy, whatever its time is.
 * Later transactions cannot be ordered against the lost ones, because the restored store
 * issues their numbers again. The bookie therefore also records the latest creation time
 * of the ledgers that it receives. Only a ledger with a later time has a reused id.
 */
#ifndef BOOKIE_REUSED_IDS_H
#define BOOKIE_REUSED_IDS_H

#include "bk-bookied/cluster/history/history.h"
#include "bk-bookied/cluster/history/history_format.h"

/* Look up all local ledgers in a store that has lost the update `lost`, blocking.
 * `kept_zxid` is the transaction of the last update that the store still has. If any ledgers
 * have reused ids, discard their entries if `may_discard` is true, and otherwise log the
 * remedy and return BK_EDAMAGE. The ledger storage is not used once *is_stopped is true. */
enum bk_status reused_ids_check(const struct history_config *c,
    const struct history_file *lost, uint64_t kept_zxid, bool may_discard,
    const bool *is_stopped);
/* Set *ms to the latest creation time of those ledgers in `ids` that the store created after
 * the transaction `after_zxid`, or to 0. This blocks, and omits deleted and malformed ledgers.
 * It fails if the store does not respond. */
enum bk_status reused_ids_latest_creation(const struct bk_tree *tree,
    const int64_t *ids, size_t n, uint64_t after_zxid, int64_t *ms);

#endif
