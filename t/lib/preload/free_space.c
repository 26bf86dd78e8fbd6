/*
 * free_space.c - a library that makes statvfs(3) report a file system of 1,000,000 KiB.
 *
 * The environment variable FREE_KIB is the free space on it.
 */
#include <sys/statvfs.h>

#include <stdlib.h>

int
fstatvfs(int fd, struct statvfs *out)
{
	const char *text = getenv("FREE_KIB");
	fsblkcnt_t available = text != NULL ? strtoul(text, NULL, 10) : 0;

	(void)fd;
	*out = (struct statvfs){.f_bsize = 1024,
	    .f_frsize = 1024,
	    .f_blocks = 1000000,
	    .f_bfree = available,
	    .f_bavail = available};
	return (0);
}

int
statvfs(const char *path, struct statvfs *out)
{
	(void)path;
	return (fstatvfs(-1, out));
}
