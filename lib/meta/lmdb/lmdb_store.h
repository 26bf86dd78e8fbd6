/*
 * lmdb_store.h - the directory of the embedded metadata store, and its writer
 * lock.
 *	data.mdb, lock.mdb   LMDB's files
 *	data.new             data.mdb until its header is on disk
 *	writer               locked by the process that is writing
 *	sessions/            one locked file for each live session
 *	gate                 locked by bk-gate (gate_presence.h)
 *	changed              the number of the last change, for inotify;
 *	                     created last, so it marks a formatted store
 *
 * All clients in one process share one struct bk_lmdb for a directory. If the
 * process opened the LMDB files twice, closing one copy would release the POSIX
 * file locks of both.
 */
#ifndef BK_LMDB_STORE_H
#define BK_LMDB_STORE_H

#include "base/status.h"
#include "env/log_ratelimit.h"

#include <bsd/sys/queue.h>
#include <lmdb.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/stat.h>
#include <sys/types.h>

struct bk_lmdb {
	LIST_ENTRY(bk_lmdb) next;
	unsigned users;
	struct stat dir_stat;
	/* The directory's path as the user gave it, for diagnostics. */
	char *dir;
	int dir_fd;
	int sessions_fd;
	int writer_fd;
	int changed_fd;
	uint64_t pid_namespace;
	MDB_env *env;
	/* True once LMDB has reported a fatal error (MDB_PANIC). */
	atomic_bool panic;
	/* True if the disk is nearly full. The store then refuses new data, to
	 * leave space for deleting nodes. Protected by the writer lock. */
	bool is_short;
	/* Only a holder of the writer lock can fail for lack of space. */
	struct bk_log_ratelimit full_log;
	MDB_dbi dbi;
	/* Excludes the other threads of this process while one thread holds the
	 * writer lock. The writer lock alone cannot do that, because it is a
	 * file lock that belongs to the whole process. */
	pthread_mutex_t mutex;
	sigset_t mask; /* signal mask to restore on unlock */
};

/* Open the store in `dir`. If the store is missing, create it if `create` is
 * true, and otherwise return BK_ENONODE. On any error, *why is a static or
 * thread-local message. */
enum bk_status bk_lmdb_open(const char *dir, bool create,
    struct bk_lmdb **store, const char **why);
void bk_lmdb_close(struct bk_lmdb *store);
/* In the child of a fork, forget the stores that the parent has open, because
 * LMDB forbids their use. They can then be opened again. */
void bk_lmdb_after_fork(void);

/* Take the writer lock, and return whether that succeeded. bk_lmdb_try_lock()
 * does not wait; bk_lmdb_wait_lock() waits for up to `limit` ns. SIGTSTP,
 * SIGINT and SIGTERM are blocked in the thread that holds the lock. */
bool bk_lmdb_try_lock(struct bk_lmdb *store);
bool bk_lmdb_wait_lock(struct bk_lmdb *store, int64_t limit);
/* How long to wait for the writer lock before reporting BK_EHELD. The wait is
 * long because another writer's sync can stall on the disk for seconds. */
#define BK_LMDB_LOCK_TIMEOUT (8 * BK_SECOND)
void bk_lmdb_unlock(struct bk_lmdb *store);
/* Return a description of the process that holds the writer lock, such as "pid
 * 7 (stopped)". The string is thread-local. */
const char *bk_lmdb_lock_owner(struct bk_lmdb *store);

/* Write the number of the latest change to the file "changed". The write wakes
 * other processes through inotify. */
void bk_lmdb_announce(struct bk_lmdb *store, uint64_t zxid);

/* Return whether the store's file system is nearly full. */
bool bk_lmdb_full(struct bk_lmdb *store);

/* Return whether the process could allocate far more memory than a transaction
 * needs. If so, ENOMEM from LMDB means that it has read an absurd size. */
bool bk_lmdb_has_memory(void);

#define BK_LMDB_OTHER_NAMESPACE \
	"cannot use the embedded metadata store: a process in another pid namespace (container) has it open; run all programs in one container, or set up a server with bk-server(8)"

/* Translate an LMDB return code into a status or a message. */
enum bk_status bk_lmdb_status(int rc);
const char *bk_lmdb_strerror(int rc);

#endif
