/* test_dir.c - creates and removes a test's temporary directory. */
#include "t/lib/test_dir.h"

#include <err.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>

void
test_dir_make(char *path, size_t size)
{
	const char *tmp = getenv("TMPDIR");
	int n;

	n = snprintf(path, size, "%s/test.XXXXXX", tmp != NULL ? tmp : "/tmp");
	if (n < 0 || (size_t)n >= size)
		errx(1, "%s: too long", path);
	if (mkdtemp(path) == NULL)
		err(1, "%s", path);
}

static int
remove_one(const char *path, const struct stat *st, int kind, struct FTW *ftw)
{
	(void)st;
	(void)kind;
	(void)ftw;
	return (remove(path));
}

void
test_dir_remove(const char *path)
{
	(void)nftw(path, remove_one, 16, FTW_DEPTH | FTW_PHYS);
}
