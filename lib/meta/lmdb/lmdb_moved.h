/*
 * lmdb_moved.h - retires an embedded store whose cluster has moved to ZooKeeper.
 *
 * Two stores with the same cluster id would issue the same ledger ids, and each
 * would lack the other's ledgers. A store therefore cannot be opened while its
 * directory has the file "moved", which holds the cluster's new URI. A client that
 * has it open looks for the file periodically and before each commit, and then fails.
 */
#ifndef BK_LMDB_MOVED_H
#define BK_LMDB_MOVED_H

#include "base/status.h"

/* The interval between two periodic checks for that file. */
#define BK_LMDB_MOVED_POLL (2 * BK_SECOND)

/* Create that file durably. Return 0, or -1 with errno. */
int bk_lmdb_mark_moved(const char *dir, const char *uri);
/* Return BK_OK, or BK_EMOVED with a message in *why if the file exists. */
enum bk_status bk_lmdb_check_moved(const char *dir, const char **why);

#endif
