/* worker_take.c - lets the application's threads take and answer jobs. */
#include "api/worker/worker_impl.h"

#include <stdlib.h>
#include <sys/param.h>
#include <sysexits.h>

static bool
is_usable(const struct bk_worker *w)
{
	return (bk_api_is_usable(w != NULL ? w->c : NULL));
}

/* Different receipts have different hashes, and only that of 0 is 0. */
static uint64_t
hash_of(uint64_t receipt)
{
	uint64_t hash = receipt * UINT64_C(0x9e3779b97f4a7c15);

	return (hash ^ hash >> 32);
}

static void
post_round(struct bk_worker *w)
{
	(void)pthread_mutex_lock(&w->c->lock);
	bk_api_post(w->c, &w->round);
	(void)pthread_mutex_unlock(&w->c->lock);
}

/* The callers of the next seven functions hold the worker's lock. */

/* Return true if the latest change cannot wait for the next tick. Answers wait until they
 * outnumber the remaining jobs, so that new jobs arrive in time and in batches. */
static bool
is_urgent(const struct bk_worker *w)
{
	return (!w->is_ticking || w->has_failure || w->is_hungry ||
	    w->answered.count >
		w->offered.count + MIN(w->running.count, w->batch) / 2);
}

/* Unlock after a change. The round is posted last, so that it finds the lock free. */
static void
unlock_changed(struct bk_worker *w)
{
	bool must_post = !w->is_requested && is_urgent(w);

	w->is_requested |= must_post;
	bk_notifier_set(&w->notifier, bk_api_worker_is_ready(w));
	(void)pthread_mutex_unlock(&w->lock);
	if (must_post)
		post_round(w);
}

static int
fail_wait(struct bk_worker *w, int result)
{
	(void)pthread_mutex_lock(&w->c->lock);
	result = bk_api_fail_wait(bk_api_why(), result,
	    *w->outage.cause != '\0' ? w->outage.cause :
				       bk_api_limit_explain(w));
	(void)pthread_mutex_unlock(&w->c->lock);
	return (result);
}

static int
await_offer(struct bk_worker *w, int64_t deadline)
{
	int result;

	while (w->offered.count == 0 || w->has_failure) {
		if (w->end != BK_OK)
			return (
			    bk_api_fail(bk_api_why(), w->end, "%s", w->why));
		w->is_awaited = true;
		if (w->is_neglected && !w->is_hungry) {
			w->is_hungry = true;
			bk_notifier_set(&w->notifier, false);
			post_round(w);
		}
		result =
		    bk_condition_wait(&w->notifier.changed, &w->lock, deadline);
		if (result != BK_OK)
			return (fail_wait(w, result));
	}
	return (BK_OK);
}

/* A round involves no waiting for the hubs, so this needs no time limit. */
static void
await_round(struct bk_worker *w)
{
	uint64_t rounds = w->rounds;

	post_round(w);
	while (w->rounds == rounds)
		(void)pthread_cond_wait(&w->round_ended, &w->lock);
}

/* Return the most urgent job on offer, or NULL. The list itself must stay sorted by age. */
static struct bk_api_job *
next_offer(struct bk_worker *w)
{
	struct bk_api_job *best = TAILQ_FIRST(&w->offered.jobs), *j;
	uint32_t previous = 0;

	if (!w->is_unsorted)
		return (best);
	w->is_unsorted = false;
	TAILQ_FOREACH(j, &w->offered.jobs, link) {
		w->is_unsorted |= j->source->rank < previous;
		previous = j->source->rank;
		if (j->source->rank < best->source->rank)
			best = j;
	}
	return (best);
}

/* Start up to `max` tries, and return their number, which is 0 if out of memory. */
static size_t
start_tries(struct bk_worker *w, const struct bk_job **jobs, size_t max)
{
	int64_t now = bk_clock_now();
	struct bk_hash_slot *slot;
	struct bk_api_job *j;
	bool is_risky = false;
	size_t n = 0;

	while (n < max && (j = next_offer(w)) != NULL &&
	    (slot = bk_hash_table_add(&w->receipts,
		 hash_of(w->last_receipt + 1))) != NULL) {
		slot->item = j;
		j->references++;
		j->visible.receipt = ++w->last_receipt;
		if (now - j->since < BK_UNTAKEN_MAX)
			w->untaken_max = BK_UNTAKEN_MAX;
		j->since = now;
		is_risky |= j->is_risky;
		bk_job_list_add(&w->running,
		    bk_job_list_remove(&w->offered, j));
		jobs[n++] = &j->visible;
	}
	w->is_awaited = false;
	w->is_hungry |= w->is_narrowed && w->offered.count == 0;
	if (is_risky)
		await_round(w);
	return (n);
}

