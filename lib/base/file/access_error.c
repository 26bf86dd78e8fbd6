/* access_error.c - finds the component of a path that denies access, and names its owners. */
#include "base/file/access_error.h"

#include "base/log/log.h"

#include <bsd/string.h>
#include <errno.h>
#include <grp.h>
#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#define TEXT_SIZE 192

static thread_local char skipped_key[256];

/* Get the status of `path`, or else of the directory that hides it. Return the permission
 * that its group needs, or 0 if nothing is found. */
static mode_t
find_obstacle(const char *path, struct stat *st)
{
	char prefix[PATH_MAX], *slash;

	if (stat(path, st) == 0)
		return (eaccess(path, R_OK) == -1 ? S_IRGRP : 0);
	(void)strlcpy(prefix, path, sizeof(prefix));
	while ((slash = strrchr(prefix, '/')) != NULL) {
		*slash = '\0';
		if (stat(prefix, st) == 0)
			return (eaccess(prefix, X_OK) == -1 ? S_IXGRP : 0);
	}
	return (0);
}

static bool
name_readers(const char *path, char text[TEXT_SIZE])
{
	struct group group, *g = NULL;
	struct passwd user, *u = NULL;
	char strings[4096];
	struct stat st;
	mode_t needed = find_obstacle(path, &st);

	if (needed == 0 || st.st_uid == geteuid())
		return (false);
	if ((st.st_mode & needed) != 0)
		(void)getgrgid_r(st.st_gid, &group, strings, sizeof(strings),
		    &g);
	else
		(void)getpwuid_r(st.st_uid, &user, strings, sizeof(strings),
		    &u);
	if (g != NULL)
		(void)snprintf(text, TEXT_SIZE,
		    "%s (access requires the group %s)", strerror(EACCES),
		    g->gr_name);
	else if (u != NULL)
		(void)snprintf(text, TEXT_SIZE,
		    "%s (only the user %s has access)", strerror(EACCES),
		    u->pw_name);
	return (g != NULL || u != NULL);
}

const char *
bk_access_error(const char *path, int error)
{
	static thread_local char text[TEXT_SIZE];
	int saved = errno;
	bool has_readers = error == EACCES && name_readers(path, text);

	errno = saved;
	return (has_readers ? text : strerror(error));
}

void
bk_access_skip_key(const char *path)
{
	if (path == NULL)
		skipped_key[0] = '\0';
	else if (skipped_key[0] == '\0')
		(void)strlcpy(skipped_key, path, sizeof(skipped_key));
}

void
bk_access_explain_denial(void)
{
	if (skipped_key[0] != '\0')
		bk_log(BK_LOG_WARNING,
		    "another configured key may have this right: %s: %s",
		    skipped_key, bk_access_error(skipped_key, EACCES));
	skipped_key[0] = '\0';
}
