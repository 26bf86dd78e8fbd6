/* Makes Debian 12's musl 1.2.3 declare what musl 1.2.5 does. */

/* Only <libgen.h> declares this function. */
#define basename musl_basename
#include <string.h>
#undef basename

#include <sys/stat.h>
#include <sys/uio.h>

#ifndef RWF_NOWAIT
#define RWF_NOWAIT 8
ssize_t preadv2(int, const struct iovec *, int, off_t, int);
#endif

#ifndef STATX_BTIME
#include <linux/stat.h>
int statx(int, const char *, int, unsigned, struct statx *);
#endif
