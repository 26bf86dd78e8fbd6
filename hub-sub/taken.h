/*
 * taken.h - how much of what was written to standard output has been taken from
 * there: the truth that acknowledgements rest on.
 *
 * A pipe: what its reader has read out of it; FIONREAD on the end that writes
 * tells what is left, also after the reader has gone. Bytes of others in the same
 * pipe count as ours, which is the safe side. A TCP socket: what the peer's
 * system has acknowledged (SIOCOUTQ). A Unix socket: SIOCOUTQ counts whole buffers
 * and their overhead until the reader has emptied them, which also errs on the
 * safe side. A file: what fdatasync(2) has put on the disk.
 */
#ifndef SUB_TAKEN_H
#define SUB_TAKEN_H

#include "hub-sub/options.h"

/* What --ack is without being asked for; and whether one that was asked for fits
 * standard output. */
enum ack ack_default(void);
bool ack_fits(enum ack ack);

/* Whether ids can come back on a descriptor, and the loop can wait for them. */
bool ack_reads(int fd);

/* Zero-initialised by its owner. */
struct taken {
	uint64_t bytes; /* consumed so far; never decreases */
	bool reset;     /* the reader closed its socket with data unread */
};

/* Update t, given the total number of bytes written. Returns 0, or -1 with errno. */
int taken_update(struct taken *t, enum ack ack, uint64_t written);
/* Whether standard output is a network socket, where reads cannot be observed. */
bool output_is_remote(void);

#endif
