/* Declares preadv2(), which musl 1.2.5 has but Debian 12's musl 1.2.3 lacks. */
#include <sys/uio.h>

#ifndef RWF_NOWAIT
#define RWF_NOWAIT 8
ssize_t preadv2(int, const struct iovec *, int, off_t, int);
#endif
