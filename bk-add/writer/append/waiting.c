/* waiting.c - enforces the time limit of --wait, and logs why the run is waiting
 * for the log. */
#include "bk-add/writer/append/waiting.h"

#include "base/backoff.h"
#include "base/log/log.h"

#include <inttypes.h>
#include <sodium.h>
#include <string.h>
#include <sys/param.h>

#define PAUSE_MIN (20 * BK_MS)
/* Bounds on how long an attempt to open the log may take before it counts as
 * slow. The minimum applies even if --wait allows less time. */
#define ATTEMPT_MIN (2 * BK_SECOND)
#define ATTEMPT_MAX (15 * BK_SECOND)
/* How long a single server may take to restart. */
#define RESTART_LIMIT (600 * BK_SECOND)

int64_t
waiting_limit(const struct waiting *w)
{
	return (w->awaits_restart ? RESTART_LIMIT : w->o->wait);
}

int64_t
waiting_begin(struct waiting *w)
{
	if (w->since == 0)
		w->since = bk_clock_now();
	return (MAX(ATTEMPT_MIN, MIN(waiting_left(w), ATTEMPT_MAX)));
}

int64_t
waiting_left(const struct waiting *w)
{
	int64_t limit = waiting_limit(w);
	int64_t left = limit - (bk_clock_now() - w->since);

	return (limit == BK_FOREVER ? BK_FOREVER : MAX(left, 0));
}

bool
waiting_is_reported(const struct waiting *w)
{
	return (w->reported_lock || w->reported_outage);
}

int64_t
waiting_continue(struct waiting *w, enum bk_status status, const char *why)
{
	bool *reported =
	    status == BK_EHELD ? &w->reported_lock : &w->reported_outage;
	int64_t left;

	if (w->since == 0)
		w->since = bk_clock_now();
	if ((left = waiting_left(w)) == 0)
		return (0);
	/* The next attempt resolves an unknown outcome, so print only the advice that
	 * follows the semicolon in `why`. */
	if (!*reported && status == BK_EOUTCOME)
		bk_log(BK_LOG_WARNING,
		    "%s: waiting: the servers have not confirmed the last entries, which will be resent if necessary%s",
		    w->o->target, why + strcspn(why, ";"));
	else if (!*reported)
		bk_log(BK_LOG_WARNING, "%s: waiting: %s", w->o->target, why);
	*reported = true;
	return (left);
}

int64_t
waiting_pause(struct waiting *w, int64_t max)
{
	int64_t limit = bk_backoff(&w->pause, PAUSE_MIN, max);

	return ((1 + randombytes_uniform((uint32_t)(limit / BK_MS))) * BK_MS);
}

void
waiting_end(struct waiting *w)
{
	if (waiting_is_reported(w))
		bk_log(BK_LOG_WARNING,
		    "%s: continuing after a wait of %" PRId64 " s",
		    w->o->target, (bk_clock_now() - w->since) / BK_SECOND);
	*w = (struct waiting){.o = w->o, .awaits_restart = w->awaits_restart};
}
