/* optional.h - system calls that the programs can do without. */
#ifndef BK_OPTIONAL_H
#define BK_OPTIONAL_H

#include <errno.h>

/* Return whether `error` means that the kernel, the file system or a sandbox
 * does not provide a call, as opposed to a failure of the disk. */
static inline bool
bk_is_unsupported(int error)
{
	return (error == ENOSYS || error == EOPNOTSUPP || error == EINVAL ||
	    error == EPERM || error == EACCES);
}

#endif
