/*
 * dir_end.c - tests that a readdir() error is not mistaken for an empty
 * directory. Otherwise a bookie with data could be given a new cookie.
 */
#include "base/dir.h"
#include "bk-bookied/cluster/cookiefile.h"
#include "t/lib/tap.h"
#include "t/lib/test_dir.h"

#include <errno.h>
#include <stdio.h>

/* Replace the C library's readdir() by one that simulates a disk error. */
struct dirent *
readdir(DIR *d)
{
	(void)d;
	errno = EIO;
	return (NULL);
}

int
main(void)
{
	char root[128], current[160];
	struct cookiefile f;
	const char *name;
	DIR *d;

	tap_case(
	    "a directory read error is not mistaken for an empty directory");
	test_dir_make(root, sizeof(root));
	(void)snprintf(current, sizeof(current), "%s/current", root);
	is_int(bk_dir_make(current, NULL), 0, "the directory is created");
	d = opendir(current);
	is_int(bk_dir_next(d, &name), -1, "bk_dir_next() reports the error");
	(void)closedir(d);
	is_int(cookiefile_read(root, &f), BK_ESYS,
	    "cookiefile_read() reports the error");
	cookiefile_fini(&f);
	test_dir_remove(root);
	return (tap_done());
}
