/* restore_verify.h - lets other commands find out whether a backup could be restored. */
#ifndef LEDGER_RESTORE_VERIFY_H
#define LEDGER_RESTORE_VERIFY_H

#include "bk-ledger/backup/directory.h"

struct bk_runtime;
struct restore;

/* Return whether all files of the backup `name` are readable and intact, and report nothing.
 * `s` is a runtime that must keep running meanwhile. The files that `verified` has verified
 * are not read again. Both may be NULL. */
bool restore_is_intact(const struct directory *dir, const char *name,
    struct bk_runtime *s, const struct restore *verified);

#endif
