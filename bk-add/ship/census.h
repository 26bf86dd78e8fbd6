/* census.h - sums up the state of all shipped files, for monitoring. */
#ifndef ADD_CENSUS_H
#define ADD_CENSUS_H

#include <stdint.h>

struct fileset;

enum census_state {
	CENSUS_ACTIVE,  /* The file's log has been opened. */
	CENSUS_DORMANT, /* The file is stored, and its log is released. */
	CENSUS_WAITING, /* The file's log has yet to be opened. */
	CENSUS_FAILED,  /* The last attempt to ship the file has failed. */
	CENSUS_STATES,
};

struct census {
	/* The bytes that are not known to be stored, without a withheld last line. A
	 * compressed file counts with its size on disk until it is read to its end. */
	int64_t unread_bytes;
	/* The oldest of those bytes have existed for at least this many nanoseconds. */
	int64_t unread_age;
	/* These two count from the start of the process. */
	uint64_t stored_lines, loss_warnings;
	int64_t files[CENSUS_STATES];
};

/* Fill *c. This does not access the disk or the cluster. */
void fileset_census(struct fileset *set, struct census *c);

#endif
