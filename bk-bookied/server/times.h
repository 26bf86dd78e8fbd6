/*
 * times.h - measures request latency from arrival to response.
 *
 * The requests returned by one read from a connection form a batch. To keep the
 * overhead low, the clock is read once when a batch starts and once for each
 * group of responses.
 */
#ifndef BOOKIE_TIMES_H
#define BOOKIE_TIMES_H

#include "base/hist.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct times {
	int64_t came;   /* Monotonic start of the last batch, in ns. */
	bool in_batch;  /* That batch is still being handled. */
	unsigned reads; /* Reads of that batch already completed. */
	struct bk_hist add, read; /* Latencies in ns. */
};

/* Call these before each request, and after the last request of a batch. */
void times_request(struct times *t);
void times_batch_end(struct times *t);
/* Record the completion of a read that arrived at the given time. */
void times_read(struct times *t, int64_t came);

/*
 * A group of adds that are acknowledged together: the sum of their arrival
 * times modulo 2^64, and their number. Each is recorded with the mean latency.
 */
struct adds {
	uint64_t came;
	uint32_t n;
};
void times_adds(struct times *t, const struct adds *adds, int64_t now);

#endif
