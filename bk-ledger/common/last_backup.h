/*
 * last_backup.h - the cluster's record of its last good backup.
 *
 * The record is one metadata node, which holds a Unix time in milliseconds as decimal
 * digits. Only monitoring reads it. Dumps and backups omit it, because a restored cluster
 * has had no backup yet.
 */
#ifndef LEDGER_LAST_BACKUP_H
#define LEDGER_LAST_BACKUP_H

#include "meta/ledger/ledger_tree.h"

#define LAST_BACKUP_PATH "-bk/last-backup"

#define LAST_BACKUP_NONE (-1)
/* The record exists, but is corrupt or may not be read. This is the oldest possible time,
 * so that an alert on the age fires. */
#define LAST_BACKUP_UNREADABLE 0

/* Record that a backup has just been completed. A failure is only logged. */
void last_backup_record(const struct bk_tree *tree);
/* Set *time_ms to the recorded time, or to one of the two values above. */
enum bk_status last_backup_read(const struct bk_tree *tree, int64_t *time_ms);
/* Copy the record to the store to which the cluster has moved, unless that store has one.
 * A failure is only logged. */
void last_backup_move(const struct bk_tree *from, const struct bk_tree *to);
enum bk_status last_backup_forget(const struct bk_tree *tree);

#endif
