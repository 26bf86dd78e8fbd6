/*
 * lmdb_session.c - start sessions of the embedded metadata store, and clean up
 * the sessions of processes that have exited.
 */
#include "meta/lmdb/lmdb_session.h"

#include "base/file/own_file.h"
#include "base/file/shared_dir.h"
#include "base/log/log.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PREPARE_TRIES 100
#define NEW_PREFIX "new-"

void
bk_lmdb_session_init(struct bk_lmdb_session *s, const char *label)
{
	memset(s, 0, sizeof(*s));
	s->fd = -1;
	(void)snprintf(s->label, sizeof(s->label), "%s",
	    label != NULL ? label : "");
}

static void
file_name(char *name, size_t size, uint64_t id)
{
	(void)snprintf(name, size, "%016" PRIx64, id);
}

/* Lock a session's file with an open file description (OFD) lock. A POSIX
 * record lock would not work: is_dead() opens and closes the same file, which
 * would release such a lock. */

static int
lock_file(int fd)
{
	struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};

	return (fcntl(fd, F_OFD_SETLK, &lock));
}

/* Return whether the process of a session has exited: its session file is
 * missing or unlocked. If the test fails, assume that the process is alive. */
static bool
is_dead(struct bk_lmdb *store, const char *name)
{
	struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
	bool dead;
	int fd;

	fd = openat(store->sessions_fd, name, O_RDONLY | O_CLOEXEC);
	if (fd == -1)
		return (errno == ENOENT);
	dead = fcntl(fd, F_OFD_GETLK, &lock) == 0 && lock.l_type == F_UNLCK;
	(void)close(fd);
	return (dead);
}

static bool
session_dead(struct bk_lmdb *store, uint64_t id)
{
	char name[40];

	file_name(name, sizeof(name), id);
	return (is_dead(store, name));
}

