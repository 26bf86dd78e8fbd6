/*
 * lmdb_env.c - open and create the LMDB files of the embedded metadata store,
 * check its format, and translate LMDB's errors.
 *
 * A store is created under the writer lock. The first commit writes the format
 * and the root node, the directory is synced, and only then is the file
 * "changed" created. After a crash that file is missing, so the next process
 * repeats the creation.
 */
#include "meta/lmdb/lmdb_env.h"

#include "base/file/shared_dir.h"
#include "base/os/optional.h"
#include "loop/core/loop.h"
#include "meta/lmdb/lmdb_guard.h"
#include "meta/lmdb/lmdb_tree.h"

#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

/* The size of LMDB's memory map: 1 TiB, so that the map never has to grow. A
 * 32-bit process has less address space, and uses 1 GiB. */
#define MAP_SIZE ((size_t)1 << (SIZE_MAX > UINT32_MAX ? 40 : 30))
#define MAP_SIZE_MIN ((size_t)1 << 26)
static_assert(MAP_SIZE >= MAP_SIZE_MIN, "the map size must fit in size_t");
/* The size of LMDB's lock file with the default of 126 reader slots. */
#define LOCK_FILE_SIZE 8192
#define NEW_DATA_FILE "data.new"
/* A write error is attributed to a full disk if fewer bytes than this are
 * free. */
#define FREE_BYTES_MIN (1U << 20)

static thread_local char why_text[512];

enum bk_status
bk_lmdb_refuse(const char **why, enum bk_status status, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	(void)vsnprintf(why_text, sizeof(why_text), fmt, ap);
	va_end(ap);
	*why = why_text;
	return (status);
}

static enum bk_status
errno_status(int error)
{
	switch (error) {
	case ENOENT:
		return (BK_ENONODE);
	case ENOSPC:
	case EDQUOT:
	case EFBIG:
		return (BK_ENOSPACE);
	case EACCES:
	case EPERM:
	case EROFS:
		return (BK_EACCESS);
	case ENOMEM:
		return (BK_ENOMEM);
	case ENOTDIR:
	case ENAMETOOLONG:
	case ELOOP:
		return (BK_ECONFIG);
	default:
		return (BK_ESYS);
	}
}

enum bk_status
bk_lmdb_refuse_errno(const char **why, const char *dir, const char *what)
{
	int error = errno;

	return (bk_lmdb_refuse(why, errno_status(error), "%s%s%s: %s", dir,
	    what[0] == '\0' ? "" : "/", what, strerror(error)));
}

enum bk_status
bk_lmdb_status(int rc)
{
	switch (rc) {
	case 0:
		return (BK_OK);
	case MDB_NOTFOUND:
		return (BK_ENONODE);
	case MDB_MAP_FULL:
		return (BK_ENOSPACE);
	case MDB_PAGE_NOTFOUND:
	case MDB_CORRUPTED:
	case MDB_INVALID:
	case MDB_CURSOR_FULL:
	case MDB_PAGE_FULL:
	case MDB_INCOMPATIBLE:
	case MDB_BAD_VALSIZE:
	case MDB_BAD_TXN: /* an earlier step of the transaction failed */
		return (BK_EBADMETA);
	case MDB_VERSION_MISMATCH:
		return (BK_ECONFIG);
	case MDB_PANIC:
	case EIO:
		return (BK_EIO);
	case MDB_READERS_FULL:
		return (BK_ESTORE);
	default:
		return (rc > 0 ? errno_status(rc) : BK_ESYS);
	}
}

const char *
bk_lmdb_strerror(int rc)
{
	/* LMDB identifies its readers by pid. It returns EAGAIN if a process in
	 * another pid namespace has the same pid as this one. */
	if (rc == EAGAIN)
		return (BK_LMDB_OTHER_NAMESPACE);
	/* LMDB also returns EIO if a corrupt page makes it write wrongly. */
	if (rc == EIO)
		return ("input/output error: the disk is failing, or the store "
			"is corrupt");
	return (mdb_strerror(rc));
}

bool
bk_lmdb_full(struct bk_lmdb *store)
{
	struct statvfs fs;

	return (fstatvfs(store->dir_fd, &fs) == 0 &&
	    (uint64_t)fs.f_bavail * fs.f_frsize < FREE_BYTES_MIN);
}

