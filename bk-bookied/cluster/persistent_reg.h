/*
 * persistent_reg.h - a bookie registration that outlives the bookie's session
 * with the metadata store.
 *
 * This module implements --stay-listed, for a bookie that exits when idle and
 * is restarted by the next connection. The bookie stays listed even if its
 * machine fails.
 */
#ifndef BOOKIE_PERSISTENT_REG_H
#define BOOKIE_PERSISTENT_REG_H

#include "meta/ledger/ledger_tree.h"

struct persistent_reg;

/*
 * Create or take over a persistent node in the list of writable or read-only
 * bookies. state(arg, status) is called with the result of each update of the
 * registration. The payload is copied. Return NULL if memory runs out.
 */
struct persistent_reg *persistent_reg_new(const struct bk_tree *tree,
    const char *bookie_id, struct bk_bytes payload, bool readonly,
    bk_done_cb *state, void *arg);
/* Move the bookie between the lists of writable and read-only bookies. The new
 * node is created before the old one is removed. */
void persistent_reg_mode(struct persistent_reg *l, bool readonly);
/* Free l, which may be NULL, and leave the node in place. Call this only after
 * the metadata store is closed, so that no callback is outstanding. */
void persistent_reg_free(struct persistent_reg *l);

#endif
