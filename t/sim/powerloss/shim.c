/*
 * shim.c - an LD_PRELOAD library that records a program's changes to files
 * under $POWERLOSS_ROOT in the file $POWERLOSS_LOG. It does not record reads or
 * memory mappings; LMDB writes only its lock file through a mapping.
 */
#include "t/sim/powerloss/log.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#define DESCRIPTORS 4096

static struct {
	bool tracked;
	bool durable; /* O_DSYNC */
	uint64_t file;
	char *dir; /* The path, if it is a directory. */
} table[DESCRIPTORS];

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static int log_fd = -1;
static const char *root;
static size_t root_len;
static uint64_t syncs;

__attribute__((constructor)) static void
begin(void)
{
	const char *path = getenv(LOG_FILE);

	root = getenv(LOG_ROOT);
	if (path == NULL || root == NULL)
		return;
	root_len = strlen(root);
	log_fd = (int)syscall(SYS_openat, AT_FDCWD, path,
	    O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
}

/* Return path relative to the recorded root, or NULL if it is outside. */
static const char *
below(const char *path)
{
	if (log_fd == -1 || strncmp(path, root, root_len) != 0)
		return (NULL);
	if (path[root_len] == '\0')
		return ("/");
	return (path[root_len] == '/' ? path + root_len : NULL);
}

/* Resolve a path that is relative to the open directory at. */
static const char *
resolve(int at, const char *path, char full[PATH_MAX])
{
	if (path[0] == '/' || at < 0 || at >= DESCRIPTORS ||
	    table[at].dir == NULL)
		return (path);
	(void)snprintf(full, PATH_MAX, "%s%s/%s", root, table[at].dir, path);
	return (full);
}

/* Lock the recording. The mutex excludes other threads. The file lock keeps the
 * test from killing this process during a change, because the test takes that
 * lock before it sends SIGKILL. */
static void
lock_recording(void)
{
	(void)pthread_mutex_lock(&lock);
	while (log_fd != -1 && flock(log_fd, LOCK_EX) == -1 && errno == EINTR)
		continue;
}

static void
unlock_recording(void)
{
	if (log_fd != -1)
		(void)flock(log_fd, LOCK_UN);
	(void)pthread_mutex_unlock(&lock);
}

/* Append a record. The caller has called lock_recording(). */
static void
append(struct log_record r, const char *path, const char *path2,
    const void *bytes)
{
	struct iovec iov[4] = {{&r, sizeof(r)}};
	ssize_t want;

	r.path_len = path != NULL ? (uint32_t)strlen(path) : 0;
	r.path2_len = path2 != NULL ? (uint32_t)strlen(path2) : 0;
	iov[1] = (struct iovec){(char *)(uintptr_t)path, r.path_len};
	iov[2] = (struct iovec){(char *)(uintptr_t)path2, r.path2_len};
	iov[3] = (struct iovec){(void *)(uintptr_t)bytes, r.len};
	want = (ssize_t)(sizeof(r) + r.path_len + r.path2_len + r.len);
	if (syscall(SYS_writev, log_fd, iov, 4) != want)
		abort();
}

static void
record(struct log_record r, const char *path, const char *path2,
    const void *bytes)
{
	lock_recording();
	append(r, path, path2, bytes);
	unlock_recording();
}

static bool
is_tracked(int fd)
{
	return (fd >= 0 && fd < DESCRIPTORS && table[fd].tracked);
}

static void
forget(int fd)
{
	if (!is_tracked(fd))
		return;
	free(table[fd].dir);
	table[fd].dir = NULL;
	table[fd].tracked = false;
}

static void
opened(int fd, const char *path, int flags)
{
	const char *own = below(path);
	struct stat st;

	if (fd < 0 || fd >= DESCRIPTORS)
		return;
	forget(fd);
	/* Skip LMDB's lock file, which is mapped and rebuilt on each open. */
	if (own == NULL || strstr(own, "lock.mdb") != NULL ||
	    fstat(fd, &st) == -1)
		return;
	table[fd].tracked = true;
	table[fd].durable = (flags & (O_DSYNC | O_SYNC)) != 0;
	table[fd].file = st.st_ino;
	if (S_ISDIR(st.st_mode)) {
		table[fd].dir = strdup(own);
		return;
	}
	record((struct log_record){.kind = LOG_OPEN,
		   .file = st.st_ino,
		   .flags = (flags & O_TRUNC) != 0 ? LOG_TRUNCATES : 0},
	    own, NULL, NULL);
}

/* The intercepted calls. */

static int
open_any(const char *path, int flags, mode_t mode)
{
	int fd = (int)syscall(SYS_openat, AT_FDCWD, path, flags, mode);

	if (fd != -1)
		opened(fd, path, flags);
	return (fd);
}

int
open(const char *path, int flags, ...)
{
	va_list ap;
	mode_t mode;

	va_start(ap, flags);
	mode = va_arg(ap, mode_t);
	va_end(ap);
	return (open_any(path, flags, mode));
}

#ifndef open64 /* Some C libraries define this as an alias. */
int
open64(const char *path, int flags, ...)
{
	va_list ap;
	mode_t mode;

	va_start(ap, flags);
	mode = va_arg(ap, mode_t);
	va_end(ap);
	return (open_any(path, flags, mode));
}
#endif

int
openat(int at, const char *path, int flags, ...)
{
	char full[PATH_MAX];
	va_list ap;
	mode_t mode;
	int fd;

	va_start(ap, flags);
	mode = va_arg(ap, mode_t);
	va_end(ap);
	fd = (int)syscall(SYS_openat, at, path, flags, mode);
	if (fd != -1)
		opened(fd, resolve(at, path, full), flags);
	return (fd);
}

int
close(int fd)
{
	forget(fd);
	return ((int)syscall(SYS_close, fd));
}

static void
record_write(int fd, const void *data, size_t len, off_t offset)
{
	if (is_tracked(fd))
		record((struct log_record){.kind = LOG_WRITE,
			   .file = table[fd].file,
			   .offset = (uint64_t)offset,
			   .len = len,
			   .flags = table[fd].durable ? LOG_DURABLE : 0},
		    NULL, NULL, data);
}

ssize_t
pwrite(int fd, const void *data, size_t len, off_t offset)
{
	record_write(fd, data, len, offset);
	return (syscall(SYS_pwrite64, fd, data, len, offset));
}

#ifndef pwrite64 /* Some C libraries define this as an alias. */
ssize_t
pwrite64(int fd, const void *data, size_t len, off_t offset)
{
	return (pwrite(fd, data, len, offset));
}
#endif

ssize_t
write(int fd, const void *data, size_t len)
{
	if (is_tracked(fd))
		record_write(fd, data, len, lseek(fd, 0, SEEK_CUR));
	return (syscall(SYS_write, fd, data, len));
}

ssize_t
writev(int fd, const struct iovec *iov, int n)
{
	off_t at;
	int i;

	if (is_tracked(fd)) {
		at = lseek(fd, 0, SEEK_CUR);
		for (i = 0; i < n; i++) {
			record_write(fd, iov[i].iov_base, iov[i].iov_len, at);
			at += (off_t)iov[i].iov_len;
		}
	}
	return (syscall(SYS_writev, fd, iov, n));
}

ssize_t
pwritev(int fd, const struct iovec *iov, int n, off_t offset)
{
	off_t at = offset;
	int i;

	for (i = 0; i < n; i++) {
		record_write(fd, iov[i].iov_base, iov[i].iov_len, at);
		at += (off_t)iov[i].iov_len;
	}
	return (syscall(SYS_pwritev, fd, iov, n, offset, 0L));
}

static void
record_size(int fd, enum log_kind kind, off_t size)
{
	if (is_tracked(fd))
		record((struct log_record){.kind = kind,
			   .file = table[fd].file,
			   .offset = (uint64_t)size},
		    NULL, NULL, NULL);
}

int
fallocate(int fd, int mode, off_t offset, off_t len)
{
	int r = (int)syscall(SYS_fallocate, fd, mode, offset, len);

	if (r == 0)
		record_size(fd, LOG_GROW, offset + len);
	return (r);
}

int
posix_fallocate(int fd, off_t offset, off_t len)
{
	return (fallocate(fd, 0, offset, len) == 0 ? 0 : errno);
}

int
ftruncate(int fd, off_t size)
{
	record_size(fd, LOG_TRUNCATE, size);
	return ((int)syscall(SYS_ftruncate, fd, size));
}

#ifndef ftruncate64 /* Some C libraries define this as an alias. */
int
ftruncate64(int fd, off_t size)
{
	return (ftruncate(fd, size));
}
#endif

static int
sync_any(int fd, long call)
{
	struct log_record r = {.kind = LOG_SYNC};
	const char *dir = NULL;
	int rc;

	if (!is_tracked(fd))
		return ((int)syscall(call, fd));
	r.file = table[fd].file;
	r.offset = __atomic_add_fetch(&syncs, 1, __ATOMIC_RELAXED);
	dir = table[fd].dir;
	record(r, dir, NULL, NULL);
	rc = (int)syscall(call, fd);
	r.kind = LOG_SYNCED;
	if (rc == 0)
		record(r, dir, NULL, NULL);
	return (rc);
}

int
fdatasync(int fd)
{
	return (sync_any(fd, SYS_fdatasync));
}

int
fsync(int fd)
{
	return (sync_any(fd, SYS_fsync));
}

/* Changes to names are recorded after the call, and only if it succeeded. Each
 * function locks the recording before the call, and name_changed() unlocks it.
 * Otherwise SIGKILL could leave a change unrecorded. */

static int
name_changed(int rc, enum log_kind kind, const char *path, const char *path2)
{
	const char *own = below(path), *own2 = NULL;
	int error = errno;

	if (path2 != NULL)
		own2 = below(path2);
	if (rc == 0 && own != NULL)
		append((struct log_record){.kind = kind}, own, own2, NULL);
	unlock_recording();
	errno = error;
	return (rc);
}

int
rename(const char *from, const char *to)
{
	lock_recording();
	return (name_changed((int)syscall(SYS_rename, from, to), LOG_RENAME,
	    from, to));
}

int
unlink(const char *path)
{
	lock_recording();
	return (name_changed((int)syscall(SYS_unlink, path), LOG_UNLINK, path,
	    NULL));
}

int
mkdir(const char *path, mode_t mode)
{
	lock_recording();
	return (name_changed((int)syscall(SYS_mkdir, path, mode), LOG_MKDIR,
	    path, NULL));
}

int
renameat(int at, const char *from, int at2, const char *to)
{
	char full[PATH_MAX], full2[PATH_MAX];

	lock_recording();
	return (name_changed((int)syscall(SYS_renameat, at, from, at2, to),
	    LOG_RENAME, resolve(at, from, full), resolve(at2, to, full2)));
}

int
unlinkat(int at, const char *path, int flags)
{
	char full[PATH_MAX];

	lock_recording();
	return (name_changed((int)syscall(SYS_unlinkat, at, path, flags),
	    LOG_UNLINK, resolve(at, path, full), NULL));
}

int
mkdirat(int at, const char *path, mode_t mode)
{
	char full[PATH_MAX];

	lock_recording();
	return (name_changed((int)syscall(SYS_mkdirat, at, path, mode),
	    LOG_MKDIR, resolve(at, path, full), NULL));
}
