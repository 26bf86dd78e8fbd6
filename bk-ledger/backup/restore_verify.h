/* restore_verify.h - lets other commands find out whether a backup could be restored. */
#ifndef LEDGER_RESTORE_VERIFY_H
#define LEDGER_RESTORE_VERIFY_H

#include "bk-ledger/backup/directory.h"

struct bk_runtime;
struct restore;

/* Return whether all files of the backup `name` are readable and intact, and report nothing.
 * `s` is a runtime that must keep running meanwhile. The files that `verified` has verified
 * are not read again. All three pointers may be NULL. */
bool restore_is_intact(const struct directory *dir, const char *name,
    struct bk_runtime *s, const struct restore *verified, bool *is_complete);
/* Read the catalog of a new backup from the file at `path`, as a restore would, and name its
 * gaps (restore_catalog.c). */
enum bk_status restore_check_catalog(const struct directory *dir,
    const char *path, bool *is_complete);
/* Set *index to that of the newest manifest of a complete backup, or return BK_ENONODE. */
enum bk_status restore_find_complete(const struct directory *dir,
    size_t *index);

#endif
