/* entries.h - reads the chosen entries of a ledger, and passes them to the filter. */
#ifndef READ_ENTRIES_H
#define READ_ENTRIES_H

#include "bk-read/read/reading.h"

/* Sets up r->walk for the log or ledger of the operand, unless it is set up. */
void reading_init_walk(struct reading *r);
/* Reads the current ledger up to the entry `limit` or to its end, whichever
 * comes first. With -f or -F, it waits for new entries until it reaches `limit`
 * or the ledger is closed. */
enum bk_status read_ledger(struct reading *r, int64_t limit);
/* Logs an error if the metadata says that the last entries of the current
 * ledger may have been lost. Does nothing if the cursor shows that an earlier
 * run already logged this error. */
void report_lost_end(struct reading *r);
/* Warns if the current ledger was restored from a backup and is still open.
 * Such a ledger may have unconfirmed entries, which bk-read has not printed. */
void report_restored_end(struct reading *r);
/* Reports entries that truncation removed before they were read. `lac` is the
 * last of them, or -1 if that is unknown. */
void report_gap(struct reading *r, int64_t lac);

/* Queues a position for the cursor file, after the entries that were read.
 * reading_save() also updates the file at once. */
void reading_advance(struct reading *r, struct cursor cursor);
void reading_save(struct reading *r, struct cursor cursor);
/* See print_drain(). */
void reading_drain(struct reading *r);

#endif
