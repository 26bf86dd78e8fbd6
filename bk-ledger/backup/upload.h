/*
 * upload.h - sends the file of a ledger to the bookies of its new ensemble.
 *
 * The entries keep their headers, and are sent as recovery adds. An upload can therefore be
 * repeated, even if the ledger has been fenced meanwhile.
 */
#ifndef LEDGER_BACKUP_UPLOAD_H
#define LEDGER_BACKUP_UPLOAD_H

#include "bk-ledger/backup/ledger_file.h"

/* Block until every bookie of the closed ledger `m` has stored all its entries, and add the
 * bytes read to *progress. If a bookie fails, *failed_bookie is its id in `m`; otherwise it is NULL.
 * An error of the file is left in in->status. */
enum bk_status upload_ledger(struct bk_client *c, struct batch_input *in,
    int64_t id, const struct bk_ledger_meta *m, uint64_t *progress,
    const char **failed_bookie);

#endif
