/* dir.c - creates directories durably and reads their entries. */
#include "base/file/dir.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

int
bk_dir_sync_parent(const char *path)
{
	char parent[PATH_MAX];
	char *slash;
	int fd, r, error;

	(void)strcpy(parent, path);
	slash = strrchr(parent, '/');
	if (slash == NULL)
		(void)strcpy(parent, ".");
	else
		slash[slash == parent ? 1 : 0] = '\0';
	fd = open(parent, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd == -1)
		return (-1);
	r = fsync(fd);
	error = errno;
	(void)close(fd);
	errno = error;
	return (r);
}

/* Create one directory and sync its parent. The parent is synced even if the
 * directory already exists, because the process that created it may have been
 * killed before syncing. A failed sync is an error only if this call created
 * the directory. */
static int
make_one(const char *path, mode_t mode, bool needs_sync, bool *made)
{
	*made = mkdir(path, mode) == 0;
	if (!*made && errno != EEXIST)
		return (-1);
	if (bk_dir_sync_parent(path) == 0 || !*made)
		return (0);
	return (errno == EINVAL && !needs_sync ? 0 : -1);
}

static int
make_all(const char *path, bool needs_sync, bool *made)
{
	char part[PATH_MAX];
	size_t len = strlen(path);
	bool is_new;
	char *p;

	if (len == 0 || len >= sizeof(part)) {
		errno = len == 0 ? ENOENT : ENAMETOOLONG;
		return (-1);
	}
	memcpy(part, path, len + 1);
	for (p = part + len; p > part + 1 && p[-1] == '/'; p--)
		p[-1] = '\0';
	for (p = part + 1; *p != '\0'; p++) {
		if (*p != '/' || p[-1] == '/')
			continue;
		*p = '\0';
		if (make_one(part, 0755, needs_sync, &is_new) == -1)
			return (-1);
		*p = '/';
	}
	return (
	    make_one(part, 0700, needs_sync, made != NULL ? made : &is_new));
}

int
bk_dir_make(const char *path, bool *made)
{
	return (make_all(path, true, made));
}

int
bk_dir_make_anywhere(const char *path)
{
	return (make_all(path, false, NULL));
}

int
bk_dir_next(DIR *d, const char **name)
{
	const struct dirent *e;

	errno = 0;
	e = readdir(d);
	if (e == NULL)
		return (errno == 0 ? 0 : -1);
	*name = e->d_name;
	return (1);
}
