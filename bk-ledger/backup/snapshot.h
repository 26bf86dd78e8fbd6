/* snapshot.h - saves named logs and hub shards while they are being written. */
#ifndef LEDGER_BACKUP_SNAPSHOT_H
#define LEDGER_BACKUP_SNAPSHOT_H

#include "bk-ledger/backup/catalog.h"

/* Block while all shards, or all logs, are copied and added to the manifest. */
enum bk_status snapshot_save_shards(struct catalog *c);
enum bk_status snapshot_save_logs(struct catalog *c);

#endif
