/* secret.c - check the mode of a file that holds a key or a password. */
#include "base/file/secret.h"

#include "base/log/log.h"

#include <sys/stat.h>
#include <unistd.h>

unsigned
bk_secret_check(const char *path, bool strict)
{
	struct stat st;

	if (stat(path, &st) == -1)
		return (0);
	if (strict && st.st_uid == getuid() && (st.st_mode & 077) != 0)
		return (st.st_mode & 07777);
	if (S_ISREG(st.st_mode) && (st.st_mode & (S_IROTH | S_IWOTH)) != 0)
		bk_log(BK_LOG_WARNING,
		    "%s: the file holds a secret but is accessible to all "
		    "users; run chmod o-rwx on it",
		    path);
	return (0);
}
