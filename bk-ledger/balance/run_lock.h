/*
 * run_lock.h - lets only one process balance a cluster at a time.
 *
 * Two plans for the same imbalance would together move twice as much. The lock is an
 * ephemeral node, and no entry depends on it. All functions block.
 */
#ifndef LEDGER_BALANCE_RUN_LOCK_H
#define LEDGER_BALANCE_RUN_LOCK_H

#include "meta/underrep/underrep.h"

/* Take the lock for the process named `who`. If another one still has it after `wait`
 * ns, return BK_EHELD and store that process's name in `owner`. */
enum bk_status balance_lock(const struct bk_tree *tree, const char *who,
    int64_t wait, char owner[BK_OWNER_MAX]);
/* Return BK_ESESSION if this process has lost the lock. */
enum bk_status balance_check_lock(const struct bk_tree *tree);
void balance_unlock(const struct bk_tree *tree);

#endif
