/*
 * store.h - stores the ledgers of an export as new ledgers of a staged log.
 *
 * Each exported ledger becomes a new ledger with the same entry ids, times and
 * custom metadata.
 */
#ifndef LEDGER_STORE_H
#define LEDGER_STORE_H

#include "bk-ledger/transfer/input.h"
#include "bk-ledger/transfer/staging.h"

#include "client/core/client.h"

/* Block while the rest of the input is stored, and append its ledgers to `staging`.
 * An error of the input ends the call too, and is left in in->code. */
enum bk_status store_ledgers(struct bk_client *c, struct input *in,
    const struct bk_chain *settings, struct staging *staging);

#endif
