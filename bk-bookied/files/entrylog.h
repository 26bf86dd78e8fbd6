/*
 * entrylog.h - writes and reads entry logs, the files that store entries.
 *
 * An entry log is written once, sequentially, and never modified. It contains
 * extents, then blocks of ledger states, then a trailer; see bk-disk(5).
 */
#ifndef BOOKIE_ENTRYLOG_H
#define BOOKIE_ENTRYLOG_H

#include "bk-bookied/files/extent.h"
#include "bk-bookied/table/state.h"

#include <stddef.h>
#include <stdint.h>

#define ENTRYLOG_VERSION 2
#define ENTRYLOG_HEADER 24
/* Maximum size of an entry log in bytes, because offsets are 32-bit numbers. */
#define ENTRYLOG_MAX UINT32_MAX

struct entrylog;

/* Create a log in dir under a temporary name. Return NULL with errno set on
 * failure. */
struct entrylog *entrylog_new(const char *dir, uint32_t number);
/* Remove an unfinished log and free w, which may be NULL. */
void entrylog_abort(struct entrylog *w);
/*
 * Remove a finished entry log because its index file did not fit on the disk.
 * The log can then be written again, possibly in another directory. errno is
 * preserved.
 */
void entrylog_drop(const char *dir, uint32_t number);
/* Append a valid entry batch to the log as one extent, and describe it in
 * *location. Return 0, or -1 with errno set (EFBIG if the log is full). */
int entrylog_extent(struct entrylog *w, struct bk_bytes batch,
    struct index_entry *location);
/* Append an encoded ledger state. No extent may be appended after it. */
int entrylog_state(struct entrylog *w, struct bk_bytes state);
/* The contents of a log's trailer. */
struct entrylog_trailer {
	/* All journal records up to this position are stored in this log or in
	 * older logs. */
	uint64_t position;
	/* Numbers of the old logs that compaction copied into this log. */
	const uint32_t *replaced;
	size_t nreplaced; /* At most ENTRYLOG_REPLACED. */
};
#define ENTRYLOG_REPLACED 1024

/* Write the trailer, sync the log, give the log its final name and store its
 * size in *bytes. On failure, remove the file and return -1 with errno set. `w`
 * is always freed. */
int entrylog_finish(struct entrylog *w, const struct entrylog_trailer *end,
    uint64_t *bytes);
/* Return the size of the log so far. */
uint64_t entrylog_bytes(const struct entrylog *w);

/*
 * Validate a log's header and return its checksum seed in *seed. Return 0, or
 * -1 with errno set: EBADMSG if it is damaged, ENOTSUP if its version is newer.
 */
int entrylog_read_header(int fd, uint32_t number, uint32_t *seed);
/* Open entry log `number` in `dir`, and store its checksum seed in *seed. The
 * result is as for entrylog_read_header(). */
int entrylog_seed(const char *dir, uint32_t number, uint32_t *seed);

/* Examine the log at offset. Return 1 and set *location if an extent seems to
 * start there; its checksums are not verified. Return 0 if a valid state block
 * or trailer starts there. Otherwise return -1 with errno set (EBADMSG for
 * damage). */
int entrylog_peek(int fd, uint32_t number, uint32_t seed, uint32_t offset,
    struct index_entry *location);

/* The callbacks and progress of a sequential scan. Each callback may be NULL,
 * and may return false to end the scan with ECANCELED. */
struct entrylog_scan {
	bool (*extent)(void *arg, const struct index_entry *location);
	bool (*state)(void *arg, struct bk_bytes encoded);
	bool (*replaced)(void *arg, uint32_t log);
	void *arg;
	uint64_t offset; /* End of the part that has been verified. */
	/* The journal position that the log's trailer records, or 0 until the
	 * scan reaches the trailer. */
	uint64_t position;
};
/* Read a whole log and verify all checksums. Return 0, or -1 with errno set.
 * EBADMSG means that the log is damaged at scan->offset. */
int entrylog_scan(int fd, uint32_t number, struct entrylog_scan *scan);
/* Scan about `bytes` bytes of the log, starting at scan->offset. That offset
 * must be 0 or the value left by the previous call. Return 1 if more remains, 0
 * at the end, or -1 as entrylog_scan() does. */
int entrylog_scan_part(int fd, uint32_t number, struct entrylog_scan *scan,
    uint64_t bytes);
/* Scan the log with this number in dir from scan->offset to its end. The result
 * is as for entrylog_scan(). */
int entrylog_scan_file(const char *dir, uint32_t number,
    struct entrylog_scan *scan);

#endif
