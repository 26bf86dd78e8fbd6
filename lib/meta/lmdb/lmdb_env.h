/*
 * lmdb_env.h - open and create the LMDB files of the embedded metadata store,
 * on behalf of lmdb_store.c. Each function returns BK_OK, or an error with a
 * thread-local message in *why.
 */
#ifndef BK_LMDB_ENV_H
#define BK_LMDB_ENV_H

#include "meta/lmdb/lmdb_store.h"

/* Format an error message into *why and return status. */
enum bk_status bk_lmdb_refuse(const char **why, enum bk_status status,
    const char *fmt, ...) __attribute__((format(printf, 3, 4)));
/* Describe errno in *why and return the matching status. The message names the
 * file `what` in `dir`, or `dir` itself if `what` is "". */
enum bk_status bk_lmdb_refuse_errno(const char **why, const char *dir,
    const char *what);

enum bk_status bk_lmdb_open_file(struct bk_lmdb *s, const char *name, int flags,
    int *fd, const char **why);
/* Allocate disk space for LMDB's lock file. Call this before
 * bk_lmdb_start(). */
enum bk_status bk_lmdb_fill_lock_file(struct bk_lmdb *s, const char **why);
/* Open the LMDB environment and its database. */
enum bk_status bk_lmdb_start(struct bk_lmdb *s, const char **why);
enum bk_status bk_lmdb_check_format(struct bk_lmdb *s, const char **why);
/* Create a store, or finish an interrupted creation, and open its
 * environment. */
enum bk_status bk_lmdb_init(struct bk_lmdb *s, const char **why);

#endif
