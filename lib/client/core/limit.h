/*
 * limit.h - how much to have under way with bookies that may answer that it is
 * too much: half as much after each such answer, one more after each success.
 * What was refused is asked for again after a pause, which becomes longer where
 * nothing else gets on. Private to lib/client.
 */
#ifndef BK_LIMIT_H
#define BK_LIMIT_H

#include "env/env.h"

#include <stddef.h>

#define BK_LIMIT_TRIES 20 /* in a row, about 5 s */

struct bk_limit {
	size_t now; /* 1 to max */
	size_t max;
};

static inline void
bk_limit_grow(struct bk_limit *l)
{
	if (l->now < l->max)
		l->now++;
}

static inline void
bk_limit_cut(struct bk_limit *l)
{
	l->now = l->now > 1 ? l->now / 2 : 1;
}

/* ns before a question is asked again that was refused so many times, from 1 */
static inline int64_t
bk_limit_pause(int tries)
{
	return ((5 * BK_MS) << (tries < 7 ? tries - 1 : 6));
}

#endif
