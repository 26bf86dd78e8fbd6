/*
 * segment.h - a journal segment: a file with two copies of a header, followed
 * by batches at multiples of BATCH_BLOCK; see bk-disk(5).
 *
 * A segment's file name contains its epoch, a number that is never reused. The
 * file is completely allocated before it gets that name. Once none of its
 * records is needed, it is recycled under a new epoch. The header also contains
 * the epoch; if it differs from the name, the segment is empty.
 */
#ifndef BOOKIE_SEGMENT_H
#define BOOKIE_SEGMENT_H

#include "base/status.h"
#include "bk-bookied/io/manifest.h"
#include "bk-bookied/io/pace.h"
#include "bk-bookied/journal/batch.h"

#include <bsd/sys/queue.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

enum {
	SEGMENT_BEGIN = 2 * BATCH_BLOCK, /* Offset of the first batch. */
	SEGMENT_NAME = 32,
	SEGMENT_WHY = 512, /* Buffer size for an error description. */
};
#define SEGMENT_SIZE_MIN ((uint64_t)64 * 1024)
#define SEGMENT_SIZE_MAX ((uint64_t)1024 * 1024 * 1024)

/*
 * Format versions of a segment, all with the same layout. Version 2 or later
 * means that the bookie keeps a manifest. Version 3 means that the segment may
 * also hold timestamped entries and entry batches; programs that would wrongly
 * skip such records refuse this version.
 */
enum {
	SEGMENT_VERSION_UNLISTED = 1,
	SEGMENT_VERSION_LISTED = 2,
	SEGMENT_VERSION = 3,
};

enum segment_state {
	SEGMENT_USED, /* The header has the same epoch as the file name. */
	/* The segment holds no valid batches. The epoch (sequence number) in
	 * its header differs from the one in its file name, so its contents are
	 * ignored. */
	SEGMENT_EMPTY,
	SEGMENT_DAMAGED, /* Neither copy of the header is valid. */
};

struct segment {
	TAILQ_ENTRY(segment) link;
	const char *dir; /* Not owned; must outlive the segment. */
	/* The segment's sequence number, which is part of its file name. */
	uint64_t epoch;
	uint64_t size; /* File size, a multiple of BATCH_BLOCK. */
	uint64_t base; /* No batch in this segment has a lower number. */
	uint8_t key[BATCH_KEY];
	int fd;
	uint32_t version;
	struct manifest_file listed; /* The segment's record in the manifest. */
	/* The segment is damaged, so its file is kept for inspection and is
	 * never recycled. */
	bool is_damaged;
	/* The file was reused, and still holds obsolete records from its
	 * earlier use. */
	bool is_recycled;
	/* The journal has noticed that segment_is_lost() is true. */
	bool is_abandoned;
	bool is_direct; /* Writes to `fd` bypass the page cache. */
	enum segment_state state;
	uint64_t end; /* Offset of the next batch. */
	/* Journal position of the newest record that is wholly or partly in
	 * this segment, or 0 if the segment has no records. */
	uint64_t last;
};
TAILQ_HEAD(segment_list, segment);

/* Create a segment file, fill it with zeros and durably give it its final name.
 * Return NULL with errno set on failure. `pace` and `cancel` are passed to disk_fill(). */
struct segment *segment_create(const char *dir, uint64_t size, uint64_t epoch,
    uint64_t base, uint32_t version, struct pace *pace,
    const atomic_bool *cancel);
/* Write a batch, bypassing the page cache. The buffer address, len and offset must be
 * multiples of BATCH_BLOCK. Return 0, or -1 with errno set. */
int segment_write(struct segment *s, const void *batch, size_t len,
    uint64_t offset);
/* Durably give a segment a new epoch, file name and MAC key, for batches
 * numbered from `base` on. A crash leaves the segment either unchanged or
 * empty. Return 0, or -1 with errno set, after which the segment must not be
 * used. */
int segment_recycle(struct segment *s, uint64_t epoch, uint64_t base);
/* Return a nonzero checksum of the segment's random key. It distinguishes the
 * segment from one with the same epoch in another journal. */
uint32_t segment_fingerprint(const struct segment *s);
/* Return whether the file has been deleted, renamed, replaced or truncated. */
bool segment_is_lost(const struct segment *s);
/* Remove the file, durably, and free the segment. A damaged file is renamed to
 * end in ".bad" instead. It is not an error if the file is already gone. */
int segment_remove(struct segment *s);
/* Close and free s, which may be NULL. The file is not removed. */
void segment_free(struct segment *s);
void segment_name(uint64_t epoch, char name[SEGMENT_NAME]);

/* Open one segment read-only. The caller must free *s. Errors are reported as
 * by segment_scan(). */
enum bk_status segment_open(const char *dir, uint64_t epoch, struct segment **s,
    char why[SEGMENT_WHY]);
/* Return whether name is a segment's file name, and extract its epoch. */
bool segment_is_name(const char *name, uint64_t *epoch);

/* Return whether `name` is that of a segment that is being prepared, and set its epoch. */
bool segment_is_unfinished_name(const char *name, uint64_t *epoch);

/* Open all segments in `dir` and insert them into `list`, sorted by epoch.
 * Remove any half-created segment that a crash left. Return BK_OK, BK_ECONFIG
 * (newer format or duplicate epoch), BK_ESYS or BK_ENOMEM. On failure, write a
 * description to `why`. */
enum bk_status segment_scan(const char *dir, struct segment_list *list,
    char why[SEGMENT_WHY]);
void segment_list_free(struct segment_list *list);

#endif
