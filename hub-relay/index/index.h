/*
 * index.h - where the messages of each topic lie in a shard's log.
 *
 * The log is cut into stretches of about INDEX_SEGMENT_SIZE bytes. The open one is
 * indexed in memory; when it ends, its index becomes a REC_INDEX record: for
 * each topic with messages in it the stretch before that has some, and their ids
 * and places. So memory does not grow with what is kept, and a subscriber that
 * was away reads only entries with messages for him.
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

/* A message is stored: also while the log is replayed. Ids of a topic ascend, and
 * places. 0, or -1 when out of memory. */
int index_add(struct index *ix, uint32_t topic, uint64_t id,
    struct bk_shard_place place, size_t bytes);
/* The open stretch is long enough: append its REC_INDEX to out, which is the
 * log's, as the first record of an entry. It stays open until that record is stored
 * and index_apply() is told. 0, or -1 when out of memory. */
bool index_due(const struct index *ix);
int index_put(struct index *ix, struct bk_buf *out);
/* A REC_INDEX is stored, or was met in replay. */
enum bk_status index_apply(struct index *ix, const struct record *r,
    struct bk_shard_place place);
/* Call before index_apply() in a replay that skipped lost entries, the last of
 * them at position lost. Finishes the stretches whose records were among them.
 * Returns 0, or -1 when out of memory. */
int index_skip_lost(struct index *ix, const struct record *r,
    struct bk_shard_place lost);
/* The directory of stretches, and what is open, for snapshots; to be loaded when
 * all topics are there. 0, or -1 when out of memory; BK_OK, EBADMETA, ENEWER or
 * ENOMEM. */
int index_save(const struct index *ix, struct bk_buf *out);
enum bk_status index_load(struct index *ix, struct bk_bytes saved);

/* The finished stretches, for reclaim: numbers from first on, below end. */
struct index_segment {
	struct bk_shard_place place; /* of its REC_INDEX; ledger 0: reclaimed */
	uint32_t low;                /* ledger of its first message */
};
uint32_t index_first(const struct index *ix);
uint32_t index_end(const struct index *ix);
struct index_segment index_segment(const struct index *ix, uint32_t number);
/* Nobody wants anything in it any more. */
void index_reclaimed(struct index *ix, uint32_t number);
/* The ledger of the oldest message in the open stretch; UINT32_MAX: none. */
uint32_t index_open_ledger(const struct index *ix);
/* The position of the newest message in the open stretch; ledger 0: none. */
struct bk_shard_place index_open_end(const struct index *ix);

/*
 * Walk over a topic's messages, ascending from an id. next() gives a few more
 * places: each entry once, with the ids of the first and last message of the
 * topic in it; ENOENTRY when there is none yet. One next() at a time; freeing
 * cancels it. What was reclaimed is passed over.
 */
struct index_hit {
	struct bk_shard_place place;
	uint64_t first, last;
};
struct index_walk;
typedef void index_walk_cb(void *arg, enum bk_status status,
    const struct index_hit *hits, size_t n);
struct index_walk *index_walk_new(struct index *ix, uint32_t topic,
    uint64_t from);
void index_walk_next(struct index_walk *w, index_walk_cb *cb, void *arg);
void index_walk_free(struct index_walk *w);
/* If the walk meets a lost index record, ignore messages below id. A walk that starts
 * below the topic's first id needs this, or it could find the messages of an earlier
 * topic with the same number. */
void index_walk_limit(struct index_walk *w, uint64_t id);

/*
 * Read the surviving records of a stretch whose REC_INDEX is lost, and possibly
 * some of its neighbours' records. each() returns 0, or -1 when out of memory.
 * Returns 0 and calls done() from the loop, or returns -1 when out of memory.
 * The caller sets the first three fields, and cancels with log_read_cancel(read).
 */
struct index_scan {
	int (*each)(void *arg, const struct record *r,
	    struct bk_shard_place place);
	bk_done_cb *done;
	void *arg;
	struct log *log;
	struct log_read *read;
	uint32_t number;
	struct index_segment segment;
};
int index_scan(struct index *ix, uint32_t number, struct index_scan *scan);

#endif
