/*
 * A directory that cannot be read to its end is an error, not an empty one: where
 * a bookie's data were not seen, it would be given a new cookie.
 */
#include "base/dir.h"
#include "bk-bookied/cluster/cookiefile.h"
#include "t/lib/tap.h"
#include "t/lib/test_dir.h"

#include <errno.h>
#include <stdio.h>

/* In place of the system's, as on a bad disk. */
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

	test_dir_make(root, sizeof(root));
	(void)snprintf(current, sizeof(current), "%s/current", root);
	is_int(bk_dir_make(current, NULL), 0, "a bookie's directory");
	d = opendir(current);
	is_int(bk_dir_next(d, &name), -1, "it cannot be read");
	(void)closedir(d);
	is_int(cookiefile_read(root, &f), BK_ESYS,
	    "so that nobody knows whether it has data");
	cookiefile_fini(&f);
	test_dir_remove(root);
	return (tap_done());
}
