/*
 * watch.h - delivers a ledger's metadata now and after every change until it is closed.
 * The module recovers from expired sessions and lost responses by itself.
 */
#ifndef BK_LEDGER_WATCH_H
#define BK_LEDGER_WATCH_H

#include "client/core/client.h"

struct bk_ledger_watch;
typedef void bk_ledger_watch_cb(void *arg, enum bk_status status,
    const struct bk_ledger_meta *m, int32_t version);

/*
 * Start watching a ledger. Return NULL if out of memory.
 *
 * cb runs from the event loop and must not free the watch. It gets BK_OK with
 * metadata that is valid during the call, ENOLEDGER if the ledger was deleted,
 * EBADMETA if the metadata cannot be parsed, or EMOVED if the cluster has moved.
 * Other errors are retried.
 */
struct bk_ledger_watch *bk_ledger_watch_new(struct bk_client *c,
    int64_t ledger_id, bk_ledger_watch_cb *cb, void *arg);
/* Stop the callbacks and free the watch. Accepts NULL. */
void bk_ledger_watch_free(struct bk_ledger_watch *w);

#endif
