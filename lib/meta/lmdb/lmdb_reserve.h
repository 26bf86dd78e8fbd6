/*
 * lmdb_reserve.h - keeps disk space in reserve for the embedded metadata store.
 *
 * LMDB needs new pages even to delete a node, so on a full disk nothing could
 * be deleted to free space. The reserve consists of blocks that are allocated
 * beyond the end of data.mdb, where no other file can take them.
 */
#ifndef BK_LMDB_RESERVE_H
#define BK_LMDB_RESERVE_H

#include "meta/lmdb/lmdb_store.h"

/* Preallocate disk space for the store, if the disk has room. Return false if
 * the disk is nearly full. The caller must then refuse new data, so that the
 * remaining space suffices for deleting nodes. The caller must hold the writer
 * lock. */
bool bk_lmdb_reserve(struct bk_lmdb *store);

#endif
