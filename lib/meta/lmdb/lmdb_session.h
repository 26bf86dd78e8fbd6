/*
 * lmdb_session.h - sessions of the embedded metadata store.
 *
 * A session consists of a file, which its process keeps locked, and a record in
 * the store. To start a session, the process creates the file under a temporary
 * name, locks it, renames it and then commits the record. The file of a live
 * session is therefore never seen unlocked.
 *
 * A session is ended by its own process, or by any process that finds the file
 * unlocked. One commit deletes the ephemeral nodes and the record, and then the
 * file is removed. These steps can be repeated after a crash.
 *
 * Ending a live session by mistake is safe, because every write first checks
 * that its session's record exists.
 */
#ifndef BK_LMDB_SESSION_H
#define BK_LMDB_SESSION_H

#include "meta/lmdb/lmdb_tree.h"

struct bk_lmdb_session {
	uint64_t id; /* 0 if there is no session */
	/* Descriptor of the session's file, or -1. The process keeps this file
	 * locked to show that it is alive. */
	int fd;
	/* Name of the locked file in the directory "sessions". */
	char name[40];
	char label[64]; /* host name and pid, for diagnostics */
};

/* Initialize s without starting a session. */
void bk_lmdb_session_init(struct bk_lmdb_session *s, const char *label);

/* Create and lock the session's file under a temporary name. */
enum bk_status bk_lmdb_session_prepare(struct bk_lmdb *store,
    struct bk_lmdb_session *s);
/* Start a session whose file bk_lmdb_session_prepare() has created: assign its
 * id, rename its file to that id, and write its record. The caller commits
 * `tx`. Return BK_ECONFIG if the store is in use from another pid namespace. */
enum bk_status bk_lmdb_session_begin(struct bk_lmdb_txn *tx,
    struct bk_lmdb_session *s);
/* Remove the session's file, which releases its lock. */
void bk_lmdb_session_drop(struct bk_lmdb *store, struct bk_lmdb_session *s);

/* Return whether any session's process has exited. tx may be read-only. */
bool bk_lmdb_any_dead(struct bk_lmdb_txn *tx);
/* End the sessions of processes that have exited. After committing tx, call
 * bk_lmdb_sweep_files(), which removes the files of those sessions and any
 * session files left by crashes. */
enum bk_status bk_lmdb_reap(struct bk_lmdb_txn *tx);
void bk_lmdb_sweep_files(struct bk_lmdb *store);
/* Return whether a live session belongs to a process in another pid namespace.
 * Sharing the store with such a process is unsafe: LMDB identifies its readers
 * by pid, and the two processes could have the same pid. */
bool bk_lmdb_foreign_namespace(struct bk_lmdb_txn *tx);

#endif
