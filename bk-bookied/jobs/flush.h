/*
 * flush.h - writes a memtable to disk as one entry log and one index file; see
 * bk-disk(5).
 */
#ifndef BOOKIE_FLUSH_H
#define BOOKIE_FLUSH_H

#include "bk-bookied/files/index.h"
#include "bk-bookied/io/pace.h"
#include "bk-bookied/table/memtable.h"

#include <stdint.h>

/* The pace of a flush, relative to the growth of the active memtable. If the disk is
 * fast enough, the flush ends before the active memtable is half full. */
#define FLUSH_SPEEDUP 2

struct flushed {
	struct index *index;
	uint64_t log_bytes;
};

/*
 * Durably write a frozen memtable to `dir` as an entry log and an index file.
 * Any thread may call this. Both files record `position`, the journal position
 * up to which all records are then flushed. If `pace` is NULL, the flush runs at
 * full speed.
 *
 * Return 0, or -1 with errno set. The caller may retry after a full disk or a
 * lack of memory or descriptors; other errors are fatal. A failure may leave a
 * complete log behind, which a retry replaces.
 */
int flush_memtable(const struct memtable *m, const char *dir, uint64_t position,
    bool compresses, struct pace *pace, struct flushed *flushed);

#endif
