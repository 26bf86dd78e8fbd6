/*
 * latency.h - measures request latency from arrival to response.
 *
 * Requests that arrive together, in a single read(2) on a connection, form a
 * batch. To keep the overhead low, the clock is read once when a batch starts
 * and once for each group of responses.
 */
#ifndef BOOKIE_LATENCY_H
#define BOOKIE_LATENCY_H

#include "base/hist.h"

#include <stddef.h>
#include <stdint.h>

struct latency {
	/* Monotonic time in ns at which the last batch of requests arrived. */
	int64_t arrival;
	/* The server is handling a batch, that is, the requests that arrived
	 * together on one connection. */
	bool in_batch;
	/* Number of reads completed so far in the current batch. Their latency
	 * is recorded together when the batch ends. */
	unsigned reads;
	struct bk_hist add, read; /* Latencies in ns. */
};

/* Call latency_request() before handling each request. Call latency_batch_end()
 * after handling all requests that arrived together on a connection. */
void latency_request(struct latency *t);
void latency_batch_end(struct latency *t);
/* Record the completion of a read that arrived at the given time. */
void latency_read(struct latency *t, int64_t arrival);

/* A group of `n` adds that are acknowledged together. `arrival` is the sum of
 * their arrival times modulo 2^64, from which their mean latency is computed.
 * The histogram counts that mean `n` times. */
struct add_latency {
	uint64_t arrival;
	uint32_t n;
};
void latency_adds(struct latency *t, const struct add_latency *adds,
    int64_t now);

#endif
