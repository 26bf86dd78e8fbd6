/* tries.c - decides between a retry and a dead letter, and builds the outcomes of tries. */
#include "client/worker/tries.h"

#include "base/os/clock.h"

#include <sys/param.h>
#include <sysexits.h>

/* If this process disappears during a job's last try, the hub waits this long
 * before it lets another worker give the job up. Only the connection may have
 * broken. */
#define LAST_TRY_WAIT (10 * BK_SECOND)
#define SUSPECT_WAIT_MAX (3600 * BK_SECOND)
#define TRIED_MS_MAX ((uint64_t)(INT64_MAX / BK_MS / 2))

/* Return true if a job has failed before, and its time for retries is over. */
static bool
is_period_over(const struct bk_tries *t, const struct bk_retry_rule *rule)
{
	return (rule->retry_for != 0 && t->failed > 0 &&
	    bk_clock_now() - t->first_at >= rule->retry_for);
}

struct bk_tries
bk_tries_of(const struct bk_hub_response *delivery,
    const struct bk_retry_rule *rule, bool isolates)
{
	struct bk_tries t = {.failed = delivery->tries,
	    .status = -1,
	    .chosen_delay = BK_NO_DELAY,
	    .is_suspect = isolates && delivery->suspect};

	if (t.failed > 0) {
		uint64_t ms = MIN(MAX(delivery->tried_ms, 1) - 1, TRIED_MS_MAX);

		t.first_at = bk_clock_now() - (int64_t)ms * BK_MS;
		/* The consumer that declared the last try may have had a shorter limit. */
		t.is_expired =
		    delivery->had_last_try && is_period_over(&t, rule);
	}
	return (t);
}

bool
bk_tries_begin(struct bk_tries *t, const struct bk_retry_rule *rule)
{
	if (rule->retry_for == 0 || t->failed > 0)
		return (false);
	t->first_at = bk_clock_now();
	return (true);
}

bool
bk_tries_are_excluded(const struct bk_tries *t, struct bk_hub_choice choice)
{
	return (t->failed > 0 && !bk_hub_choice_allows(choice, t->failed));
}

int64_t
bk_suspect_yield(int64_t *wait)
{
	int64_t delay = *wait;

	*wait = MIN(2 * delay, SUSPECT_WAIT_MAX);
	return (delay);
}

struct bk_hub_outcome
bk_tries_outcome(const struct bk_tries *t, uint64_t id,
    enum bk_hub_outcome_kind kind, int64_t delay)
{
	return ((struct bk_hub_outcome){.id = id,
	    .kind = kind,
	    .tries = t->failed,
	    .delay_ms = (uint32_t)MIN(delay / BK_MS, UINT32_MAX),
	    .status = (uint8_t)MAX(t->status, 0),
	    .is_chosen = delay == t->chosen_delay &&
		(delay > 0 || kind == BK_OUTCOME_FAILED),
	    .is_lasting = delay > 0 && t->delay_lasts,
	    .is_last_try = t->is_expired});
}

struct bk_hub_outcome
bk_tries_start(const struct bk_tries *t, uint64_t id,
    const struct bk_retry_rule *rule, bool is_serial, bool may_return)
{
	int64_t delay = may_return ? LAST_TRY_WAIT : 0;
	bool is_last = is_period_over(t, rule);
	struct bk_hub_outcome o;

	if (!is_last &&
	    (rule->max_tries == 0 || t->failed + 1 < rule->max_tries))
		delay = bk_retry_delay(rule->delay_first, rule->delay_max,
		    t->failed + 1);
	o = bk_tries_outcome(t, id,
	    is_serial || t->is_suspect ? BK_OUTCOME_STARTED_ALONE :
					 BK_OUTCOME_STARTED,
	    delay);
	o.is_last_try = is_last;
	/* Without a delay, a job that kills its consumer would block the others until its
	 * time is over. */
	o.is_lasting = rule->retry_for != 0;
	return (o);
}

int64_t
bk_tries_fail(struct bk_tries *t, const struct bk_retry_rule *rule)
{
	t->is_expired = is_period_over(t, rule);
	t->delay_lasts = rule->delays_last;
	t->failed++;
	t->is_suspect = false;
	if (t->chosen_delay != BK_NO_DELAY)
		return (t->chosen_delay);
	return (bk_retry_delay(rule->delay_first, rule->delay_max, t->failed));
}

bool
bk_tries_are_over(const struct bk_tries *t, const struct bk_retry_rule *rule,
    struct bk_dead_letters *d, struct bk_bytes topic)
{
	bool are_used_up = rule->max_tries != 0 && t->failed >= rule->max_tries;

	return ((t->status == EX_DATAERR || are_used_up || t->is_expired) &&
	    bk_dead_letter_allowed(d, topic));
}

/* A circling dead letter waits only once, because a worker or a later run that gets it
 * back must be able to move it. */
int64_t
bk_tries_rest(const struct bk_tries *t, const struct bk_retry_rule *rule,
    const struct bk_hub_message *m)
{
	if (t->failed > 1 && t->failed != rule->max_tries && !t->is_expired)
		return (0);
	return (bk_dead_letter_rest(m));
}

const char *
bk_tries_describe_unknown(const struct bk_tries *t)
{
	return (t->is_suspect ? "its consumer died" : "result unknown");
}
