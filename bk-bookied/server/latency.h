/*
 * latency.h - measures request latency from arrival to response.
 *
 * The requests returned by one read from a connection form a batch. To keep the
 * overhead low, the clock is read once when a batch starts and once for each
 * group of responses.
 */
#ifndef BOOKIE_LATENCY_H
#define BOOKIE_LATENCY_H

#include "base/hist.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct latency {
	int64_t arrival; /* Monotonic start of the last batch, in ns. */
	bool in_batch;   /* That batch is still being handled. */
	unsigned reads;  /* Reads of that batch already completed. */
	struct bk_hist add, read; /* Latencies in ns. */
};

/* Call these before each request, and after the last request of a batch. */
void latency_request(struct latency *t);
void latency_batch_end(struct latency *t);
/* Record the completion of a read that arrived at the given time. */
void latency_read(struct latency *t, int64_t arrival);

/* A group of adds that are acknowledged together: the sum of their arrival
 * times modulo 2^64, and their number. Each is recorded with the mean
 * latency. */
struct add_latency {
	uint64_t arrival;
	uint32_t n;
};
void latency_adds(struct latency *t, const struct add_latency *adds,
    int64_t now);

#endif
