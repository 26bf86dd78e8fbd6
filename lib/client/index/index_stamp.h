/*
 * index_stamp.h - the stamp that lets a search trust an index without reading the
 * metadata of the indexed ledgers.
 *
 * An update stamps an index after it has compared the table with that metadata, and has
 * found nothing that a reader would report. The stamp is a hash of the table's ledgers
 * and of the log's epoch. The epoch changes if the log is deleted and loaded again, and
 * with each bk_index_void_stamps() or forced deletion in the cluster.
 *
 * Apache's tools can change a ledger within an epoch. An update therefore
 * trusts a stamp only for a day, and then repeats the comparison.
 */
#ifndef BK_INDEX_STAMP_H
#define BK_INDEX_STAMP_H

#include "client/index/index_format.h"
#include "meta/ledger/ledger_tree.h"

#define BK_INDEX_NO_STAMP (-1)

/* Compute the epoch from the stats of the log's name node and of BK_FORCED_PATH. The stat of
 * a missing node is all zeros. */
uint64_t bk_index_epoch_of(const struct bk_node_stat *log,
    const struct bk_node_stat *forced);
/* This call blocks. An update must make it before it reads the ledgers' metadata. */
enum bk_status bk_index_epoch(const struct bk_tree *tree, const char *name,
    uint64_t *epoch);
/* Compute a stamp. A table whose ledger ids do not ascend gets BK_INDEX_NO_STAMP. */
int64_t bk_index_stamp(const struct bk_index_table *t, uint64_t epoch);
/* Return the stamp in the metadata of an index, or BK_INDEX_NO_STAMP. */
int64_t bk_index_stamp_get(const struct bk_ledger_meta *m);
/* Return whether the comparison behind the stamp was made within a day of `now_ms`. */
bool bk_index_stamp_is_recent(const struct bk_ledger_meta *m, int64_t now_ms);
/* Store or remove the stamp of an index, blocking. The index may have been deleted. */
enum bk_status bk_index_stamp_set(const struct bk_tree *tree, int64_t ledger_id,
    int64_t stamp, int64_t compared_ms);
/* Change the epoch of all logs, blocking, because a closed ledger is being replaced or
 * is losing entries. A call before the change covers a crash, and one after it covers a
 * concurrent update. */
enum bk_status bk_index_void_stamps(const struct bk_tree *tree);

#endif
