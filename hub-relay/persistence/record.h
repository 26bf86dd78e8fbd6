/*
 * record.h - the format of the entries and records in a shard's log; see
 * bk-disk(5).
 *
 * An entry is: u8 version 1, u8 0, u16 0, u32 number of records, u64 epoch of
 * the owner, and then the records. A record is a u8 type, a varint length and
 * the fields of that type. Applying the records in order, starting from a
 * snapshot, reproduces the state of the shard.
 */
#ifndef HUB_RECORD_H
#define HUB_RECORD_H

#include "base/buf.h"
#include "base/status.h"

#include <stdbool.h>
#include <stdint.h>

#define ENTRY_HEAD 16

enum record_type {
	REC_TOPIC = 1, /* new topic: topic, name, id (last assigned), keep_* */
	REC_FORGET,    /* removed topic: topic */
	/* Subscription: topic, name, id (consumed), body (preferences),
	 * open. */
	REC_SUB,
	REC_UNSUB, /* removed subscription: topic, name */
	REC_OPEN,  /* subscriber attached or closed: topic, name, open, tries */
	/* Consume position, which a seek may move back: topic, name, id. */
	REC_POS,
	/* Message: topic, id, producer, number, time_ms, body (a Message). */
	REC_MSG,
	REC_KEEP,  /* retention policy: topic, keep_* */
	REC_INDEX, /* index of a segment: body (see segment.h) */
	REC_SNAP, /* snapshot piece: id (from 0), last, body (see snapshot.h) */
	REC_REGION, /* replication state: name, body (see repl_state.h) */
	/* Newest ids from a remote region: name, body (see repl_state.h). */
	REC_VECTOR,
};

/* A decoded record. Fields that its type does not have are zero. */
struct record {
	enum record_type type;
	uint32_t topic; /* topic number within the shard */
	uint64_t id;
	struct bk_bytes name; /* topic, subscriber or region name */
	struct bk_bytes body;
	/* Producer id (0 if none) and sequence number. */
	uint64_t producer, number;
	int64_t time_ms;
	int64_t keep_age_ms, keep_bytes, keep_count;
	uint32_t tries;
	bool open; /* REC_SUB, REC_OPEN */
	bool last; /* REC_SNAP */
};

/* Append an encoded record to out. Return 0, or -1 when out of memory. */
int record_put(const struct record *r, struct bk_buf *out);
/* Write the header of an entry to the ENTRY_HEAD bytes at p. */
void entry_head(uint8_t *p, uint32_t nrecords, uint64_t epoch);

/* An iterator over the records of an entry. entry_open() returns BK_OK,
 * BK_EBADMETA, or BK_ENEWER for an unknown format version. */
struct entry_reader {
	struct bk_cursor at;
	uint32_t left;
	uint64_t epoch;
};
enum bk_status entry_open(struct entry_reader *e, struct bk_bytes payload);
/* Decode the next record, whose name and body point into the payload. Return
 * BK_OK, BK_ENOENTRY after the last record, or BK_EBADMETA. */
enum bk_status entry_next(struct entry_reader *e, struct record *r);

#endif
