/*
 * hung_sync.c - a library that makes fdatasync() hang on chosen files.
 *
 * The environment variable HUNG_SYNC names a control file. While that file
 * exists, a sync hangs if the path of the synced file matches the shell pattern
 * in the control file.
 */
#include <fnmatch.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

static bool
hangs(int fd)
{
	const char *control = getenv("HUNG_SYNC");
	char pattern[256], link[64], path[PATH_MAX] = "";
	FILE *f = control != NULL ? fopen(control, "re") : NULL;
	bool matches;

	if (f == NULL)
		return (false);
	(void)snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
	matches = fscanf(f, "%255s", pattern) == 1 &&
	    readlink(link, path, sizeof(path) - 1) > 0 &&
	    fnmatch(pattern, path, 0) == 0;
	(void)fclose(f);
	return (matches);
}

int
fdatasync(int fd)
{
	while (hangs(fd))
		(void)poll(NULL, 0, 50);
	return ((int)syscall(SYS_fdatasync, fd));
}
