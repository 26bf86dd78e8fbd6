/*
 * retire_local.h - erases a retired bookie of the local cluster. The local
 * cluster has a fixed set of bookie ids, so the erased bookie later starts
 * again, empty, under the same id.
 */
#ifndef LEDGER_RETIRE_LOCAL_H
#define LEDGER_RETIRE_LOCAL_H

#include "connect/local.h"
#include "connect/runtime.h"

#include <limits.h>

/* Return whether the bookie belongs to the local cluster, whose bookies are
 * started on demand. */
bool retire_is_local(const struct bk_runtime *s, const char *bookie);

/* Keep all processes from starting local bookies until bk_local_close() is
 * called. Return an exit status. */
int retire_local_lock(struct bk_local *l);

/* Wait until the bookie's process has exited. Return false on timeout. */
bool retire_local_await_exit(const struct bk_local *l, const char *bookie);

/* Move the files of a stopped bookie to a new directory, and copy its path to
 * `old`, or "" if no files were moved. Return an exit status. */
int retire_local_move(const struct bk_local *l, const char *bookie,
    char old[PATH_MAX]);

/* Delete the directory that retire_local_move() created. Return an exit
 * status. */
int retire_local_erase(const char *old);

#endif
