/*
 * segment.h - the index of one stretch of a shard's log, as the body of a
 * REC_INDEX: which topics have messages in it, and where.
 *
 * u8 version 1, u8 0, u16 0; u32 number of the stretch, from 1; u32 number of the
 * first ledger with messages in it; u32 ledger, u32 entry of its last message;
 * u32 bytes of its messages; u32 number of topics; of each, ascending: u32
 * topic, u32 offset of its row. A row, in varints: how many stretches back
 * there are messages of the topic before these, 0 if there are none; number of
 * entries; of each: ledger minus that of the entry before, entry minus that of
 * the one before if in the same ledger, first id minus the last before, last id
 * minus the first. Offsets are from the first row.
 */
#ifndef HUB_SEGMENT_H
#define HUB_SEGMENT_H

#include "hub-relay/index/index.h"

struct segment {
	uint32_t number;
	uint32_t low;              /* ledger of its first message */
	struct bk_shard_place end; /* of its last message */
	uint32_t bytes;            /* of its messages, about */
	uint32_t ntopics;
	const uint8_t *table;
	struct bk_bytes rows;
};

/* BK_OK, EBADMETA or ENEWER; s points into the body. */
enum bk_status segment_open(struct bk_bytes body, struct segment *s);
/* That of a number, in an entry of the log; false when it is not there. */
bool segment_in_entry(const struct log_entry *entry, uint32_t number,
    struct segment *s);

/* One topic's row: its entries are taken one by one. */
struct segment_row {
	uint32_t topic;
	uint32_t before; /* the stretch before with messages of it; 0: none */
	uint32_t left;   /* entries */
	struct bk_cursor at;
	struct index_hit hit; /* the last one taken */
};
/* The i-th, i < ntopics; or that of a topic. False when there is none, or its
 * bytes make no sense. */
bool segment_row_at(const struct segment *s, uint32_t i,
    struct segment_row *row);
bool segment_find(const struct segment *s, uint32_t topic,
    struct segment_row *row);
/* The next entry, into row->hit; false at the end. */
bool segment_next(struct segment_row *row);

/* Writing: topics ascending, entries of each in their order. begin() appends to
 * out, which must not be used otherwise until end(). 0, or -1 ENOMEM. */
struct segment_writer {
	struct bk_buf *out;
	size_t start; /* of the body in out */
	uint32_t low;
	uint32_t ntopics, i;
	struct index_hit last;
};
int segment_begin(struct segment_writer *w, const struct segment *s,
    struct bk_buf *out);
int segment_put_topic(struct segment_writer *w, uint32_t topic, uint32_t back,
    uint32_t nhits);
int segment_put_hit(struct segment_writer *w, const struct index_hit *hit);

#endif
