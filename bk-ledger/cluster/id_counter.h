/*
 * id_counter.h - blocking access to the counter that allocates ledger ids.
 *
 * Both functions report any failure and return an exit status.
 */
#ifndef LEDGER_ID_COUNTER_H
#define LEDGER_ID_COUNTER_H

#include "connect/runtime.h"

int id_counter_read(struct bk_runtime *s, int64_t *counter);
/* Advance the ledger id counter well past `id`, so that a cluster restored from
 * a backup does not reuse ids that were issued after the backup was taken. */
int id_counter_advance(struct bk_runtime *s, int64_t id);

#endif
