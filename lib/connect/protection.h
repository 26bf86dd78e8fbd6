/*
 * protection.h - report ZooKeeper credentials that do not protect the cluster.
 *
 * "bk-ledger cluster protect" changes the node LAYOUT last, so that one node
 * shows whether the command has completed.
 */
#ifndef BK_PROTECTION_H
#define BK_PROTECTION_H

#include "meta/ledger/ledger_tree.h"

#define BK_PROTECTED_LAST "/LAYOUT"
/* This node exists if the cluster's credentials also protect ZooKeeper's built-in nodes. */
#define BK_DEDICATED_PATH "-bk/dedicated"

/* If auth-file is set but the cluster is open or uses the embedded store, log a
 * warning. That happens before any later call to the store completes. */
void bk_protection_warn(const struct bk_tree *tree);
/* Log the warning that everybody can change the node `path`. */
void bk_protection_warn_open(const char *path);

/* Check the cluster URI, which may be NULL, and the credentials for a daemon's
 * -t option. With credentials, connect to ZooKeeper briefly. Return EX_OK or,
 * if the daemon could not start, EX_CONFIG. */
int bk_protection_test(const char *cluster);

#endif
