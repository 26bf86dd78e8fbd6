/* std_fds.h - keeps other files off the standard descriptors. */
#ifndef BK_STD_FDS_H
#define BK_STD_FDS_H

/* Open /dev/null on each of the descriptors 0 to 2 that is closed, so that no
 * file opened later gets that number. Standard input is opened write-only and
 * the two outputs read-only. Using them then still fails with EBADF, as if they
 * were closed. Return 0, or -1 with errno. */
int bk_std_fds_reserve(void);

#endif
