/* server_retention.h - finds the default retention that a cluster's server gives to new logs. */
#ifndef LEDGER_BACKUP_SERVER_RETENTION_H
#define LEDGER_BACKUP_SERVER_RETENTION_H

#include "connect/runtime.h"
#include "meta/ledger/default_retention.h"

/* Return whether the cluster has a server with defaults. The clients of a ZooKeeper without
 * a gate have only their own settings. */
bool server_retention_applies(const struct bk_runtime *s);
/* Get the defaults that are in effect, including those of an earlier restore, blocking. */
enum bk_status server_retention_read(const struct bk_runtime *s,
    struct bk_default_retention *d);

#endif
