/*
 * times.h - how long requests take, from their coming to their answer's leaving.
 *
 * Requests come in batches, all that one read of a connection gave; the clock is
 * read once at the begin of a batch, and once when something of it is done.
 */
#ifndef BOOKIE_TIMES_H
#define BOOKIE_TIMES_H

#include "base/hist.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct times {
	int64_t came;             /* monotonic ns: the last batch */
	bool in_batch;            /* which is being served */
	unsigned reads;           /* of it, answered already */
	struct bk_hist add, read; /* ns */
};

/* A request is about to be served, and all of its batch were. */
void times_request(struct times *t);
void times_batch_end(struct times *t);
/* A read that came then is answered. */
void times_read(struct times *t, int64_t came);

/* Adds that are answered together: how many, and the sum of when they came, modulo
 * 2^64. Each counts as what they took on the average. */
struct adds {
	uint64_t came;
	uint32_t n;
};
void times_adds(struct times *t, const struct adds *adds, int64_t now);

#endif
