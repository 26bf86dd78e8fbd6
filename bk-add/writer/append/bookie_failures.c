/* bookie_failures.c - logs a bookie's first failure and counts the repeats. */
#include "bk-add/writer/append/bookie_failures.h"

#include "base/xalloc.h"
#include "env/env.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A series of bookie failures ends after this long without another failure. */
#define QUIET_PERIOD (10 * BK_SECOND)

/* Remember the id of a failed bookie. Return true if the failure counts as a
 * repeat: the id was already recorded, or the table is full. */
static bool
record_failure(struct bookie_failures *l, const char *id)
{
	for (size_t i = 0; i < l->nknown; i++)
		if (strcmp(l->known[i], id) == 0)
			return (true);
	if (l->nknown == BOOKIE_FAILURES_MAX)
		return (true);
	l->known[l->nknown] = xstrdup(id);
	l->nknown++;
	return (false);
}

static void
end_episode(struct bookie_failures *l)
{
	while (l->nknown > 0)
		free(l->known[--l->nknown]);
	l->nrepeats = 0;
	l->repeats = (struct bk_log_ratelimit){0};
}

void
bookie_failures_report(struct bookie_failures *l, int64_t now,
    const char *target, const char *failed, enum bk_status why,
    const char *spare, int64_t entry)
{
	const char *cause =
	    why == BK_EREADONLY ? " (read-only; run 'bk-ledger status')" : "";
	char what[160];

	if (spare != NULL)
		(void)snprintf(what, sizeof(what), "replaced by %s", spare);
	else
		(void)snprintf(what, sizeof(what),
		    "continuing with the remaining bookies, or waiting if "
		    "too few remain");
	if (l->nknown == 0)
		l->began = now;
	l->latest = now;
	if (record_failure(l, failed)) {
		l->nrepeats++;
		bk_log_ratelimited(&l->repeats, now, BK_LOG_WARNING,
		    "%s: bookie %s failed again at entry %" PRId64 "%s; %s",
		    target, failed, entry, cause, what);
		return;
	}
	bk_log(BK_LOG_WARNING,
	    "%s: bookie %s failed at entry %" PRId64 "%s; %s", target, failed,
	    entry, cause, what);
	l->repeats.last = now;
}

void
bookie_failures_on_ack(struct bookie_failures *l, int64_t now,
    const char *target)
{
	if (l->nknown == 0 || now - l->latest < QUIET_PERIOD)
		return;
	if (l->nrepeats > 0)
		bk_log(BK_LOG_WARNING,
		    "%s: writes are stable again after %" PRIu64 " bookie "
		    "failures in %" PRId64 " s",
		    target, l->nrepeats + l->nknown,
		    (l->latest - l->began) / BK_SECOND);
	end_episode(l);
}

void
bookie_failures_fini(struct bookie_failures *l)
{
	end_episode(l);
}
