/* destroy.h - deletes the metadata of a ZooKeeper-based cluster. */
#ifndef LEDGER_DESTROY_H
#define LEDGER_DESTROY_H

#include "connect/runtime.h"

/* Delete the cluster's metadata and print its id. The cluster's id must equal
 * `id`, and no bookie or hub may be running. Ask for confirmation unless `yes`
 * or `dry_run` is true. Return an exit status. */
int destroy_cluster(struct bk_runtime *s, const char *id, bool yes,
    bool dry_run);

#endif
