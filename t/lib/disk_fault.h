/*
 * disk_fault.h - makes selected calls of bk-bookied/io/disk.h fail.
 *
 * Calls are selected by operation and file, so that the result does not depend
 * on what other threads do to other files.
 */
#ifndef T_DISK_FAULT_H
#define T_DISK_FAULT_H

#include "bk-bookied/io/disk.h"

struct disk_fault {
	enum disk_op op;
	/*
	 * Affect only files whose path ends with this string, or all files if
	 * it is NULL. The string is not copied.
	 */
	const char *file;
	/*
	 * The number of matching calls that succeed before the first failure.
	 */
	int skip;
	/* The number of matching calls that fail, or -1 for no limit. */
	int times;
	int error;
	size_t part; /* Bytes that a failing write still stores. */
};

/*
 * Install the hook that intercepts disk calls. Call this before any thread is
 * started.
 */
void disk_fault_watch(void);
/* Activate a fault, replacing the previous one. */
void disk_fault_arm(const struct disk_fault *fault);
void disk_fault_disarm(void);
/* Return how many calls matched the latest fault, and how many of them
 * failed. */
int disk_fault_seen(void);
int disk_fault_failed(void);
/* Return the number of calls of this operation since disk_fault_watch(). */
int disk_fault_count(enum disk_op op);

#endif
