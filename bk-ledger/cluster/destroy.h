/* destroy.h - deletes the metadata of a ZooKeeper-based cluster. */
#ifndef LEDGER_DESTROY_H
#define LEDGER_DESTROY_H

#include "tool/connect/session.h"

/* Delete the cluster's metadata and print its id. The cluster must have this id
 * and no running bookie or hub. Ask for confirmation unless yes or dry_run is
 * set. Return an exit status. */
int destroy_cluster(struct bk_session *s, const char *id, bool yes,
    bool dry_run);

#endif
