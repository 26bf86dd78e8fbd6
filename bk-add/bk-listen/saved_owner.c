/* saved_owner.c - finds the state directory, and names the files of saved lines. */
#include "bk-add/bk-listen/saved_owner.h"

#include "base/file/dir.h"
#include "base/file/own_file.h"
#include "base/file/path.h"
#include "base/os/env_list.h"
#include "config/opt/common.h"
#include "connect/local.h"
#include "crypto/digest.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/param.h>

#define LOCAL "local:"

static void
set_dir(struct saved_owner *owner, const char *user_dir)
{
	char unit_dir[PATH_MAX];
	int len = 0;

	owner->is_in_user_dir = bk_state_dir("bk-listen", unit_dir) == NULL;
	if (!owner->is_in_user_dir)
		len = snprintf(owner->dir, SAVED_DIR_SIZE, "%s", unit_dir);
	else if (user_dir != NULL)
		len =
		    snprintf(owner->dir, SAVED_DIR_SIZE, "%s/listen", user_dir);
	if (len >= SAVED_DIR_SIZE)
		*owner->dir = '\0';
}

static void
set_cluster(struct saved_owner *owner, const char *user_dir)
{
	const char *uri = bk_common.cluster;
	size_t scheme = strlen(LOCAL);

	if (uri != NULL)
		(void)snprintf(owner->cluster, PATH_MAX, "%s", uri);
	else if (user_dir != NULL)
		(void)snprintf(owner->cluster, PATH_MAX, LOCAL "%s/store",
		    user_dir);
	if (uri != NULL && strncmp(uri, LOCAL, scheme) == 0)
		(void)bk_absolute_path(uri + scheme, owner->cluster + scheme,
		    PATH_MAX - scheme);
}

void
saved_owner_init(struct saved_owner *owner, const struct options *o)
{
	char *user_dir = bk_local_dir();

	*owner = (struct saved_owner){.o = o};
	set_dir(owner, user_dir);
	set_cluster(owner, user_dir);
	(void)snprintf(owner->prefix, sizeof(owner->prefix), "%08" PRIx32 ".",
	    bk_crc32c(0, o->target, strlen(o->target)));
	free(user_dir);
}

/* Return the number that follows the owner's prefix in a name, or 0. */
static unsigned long
number_of(const struct saved_owner *owner, const char *name, char **rest)
{
	size_t len = strlen(owner->prefix);

	if (strncmp(name, owner->prefix, len) != 0)
		return (0);
	return (strtoul(name + len, rest, 10));
}

bool
saved_owner_has_name(const struct saved_owner *owner, const char *name)
{
	char *rest;

	return (number_of(owner, name, &rest) > 0 && *rest == '\0');
}

/* The user's state directory may later hold a cluster, so it must be private too. */
static int
make_dir(const struct saved_owner *owner)
{
	char *user_dir = owner->is_in_user_dir ? bk_local_dir() : NULL;

	/* A failure recurs for the subdirectory. */
	if (user_dir != NULL)
		(void)bk_dir_make_anywhere(user_dir);
	free(user_dir);
	return (bk_dir_make_anywhere(owner->dir));
}

/* Another process removes an empty file that is not locked yet. That fails with EEXIST
 * too, so that the caller tries the next name. */
static int
create_locked(const char *path)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	int error = EEXIST;

	if (fd == -1)
		return (-1);
	if (flock(fd, LOCK_EX) == -1)
		error = errno;
	else if (bk_own_file_at(fd, AT_FDCWD, path) != 0)
		return (fd);
	bk_own_file_remove(fd, AT_FDCWD, path);
	errno = error;
	return (-1);
}

int
saved_owner_create(const struct saved_owner *owner, char path[PATH_MAX])
{
	unsigned long last = 0;
	const char *name;
	DIR *dir;
	int fd;

	if (make_dir(owner) == -1 || (dir = opendir(owner->dir)) == NULL)
		return (-1);
	while (bk_dir_next(dir, &name) == 1)
		last = MAX(last, number_of(owner, name, NULL));
	(void)closedir(dir);
	do {
		(void)snprintf(path, PATH_MAX, "%s/%s%lu", owner->dir,
		    owner->prefix, ++last);
		fd = create_locked(path);
	} while (fd == -1 && errno == EEXIST);
	return (fd);
}
