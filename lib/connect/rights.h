/*
 * rights.h - checks a command's rights before it changes the metadata store.
 *
 * The bookies that have a peers file decide; see client/core/permission.h. If
 * the cluster has none, all checks together cost one metadata read. Each
 * function blocks, and returns EX_OK or logs an error and returns the exit
 * status. The runtime may be NULL if there is no cluster.
 */
#ifndef BK_CONNECT_RIGHTS_H
#define BK_CONNECT_RIGHTS_H

#include "connect/runtime.h"

/* Check a change to the named log `name`, or to any log or ledger if `name` is
 * NULL. Such a change can destroy entries, so it is refused if the cluster uses
 * rights and no bookie responds. */
int bk_require_log(struct bk_runtime *s, enum bk_intent intent,
    const char *name);
/* Like bk_require_log(), for creating or ending a log. A refusal names the right `add`. */
int bk_require_log_state(struct bk_runtime *s, const char *name);
/* Like bk_require_log(), for the log to which a ledger belongs. A ledger that
 * does not exist passes the check. */
int bk_require_ledger(struct bk_runtime *s, enum bk_intent intent,
    int64_t ledger_id);
/* Check the creation of an empty ledger that is labelled with the log `name`,
 * which may be "". A client that does not authenticate passes the check,
 * because it may prepare the ledger for a writer that does. */
int bk_require_new_ledger(struct bk_runtime *s, const char *name);
/* Check a change that concerns the whole cluster. It is permitted if no bookie
 * responds, because clusters are restored and destroyed in that state. */
int bk_require_cluster(struct bk_runtime *s, enum bk_intent intent);
/* Return whether the bookies keep this program from reading the hubs' ledgers. */
bool bk_is_barred_from_hubs(struct bk_runtime *s);

#endif
