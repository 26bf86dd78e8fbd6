/*
 * retry_rule.h - the retry rule, which keeps an outage from using up the tries of jobs.
 *
 * From its eighth failure in a row until its next success, a consumer pauses between
 * tries, and takes the due job with the fewest tries. Meanwhile it starts a last try only
 * after five idle seconds.
 *
 * This module has no timer and sends nothing. A consumer reports the start and the end of
 * each try, and obeys bk_retry_limits(). A worker passes the limits on to the hubs with
 * bk_hub_set_demand(). Times are monotonic, in ns.
 */
#ifndef BK_RETRY_RULE_H
#define BK_RETRY_RULE_H

#include "env/env.h"
#include "env/log_ratelimit.h"
#include "wire/hedwig/hedwig_consumer.h"

#define BK_RETRY_FAILURES 8
#define BK_RETRY_PAUSE (80 * BK_MS)
#define BK_RETRY_IDLE (5 * BK_SECOND)
/* The default delays before a retry. */
#define BK_RETRY_DELAY_FIRST (200 * BK_MS)
#define BK_RETRY_DELAY_MAX (60 * BK_SECOND)

/* The state of one consumer, however many jobs it runs at once. Zero the struct, and set
 * the first group. */
struct bk_retry_rule {
	uint32_t max_tries; /* 0 if there is no limit */
	int64_t retry_for;  /* likewise, for the time since the first try */
	bool delays_last;   /* delays hold for the next sole consumer */
	int64_t delay_first, delay_max; /* see bk_retry_delay() */
	const char
	    *advice; /* ends the warning about slowing down, or is NULL */

	struct bk_log_ratelimit slowdowns;
	/* The tries with these results since the last success. */
	uint64_t failed, postponed;
	int64_t active_at;  /* when a try last started or ended */
	int64_t failed_at;  /* when a try last failed */
	int64_t pause_from; /* when the current pause began */
};

struct bk_retry_limits {
	bool paused;        /* no try may start */
	bool one_at_a_time; /* the next start will change the limits */
	struct bk_hub_choice choice;
	int64_t until; /* when a limit ends by itself, or BK_FOREVER */
};

/* Return true if enough failed tries make a job a dead letter. */
static inline bool
bk_retry_is_limited(const struct bk_retry_rule *r)
{
	return (r->max_tries != 0 || r->retry_for != 0);
}

void bk_retry_started(struct bk_retry_rule *r, int64_t now);
/* `status` is the try's exit status. EX_TEMPFAIL counts only towards holding back last
 * tries. EX_DATAERR means that the job is bad, which says nothing about others. */
void bk_retry_ended(struct bk_retry_rule *r, int status, int64_t now);
/* Return the limits, which hold until the next try starts or ends at the latest. */
struct bk_retry_limits bk_retry_limits(const struct bk_retry_rule *r,
    int64_t now);
/* Return how many further jobs the limits allow, or UINT32_MAX for any number. */
uint32_t bk_retry_wanted(const struct bk_retry_limits *l);

/* Return how long a job waits after it has failed `tries` times. The delay doubles from
 * `first` to `max`. Within these limits it varies by up to a quarter, so that jobs that
 * fail together are not retried together. */
int64_t bk_retry_delay(int64_t first, int64_t max, uint32_t tries);
/* Return the delay with which a worker hands back a job that its limits exclude. A hub
 * assigns such a job if it ignores the choice, or has not received it yet. */
int64_t bk_retry_hand_back_delay(const struct bk_retry_rule *r, int64_t now);

#endif
