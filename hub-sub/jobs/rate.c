/* rate.c - limits the rate of starts with the generic cell rate algorithm. */
#include "hub-sub/jobs/rate.h"

#include "env/env.h"

#include <sys/param.h>

#define TOLERANCE_DIVISOR 50 /* the tolerance is this part of the period */
#define TOLERANCE_MAX (50 * BK_MS)

void
rate_init(struct rate *r, int64_t count, int64_t period)
{
	r->tolerance = MIN(period / TOLERANCE_DIVISOR, TOLERANCE_MAX);
	r->interval = (period + r->tolerance + count - 1) / count;
	r->next = 0;
}

void
rate_note_start(struct rate *r, int64_t now)
{
	r->next = MAX(r->next, now - r->tolerance) + r->interval;
}

uint32_t
rate_allowance(const struct rate *r, int64_t now, int64_t ahead)
{
	int64_t span = now + ahead - MAX(r->next, now - r->tolerance);

	if (r->interval == 0)
		return (UINT32_MAX);
	if (span < 0)
		return (0);
	return ((uint32_t)MIN(span / r->interval + 1, UINT32_MAX));
}
