/*
 * locks.h - exclusive access to a bookie's directories for an offline command.
 * These are the locks that a running bookie holds, so the command and the
 * bookie exclude each other.
 */
#ifndef BOOKIE_LOCKS_H
#define BOOKIE_LOCKS_H

#include "bk-bookied/conf/place.h"

struct mode_locks {
	int *fds;
	size_t n;
};

/*
 * Lock every journal and data directory that exists. Return 0, or an exit
 * status with no lock held. If a directory is in use, log the owner's pid.
 */
int mode_lock(const struct place *p, struct mode_locks *locks);
void mode_unlock(struct mode_locks *locks);

#endif