int
bk_take_many(struct bk_worker *w, int timeout_ms, size_t max,
    const struct bk_job **jobs, size_t *count)
{
	int result;

	if (count != NULL)
		*count = 0;
	if (!is_usable(w))
		return (BK_INVALID);
	if (max == 0 || jobs == NULL || count == NULL)
		return (bk_api_fail(bk_api_why(), BK_INVALID,
		    "max is 0, or a pointer for the results is NULL"));
	(void)pthread_mutex_lock(&w->lock);
	if (bk_api_worker_has_old_offer(w, bk_clock_coarse()))
		await_round(w);
	if ((result = await_offer(w, bk_api_deadline(timeout_ms))) != BK_OK) {
		(void)pthread_mutex_unlock(&w->lock);
		return (result);
	}
	*count = start_tries(w, jobs, max);
	unlock_changed(w);
	return (*count > 0 ?
		BK_OK :
		bk_api_fail(bk_api_why(), BK_SYSTEM, "out of memory"));
}

int
bk_take(struct bk_worker *w, int timeout_ms, const struct bk_job **job)
{
	size_t count;

	if (job != NULL)
		*job = NULL;
	return (bk_take_many(w, timeout_ms, 1, job, &count));
}

int
bk_worker_fd(struct bk_worker *w, int *fd)
{
	int result;

	if (!is_usable(w))
		return (BK_INVALID);
	(void)pthread_mutex_lock(&w->lock);
	result = bk_notifier_fd(&w->notifier, fd);
	(void)pthread_mutex_unlock(&w->lock);
	return (result);
}

/* Copy as many whole UTF-8 characters as fit. NULL selects a default reason. */
static char *
copy_reason(const char *reason)
{
	size_t len = reason != NULL ? strnlen(reason, BK_DEAD_REASON_MAX) : 0;

	while (len > 0 && (reason[len] & 0xc0) == 0x80)
		len--;
	return (len > 0 ? strndup(reason, len) : NULL);
}

/* End a try as if a command of hub-sub had exited with `status`. */
static int
answer(struct bk_worker *w, uint64_t receipt, int status, int64_t delay,
    const char *reason)
{
	struct bk_hash_slot *slot;
	struct bk_api_job *j;
	const char *stale;

	if (!is_usable(w))
		return (BK_INVALID);
	(void)pthread_mutex_lock(&w->lock);
	if (receipt == 0 ||
	    (slot = bk_hash_table_find(&w->receipts, hash_of(receipt), NULL)) ==
		NULL) {
		(void)pthread_mutex_unlock(&w->lock);
		return (bk_api_fail(bk_api_why(), BK_STALE,
		    "the job was answered before, or the receipt is not from this worker"));
	}
	j = slot->item;
	bk_hash_table_remove(&w->receipts, slot);
	if (j->stale == NULL) {
		j->base.tries.status = status;
		j->base.tries.chosen_delay = delay;
		j->reason = copy_reason(reason);
		w->limit = NULL;
		w->has_failure |=
		    status == EXIT_FAILURE || status == EX_TEMPFAIL;
		bk_job_list_add(&w->answered,
		    bk_job_list_remove(&w->running, j));
	} else if (status == EX_OK && j->epoch != 0) {
		bk_job_list_add(&w->late, j);
		await_round(w);
	}
	stale = j->stale;
	bk_api_job_release(&j->base);
	unlock_changed(w);
	return (stale == NULL ?
		BK_OK :
		bk_api_fail(bk_api_why(), BK_STALE, "%s", stale));
}

int
bk_finish(struct bk_worker *w, uint64_t receipt)
{
	return (answer(w, receipt, EX_OK, BK_NO_DELAY, NULL));
}

int
bk_retry(struct bk_worker *w, uint64_t receipt, int64_t delay_ms,
    const char *reason)
{
	if (delay_ms < 0)
		return (answer(w, receipt, EXIT_FAILURE, BK_NO_DELAY, reason));
	if (delay_ms > BK_CHOSEN_DELAY_MAX / BK_MS)
		return (bk_api_fail(bk_api_why(), BK_INVALID,
		    "the delay of a retry must not exceed 49 days"));
	return (answer(w, receipt, EX_TEMPFAIL, delay_ms * BK_MS, reason));
}

int
bk_reject(struct bk_worker *w, uint64_t receipt, const char *reason)
{
	return (answer(w, receipt, EX_DATAERR, BK_NO_DELAY, reason));
}

int
bk_hand_back(struct bk_worker *w, uint64_t receipt)
{
	return (answer(w, receipt, -1, BK_NO_DELAY, NULL));
}