static enum bk_status
create_file(struct bk_lmdb *store, struct bk_lmdb_session *s)
{
	static atomic_uint count;
	struct stat st;

	for (int i = 0; i < PREPARE_TRIES; i++) {
		(void)snprintf(s->name, sizeof(s->name), NEW_PREFIX "%ld-%u",
		    (long)getpid(), atomic_fetch_add(&count, 1));
		bk_dir_owner_begin(&store->dir_stat);
		s->fd = openat(store->sessions_fd, s->name,
		    O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
		bk_dir_owner_end(&store->dir_stat);
		if (s->fd == -1 && errno == EEXIST)
			/* An earlier process with the same pid left this file.
			 * Try the next name. */
			continue;
		if (s->fd == -1)
			return (bk_lmdb_status(errno));
		bk_shared_dir_grant(&store->dir_stat, s->fd);
		/* Between its creation and locking, another process may have
		 * mistaken the file for a leftover and removed it. Its link
		 * count is then 0, and a new file must be created. */
		if (lock_file(s->fd) == 0 && fstat(s->fd, &st) == 0 &&
		    st.st_nlink > 0)
			return (BK_OK);
		(void)close(s->fd);
		s->fd = -1;
	}
	return (BK_ESYS);
}

enum bk_status
bk_lmdb_session_prepare(struct bk_lmdb *store, struct bk_lmdb_session *s)
{
	return (s->fd != -1 ? BK_OK : create_file(store, s));
}

#define INFO_HEADER 16

static enum bk_status
put_session_record(struct bk_lmdb_txn *tx, const struct bk_lmdb_session *s)
{
	uint8_t session_info[INFO_HEADER + sizeof(s->label)];
	size_t len = strlen(s->label);

	bk_be64_put(session_info, tx->store->pid_namespace);
	bk_be64_put(session_info + 8, (uint64_t)tx->now_ms);
	memcpy(session_info + INFO_HEADER, s->label, len);
	return (bk_lmdb_session_put(tx, s->id,
	    (struct bk_bytes){session_info, INFO_HEADER + len}));
}

enum bk_status
bk_lmdb_session_begin(struct bk_lmdb_txn *tx, struct bk_lmdb_session *s)
{
	char name[sizeof(s->name)];

	if (bk_lmdb_foreign_namespace(tx))
		return (BK_ECONFIG);
	s->id = tx->state.next_session++;
	file_name(name, sizeof(name), s->id);
	if (strcmp(name, s->name) != 0) {
		if (renameat(tx->store->sessions_fd, s->name,
			tx->store->sessions_fd, name) == -1)
			return (bk_lmdb_status(errno));
		memcpy(s->name, name, sizeof(name));
	}
	return (put_session_record(tx, s));
}

void
bk_lmdb_session_drop(struct bk_lmdb *store, struct bk_lmdb_session *s)
{
	/* After a restore from a backup, another process may have a session
	 * with the same id, and therefore a file with the same name. */
	bk_own_file_remove(s->fd, store->sessions_fd, s->name);
	s->fd = -1;
	s->id = 0;
}

/* Return whether to stop iterating over the sessions. The iteration stops after
 * an LMDB error or the last session. It continues past a corrupt session
 * record. */
static bool
scan_must_stop(const struct bk_lmdb_txn *tx, enum bk_status status)
{
	return (tx->error != 0 || (status != BK_OK && status != BK_EBADMETA));
}

bool
bk_lmdb_any_dead(struct bk_lmdb_txn *tx)
{
	struct bk_bytes session_info;
	enum bk_status status;
	uint64_t id = 0;

	for (;;) {
		status = bk_lmdb_session_next(tx, &id, &session_info);
		if (scan_must_stop(tx, status))
			return (false);
		if (session_dead(tx->store, id))
			return (true);
		id++;
	}
}

enum bk_status
bk_lmdb_reap(struct bk_lmdb_txn *tx)
{
	struct bk_bytes session_info;
	enum bk_status status;
	uint64_t id = 0;

	for (;; id++) {
		status = bk_lmdb_session_next(tx, &id, &session_info);
		if (status == BK_ENONODE)
			return (BK_OK);
		if (scan_must_stop(tx, status))
			return (status);
		if (!session_dead(tx->store, id))
			continue;
		bk_log(BK_LOG_DEBUG,
		    "metadata store %s: removing session %" PRIu64 ", "
		    "whose process has exited",
		    tx->store->dir, id);
		status = bk_lmdb_session_delete(tx, id);
		if (status != BK_OK)
			return (status);
	}
}

/*
 * Return whether a file in the directory "sessions" is orphaned: the store has
 * no record of its session. The caller removes an orphaned file unless it is
 * locked.
 *
 * A file that still has its temporary name counts as orphaned too. Removing it
 * is safe even if a process is just creating it, because that process detects
 * the removal and creates another file.
 */
static bool
is_orphan(struct bk_lmdb_txn *tx, const char *name)
{
	struct bk_bytes session_info;
	enum bk_status status;
	uint64_t id;
	char *end;

	if (strncmp(name, NEW_PREFIX, strlen(NEW_PREFIX)) == 0)
		return (true);
	errno = 0;
	id = strtoull(name, &end, 16);
	if (*end != '\0' || errno != 0)
		return (false);
	status = bk_lmdb_session_get(tx, id, &session_info);
	return (status == BK_ENONODE);
}

void
bk_lmdb_sweep_files(struct bk_lmdb *store)
{
	struct bk_lmdb_txn tx;
	struct dirent *entry;
	DIR *dir;
	int fd;

	fd =
	    openat(store->sessions_fd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd == -1)
		return;
	dir = fdopendir(fd);
	if (dir == NULL) {
		(void)close(fd);
		return;
	}
	if (bk_lmdb_begin(&tx, store, false) == BK_OK) {
		while ((entry = readdir(dir)) != NULL) {
			if (entry->d_name[0] != '.' &&
			    is_orphan(&tx, entry->d_name) &&
			    is_dead(store, entry->d_name))
				(void)unlinkat(store->sessions_fd,
				    entry->d_name, 0);
		}
		bk_lmdb_abort(&tx);
	}
	(void)closedir(dir);
}

bool
bk_lmdb_foreign_namespace(struct bk_lmdb_txn *tx)
{
	struct bk_bytes session_info;
	enum bk_status status;
	uint64_t id;

	for (id = 0;; id++) {
		status = bk_lmdb_session_next(tx, &id, &session_info);
		if (scan_must_stop(tx, status))
			return (false);
		if (status == BK_OK && session_info.len >= INFO_HEADER &&
		    bk_be64_get(session_info.data) !=
			tx->store->pid_namespace &&
		    !session_dead(tx->store, id))
			return (true);
	}
}
