/* file_stamp.c - compares the status of a file with an earlier one. */
#include "base/file/file_stamp.h"

#include <stddef.h>

bool
bk_file_restamp(const char *path, struct stat *stamp)
{
	struct stat old = *stamp, now;

	if (path == NULL || stat(path, &now) == -1)
		return (false);
	*stamp = now;
	return (now.st_dev != old.st_dev || now.st_ino != old.st_ino ||
	    now.st_size != old.st_size ||
	    now.st_ctim.tv_sec != old.st_ctim.tv_sec ||
	    now.st_ctim.tv_nsec != old.st_ctim.tv_nsec);
}