enum bk_status
bk_lmdb_open_file(struct bk_lmdb *s, const char *name, int flags, int *fd,
    const char **why)
{
	/* A link must not pass one user's file on to the group. */
	if (bk_shared_dir_is(&s->dir_stat))
		flags |= O_NOFOLLOW;
	*fd = openat(s->dir_fd, name, flags | O_CLOEXEC, 0600);
	if (*fd == -1)
		return (bk_lmdb_refuse_errno(why, s->dir, name));
	bk_shared_dir_grant(&s->dir_stat, *fd);
	return (BK_OK);
}

/* Allocate disk blocks for LMDB's lock file. LMDB writes that file through a
 * memory map, so a sparse file would cause SIGBUS on a full disk. */
enum bk_status
bk_lmdb_fill_lock_file(struct bk_lmdb *s, const char **why)
{
	enum bk_status status;
	struct stat st;
	int fd, error;

	status = bk_lmdb_open_file(s, "lock.mdb", O_RDWR | O_CREAT, &fd, why);
	if (status != BK_OK)
		return (status);
	error = fstat(fd, &st) == -1 ? errno : 0;
	if (error == 0 && st.st_size < LOCK_FILE_SIZE)
		error = posix_fallocate(fd, 0, LOCK_FILE_SIZE);
	(void)close(fd);
	if (error != 0 && !bk_is_unsupported(error)) {
		errno = error;
		return (bk_lmdb_refuse_errno(why, s->dir, "lock.mdb"));
	}
	return (BK_OK);
}

/* Called when an assertion in LMDB fails. Abort before LMDB prints its own
 * message, so that the signal handler in lmdb_guard.c reports a corrupt store
 * instead. */
static void
on_assert(MDB_env *env, const char *text)
{
	(void)env;
	(void)text;
	abort();
}

