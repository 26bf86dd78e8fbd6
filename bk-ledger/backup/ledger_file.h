/*
 * ledger_file.h - the file that holds a ledger's entries in a backup.
 *
 * The file has all entries up to the last one, except those that the metadata lists as
 * lost. An entry never changes, so the file's name determines its entries. An empty
 * ledger has no file.
 */
#ifndef LEDGER_LEDGER_FILE_H
#define LEDGER_LEDGER_FILE_H

#include "bk-ledger/backup/batch_file.h"

#include "client/core/client.h"
#include "client/core/runs.h"

/* After this many gaps, the rest of a file is given up, so that the list of lost entries
 * fits into the ledger's metadata. */
#define GAPS_MAX 20000

/* Build the path for the closed ledger `m`. `created_ms` distinguishes the ledgers that
 * have had the same id. */
void ledger_file_path(int64_t id, int64_t created_ms,
    const struct bk_ledger_meta *m, char path[BACKUP_PATH]);
/* Return the ledger id in such a path, or -1 if the path is invalid. */
int64_t ledger_file_id(const char *path);
/* Return a hash that changes whenever the file is modified, or 0 if it is missing. */
uint32_t ledger_file_stamp(const struct directory *dir, const char *path);

/* Return whether a batch has every entry from `first` to its end, and none after `last`. */
bool batch_continues_at(const struct bk_batch_header *h, int64_t first,
    int64_t last);
/* Read an opened file to its end, and call fn(arg) for each batch.
 * Return the first error of `fn`. If the file lacks entries of the closed ledger `m`, or is
 * damaged, in->status says so. */
enum bk_status ledger_file_visit(struct batch_input *in, int64_t id,
    const struct bk_ledger_meta *m, enum bk_status (*fn)(void *arg), void *arg);
/* Read a file that batch_input_open_damaged() has opened, and add the entries of `m` that
 * it lacks to `missing`. Once `m` lists them as lost, ledger_file_visit() accepts the file. */
enum bk_status ledger_file_find_missing(struct batch_input *in, int64_t id,
    const struct bk_ledger_meta *m, struct bk_env *env,
    struct bk_runs *missing);
/* A function for ledger_file_visit() that only lets the event loop of `env` run. */
enum bk_status ledger_file_yield(void *env);

#endif
