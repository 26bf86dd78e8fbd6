/*
 * check_queue.h - checks the replicas of a list of ledgers, several at a time, and
 * returns the results in order.
 */
#ifndef LEDGER_CHECK_QUEUE_H
#define LEDGER_CHECK_QUEUE_H

#include "bk-ledger/repair/check/replica_check.h"

#include "env/ahead.h"

struct check_job {
	struct bk_ahead_job job;
	struct check_queue *queue;
	int64_t ledger_id;
	/* A large or open ledger waits until `turn` makes it JOB_HEAVY. */
	enum { JOB_LIGHT, JOB_WAITING, JOB_HEAVY } state;
	struct bk_event turn;
	double progress;
	struct check_result *result;
};

/* The caller sets the members of the first group, and zeroes the others. */
struct check_queue {
	struct bk_client *client;
	const int64_t *ids;
	size_t n;
	bool backwards; /* Begin with the last id. */
	struct replica_check_options options;
	size_t heavy; /* The most large or open ledgers to check at once. */

	size_t taken, nheavy;
	struct bk_ahead ahead;
	struct check_job jobs[BK_AHEAD_WIDTH];
};

/* Block for the result of replica_check_run() for the next ledger, or cancel its
 * check after `timeout`. Without a positive timeout, no further check starts, and
 * BK_ECANCELED means that none is left. The caller takes all started checks. */
enum bk_status check_queue_take(struct check_queue *q, int64_t timeout,
    struct check_result **result);
/* Return how many ledgers have been checked beyond q->taken, with fractions. */
double check_queue_progress(const struct check_queue *q);

#endif
