/*
 * rebuild.h - reconstructs the files that a disk may hold after a power failure
 * at a given point in a recording.
 */
#ifndef T_POWERLOSS_REBUILD_H
#define T_POWERLOSS_REBUILD_H

#include <stddef.h>
#include <stdint.h>

struct recording;

/* Read a recording; ends the program if it cannot be read. */
struct recording *recording_read(const char *path);
void recording_free(struct recording *r);
/* recording_count() returns the number of records. recording_bytes() returns
 * the size in bytes of the first `n` records. */
size_t recording_count(const struct recording *r);
size_t recording_bytes(const struct recording *r, size_t n);

/* The position and effect of a power failure. */
struct cut {
	size_t at; /* Number of records before the failure. */
	/* Selects which unsynced changes are lost. 0 loses all of them, 1 loses
	 * none (like SIGKILL), and any other value seeds a random choice. */
	uint64_t seed;
	bool ignore_syncs; /* Treat every sync as ineffective. */
};

/* Replace the contents of dir with the files that survive the power failure. */
void rebuild(const struct recording *r, const struct cut *cut, const char *dir);

#endif
