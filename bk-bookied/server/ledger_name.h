/*
 * ledger_name.h - the name that a ledger was made for, asked when a peer may add or
 * read by name only (bk(7), Keys and peers). The ledger's record in the metadata
 * store says it, and never says another one, so what was learnt is kept.
 */
#ifndef BOOKIE_LEDGER_NAME_H
#define BOOKIE_LEDGER_NAME_H

#include "meta/ledger/ledger_tree.h"

struct ledger_names;

/* known(arg) is called from the loop when something is known that was asked for.
 * NULL with errno ENOMEM. */
struct ledger_names *ledger_names_new(const struct bk_tree *tree,
    void (*known)(void *arg), void *arg);
/* To be called when the metadata store is closed. NULL is fine. */
void ledger_names_free(struct ledger_names *n);

/* BK_OK with the name, empty if it has none, until the next call. ECANCELED: not
 * known yet; ask again inside of each known(). EUA: there is no such ledger.
 * ETOOMANY: it cannot be told now. */
enum bk_status ledger_name(struct ledger_names *n, int64_t ledger_id,
    struct bk_bytes *name);

#endif
