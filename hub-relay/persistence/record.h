/*
 * record.h - what a shard's log holds: entries of records (bk-disk(5)).
 *
 * An entry: u8 version 1, u8 0, u16 0, u32 number of records, u64 epoch of the
 * owner; then the records. A record: u8 type, varint length of the rest, the
 * rest, whose fields the type tells. The state of a shard is what comes of its
 * records in their order, beginning with a snapshot.
 */
#ifndef HUB_RECORD_H
#define HUB_RECORD_H

#include "base/buf.h"
#include "base/status.h"

#include <stdbool.h>
#include <stdint.h>

#define ENTRY_HEAD 16

enum record_type {
	REC_TOPIC = 1, /* topic, name, id (the last given), keep */
	REC_FORGET,    /* topic: it has nothing any more */
	REC_SUB,    /* topic, name, id (consumed), body (preferences), open */
	REC_UNSUB,  /* topic, name */
	REC_OPEN,   /* topic, name, open, tries: attached or closed */
	REC_POS,    /* topic, name, id (consumed); may go back (a seek) */
	REC_MSG,    /* topic, id, producer, number, time_ms, body (a Message) */
	REC_KEEP,   /* topic, keep */
	REC_INDEX,  /* body: index.h */
	REC_SNAP,   /* id (piece, from 0), last, body: snapshot.h */
	REC_REGION, /* name, body: repl_state.h */
	REC_VECTOR, /* the same */
};

/* One of them; fields its type does not have are zero. */
struct record {
	enum record_type type;
	uint32_t topic; /* its number in the shard */
	uint64_t id;
	struct bk_bytes name; /* of topic, subscriber or region */
	struct bk_bytes body;
	uint64_t producer, number; /* producer 0: none */
	int64_t time_ms;
	int64_t keep_age_ms, keep_bytes, keep_count;
	uint32_t tries;
	bool open; /* REC_SUB, REC_OPEN */
	bool last; /* REC_SNAP */
};

/* Append a record; 0, or -1 ENOMEM. */
int record_put(const struct record *r, struct bk_buf *out);
/* The head of an entry, written over the first ENTRY_HEAD bytes at p. */
void entry_head(uint8_t *p, uint32_t nrecords, uint64_t epoch);

/* Walk an entry. BK_OK or EBADMETA (another version: ENEWER). */
struct entry_reader {
	struct bk_cursor at;
	uint32_t left;
	uint64_t epoch;
};
enum bk_status entry_open(struct entry_reader *e, struct bk_bytes payload);
/* The next record, its slices in the payload. BK_OK, ENOENTRY at the end,
 * EBADMETA. */
enum bk_status entry_next(struct entry_reader *e, struct record *r);

#endif
