/*
 * old_keys.h - records the hosts that still use the keys that all clients share, so that
 * "bk-server convert --finish" does not lock one of them out.
 */
#ifndef BK_OLD_KEYS_H
#define BK_OLD_KEYS_H

#include "crypto/trust.h"
#include "meta/ledger/tree.h"

struct bk_old_keys;

/* Start to record. The result is NULL unless the peers file is one of bk-server that
 * lists those keys, or after an error, which is logged. `trust` may be NULL. */
struct bk_old_keys *bk_old_keys_record(const struct bk_tree *tree,
    struct bk_trust *trust);
/* Call this before closing the store. `o` may be NULL. */
void bk_old_keys_stop(struct bk_old_keys *o);

#endif
