/* lmdb_reserve.c - reserves disk space for the embedded metadata store, by
 * allocating blocks beyond the end of its file data.mdb. */
#include "meta/lmdb/lmdb_reserve.h"

#include <fcntl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#define KIB INT64_C(1024)
#define RESERVE (2048 * KIB)
#define REFILL_BELOW (1536 * KIB)
/* If fewer bytes than this are left on the disk, the store refuses new data, so
 * that nodes can still be deleted. Deleting a node needs space too: it writes
 * new LMDB pages and a change log record. The amount allows for a change log of
 * maximum length. */
#define SAVED (768 * KIB)

/* Allocate disk blocks for the first `size` bytes of a file, without changing
 * the file's size. Fail if `size` exceeds RLIMIT_FSIZE, because the allocation
 * could then raise SIGXFSZ. */
static bool
allocate(int fd, off_t size)
{
	struct rlimit limit;

	return (getrlimit(RLIMIT_FSIZE, &limit) == 0 &&
	    (rlim_t)size <= limit.rlim_cur &&
	    fallocate(fd, FALLOC_FL_KEEP_SIZE, 0, size) == 0);
}

bool
bk_lmdb_reserve(struct bk_lmdb *store)
{
	struct statvfs fs;
	struct stat st;
	int64_t left;
	int fd;

	if (mdb_env_get_fd(store->env, &fd) != 0 || fstat(fd, &st) == -1)
		return (true);
	left = (int64_t)st.st_blocks * 512 - st.st_size;
	if (left >= REFILL_BELOW || allocate(fd, st.st_size + RESERVE) ||
	    fstatvfs(fd, &fs) == -1)
		return (true);
	/* `left` is the space allocated beyond the end of the file. It comes
	 * out negative on a file system that compresses files, because a file
	 * there occupies fewer bytes than its size. */
	if (left < 0)
		left = 0;
	return ((uint64_t)left + (uint64_t)fs.f_bavail * fs.f_frsize >= SAVED);
}
