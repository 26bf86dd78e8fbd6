/* retry_rule.c - decides when a consumer may start a try, and of which job. */
#include "client/worker/retry_rule.h"

#include <sodium.h>
#include <sys/param.h>
#include <sysexits.h>

#define RANDOM_STEPS 65536

void
bk_retry_started(struct bk_retry_rule *r, int64_t now)
{
	r->active_at = r->pause_from = now;
}

/* A start begins a pause too, or else a consumer would fill all of its slots at once.
 * That pause is cancelled if the try does not fail. */
void
bk_retry_ended(struct bk_retry_rule *r, int status, int64_t now)
{
	if (status == EX_OK) {
		r->failed = r->postponed = 0;
	} else if (status == EX_TEMPFAIL) {
		r->postponed++;
	} else if (status != EX_DATAERR) {
		r->failed_at = now;
		if (++r->failed == BK_RETRY_FAILURES)
			bk_log_ratelimited(&r->slowdowns, now, BK_LOG_WARNING,
			    "%d tries in a row have failed; "
			    "slowing down until a message succeeds%s",
			    BK_RETRY_FAILURES,
			    r->advice != NULL ? r->advice : "");
	}
	r->active_at = now;
	r->pause_from = r->failed_at;
}

struct bk_retry_limits
bk_retry_limits(const struct bk_retry_rule *r, int64_t now)
{
	struct bk_retry_limits l = {.until = BK_FOREVER};

	if (r->max_tries != 0 &&
	    r->failed + r->postponed >= BK_RETRY_FAILURES) {
		if (now < r->active_at + BK_RETRY_IDLE) {
			l.choice.withheld_try = r->max_tries;
			l.paused = r->max_tries == 1;
			l.until = r->active_at + BK_RETRY_IDLE;
		} else {
			l.one_at_a_time = true;
		}
	}
	if (r->failed >= BK_RETRY_FAILURES) {
		l.choice.fewest_tries = l.one_at_a_time = true;
		if (now < r->pause_from + BK_RETRY_PAUSE) {
			l.paused = true;
			l.until = r->pause_from + BK_RETRY_PAUSE;
		}
	}
	return (l);
}

uint32_t
bk_retry_wanted(const struct bk_retry_limits *l)
{
	if (l->paused)
		return (0);
	return (l->one_at_a_time ? 1 : UINT32_MAX);
}

static int64_t
random_time(int64_t low, int64_t high)
{
	return (low +
	    (high - low) / RANDOM_STEPS * randombytes_uniform(RANDOM_STEPS));
}

int64_t
bk_retry_delay(int64_t first, int64_t max, uint32_t tries)
{
	int64_t delay = first;

	for (; tries > 1 && delay > 0 && delay < max; tries--)
		delay = delay > max / 2 ? max : 2 * delay;
	return (random_time(MAX(delay - delay / 4, first),
	    delay + MIN(delay / 4, max - delay)));
}

int64_t
bk_retry_hand_back_delay(const struct bk_retry_rule *r, int64_t now)
{
	return (MAX(r->active_at + BK_RETRY_IDLE - now, 0) +
	    random_time(BK_RETRY_PAUSE, BK_SECOND));
}
