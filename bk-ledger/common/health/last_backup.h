/*
 * last_backup.h - the cluster's records of its last good backup and of a later failure.
 *
 * Each record is one metadata node, which holds a Unix time in milliseconds as decimal
 * digits. Only monitoring reads them, and dumps and backups omit them.
 *
 * A backup that is killed cannot record its failure. Each attempt therefore creates that
 * record when it begins, together with an ephemeral node. No failure is reported while
 * that node exists.
 *
 * An incomplete backup counts as a failure. A further record with the same time tells it from
 * other failures.
 */
#ifndef LEDGER_LAST_BACKUP_H
#define LEDGER_LAST_BACKUP_H

#include "meta/ledger/ledger_tree.h"

#define LAST_BACKUP_PATH "-bk/last-backup"
#define FAILED_BACKUP_PATH "-bk/failed-backup"
#define INCOMPLETE_BACKUP_PATH "-bk/incomplete-backup"
#define BACKING_UP_PATH "-bk/backing-up"

#define LAST_BACKUP_NONE (-1)
/* The record exists, but is corrupt or may not be read. This is the oldest possible time,
 * so that an alert on the age fires. */
#define LAST_BACKUP_UNREADABLE 0

/* Each time is a recorded time, or one of the two values above. */
struct last_backup {
	int64_t good_ms;
	int64_t failed_ms;
	bool is_incomplete; /* The failed attempt made an incomplete backup. */
};

enum backup_outcome { BACKUP_GOOD, BACKUP_INCOMPLETE, BACKUP_FAILED };

/* Call these before and after an attempt to make a backup. Their errors do not affect it. */
void last_backup_begin(const struct bk_tree *tree);
void last_backup_end(const struct bk_tree *tree, enum backup_outcome outcome);
/* Record the time of a backup. A failure is only logged. */
void last_backup_record(const struct bk_tree *tree, int64_t time_ms,
    bool is_complete);
enum bk_status last_backup_read(const struct bk_tree *tree,
    struct last_backup *last);
enum bk_status last_backup_forget(const struct bk_tree *tree);

static inline bool
last_backup_is_recorded(const struct last_backup *last)
{
	return (last->good_ms != LAST_BACKUP_NONE ||
	    last->failed_ms != LAST_BACKUP_NONE);
}

#endif
