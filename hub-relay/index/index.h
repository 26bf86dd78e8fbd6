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

/* Index a stored or replayed message. Log positions must ascend, and so must the
 * message ids within each topic. */
void index_add(struct index *ix, uint32_t topic, uint64_t id,
    struct bk_shard_position pos, size_t bytes);
/* Like index_add(), for `n` records of the entry at `pos`. Only the last may have a
 * run. */
void index_add_messages(struct index *ix, const struct record *m, size_t n,
    struct bk_shard_position pos);
/*
 * index_due() returns true when enough messages are indexed in memory to write
 * their index to the log. index_put() then appends that index as a REC_INDEX to
 * `out`, which is the log's buffer. The record starts a new entry. The index
 * stays in memory until the stored record is passed to index_apply().
 */
bool index_due(const struct index *ix);
void index_put(struct index *ix, struct bk_buf *out);
/* Apply a stored or replayed REC_INDEX: remember its log position, and drop the
 * messages that it covers from the in-memory index. */
enum bk_status index_apply(struct index *ix, const struct record *r,
    struct bk_shard_position pos);
/* If the replay skipped lost log entries, call this before passing the index record
 * `r` to index_apply(). The lost entries may have held the index records of earlier
 * segments. This function adds those segments to the index, so that segment numbers
 * stay consecutive. `lost` is the position of the last lost entry. */
void index_skip_lost(struct index *ix, const struct record *r,
    struct bk_shard_position lost);
/* Save or load the index as part of a snapshot: the list of finished segments, and the
 * open segment. index_load() requires that the topics are
 * loaded, and returns BK_OK, BK_EBADMETA or BK_ENEWER. */
void index_save(const struct index *ix, struct bk_buf *out);
enum bk_status index_load(struct index *ix, struct bk_bytes saved);

/* A range of the log whose index has been written as a REC_INDEX record. These
 * segments are numbered from index_first() to index_end() - 1. */
struct index_segment {
	/* Log position of the segment's REC_INDEX. The ledger is 0 if the
	 * segment was reclaimed. */
	struct bk_shard_position pos;
	/* Number of the ledger that holds the segment's first message. */
	uint32_t low;
};
uint32_t index_first(const struct index *ix);
uint32_t index_end(const struct index *ix);
struct index_segment index_segment(const struct index *ix, uint32_t number);
/* Mark a segment as reclaimed, because none of its messages is needed any
 * more. */
void index_reclaimed(struct index *ix, uint32_t number);
/* Return the position of the newest message that is indexed only in memory. The
 * ledger is 0 if there is none. */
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
/* If a segment's index record is lost, the walk reads that segment's log
 * entries directly. Make the walk ignore messages with ids below `id` in that
 * case. Topic numbers are reused, so those messages could belong to a removed
 * topic with the same number. */
void index_walk_limit(struct index_walk *w, uint64_t id);

/*
 * Remove unneeded messages from the in-memory index. keep() is called for each
 * hit (a topic's messages in one log entry) with its approximate size, and
 * returns false to remove the hit. It must remove a topic's hits oldest first.
 * Removing a hit also hides the topic's finished segments from index walks, so
 * that a reader never gets older messages followed by a gap.
 */
typedef bool index_keep_fn(void *arg, uint32_t topic,
    const struct index_hit *hit, size_t bytes);
void index_prune(struct index *ix, index_keep_fn *keep, void *arg);

/*
 * A scan reads a segment of the log entry by entry, because its REC_INDEX is
 * lost. It passes each surviving record to each(), possibly with some records
 * of adjacent segments.
 *
 * The caller sets the first three fields and calls index_scan(). That later calls
 * done() from the event loop. To cancel a scan, pass its `read` field to
 * log_read_cancel().
 */
struct index_scan {
	void (*each)(void *arg, const struct record *r,
	    struct bk_shard_position pos);
	bk_done_cb *done;
	void *arg;
	struct log *log;
	struct log_read *read;
	uint32_t number;
	struct index_segment segment;
};
void index_scan(struct index *ix, uint32_t number, struct index_scan *scan);

#endif
