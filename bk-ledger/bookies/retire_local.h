/*
 * retire_local.h - erases a retired bookie of the local cluster. The local
 * cluster has a fixed set of bookie ids, so the erased bookie later starts
 * again, empty, under the same id.
 */
#ifndef LEDGER_RETIRE_LOCAL_H
#define LEDGER_RETIRE_LOCAL_H

#include "tool/connect/local.h"
#include "tool/connect/session.h"

/* Return whether the bookie is one of those that start on demand. */
bool retire_is_local(const struct bk_session *s, const char *bookie);

/* Keep all processes from starting local bookies until bk_local_close() is
 * called. Return an exit status. */
int retire_local_lock(struct bk_local *l);

/* Wait until the bookie's process has exited, and delete the bookie's files.
 * Return an exit status. */
int retire_local_erase(const struct bk_local *l, const char *bookie);

#endif
