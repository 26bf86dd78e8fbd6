/* index_impl.h - the inside of an index, for index.c and index_walk.c. */
#ifndef HUB_INDEX_IMPL_H
#define HUB_INDEX_IMPL_H

#include "hub-relay/index/index.h"

#include <bsd/sys/queue.h>

/* Messages of one topic in one entry of the open stretch. */
struct item {
	uint32_t topic;
	uint32_t before; /* the item before of that topic, + 1; 0: none */
	struct bk_shard_place place;
	uint64_t first;
	uint32_t more; /* the last id is first + more */
	uint32_t bytes;
};

TAILQ_HEAD(walk_queue, index_walk);

struct index {
	struct topics *topics; /* topic.recent: its newest item, + 1 */
	struct log *log;
	struct item *items; /* of the open stretch, in the log's order */
	size_t n, size;
	size_t bytes;
	bool put; /* its record is on its way */

	struct index_segment *segments; /* the finished ones, from first on */
	size_t nsegments, segments_size;
	uint32_t first;

	struct walk_queue due; /* walks to be gone on with */
	struct bk_timer *walk_timer;
};

/* index_walk.c */
void index_walks_run(void *arg);

#endif
