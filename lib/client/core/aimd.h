/*
 * aimd.h - an adaptive limit on the requests in flight to bookies (additive
 * increase, multiplicative decrease).
 *
 * The caller raises the limit by one after each success and halves it when a
 * bookie responds that it is overloaded. It retries the rejected request after
 * an exponential backoff.
 */
#ifndef BK_AIMD_H
#define BK_AIMD_H

#include "env/env.h"

#include <stddef.h>

#define BK_AIMD_RETRIES 20 /* retries of one request; about 5 s in total */

struct bk_aimd {
	/* current limit on the requests in flight, from 1 to `max` */
	size_t now;
	size_t max;
};

static inline void
bk_aimd_increase(struct bk_aimd *l)
{
	if (l->now < l->max)
		l->now++;
}

static inline void
bk_aimd_decrease(struct bk_aimd *l)
{
	l->now = l->now > 1 ? l->now / 2 : 1;
}

/* Return the delay in nanoseconds before a retry. `tries` is 1 for the first
 * retry. */
static inline int64_t
bk_aimd_backoff(int tries)
{
	return ((5 * BK_MS) << (tries < 7 ? tries - 1 : 6));
}

#endif
