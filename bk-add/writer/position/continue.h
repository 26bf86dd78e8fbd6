/* continue.h - renews the position in a parked ledger, for --reuse-ledger. */
#ifndef ADD_CONTINUE_H
#define ADD_CONTINUE_H

#include "meta/codec/ledger_meta.h"

/* Return whether the entries of the new ledger `next` can be added to the ledger `parked`
 * instead: neither is filled from a file, or they are adjacent ranges of one generation.
 * If so, move the position in `next` back to the first entry of `parked`. */
bool position_continue(const struct bk_ledger_meta *parked,
    struct bk_ledger_meta *next);

#endif
