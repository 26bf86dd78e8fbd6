/*
 * dir_end.c - tests that a readdir() error is not mistaken for an empty
 * directory. Otherwise a bookie with data could be given a new cookie, or
 * start without its journal. The test includes wipe.c for a static function.
 */
#include "base/file/dir.h"
#include "bk-bookied/cluster/identity/cookiefile.h"
#include "bk-bookied/journal/segment.h"
#include "bk-bookied/offline/wipe.c"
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
	char root[128], current[160], why[SEGMENT_WHY];
	struct segment_list segments = {0};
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
	is_int(segment_scan(current, &segments, why), BK_ESYS,
	    "the journal does not count as empty");
	segment_list_free(&segments);
	is_int(wipe_dir(current, PASS_DATA), EX_IOERR,
	    "the directory does not count as wiped");
	test_dir_remove(root);
	return (tap_done());
}
