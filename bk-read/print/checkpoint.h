/* checkpoint.h - saves the cursor file periodically and on SIGHUP, SIGINT and SIGTERM. */
#ifndef READ_CHECKPOINT_H
#define READ_CHECKPOINT_H

#include "bk-read/print/output.h"
#include "bk-read/run/cursor.h"
#include "bk-read/run/run.h"

/* The state of one source. Its owner sets the first two members. */
struct checkpoint_log {
	const char *source;
	bool printed; /* At least one entry was queued for output. */
	/* The position to write to the cursor file next, or CURSOR_NONE. */
	struct cursor unsaved;
	struct checkpoint_log *next_unsaved;
	/* The serial number of its last queued position, counted from 1. */
	uint64_t last_mark;
};

/* Returns NULL if a signal cannot be watched. */
struct checkpoint *checkpoint_new(struct run *run, struct output *out);
void checkpoint_free(struct checkpoint *c);
/* Queues a position for the cursor file. It is saved once the process that reads
 * standard output has read everything printed so far. `c` may be NULL. */
void checkpoint_record(struct checkpoint *c, struct checkpoint_log *log,
    struct cursor cursor);
/* The same, if the source has printed nothing since its previous position. That one is
 * replaced, so skipping entries takes no memory. */
void checkpoint_advance(struct checkpoint *c, struct checkpoint_log *log,
    struct cursor cursor);
/* With --tally, no position is saved until the consumer has read the output that is queued
 * at this call. */
void checkpoint_release(struct checkpoint *c);
/* Writes to the cursor file the position of the last entry that the receiving
 * process has read from bk-read's standard output. Returns an exit status. */
int checkpoint_save(struct checkpoint *c);
/* Like checkpoint_save(), but with several sources, delays the write if the previous one
 * was recent. checkpoint_flush() must be called before the process ends. */
int checkpoint_save_soon(struct checkpoint *c);
/* Writes only the positions that checkpoint_save_soon() has delayed. */
int checkpoint_flush(struct checkpoint *c);
/* Waits until the process that reads standard output has read all of it, then
 * saves the cursor file as checkpoint_save_soon() does. `source` is the log name or
 * ledger id to show in the warning about a long wait. */
int checkpoint_finish(struct checkpoint *c, const char *source);

#endif
