/*
 * disk_fault.h - make chosen disk calls fail.
 *
 * Which calls is said by their kind and by the file they are made on, never by
 * their number among all: threads that work on other files at the same time
 * then change nothing.
 */
#ifndef T_DISK_FAULT_H
#define T_DISK_FAULT_H

#include "bk-bookied/io/disk.h"

struct disk_fault {
	enum disk_op op;
	const char *file; /* end of the file's path, the caller's; NULL: any */
	int skip;         /* calls that pass before the first that fails */
	int times;        /* calls that fail; -1: all from then on */
	int error;
	size_t part; /* bytes of a failing write that reach the file */
};

/* Watch all disk calls from now on; before any thread is started. */
void disk_fault_watch(void);
/* One fault at a time; the last one counts. */
void disk_fault_arm(const struct disk_fault *fault);
void disk_fault_disarm(void);
/* Calls so far that the armed fault, or the last one, is about: those that
 * passed and those that failed. */
int disk_fault_seen(void);
int disk_fault_failed(void);
/* Calls of this kind since disk_fault_watch(). */
int disk_fault_count(enum disk_op op);

#endif
