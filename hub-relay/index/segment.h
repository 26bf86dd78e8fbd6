/*
 * segment.h - the format of a REC_INDEX, which indexes one segment of the log.
 *
 * The header is: u8 version 1, u8 0, u16 0, u32 segment number (from 1), u32
 * ledger of the first message, u32 ledger and u32 entry of the last message,
 * u32 bytes of all messages, and u32 number of topics. A table follows with a
 * u32 topic and a u32 row offset for each topic, sorted by topic. Offsets count
 * from the first row.
 *
 * A row consists of varints. It starts with the distance to the topic's
 * previous segment (0 if there is none) and the number of entries. Each entry
 * then has:
 *
 * - its ledger minus that of the previous entry
 * - its entry id, minus that of the previous entry if the ledger is the same
 * - its first message id minus the previous entry's last id
 * - its last message id minus its first id
 */
#ifndef HUB_SEGMENT_H
#define HUB_SEGMENT_H

#include "hub-relay/index/index.h"

struct segment {
	uint32_t number;
	/* Number of the ledger that holds the segment's first message. */
	uint32_t low;
	/* Log position of the segment's last message. */
	struct bk_shard_position end;
	uint32_t bytes; /* approximate size of the segment's messages */
	uint32_t ntopics;
	const uint8_t *table;
	struct bk_bytes rows;
};

/* Decode the body of a REC_INDEX. `s` then points into `body`. Return BK_OK,
 * BK_EBADMETA or BK_ENEWER. */
enum bk_status segment_open(struct bk_bytes body, struct segment *s);
/* Find and decode the REC_INDEX of segment `number` in a log entry. Return
 * false if the entry does not contain it. */
bool segment_in_entry(const struct log_entry *entry, uint32_t number,
    struct segment *s);

/* An iterator over the log entries that hold one topic's messages in a
 * segment. */
struct segment_row {
	uint32_t topic;
	/* The previous index segment that has messages of this topic, or 0 if
	 * there is none. */
	uint32_t before;
	uint32_t left; /* entries not yet decoded */
	struct bk_cursor at;
	struct index_hit hit; /* the entry decoded last */
};
/* Start iterating over one topic's entries in a segment. The topic is chosen by
 * its position in the segment's table (i < ntopics) or by its number. Return
 * false if the topic is absent or its data is malformed. */
bool segment_row_at(const struct segment *s, uint32_t i,
    struct segment_row *row);
bool segment_find(const struct segment *s, uint32_t topic,
    struct segment_row *row);
/* Decode the row's next entry into row->hit. Return false after the last
 * entry. */
bool segment_next(struct segment_row *row);

/* An encoder that appends a REC_INDEX body to `out`. The caller adds topics in
 * ascending order. After each topic it adds the entries that hold the topic's
 * messages, in log order. It must not change `out` in between. */
struct segment_writer {
	struct bk_buf *out;
	size_t start; /* offset of the body in `out` */
	uint32_t low;
	uint32_t ntopics, i;
	struct index_hit last;
};
void segment_begin(struct segment_writer *w, const struct segment *s,
    struct bk_buf *out);
void segment_put_topic(struct segment_writer *w, uint32_t topic, uint32_t back,
    uint32_t nhits);
void segment_put_hit(struct segment_writer *w, const struct index_hit *hit);

#endif
