/*
 * flush.h - writes a memtable to disk as one entry log and one index file; see
 * bk-disk(5).
 */
#ifndef BOOKIE_FLUSH_H
#define BOOKIE_FLUSH_H

#include "bk-bookied/files/index.h"
#include "bk-bookied/table/memtable.h"

#include <stdint.h>

struct flushed {
	struct index *index;
	uint64_t log_bytes;
};

/*
 * Durably write a frozen memtable to dir. Any thread may call this. position is
 * stored in both files, and says how much of the journal they cover.
 *
 * Return 0, or -1 with errno set. A full disk or a lack of memory or
 * descriptors may be retried; other errors are fatal. A failure leaves at most
 * a complete log behind, which a retry replaces.
 */
int flush_memtable(const struct memtable *m, const char *dir, uint64_t position,
    struct flushed *flushed);

#endif
