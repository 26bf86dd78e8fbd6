/*
 * rate_plan.h - estimates the bytes that --rate counts, and the time that they take.
 *
 * The limit counts each entry before compression, with its header and digest, once for
 * every copy that is written. The functions block, and do nothing if the rate is 0.
 */
#ifndef LEDGER_RATE_PLAN_H
#define LEDGER_RATE_PLAN_H

#include "connect/runtime.h"

#define RATE_PLAN_JOBS_MAX 64

/* The caller sets the first four members, and zeroes the others. */
struct rate_plan {
	struct bk_runtime *runtime;
	int64_t rate;
	/* The number of ledgers that are copied at once, each at the full rate. It is 1 if
	 * they share the rate. */
	size_t jobs;
	bool spreads; /* The plan includes the moves of --spread. */
	size_t nledgers, nunknown;
	double bytes, seconds;
	/* When each job can take its next ledger. */
	double free_at[RATE_PLAN_JOBS_MAX];
};

/* Each of these adds the next ledger, in the order of the work. The amount to write is
 * `entries` entries, `copies` whole copies, or the entries that are assigned to `bookie`. */
void rate_plan_add_entries(struct rate_plan *p, int64_t id,
    const struct bk_ledger_meta *m, double entries);
void rate_plan_add_copies(struct rate_plan *p, int64_t id,
    const struct bk_ledger_meta *m, int copies);
void rate_plan_add_replica(struct rate_plan *p, int64_t id, const char *bookie);
/* Print the estimate on standard error, unless there is nothing to copy or -q is given. */
void rate_plan_report(const struct rate_plan *p);

#endif
