/*
 * full_store.c - a library that makes the embedded metadata store act as on a disk without
 * any space, while the file "full" exists in the current directory.
 *
 * Each commit that fails appends one byte to that file.
 */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <lmdb.h>
#include <unistd.h>

int
mdb_txn_commit(MDB_txn *txn)
{
	int fd = open("full", O_WRONLY | O_APPEND | O_CLOEXEC);
	int (*commit)(MDB_txn *);
	ssize_t written;

	if (fd == -1) {
		*(void **)&commit = dlsym(RTLD_NEXT, "mdb_txn_commit");
		return (commit(txn));
	}
	written = write(fd, "x", 1);
	(void)close(fd);
	mdb_txn_abort(txn);
	return (written == 1 ? ENOSPC : EIO);
}
