/*
 * entrylog.h - entry logs: written once, front to back, then never changed
 * (bk-disk(5)). Extents, then blocks of ledger states, then an end mark.
 */
#ifndef BOOKIE_ENTRYLOG_H
#define BOOKIE_ENTRYLOG_H

#include "bk-bookied/files/extent.h"
#include "bk-bookied/table/state.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define ENTRYLOG_VERSION 1
#define ENTRYLOG_HEAD 24
/* Places in a log are 32-bit numbers. */
#define ENTRYLOG_MAX UINT32_MAX

struct entrylog;

/* Begin log number in dir, under its temporary name. NULL with errno set. */
struct entrylog *entrylog_new(const char *dir, uint32_t number);
/* Give up: remove what was written. NULL is fine. */
void entrylog_abort(struct entrylog *w);
/* Remove a finished log whose index found no room: it will be written again, maybe in
 * another directory. errno stays. */
void entrylog_drop(const char *dir, uint32_t number);
/* Append one extent of these items (all of them, extent_fit()); record tells
 * the ledger and gets the rest. -1 with errno set, EFBIG if the log is
 * full. */
int entrylog_extent(struct entrylog *w, const struct extent_item *items,
    size_t n, size_t size, struct record *record);
/* Append the encoded state of a ledger; no extent may follow. */
int entrylog_state(struct entrylog *w, struct bk_bytes state);
/* What the end of a log says. */
struct entrylog_end {
	uint64_t position; /* with it and older logs the journal up to there is
	                       safe */
	const uint32_t *replaced; /* logs whose place it takes */
	size_t nreplaced;         /* at most ENTRYLOG_REPLACED */
};
#define ENTRYLOG_REPLACED 1024

/* End it, make it durable under its name, free it; bytes is its size. -1 with
 * errno set: then it was given up. */
int entrylog_finish(struct entrylog *w, const struct entrylog_end *end,
    uint64_t *bytes);
/* Bytes of it so far. */
uint64_t entrylog_bytes(const struct entrylog *w);

/* Check the head of a log and tell its seed: 0, or -1 with errno EBADMSG, or
 * ENOTSUP if the version is newer. */
int entrylog_head(int fd, uint32_t number, uint32_t *seed);
/* Apply entrylog_head() to the log with this number in dir. */
int entrylog_seed(const char *dir, uint32_t number, uint32_t *seed);

/* What lies at offset: 1 with *record if it looks like an extent, of which
 * nothing is checked yet; 0 if the extents end there, which is checked; -1 with
 * errno EBADMSG or another. */
int entrylog_peek(int fd, uint32_t number, uint32_t seed, uint32_t offset,
    struct record *record);

/* What a scan finds, in order; a false return ends it with ECANCELED. NULL: not
 * wanted. */
struct entrylog_scan {
	bool (*extent)(void *arg, const struct record *record);
	bool (*state)(void *arg, struct bk_bytes encoded);
	bool (*replaced)(void *arg, uint32_t log);
	void *arg;
	uint64_t offset;   /* how far it was read */
	uint64_t position; /* as given to entrylog_finish(), 0 until the end */
};
/* Read a whole log, every byte checked. 0, or -1 with errno: EBADMSG if it is
 * damaged from offset on. */
int entrylog_scan(int fd, uint32_t number, struct entrylog_scan *scan);
/* Go on from scan->offset, 0 or what the call before left there, for about so
 * many bytes: 1 if there is more, 0 at the end, -1 as entrylog_scan(). */
int entrylog_scan_part(int fd, uint32_t number, struct entrylog_scan *scan,
    uint64_t bytes);
/* Scan the log with this number in dir from scan->offset to its end. The result
 * is as for entrylog_scan(). */
int entrylog_scan_file(const char *dir, uint32_t number,
    struct entrylog_scan *scan);

#endif
