/*
 * backlog_totals.h - adds up the backlogs of a hub's subscriptions by subscriber name.
 *
 * The counts are exact. Ages and sizes come from the subscriptions whose messages
 * were read; see shard/upkeep/sampling.c. The totals are valid until the event loop runs.
 */
#ifndef HUB_BACKLOG_TOTALS_H
#define HUB_BACKLOG_TOTALS_H

#include "base/hash_table.h"
#include "hub-relay/core/intern.h"

/* The most subscriber names that a hub reports individually. */
#define BACKLOG_NAMES_MAX 100

struct backlog_total {
	uint32_t subscriber; /* the interned name */
	uint64_t count;
	int64_t age_ms;
	/* The messages whose size was estimated, and that size. */
	uint64_t sized, bytes;
	/* The topic with the largest part of `bytes`, and that part. */
	struct bk_bytes topic;
	uint64_t topic_bytes;
};

/* A zeroed struct is empty. */
struct backlog_totals {
	struct backlog_total **all;
	size_t n, size;
	struct bk_hash_table index;
};

void backlog_totals_fini(struct backlog_totals *t);
/* Add the unfinished messages of one subscription. A name without any is listed only
 * while there are fewer than BACKLOG_NAMES_MAX names. */
void backlog_totals_count(struct backlog_totals *t, uint32_t subscriber,
    uint64_t count);
/* Add the age and size of one subscription's backlog, which has been counted. */
void backlog_totals_describe(struct backlog_totals *t,
    const struct backlog_total *one);

/* Sort t->all by the number of messages, in descending order. */
void backlog_totals_sort(struct backlog_totals *t);
/* Append the largest backlogs by size, and that of the dead letters, as the rows of
 * BK_HUB_REQ_BACKLOGS. */
void backlog_totals_put(struct backlog_totals *t,
    const struct intern_table *names, struct bk_buf *rows);

#endif
