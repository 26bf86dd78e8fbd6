/*
 * stored.h - reads back the lines that a named log has of its input files.
 *
 * Like fs.h, this interface has a second implementation in t/sim/histories. Both
 * functions block.
 */
#ifndef ADD_STORED_H
#define ADD_STORED_H

#include "bk-add/bk-ship/follow/ship_options.h"
#include "bk-add/writer/position/position.h"
#include "client/ledger/reader/reader.h"
#include "connect/runtime.h"

struct stored_log {
	struct bk_runtime *s;
	const struct options *o;
	/* The last entry that this process has stored, or -1. Its ledger may
	 * still be open. */
	int64_t ledger_id, entry_id;
};

/* The length of a ledger before its next entry, and what encryption adds to an entry. */
struct stored_lengths {
	bool has_gaps;
	int64_t before, overhead;
};

struct stored_lengths stored_lengths_of(const struct bk_ledger_meta *m);
/* Return how many bytes of the file were omitted before the next entry `e`. */
int64_t stored_gap(struct stored_lengths *l, const struct bk_read_entry *e);

/* Call each() for the ledgers that were filled from a file, newest first, until it
 * returns false. `start` is their generation at the first entry. */
enum bk_status stored_each_ledger(const struct stored_log *log,
    bool (*each)(void *arg, int64_t ledger_id, const struct progress *start),
    void *arg);
/* Call each() for the lines of a ledger, in order, until it returns false. An entry of
 * several lines causes one call for each line. Omitted bytes cause a call without data. */
enum bk_status stored_each_line(const struct stored_log *log, int64_t ledger_id,
    bool (*each)(void *arg, struct bk_bytes line), void *arg);

#endif
