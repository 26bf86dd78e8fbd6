/*
 * lmdb_notify.h - use inotify to learn of changes that other processes make to
 * the embedded metadata store.
 *
 * This module watches the file "changed", which is written after each commit,
 * and the directory "sessions", which has one file per session. The caller must
 * also poll the store, because inotify may be unavailable: by default, a user
 * can have only 128 inotify instances.
 */
#ifndef BK_LMDB_NOTIFY_H
#define BK_LMDB_NOTIFY_H

#include "loop/core/loop.h"
#include "meta/lmdb/lmdb_store.h"

struct bk_lmdb_notify;

/* Call `changed` after each commit to the store. Call `died` when a session's
 * file is closed, because its process may have exited. Return NULL if inotify
 * is unavailable. */
struct bk_lmdb_notify *bk_lmdb_notify_new(struct bk_loop *loop,
    struct bk_lmdb *store, bk_timer_cb *changed, bk_timer_cb *died, void *arg);
void bk_lmdb_notify_free(struct bk_lmdb_notify *n);

#endif
