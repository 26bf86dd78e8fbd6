/*
 * batch.h - encodes and validates journal batches, without any I/O. A batch is
 * a header followed by records, padded to whole blocks; see bk-disk(5).
 *
 *	header, 64 bytes               record, 12 bytes and its payload
 *	 0  u32 magic                   0  u32 CRC32C of all that follows
 *	 4  u32 length, header included 4  u32 payload length
 *	 8  u64 epoch of the segment    8  u8 kind
 *	16  u64 number of the batch     9  u8 flags
 *	24  u64 offset in the segment  10  u16 zero
 *	32  u32 count of records       12  payload
 *	36  u32 CRC32C of the records' checksums, in order
 *	40  zero
 *	56  u64 MAC of bytes 0 to 55
 *
 * The MAC is a SipHash under the random key of the segment's epoch. Clients do
 * not know that key, so an entry's payload cannot be mistaken for a batch. Nor
 * can a batch left over from an earlier use of a recycled segment.
 */
#ifndef BOOKIE_BATCH_H
#define BOOKIE_BATCH_H

#include "base/buf.h"

#include <stddef.h>
#include <stdint.h>

enum {
	BATCH_BLOCK = 4096,
	BATCH_HEADER = 64,
	BATCH_RECORD = 12,           /* Size of a record's header. */
	BATCH_MAX = 4 * 1024 * 1024, /* Size limit of a batch, with padding. */
	BATCH_KEY = 16,
};

/* Record flags. A record that does not fit in a batch is split, and continues
 * as the first record of the next batch. */
enum {
	BATCH_CONTINUES = 1,  /* The record began in the previous batch. */
	BATCH_UNFINISHED = 2, /* The record continues in the next batch. */
};

/* The location of a batch in the journal, and the key of its segment. */
struct batch_location {
	uint64_t epoch;
	uint64_t number;
	uint64_t offset;
	const uint8_t *key; /* The segment's MAC key, BATCH_KEY bytes long. */
};

/* A batch under construction, in a caller-owned buffer of BATCH_MAX bytes. */
struct batch {
	uint8_t *bytes;
	size_t len;
	uint32_t records;
	uint32_t checksum;
};

static inline size_t
batch_padded(size_t len)
{
	return ((len + BATCH_BLOCK - 1) & ~(size_t)(BATCH_BLOCK - 1));
}

void batch_init(struct batch *b, uint8_t *bytes);
/* Start a record and return the address of its payload, which the caller fills
 * in before calling batch_close_record(). The batch must have space for
 * BATCH_RECORD + len more bytes. */
uint8_t *batch_open_record(struct batch *b, size_t len);
void batch_close_record(struct batch *b, size_t len, uint8_t kind,
    uint8_t flags);
/* Fill in the header and padding. Return the number of bytes to write. */
size_t batch_finalize(struct batch *b, const struct batch_location *location);

enum batch_verdict {
	BATCH_VALID,
	BATCH_TORN, /* A batch starts here, but it is incomplete or corrupt. */
	/* No batch header for this segment and offset is present. */
	BATCH_NONE,
};

struct batch_info {
	uint64_t number;
	size_t len; /* Length without padding. */
	uint32_t records;
};

/* Return the length of the batch whose header is at `bytes`. Return 0 if the
 * header's MAC is invalid, or if its epoch or offset differs from `location`.
 * The batch number is not checked. */
size_t batch_length(const uint8_t *bytes,
    const struct batch_location *location);
/* Validate the `len` bytes that were read from `location`. `len` must be at
 * least BATCH_HEADER. If the bytes start with a valid batch, describe it in
 * *found. */
enum batch_verdict batch_check(const uint8_t *bytes, size_t len,
    const struct batch_location *location, struct batch_info *found);

struct batch_record {
	uint8_t kind;
	uint8_t flags;
	struct bk_bytes payload;
};

/* Decode the next record of a valid batch, or return false at its end. The
 * cursor must initially cover bytes BATCH_HEADER to found.len. */
bool batch_next(struct bk_cursor *c, struct batch_record *record);

#endif
