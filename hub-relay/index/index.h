/*
 * index.h - finds the messages of each topic in a shard's log.
 *
 * The log is divided into segments of about INDEX_SEGMENT_SIZE bytes. The open
 * segment is indexed in memory. When it is finished, its index is appended to
 * the log as a REC_INDEX record. For each topic with messages in the segment,
 * that record lists their ids and positions and links to the topic's previous
 * segment. Memory use therefore barely grows with the backlog, and a subscriber
 * that catches up reads only the entries that hold its messages.
 */
#ifndef HUB_INDEX_H
#define HUB_INDEX_H

#include "hub-relay/persistence/log.h"
#include "hub-relay/persistence/record.h"
#include "hub-relay/subscriptions/topics.h"

#define INDEX_SEGMENT_SIZE (1 << 20)

struct index;

struct index *index_new(struct topics *topics, struct log *log);
void index_free(struct index *ix);

/* Index a stored or replayed message. Log positions, and the ids of each topic,
 * must ascend. Return 0, or -1 when out of memory. */
int index_add(struct index *ix, uint32_t topic, uint64_t id,
    struct bk_shard_position pos, size_t bytes);
/* index_due() returns true when the open segment is large enough to finish.
 * index_put() then appends its REC_INDEX to out, the log's buffer, as the first
 * record of an entry; it returns 0, or -1 when out of memory. The segment stays
 * open until the stored record is passed to index_apply(). */
bool index_due(const struct index *ix);
int index_put(struct index *ix, struct bk_buf *out);
/* Finish the segment that a stored or replayed REC_INDEX describes. */
enum bk_status index_apply(struct index *ix, const struct record *r,
    struct bk_shard_position pos);
/* Call before index_apply() in a replay that skipped lost entries, the last of
 * them at position lost. Finishes the segments whose records were among them.
 * Returns 0, or -1 when out of memory. */
int index_skip_lost(struct index *ix, const struct record *r,
    struct bk_shard_position lost);
/* Save or load the directory and the open segment as part of a snapshot.
 * index_save() returns 0, or -1 when out of memory. index_load() requires that
 * the topics are loaded, and returns BK_OK, BK_EBADMETA, BK_ENEWER or
 * BK_ENOMEM. */
int index_save(const struct index *ix, struct bk_buf *out);
enum bk_status index_load(struct index *ix, struct bk_bytes saved);

/* A finished segment. Their numbers run from index_first() to index_end() -
 * 1. */
struct index_segment {
	/* Position of its REC_INDEX; ledger 0 if reclaimed. */
	struct bk_shard_position pos;
	uint32_t low; /* ledger of its first message */
};
uint32_t index_first(const struct index *ix);
uint32_t index_end(const struct index *ix);
struct index_segment index_segment(const struct index *ix, uint32_t number);
/* Mark a segment as reclaimed, because none of its messages is needed any
 * more. */
void index_reclaimed(struct index *ix, uint32_t number);
/* Return the ledger of the oldest message in the open segment, or
 * UINT32_MAX. */
uint32_t index_open_ledger(const struct index *ix);
/* Return the position of the newest message in the open segment (ledger 0 if
 * none). */
struct bk_shard_position index_open_end(const struct index *ix);

/*
 * A walk finds a topic's messages in ascending order, starting at an id. Each
 * index_walk_next() reports a batch of hits. A hit is one log entry, with the
 * ids of the topic's first and last message in it. The status is BK_ENOENTRY if
 * there are no further messages yet. Reclaimed segments are skipped. Only one
 * index_walk_next() may be pending, and freeing the walk cancels it.
 */
struct index_hit {
	struct bk_shard_position pos;
	uint64_t first, last;
};
struct index_walk;
typedef void index_walk_cb(void *arg, enum bk_status status,
    const struct index_hit *hits, size_t n);
struct index_walk *index_walk_new(struct index *ix, uint32_t topic,
    uint64_t from);
void index_walk_next(struct index_walk *w, index_walk_cb *cb, void *arg);
void index_walk_free(struct index_walk *w);
/* If the walk meets a lost index record, ignore messages below id. A walk that
 * starts below the topic's first id needs this, or it could find the messages
 * of an earlier topic with the same number. */
void index_walk_limit(struct index_walk *w, uint64_t id);

/*
 * Read the surviving records of a segment whose REC_INDEX is lost, and possibly
 * some records of its neighbours. each() returns 0, or -1 when out of memory.
 * index_scan() returns 0 and calls done() from the event loop, or returns -1
 * when out of memory. The caller sets the first three fields, and cancels with
 * log_read_cancel(read).
 */
struct index_scan {
	int (*each)(void *arg, const struct record *r,
	    struct bk_shard_position pos);
	bk_done_cb *done;
	void *arg;
	struct log *log;
	struct log_read *read;
	uint32_t number;
	struct index_segment segment;
};
int index_scan(struct index *ix, uint32_t number, struct index_scan *scan);

#endif
