/* owner.c - finds the user who owns a bookie's directories and files. */
#include "bk-bookied/conf/owner.h"

#include "base/log/log.h"
#include "bk-bookied/conf/paths.h"

#include <bsd/string.h>
#include <dirent.h>
#include <fcntl.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

/* Return whether `uid` owns the directory and all its entries. */
static bool
owns_all(uid_t uid, const char *path)
{
	DIR *dir = opendir(path);
	const struct dirent *e;
	bool owns = true;
	struct stat st;

	if (dir == NULL)
		return (false);
	while (owns && (e = readdir(dir)) != NULL)
		owns = strcmp(e->d_name, "..") == 0 ||
		    fstatat(dirfd(dir), e->d_name, &st, AT_SYMLINK_NOFOLLOW) ==
			-1 ||
		    st.st_uid == uid;
	(void)closedir(dir);
	return (owns);
}

/* Return whether `uid` owns the bookie's files in directory i, or the directory
 * itself if the bookie has not used it yet. */
static bool
owns_dir(uid_t uid, const struct paths *p, size_t i)
{
	struct stat st;

	if (access(paths_current(p, i), F_OK) == 0)
		return (owns_all(uid, paths_current(p, i)));
	return (stat(paths_dir(p, i), &st) == 0 && st.st_uid == uid);
}

const char *
owner_of_bookie(const struct paths *p)
{
	static char name[256];
	const struct passwd *user;
	struct stat st;

	if (geteuid() != 0 ||
	    (stat(paths_current(p, 0), &st) == -1 &&
		stat(paths_dir(p, 0), &st) == -1) ||
	    st.st_uid == 0 || (user = getpwuid(st.st_uid)) == NULL)
		return (NULL);
	(void)strlcpy(name, user->pw_name, sizeof(name));
	for (size_t i = 0; i < p->ndata + p->njournal; i++)
		if (!owns_dir(st.st_uid, p, i)) {
			bk_log(BK_LOG_WARNING,
			    "%s: user %s does not own the directory or all its "
			    "files, so the bookie runs as root; before running "
			    "it as %s, use 'chown -R %s' on all its directories",
			    paths_dir(p, i), name, name, name);
			return (NULL);
		}
	bk_log(BK_LOG_INFO, "%s: running as its owner, user %s",
	    paths_dir(p, 0), name);
	return (name);
}
