/* tries.h - the tries of one job: what the hub is told, and what follows a failure. */
#ifndef BK_TRIES_H
#define BK_TRIES_H

#include "client/worker/dead_letter.h"
#include "client/worker/retry_rule.h"

#define BK_TRIES_MAX 1000000 /* the highest limit on tries */
#define BK_NO_DELAY (-1)
/* The delay of an outcome is a 32-bit number of milliseconds. */
#define BK_CHOSEN_DELAY_MAX (BK_SECOND * 86400 * 49)
/* How long a suspect at first waits for the running jobs to end, before it lets
 * other jobs pass for as long. The time doubles whenever that happens. */
#define BK_SUSPECT_WAIT (10 * BK_SECOND)
/* A job whose consumer is disconnected checks the connection at least this often. */
#define BK_RECONNECT_POLL_MAX BK_SECOND
#define BK_EXIT_TIMED_OUT 124 /* as in timeout(1) */

struct bk_tries {
	uint32_t failed;
	/* The exit status of the last try, or -1 if none ended in this process. */
	int status;
	/* The last try's own retry delay, or BK_NO_DELAY. */
	int64_t chosen_delay;
	bool is_suspect;  /* The job may have killed a consumer. */
	bool is_expired;  /* A retry has failed after the rule's `retry_for`. */
	bool delay_lasts; /* The rule's `delays_last` applies. */
	/* With `retry_for`: the first try began at this monotonic time or earlier. */
	int64_t first_at;
};

/* Return the tries of a job that has just arrived. `isolates` is true if the consumer
 * runs suspects alone. */
struct bk_tries bk_tries_of(const struct bk_hub_response *delivery,
    const struct bk_retry_rule *rule, bool isolates);
/* Note that a try begins. Return true if that starts the time of `retry_for`. */
bool bk_tries_begin(struct bk_tries *t, const struct bk_retry_rule *rule);
/* Return true if a worker must hand a job back, because its choice excludes the retry. */
bool bk_tries_are_excluded(const struct bk_tries *t,
    struct bk_hub_choice choice);
/* A suspect has waited in vain for `*wait`. Return its delay, and extend the next wait. */
int64_t bk_suspect_yield(int64_t *wait);
/* Build an outcome. `delay` is how long the job waits if it goes back to the hub. */
struct bk_hub_outcome bk_tries_outcome(const struct bk_tries *t, uint64_t id,
    enum bk_hub_outcome_kind kind, int64_t delay);
/* Build the outcome that announces a try. `is_serial` is true if the consumer runs one job
 * at a time. `may_return` is false once it is closing its subscriptions. */
struct bk_hub_outcome bk_tries_start(const struct bk_tries *t, uint64_t id,
    const struct bk_retry_rule *rule, bool is_serial, bool may_return);
/* Count a failed try, which also shows that the job kills no consumer. Return the delay
 * before the next try. */
int64_t bk_tries_fail(struct bk_tries *t, const struct bk_retry_rule *rule);
/* Return true if a job of `topic` belongs in the dead-letter topic. */
bool bk_tries_are_over(const struct bk_tries *t,
    const struct bk_retry_rule *rule, struct bk_dead_letters *d,
    struct bk_bytes topic);
/* Return how long such a job waits after its failed try before it is moved, or 0. */
int64_t bk_tries_rest(const struct bk_tries *t,
    const struct bk_retry_rule *rule, const struct bk_hub_message *m);
/* Describe the last try of a job whose status is -1. */
const char *bk_tries_describe_unknown(const struct bk_tries *t);

#endif
