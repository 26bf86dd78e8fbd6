/* store_disk.c - measures the disk that holds an embedded metadata store. */
#include "meta/store/store_disk.h"

#include <sys/statvfs.h>

/* The store grows slowly, so this much is enough on a disk of any size. */
#define AMPLE ((uint64_t)1 << 30)

struct bk_store_disk
bk_store_disk_measure(const char *dir)
{
	struct statvfs fs;

	if (statvfs(dir, &fs) == -1)
		return ((struct bk_store_disk){0});
	return (
	    (struct bk_store_disk){.free = (uint64_t)fs.f_bavail * fs.f_frsize,
		.size = (uint64_t)(fs.f_blocks - fs.f_bfree + fs.f_bavail) *
		    fs.f_frsize});
}

bool
bk_store_disk_is_nearly_full(struct bk_store_disk disk)
{
	return (disk.free < disk.size / 10 && disk.free < AMPLE);
}
