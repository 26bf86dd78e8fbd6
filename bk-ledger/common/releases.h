/* releases.h - which releases can use the cluster; see meta/chain/lag_permission.h. */
#ifndef LEDGER_RELEASES_H
#define LEDGER_RELEASES_H

#include "connect/runtime.h"

/* The kind of the record that carries the permission in a dump or a backup. */
#define LAG_RECORD "lag"

/* Find the oldest release that can use the cluster. A hub shard that cannot be read in time
 * counts as having the newest format. The runtime must have the registry. */
enum bk_status releases_oldest(struct bk_runtime *s, const char **release);

/* Call `visit` for each registered bookie and hub whose release does not support lagged
 * ledgers. `server` describes it for a message, as in "bookie b1". A bookie whose
 * registration cannot be read counts only with `includes_unknown`. */
typedef void releases_visitor(void *arg, const char *server);
enum bk_status releases_each_older_server(struct bk_runtime *s,
    bool includes_unknown, releases_visitor *visit, void *arg);

/* The functions below report their errors, and return an exit status. */

/* Allow lagged ledgers, unless a server of an older release is registered. */
int releases_upgrade(struct bk_runtime *s, bool yes, bool dry_run);
/* Fail unless the cluster allows lagged ledgers, which `input` has. */
int releases_require_lag(struct bk_runtime *s, const char *input);

#endif
