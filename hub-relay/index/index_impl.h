/*
 * index_impl.h - the private state of an index, shared by the files index*.c.
 */
#ifndef HUB_INDEX_IMPL_H
#define HUB_INDEX_IMPL_H

#include "hub-relay/index/index.h"

#include <bsd/sys/queue.h>

/* The messages of one topic in one entry of the open segment. */
struct item {
	uint32_t topic;
	uint32_t before; /* index + 1 of the topic's previous item, or 0 */
	struct bk_shard_position pos;
	uint64_t first;
	uint32_t more; /* the last id is first + more */
	uint32_t bytes;
};

TAILQ_HEAD(walk_queue, index_walk);

struct index {
	/* topic.recent is the index + 1 of its newest item. */
	struct topics *topics;
	struct log *log;
	struct item *items; /* the open segment, in log order */
	size_t n, size;
	size_t bytes;
	bool put; /* the segment's REC_INDEX is in flight */

	/* Finished segments, starting with number first. */
	struct index_segment *segments;
	size_t nsegments, segments_size;
	uint32_t first;

	struct walk_queue due; /* walks waiting for walk_timer */
	struct bk_timer *walk_timer;
};

/* Advance the walks that are due. This is the callback of walk_timer. */
void index_walks_run(void *arg);

#endif
