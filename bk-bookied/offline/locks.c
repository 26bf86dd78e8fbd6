/*
 * locks.c - locks a bookie's directories for an offline command. A directory
 * that is configured twice is locked only once.
 */
#include "bk-bookied/offline/locks.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "bk-bookied/io/dirlock.h"

#include <stdlib.h>
#include <sys/stat.h>
#include <sysexits.h>
#include <unistd.h>

/* Return whether dir is the same directory as one of the first k data
 * directories. */
static bool
is_seen(const struct paths *p, size_t k, const char *dir)
{
	struct stat a, b;

	for (size_t i = 0; i < k && i < p->ndata; i++)
		if (stat(p->data_current[i], &a) == 0 && stat(dir, &b) == 0 &&
		    a.st_dev == b.st_dev && a.st_ino == b.st_ino)
			return (true);
	return (false);
}

int
offline_lock(const struct paths *p, struct offline_locks *locks)
{
	enum bk_status status;
	char why[512];
	const char *dir;

	locks->n = 0;
	locks->fds = xcalloc(p->ndata + p->njournal + 1, sizeof(int));
	for (size_t i = 0; i < p->ndata + p->njournal; i++) {
		dir = paths_current(p, i);
		if (access(dir, F_OK) == -1 || is_seen(p, i, dir))
			continue;
		status =
		    dirlock_take(dir, &locks->fds[locks->n], why, sizeof(why));
		if (status != BK_OK) {
			bk_log(BK_LOG_ERROR, "%s", why);
			offline_unlock(locks);
			return (bk_status_exit(status));
		}
		locks->n++;
	}
	return (EX_OK);
}

void
offline_unlock(struct offline_locks *locks)
{
	for (size_t i = 0; i < locks->n; i++)
		dirlock_release(locks->fds[i]);
	free(locks->fds);
	*locks = (struct offline_locks){0};
}