bool
bk_lmdb_has_memory(void)
{
	void *map = mmap(NULL, MAP_SIZE_MIN, PROT_READ | PROT_WRITE,
	    MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

	return (map != MAP_FAILED && munmap(map, MAP_SIZE_MIN) == 0);
}

/*
 * Open the LMDB environment. After ENOMEM, retry with a smaller memory map,
 * because the address space may be limited.
 *
 * LMDB enlarges the requested map to the size recorded in the store's file. If
 * our smallest map fits into the address space and LMDB still fails, the
 * recorded size must be impossibly large, so report a corrupt store.
 */
static int
open_env(struct bk_lmdb *s)
{
	int rc = ENOMEM;

	/* valgrind refuses a map that exceeds its address space with EINVAL. */
	for (size_t size = MAP_SIZE;
	     (rc == ENOMEM || rc == EINVAL) && size >= MAP_SIZE_MIN;
	     size /= 4) {
		rc = mdb_env_create(&s->env);
		if (rc != 0)
			return (rc);
		(void)mdb_env_set_assert(s->env, on_assert);
		rc = mdb_env_set_mapsize(s->env, size);
		if (rc == 0)
			rc = mdb_env_open(s->env, s->dir, MDB_NOTLS, 0600);
		if (rc != 0) {
			mdb_env_close(s->env);
			s->env = NULL;
		}
	}
	return (rc == ENOMEM && bk_lmdb_has_memory() ? MDB_CORRUPTED : rc);
}

/* LMDB creates its data file for the owner only, and follows links to it. */
static void
share_data_file(const struct bk_lmdb *s)
{
	int fd =
	    openat(s->dir_fd, "data.mdb", O_RDONLY | O_NOFOLLOW | O_CLOEXEC);

	if (fd == -1)
		return;
	bk_shared_dir_grant(&s->dir_stat, fd);
	(void)close(fd);
}

enum bk_status
bk_lmdb_start(struct bk_lmdb *s, const char **why)
{
	MDB_txn *txn;
	int fd, rc;

	bk_lmdb_guard(s->dir);
	rc = open_env(s);
	if (rc == 0)
		share_data_file(s);
	if (rc == 0)
		rc = mdb_env_get_fd(s->env, &fd);
	if (rc == 0 && fcntl(fd, F_SETFD, FD_CLOEXEC) == -1)
		rc = errno;
	if (rc == 0)
		rc = mdb_txn_begin(s->env, NULL, MDB_RDONLY, &txn);
	if (rc == 0) {
		rc = mdb_dbi_open(txn, NULL, 0, &s->dbi);
		mdb_txn_abort(txn);
	}
	bk_lmdb_guard(NULL);
	if (rc == 0)
		return (BK_OK);
	return (
	    bk_lmdb_refuse(why, rc == EAGAIN ? BK_ECONFIG : bk_lmdb_status(rc),
		"%s: %s", s->dir, bk_lmdb_strerror(rc)));
}

enum bk_status
bk_lmdb_check_format(struct bk_lmdb *s, const char **why)
{
	uint32_t version;
	int rc;

	rc = bk_lmdb_read_format(s, &version);
	if (rc == MDB_NOTFOUND || rc == MDB_CORRUPTED)
		return (bk_lmdb_refuse(why, BK_EDAMAGE,
		    "%s: the metadata store is corrupt: its format "
		    "record is missing or invalid",
		    s->dir));
	if (rc != 0)
		return (bk_lmdb_refuse(why,
		    rc == EAGAIN ? BK_ECONFIG : bk_lmdb_status(rc), "%s: %s",
		    s->dir, bk_lmdb_strerror(rc)));
	if (version > BK_LMDB_FORMAT)
		return (bk_lmdb_refuse(why, BK_ECONFIG,
		    "%s: the metadata store has format %u, but this "
		    "program supports only formats up to %d; upgrade the "
		    "program",
		    s->dir, (unsigned)version, BK_LMDB_FORMAT));
	return (BK_OK);
}

static enum bk_status
first_commit(struct bk_lmdb *s, const char **why)
{
	enum bk_status status;
	uint32_t version;
	int rc;

	rc = bk_lmdb_read_format(s, &version);
	if (rc == MDB_NOTFOUND) {
		status = bk_lmdb_format(s);
		if (status != BK_OK)
			return (bk_lmdb_refuse(why, status, "%s: %s", s->dir,
			    bk_status_brief(status)));
	}
	if (fsync(s->dir_fd) == -1)
		return (bk_lmdb_refuse_errno(why, s->dir, ""));
	status = bk_lmdb_open_file(s, "changed", O_RDWR | O_CREAT,
	    &s->changed_fd, why);
	if (status == BK_OK && fsync(s->dir_fd) == -1)
		status = bk_lmdb_refuse_errno(why, s->dir, "");
	return (status);
}

/* Write the header of a new data file to `path`, and sync it. */
static int
write_header(const char *path)
{
	MDB_env *env;
	int rc = mdb_env_create(&env);

	if (rc != 0)
		return (rc);
	rc = mdb_env_open(env, path, MDB_NOSUBDIR | MDB_NOLOCK, 0600);
	if (rc == 0)
		rc = mdb_env_sync(env, 1);
	mdb_env_close(env);
	return (rc);
}

/* LMDB writes the header of a missing data file in place. A power failure could
 * leave a part of it, which would look like a corrupt store for ever. The file
 * therefore gets its name only when the header is on disk. */
static enum bk_status
create_data_file(struct bk_lmdb *s, const char **why)
{
	struct stat st;
	char *path;
	int rc;

	if (fstatat(s->dir_fd, "data.mdb", &st, AT_SYMLINK_NOFOLLOW) == 0 ||
	    errno != ENOENT)
		return (BK_OK);
	if (asprintf(&path, "%s/" NEW_DATA_FILE, s->dir) == -1)
		return (bk_lmdb_refuse(why, BK_ENOMEM, "out of memory"));
	(void)unlinkat(s->dir_fd, NEW_DATA_FILE, 0);
	rc = write_header(path);
	free(path);
	if (rc == 0 &&
	    renameat(s->dir_fd, NEW_DATA_FILE, s->dir_fd, "data.mdb") == -1)
		rc = errno;
	if (rc == 0)
		return (BK_OK);
	(void)unlinkat(s->dir_fd, NEW_DATA_FILE, 0);
	return (bk_lmdb_refuse(why, bk_lmdb_status(rc), "%s: %s", s->dir,
	    bk_lmdb_strerror(rc)));
}

enum bk_status
bk_lmdb_init(struct bk_lmdb *s, const char **why)
{
	enum bk_status status;

	if (!bk_lmdb_wait_lock(s, BK_LMDB_LOCK_TIMEOUT))
		return (bk_lmdb_refuse(why, BK_EHELD,
		    "%s: timed out waiting for the metadata store's "
		    "write lock, held by %s",
		    s->dir, bk_lmdb_lock_owner(s)));
	status = bk_lmdb_fill_lock_file(s, why);
	if (status == BK_OK)
		status = create_data_file(s, why);
	if (status == BK_OK)
		status = bk_lmdb_start(s, why);
	if (status == BK_OK)
		status = first_commit(s, why);
	bk_lmdb_unlock(s);
	return (status);
}
