/*
 * index_impl.h - the private state of an index, shared by the files index*.c.
 */
#ifndef HUB_INDEX_IMPL_H
#define HUB_INDEX_IMPL_H

#include "hub-relay/index/index.h"

#include <bsd/sys/queue.h>

/* An element of the in-memory index. It describes the messages of one topic in
 * one log entry. */
struct item {
	uint32_t topic;
	/* 1 plus the array index of the same topic's previous element, or 0 if
	 * there is none. */
	uint32_t before;
	struct bk_shard_position pos;
	uint64_t first;
	/* Id of the topic's last message in the entry, minus `first`. */
	uint32_t more;
	uint32_t bytes;
};

TAILQ_HEAD(walk_queue, index_walk);

struct index {
	/* The shard's topics. Each topic's `recent` field is 1 plus the
	 * position of its newest element in `items`. */
	struct topics *topics;
	struct log *log;
	/* Index of the messages since the last REC_INDEX, in log order. */
	struct item *items;
	size_t n, size;
	size_t bytes;
	/* A REC_INDEX for `items` was appended to the log but is not stored
	 * yet. */
	bool put;

	/* The segments whose REC_INDEX is stored. segments[0] has the number
	 * `first`. */
	struct index_segment *segments;
	size_t nsegments, segments_size;
	uint32_t first;

	struct walk_queue due; /* index lookups that walk_timer will continue */
	struct bk_timer *walk_timer;
};

/* Run the pending index_walk_next() calls. This is the callback of
 * walk_timer. */
void index_walks_run(void *arg);

#endif
