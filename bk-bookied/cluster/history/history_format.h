/*
 * history_format.h - the stored forms of a bookie's history: its node in the
 * metadata store, and the local file HISTORY.
 *
 * bk-disk(5) defines both formats, and history.c decides what they contain.
 */
#ifndef BOOKIE_HISTORY_FORMAT_H
#define BOOKIE_HISTORY_FORMAT_H

#include "base/buf.h"

#include <stdint.h>
#include <sys/param.h>

/*
 * The maximum number of id ranges that record the ledgers whose metadata may
 * have been lost. Further ids are recorded by widening the last range.
 */
#define RANGES_MAX 64
/* Space for one decimal number and its separator. */
#define HISTORY_NUMBER_SIZE 22
#define HISTORY_TEXT_SIZE ((3 + 2 * RANGES_MAX) * HISTORY_NUMBER_SIZE)

/* An inclusive range of ledger ids. It is empty if low > high. */
struct range {
	int64_t low, high;
};

struct suspects {
	struct range ranges[RANGES_MAX];
	size_t n;
};

/* The content of the history node, which the bookie keeps in the metadata store
 * to detect a restore from a backup. */
struct history_node {
	/* Incremented by each update of the history node; 0 if that node does
	 * not exist. */
	int64_t sequence;
	/* The creation time of the cluster's INSTANCEID node in the metadata
	 * store. A changed time shows that the cluster's metadata was deleted
	 * and reloaded from a dump. This detects a reload even if the dump
	 * included the latest history node. */
	int64_t created_ms;
	int64_t highest; /* The highest local ledger id, or -1. */
	struct suspects suspects;
};

static inline struct range
range_join(struct range a, struct range b)
{
	return ((struct range){MIN(a.low, b.low), MAX(a.high, b.high)});
}

static inline void
suspects_add(struct suspects *s, struct range r)
{
	if (s->n == RANGES_MAX)
		r = range_join(r, s->ranges[--s->n]);
	s->ranges[s->n++] = r;
}

void history_node_encode(const struct history_node *n,
    char text[HISTORY_TEXT_SIZE]);
/* Decode `data` into *n, which must be zeroed. Return false if it is invalid. */
bool history_node_decode(struct bk_bytes data, struct history_node *n);

/* The content of the local file HISTORY. */
struct history_file {
	int64_t sequence;   /* That of the last confirmed update of the node. */
	struct range newer; /* The ledgers created since that update. */
	/* The creation time of the INSTANCEID node, which identifies the store that
	 * confirmed the update. */
	int64_t instance_ms;
	/* The latest time, by that store's clock, at which the history node was updated
	 * or a ledger that it covers was created. It is 0 if unknown. */
	int64_t latest_ms;
};

/* Read the file HISTORY in `dir`. Leave *f unchanged if it is missing or invalid. */
void history_file_read(int dir, struct history_file *f);
/*
 * Write the file HISTORY in `dir`. The file is overwritten in place, which works
 * on a full disk. Errors are ignored, because a restore can also be detected
 * from the highest ledger id in the history node.
 */
void history_file_write(int dir, const struct history_file *f);

#endif
