/* path.c - splits and compares paths, and makes them absolute. */
#include "base/file/path.h"

#include <bsd/string.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>

const char *
bk_base_name(const char *path)
{
	const char *slash = strrchr(path, '/');

	return (slash != NULL ? slash + 1 : path);
}

bool
bk_same_path(const char *a, const char *b)
{
	struct stat sa, sb;
	size_t n;

	if (stat(a, &sa) == 0 && stat(b, &sb) == 0)
		return (sa.st_dev == sb.st_dev && sa.st_ino == sb.st_ino);
	if ((*a == '/') != (*b == '/'))
		return (false);
	for (; *a != '\0' || *b != '\0'; a += n, b += n) {
		a += strspn(a, "/");
		b += strspn(b, "/");
		n = strcspn(a, "/");
		if (n != strcspn(b, "/") || memcmp(a, b, n) != 0)
			return (false);
	}
	return (true);
}

bool
bk_absolute_path(const char *path, char *out, size_t size)
{
	char real[PATH_MAX];

	if (*path != '/' && realpath(path, real) != NULL && strlen(real) < size)
		path = real;
	return (strlcpy(out, path, size) < size);
}
