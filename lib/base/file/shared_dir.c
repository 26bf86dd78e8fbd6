/* shared_dir.c - access rights in a directory that several users write to. */
#include "base/file/shared_dir.h"

#include <bsd/string.h>
#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <sys/fsuid.h>
#include <unistd.h>

bool
bk_shared_dir_is(const struct stat *dir)
{
	return (S_ISDIR(dir->st_mode) &&
	    (dir->st_mode & (S_ISGID | S_IRWXG | S_IWOTH)) ==
		(S_ISGID | S_IRWXG));
}

bool
bk_shared_dir_at(const char *path)
{
	struct stat st;

	return (stat(path, &st) == 0 && bk_shared_dir_is(&st));
}

bool
bk_shared_dir_contains(const char *path)
{
	char copy[PATH_MAX];

	(void)strlcpy(copy, path, sizeof(copy));
	return (bk_shared_dir_at(dirname(copy)));
}

void
bk_shared_dir_grant(const struct stat *dir, int fd)
{
	struct stat st;
	mode_t rights;

	if (!bk_shared_dir_is(dir) || fstat(fd, &st) == -1)
		return;
	if (st.st_gid != dir->st_gid &&
	    fchown(fd, (uid_t)-1, dir->st_gid) == -1)
		return;
	rights = st.st_mode & S_IRWXU;
	if ((st.st_mode & S_IRWXG) != rights >> 3)
		(void)fchmod(fd, rights | rights >> 3);
}

static void
access_as(const struct stat *dir, uid_t uid, gid_t gid)
{
	int saved = errno;

	if (geteuid() == 0 && dir->st_uid != 0) {
		(void)setfsgid(gid);
		(void)setfsuid(uid);
	}
	errno = saved;
}

void
bk_dir_owner_begin(const struct stat *dir)
{
	access_as(dir, dir->st_uid, dir->st_gid);
}

void
bk_dir_owner_end(const struct stat *dir)
{
	access_as(dir, 0, getegid());
}
