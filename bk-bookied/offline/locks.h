/*
 * locks.h - exclusive access to a bookie's directories for an offline command.
 *
 * A running bookie holds the same locks, so an offline command and the bookie
 * cannot run at the same time.
 */
#ifndef BOOKIE_LOCKS_H
#define BOOKIE_LOCKS_H

#include "bk-bookied/conf/paths.h"

struct offline_locks {
	int *fds;
	size_t n;
};

/* Lock every journal and data directory that exists. Return 0, or an exit
 * status with no lock held. If a directory is in use, log the owner's pid. */
int offline_lock(const struct paths *p, struct offline_locks *locks);
void offline_unlock(struct offline_locks *locks);

#endif
